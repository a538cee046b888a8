import { createHash } from 'node:crypto';
import { toBase64 } from '../../base/base64.ts';
import { Committee } from '../../base/committee/committee.ts';
import { verifyApprovals } from '../../clusters/host/membership/definition/approvals.ts';
import { type ClusterDefinition, shortDigest } from '../../clusters/host/membership/definition/definition.ts';
import { verifySignatures } from '../../clusters/host/membership/definition/signatures.ts';
import { type Card, loadCard } from '../../clusters/host/membership/identity/card.ts';
import type { ClusterInfo } from '../../clusters/host/options/api.ts';
import { QuorumcastError } from '../../host/platform/errors.ts';
import { CommandError } from '../shell/command-error.ts';
import { count, formatBytes, type Terminal, table } from '../shell/terminal.ts';

/** The members, limits and thresholds of a cluster, for people. */
export function describeCluster(definition: ClusterDefinition, { withThresholds = false } = {}): string {
  const { n, f } = definition.committee;
  const report = verifySignatures(definition);
  const signedBy = (name: string): string =>
    report.signed.includes(name)
      ? 'signed'
      : report.invalid.includes(name)
        ? 'NOT VALID'
        : report.missing.includes(name)
          ? 'not signed'
          : 'not needed';
  const rows = definition.members.map(({ id, name, publicKey, addresses }) => [
    `  ${id}`,
    name,
    keyFingerprint(publicKey),
    addresses.join(', '),
    signedBy(name),
  ]);
  const urls = definition.members.flatMap(({ name, url }) => (url === undefined ? [] : [[`  ${name}`, url]]));
  return [
    `cluster ${definition.name}  epoch ${definition.epoch}  digest ${definition.shortDigest}`,
    `${count(n, 'member')}, ${tolerance(f)}, ${definition.form} delivery, payloads up to ${formatBytes(definition.limits.payloadBytes)}`,
    ...(definition.ordered ? ['one order of all messages', recordLine(definition)] : []),
    ...(definition.changes === 'quorum'
      ? ['changes need a quorum; a message is delivered when it is ordered']
      : []),
    ...recoveryLines(definition),
    ...(definition.machines?.length ? [`state machines: ${definition.machines.join(', ')}`] : []),
    ...definition.agreedRules.map(
      ({ machine, version, digest }) => `rules of ${machine}: version ${version}, rules digest ${digest}`,
    ),
    ...(definition.givenUp.length === 0
      ? []
      : [
          `gives up ${definition.givenUp.join(', ')} of the epoch before, whose old keys are of no use again`,
        ]),
    ...(definition.coinKeys === undefined ? [] : [coinLine(definition)]),
    '',
    table([['  #', 'member', 'key', 'addresses', 'signature'], ...rows]),
    '',
    ...(urls.length === 0 ? [] : [table([['  member', 'URL for clients'], ...urls]), '']),
    ...(withThresholds ? [...thresholds(definition).map((line) => `  ${line}`), ''] : []),
    signatureLine(definition),
  ].join('\n');
}

function recoveryLines({ epoch, recovered }: ClusterDefinition): string[] {
  if (recovered === undefined) return [];
  const states = recovered.machines.map(
    ({ name, index }) => `${name} ${index === 0 ? 'from all its messages' : `from index ${index}`}`,
  );
  return [
    `RECOVERED at index ${recovered.ordered}, root ${toBase64(recovered.root)}: all that was ordered later is void`,
    `no member of epoch ${epoch - 1} has approved it, and anybody can write such a file: trust it only by its digest`,
    `machines that go on: ${states.join(', ') || 'NONE'}; any other one begins anew with its initial state`,
  ];
}

function recordLine({ record }: ClusterDefinition): string {
  if (record === undefined) return 'NO RECORD: messages get no receipts';
  return `record ${record.origin}${record.midway ? `, which begins with epoch ${record.since}` : ''}`;
}

/** Warns if an ordered cluster gets no record, because a member's card lacks a record key. */
export function remarkOnRecord(
  terminal: Terminal,
  definition: ClusterDefinition,
  cards: readonly Card[],
): void {
  if (!definition.ordered || definition.record !== undefined) return;
  const names = cards.flatMap(({ name, recordKey }) => (recordKey === undefined ? [name] : []));
  const whose = names.length === 0 ? 'an earlier member' : names.join(', ');
  terminal.warn(
    `this cluster gets NO RECORD and no receipts: the card of ${whose} has no record key. \`quorumcast cluster card\` makes a ` +
      'new card for the same key; then begin again with `quorumcast cluster init`',
  );
}

function coinLine({ committee: { n, quorums } }: ClusterDefinition): string {
  return `a common coin for agreements: ${quorums.coin} of ${n} shares show it`;
}

/** The signatures in one line: "signed 3/4, missing: initech". */
export function signatureLine(definition: ClusterDefinition): string {
  const { signed, missing, invalid } = verifySignatures(definition);
  const parts = [`signed ${signed.length}/${definition.members.length}`];
  if (missing.length > 0) parts.push(`missing: ${missing.join(', ')}`);
  if (invalid.length > 0) parts.push(`not valid: ${invalid.join(', ')}`);
  return parts.join(', ');
}

/** The approvals of the previous epoch in one line: "approved 2/3, by acme, globex". */
export function approvalLine(before: ClusterDefinition, next: ClusterDefinition): string {
  const { approved, invalid, need } = verifyApprovals(before, next);
  const parts = [`approved ${approved.length}/${need}`];
  if (approved.length > 0) parts.push(`by ${approved.join(', ')}`);
  if (invalid.length > 0) parts.push(`not valid: ${invalid.join(', ')}`);
  return parts.join(', ');
}

/** The thresholds with their arithmetic, one per line. */
export function thresholds(definition: ClusterDefinition): readonly string[] {
  const { n, f, quorums } = definition.committee;
  const ready = [
    `amplify at ${quorums.amplify} READY = f+1: at least one correct member sent it`,
    `deliver at ${quorums.deliver} READY = 2f+1: all other correct members will follow`,
  ];
  if (definition.form === 'classic' || f === 0) {
    return [`READY at ${quorums.echo} ECHO = floor((n+f)/2)+1 = floor((${n}+${f})/2)+1`, ...ready];
  }
  return [
    `READY at ${quorums.echoEarly} ECHO = ceil((n+f-1)/2) = ceil((${n}+${f}-1)/2), without the sender's`,
    `deliver early at ${quorums.deliverEarly} ECHO = ceil((n+3f-3)/2) = ceil((${n}+${3 * f}-3)/2), likewise`,
    ...ready,
  ];
}

/** The thresholds in short form. */
export function quorumText({ n, f, form }: Pick<ClusterInfo, 'n' | 'f' | 'form'>): string {
  const { quorums } = new Committee(n, f);
  const echo =
    form === 'classic' || f === 0
      ? `echo ${quorums.echo}`
      : `echo ${quorums.echoEarly} and early delivery ${quorums.deliverEarly} of the others`;
  return `f=${f}, quorums: ${echo}, amplify ${quorums.amplify}, deliver ${quorums.deliver}`;
}

/** The description of a cluster for programs. `before`: the definition that it follows, if that is known. */
export function clusterObject(
  definition: ClusterDefinition,
  before?: ClusterDefinition,
): Record<string, unknown> {
  const { n, f, quorums } = definition.committee;
  const { record } = definition;
  const { signed, missing, invalid } = verifySignatures(definition);
  return {
    name: definition.name,
    epoch: definition.epoch,
    digest: Buffer.from(definition.digest).toString('hex'),
    shortDigest: definition.shortDigest,
    n,
    f,
    broadcast: definition.form,
    limits: definition.limits,
    coin: definition.coinKeys !== undefined,
    ...(record && { record: { origin: record.origin, since: record.since } }),
    ...(definition.changes === 'quorum' && { changes: definition.changes }),
    ...(definition.machines && { machines: definition.machines }),
    ...(definition.agreedRules.length > 0 && { agreedRules: definition.agreedRules }),
    quorums,
    members: definition.members.map(({ id, name, publicKey, addresses, url }) => ({
      id,
      name,
      publicKey: Buffer.from(publicKey).toString('hex'),
      addresses,
      ...(url !== undefined && { url }),
    })),
    signed,
    missing,
    invalid,
    ...(definition.previous === undefined
      ? {}
      : { previous: Buffer.from(definition.previous).toString('hex') }),
    ...(definition.recovered && { recovered: definition.toJSON().recovered }),
    ...(definition.givenUp.length === 0 ? {} : { givenUp: definition.givenUp }),
    ...(before === undefined ? {} : { approvals: verifyApprovals(before, definition) }),
  };
}

/** Formats the fault tolerance, such as "tolerates 1 Byzantine member". */
function tolerance(f: number): string {
  return f === 0 ? 'tolerates no Byzantine member' : `tolerates ${count(f, 'Byzantine member')}`;
}

/** A public key for people to compare, in the form of a cluster digest. */
function keyFingerprint(publicKey: Uint8Array): string {
  return shortDigest(createHash('sha256').update(publicKey).digest());
}

/** Loads all cards, or reports all mistakes together. @throws CommandError, QuorumcastError */
export async function loadCards(paths: readonly string[]): Promise<Card[]> {
  const results = await Promise.allSettled(paths.map(loadCard));
  const cards = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  const errors = results.flatMap((result) =>
    result.status === 'rejected' ? [result.reason as unknown] : [],
  );
  const [first] = errors;
  if (first === undefined) return cards;
  if (errors.length === 1 || !errors.every((error) => error instanceof QuorumcastError)) throw first;
  const messages = errors.map(({ message }) => message).join('\n');
  const hints = new Set(errors.map(({ hint }) => hint));
  throw new CommandError('ERR_IDENTITY', messages, { hint: [...hints].join('\n  -> ') });
}
