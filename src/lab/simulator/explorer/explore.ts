import type { CodedMessage } from '../../../base/codec/message.ts';
import { Committee, type NodeId } from '../../../base/committee/committee.ts';
import { faultyMax } from '../../../base/committee/quorum.ts';
import { type Digest, PayloadHasher, portableSha256 } from '../../../base/crypto/digest.ts';
import { type BroadcastForm, type Rules, rulesOf } from '../../../protocol/broadcast/rules.ts';
import { CODED_MEMBERS_MIN } from '../../../protocol/member/coding.ts';
import { automataOf } from './automaton.ts';
import { BroadcastModel, type CodedWords, codedWords } from './broadcast-model.ts';
import { symmetriesOf } from './canonical-state.ts';
import { CountModel } from './counts/count-model.ts';
import { Cuts } from './counts/cuts.ts';
import { type SkipRules, skipRulesOf, withRetention } from './counts/skip-rules.ts';
import { standingsOf } from './counts/standings.ts';
import { minimised } from './minimise.ts';
import { OrderModel } from './order/order-model.ts';
import { EXPECTING_MEMBERS_MAX, ORDER_MEMBERS_MAX, ROUNDS_MAX } from './order/words.ts';

/** The subject of an exploration: one instance of broadcast, or the total order of all messages. */
export interface ExploreOptions {
  readonly n: number;
  /** Default: the most that n members tolerate. */
  readonly f?: number;
  readonly form?: BroadcastForm;
  /** Whether the sender is one of the liars. Default: it is, if there are any. */
  readonly sender?: 'correct' | 'faulty';
  /** How many lie: the last members. Default: f. More than f are a negative control. */
  readonly liars?: number;
  /** How many payloads there are, 1 to 3. Default: 2. */
  readonly values?: number;
  /** `votes` (default): INITIAL, ECHO, READY and the pull of a payload. `all`: DONE too, which members that lag get. */
  readonly messages?: ExploredMessages;
  /**
   * Payloads are sent in shards; those of the last payload, if it is not a correct sender's, fit to none at all. Default:
   * sent whole.
   */
  readonly coded?: boolean;
  /**
   * Counts correct members with the same state, so that committees of up to 16 can be explored, with all messages, restarts,
   * given-up senders, and dropped and skipped deliveries. The following options have no effect then, except `rules`,
   * `statesMax` and `onProgress`. Default: every member has a state of its own.
   */
  readonly counts?: boolean;
  /**
   * Explores the total order of all messages in its first rounds, 1 to 3, over streams that are assumed correct. The
   * following options have no effect then, except `statesMax` and `onProgress`, and of the above only `n`, `f` and `liars`
   * count. Default: a broadcast.
   */
  readonly orderRounds?: number;
  /** With `orderRounds`: whether leaders also propose messages that they expect, among up to 7 members. Default: no. */
  readonly orderExpects?: boolean;
  /** Thresholds other than those of n, f and the form: negative controls. */
  readonly rules?: Partial<Rules>;
  /** Whether states that differ in names only count as one. Default: yes. */
  readonly symmetry?: boolean;
  /** Whether indistinguishable states of a member count as one. Default: yes. */
  readonly deadVariables?: boolean;
  /** Whether to take each member's table from its own machine, and not one for all that are no sender. Default: no. */
  readonly eachMember?: boolean;
  /** The search stops once it holds this many states. */
  readonly statesMax?: number;
  /** Told now and then; returning false stops. */
  readonly onProgress?: (progress: ExploreProgress) => boolean | undefined;
}

/** How far an exploration is: first it takes the tables of single members from the real machine, then it searches. */
export type ExploreProgress =
  | { readonly phase: 'machine'; readonly states: number; readonly open: number }
  | ({ readonly phase: 'search' } & SearchProgress);

/** The result of an exploration. */
export interface Explored extends ExplorationResult {
  /** By correct member: states that the real machine can be brought to. */
  readonly machineStates: readonly number[];
  /** By correct member: how many of them others can tell apart. */
  readonly tableStates: readonly number[];
  /** Renamings that change nothing, the identity among them. */
  readonly symmetries: number;
}

/**
 * Every state that correct members of one instance can come to, whatever the liars say and whatever arrives when: the
 * broadcast code itself answers each message in each state. Agreement, integrity and say-once are judged in every state;
 * totality and validity where nothing more can happen. `docs/design/laboratory.md#explorer` is about the model.
 *
 * Two reductions make states count as one. Those that differ only in the names of correct members or payloads: every renamed message
 * must lead to the renamed state, which is checked. Those of a member that no further messages can distinguish: its table is
 * minimised like any automaton.
 *
 * @throws RangeError for a committee, or a number of liars or values, that makes no sense
 */
export function explore(options: ExploreOptions): Explored {
  if (options.orderRounds !== undefined) return exploreOrder(options, options.orderRounds);
  const { n, form = 'early', values = 2, onProgress } = options;
  const f = options.f ?? faultyMax(n);
  const liars = options.liars ?? f;
  const sender = options.sender ?? (liars === 0 ? 'correct' : 'faulty');
  if (values < 1 || values > 3) throw new RangeError(`${values} values: 1 to 3 can be explored`);
  if (liars < 0 || liars >= n) throw new RangeError(`${liars} liars among ${n} members`);
  if (sender === 'faulty' && liars === 0) throw new RangeError('a faulty sender needs a liar');
  const counts = options.counts === true;
  if (counts && n > 16) throw new RangeError(`${n} members: up to 16 can be counted`);
  const committee = new Committee(n, Math.min(f, faultyMax(n)));
  const setting = settingOf({
    committee,
    rules: { ...rulesOfNodes(committee, form), ...options.rules },
    sender,
    liars,
    values,
    coded: options.coded === true,
    messages: counts ? 'all' : (options.messages ?? 'votes'),
  });
  const searchOptions = boundsOf(options);
  if (counts) {
    const model = countModelOf(setting);
    const tables = { machineStates: model.standings, tableStates: model.standings, symmetries: 1 };
    return { ...search(model, searchOptions), ...tables };
  }
  const goesOn = (states: number, open: number): boolean =>
    onProgress?.({ phase: 'machine', states, open }) !== false;
  const machines = automataOf(setting, { each: options.eachMember === true, goesOn });
  if (machines === undefined) return UNBEGUN;
  const automata = options.deadVariables === false ? machines : machines.map(minimised);
  const symmetries = options.symmetry === false ? [] : symmetriesOf(setting, automata);
  const result = search(new BroadcastModel(setting, automata, symmetries), searchOptions);
  return {
    ...result,
    machineStates: machines.map(({ states }) => states),
    tableStates: automata.map(({ states }) => states),
    symmetries: symmetries.length + 1,
  };
}

function exploreOrder(options: ExploreOptions, rounds: number): Explored {
  const { n, f = faultyMax(n), liars = f } = options;
  if (rounds < 1 || rounds > ROUNDS_MAX)
    throw new RangeError(`${rounds} rounds: 1 to ${ROUNDS_MAX} can be explored`);
  if (n < 4 || n > ORDER_MEMBERS_MAX)
    throw new RangeError(`${n} members: the order of 4 to ${ORDER_MEMBERS_MAX} can be explored`);
  const expects = options.orderExpects === true;
  if (expects && n > EXPECTING_MEMBERS_MAX)
    throw new RangeError(
      `${n} members: with expected messages up to ${EXPECTING_MEMBERS_MAX} can be explored`,
    );
  const found = search(new OrderModel(new Committee(n, f), rounds, liars, expects), boundsOf(options));
  return { ...found, machineStates: [], tableStates: [], symmetries: 1 };
}

function boundsOf({ statesMax, onProgress }: ExploreOptions): SearchOptions {
  return {
    ...(statesMax === undefined ? {} : { statesMax }),
    onProgress: (progress) => onProgress?.({ phase: 'search', ...progress }),
  };
}

/**
 * If payloads may come in shards, a member does not vouch for one because of others' votes: it would have no payload to
 * send.
 */
function rulesOfNodes(committee: Committee, form: BroadcastForm): Rules {
  const rules = rulesOf(committee, form);
  return { ...rules, echoesOnVotes: rules.echoesOnVotes && committee.n < CODED_MEMBERS_MIN };
}

/** It was stopped before the search began. */
const UNBEGUN: Explored = {
  states: 0,
  transitions: 0,
  depth: 0,
  violations: [],
  complete: false,
  machineStates: [],
  tableStates: [],
  symmetries: 0,
};

/** A system to search: its states are fixed numbers of 32-bit words. */
export interface Model {
  /** Words of a state. */
  readonly words: number;
  /** Hands each state to begin with to `emit`, which copies it. */
  start(emit: (state: Uint32Array) => void): void;
  /** Hands every successor of `state` to `emit`, once for each way to it, and returns the properties `state` breaks. */
  expand(state: Uint32Array, emit: (state: Uint32Array) => void): readonly string[];
  /** Describes the steps along `states`, each of which is a successor of the previous one. */
  describe(states: readonly Uint32Array[]): string[];
}

/** How far a search has come. */
export interface SearchProgress {
  readonly states: number;
  readonly transitions: number;
  /** States whose successors are not known yet. */
  readonly open: number;
  readonly depth: number;
}

/** The limits of a search, and its callbacks. */
export interface SearchOptions {
  /** The search stops once it holds this many states. Default: no bound but memory. */
  readonly statesMax?: number;
  /** Whether to stop at the first violation, or to look for the nearest violation of each property. Default: stop. */
  readonly stopAtViolation?: boolean;
  /** Called now and then; returning false stops the search. */
  readonly onProgress?: (progress: SearchProgress) => boolean | undefined;
}

/** A state that breaks a property, and a shortest way to it. */
export interface ExplorationViolation {
  readonly property: string;
  /** One sentence a step. */
  readonly path: readonly string[];
}

/** The result of a search. */
export interface ExplorationResult {
  /** Distinct states. */
  readonly states: number;
  /** Ways from a state to a state, those to states known before counted too. */
  readonly transitions: number;
  /** Steps to the remotest state. */
  readonly depth: number;
  readonly violations: readonly ExplorationViolation[];
  /** Whether every state that can be reached was. */
  readonly complete: boolean;
}

/** States between two calls of `onProgress`. */
const PROGRESS_EVERY = 65_536;

/** Breadth first, so that the way to a violation is as short as any. */
export function search(model: Model, options: SearchOptions = {}): ExplorationResult {
  const { statesMax = Number.POSITIVE_INFINITY, stopAtViolation = true, onProgress } = options;
  const table = new StateTable(model.words);
  const violations = new Map<string, ExplorationViolation>();
  const state = new Uint32Array(model.words);
  let transitions = 0;
  let depth = 0;
  let at = 0;
  const { words } = model;
  // The successors of one state, which are looked up together.
  let successors = new Uint32Array(64 * words);
  let count = 0;
  const emit = (successor: Uint32Array): void => {
    if ((count + 1) * words > successors.length) {
      const more = new Uint32Array(successors.length * 2);
      more.set(successors);
      successors = more;
    }
    for (let word = 0; word < words; word += 1) successors[count * words + word] = successor[word] ?? 0;
    count += 1;
  };
  model.start((first) => table.add(first, NO_STATE));
  let levelEnd = table.size;
  let stopped = false;
  for (; at < table.size && !stopped; at += 1) {
    if (at === levelEnd) {
      depth += 1;
      levelEnd = table.size;
    }
    table.read(at, state);
    count = 0;
    const broken = model.expand(state, emit);
    transitions += count;
    table.addAll(successors, count, at);
    for (const property of broken) {
      if (violations.has(property)) continue;
      violations.set(property, { property, path: model.describe(table.chain(at)) });
      stopped ||= stopAtViolation;
    }
    stopped ||= table.size >= statesMax && at + 1 < table.size;
    if (onProgress !== undefined && at % PROGRESS_EVERY === PROGRESS_EVERY - 1) {
      const progress = { states: table.size, transitions, open: table.size - at - 1, depth };
      stopped ||= onProgress(progress) === false;
    }
  }
  return {
    states: table.size,
    transitions,
    depth,
    violations: [...violations.values()],
    complete: at === table.size && !stopped,
  };
}

/** Index of no state. */
export const NO_STATE = -1;

/** The largest load of the table, in thirds, before it doubles. */
const TAKEN_OF_THREE = 2;

/**
 * States as fixed numbers of 32-bit words, each once, numbered in order of arrival, with the state each was first come
 * to from. Open addressing over typed arrays, and no limit but memory, where a `Set` stops at 2^24 entries. The slots hold
 * the states themselves, in addition to the list of them in order: whether one is known is asked a dozen times for every state, and
 * with hundreds of megabytes each look into another array waits for memory.
 */
export class StateTable {
  readonly #width: number;
  #words: Uint32Array;
  #parents: Int32Array;
  /** All zeros: a free slot. */
  #slots: Uint32Array;
  #mask: number;
  /** Whether the state of zeros only is held, which has no slot. */
  #zero = false;
  #size = 0;
  /** Where to look for the states that are being added. */
  #places = new Int32Array(64);
  /** Result of prefetching: kept, so that the reads are not optimised away. */
  #seen = 0;

  /** `width`: words of a state. */
  constructor(width: number) {
    this.#width = width;
    this.#words = new Uint32Array(1_024 * width);
    this.#parents = new Int32Array(1_024);
    this.#slots = new Uint32Array(2_048 * width);
    this.#mask = 2_047;
  }

  /** States held. */
  get size(): number {
    return this.#size;
  }

  /** Whether `state` is new; it is held from now on. Copies it. */
  add(state: Uint32Array, parent: number): boolean {
    const before = this.#size;
    this.addAll(state, 1, parent);
    return this.#size > before;
  }

  /**
   * Adds the first `count` of the states that are in `states` one after another, those that are new, in this order.
   * First it looks to every place that they belong to: memory answers many such questions at once sooner than one by one.
   */
  addAll(states: Uint32Array, count: number, parent: number): void {
    this.#makeRoom(count);
    const width = this.#width;
    const places = this.#places;
    let seen = 0;
    for (let i = 0; i < count; i += 1) {
      const place = hashOf(states, i * width, width) & this.#mask;
      places[i] = place;
      seen ^= this.#slots[place * width] ?? 0;
    }
    this.#seen ^= seen;
    for (let i = 0; i < count; i += 1) {
      if (this.#enter(states, i * width, places[i] ?? 0)) this.#append(states, i * width, parent);
    }
  }

  /** Copies state number `index` into `into`. */
  read(index: number, into: Uint32Array): void {
    const base = index * this.#width;
    for (let word = 0; word < this.#width; word += 1) into[word] = this.#words[base + word] ?? 0;
  }

  /** The states from the beginning to number `index`, each come to from the one before. */
  chain(index: number): Uint32Array[] {
    const chain: Uint32Array[] = [];
    for (let at = index; at !== NO_STATE; at = this.#parents[at] ?? NO_STATE) {
      chain.push(this.#words.slice(at * this.#width, (at + 1) * this.#width));
    }
    return chain.reverse();
  }

  /** Puts the state at `at` of `states` into a slot, from `place` on. False if it is held already. */
  #enter(states: Uint32Array, at: number, place: number): boolean {
    const width = this.#width;
    const slots = this.#slots;
    let slot = place;
    for (; ; slot = (slot + 1) & this.#mask) {
      let taken = 0;
      let differs = 0;
      for (let word = 0; word < width; word += 1) {
        const held = slots[slot * width + word] ?? 0;
        taken |= held;
        differs |= held ^ (states[at + word] ?? 0);
      }
      if (taken === 0) break;
      if (differs === 0) return false;
    }
    let union = 0;
    for (let word = 0; word < width; word += 1) {
      const value = states[at + word] ?? 0;
      union |= value;
      slots[slot * width + word] = value;
    }
    if (union !== 0) return true;
    const known = this.#zero;
    this.#zero = true;
    return !known;
  }

  #append(states: Uint32Array, at: number, parent: number): void {
    const base = this.#size * this.#width;
    for (let word = 0; word < this.#width; word += 1) this.#words[base + word] = states[at + word] ?? 0;
    this.#parents[this.#size] = parent;
    this.#size += 1;
  }

  /** Grows the table for this many more states. */
  #makeRoom(count: number): void {
    const needed = this.#size + count;
    if (needed > this.#parents.length) {
      const capacity = Math.max(needed, this.#parents.length * 2);
      const words = new Uint32Array(capacity * this.#width);
      words.set(this.#words);
      this.#words = words;
      const parents = new Int32Array(capacity);
      parents.set(this.#parents);
      this.#parents = parents;
    }
    let slots = this.#mask + 1;
    while (needed * 3 > slots * TAKEN_OF_THREE) slots *= 2;
    if (slots > this.#mask + 1) this.#rehash(slots);
    if (count > this.#places.length) this.#places = new Int32Array(count * 2);
  }

  #rehash(slots: number): void {
    const width = this.#width;
    this.#slots = new Uint32Array(slots * width);
    this.#mask = slots - 1;
    for (let index = 0; index < this.#size; index += 1) {
      const at = index * width;
      this.#enter(this.#words, at, hashOf(this.#words, at, width) & this.#mask);
    }
  }
}

/** FNV over words, then the finisher of MurmurHash3, so that neighbouring states do not cluster. */
function hashOf(states: Uint32Array, at: number, width: number): number {
  let hash = 0x811c9dc5;
  for (let word = 0; word < width; word += 1) {
    hash = Math.imul(hash ^ (states[at + word] ?? 0), 0x01000193);
    hash ^= hash >>> 15;
  }
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}

/** The kinds of messages in an exploration: those with a value. PULL is part of the step `payload`. */
export const KINDS = ['initial', 'echo', 'ready', 'done', 'payload', 'shard'] as const;

/** One of `KINDS`. */
export type ExploredKind = (typeof KINDS)[number];

/**
 * A message of one member to all that accept it. `value`: a number below `values`; in an INITIAL also `values`: an invalid
 * payload.
 */
export interface ExploredMessage {
  readonly from: NodeId;
  readonly kind: ExploredKind;
  readonly value: number;
}

/** The members and messages of an exploration. */
export interface ExplorationSetup {
  readonly committee: Committee;
  readonly rules: Rules;
  readonly sender: NodeId;
  readonly correct: readonly NodeId[];
  readonly faulty: readonly NodeId[];
  /** How many payloads there are; a correct sender broadcasts the first. */
  readonly values: number;
  /** Every possible message. */
  readonly messages: readonly ExploredMessage[];
  /** Where payloads are sent in shards: how. Then INITIAL is the receiver's shard from the sender. */
  readonly coded: CodedWords | undefined;
  /** By value, and last that of the payload which no correct member vouches for. */
  readonly digests: readonly Digest[];
}

/** Which messages there are: `all` has DONE, which a member that lags gets, besides `votes`. */
export type ExploredMessages = 'votes' | 'all';

/** Options of a setup. The last `liars` members are faulty; the sender is the last member or the first. */
interface Given {
  readonly committee: Committee;
  readonly rules: Rules;
  readonly sender: 'correct' | 'faulty';
  readonly liars: number;
  readonly values: number;
  readonly messages: ExploredMessages;
  readonly coded: boolean;
}

export function settingOf({
  committee,
  rules,
  sender,
  liars,
  values,
  messages,
  coded,
}: Given): ExplorationSetup {
  const { ids, n } = committee;
  const hasher = new PayloadHasher(portableSha256, new Uint8Array(32));
  const place = committee.member(sender === 'faulty' ? n - 1 : 0);
  const payloads = Array.from({ length: values }, (_, value) => payloadOf(value));
  const words = coded ? codedWords(committee, place, sender === 'faulty', payloads) : undefined;
  const shared = {
    committee,
    rules,
    sender: place,
    correct: ids.slice(0, n - liars),
    faulty: ids.slice(n - liars),
    values,
    coded: words,
    digests:
      words?.words.map(({ digest }) => digest) ??
      Array.from({ length: values + 1 }, (_, value) => hasher.digest(0, 1, payloadOf(value))),
  };
  return { ...shared, messages: messagesOf(shared, messages) };
}

/** A correct sender sends one INITIAL; a liar may send any, as sender or not. */
function messagesOf(
  setting: Omit<ExplorationSetup, 'messages'>,
  messages: ExploredMessages,
): ExploredMessage[] {
  const { committee, faulty, sender, values, coded } = setting;
  const each = Array.from({ length: values }, (_, value) => value);
  return committee.ids.flatMap((from) =>
    KINDS.flatMap((kind): ExploredMessage[] => {
      if (kind === 'done' && messages === 'votes') return [];
      if (kind === 'shard' && (coded === undefined || from === sender)) return [];
      if (kind === 'initial' && coded !== undefined && from !== sender) return [];
      if (kind !== 'initial') return each.map((value) => ({ from, kind, value }));
      if (faulty.includes(from))
        return (coded === undefined ? [...each, values] : each).map((value) => ({ from, kind, value }));
      return from === sender ? [{ from, kind, value: 0 }] : [];
    }),
  );
}

/** The bytes of a value: one byte. */
export function payloadOf(value: number): Uint8Array {
  return Uint8Array.of(value);
}

/** Converts an explored message into the real one, for `self`. */
export function messageOf(
  { from, kind, value }: ExploredMessage,
  setting: ExplorationSetup,
  self: NodeId,
): CodedMessage {
  const { coded, digests } = setting;
  const word = coded?.words[value];
  if (word !== undefined && kind === 'initial') return word.shardOf(self);
  if (word !== undefined && kind === 'payload') return { kind, payload: word.answer };
  if (kind === 'shard') {
    if (word === undefined) throw new RangeError(`no code word ${value}`);
    return word.shardOf(from);
  }
  if (kind === 'initial' || kind === 'payload') return { kind, payload: payloadOf(value) };
  const digest = digests[value];
  if (digest === undefined) throw new RangeError(`no value ${value}`);
  return { kind, digest };
}

/** One instance of broadcast by counts of members. `skip`: other rules than those of a node, as negative controls. */
export function countModelOf(setting: ExplorationSetup, skip: Partial<SkipRules> = {}): CountModel {
  const { committee, correct, sender } = setting;
  const rules = { ...skipRulesOf(committee), ...skip };
  const member = correct.find((id) => id !== sender) ?? sender;
  const others = withRetention(setting, false, standingsOf(setting, member), rules);
  if (!correct.includes(sender))
    return new CountModel(setting, { others, sender: undefined, cuts: new Cuts(setting, others.labels) });
  const own = withRetention(setting, true, standingsOf(setting, sender), rules);
  return new CountModel(setting, { others, sender: own, cuts: undefined });
}
