import { toHex } from '../../src/base/bytes.ts';
import { MACHINE_PLATFORM } from '../../src/clusters/host/platform/machine.ts';
import { Machine } from '../../src/clusters/machine/executor/machine.ts';
import { BinaryMessages } from '../../src/clusters/machine/executor/model/messages.ts';
import { REVISION_VOTE } from '../../src/clusters/machine/executor/model/revision.ts';
import { agreedVersion, checkRules } from '../../src/clusters/machine/executor/rules/check-rules.ts';
import { nativeHashBytes } from '../../src/host/platform/sha256.ts';
import { completeDraft } from '../../src/node/record/entry-drafts.ts';
import { encodeSealEntry } from '../../src/proof/outcome.ts';
import { MemoryStates } from '../../src/proof/trie/memory.ts';

export const ID = 'ab'.repeat(16);

export const entryOf = (draft) => completeDraft(draft, MACHINE_PLATFORM.digest);

/** What a member of release 0.4.0 sends to vote for revision 2. */
export const revisionVote = ({ version }) =>
  new BinaryMessages('state', MACHINE_PLATFORM).encode({
    kind: 'ready',
    version: version + 1,
    fingerprint: REVISION_VOTE,
    force: false,
  });

export const epochOf = (n: number, f = Math.floor((n - 1) / 3), number = 1) => ({
  number,
  f,
  names: Array.from({ length: n }, (_, i) => `p${i}`),
});

/** Takes functions, loaded rules, or a list of loaded rules as versions from 1 on. */
function checked(rules) {
  if (!Array.isArray(rules) && rules?.engine === undefined) return checkRules(rules);
  const versions = new Map([rules].flat().map((loaded, i) => [i + 1, agreedVersion(loaded)]));
  return { name: 'state', versions, force: false, hasClients: false, warnings: [] };
}

/** A machine on a store in memory. It commits only when it is told to, so tests choose how far the store lags. */
export class Member {
  readonly store = new MemoryStates(nativeHashBytes).open('state', { owner: 'test' });
  machine;
  index = 0;
  steps = [];
  /** The outcome log in hexadecimal, as far as it is committed. */
  log = [];
  #uncommitted = [];
  readonly #options;

  constructor(rules, options = {}) {
    this.#options = {
      store: this.store,
      platform: MACHINE_PLATFORM,
      self: 'p0',
      origin: 'test',
      onOutdatedRead: (warning) => this.steps.push({ kind: 'warning', warning }),
      ...options,
    };
    this.machine = new Machine({ ...this.#options, rules: checked(rules) });
  }

  /** Migrates at once. A member that lacks its version takes nothing. */
  take(message) {
    if (this.machine.next.kind === 'stop') return [];
    this.index = message.index;
    return [...this.note(this.machine.apply(message)), ...this.migrate()];
  }

  migrate(stepsMax = Number.POSITIVE_INFINITY) {
    const steps = [];
    for (let i = 0; i < stepsMax && this.machine.next.kind === 'migrate'; i += 1)
      steps.push(...this.note(this.machine.migrate(this.index)));
    return steps;
  }

  note(steps) {
    this.steps.push(...steps);
    this.#uncommitted.push(...steps);
    return steps;
  }

  of(kind: string) {
    return this.steps.filter((step) => step.kind === kind);
  }

  get warnings(): string[] {
    return this.of('warning').map(({ warning }) => warning.message);
  }

  async commit() {
    for (const step of this.#uncommitted.splice(0)) {
      if (step.kind === 'leaf') this.log.push(toHex(entryOf(step.leaf)));
      if (step.kind !== 'seal') continue;
      const root = await this.store.commit(step.seal.batch.writes, '');
      this.machine.committed(step.seal.batch);
      this.log.push(toHex(encodeSealEntry({ ...step.seal, root })));
    }
  }

  /** Returns whether it could. */
  async save() {
    await this.commit();
    const { batch, steps } = this.machine.save();
    this.note(steps);
    if (batch === undefined) return false;
    await this.store.commit(batch.writes, '');
    this.machine.committed(batch);
    return true;
  }

  /** Saves, and opens the store with these rules. */
  async restart(rules) {
    await this.save();
    this.open(rules);
  }

  open(rules) {
    this.machine = new Machine({ ...this.#options, imported: undefined, rules: checked(rules) });
  }

  /** All keys and values of the rules. */
  get entries() {
    return this.machine.read((view) => view.range()).map(({ key, value }) => [key, value]);
  }
}

/** Gives messages to members in one order. The first member writes them, and its steps are returned. */
export class Order {
  readonly members: Member[];
  readonly messages = [];
  epoch = epochOf(4);

  constructor(...members: Member[]) {
    this.members = members;
  }

  get machine() {
    return this.members[0].machine;
  }

  send(from: string, content: Uint8Array | string) {
    const payload = typeof content === 'string' ? Buffer.from(content) : content;
    const message = { payload, from, index: this.messages.length + 1, epoch: this.epoch };
    this.messages.push(message);
    return this.members.map((member) => member.take(message))[0];
  }

  packed(command, key?: string) {
    return this.machine.pack([this.machine.prepare(command, key)], ID, 1 << 20).payload;
  }

  /** Returns the outcome if p0 submits it. */
  submit(command, key?: string, from = 'p0') {
    return this.send(from, this.packed(command, key)).find(({ kind }) => kind === 'outcome')?.outcome;
  }

  tick(ms: number, ...names: string[]) {
    for (const name of names) this.send(name, this.machine.tickMessage(ms));
  }

  /** Revision 2 comes by the votes of f+1 members. Revision 3 comes with the first message, so ask for it before that. */
  revise(revision = 2) {
    if (revision === 3) {
      this.epoch = { ...this.epoch, orderVersion: 6 };
      return this;
    }
    const vote = revisionVote(this.machine);
    for (const name of this.epoch.names.slice(0, this.epoch.f + 1)) this.send(name, vote);
    return this;
  }

  /** Seals, and returns the outcome log of each member. */
  async seal() {
    for (const name of this.epoch.names.slice(0, this.epoch.f + 1))
      this.send(name, this.machine.askMessage());
    for (const member of this.members) await member.commit();
    return this.members.map(({ log }) => log);
  }
}

/** One member p0 and its order. */
export function alone(rules, options = {}) {
  const member = new Member(rules, options);
  return { member, order: new Order(member) };
}

/** Runs a function as the rules of one command, and returns the outcome. */
export function transacted(transact, more = {}) {
  return alone({ transact, ...more }).order.submit(null);
}

export function thrownBy(call: () => unknown) {
  try {
    call();
  } catch (error) {
    return error;
  }
  throw new Error('it did not throw');
}
