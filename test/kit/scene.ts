import { onTestFinished } from 'vitest';
import { serializeClusterDefinition } from '../../src/clusters/host/membership/definition/definition.ts';
import { Refusal } from '../../src/clusters/machine/executor/model/refusal.ts';
import { replicate } from '../../src/clusters/member/replicate.ts';
import { allowReserved } from '../../src/node/calls/reserved.ts';
import { Servers } from './virtual-servers.ts';

/** `wrong` is what a broken member adds to an amount of 7. */
export const counter = (wrong = 0) => ({
  initial: () => ({ total: 0 }),
  apply: (state, by) => (state.total += by === 7 ? by + wrong : by),
});

export const bank = (wrong = 0) => ({
  transact(tx, { to, amount }) {
    if (amount < 0) throw new Refusal('negative');
    tx.put(['balance', to], (tx.get(['balance', to]) ?? 0) + amount + (amount === 7 ? wrong : 0));
    return amount;
  },
  queries: { balance: (view, name) => view.get(['balance', name]) },
});

/** Whole nodes with state machines, on virtual disks and in virtual time. Their logs keep 128 KiB. */
export class Scene extends Servers {
  machines = [];
  /** By member: the states that its machines went to. */
  states = [];

  static async open(options = {}) {
    const scene = new Scene(options);
    onTestFinished(() => scene.stop(scene.ids));
    await scene.start(scene.ids);
    return scene;
  }

  get ids() {
    return [...this.cluster.committee.ids];
  }

  /** What an outside verifier knows. */
  get trust() {
    return { cluster: serializeClusterDefinition(this.cluster), machine: 'state' };
  }

  /** Calls `replicate` at one member. The promise settles while time passes. */
  async begin(id, rules, options = {}) {
    this.states[id] = [];
    this.node(id).addEventListener('machine:state', ({ detail }) => this.states[id].push(detail.to));
    this.machines[id] = await replicate(this.node(id), rules, options);
  }

  /** `rules` may be a function of the member. */
  replicate(ids, rules, options = {}) {
    const begun = ids.map((id) => this.begin(id, typeof rules === 'function' ? rules(id) : rules, options));
    return this.settle(Promise.all(begun));
  }

  submit(id, command, options = {}) {
    return this.settle(this.machines[id].submit(command, options));
  }

  sync(ids = this.ids) {
    return this.settle(Promise.all(ids.map((id) => this.machines[id].sync())));
  }

  status(id) {
    return this.node(id).status().machines[0];
  }

  ordered(id = 0) {
    return this.node(id).status().order.ordered;
  }

  /** Other traffic, until the logs of these members begin after what is ordered now. */
  async trim(ids) {
    const beyond = this.ordered(ids[0]) + 2;
    const filler = Array.from({ length: 16 }, () => new Uint8Array(8_000));
    while (ids.some((id) => this.node(id).status().order.first <= beyond)) {
      await this.settle(this.node(ids[0]).broadcastMany(filler, { waitFor: 'ordered' }));
      await this.pass(4_000);
    }
  }

  /** Broadcasts a message of the plain machine `state`, as a liar or an earlier release would. */
  async say(id, fields) {
    const message = allowReserved(Buffer.from(JSON.stringify({ machine: 'state', ...fields })));
    const sent = await this.settle(this.node(id).broadcast(message, { waitFor: 'ordered' }));
    return (await this.settle(sent.ordered())).index;
  }

  note(id, note) {
    return this.say(id, { format: 1, control: { kind: 'note', text: JSON.stringify(note) } });
  }

  /** Lets a member without a machine speak on its channel. `answer` returns the answer to a message, if there is one. */
  impersonate(id, answer, base = 0) {
    const send = (peer, message) =>
      channel.send(peer, Buffer.from(JSON.stringify({ format: 1, ...message })));
    const channel = this.node(id).channels.open('machine/state', {
      linked: (peer) => send(peer, { kind: 'hello', runtime: '0.0.0', base }),
      receive: (from, body) => {
        const answered = answer(JSON.parse(Buffer.from(body).toString()), from);
        if (answered !== undefined) send(from, answered);
      },
    });
    return { send, close: () => channel.close() };
  }

  /** Waits until these members have one outcome log, which a quorum has signed to its end. */
  certified(ids) {
    return this.until(() => {
      const logs = ids.map((id) => this.status(id).outcomes);
      const [first] = logs;
      return logs.every(
        (log) =>
          log?.base === first?.base &&
          log?.size === first?.size &&
          log?.certified === log?.size &&
          log?.size > 0,
      );
    }, 30_000);
  }
}
