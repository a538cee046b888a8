import { bytesEqual, concatBytes, fromHex, toHex } from '../base/bytes.ts';
import { Committee } from '../base/committee/committee.ts';
import { LIMITS_DEFAULT } from '../base/committee/limits.ts';
import type { Sha256 } from '../base/crypto/digest.ts';
import { NAME_PATTERN } from '../base/name.ts';
import { QuorumcastError } from '../base/quorumcast-error.ts';
import { encodeUtf8 } from '../base/utf8.ts';
import { type AgreedRules, agreedRulesIn, type MachineEntry } from './agreed-rules.ts';
import { asRead, isListInPlace } from './machine-list.ts';
import { type RecoveredRecord, recoveredRecordOf } from './recovery.ts';

/** What a definition says about the record of its cluster. */
export interface RecordDefinition {
  /** The name of the record in checkpoints. It is the same in all epochs. */
  readonly origin: string;
  /** The raw Ed25519 key with which each member cosigns, by NodeId. */
  readonly keys: readonly Uint8Array[];
  /** The epoch with which the record begins. */
  readonly since: number;
  /**
   * Whether the record started later than the total order. If so, the record's first leaf need not be the message with
   * index 1.
   */
  readonly midway: boolean;
}

/** The part of a cluster definition that decides whose signatures count. */
export interface SignedDefinition {
  readonly name: string;
  readonly epoch: number;
  /** SHA-256 over everything except signatures and approvals. */
  readonly digest: Uint8Array;
  /** The digest of the definition that this one replaces; undefined if it replaces none. */
  readonly previous: Uint8Array | undefined;
  /** The members of the previous epoch that were evicted as lost, so that this epoch could start without them. */
  readonly givenUp: readonly string[];
  readonly committee: Committee;
  /** The members, indexed by NodeId. */
  readonly members: readonly {
    readonly name: string;
    readonly publicKey: Uint8Array;
    readonly addresses: readonly string[];
    /** The URL of the member's public listener, if the definition names one. Its form is not checked. */
    readonly url?: string | undefined;
  }[];
  readonly record: RecordDefinition | undefined;
  /**
   * Present if this definition comes from a disaster recovery: the previous members were lost and have not approved it.
   * Anybody can write such a definition.
   */
  readonly recovered?: RecoveredRecord | undefined;
  /** The state machines that are known to exist in this epoch, by name. There may be more. */
  readonly machines?: readonly string[] | undefined;
  /** The rules that the members have agreed on for some of these machines. */
  readonly agreedRules?: readonly AgreedRules[] | undefined;
  /** The version of the ordering protocol; absent or 1 for the first. */
  readonly orderVersion?: number | undefined;
  /** `quorum` if this epoch ends at a cut of the order, which needs only a quorum of its members. Default: `all`. */
  readonly changes?: 'quorum' | 'all' | undefined;
  /**
   * Present if the previous epoch ended at a cut of the order: the names of the members whose keys are new. Only they must
   * sign this definition.
   */
  readonly newKeys?: readonly string[] | undefined;
  /** The members' signatures of this definition, by member name. Not verified. */
  readonly signatures: ReadonlyMap<string, Uint8Array>;
  /** The signatures with which members of the previous epoch approved this definition, by member name. Not verified. */
  readonly approvals: ReadonlyMap<string, Uint8Array>;
}

/** The members that have signed a cluster definition and those that have not, by name, in the order of the members. */
export interface SignatureReport {
  readonly signed: readonly string[];
  /** Members that must sign and have not. If the definition has `newKeys`, only those must. */
  readonly missing: readonly string[];
  /** Members whose signature is not by their key over this digest. */
  readonly invalid: readonly string[];
}

/** The members of an epoch that have approved the next definition, by name. */
export interface ApprovalReport {
  readonly approved: readonly string[];
  readonly missing: readonly string[];
  /** Members whose approval is not by their key in the previous epoch. */
  readonly invalid: readonly string[];
  /** Number of approvals needed. */
  readonly need: number;
}

type VerifySignature = (publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean;

/** The size limit of a cluster file. A file of 256 members with all signatures and approvals is smaller. */
export const CLUSTER_BYTES_MAX = 524_288;
/**
 * The size limit of a cluster file with embedded rules files. Only operators supply such files; members never forward
 * them.
 */
export const CLUSTER_WITH_RULES_BYTES_MAX = 16_777_216;

const DIGEST_DOMAIN = encodeUtf8('quorumcast/cluster/1\0');
const SIGNATURE_DOMAIN = encodeUtf8('quorumcast/cluster-signature/1\0');
const APPROVAL_DOMAIN = encodeUtf8('quorumcast/cluster-approval/1\0');
const VOTE_DOMAIN = encodeUtf8('quorumcast/cluster-vote/1\0');
/** The number of bytes of the definition's digest that appear in a record's origin (its name in checkpoints). */
const ORIGIN_BYTES = 16;
/** A valid definition is nested four levels deep. */
const DEPTH_MAX = 16;

/**
 * JSON with a unique encoding: keys sorted by UTF-16 unit, no white space (RFC 8785, for the values that occur in cards and
 * definitions: integers, booleans and strings of printable ASCII). Keys whose value is undefined are left out.
 * @throws RangeError for a value that is nested too deeply
 */
export function canonicalDocument(value: unknown, depth = 0): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (depth > DEPTH_MAX) throw new RangeError(`it is nested deeper than ${DEPTH_MAX}`);
  const inner = (child: unknown): string => canonicalDocument(child, depth + 1);
  if (Array.isArray(value)) return `[${value.map(inner).join(',')}]`;
  const fields = Object.entries(value)
    .filter(([, child]) => child !== undefined)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${fields.map(([key, child]) => `${JSON.stringify(key)}:${inner(child)}`).join(',')}}`;
}

/** The fields of a cluster file that the canonical form omits or fills with defaults. */
interface CanonicalParts {
  readonly broadcast?: unknown;
  readonly limits?: object | undefined;
  readonly givenUp?: readonly string[] | undefined;
}

/** The text that the digest of a cluster file covers: all but signatures, approvals and rules files, with defaults filled in. */
export function canonicalDefinition(file: CanonicalParts): string {
  return canonicalDocument({
    ...file,
    broadcast: file.broadcast ?? 'early',
    limits: { ...LIMITS_DEFAULT, ...file.limits },
    givenUp: file.givenUp && [...file.givenUp].sort(),
    signatures: undefined,
    approvals: undefined,
    rulesFiles: undefined,
  });
}

/** The digest of a cluster file: 32 bytes. */
export function definitionDigest(file: CanonicalParts, sha256: Sha256): Uint8Array {
  return sha256(DIGEST_DOMAIN, encodeUtf8(canonicalDefinition(file)));
}

/** The keys of a cluster file that describe its record. */
interface RecordParts {
  readonly name: string;
  readonly epoch: number;
  readonly previous?: unknown;
  readonly record?:
    | { readonly origin: string; readonly since: number; readonly midway?: true | undefined }
    | undefined;
  readonly members: readonly { readonly recordKey?: string | undefined }[];
}

/**
 * Returns the record of the cluster file with this digest. A file that does not continue an earlier record starts a new
 * one, whose origin is derived from the digest.
 */
export function recordOf(file: RecordParts, digest: Uint8Array): RecordDefinition | undefined {
  const keys = file.members.flatMap(({ recordKey }) => (recordKey && fromHex(recordKey)) || []);
  if (keys.length < file.members.length) return undefined;
  const { record } = file;
  if (record !== undefined)
    return { origin: record.origin, keys, since: record.since, midway: record.midway === true };
  const origin = `quorumcast/${file.name}/${toHex(digest.subarray(0, ORIGIN_BYTES))}`;
  return { origin, keys, since: file.epoch, midway: file.previous !== undefined };
}

/** Whether this text can be the origin of a record of the cluster with this name. */
export function isOriginOf(name: string, origin: string): boolean {
  const prefix = `quorumcast/${name}/`;
  return origin.startsWith(prefix) && /^[0-9a-f]{32}$/.test(origin.slice(prefix.length));
}

/** What each member of a definition signs. */
export function signedBytes({ digest }: Pick<SignedDefinition, 'digest'>): Uint8Array {
  return concatBytes(SIGNATURE_DOMAIN, digest);
}

/** What members of the previous epoch sign to approve a definition. */
export function approvedBytes({ digest }: Pick<SignedDefinition, 'digest'>): Uint8Array {
  return concatBytes(APPROVAL_DOMAIN, digest);
}

/**
 * The bytes that a member signs to vote for a next definition, in an epoch with `changes: 'quorum'`. Unlike an
 * approval, a vote does not rule out competing definitions, so only a handover shows which
 * definition has taken effect.
 */
export function votedBytes({ digest }: Pick<SignedDefinition, 'digest'>): Uint8Array {
  return concatBytes(VOTE_DOMAIN, digest);
}

/** Verifies every signature of a definition. */
export function checkSignatures(definition: SignedDefinition, verify: VerifySignature): SignatureReport {
  const report = tally(definition, definition.signatures, [signedBytes(definition)], verify);
  return { ...report, missing: report.missing.filter((name) => definition.newKeys?.includes(name) ?? true) };
}

/**
 * Verifies the signatures with which members of `before` approved `next`. If `before` has `changes: 'quorum'`, a signed
 * vote (see `votedBytes`) counts as an approval too.
 */
export function checkApprovals(
  before: SignedDefinition,
  next: SignedDefinition,
  verify: VerifySignature,
): ApprovalReport {
  const messages =
    before.changes === 'quorum' ? [votedBytes(next), approvedBytes(next)] : [approvedBytes(next)];
  const { signed, missing, invalid } = tally(before, next.approvals, messages, verify);
  return { approved: signed, missing, invalid, need: before.committee.quorums.approve };
}

function tally(
  { members }: SignedDefinition,
  signatures: ReadonlyMap<string, Uint8Array>,
  messages: readonly Uint8Array[],
  verify: VerifySignature,
): SignatureReport {
  const signed: string[] = [];
  const missing: string[] = [];
  const invalid: string[] = [];
  for (const { name, publicKey } of members) {
    const signature = signatures.get(name);
    if (signature === undefined) missing.push(name);
    else if (messages.some((message) => verify(publicKey, message, signature))) signed.push(name);
    else invalid.push(name);
  }
  return { signed, missing, invalid };
}

/**
 * Whether members and verifiers of `before` may switch to `next` once it is approved. They never switch to a recovered
 * definition.
 */
export function follows(before: SignedDefinition, next: SignedDefinition): boolean {
  return next.recovered === undefined && isPrevious(before, next);
}

/** Whether `next` names `before` as its predecessor. */
export function isPrevious(before: SignedDefinition, next: SignedDefinition): boolean {
  return next.previous !== undefined && bytesEqual(next.previous, before.digest);
}

/**
 * Explains why `next` does not continue the cluster and the record of `before`; undefined if it does. The text
 * continues a sentence that begins with "the definition". Checks no signatures.
 */
export function whyNotNext(before: SignedDefinition, next: SignedDefinition): string | undefined {
  if (!isPrevious(before, next)) return `does not follow the one of epoch ${before.epoch}`;
  if (next.epoch !== before.epoch + 1) return `skips epochs: it follows epoch ${before.epoch}`;
  if (next.name !== before.name) return `has another name, "${next.name}": "${before.name}" stays`;
  const wrong = whyNotThisChange(before, next);
  if (wrong !== undefined) return wrong;
  if (before.record === undefined) {
    return next.record !== undefined && next.record.since !== next.epoch
      ? `continues a record, and epoch ${before.epoch} has none`
      : undefined;
  }
  if (next.record === undefined) return 'has no record keys: a cluster keeps its record';
  const { origin, since, midway } = before.record;
  return next.record.origin === origin && next.record.since === since && next.record.midway === midway
    ? undefined
    : `has another record: ${origin}, which began with epoch ${since}, stays`;
}

function whyNotThisChange(before: SignedDefinition, next: SignedDefinition): string | undefined {
  const isCut = before.changes === 'quorum' && next.recovered === undefined;
  if (isCut && next.changes !== 'quorum')
    return 'returns to changes that need all members, which a cluster cannot';
  if (next.changes === 'quorum' && before.record === undefined)
    return 'chooses changes with a quorum, which needs a record in the epoch before';
  const newKeys = isCut ? newKeysIn(before, next) : undefined;
  return canonicalDocument(newKeys) === canonicalDocument(next.newKeys)
    ? undefined
    : 'has a wrong list "newKeys"';
}

/** The names of the members of `next` that are new or have another key or record key, in the order of the members. */
export function newKeysIn(before: SignedDefinition, next: SignedDefinition): readonly string[] {
  const entriesOf = ({ members, record }: SignedDefinition): string[] =>
    members.map(
      ({ name, publicKey }, id) => `${name} ${toHex(publicKey)} ${toHex(record?.keys[id] ?? publicKey)}`,
    );
  const [known, entries] = [new Set(entriesOf(before)), entriesOf(next)];
  return next.members.flatMap(({ name }, id) => (known.has(entries[id] ?? '') ? [] : [name]));
}

/**
 * Reads the fields of a cluster file that a verifier needs. Other fields only enter the digest. Verifies no signature.
 * @throws QuorumcastError ERR_CLUSTER_INVALID
 */
export function readDefinition(text: string, sha256: Sha256): SignedDefinition {
  try {
    const lengthMax = text.includes('"rulesFiles"') ? CLUSTER_WITH_RULES_BYTES_MAX : CLUSTER_BYTES_MAX;
    check(text.length <= lengthMax, `it is longer than ${lengthMax} characters`);
    return definitionOf(fieldsOf(JSON.parse(text.replace(/^\ufeff/, '')), 'the file'), sha256);
  } catch (cause) {
    if (!(cause instanceof RangeError || cause instanceof SyntaxError)) throw cause;
    // The message of a SyntaxError quotes the file, which may be hostile.
    const why = cause instanceof RangeError ? cause.message : 'it is not valid JSON';
    throw new QuorumcastError('ERR_CLUSTER_INVALID', `this is not a valid cluster definition: ${why}`, {
      hint: 'use the cluster.json that the members signed',
      cause,
    });
  }
}

type Fields = Readonly<Record<string, unknown>>;

function definitionOf(file: Fields, sha256: Sha256): SignedDefinition {
  const { quorumcast, version, name: called, epoch, faulty, previous, record, limits = {} } = file;
  const { recovered, members: listed, givenUp: gone, signatures = {}, approvals = {} } = file;
  check(quorumcast === 'cluster', 'it is another kind of file');
  check(typeof version === 'number', '"version" is not a number');
  check(version === 1, 'its version needs a newer quorumcast');
  const name = nameOf(called, 'name');
  check(
    typeof epoch === 'number' && Number.isSafeInteger(epoch) && epoch >= 1,
    '"epoch" is not a valid epoch number',
  );
  check(typeof faulty === 'number' && Number.isSafeInteger(faulty), '"faulty" is not an integer');
  const continued = record === undefined ? undefined : continuedOf(record, name, epoch);
  const members = listOf(listed, 'members').map(memberOf);
  const committee = new Committee(members.length, faulty);
  // A key that is listed twice would count twice towards a quorum.
  const names = members.map((member) => member.name);
  const keys = members.flatMap(({ publicKey, recordKey }) => [toHex(publicKey), recordKey ?? []].flat());
  check(isUnique(names) && isUnique(keys), 'two members share a name or a key');
  const givenUp =
    gone === undefined ? undefined : listOf(gone, 'givenUp').map((one) => nameOf(one, 'givenUp'));
  const kept =
    recovered === undefined ? undefined : recoveredRecordOf(sha256, fieldsOf(recovered, '"recovered"'));
  check(
    recovered === undefined || (kept !== undefined && continued !== undefined && previous !== undefined),
    '"recovered" does not describe a part of an earlier record',
  );
  check(isListInPlace(file), 'its list of machines is not where its version of the order has it');
  const { machines } = asRead(file);
  const entries = machines === undefined ? undefined : listOf(machines, 'machines').map(machineOf);
  const agreedRules = agreedRulesIn(entries);
  const { changes, newKeys } = file;
  check(changes === undefined || changes === 'quorum', '"changes" needs a newer quorumcast');
  check(
    newKeys === undefined || (changes !== undefined && previous !== undefined && recovered === undefined),
    '"newKeys" is only for a definition that follows a change with a quorum',
  );
  const digest = definitionDigest({ ...file, limits: fieldsOf(limits, '"limits"'), givenUp }, sha256);
  return {
    name,
    epoch,
    digest,
    previous: previous === undefined ? undefined : bytesOf(previous, 32, 'previous'),
    givenUp: (givenUp ?? []).sort(),
    committee,
    members,
    record: recordOf({ name, epoch, previous, record: continued, members }, digest),
    ...(kept && { recovered: kept }),
    ...(entries && { machines: entries.map((entry) => entry.name) }),
    ...(agreedRules.length > 0 && { agreedRules }),
    ...(typeof file['orderVersion'] === 'number' && { orderVersion: file['orderVersion'] }),
    ...(changes !== undefined && { changes }),
    ...(newKeys !== undefined && {
      newKeys: listOf(newKeys, 'newKeys').map((one) => nameOf(one, 'newKeys')),
    }),
    signatures: signaturesOf(signatures, 'signatures'),
    approvals: signaturesOf(approvals, 'approvals'),
  };
}

function continuedOf(value: unknown, name: string, epoch: number): RecordParts['record'] {
  const { origin, since, midway } = fieldsOf(value, '"record"');
  check(
    typeof origin === 'string' && isOriginOf(name, origin),
    '"origin" is not a record origin of this cluster',
  );
  check(
    typeof since === 'number' && Number.isInteger(since) && since >= 1 && since < epoch,
    '"since" is not an earlier epoch',
  );
  check(midway === undefined || midway === true, '"midway" must be true, or be left out');
  return { origin, since, midway };
}

function memberOf(value: unknown): SignedDefinition['members'][number] & RecordParts['members'][number] {
  const { name, publicKey, recordKey, addresses, url } = fieldsOf(value, 'a member');
  return {
    name: nameOf(name, 'members'),
    publicKey: bytesOf(publicKey, 32, 'publicKey'),
    recordKey: recordKey === undefined ? undefined : toHex(bytesOf(recordKey, 32, 'recordKey')),
    addresses: listOf(addresses, 'addresses').map((address) => {
      check(
        typeof address === 'string' && /^[!-~]+$/.test(address),
        '"addresses" contains an invalid address',
      );
      return address;
    }),
    ...(typeof url === 'string' && { url }),
  };
}

function machineOf(value: unknown): MachineEntry {
  const { name, since, rules } = fieldsOf(value, 'a machine');
  if (rules === undefined) return { name: nameOf(name, 'machines') };
  const { version, digest, engine, epoch } = fieldsOf(rules, '"rules"');
  return {
    name: nameOf(name, 'machines'),
    since: since === undefined ? undefined : numberOf(since, 'since'),
    rules: {
      version: numberOf(version, 'version'),
      digest: toHex(bytesOf(digest, 32, 'digest')),
      engine: numberOf(engine, 'engine'),
      epoch: numberOf(epoch, 'epoch'),
    },
  };
}

function numberOf(value: unknown, key: string): number {
  check(
    typeof value === 'number' && Number.isSafeInteger(value) && value >= 1,
    `"${key}" is not a positive integer`,
  );
  return value;
}

function signaturesOf(value: unknown, key: string): ReadonlyMap<string, Uint8Array> {
  const fields = Object.entries(fieldsOf(value, `"${key}"`));
  return new Map(fields.map(([name, signature]) => [name, bytesOf(signature, 64, key)]));
}

function fieldsOf(value: unknown, what: string): Fields {
  check(typeof value === 'object' && value !== null && !Array.isArray(value), `${what} is not an object`);
  return value as Fields;
}

function listOf(value: unknown, key: string): readonly unknown[] {
  check(Array.isArray(value), `"${key}" is not a list`);
  return value;
}

function nameOf(value: unknown, key: string): string {
  check(typeof value === 'string' && NAME_PATTERN.test(value), `"${key}" is not a valid name`);
  return value;
}

function bytesOf(value: unknown, length: number, key: string): Uint8Array {
  const bytes = typeof value === 'string' && /^[0-9a-f]*$/.test(value) ? fromHex(value) : undefined;
  check(bytes?.length === length, `"${key}" needs ${2 * length} digits of lower-case hex`);
  return bytes;
}

function isUnique(texts: readonly string[]): boolean {
  return new Set(texts).size === texts.length;
}

function check(holds: boolean, otherwise: string): asserts holds {
  if (!holds) throw new RangeError(otherwise);
}
