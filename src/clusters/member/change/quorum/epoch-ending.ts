/**
 * A member's steps from a carried definition to the signed handover that ends an epoch at a cut.
 *
 * Invariants:
 * - Only definitions that follow this epoch are carried, so a signature on the end of another epoch never counts.
 * - This member's marks name only a definition that it has told its peers that it supports.
 * - It signs one end: the one that it has computed, or else the one that f+1 members have signed.
 * - It completes a handover only with the signatures of a quorum.
 *
 * That the handover equals this member's own end is checked by `QuorumChange`, not asserted: a wrong data directory can
 * make them differ.
 */

import * as v from 'valibot';
import { AssertionError, assert } from '../../../../base/assert.ts';
import { fromHex, toHex } from '../../../../base/bytes.ts';
import { decodeUtf8, encodeUtf8 } from '../../../../base/utf8.ts';
import { QuorumcastError } from '../../../../host/platform/errors.ts';
import { verifyBytes } from '../../../../host/signatures/signature.ts';
import type { Channel } from '../../../../node/channels.ts';
import { TokenBucket } from '../../../../node/engine/token-bucket.ts';
import type { Files } from '../../../../node/ports.ts';
import { TaskQueue } from '../../../../node/promises/task-queue.ts';
import { follows, votedBytes } from '../../../../proof/definition.ts';
import {
  type EpochEnd,
  formatHandover,
  HANDOVER_MACHINES_MAX,
  type Handover,
} from '../../../../proof/handover.ts';
import { isRemovedBy, parseSuccessor } from '../../../host/membership/definition/approvals.ts';
import type { ClusterDefinition } from '../../../host/membership/definition/definition.ts';
import { newRulesIn } from '../../../host/membership/definition/machines.ts';
import { digestField, type Identity } from '../../../host/membership/identity/identity.ts';
import type { Logger } from '../../../host/options/api.ts';
import { rulesStoreOf } from '../../../machine/deployment/rules-store.ts';
import { Alarm } from '../../epochs/alarm.ts';
import type { ClusterNode } from '../../epochs/internals.ts';
import type { AwaitedTopics } from '../../sync/earlier-topics.ts';
import { writeCarried } from './files.ts';
import { HandoverSignatures } from './handover-signatures.ts';
import { Readiness, type Statement } from './readiness.ts';
import { type AwaitedCopy, awaitedCopy } from './state-copies.ts';

/** The most definition digests in each list of a `Statement`, a member's report on the pending epoch changes. */
const LISTED_MAX = 128;
/** The rate limit for one peer's handovers and invalid definitions. A correct peer sends two different handovers in all. */
const CHECKS_PER_SECOND = 2;
/** A joining member counts as running for this long after its last visit. */
const HEARD_MS = 10_000;
/**
 * How long an epoch change waits for connected members to get their last messages ordered, if the change could drop
 * those messages: it removes the sender, or lowers the payload limit.
 */
const AT_RISK_MS = 5_000;
/**
 * How long a member tries to download the new rules of a next definition. After that, the member
 * supports the definition without the files.
 */
const RULES_MS = 3_000;
/**
 * How long a member waits for a state machine's first seal. After that, the epoch change continues
 * without this member's confirmation of a seal.
 */
const SEALS_MS = 5_000;
/**
 * Before an epoch ends, a member broadcasts notes that confirm its seals. If the change loses and
 * regains the support of 2f+1 members, the notes are repeated only if they are at least this old.
 */
const NOTES_MS = 10_000;
/** How long a member waits for each connected voter to say whether its ballot in a definition still stands. */
const VOTERS_MS = 3_000;
/** How often a pending epoch change is evaluated again when no event triggers that. */
const POLL_MS = 100;
/** How often a definition whose ballots were withdrawn is checked for further votes. */
const REVOKED_POLL_MS = 1_000;

const listed = v.pipe(v.array(digestField), v.maxLength(LISTED_MAX));
const messageJson = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    version: v.literal(1),
    epoch: digestField,
    statement: v.optional(
      v.object({ known: listed, supports: listed, ready: listed, withdrawn: v.optional(listed) }),
    ),
    carried: v.optional(v.object({ digest: digestField, text: v.string() })),
    handover: v.optional(v.string()),
  }),
);
type Message = Omit<v.InferOutput<typeof messageJson>, 'version' | 'epoch' | 'statement'> & {
  readonly statement?: Statement;
};

/**
 * A next cluster definition that is "carried", as a motion is: it has a quorum's votes or approvals, and the signatures
 * of its new keys.
 */
export interface Carried {
  readonly definition: ClusterDefinition;
  readonly digest: string;
  /** When this process learned of the definition, on the monotonic clock. */
  readonly sinceMs: number;
  /** The members whose signature in the definition is a ballot. Unlike an approval, a ballot can be withdrawn. */
  readonly voters: readonly string[];
  /** Whether so many of those have withdrawn that the definition lacks a quorum. It then does not count as carried. */
  isRevoked: boolean;
  hasRules: boolean;
  /** When this member began to wait for seals of its state machines. */
  sealsAskedMs?: number;
  /**
   * The time since which 2f+1 members have supported the definition and this member has no longer waited for seals.
   * Undefined while either condition does not hold.
   */
  dueMs?: number | undefined;
  /** What this member waited for when it last was not ready because of the topics of `agree`. */
  awaitedTopics?: AwaitedTopics | undefined;
}

/** Limits the verification work and the warnings that one peer can cause. */
interface Checks {
  readonly rate: TokenBucket;
  /**
   * The last handover from this peer. The peer repeats it on each new link,
   * and a repetition is not verified again.
   */
  handover?: string;
  /** Whether a warning about an invalid definition from this peer has been logged. Only the first one is. */
  isReported?: boolean;
}

/** How the vote on a definition stands now. */
export interface PresentVotes {
  readonly voters: readonly string[];
  /** Whether this member has withdrawn a vote in this epoch, and does not vote for this definition. */
  readonly mayHaveWithdrawn: boolean;
}

/** Options of `EpochEnding`. */
export interface EpochEndingOptions {
  readonly node: ClusterNode;
  readonly identity: Identity;
  readonly files: Files;
  readonly logger: Logger | undefined;
  /** The next definitions that a quorum had accepted and that this member had stored before its restart. */
  readonly stored: readonly ClusterDefinition[];
  /** Returns undefined until this member has opened the vote of the epoch. */
  readonly votesFor: (next: ClusterDefinition) => PresentVotes | undefined;
  /** See `EarlierTopics.awaitedBefore`. */
  readonly awaitedTopics: (next: ClusterDefinition) => AwaitedTopics | undefined;
  /** Called after each evaluation of the epoch change, so that the owner can read `isHolding` and `handover`. */
  readonly onStep: () => void;
}

/**
 * Takes the present epoch from a carried definition to a complete handover: steps 1 to 7 of `src/clusters/member/change/README.md`.
 *
 * `add` takes a carried definition. Each step then tells the peers where this member stands, chooses what its marks name, and
 * signs the end of the order. The owner reads `isHolding` and `handover` after each step, and calls `close` when the epoch is over.
 */
export class EpochEnding {
  /** The handover, once a quorum has signed it. */
  handover: Handover | undefined;
  /** Whether new broadcasts must wait, because the change could drop them or the order has ended. */
  isHolding = false;
  #holdsUntilMs = Number.NEGATIVE_INFINITY;
  readonly #options: EpochEndingOptions;
  readonly #epoch: ClusterNode['current'];
  readonly #cluster: ClusterDefinition;
  readonly #channel: Channel;
  readonly #alarm: Alarm;
  readonly #signatures: HandoverSignatures;
  readonly #carried = new Map<string, Carried>();
  readonly #statements = new Map<string, Statement>();
  readonly #checks = new Map<string, Checks>();
  /** By the public key of a joining member: when that member last contacted this one. */
  readonly #heardMs = new Map<string, number>();
  #statement: Statement = { known: [], supports: [], ready: [] };
  /**
   * When this member broadcast the notes that confirm its seals, and the sequence number of its
   * last message then. The member is not ready for the change until that message is ordered.
   */
  #notes: { readonly atMs: number; readonly lastSeq: number } | undefined;
  readonly #saving = new TaskQueue();
  #isClosed = false;

  constructor(options: EpochEndingOptions) {
    const { node, identity, stored } = options;
    this.#options = options;
    this.#epoch = node.current;
    this.#cluster = node.current.definition;
    this.#signatures = new HandoverSignatures(this.#cluster, identity, (next) =>
      this.#carried.has(toHex(next)),
    );
    this.#alarm = new Alarm(node.ports.clock, () => this.#failOnAssertion(() => this.#step()));
    this.#channel = node.channels.open('change', {
      linked: (peer) => this.#onLinked(peer),
      receive: (peer, body) => this.#failOnAssertion(() => this.#receive(peer, body)),
    });
    for (const definition of stored) this.#keep(definition);
    this.#alarm.soon();
  }

  /** The next definitions that a quorum has accepted, the lowest digest first. */
  get carried(): readonly Carried[] {
    return this.#stored.filter(({ isRevoked }) => !isRevoked);
  }

  get #stored(): readonly Carried[] {
    return [...this.#carried.values()].sort((a, b) => (a.digest < b.digest ? -1 : 1)).slice(0, LISTED_MAX);
  }

  /**
   * The definition of the next epoch. Undefined until this member knows both the end of the present epoch and the
   * definition whose digest that end contains.
   */
  get successor(): ClusterDefinition | undefined {
    const end = this.handover ?? this.#signatures.own;
    return end && this.#carried.get(toHex(end.next))?.definition;
  }

  /**
   * The members known to have signed the end of the epoch. Until f+1 have signed the same end, only this member is
   * listed, if it has signed.
   */
  get signers(): readonly string[] {
    return [
      ...((
        this.#signatures.signedBy(this.#cluster.committee.quorums.adopt) ?? this.#signatures.own
      )?.signatures.keys() ?? []),
    ];
  }

  get readiness(): Readiness {
    const peers = new Map(this.#channel.peers().map((peer) => [peer, this.#statements.get(peer)]));
    return new Readiness(this.#cluster, this.#epoch.name, peers, this.#heard());
  }

  /**
   * The members that must report being ready before this member's marks ask to end the epoch with this
   * definition.
   */
  unready({ definition, digest, dueMs }: Carried): readonly string[] {
    const isPatient = this.#nowMs - (dueMs ?? this.#nowMs) < AT_RISK_MS;
    return this.readiness.unready(definition, this.#statement.ready.includes(digest), isPatient);
  }

  /** A state that members which stay must fetch before this member supports the definition; undefined if there is none. */
  awaitedCopy({ definition }: Carried): AwaitedCopy | undefined {
    return awaitedCopy(this.#options.node, this.#cluster, definition, this.#channel.peers());
  }

  get #nowMs(): number {
    return this.#options.node.ports.clock.nowMs();
  }

  /**
   * Durably stores a next definition that a quorum has accepted, and sends it to the peers. The caller has verified the
   * definition.
   * @throws QuorumcastError ERR_STORAGE_FAILED
   */
  add(definition: ClusterDefinition): Promise<void> {
    assert(
      this.#isClosed || follows(this.#cluster, definition),
      'a carried definition must follow this epoch',
    );
    return this.#saving.run(async () => {
      if (this.#isClosed || this.#carried.has(toHex(definition.digest))) return;
      const all = [...[...this.#carried.values()].map((one) => one.definition), definition];
      await writeCarried(this.#options.files, this.#cluster, all);
      this.#keep(definition);
      this.#options.logger?.info('epoch.carried', { next: definition.epoch, digest: definition.shortDigest });
      this.#send(this.#channel.peers(), carriedMessage(definition));
      this.#alarm.soon();
    });
  }

  #keep(definition: ClusterDefinition): void {
    const digest = toHex(definition.digest);
    const hasRules =
      newRulesIn(definition).length === 0 || definition.memberNamed(this.#epoch.name) === undefined;
    const voters = this.#cluster.members.flatMap(({ name, publicKey }) => {
      const signature = definition.approvals.get(name);
      return signature !== undefined && verifyBytes(publicKey, votedBytes(definition), signature)
        ? [name]
        : [];
    });
    this.#carried.set(digest, {
      definition,
      digest,
      sinceMs: this.#nowMs,
      voters,
      isRevoked: false,
      hasRules,
    });
  }

  /**
   * Records that a joining member has contacted this one, and so is running. The caller has checked that a member has
   * voted for this key.
   */
  hear(key: Uint8Array): void {
    this.#heardMs.set(toHex(key), this.#nowMs);
    this.#alarm.soon();
  }

  #heard(): readonly string[] {
    for (const [key, atMs] of this.#heardMs) if (this.#nowMs - atMs > HEARD_MS) this.#heardMs.delete(key);
    return [...this.#heardMs.keys()];
  }

  /**
   * Keeps the handover that a quorum has signed, and sends it to the peers. Later
   * calls do nothing.
   */
  announce(handover: Handover): void {
    if (this.handover !== undefined) return;
    this.handover = handover;
    this.#send(this.#channel.peers(), { handover: formatHandover(handover) });
  }

  onProgress(): void {
    if (this.#isPending) this.#alarm.soon();
  }

  get #isPending(): boolean {
    return (
      this.handover === undefined &&
      (this.carried.length + this.#heardMs.size > 0 || this.#epoch.orderer?.ending.hasBegun === true)
    );
  }

  /** Resolves when the last write has finished. */
  close(): Promise<unknown> {
    this.#isClosed = true;
    this.#alarm.stop();
    this.#channel.close();
    return this.#saving.idle;
  }

  /** Stops the node if an assertion fails in `run`. An alarm would end the process instead, and a channel would go on. */
  #failOnAssertion(run: () => void): void {
    try {
      run();
    } catch (error) {
      if (!(error instanceof AssertionError)) throw error;
      this.#options.node.fail(error);
    }
  }

  #step(): void {
    if (this.handover === undefined && !this.#epoch.isRetired) {
      this.#choose();
      this.#sign();
      if (this.#isPending) this.#alarm.within(POLL_MS);
      else if (this.handover === undefined && this.#carried.size > 0) this.#alarm.within(REVOKED_POLL_MS);
    }
    this.#options.onStep();
  }

  /**
   * Tells the peers which next definitions this member knows, supports and is ready for. Then chooses the definition,
   * if any, with which its marks ask to end the epoch.
   */
  #choose(): void {
    const { id, name, orderer, publisher } = this.#epoch;
    const { readiness } = this;
    const { known, withdrawn } = this.#reviewBallots(readiness);
    const { carried } = this;
    const supported = carried.filter((one) => {
      const hasRules = this.#hasRules(one);
      if (readiness.isSupported(one.definition)) return true;
      const awaitedVoters = this.#nowMs - one.sinceMs < VOTERS_MS ? one.voters : [];
      const isCounted =
        one.voters.length === 0 || (known.includes(one) && readiness.isKnown(one.definition, awaitedVoters));
      const isAwaiting = readiness.awaited(one.definition).length > 0 || this.awaitedCopy(one) !== undefined;
      return hasRules && isCounted && !isAwaiting;
    });
    const due = supported.filter((one) => readiness.isDue(one.definition) && this.#hasSeals(one));
    if (due.length > 0 && carried.every(({ dueMs }) => dueMs === undefined)) this.#noteSeals();
    for (const one of this.#stored) one.dueMs = due.includes(one) ? (one.dueMs ?? this.#nowMs) : undefined;
    const isAtRisk = ({ definition }: Carried): boolean => readiness.isAtRisk(name, definition);
    if (due.some(isAtRisk)) this.#holdsUntilMs = this.#nowMs + AT_RISK_MS;
    // Support lapses while a peer restarts, but marks that rely on this member's readiness may still end the epoch.
    const isWary = carried.some(isAtRisk) && this.#nowMs < this.#holdsUntilMs;
    this.isHolding = isWary || orderer?.ending.end !== undefined;
    for (const one of due) one.awaitedTopics = this.#options.awaitedTopics(one.definition);
    const ready = due.filter(
      (one) =>
        one.awaitedTopics === undefined &&
        orderer?.isOrdered(id, isAtRisk(one) ? publisher.lastSeq : (this.#notes?.lastSeq ?? 0)),
    );
    const digestsOf = (some: readonly Carried[]): readonly string[] => some.map(({ digest }) => digest);
    const statement = {
      known: digestsOf(known),
      supports: digestsOf(supported),
      ready: digestsOf(ready),
      ...(withdrawn.length > 0 && { withdrawn: digestsOf(withdrawn) }),
    };
    if (JSON.stringify(statement) !== JSON.stringify(this.#statement))
      this.#send(this.#channel.peers(), { statement });
    this.#statement = statement;
    const named = due.find((one) => this.unready(one).length === 0)?.digest;
    assert(
      named === undefined || statement.supports.includes(named),
      'marks must name only a supported definition',
    );
    orderer?.ending.support(named);
  }

  /**
   * Sets `isRevoked`, since a faulty member can build a definition from ballots that it has kept. Returns the definitions that this
   * member can report, and those that contain a ballot which it has withdrawn.
   */
  #reviewBallots(readiness: Readiness): { readonly known: Carried[]; readonly withdrawn: Carried[] } {
    const { name: self } = this.#epoch;
    const known: Carried[] = [];
    const withdrawn: Carried[] = [];
    for (const one of this.#stored) {
      const { definition, digest, voters } = one;
      const votes = voters.length > 0 ? this.#options.votesFor(definition) : undefined;
      const hasWithdrawn = (name: string): boolean =>
        voters.includes(name) &&
        (name === self
          ? votes?.mayHaveWithdrawn
          : this.#statements.get(name)?.withdrawn?.includes(digest)) === true;
      if (votes !== undefined || !voters.includes(self)) known.push(one);
      if (hasWithdrawn(self)) withdrawn.push(one);
      const standing = [...definition.approvals.keys()].filter((name) => !hasWithdrawn(name));
      const count = new Set([...standing, ...(votes?.voters ?? [])]).size;
      one.isRevoked = count < this.#cluster.committee.quorums.approve && !readiness.isSupported(definition);
    }
    return { known, withdrawn };
  }

  /**
   * Downloads the definition's new rules, because all members that voted for them may leave. Returns
   * true once the files are here, or if they are still missing after `RULES_MS`.
   */
  #hasRules(carried: Carried): boolean {
    if (carried.hasRules) return true;
    const store = rulesStoreOf(this.#options.node);
    void Promise.all(newRulesIn(carried.definition).map(({ digest }) => store.obtain(digest))).then(
      (held) => {
        carried.hasRules ||= !held.includes(false) || this.#nowMs - carried.sinceMs >= RULES_MS;
        if (carried.hasRules) this.#alarm.soon();
      },
    );
    return false;
  }

  /**
   * Returns false while this member waits, for at most `SEALS_MS`, until each state machine has a seal.
   * Seals are needed if so few members stay that a single one may have to prove a state to the new
   * members. Requests for a seal are broadcasts, so this step comes before any member holds back its broadcasts.
   */
  #hasSeals(carried: Carried): boolean {
    const { definition, dueMs } = carried;
    const staying = this.#cluster.members.filter(({ name }) => !isRemovedBy(definition, name));
    if (dueMs !== undefined || staying.length > 2 * definition.committee.f) return true;
    carried.sealsAskedMs ??= this.#nowMs;
    const lacking = this.#options.node.machines.all.filter((machine) => !machine.ensureSeal());
    return lacking.length === 0 || this.#nowMs - carried.sealsAskedMs >= SEALS_MS;
  }

  #noteSeals(): void {
    if (this.#notes !== undefined && this.#nowMs - this.#notes.atMs < NOTES_MS) return;
    for (const machine of this.#options.node.machines.all) machine.beforeEpochEnds();
    this.#notes = { atMs: this.#nowMs, lastSeq: this.#epoch.publisher.lastSeq };
  }

  /** Signs the end of the epoch that this member has computed, or else the end that f+1 members have signed. */
  #sign(): void {
    const { quorums } = this.#cluster.committee;
    const signatures = this.#signatures;
    const end =
      signatures.own === undefined ? (this.#ownEnd() ?? signatures.signedBy(quorums.adopt)) : undefined;
    assert(end === undefined || signatures.own === undefined, 'a member must sign only one end of an epoch');
    if (end !== undefined) signatures.sign(end, this.#unnamedMachines(end));
    const complete = signatures.signedBy(quorums.approve);
    assert(
      complete === undefined || complete.signatures.size >= quorums.approve,
      'a handover must have a quorum',
    );
    if (complete !== undefined) this.announce(complete);
    else if (end !== undefined && signatures.own !== undefined)
      this.#send(this.#channel.peers(), { handover: formatHandover(signatures.own) });
    this.isHolding ||= signatures.own !== undefined;
  }

  #ownEnd(): EpochEnd | undefined {
    const end = this.#epoch.orderer?.ending.end;
    const head = end && this.#options.node.record?.headAt(end.ordered);
    const next = end && fromHex(end.next);
    if (end === undefined || head === undefined || next === undefined) return undefined;
    const streams = new Map(this.#cluster.members.map(({ id, name }) => [name, end.lastSeqs[id] ?? 0]));
    return { ...head, next, ordered: end.ordered, streams };
  }

  /**
   * The state machines whose states may be in use at this member, but that neither the present nor the next definition
   * lists. The handover lists them, so that new members do not restart them from their initial state.
   */
  #unnamedMachines({ next }: EpochEnd): readonly string[] {
    const { machines, inventory } = this.#options.node;
    const named = [this.#cluster, this.#carried.get(toHex(next))?.definition].flatMap(
      (one) => one?.machines ?? [],
    );
    const used = machines.all.flatMap(({ name, holding, isSigned }) =>
      holding === 'used' || isSigned ? [name] : [],
    );
    const all = new Set([...used, ...(inventory.own()?.kept ?? [])]);
    return [...all].filter((name) => !named.includes(name)).slice(0, HANDOVER_MACHINES_MAX);
  }

  #onLinked(peer: string): void {
    for (const { definition } of this.#stored) this.#send([peer], carriedMessage(definition));
    this.#send([peer], { statement: this.#statement });
    const handover = this.handover ?? this.#signatures.own;
    if (handover !== undefined) this.#send([peer], { handover: formatHandover(handover) });
    this.onProgress();
  }

  #send(peers: readonly string[], message: Message): void {
    const body = encodeUtf8(JSON.stringify({ version: 1, epoch: toHex(this.#cluster.digest), ...message }));
    // A message that is too long for the channel is not sent. Operators must give such a definition to every member,
    // and members fetch such a handover with a separate request (a visit).
    if (body.length <= this.#channel.bodyBytesMax) for (const peer of peers) this.#channel.send(peer, body);
  }

  #receive(peer: string, body: Uint8Array): void {
    const read = v.safeParse(messageJson, decodeUtf8(body), { abortEarly: true });
    if (!read.success || read.output.epoch !== toHex(this.#cluster.digest)) return;
    const { statement, carried, handover } = read.output;
    if (statement !== undefined) this.#statements.set(peer, statement);
    const checks = this.#checks.get(peer) ?? { rate: new TokenBucket(CHECKS_PER_SECOND) };
    this.#checks.set(peer, checks);
    this.#alarm.soon();
    if (checks.rate.isOver(this.#nowMs)) return;
    if (handover !== undefined && handover !== checks.handover && this.handover === undefined) {
      checks.rate.spend(1, this.#nowMs);
      checks.handover = handover;
      this.#signatures.receive(peer, handover);
    }
    if (carried !== undefined && !this.#carried.has(carried.digest)) this.#take(peer, carried, checks);
  }

  #take(peer: string, { digest, text }: NonNullable<Message['carried']>, checks: Checks): void {
    try {
      const definition = parseSuccessor(this.#cluster, text, `the definition that ${peer} sent`);
      if (toHex(definition.digest) !== digest)
        throw new QuorumcastError('ERR_CLUSTER_INVALID', `${peer} sent a definition under another digest`);
      this.add(definition).catch(() => {
        // The write failed, perhaps on a full disk. Keep the definition in memory anyway: peers send it only once, and
        // have stored it durably themselves.
        this.#keep(definition);
        this.#alarm.soon();
      });
    } catch (error) {
      if (!(error instanceof QuorumcastError)) throw error;
      checks.rate.spend(1, this.#nowMs);
      if (checks.isReported === true) return;
      checks.isReported = true;
      const message = error.message.slice(0, 200);
      this.#options.logger?.warn('epoch.refused', { peer, code: error.code, message });
    }
  }
}

function carriedMessage(definition: ClusterDefinition): Message {
  return { carried: { digest: toHex(definition.digest), text: JSON.stringify(definition) } };
}
