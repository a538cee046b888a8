import { bytesEqual, toHex } from '../../../../base/bytes.ts';
import { batchBytesMax } from '../../../../base/codec/batch.ts';
import { endBytesMax } from '../../../../base/codec/end.ts';
import type { Limits } from '../../../../base/committee/limits.ts';
import { faultyMax } from '../../../../base/committee/quorum.ts';
import { QuorumcastError } from '../../../../host/platform/errors.ts';
import type { SignedRecordKey } from '../../../../node/calls/epochs.ts';
import { canonicalDocument, newKeysIn } from '../../../../proof/definition.ts';
import { asRead, asWritten } from '../../../../proof/machine-list.ts';
import { ORDER_VERSION } from '../../../../protocol/order/versions.ts';
import type { RulesFiles } from '../../../machine/deployment/rules-option.ts';
import { withoutPositions } from '../../platform/strict-json.ts';
import type { Card } from '../identity/card.ts';
import { publicUrl } from '../identity/public-url.ts';
import { verifyRecordKey } from '../identity/record-key.ts';
import {
  type BroadcastForm,
  type ClusterDefinition,
  type ClusterFile,
  type ClusterMember,
  parseClusterDefinition,
  QUORUM_ORDER_VERSION,
  shortDigest,
} from './definition.ts';
import { changesField, type ListedMember, listMembers, refuseBadCards } from './init.ts';
import { withRules } from './machines.ts';

/** How the next epoch differs from the present one. */
export interface NextClusterOptions {
  /** Cards of members that join, or that change their key, addresses or URL. A card without a URL keeps the present one. */
  readonly cards?: readonly Card[];
  /** Names of members that leave. */
  readonly without?: readonly string[];
  /** Names of lost members, f at most: the change does not need them. A member that returns needs a card with a new key. */
  readonly givenUp?: readonly string[];
  /** By name of a remaining member: its new addresses. */
  readonly addresses?: ReadonlyMap<string, readonly string[]>;
  /**
   * By name of a member of the next epoch: its public URL, or null for none. This overrides its card. Releases before 0.6.0
   * cannot run a definition with URLs.
   */
  readonly urls?: ReadonlyMap<string, string | null>;
  /** The number of faulty members to tolerate (f). Default: the maximum for the new number of members. */
  readonly faulty?: number;
  /** The limits that change, up or down. The others stay, except that `bytesPerSender` rises to a higher `payloadBytes`. */
  readonly limits?: Partial<Omit<Limits, 'ordered'>>;
  /** The variant of reliable broadcast. Default: the present one. */
  readonly broadcast?: BroadcastForm;
  /**
   * `true` enables the total order, or upgrades it to the newest protocol version. A running cluster cannot disable its
   * order.
   */
  readonly ordered?: boolean;
  /**
   * With `quorum`, later epoch changes succeed even while f members are offline, and messages are delivered only once
   * they are ordered: `src/clusters/member/change/README.md`. `quorum` needs a cluster that has a record, and cannot be undone.
   * Default: the present setting.
   */
  readonly changes?: 'quorum' | 'all';
  /** For a cluster without a record: the record keys of remaining members, as `node.recordKeys()` returns them. */
  readonly recordKeys?: readonly SignedRecordKey[];
  /**
   * Whether the next epoch has a record. Default: an ordered cluster gets one if the record keys of all members are known.
   * `true` throws if one is missing. A cluster keeps the record that it has.
   */
  readonly record?: boolean;
  /**
   * The names of ALL state machines of the cluster: members may start any unlisted machine from its initial state.
   * `node.propose` fills this in. Default: the names in the present definition are kept, and the list is not marked as
   * complete.
   */
  readonly machines?: readonly string[];
  /**
   * New rules by state machine; a machine that does not exist yet is created. The cluster file
   * carries the rules. Rules with version N take effect only if version N-1 is in force. `node.propose` fills in the
   * version after the one in force. Default: the version after the one that the present definition names, or 1.
   */
  readonly rules?: RulesFiles;
  /**
   * By name of a former member: the number of its last message. If `cards` admits that name again, its numbers continue there and
   * do not begin at 1. Only for a cluster with `changes: 'quorum'`. Earlier releases cannot read such a definition.
   * `node.propose` fills this in.
   */
  readonly lastSeqs?: ReadonlyMap<string, number>;
}

/**
 * Makes an unsigned definition of the epoch after `current`. Everything that is not named stays the same. Members are in the
 * order of their names, so the same files and options give the same digest.
 * @throws QuorumcastError ERR_IDENTITY for a card whose signature is bad or that is repeated, ERR_CLUSTER_INVALID for an
 * impossible cluster, ERR_USAGE for an unknown name, for members that cannot be given up, for removing the order, and
 * for a record that lacks keys.
 */
export function nextCluster(current: ClusterDefinition, options: NextClusterOptions): ClusterDefinition {
  const { cards = [], without = [], givenUp = [], addresses = new Map() } = options;
  refuseBadCards(cards);
  const isOrdered = options.ordered ?? current.ordered;
  if (current.ordered && !isOrdered) {
    throw new QuorumcastError('ERR_USAGE', 'a cluster loses its order of all messages only in a pause', {
      hint: 'docs/clusters/guides/every-member.md explains how under "A change with a pause"; its definition is made with `cluster init`',
    });
  }
  requireChanges(current, options);
  const leaving = new Set(without);
  const withUrls = [...(options.urls?.keys() ?? [])].filter((name) =>
    cards.every((card) => card.name !== name),
  );
  for (const name of [...leaving, ...givenUp, ...addresses.keys(), ...withUrls]) {
    if (current.memberNamed(name) !== undefined) continue;
    throw new QuorumcastError('ERR_USAGE', `"${name}" is not a member of cluster "${current.name}"`, {
      hint: `its members are ${current.members.map((member) => member.name).join(', ')}`,
    });
  }
  for (const { name } of cards) {
    if (!leaving.has(name)) continue;
    throw new QuorumcastError('ERR_USAGE', `"${name}" is both added and removed`, {
      hint: 'to replace a key give the new card alone; a member that leaves has none',
    });
  }
  const gone = withUrls.find((name) => leaving.has(name) || givenUp.includes(name));
  if (gone !== undefined)
    throw new QuorumcastError('ERR_USAGE', `"${gone}" is removed, so its URL cannot change`, {
      hint: 'its URL leaves the definition with it',
    });
  const members = listMembers(nextMembers(current, options), isOrdered && options.record !== false);
  requireRecord(current, options);
  // Drop the fields that belong to the present epoch alone. That includes the common coin, which is dealt to the
  // members of one epoch.
  const {
    signatures: _1,
    approvals: _2,
    coin: _3,
    givenUp: _4,
    ordered: _5,
    recovered: _6,
    allMachines: _7,
    rulesFiles: _8,
    newKeys: _9,
    lastSeqs: _10,
    orderVersion,
    ...kept
  } = asRead(current.toJSON());
  const { record } = current;
  // Passing `ordered: true` again upgrades the cluster to the newest order version. `changes: 'quorum'` upgrades only as
  // far as it must, so that it works with members of every release that has such changes.
  const needed =
    options.changes === 'quorum' ? Math.max(current.orderVersion, QUORUM_ORDER_VERSION) : orderVersion;
  const rules = options.ordered === true ? ORDER_VERSION : needed;
  const listed = options.machines && listMachines(options.machines, kept.machines);
  const file = {
    ...kept,
    epoch: current.epoch + 1,
    previous: toHex(current.digest),
    ...(givenUp.length === 0 ? {} : { givenUp: [...new Set(givenUp)].sort() }),
    ...(isOrdered ? { ordered: true } : {}),
    ...(isOrdered && rules !== undefined ? { orderVersion: rules } : {}),
    ...changesField(options.changes),
    record: record && { origin: record.origin, since: record.since, midway: record.midway || undefined },
    faulty: options.faulty ?? faultyMax(members.length),
    broadcast: options.broadcast ?? current.form,
    limits: nextLimits(current.limits, options.limits),
    members,
    ...listed,
    ...withRules((listed ?? kept).machines ?? [], options.rules, { epoch: current.epoch + 1, isOrdered }),
  };
  const made = definitionOf(file);
  const returning = made.members.flatMap(({ name }) => {
    const last = current.memberNamed(name) === undefined ? (options.lastSeqs?.get(name) ?? 0) : 0;
    return last === 0 ? [] : [{ name, last }];
  });
  const lastSeqs = returning.length === 0 ? undefined : returning;
  const next =
    current.changes === 'quorum'
      ? definitionOf({ ...file, newKeys: newKeysIn(current, made), lastSeqs })
      : made;
  const wrong = whyNotWithout(current, next);
  if (wrong !== undefined) throw new QuorumcastError('ERR_USAGE', wrong.why, { hint: wrong.hint });
  return next;
}

/** @throws QuorumcastError ERR_USAGE if the cluster cannot change to the given setting of `changes` */
function requireChanges(current: ClusterDefinition, { changes }: NextClusterOptions): void {
  if (changes === 'all' && current.changes === 'quorum')
    throw new QuorumcastError('ERR_USAGE', 'a cluster keeps changes with a quorum once it has chosen them', {
      hint: 'leave the option out',
    });
  if (changes === 'quorum' && current.record === undefined)
    throw new QuorumcastError('ERR_USAGE', 'changes with a quorum need a cluster that has a record', {
      hint: 'first make a change with --ordered --record',
    });
}

/**
 * Validates a generated cluster file.
 * @throws QuorumcastError ERR_CLUSTER_INVALID, without lines and columns, because the caller has not seen a file
 */
function definitionOf(file: object): ClusterDefinition {
  try {
    return parseClusterDefinition(JSON.stringify(asWritten(file), undefined, 2), 'cluster');
  } catch (cause) {
    if (!(cause instanceof QuorumcastError)) throw cause;
    throw new QuorumcastError(cause.code, withoutPositions(cause), {
      hint: 'the next epoch would be impossible with these changes: see `quorumcast cluster next --help`',
      cause,
    });
  }
}

/** Returns the fields of a cluster file that list all its machines. Machines in `present` keep their rules. */
function listMachines(
  names: readonly string[],
  present: ClusterFile['machines'],
): Pick<ClusterFile, 'machines' | 'allMachines'> {
  if (!Array.isArray(names)) throw new QuorumcastError('ERR_USAGE', '`machines` must be a list of names');
  const entryOf = (name: string) => present?.find((entry) => entry.name === name) ?? { name };
  return { machines: [...new Set(names)].sort().map(entryOf), allMachines: true };
}

function nextLimits(now: Limits, changed: NextClusterOptions['limits'] = {}): Limits {
  const payloadBytes = changed.payloadBytes ?? now.payloadBytes;
  return {
    payloadBytes,
    window: changed.window ?? now.window,
    bytesPerSender: changed.bytesPerSender ?? Math.max(now.bytesPerSender, payloadBytes),
    messagesPerInstance: changed.messagesPerInstance ?? now.messagesPerInstance,
  };
}

/** The members after a change, each with its record key if that is known. */
function nextMembers(current: ClusterDefinition, options: NextClusterOptions): readonly ListedMember[] {
  const { cards = [], without = [], givenUp = [], addresses, recordKeys = [] } = options;
  const replaced = new Set([...without, ...givenUp, ...cards.map(({ name }) => name)]);
  const present: readonly ListedMember[] = current.toJSON().members;
  const knownKey = ({ name, publicKey }: ListedMember): string | undefined => {
    const member = current.memberNamed(name);
    if (member === undefined || toHex(member.publicKey) !== publicKey) return undefined;
    const told = (key: SignedRecordKey): boolean =>
      key.name === name && verifyRecordKey(key, member.publicKey);
    return present[member.id]?.recordKey ?? recordKeys.find(told)?.recordKey;
  };
  const urlOf = ({ name, url }: ListedMember): string | undefined => {
    const given = options.urls?.get(name);
    if (given === undefined) return url ?? current.memberNamed(name)?.url;
    return given === null ? undefined : publicUrl(name, given);
  };
  const members: readonly ListedMember[] = [...present.filter(({ name }) => !replaced.has(name)), ...cards];
  return members.map((member) => ({
    ...member,
    recordKey: member.recordKey ?? knownKey(member),
    addresses: addresses?.get(member.name) ?? member.addresses,
    url: urlOf(member),
  }));
}

/** The names of the members of the next epoch whose record keys neither the definition nor the options contain. */
export function missingRecordKeys(
  current: ClusterDefinition,
  options: NextClusterOptions,
): readonly string[] {
  return nextMembers(current, options)
    .flatMap(({ name, recordKey }) => (recordKey === undefined ? [name] : []))
    .sort();
}

/** @throws QuorumcastError ERR_USAGE if the next epoch must have a record and cannot */
function requireRecord(current: ClusterDefinition, options: NextClusterOptions): void {
  if (current.record === undefined && options.record !== true) return;
  if (options.record === false) {
    throw new QuorumcastError('ERR_USAGE', 'a cluster keeps the record that it has', {
      hint: 'leave the option out',
    });
  }
  if (!(options.ordered ?? current.ordered)) {
    throw new QuorumcastError('ERR_USAGE', 'only a cluster with an order of all messages has a record', {
      hint: 'add --ordered: the cluster then takes up the order and the record together',
    });
  }
  const missing = missingRecordKeys(current, options);
  if (missing.length === 0) return;
  throw new QuorumcastError('ERR_USAGE', `the record needs the record key of ${missing.join(', ')}`, {
    hint: 'a running member tells its key to its peers once it is upgraded; a new member needs a card of this version',
  });
}

/** Explains why the lost members in `next.givenUp` cannot be evicted, and what to do; undefined if they can. */
export function whyNotWithout(
  before: ClusterDefinition,
  next: ClusterDefinition,
): { readonly why: string; readonly hint: string } | undefined {
  const { givenUp } = next;
  const { f } = before.committee;
  const names = givenUp.join(', ');
  const unknown = givenUp.find((name) => before.memberNamed(name) === undefined);
  if (unknown !== undefined) {
    const members = before.members.map(({ name }) => name).join(', ');
    return {
      why: `"${unknown}" is given up and is not a member of epoch ${before.epoch}`,
      hint: `its members are ${members}`,
    };
  }
  if (givenUp.length > f) {
    return {
      why: `${givenUp.length} members are given up (${names}); at most ${f} of ${before.committee.n} may be, since they count as faulty`,
      hint: `bring one of them back; if that is impossible, ${before.record ? 'use `quorumcast cluster recover`' : 'change the epoch with a pause'}: docs/clusters/guides/backup.md`,
    };
  }
  for (const name of givenUp) {
    const key = before.memberNamed(name)?.publicKey ?? new Uint8Array(0);
    const kept = next.members.find(({ publicKey }) => bytesEqual(publicKey, key));
    if (kept === undefined) continue;
    return {
      why: `"${name}" is given up, and its old key is that of "${kept.name}" in epoch ${next.epoch}`,
      hint: `${name} makes a new key with \`quorumcast keygen ${name} --address HOST:PORT\`; add its card: messages signed with the old key stay valid`,
    };
  }
  const bytes = endBytesMax(givenUp.length, before.limits);
  if (givenUp.length === 0 || before.changes === 'quorum' || bytes <= batchBytesMax(before.limits))
    return undefined;
  return {
    why: `giving up ${givenUp.length} members requires payloads of ${bytes} bytes with a window of ${before.limits.window}; limits.payloadBytes is ${before.limits.payloadBytes}`,
    hint: 'bring the member back and raise payloadBytes first; else only a change with a pause helps: docs/clusters/guides/every-member.md',
  };
}

/** Whether the payload limit is large enough for the END message of an epoch change that evicts f lost members. */
export function canGiveUp({ committee, limits, changes }: ClusterDefinition): boolean {
  return (
    committee.f === 0 || changes === 'quorum' || endBytesMax(committee.f, limits) <= batchBytesMax(limits)
  );
}

/**
 * Whether `later` may replace `earlier` as the successor of the same epoch: it evicts the same lost members, and more.
 */
export function supersedes(later: ClusterDefinition, earlier: ClusterDefinition): boolean {
  const [from, to] = [earlier.previous, later.previous];
  if (from === undefined || to === undefined || !bytesEqual(from, to)) return false;
  const all = earlier.givenUp.every((name) => later.givenUp.includes(name));
  return all && later.givenUp.length > earlier.givenUp.length;
}

/**
 * Adds members to a definition that has no signatures yet. A card of a present member updates its addresses and URL. The digest does
 * not depend on the order in which cards were added.
 * @throws QuorumcastError ERR_IDENTITY for a card whose signature is bad or that is repeated, ERR_USAGE if there is a
 * signature, or for a name that is taken, ERR_CLUSTER_INVALID for an impossible cluster.
 */
export function joinCluster(current: ClusterDefinition, cards: readonly Card[]): ClusterDefinition {
  refuseBadCards(cards);
  refuseLate(current);
  for (const { name, publicKey } of cards) {
    const known = current.memberNamed(name);
    if (known === undefined || toHex(known.publicKey) === publicKey) continue;
    throw new QuorumcastError(
      'ERR_USAGE',
      `cluster "${current.name}" has a member "${name}" with another key`,
      {
        hint: 'if that is you with an old key, start again with `quorumcast cluster init`; otherwise choose another name',
      },
    );
  }
  const urls = new Map(cards.map(({ name, url }) => [name, url ?? null]));
  const members = listMembers(nextMembers(current, { cards, urls }), current.ordered);
  const { n, f } = current.committee;
  // Keeps f at the maximum if it was the maximum. Any other number stays unchanged.
  const faulty = f === faultyMax(n) ? faultyMax(members.length) : f;
  const file = { ...asRead(current.toJSON()), faulty, members };
  return parseClusterDefinition(JSON.stringify(asWritten(file), undefined, 2), 'cluster');
}

function refuseLate(current: ClusterDefinition): void {
  const signed = [...current.signatures.keys()];
  if (signed.length > 0) {
    throw new QuorumcastError(
      'ERR_USAGE',
      `${signed.join(', ')} already signed the current list of members`,
      {
        hint: 'add members to a running cluster with `quorumcast cluster propose` or `quorumcast cluster next`; only if it has never run, start again with `quorumcast cluster init`',
      },
    );
  }
  if (current.previous === undefined && current.coinKeys === undefined) return;
  const why =
    current.previous === undefined ? 'a coin was dealt to its members' : 'it follows another definition';
  throw new QuorumcastError('ERR_USAGE', `no more members can join this definition: ${why}`, {
    hint: 'create a new definition with all cards',
  });
}

/**
 * Where two cluster definitions differ, one sentence each: "members.initech.publicKey differs". Empty if their
 * digests are equal. Signatures are not compared.
 */
export function diffClusters(a: ClusterDefinition, b: ClusterDefinition): readonly string[] {
  const found: string[] = [];
  const compare = (field: string, left: string | number, right: string | number): void => {
    if (left !== right) found.push(`${field} differs: ${left} and ${right}`);
  };
  compare('name', a.name, b.name);
  compare('epoch', a.epoch, b.epoch);
  const previous = (of: ClusterDefinition): string =>
    of.previous === undefined ? 'none' : shortDigest(of.previous);
  compare('previous', previous(a), previous(b));
  const givenUp = (of: ClusterDefinition): string => of.givenUp.join(', ') || 'nobody';
  compare('givenUp', givenUp(a), givenUp(b));
  const kept = ({ recovered }: ClusterDefinition): string =>
    recovered ? `at index ${recovered.ordered}` : 'no';
  compare('recovered', kept(a), kept(b));
  if (
    kept(a) === kept(b) &&
    canonicalDocument(a.toJSON().recovered) !== canonicalDocument(b.toJSON().recovered)
  )
    found.push('recovered differs: each has another record or other states');
  const machines = (of: ClusterDefinition): string =>
    `${of.machines?.join(', ') || 'none'}${of.allMachines ? ' (complete)' : ''}`;
  compare('machines', machines(a), machines(b));
  const rules = (of: ClusterDefinition): string =>
    of.agreedRules.map(({ machine, version, digest }) => `${machine} ${version} ${digest}`).join(', ') ||
    'none';
  compare('rules', rules(a), rules(b));
  compare('faulty', a.committee.f, b.committee.f);
  compare('broadcast', a.form, b.form);
  const coin = (of: ClusterDefinition): string => (of.coinKeys === undefined ? 'none' : 'dealt');
  compare('coin', coin(a), coin(b));
  if (a.coinKeys?.map(String).join() !== b.coinKeys?.map(String).join() && coin(a) === coin(b))
    found.push('coin differs: the two coins were dealt separately');
  compare('ordered', String(a.ordered), String(b.ordered));
  compare('orderVersion', a.orderVersion, b.orderVersion);
  compare('changes', a.changes, b.changes);
  compare('newKeys', a.newKeys?.join(', ') ?? 'not listed', b.newKeys?.join(', ') ?? 'not listed');
  const returning = (of: ClusterDefinition): string =>
    [...of.lastSeqs].map((one) => one.join('#')).join(', ') || 'none';
  compare('lastSeqs', returning(a), returning(b));
  // Show a new record as "new" and not by its origin. The origin is derived from the digest, so it would differ
  // whenever anything else does.
  const record = ({ record, epoch }: ClusterDefinition): string =>
    record === undefined ? 'none' : record.since === epoch ? 'new' : record.origin;
  compare('record', record(a), record(b));
  for (const key of ['payloadBytes', 'window', 'bytesPerSender', 'messagesPerInstance'] as const) {
    compare(`limits.${key}`, a.limits[key], b.limits[key]);
  }
  for (const member of a.members) {
    const other = b.memberNamed(member.name);
    if (other === undefined) found.push(`members.${member.name} is only in the first`);
    else found.push(...diffMembers(member, other));
    const [ours, theirs] = [a.record?.keys[member.id], other && b.record?.keys[other.id]];
    // The record key is derived from the identity key, so report a difference only if the identity keys are equal.
    if (ours && theirs && other && bytesEqual(member.publicKey, other.publicKey) && !bytesEqual(ours, theirs))
      found.push(`members.${member.name}.recordKey differs`);
  }
  for (const { name } of b.members) {
    if (a.memberNamed(name) === undefined) found.push(`members.${name} is only in the second`);
  }
  return found;
}

function diffMembers(a: ClusterMember, b: ClusterMember): string[] {
  const found: string[] = [];
  if (!Buffer.from(a.publicKey).equals(b.publicKey)) found.push(`members.${a.name}.publicKey differs`);
  if (a.addresses.join() !== b.addresses.join()) {
    found.push(
      `members.${a.name}.addresses differs: ${a.addresses.join(', ')} and ${b.addresses.join(', ')}`,
    );
  }
  if (a.url !== b.url) found.push(`members.${a.name}.url differs: ${a.url ?? 'none'} and ${b.url ?? 'none'}`);
  if (a.id !== b.id) found.push(`members.${a.name} has place ${a.id} and ${b.id}`);
  return found;
}
