import { cardOf, VirtualCluster } from '../../src/campaigns/cluster.ts';
import { approveCluster } from '../../src/clusters/host/membership/definition/approvals.ts';
import { initCluster } from '../../src/clusters/host/membership/definition/init.ts';
import { nextCluster } from '../../src/clusters/host/membership/definition/next.ts';
import { signCluster } from '../../src/clusters/host/membership/definition/signatures.ts';
import { Identity } from '../../src/clusters/host/membership/identity/identity.ts';
import { ORDER_VERSION } from '../../src/protocol/order/versions.ts';
import { withOrderVersion } from './node.ts';

const DIAL_MS = 200;
export const LIMITS = { window: 8, payloadBytes: 8_192, bytesPerSender: 16_384 };
const SIZES = {
  segmentBytes: 65_536,
  retention: { bytes: 131_072, messages: Infinity, ageMs: Infinity, laggardBytes: 0 },
};

/** Whole nodes with their files in virtual time, for scripted scenes. The last f are meant to lie. */
export class Servers extends VirtualCluster {
  #keys;

  /** `orderVersion` 0 makes a cluster without one order. */
  constructor({ n = 4, orderVersion = ORDER_VERSION, limits = LIMITS, seed = 1, stepMs = 10 } = {}) {
    super({ seed, stepMs, dialMs: DIAL_MS, checkMs: 50, patienceMs: 120_000 });
    this.#keys = Array.from({ length: n }, (_, id) => new Identity(`p${id}`, this.prng.bytes(32)));
    for (const { name } of this.#keys) this.addServer(name);
    const cards = this.#keys.map((key) => cardOf(key));
    const made = initCluster(cards, { name: 'scene', ordered: orderVersion > 0, limits });
    const isOld = orderVersion > 0 && orderVersion < ORDER_VERSION;
    this.cluster = this.#keys.reduce(signCluster, isOld ? withOrderVersion(made, orderVersion) : made);
    const { ids, f } = this.cluster.committee;
    this.correct = ids.slice(0, n - f);
    this.liars = ids.slice(n - f);
  }

  node(id) {
    return this.servers[id].node;
  }

  /** A definition with the same members, which all have signed. */
  next() {
    const addresses = new Map([['p0', ['moved.invalid:7400']]]);
    const signed = this.#keys.reduce(signCluster, nextCluster(this.cluster, { addresses }));
    return this.#keys.reduce((next, key) => approveCluster(this.cluster, next, key), signed);
  }

  /** A definition that gives up the members with these numbers, signed by all others. */
  without(...ids) {
    const names = ids.map((id) => this.#keys[id].name);
    const keys = this.#keys.filter(({ name }) => !names.includes(name));
    const signed = keys.reduce(signCluster, nextCluster(this.cluster, { givenUp: names, without: names }));
    return keys.reduce((next, key) => approveCluster(this.cluster, next, key), signed);
  }

  /** Begins to start a member. The promise settles while time passes. */
  launch(id, internals = {}, more = {}) {
    const options = { cluster: this.cluster, identity: this.#keys[id], dataDir: `/p${id}`, ...more };
    return this.servers[id].start().createNode(options, { sizes: SIZES, ...internals });
  }

  async start(ids, internals = {}, more = {}) {
    const started = ids.map((id) => this.launch(id, internals, more));
    await Promise.all([...started, this.until(() => ids.every((id) => this.node(id) !== undefined))]);
    await this.pass(2 * DIAL_MS);
  }

  stop(ids) {
    for (const id of ids) this.servers[id].kill('after', false);
  }

  /** Hands a message to a member, unless too many wait there. */
  offer(id, bytes) {
    const { driver, member } = this.node(id)?.current ?? {};
    if (member !== undefined && member.pending.messages < 2 && !member.isClosing)
      driver.submit(new Uint8Array(bytes));
  }

  logBytes(id) {
    return this.node(id).status().storage.bytes;
  }

  /** The number of instances of `sender` that a member has delivered. */
  instances(id, sender) {
    return this.node(id).current.member.held(sender).base - 1;
  }
}
