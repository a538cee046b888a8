import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { PeerView } from '../../../node/calls/node.ts';
import type { NodeClock } from '../../../node/clock.ts';
import type { MerkleLog } from '../../../node/record/merkle-log.ts';
import type { LeafRange } from '../../../node/record/ranges.ts';
import type { TreeEdge, TreeHead } from '../../../proof/tree.ts';
import type { Logger } from '../../host/options/api.ts';
import { Backoff } from './backoff.ts';
import { PATIENCE_MS } from './history-client.ts';
import type { HistoryRequest } from './history-messages.ts';
import type { HistoryPeers } from './history-peers.ts';
import type { Archive } from './record-pieces.ts';
import {
  checkEdge,
  checkMessages,
  checkPiece,
  decodeSkip,
  HASHES_BYTES_MAX,
  PIECE_BYTES_MAX,
  type Piece,
  pieceEnd,
} from './record-pieces.ts';

/** The name of the archive in the list of holders. No member can have this name. */
const ARCHIVE = '/';
/** Once the local record has this many gaps, downloaded entries that would split a gap in two are rejected. */
const GAPS_MAX = 64;
const REPORT_MS = 10_000;
/** The timeout of a request for payloads to a peer that has just let one time out. */
const SLOW_MS = 30_000;
/** A peer that got `SLOW_MS` in vain does not get it again for this long, so that a faulty one delays few requests. */
const UNHELPFUL_MS = 300_000;
/** The most requests to one peer for the same payloads. A new link ends an open request early. */
const ATTEMPTS_MAX = 3;
/** A member without a link is waited for until it has been away this long. All links are new after a start or a change of epoch. */
const RETURN_MS = 5_000;
const POLL_MS = 100;
/** A correct peer may drop a payload after it has claimed it. So this many false claims in `UNHELPFUL_MS` are forgiven. */
const FALSE_CLAIMS_MAX = 3;
/** The most claims of one peer to have a later payload that are remembered. */
const CLAIMS_MAX = 1_024;

/** What is known after no holder has given a payload. */
export interface Lack {
  /** The members that may have it, because they have not said otherwise: they are down, silent or distrusted. */
  readonly unanswered: readonly string[];
  /** The distance to the next payload that a holder claims to have; infinity if none does. */
  readonly skip: number;
}

/** Options of `RecordDownload`. */
export interface RecordDownloadOptions {
  readonly peers: HistoryPeers;
  /** The other members of the present epoch. */
  readonly members: () => readonly Pick<PeerView, 'name' | 'sinceMs'>[];
  readonly archive: Archive | undefined;
  readonly clock: NodeClock;
  readonly logger: Logger | undefined;
  /** The digest of the present definition, in hexadecimal. */
  readonly epoch: () => string;
}

/**
 * Fetches missing parts of the record from holders, which are the peers and the archive, one holder at a time.
 *
 * `edge` fetches the right edge of the Merkle tree, from which a member can continue the record. `fill` fetches missing
 * entries, and `messages` their payloads. No holder is trusted: each answer is verified against a root or an entry that
 * the caller already trusts.
 */
export class RecordDownload {
  readonly #options: RecordDownloadOptions;
  readonly #backoff: Backoff;
  /** By peer: until when it is not waited for if it is slow. */
  readonly #unhelpfulUntilMs = new Map<string, number>();
  /** By peer: the leaves whose payloads it has claimed to have. */
  readonly #claims = new Map<string, Set<number>>();
  /** By peer: until when its claims are ignored, because too many were false. */
  readonly #unreliableUntilMs = new Map<string, number>();
  /** By peer: when its latest claims proved false. */
  readonly #falseClaims = new Map<string, readonly number[]>();
  #reportedMs = Number.NEGATIVE_INFINITY;
  /** The number of entries that no holder had, when that was last reported. */
  #reportedLack = 0;

  constructor(options: RecordDownloadOptions) {
    this.#options = options;
    this.#backoff = new Backoff(() => options.clock.nowMs());
  }

  /** Ends the backoff of this peer, so that the next `fill` asks it again. */
  renew(peer: string): void {
    this.#backoff.reset(peer);
  }

  /**
   * Fetches the right edge of a trusted Merkle tree (the subtree roots that are needed to append to it), and verifies
   * it against the tree's root. Returns undefined if no peer supplies it now.
   */
  async edge(trusted: TreeHead): Promise<TreeEdge | undefined> {
    for (const peer of this.#options.peers.free) {
      const answer = await this.#ask(peer, { ask: 'edge', size: trusted.size }, 1 + HASHES_BYTES_MAX);
      const edge = answer && checkEdge(answer, trusted);
      if (edge !== undefined) return edge;
      if (answer !== undefined) this.#blame(peer, 'a wrong edge');
    }
    return undefined;
  }

  /**
   * Returns the payloads of the first of these entries, which begin with leaf `from`. Returns a `Lack` once `isOver`
   * holds, or if no holder has them. Callers take that for final, so a peer that is busy, slow or reconnecting is waited for.
   */
  async messages(
    from: number,
    entries: readonly Uint8Array[],
    bytesMax: number,
    isOver: () => boolean,
  ): Promise<Uint8Array[] | Lack> {
    const { archive, peers, members, clock, epoch } = this.#options;
    const checked = (holder: string, answer: Uint8Array | undefined): Uint8Array[] | undefined => {
      const payloads = answer && checkMessages(answer, entries);
      if (answer !== undefined && payloads === undefined) this.#blame(holder, 'a wrong payload');
      return payloads;
    };
    /** By peer: the number of requests so far, and the time that they took. */
    const tried = new Map<string, { readonly attempts: number; readonly ms: number }>();
    const settled = new Set<string>();
    /** By peer that has said that it lacks the first payload: how many to skip to one that it has. */
    const denials = new Map<string, number>();
    const ask = async (peer: string, patienceMs: number): Promise<Uint8Array[] | undefined> => {
      const askedMs = clock.nowMs();
      const request = { ask: 'messages', from, count: entries.length, skips: true } as const;
      const answered = await peers.ask(peer, epoch(), request, { bytesMax, patienceMs, isQueued: true });
      const answer = typeof answered === 'string' ? undefined : answered;
      const skip = answered === 'refused' ? Number.POSITIVE_INFINITY : answer && decodeSkip(answer);
      if (skip !== undefined && this.#believes(peer, from, skip)) denials.set(peer, skip);
      const payloads = skip === undefined ? checked(peer, answer) : undefined;
      const before = tried.get(peer) ?? { attempts: 0, ms: 0 };
      const [attempts, ms] = [before.attempts + 1, before.ms + clock.nowMs() - askedMs];
      tried.set(peer, { attempts, ms });
      if (answered !== 'silent' || attempts >= ATTEMPTS_MAX) settled.add(peer);
      if (payloads !== undefined) this.#unhelpfulUntilMs.delete(peer);
      else if (patienceMs === SLOW_MS && ms >= PATIENCE_MS)
        this.#unhelpfulUntilMs.set(peer, clock.nowMs() + UNHELPFUL_MS);
      return payloads;
    };
    const beganMs = clock.nowMs();
    const isReturning = ({ name, sinceMs }: Pick<PeerView, 'name' | 'sinceMs'>): boolean =>
      !settled.has(name) &&
      !peers.connected.includes(name) &&
      Math.max(sinceMs, clock.nowMs() - beganMs) < RETURN_MS;
    let payloads = archive && checked(ARCHIVE, await archive.messages(from, entries));
    while (payloads === undefined && !isOver()) {
      const open = peers.connected.filter((peer) => !settled.has(peer) && !peers.isDistrusted(peer));
      const prompt = open.filter((peer) => !tried.has(peer) && !peers.isResting(peer));
      const slow = open.filter((peer) => clock.nowMs() >= (this.#unhelpfulUntilMs.get(peer) ?? 0));
      const next = peers.free.find((peer) => prompt.includes(peer));
      const last = prompt.length > 0 ? [] : slow.filter((peer) => !peers.isBusy(peer));
      if (next !== undefined) payloads = await ask(next, PATIENCE_MS);
      else if (last.length > 0)
        payloads = (await Promise.all(last.map((peer) => ask(peer, SLOW_MS)))).find(Boolean);
      else if (prompt.length + slow.length > 0 || members().some(isReturning))
        await peers.requestEnded(POLL_MS);
      else break;
    }
    if (payloads !== undefined) return payloads;
    return {
      unanswered: members().flatMap(({ name }) => (denials.has(name) ? [] : name)),
      skip: Math.min((await archive?.skip(from, entries)) ?? Number.POSITIVE_INFINITY, ...denials.values()),
    };
  }

  /**
   * Whether to believe a peer that denies having the payload of leaf `from`, and claims the one `skip` leaves later. Each
   * claim costs a request to all peers, so a faulty one must not get a reader to ask for every leaf.
   */
  #believes(peer: string, from: number, skip: number): boolean {
    const nowMs = this.#options.clock.nowMs();
    const claims = this.#claims.get(peer) ?? new Set();
    this.#claims.set(peer, claims);
    if (claims.delete(from)) {
      const recent = (this.#falseClaims.get(peer) ?? []).filter((atMs) => nowMs - atMs < UNHELPFUL_MS);
      this.#falseClaims.set(peer, [...recent, nowMs].slice(-FALSE_CLAIMS_MAX));
      if (recent.length >= FALSE_CLAIMS_MAX) this.#unreliableUntilMs.set(peer, nowMs + UNHELPFUL_MS);
    }
    if (skip === Number.POSITIVE_INFINITY) return true;
    if (nowMs < (this.#unreliableUntilMs.get(peer) ?? 0)) return false;
    if (claims.size >= CLAIMS_MAX) claims.clear();
    claims.add(from + skip);
    return true;
  }

  /**
   * Fills the gaps of the log until none is left or all holders are in backoff.
   * @throws QuorumcastError of the log
   */
  async fill(log: MerkleLog): Promise<void> {
    const { logger, peers } = this.#options;
    const lacked = countIn(log.missing);
    let isAsked = false;
    while (log.missing.length > 0) {
      const holder = this.#holders.find((each) => this.#backoff.isDue(each));
      if (holder === undefined) break;
      isAsked = true;
      if (await this.#fillFrom(holder, log)) this.#report(log, holder);
      else this.#backoff.pause(holder);
    }
    if (!isAsked) return;
    const missing = countIn(log.missing);
    if (missing < lacked) await log.flush();
    if (missing === 0) {
      this.#backoff.reset();
      logger?.info('record.filled', { entries: log.size });
    } else if (
      missing !== this.#reportedLack &&
      this.#holders.every((holder) => this.#backoff.isLong(holder)) &&
      !peers.connected.some((peer) => peers.isBusy(peer))
    ) {
      this.#reportedLack = missing;
      logger?.warn('record.gap', { missing, hint: GAP_HINT });
    }
  }

  /**
   * Fetches the first run of missing record entries that this source (a peer or the archive) has. Returns true if the
   * response had the maximum length, so that the same source is asked again at once.
   */
  async #fillFrom(holder: string, log: MerkleLog): Promise<boolean> {
    for (const gap of log.missing) {
      if (!this.#holders.includes(holder)) break;
      const trusted = await headBeyond(log, gap);
      // If the local archive (a backup or an export) covers only the start of the missing range, first fetch the rest
      // from a peer. Its proof yields the Merkle hashes against which the archive's entries can be verified.
      const end = this.#options.archive?.size ?? 0;
      const isSplit =
        holder !== ARCHIVE && gap.from < end && end < gap.until && log.missing.length < GAPS_MAX;
      const behind = isSplit
        ? await this.#piece(holder, { from: end, until: gap.until }, trusted)
        : undefined;
      if (behind !== undefined) this.#backoff.reset(ARCHIVE);
      else if (!this.#holders.includes(holder)) break;
      const piece = behind ?? (await this.#piece(holder, gap, trusted));
      if (piece === undefined || (piece.edge.size > gap.from && log.missing.length >= GAPS_MAX)) continue;
      const from = piece.edge.size;
      // If a gap remains before these entries, also store the Merkle tree's right edge at their start. Without it, no
      // inclusion proofs could be built for them.
      await log.fill(from, piece.entries, from > gap.from ? piece.edge : undefined);
      return from + piece.entries.length === Math.min(gap.until, pieceEnd(from));
    }
    return false;
  }

  async #piece(holder: string, gap: LeafRange, trusted: TreeHead): Promise<Piece | undefined> {
    const { size } = trusted;
    const answer = await (holder === ARCHIVE
      ? this.#options.archive?.piece(gap, size)
      : this.#ask(holder, { ask: 'entries', from: gap.from, until: gap.until, size }, PIECE_BYTES_MAX));
    const piece = answer && checkPiece(answer, gap, trusted);
    if (answer !== undefined && piece === undefined) this.#blame(holder, 'wrong entries');
    return piece;
  }

  /**
   * The sources to ask for missing entries, in order. The local archive comes first, since it costs the peers nothing.
   */
  get #holders(): readonly string[] {
    const { archive, peers } = this.#options;
    return archive === undefined ? peers.free : [ARCHIVE, ...peers.free];
  }

  async #ask(peer: string, request: HistoryRequest, bytesMax: number): Promise<Uint8Array | undefined> {
    const answered = await this.#options.peers.ask(peer, this.#options.epoch(), request, { bytesMax });
    return typeof answered === 'string' ? undefined : answered;
  }

  #blame(holder: string, sent: string): void {
    if (holder === ARCHIVE) this.#options.archive?.complain('it holds another record');
    else this.#options.peers.blame(holder, sent);
  }

  #report({ missing }: MerkleLog, holder: string): void {
    const { clock, logger, archive } = this.#options;
    if (missing.length === 0 || clock.nowMs() - this.#reportedMs < REPORT_MS) return;
    this.#reportedMs = clock.nowMs();
    // The progress goes into `reason`, because the logger tells lines of the same event apart by that field.
    const reason = `${countIn(missing)} entries are left, from ${holder === ARCHIVE ? archive?.dir : holder}`;
    logger?.info('record.download', { reason });
  }
}

const GAP_HINT =
  'no peer provides these entries, so this member has no receipts for them: start one that has them and whose `historyFor` allows it, or name an exported folder as `archive`';

/**
 * Returns the smallest tree that contains the gap and whose root the log knows. A holder with an older copy may be
 * unable to prove a larger one.
 */
async function headBeyond(log: MerkleLog, { until }: LeafRange): Promise<TreeHead> {
  try {
    return { size: until, root: await log.rootAt(until) };
  } catch (error) {
    if (!isLack(error)) throw error;
    return { size: log.size, root: log.root() };
  }
}

/** Whether the error says that this member does not have the requested data. */
export function isLack(error: unknown): boolean {
  return (
    error instanceof QuorumcastError &&
    ['ERR_RETENTION', 'ERR_NOT_FOUND', 'ERR_BACKLOG_FULL'].includes(error.code)
  );
}

function countIn(ranges: readonly LeafRange[]): number {
  return ranges.reduce((sum, { from, until }) => sum + until - from, 0);
}
