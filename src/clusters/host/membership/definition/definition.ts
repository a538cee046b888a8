// The cluster definition: the membership configuration of one epoch, with its schema, validation and digest.
//
// The digest covers everything that members must agree on, and excludes signatures, approvals and embedded rules files.
// Its input is a released format and must not change. Parsing checks structure and consistency only: `signatures.ts`
// and `approvals.ts` verify who has signed.

import { closestMatch } from 'leven';
import * as v from 'valibot';
import { toBase32 } from '../../../../base/base32.ts';
import { fromBase64 } from '../../../../base/base64.ts';
import { fromHex, toHex } from '../../../../base/bytes.ts';
import { markBytes, namingMarkBytes } from '../../../../base/codec/mark.ts';
import { Committee, MEMBERS_MAX, type NodeId } from '../../../../base/committee/committee.ts';
import { LIMITS_DEFAULT, type Limits } from '../../../../base/committee/limits.ts';
import { quorums } from '../../../../base/committee/quorum.ts';
import { reasonOf, remedyOf } from '../../../../base/reason.ts';
import { encodeUtf8 } from '../../../../base/utf8.ts';
import { QuorumcastError } from '../../../../host/platform/errors.ts';
import { readTextFile } from '../../../../host/platform/file-kind.ts';
import { nativeSha256 } from '../../../../host/platform/sha256.ts';
import { type AgreedRules, agreedRulesIn } from '../../../../proof/agreed-rules.ts';
import {
  CLUSTER_BYTES_MAX,
  canonicalDefinition,
  definitionDigest,
  isOriginOf,
  type RecordDefinition,
  recordOf,
} from '../../../../proof/definition.ts';
import { asRead, asWritten, isListInPlace } from '../../../../proof/machine-list.ts';
import { type Recovery, recoveredRecordOf } from '../../../../proof/recovery.ts';
import { TreeEdge } from '../../../../proof/tree.ts';
import { ENGINE_VERSION, RULES_BYTES_MAX } from '../../../machine/executor/model/engine-version.ts';
import { payloadBytesFor } from '../../../machine/executor/model/messages.ts';
import { rulesDigest } from '../../../machine/sandbox/rules-file.ts';
import { type JsonPath, parseStrictJson } from '../../platform/strict-json.ts';
import {
  addressesField,
  digestField,
  fileKind,
  keyField,
  nameField,
  signatureField,
} from '../identity/identity.ts';
import { urlField } from '../identity/public-url.ts';

/**
 * The variant of reliable broadcast. With `early`, enough ECHOs alone deliver a message; with `classic`, only READYs
 * do. See `docs/design/broadcast.md#reliable-broadcast`.
 */
export type BroadcastForm = 'early' | 'classic';

/** One member as the cluster definition names it. */
export interface ClusterMember {
  readonly id: NodeId;
  readonly name: string;
  /** Raw Ed25519 key, 32 bytes. */
  readonly publicKey: Uint8Array;
  /** HOST:PORT each, at least one, to be tried in turn. */
  readonly addresses: readonly string[];
  /** Where clients reach the member's public listener, if the definition says so. */
  readonly url?: string;
}

/**
 * The members and rules of a cluster. Members with different definitions refuse each other. Immutable. Made by
 * `parseClusterDefinition` and `initCluster`, which check it.
 */
export class ClusterDefinition {
  readonly name: string;
  readonly epoch: number;
  /** The digest of the definition that this one replaces while the cluster runs; undefined if it replaces none. */
  readonly previous: Uint8Array | undefined;
  /** The names of lost members of the previous epoch, sorted. That epoch ends without their participation. */
  readonly givenUp: readonly string[];
  readonly form: BroadcastForm;
  readonly limits: Limits;
  /** Whether all messages have one total order: `docs/design/order.md`. */
  readonly ordered: boolean;
  /**
   * The version of the ordering protocol. Since version 2, leaders also propose messages that are still being
   * broadcast.
   */
  readonly orderVersion: 1 | 2 | 3 | 4 | 5 | 6 | 7 | 8 | 9;
  /**
   * Which members must take part in the change to the next epoch. With `quorum`, the change succeeds while f members
   * are down, and a message is delivered only once it is ordered. See `src/clusters/member/change/README.md`.
   */
  readonly changes: 'quorum' | 'all';
  /**
   * The names of the members whose keys are new in this epoch. Only they must sign this definition. Present if the
   * previous epoch had `changes: 'quorum'`.
   */
  readonly newKeys: readonly string[] | undefined;
  /**
   * By name of a member that this epoch admits again after it had left: the number of its last message. Its numbers continue
   * there.
   */
  readonly lastSeqs: ReadonlyMap<string, number>;
  /** If there is a common coin: the public key of each member's share, 96 bytes, by NodeId. */
  readonly coinKeys: readonly Uint8Array[] | undefined;
  /** The origin and the keys of the record that anybody can verify; undefined if the cluster has none. */
  readonly record: RecordDefinition | undefined;
  /**
   * Present if this epoch was created by disaster recovery, after the previous members were lost: describes how much of
   * their history is kept. No node switches to such a definition automatically.
   */
  readonly recovered: Recovery | undefined;
  /**
   * The names of the existing state machines. No member may restart one of them from its initial state. Undefined if
   * the definition does not list machines.
   */
  readonly machines: readonly string[] | undefined;
  /** Whether `machines` was complete when the definition was made. Otherwise it is carried over from an earlier one. */
  readonly allMachines: boolean;
  /** The rules that the members have agreed on for some of these machines. Every member runs those machines. */
  readonly agreedRules: readonly AgreedRules[];
  /**
   * The rules files embedded in this cluster file, by digest. `digest` does not cover them, and nodes do not forward
   * them.
   */
  readonly rulesFiles: ReadonlyMap<string, Uint8Array>;
  readonly committee: Committee;
  /** Indexed by NodeId, which is a member's position in the file. */
  readonly members: readonly ClusterMember[];
  /** SHA-256, 32 bytes, over everything except the signatures: `docs/clusters/formats/cluster.md#digest`. */
  readonly digest: Uint8Array;
  /** The first 60 bits of `digest`, for people: 7Q4K-M2XD-9TVA. */
  readonly shortDigest: string;
  /** The members' signatures of this definition, by name, 64 bytes each. Not verified: see `verifySignatures`. */
  readonly signatures: ReadonlyMap<string, Uint8Array>;
  /**
   * The signatures with which members of the previous epoch approved this definition, by name, 64 bytes each. Not
   * verified: see `verifyApprovals`.
   */
  readonly approvals: ReadonlyMap<string, Uint8Array>;
  readonly #file: ClusterFile;
  readonly #idsByKey: ReadonlyMap<string, NodeId>;

  /** `file`: already checked, and with its list under `machines`; names, keys and addresses are unique. @throws RangeError if n < 3f+1. */
  constructor(file: ClusterFile) {
    this.#file = file;
    this.name = file.name;
    this.epoch = file.epoch;
    this.previous = file.previous === undefined ? undefined : fromHex(file.previous);
    this.givenUp = Object.freeze([...(file.givenUp ?? [])].sort());
    this.form = file.broadcast;
    this.ordered = file.ordered === true;
    this.orderVersion = file.orderVersion ?? 1;
    this.changes = file.changes ?? 'all';
    this.newKeys = file.newKeys && Object.freeze([...file.newKeys]);
    this.lastSeqs = new Map(file.lastSeqs?.map(({ name, last }) => [name, last]));
    this.limits = Object.freeze({ ...file.limits, ...(this.ordered ? { ordered: true } : {}) });
    this.coinKeys = file.coin?.keys.map((key) => fromHex(key) ?? NOTHING);
    this.committee = new Committee(file.members.length, file.faulty);
    this.members = file.members.map(({ name, publicKey, addresses, url }, index) =>
      Object.freeze({
        id: this.committee.member(index),
        name,
        publicKey: fromHex(publicKey) ?? new Uint8Array(0),
        addresses: Object.freeze([...addresses]),
        ...(url !== undefined && { url }),
      }),
    );
    this.#idsByKey = new Map(this.members.map(({ publicKey, id }) => [toHex(publicKey), id]));
    this.digest = new Uint8Array(definitionDigest(asWritten(file), nativeSha256));
    this.record = recordOf(file, this.digest);
    this.recovered = recoveryOf(file);
    this.machines = file.machines && Object.freeze(file.machines.map(({ name }) => name));
    this.allMachines = file.allMachines === true;
    this.agreedRules = Object.freeze(agreedRulesIn(file.machines));
    this.rulesFiles = rulesFilesOf(file);
    this.shortDigest = shortDigest(this.digest);
    const names = this.members.map(({ name }) => name).filter((name) => Object.hasOwn(file.signatures, name));
    this.signatures = new Map(names.map((name) => [name, fromHex(file.signatures[name] ?? '') ?? NOTHING]));
    const approvers = Object.keys(file.approvals).sort();
    this.approvals = new Map(approvers.map((name) => [name, fromHex(file.approvals[name] ?? '') ?? NOTHING]));
  }

  /** The member with this number, which must be one of this committee. */
  member(id: NodeId): ClusterMember {
    const member = this.members[id];
    if (member === undefined) throw new RangeError(`no member ${id} in a cluster of ${this.members.length}`);
    return member;
  }

  /** The member of this name; undefined if there is none. */
  memberNamed(name: string): ClusterMember | undefined {
    return this.members.find((member) => member.name === name);
  }

  /** The member that owns this raw public key; undefined if none does. */
  memberWithKey(publicKey: Uint8Array): ClusterMember | undefined {
    const id = this.#idsByKey.get(toHex(publicKey));
    return id === undefined ? undefined : this.members[id];
  }

  /** The text that `digest` covers: canonical JSON of everything except signatures and approvals, with defaults filled in. */
  canonical(): string {
    return canonicalDefinition(asWritten(this.#file));
  }

  /** A copy with this signature, which replaces an earlier one of the same member. */
  withSignature(name: string, signature: Uint8Array): ClusterDefinition {
    const signatures = { ...this.#file.signatures, [name]: toHex(signature) };
    return new ClusterDefinition({ ...this.#file, signatures });
  }

  /** A copy with the approval of a member of the previous epoch. */
  withApproval(name: string, approval: Uint8Array): ClusterDefinition {
    const approvals = { ...this.#file.approvals, [name]: toHex(approval) };
    return new ClusterDefinition({ ...this.#file, approvals });
  }

  /**
   * A copy with a common coin, whose public `keys` are as in `coinKeys`. The copy has another digest, and hence no
   * signatures.
   */
  withCoin(keys: readonly Uint8Array[]): ClusterDefinition {
    const coin = { kind: 'bls12-381' as const, keys: keys.map(toHex) };
    return new ClusterDefinition({ ...this.#file, coin, signatures: {}, approvals: {} });
  }

  /** A copy without signatures and approvals. */
  unsigned(): ClusterDefinition {
    return new ClusterDefinition({ ...this.#file, signatures: {}, approvals: {} });
  }

  /** A copy that carries no rules files; this definition itself if it has none. */
  withoutRulesFiles(): ClusterDefinition {
    const { rulesFiles, ...file } = this.#file;
    return rulesFiles === undefined ? this : new ClusterDefinition(file);
  }

  /** The contents of a cluster file, including all defaults. */
  toJSON(): Omit<ClusterFile, 'approvals'> & Partial<Pick<ClusterFile, 'approvals'>> {
    const { signatures, approvals, ...rest } = asWritten(this.#file);
    const inOrder = [...this.signatures.keys()].map((name) => [name, signatures[name] ?? ''] as const);
    const file = { ...rest, signatures: Object.fromEntries(inOrder) };
    if (this.approvals.size === 0) return file;
    const approved = [...this.approvals.keys()].map((name) => [name, approvals[name] ?? ''] as const);
    return { ...file, approvals: Object.fromEntries(approved) };
  }
}

const NOTHING = new Uint8Array(0);

function rulesFilesOf({ rulesFiles = [] }: ClusterFile): ReadonlyMap<string, Uint8Array> {
  const files = rulesFiles.map((text) => encodeUtf8(text));
  return new Map(files.map((bytes) => [rulesDigest(bytes, nativeSha256), bytes]));
}

function recoveryOf({ recovered }: ClusterFile): Recovery | undefined {
  const record = recovered && recoveredRecordOf(nativeSha256, recovered);
  if (recovered === undefined || record === undefined) return undefined;
  const streams = new Map(recovered.streams.map(({ name, last }) => [name, last]));
  return {
    ...record,
    streams,
    machines: recovered.machines,
    ...(recovered.topics && { topics: recovered.topics }),
  };
}

/** The first 60 bits of a digest for people to compare: 7Q4K-M2XD-9TVA. Programs compare the whole digest. */
export function shortDigest(digest: Uint8Array): string {
  return toBase32(digest).slice(0, 'XXXX-XXXX-XXXX'.length);
}

const MEBIBYTE = 1_048_576;

/** The limits that all members share. `docs/clusters/reference/limits.md` explains how much memory they imply. */
const limitsSchema = v.object({
  payloadBytes: v.optional(integer(1, 64 * MEBIBYTE), LIMITS_DEFAULT.payloadBytes),
  window: v.optional(integer(4, 65_536), LIMITS_DEFAULT.window),
  bytesPerSender: v.optional(integer(1, 1024 * MEBIBYTE), LIMITS_DEFAULT.bytesPerSender),
  messagesPerInstance: v.optional(integer(1, 65_535), LIMITS_DEFAULT.messagesPerInstance),
});

/** A public key of the coin in hexadecimal: a compressed point of G2 on BLS12-381. The node checks whether it is valid. */
const coinKeyField = v.pipe(v.string(), v.regex(/^[0-9a-f]{192}$/, 'must be 192 digits of lower-case hex'));

/** A common coin: `docs/design/agreement.md#coins`. */
const coinSchema = v.object({
  kind: v.picklist(['bls12-381']),
  keys: v.pipe(v.array(coinKeyField), v.maxLength(MEMBERS_MAX, `must hold at most ${MEMBERS_MAX} keys`)),
});

const countField = integer(0, Number.MAX_SAFE_INTEGER);
const edgeField = v.pipe(v.string(), v.regex(/^[A-Za-z0-9+/]{0,2300}={0,2}$/, 'must be hashes in base64'));

const MACHINES_MAX = 256;

const epochField = integer(1, 0xffff_ffff);

/** A state machine, and its rules if the members have agreed on them: `src/clusters/machine/deployment/README.md`. */
const machineSchema = v.object({
  name: nameField,
  since: v.optional(epochField),
  rules: v.optional(
    v.object({
      version: integer(1, 65_535),
      digest: digestField,
      engine: v.pipe(
        integer(1, 65_535),
        v.maxValue(ENGINE_VERSION, 'is the engine of a later release: upgrade quorumcast'),
      ),
      epoch: epochField,
    }),
  ),
});

/** Leaves a returning member more numbers than it can use, whoever proposes where they continue. */
const LAST_SEQ_MAX = 2 ** 47;

/** What a disaster recovery keeps of the record, the streams and the machines: `src/clusters/member/epochs/README.md`. */
const recoveredSchema = v.object({
  size: countField,
  ordered: countField,
  edge: edgeField,
  streams: v.array(v.object({ name: nameField, last: countField })),
  machines: v.array(
    v.object({
      name: nameField,
      index: countField,
      root: v.optional(v.pipe(v.string(), v.regex(/^[A-Za-z0-9+/]{43}=$/, 'must be a hash in base64'))),
      log: v.optional(v.object({ base: countField, size: countField, edge: edgeField })),
      seal: v.optional(v.object({ version: countField, now: countField })),
    }),
  ),
  topics: v.optional(
    v.object({
      count: countField,
      digest: v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/, 'must be a hash in hexadecimal')),
      more: v.optional(v.array(digestField)),
    }),
  ),
});

const machinesSchema = v.pipe(
  v.array(machineSchema),
  v.maxLength(MACHINES_MAX, `must name at most ${MACHINES_MAX} machines`),
);

/** The form of `cluster.json`; `docs/clusters/formats/cluster.md#cluster-definition` describes it. */
const clusterSchema = v.object({
  ...fileKind('cluster'),
  name: nameField,
  epoch: integer(1, 0xffff_ffff),
  /** For a definition that replaces another: the digest of that one. */
  previous: v.optional(digestField),
  /** For a definition that replaces another: members of that one that are gone, and take no part in the change. */
  givenUp: v.optional(
    v.pipe(
      v.array(nameField),
      v.minLength(1, 'must name at least one member, or be left out'),
      v.maxLength(MEMBERS_MAX, `must name at most ${MEMBERS_MAX} members`),
    ),
  ),
  faulty: integer(0, MEMBERS_MAX),
  broadcast: v.optional(v.picklist(['early', 'classic']), 'early'),
  limits: v.optional(limitsSchema, {}),
  /** Whether all messages have a total order. Missing otherwise. */
  ordered: v.optional(v.literal(true, 'must be true, or be left out')),
  /** The version of the ordering protocol. Absent for version 1. */
  orderVersion: v.optional(
    v.picklist(
      [2, 3, 4, 5, 6, 7, 8, 9],
      'must be 2 to 9, or be left out: a newer quorumcast is needed for later ones',
    ),
  ),
  /** Present if a quorum of members suffices to end this epoch. Otherwise the change needs every member. */
  changes: v.optional(v.literal('quorum', 'must be "quorum", or be left out')),
  /** The members whose keys are new in this epoch. Present if the previous epoch had `changes: 'quorum'`. */
  newKeys: v.optional(
    v.pipe(v.array(nameField), v.maxLength(MEMBERS_MAX, `must name at most ${MEMBERS_MAX} members`)),
  ),
  /** The members that return after they had left, each with the number of its last message. */
  lastSeqs: v.optional(
    v.pipe(
      v.array(v.object({ name: nameField, last: integer(1, LAST_SEQ_MAX) })),
      v.minLength(1, 'must name at least one member, or be left out'),
      v.maxLength(MEMBERS_MAX, `must name at most ${MEMBERS_MAX} members`),
    ),
  ),
  /** The origin and first epoch of the record, if it began in an earlier epoch. */
  record: v.optional(
    v.object({
      origin: v.string(),
      since: integer(1, 0xffff_ffff),
      midway: v.optional(v.literal(true, 'must be true, or be left out')),
    }),
  ),
  /** Present after a disaster recovery, in which the members of the previous epoch were lost. */
  recovered: v.optional(recoveredSchema),
  /** State machines that exist, in the order of their names. */
  machines: v.optional(machinesSchema),
  /** Holds that list in a file with version 8 of the order: see `asWritten`. */
  stateMachines: v.optional(machinesSchema),
  /** Whether `machines` lists all state machines of the cluster. */
  allMachines: v.optional(v.literal(true, 'must be true, or be left out')),
  /** If there is a common coin: the public key of each member's share, in their order. */
  coin: v.optional(coinSchema),
  members: v.pipe(
    v.array(
      v.object({
        name: nameField,
        publicKey: keyField,
        recordKey: v.optional(keyField),
        addresses: addressesField,
        url: v.optional(urlField),
      }),
    ),
    v.minLength(1, 'must name at least one member'),
    v.maxLength(MEMBERS_MAX, `must name at most ${MEMBERS_MAX} members`),
  ),
  signatures: v.optional(v.record(v.string(), signatureField), {}),
  /** Signatures by members of the previous epoch, keyed by their names in that epoch. */
  approvals: v.optional(v.record(v.string(), signatureField), {}),
  /** The texts of rules files that `machines` names. The digest does not cover them. */
  rulesFiles: v.optional(
    v.array(v.pipe(v.string(), v.maxLength(RULES_BYTES_MAX, 'is longer than any rules file'))),
  ),
});

/** The valid contents of a cluster file. */
export type ClusterFile = v.InferOutput<typeof clusterSchema>;

function integer(min: number, max: number) {
  return v.pipe(
    v.number(),
    v.check(
      (value) => Number.isSafeInteger(value) && value >= min && value <= max,
      `must be an integer from ${min} to ${max}`,
    ),
  );
}

/**
 * Parses the contents of a cluster file. Does not verify signatures.
 * @throws QuorumcastError ERR_CLUSTER_INVALID with all mistakes, each with line and column.
 */
export function parseClusterDefinition(text: string, fileName: string): ClusterDefinition {
  const file = parseStrictJson(text, fileName, clusterSchema, {
    code: 'ERR_CLUSTER_INVALID',
    kind: 'cluster',
    hint: 'a cluster file is made by `quorumcast cluster init` and signed, not edited',
    check: checkCluster,
  });
  return new ClusterDefinition(asRead(file));
}

/**
 * Checks the size of a cluster file. Call it before reading a file from an untrusted source.
 * @throws QuorumcastError ERR_CLUSTER_INVALID
 */
export function requireClusterBytes(bytes: number): void {
  if (bytes <= CLUSTER_BYTES_MAX) return;
  throw new QuorumcastError(
    'ERR_CLUSTER_INVALID',
    `a definition of ${bytes} bytes is too large: the limit is ${CLUSTER_BYTES_MAX}`,
  );
}

/** Reads a cluster file. @throws QuorumcastError ERR_CLUSTER_INVALID */
export async function loadClusterDefinition(path: string): Promise<ClusterDefinition> {
  let text: string;
  try {
    text = await readTextFile(path);
  } catch (cause) {
    throw new QuorumcastError('ERR_CLUSTER_INVALID', `${path} cannot be read: ${reasonOf(cause)}`, {
      hint: remedyOf(
        cause,
        'name the signed cluster.json: `quorumcast cluster init` writes it for a new cluster, and `quorumcast cluster fetch --out cluster.json` gets it from a running member',
      ),
      cause,
    });
  }
  return parseClusterDefinition(text, path);
}

/** The contents of a cluster file, as `parseClusterDefinition` reads them. */
export function serializeClusterDefinition(definition: ClusterDefinition): string {
  return `${JSON.stringify(definition, undefined, 2)}\n`;
}

type Report = (path: JsonPath, message: string) => void;

/** Checks rules that concern several fields. */
function checkCluster(written: ClusterFile, report: Report): void {
  if (!isListInPlace(written))
    report(
      [written.machines ? 'machines' : 'stateMachines'],
      'is not the list for this version of the order',
    );
  const file = asRead(written);
  checkUnique(file, report);
  checkRecord(file, report);
  checkRecovered(file, report);
  checkChanges(file, report);
  checkMachines(file, report);
  checkRules(file, report);
  try {
    quorums(file.members.length, file.faulty);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    report(['faulty'], error.message);
  }
  if (file.limits.bytesPerSender < file.limits.payloadBytes) {
    report(['limits', 'bytesPerSender'], 'bytesPerSender must be at least payloadBytes');
  }
  if (file.orderVersion !== undefined && file.ordered !== true)
    report(['orderVersion'], 'is only for clusters with "ordered": true');
  const { length } = file.members;
  const needed = Math.max(
    markBytes(length, file.orderVersion !== undefined),
    file.changes ? namingMarkBytes(length) : 0,
  );
  if (file.ordered === true && file.limits.payloadBytes < needed)
    report(['limits', 'payloadBytes'], `payloadBytes must be at least ${needed} where messages are ordered`);
  if (file.givenUp !== undefined && file.previous === undefined)
    report(['givenUp'], 'the first definition cannot give up members');
  for (const [index, name] of (file.givenUp ?? []).entries()) {
    if (file.givenUp?.indexOf(name) !== index) report(['givenUp', index], `"${name}" is listed twice`);
  }
  if (file.coin !== undefined && file.previous !== undefined)
    report(['coin'], 'a definition that follows another while the cluster runs has no common coin');
  if (file.coin !== undefined && file.coin.keys.length !== file.members.length)
    report(
      ['coin', 'keys'],
      `${file.coin.keys.length} keys of the coin for ${file.members.length} members: deal it again`,
    );
  const names = file.members.map(({ name }) => name);
  for (const signer of Object.keys(file.signatures)) {
    if (names.includes(signer)) continue;
    const near = closestMatch(signer, names, { maxDistance: 2 });
    const suggestion = near === undefined ? '' : `; did you mean "${near}"?`;
    report(['signatures', signer], `"${signer}" signed but is not a member${suggestion}`);
  }
}

function checkRecord({ name, epoch, members, record, ordered, previous }: ClusterFile, report: Report): void {
  const hasKeys = members.some(({ recordKey }) => recordKey !== undefined);
  if (hasKeys && ordered !== true)
    report(['members'], 'record keys are only for clusters with "ordered": true');
  for (const [index, member] of members.entries()) {
    if (hasKeys && member.recordKey === undefined)
      report(['members', index], `"${member.name}" has no recordKey: all members have one, or none`);
  }
  if (record === undefined) return;
  if (!hasKeys || previous === undefined)
    report(['record'], 'is only for a definition with record keys that follows another');
  if (record.since >= epoch) report(['record', 'since'], 'must be an earlier epoch');
  if (!isOriginOf(name, record.origin))
    report(['record', 'origin'], `must be "quorumcast/${name}/" and 32 digits of lower-case hex`);
}

/** The first version of the order with which a cluster can change by a quorum. */
export const QUORUM_ORDER_VERSION = 6;

function checkChanges(
  { changes, newKeys, lastSeqs = [], members, orderVersion, previous, recovered }: ClusterFile,
  report: Report,
): void {
  if (
    changes !== undefined &&
    ((orderVersion ?? 1) < QUORUM_ORDER_VERSION || members.some(({ recordKey }) => recordKey === undefined))
  )
    report(
      ['changes'],
      'changes with a quorum need a cluster with a record, and version 6 of the order or later',
    );
  if (newKeys !== undefined && (changes === undefined || previous === undefined || recovered !== undefined))
    report(['newKeys'], 'is only for a definition that follows a change with a quorum');
  const returning = new Set(lastSeqs.map(({ name }) => name).filter((name) => newKeys?.includes(name)));
  if (returning.size < lastSeqs.length)
    report(['lastSeqs'], 'may name only members under "newKeys", each once');
}

function checkRecovered({ recovered, record, givenUp }: ClusterFile, report: Report): void {
  if (recovered === undefined) return;
  if (record === undefined || givenUp !== undefined)
    report(['recovered'], 'is only for a definition that continues a record, and gives up nobody');
  const { size, ordered } = recovered;
  if (recoveredRecordOf(nativeSha256, recovered) === undefined || (size !== ordered && !record?.midway))
    report(['recovered'], '"size", "ordered" and "edge" are inconsistent');
  for (const [at, { index, root, log }] of recovered.machines.entries()) {
    const edge = log && fromBase64(log.edge);
    const isWhole = log && edge && TreeEdge.fromBytes(nativeSha256, log.size, edge) && root !== undefined;
    if (index > ordered || index < ordered - size || (index > 0 && !isWhole))
      report(['recovered', 'machines', at], 'is not a state within the retained record');
  }
}

function checkMachines(
  { machines, allMachines, ordered, previous, epoch }: ClusterFile,
  report: Report,
): void {
  if (machines === undefined) {
    if (allMachines === true) report(['allMachines'], 'needs the list "machines"');
    return;
  }
  const areNew = machines.length > 0 && machines.every(({ since }) => since === epoch);
  if (ordered !== true || (previous === undefined && !areNew))
    report(['machines'], 'is only for a definition with "ordered": true that follows another');
  for (const [at, { name }] of machines.entries()) {
    if (name <= (machines[at - 1]?.name ?? ''))
      report(['machines', at], `"${name}" is listed twice, or not in the order of the names`);
  }
}

function checkRules(file: ClusterFile, report: Report): void {
  const { machines = [], epoch } = file;
  for (const [at, { since, rules }] of machines.entries()) {
    if (rules === undefined) {
      if (since !== undefined) report(['machines', at, 'since'], 'is only for a machine with "rules"');
    } else if (rules.epoch > epoch || (since ?? 0) > rules.epoch)
      report(['machines', at], 'names a future epoch');
    else if (rules.version === 1 ? since === undefined : since === epoch)
      report(['machines', at], 'a new machine has "since" and version 1, and any other a later version');
  }
  for (const [digest, { length }] of rulesFilesOf(file)) {
    if (machines.every(({ rules }) => rules?.digest !== digest))
      report(['rulesFiles'], 'has a file that is damaged, or that "machines" does not name');
    const needed = payloadBytesFor(length);
    if (file.limits.payloadBytes < needed)
      report(
        ['limits', 'payloadBytes'],
        `payloadBytes must be at least ${needed} for rules of ${length} bytes`,
      );
  }
}

function checkUnique(file: ClusterFile, report: Report): void {
  const seen = new Map<string, string>();
  const claim = (what: string, value: string, owner: string, path: JsonPath): void => {
    const earlier = seen.get(`${what} ${value}`);
    if (earlier !== undefined) report(path, `${what} "${value}" of ${owner} is already used by ${earlier}`);
    seen.set(`${what} ${value}`, owner);
  };
  for (const [index, { name, publicKey, recordKey, addresses, url }] of file.members.entries()) {
    claim('name', name, `member ${index + 1}`, ['members', index, 'name']);
    claim('public key', publicKey, name, ['members', index, 'publicKey']);
    // A cosignature does not name its signer, so a shared key would count twice.
    if (recordKey !== undefined) claim('public key', recordKey, name, ['members', index, 'recordKey']);
    if (url !== undefined) claim('URL', url, name, ['members', index, 'url']);
    for (const [place, address] of addresses.entries()) {
      claim('address', address, name, ['members', index, 'addresses', place]);
    }
  }
}
