import { channelFrame, channelMessageIn } from '../../src/base/codec/channel-frame.ts';
import { FRAME_HEADER_BYTES, FRAME_KIND } from '../../src/base/codec/frame.ts';
import { cardOf, VirtualCluster } from '../../src/campaigns/cluster.ts';
import type { VirtualServer } from '../../src/campaigns/server.ts';
import { approveCluster } from '../../src/clusters/host/membership/definition/approvals.ts';
import { serializeClusterDefinition } from '../../src/clusters/host/membership/definition/definition.ts';
import { initCluster } from '../../src/clusters/host/membership/definition/init.ts';
import { nextCluster } from '../../src/clusters/host/membership/definition/next.ts';
import { signCluster } from '../../src/clusters/host/membership/definition/signatures.ts';
import { Identity } from '../../src/clusters/host/membership/identity/identity.ts';
import { answerFrame, answerIn, questionIn } from '../../src/clusters/member/sync/history-messages.ts';
import { nativeSha256 } from '../../src/host/platform/sha256.ts';
import { followEpochs, verifyReceipt } from '../../src/verify.ts';

/** An ordered cluster of whole nodes in virtual time, whose scenario a test scripts. */
export class VirtualEpochs extends VirtualCluster {
  /** The definitions so far, the newest last. */
  readonly definitions = [];
  /** What the members logged: `{ by, event, ...fields }`. */
  readonly logged = [];
  /** By member: changes or drops the bytes that it sends, `(bytes, peerName, send) => bytes | undefined`. */
  readonly tamper = new Map();
  /** By member: the version of the wire that its peers see, if it is not the newest. */
  readonly wireVersions = new Map();
  readonly #members = new Map();
  /** By member: watches the frames of channels that it gets. */
  readonly #onFrame = new Map();

  /** With `record: false` the cards are those of an earlier release. */
  constructor(
    n: number,
    { seed = 1, record = true, limits = {}, ordered = true, rules = undefined, changes = 'all' } = {},
  ) {
    super({ seed, stepMs: 5, dialMs: 100 });
    const names = Array.from({ length: n }, (_, at) => `p${at}`);
    const cards = names.map((name) => this.card(name, record));
    const first = initCluster(cards, { name: 'stage', ordered, limits, rules, changes });
    this.definitions.push(names.reduce((all, name) => signCluster(all, this.key(name)), first));
  }

  get cluster() {
    return this.definitions.at(-1);
  }

  get names(): string[] {
    return this.cluster.members.map(({ name }) => name);
  }

  #member(name: string) {
    if (!this.#members.has(name)) {
      const network = {
        portOf: () => this.#linksOf(name),
        unplug: () => this.network.unplug(name),
        visitsOf: () => this.network.visitsOf(name),
      };
      const server = this.addServer(name, network);
      this.#members.set(name, { server, key: new Identity(name, this.prng.bytes(32)) });
    }
    return this.#members.get(name);
  }

  #linksOf(name: string) {
    return {
      open: (cluster, events) => {
        const frame = (from, body, kind) => {
          if (kind === FRAME_KIND.channel) this.#onFrame.get(name)?.(cluster.member(from).name, body);
          events.receiver.frame(from, body, kind);
        };
        const onUp = (peer, version) =>
          events.onUp(peer, this.wireVersions.get(cluster.member(peer).name) ?? version);
        const links = this.network.portOf(name).open(cluster, { ...events, onUp, receiver: { frame } });
        const send = links.send.bind(links);
        links.send = (peer, bytes) => {
          const tamper = this.tamper.get(name);
          const sent = tamper ? tamper(bytes, cluster.member(peer).name, (late) => send(peer, late)) : bytes;
          return sent === undefined || send(peer, sent);
        };
        return links;
      },
    };
  }

  key(name: string): Identity {
    return this.#member(name).key;
  }

  server(name: string): VirtualServer {
    return this.#member(name).server;
  }

  /** Undefined until it has begun. */
  node(name: string) {
    return this.server(name).node;
  }

  card(name: string, record = true) {
    return cardOf(this.key(name), record);
  }

  /** The file of a member; undefined if there is none. */
  file(name: string, path: string) {
    return this.server(name).disk.names.get(`/${name}/${path}`);
  }

  /** Starts a member, which runs once time moves. A restart has the options of the start before, unless it is given others. */
  start(name: string, options = undefined, internals = undefined) {
    const member = this.#member(name);
    member.options = options ?? member.options;
    member.internals = internals ?? member.internals ?? {};
    member.cluster ??= this.cluster;
    const note = (event, fields) => this.logged.push({ by: name, event, ...fields });
    const logger = { debug: () => undefined, info: note, warn: note, error: note };
    const { cluster, key: identity, server } = member;
    const process = server.start();
    const end = (error) => {
      if (!process.isAlive()) return;
      note('process.ended', { code: error?.code, message: error?.message });
      server.kill('before', false);
    };
    process
      .createNode({ cluster, identity, dataDir: `/${name}`, logger, ...member.options }, member.internals)
      .then((node) => node.closed.then(({ error }) => end(error)), end);
  }

  /** Starts these members, and waits until they have a quorum. */
  async run(names = this.names, options = undefined, internals = undefined) {
    for (const name of names) this.start(name, options, internals);
    await this.ready(names);
  }

  kill(name: string) {
    this.server(name).kill('before', true);
  }

  ready(names = this.names) {
    const isReady = (node) =>
      node?.cluster.epoch === this.cluster.epoch && ['ready', 'degraded'].includes(node.state);
    return this.until(() => names.every((name) => isReady(this.node(name))));
  }

  /** Makes the next definition, and hands it to a member. */
  async propose(changes = {}, at = 'p0') {
    return this.adopt(nextCluster(this.cluster, changes), at);
  }

  /** Has a definition signed and approved by all, and hands it to a member. */
  async adopt(unsigned, at = 'p0') {
    const next = this.#signedByAll(unsigned);
    this.definitions.push(next);
    await this.settle(this.node(at).changeEpoch(next));
    return next;
  }

  /** Makes a next definition that all have signed and approved, without handing it to anyone. */
  signed(changes = {}) {
    return this.#signedByAll(nextCluster(this.cluster, changes));
  }

  #signedByAll(unsigned) {
    const before = this.cluster;
    let next = unsigned;
    for (const { name } of next.members) next = signCluster(next, this.key(name));
    for (const { name } of before.members) next = approveCluster(before, next, this.key(name));
    return next;
  }

  /** Broadcasts these texts, and waits until they are ordered at their sender. */
  order(name: string, texts: readonly (string | Uint8Array)[]) {
    return this.settle(this.node(name).broadcastMany(texts, { waitFor: 'ordered' }));
  }

  /** Replaces one member by a new one, and waits until all of the next epoch have a quorum. */
  async replace(leaving: string, joining: string, options = undefined, changes = {}) {
    await this.propose(
      { cards: [this.card(joining, this.cluster.record !== undefined)], without: [leaving], ...changes },
      this.names.find((name) => name !== leaving),
    );
    this.start(joining, options);
    await this.ready();
    this.kill(leaving);
  }

  /** Verifies a member's receipt from the first definition on, by the chain that this member has. */
  async verified(name: string, index: number) {
    const { text } = await this.settle(this.node(name).receipt(index));
    await this.until(() => this.hasChain(name));
    const chain = this.node(name).chain();
    const epochs = followEpochs({
      digest: this.definitions[0].digest,
      definitions: chain.map(({ definition }) => serializeClusterDefinition(definition)),
      handovers: chain.flatMap(({ handover }) => handover ?? []),
    });
    return verifyReceipt(text, { epochs, refuseRetired: false });
  }

  /** Whether a member has all definitions, and all handovers that lead to an epoch with a record. */
  hasChain(name: string): boolean {
    const chain = this.node(name)?.chain() ?? [];
    const lacks = ({ definition }, at) => at > 0 && definition.record && chain[at - 1].handover === undefined;
    return (
      chain[0]?.definition.epoch === 1 &&
      chain.at(-1).definition.epoch === this.cluster.epoch &&
      !chain.some(lacks)
    );
  }

  /** Lets a member bend its answers to questions of history: `(part, ask, send) => part | undefined`, for `answerFrame`. */
  bendAnswers(name: string, bend) {
    const asks = new Map();
    this.#onFrame.set(name, (from, body) => {
      const question = questionIn(historyIn(body) ?? []);
      if (question !== undefined) asks.set(`${from} ${question.id}`, question.request.ask);
    });
    this.tamper.set(name, (bytes, peer, send) => {
      const body =
        bytes[FRAME_HEADER_BYTES - 1] === FRAME_KIND.channel && historyIn(bytes.subarray(FRAME_HEADER_BYTES));
      const part = body && answerIn(body);
      if (!part) return bytes;
      const frameOf = (bent) =>
        channelFrame(
          { topic: 'history', body: answerFrame(bent).subarray(FRAME_HEADER_BYTES) },
          nativeSha256,
        );
      const bent = bend({ ...part, bytes: part.bytes.slice() }, asks.get(`${peer} ${part.id}`), (late) =>
        send(frameOf(late)),
      );
      return bent && frameOf(bent);
    });
  }

  events(event: string, by?: string) {
    return this.logged.filter((line) => line.event === event && (by === undefined || line.by === by));
  }

  describe(): string {
    const lines = this.logged.filter(({ event }) => !event.startsWith('peer.')).slice(-20);
    return [super.describe(), ...lines.map((line) => JSON.stringify(line))].join('\n');
  }
}

function historyIn(frame: Uint8Array): Uint8Array | undefined {
  const message = channelMessageIn(frame, nativeSha256);
  return message?.topic === 'history' ? message.body : undefined;
}

/** Overwrites a part of a file on a virtual disk, durably. */
export function overwrite(file, position: number, bytes: Uint8Array) {
  file.write({ position, bytes, zeros: 0 });
  file.flush();
}
