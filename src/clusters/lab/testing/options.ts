import { markBytes } from '../../../base/codec/mark.ts';
import { Committee, type NodeId } from '../../../base/committee/committee.ts';
import { LIMITS_DEFAULT, type Limits } from '../../../base/committee/limits.ts';
import { faultyMax } from '../../../base/committee/quorum.ts';
import { DIGEST_BYTES } from '../../../base/crypto/digest.ts';
import { UsageError } from '../../../base/quorumcast-error.ts';
import { ADVERSARIES, type AdversaryName } from '../../../lab/simulator/adversary/adversaries.ts';
import { suggestName } from '../../../node/calls/events.ts';
import type { MemberInfo } from '../../../node/calls/members.ts';
import type { EpochDefinition } from '../../../node/engine/assemble.ts';
import type { AgreedRules } from '../../../proof/agreed-rules.ts';
import type { BroadcastForm } from '../../../protocol/broadcast/rules.ts';
import type { Candidate } from '../../../protocol/member/options.ts';
import { ORDER_VERSION } from '../../../protocol/order/versions.ts';
import type { RulesFiles } from '../../machine/deployment/rules-option.ts';
import { testRecord } from './record-keys.ts';

/** The number of the only epoch that a test cluster has. */
export const EPOCH = 1;

/** How a cluster in virtual time is made. Everything has a default. */
export interface TestClusterOptions {
  /** The number of members. Default 4. */
  readonly n?: number;
  /** Number of members that may be faulty; n >= 3f+1. Default: the maximum for n. */
  readonly f?: number;
  /** Any integer. The same seed and calls give the same run. Default 0. */
  readonly seed?: number;
  readonly form?: BroadcastForm;
  /** Whether all messages have one order, for `node.ordered()` and `replicate`. Default: false. */
  readonly ordered?: boolean;
  /** State machines with agreed rules, as in `initCluster`. `openMachine` starts them at a member. Implies `ordered`. */
  readonly rules?: RulesFiles;
  /**
   * As in `initCluster`. A test cluster never changes, so this only decides whether a message is delivered when it is
   * ordered (`quorum`), or before. Default: `quorum` with `rules`, otherwise `all`.
   */
  readonly changes?: 'quorum' | 'all';
  /** Limits such as the largest payload and the window, as in a cluster definition. */
  readonly limits?: Partial<Limits>;
  /**
   * Maximum bytes of a member's own messages that may wait for room in the window; beyond it `broadcast` refuses. Each
   * message counts 64 bytes extra. Default 16 MiB.
   */
  readonly pendingBytes?: number;
  /** The `validate` option of every member's node. Default: all messages are accepted. */
  readonly validate?: (candidate: Candidate) => boolean;
  /** The `validateValue` option of every member's node. Default: all values are accepted. */
  readonly validateValue?: (proposed: { readonly topic: string; readonly value: Uint8Array }) => boolean;
  /** By number: faulty members, and how they behave. At most f. */
  readonly byzantine?: Readonly<Record<number, AdversaryName>>;
}

/** The checked and completed options. */
export interface TestClusterPlan {
  readonly committee: Committee;
  /** The members as callers see them. */
  readonly members: EpochDefinition;
  /**
   * The agreed rules and their files, shared with `members`. New rules are appended in place, because a test cluster
   * has only one epoch and cannot change its definition.
   */
  readonly agreed: { readonly agreedRules: AgreedRules[]; readonly rulesFiles: Map<string, Uint8Array> };
  readonly seed: number;
  readonly form: BroadcastForm;
  readonly limits: Limits;
  readonly pendingBytesMax: number;
  readonly validate: ((candidate: Candidate) => boolean) | undefined;
  readonly validateValue: TestClusterOptions['validateValue'] | undefined;
  readonly byzantine: ReadonlyMap<NodeId, AdversaryName>;
}

const KNOWN: readonly string[] = [
  'n',
  'f',
  'seed',
  'form',
  'ordered',
  'rules',
  'changes',
  'limits',
  'pendingBytes',
  'validate',
  'validateValue',
  'byzantine',
] satisfies (keyof TestClusterOptions)[];

/** The same ranges as in a cluster definition. */
const BOUNDS: Readonly<Record<keyof Omit<Limits, 'ordered'>, readonly [number, number]>> = {
  payloadBytes: [1, 67_108_864],
  window: [4, 65_536],
  bytesPerSender: [1, Number.MAX_SAFE_INTEGER],
  messagesPerInstance: [1, 65_535],
};

/** @throws UsageError, saying what is wrong with which option; RangeError with the arithmetic for n and f */
export function planOf(options: TestClusterOptions): TestClusterPlan {
  if (typeof options !== 'object' || options === null)
    throw new UsageError(`createTestCluster takes one object, such as { n: 4 }, not ${options}`);
  checkNames('option', Object.keys(options), KNOWN);
  const { n = 4, seed = 0, form = 'early', validate, validateValue } = options;
  const committee = new Committee(n, options.f ?? faultyMax(n));
  checkInteger('seed', seed, Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);
  if (form !== 'early' && form !== 'classic')
    throw new UsageError(`form is 'early' or 'classic', not ${form}`);
  for (const [name, check] of Object.entries({ validate, validateValue })) {
    if (check !== undefined && typeof check !== 'function')
      throw new UsageError(`${name} must be a function that returns true or false`);
  }
  const pendingBytesMax = options.pendingBytes ?? 16_777_216;
  checkInteger('pendingBytes', pendingBytesMax, 0, Number.MAX_SAFE_INTEGER);
  const { ordered: isOrdered, ...given } = options.limits ?? {};
  const ordered =
    options.ordered ?? isOrdered ?? (options.rules !== undefined || options.changes === 'quorum');
  if (typeof ordered !== 'boolean') throw new UsageError(`ordered must be true or false, not ${ordered}`);
  const { changes = ordered && options.rules !== undefined ? 'quorum' : 'all' } = options;
  if (changes !== 'quorum' && changes !== 'all')
    throw new UsageError(`changes is 'quorum' or 'all', not ${changes}`);
  if (changes === 'quorum' && !ordered) throw new UsageError("changes: 'quorum' needs an ordered cluster");
  const limits = limitsOf(given, ordered);
  const needed = markBytes(n);
  if (ordered && limits.payloadBytes < needed)
    throw new UsageError(
      `limits.payloadBytes is too small where ${n} members order messages: make it ${markBytes(n, true)} or more`,
    );
  const byzantine = byzantineOf(committee, options.byzantine ?? {});
  const agreed = { agreedRules: [], rulesFiles: new Map() };
  return {
    committee,
    members: { ...membersOf(committee, form, limits), changes, ...agreed },
    agreed,
    seed,
    form,
    limits,
    pendingBytesMax,
    // Give each validator a copy, because all members of a test cluster share the same byte arrays.
    validate: validate && (({ sender, payload }) => validate({ sender, payload: payload.slice() })),
    validateValue: validateValue && (({ topic, value }) => validateValue({ topic, value: value.slice() })),
    byzantine,
  };
}

/** Members are named after their numbers: p0, p1 and so on. */
function membersOf(committee: Committee, form: BroadcastForm, limits: Limits): EpochDefinition {
  const all = committee.ids.map((id): MemberInfo => ({ id, name: `p${id}`, addresses: [] }));
  const [name, digest] = ['test', new Uint8Array(DIGEST_BYTES)];
  return {
    name,
    epoch: EPOCH,
    digest,
    record: limits.ordered === true ? testRecord(name, digest, EPOCH, committee.n) : undefined,
    // Fall back to version 1 of the order if `payloadBytes` is too small for the longer marks of later
    // versions.
    orderVersion: limits.payloadBytes < markBytes(committee.n, true) ? 1 : ORDER_VERSION,
    shortDigest: '0000-0000-0000',
    committee,
    form,
    limits,
    ordered: limits.ordered === true,
    member: (id) => all[id] ?? { id, name: `p${id}`, addresses: [] },
    memberNamed: (name) => all.find((member) => member.name === name),
  };
}

function limitsOf(given: Partial<Limits>, ordered: boolean): Limits {
  checkNames('limit', Object.keys(given), Object.keys(BOUNDS));
  const limits = { ...LIMITS_DEFAULT, ...given, ...(ordered ? { ordered } : {}) };
  checkInteger('limits.payloadBytes', limits.payloadBytes, ...BOUNDS.payloadBytes);
  checkInteger('limits.window', limits.window, ...BOUNDS.window);
  checkInteger('limits.bytesPerSender', limits.bytesPerSender, ...BOUNDS.bytesPerSender);
  checkInteger('limits.messagesPerInstance', limits.messagesPerInstance, ...BOUNDS.messagesPerInstance);
  return limits;
}

function byzantineOf(
  committee: Committee,
  given: Readonly<Record<number, AdversaryName>>,
): ReadonlyMap<NodeId, AdversaryName> {
  const byzantine = new Map<NodeId, AdversaryName>();
  for (const [key, name] of given instanceof Map ? given : Object.entries(given)) {
    if (Number.isNaN(Number(key)))
      throw new UsageError(`byzantine: members are given by number, not as "${key}"`);
    if (!Object.hasOwn(ADVERSARIES, name)) {
      throw new UsageError(`byzantine: "${name}" is not one of ${Object.keys(ADVERSARIES).join(', ')}`);
    }
    byzantine.set(memberOf(committee, Number(key)), name);
  }
  if (byzantine.size > committee.f) {
    throw new UsageError(
      `byzantine: ${byzantine.size} liars where f=${committee.f}: nothing is promised then. ` +
        `Make it ${committee.f} at most, or raise n to ${3 * byzantine.size + 1}`,
    );
  }
  return byzantine;
}

/** @throws UsageError if the cluster has no member of this number */
export function memberOf(committee: Committee, number: number): NodeId {
  const id = committee.node(number);
  if (id === undefined)
    throw new UsageError(`there is no member ${number}: members are 0 to ${committee.n - 1}`);
  return id;
}

function checkNames(what: string, names: readonly string[], known: readonly string[]): void {
  for (const name of names) {
    if (!known.includes(name)) throw new UsageError(`unknown ${what} "${name}": ${suggestName(name, known)}`);
  }
}

function checkInteger(name: string, value: number, min: number, max: number): void {
  if (Number.isInteger(value) && value >= min && value <= max) return;
  const range = max === Number.MAX_SAFE_INTEGER ? (min < 0 ? '' : ` from ${min}`) : ` from ${min} to ${max}`;
  throw new UsageError(
    `${name} must be an integer${range}, not ${typeof value === 'string' ? `the text "${value}"` : value}`,
  );
}
