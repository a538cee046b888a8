/**
 * Exchanges signed Merkle roots with peers, and combines a quorum of matching signatures into a checkpoint.
 *
 * Invariants:
 * - A root is certified only if this member has stated the same root.
 * - Every signature in a checkpoint has been verified.
 * - Once f+1 peers agree on a root that differs from this member's, this member stops signing.
 *
 * Limits: only the last 256 statements of each member are kept, and a peer's repeats and requests are
 * rate-limited.
 */

import { assert } from '../../base/assert.ts';
import { bytesEqual } from '../../base/bytes.ts';
import type { Sign } from '../../base/crypto/digest.ts';
import type { KeyPair, ProofCrypto } from '../../base/crypto/ed25519.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { onAbort, type Signal } from '../../base/signal.ts';
import {
  type Cosignature,
  type Cosigner,
  cosign,
  type Policy,
  type SignedCheckpoint,
  signedCheckpoint,
  verifyCosignature,
} from '../../proof/checkpoint.ts';
import type { TreeHead } from '../../proof/tree.ts';
import { abortError } from '../calls/wait.ts';
import { SigningPace } from './signing-pace.ts';
import {
  cosigningTime,
  decodeCosigningMessage,
  encodeCosigningMessage,
  type Statement,
} from './statement.ts';

/** How many of each member's latest statements (signed tree heads) are kept. */
const KEPT = 256;
/**
 * A correct peer repeats its latest signed tree head once per new link and once per request. More repeats than this
 * in a second count as a flood.
 */
const REPEATS_MAX = 64;
/**
 * A peer is asked for its signature at most this many times until it sends a new tree head. A stalled peer would
 * otherwise receive and answer a whole backlog at once.
 */
const QUESTIONS_MAX = 16;

/** The members of one epoch. */
export interface CosigningEpoch {
  readonly epoch: number;
  readonly self: string;
  /** The names of the members. */
  readonly members: readonly string[];
  readonly f: number;
  /** How many members must state the same tree head for it to become a checkpoint. */
  readonly quorum: number;
  /**
   * The members' public keys, in the order of `members`, and this member's signing function. Without keys, a peer's
   * tree head is unsigned, and is trusted because it came over an authenticated link.
   */
  readonly keys: { readonly all: readonly Uint8Array[]; readonly sign: Sign } | undefined;
}

/** A tree head (size and Merkle root) that a quorum of one epoch's members has confirmed. */
export interface Certified extends TreeHead {
  readonly epoch: number;
  /** The names of the members that confirmed the tree head. */
  readonly signers: readonly string[];
  /** The verified signatures of the `signers`; empty in a cluster without keys. */
  readonly cosignatures: readonly (Cosigner & Cosignature)[];
}

/** Reports that more than f peers have stated the same root, and that this member's root differs. */
export interface Divergence extends TreeHead {
  readonly own: Uint8Array;
  readonly peers: readonly string[];
}

export type CosigningFault = 'bad-cosignature' | 'conflicting-root' | 'flood' | 'malformed-message';

export interface CosigningCrypto extends ProofCrypto {
  /**
   * Returns the real signing function for a key. Test clusters exchange cheap fake signatures, and need real ones for
   * checkpoints that leave the cluster.
   */
  readonly signerOf?: (publicKey: Uint8Array) => Sign;
}

/** The part of a node's channel that cosigning uses. */
export interface CosigningChannel {
  send(peer: string, body: Uint8Array): boolean;
  close(): void;
}

export interface CosigningOptions {
  readonly origin: string;
  /** Opens the channel on which members exchange signed tree heads of this log. */
  readonly connect: (listener: {
    receive(from: string, body: Uint8Array): void;
    linked(peer: string): void;
  }) => CosigningChannel;
  readonly crypto: CosigningCrypto;
  readonly wallMs: () => number;
  /**
   * Returns this member's root at any size, for comparison at sizes that only peers have stated. The promise may
   * reject.
   */
  readonly rootAt?: ((size: number) => Promise<Uint8Array>) | undefined;
  /**
   * Called when f+1 peers agree on a root that differs from this member's, at most once until the next `reset`. After
   * the call this member signs no more roots.
   */
  readonly onDiverged: (divergence: Divergence) => void;
  readonly onFault: (peer: string, code: CosigningFault) => void;
  /**
   * Called when a peer has signed `second`, which contradicts `first`: either the peer's own earlier checkpoint or a
   * certified one. Called at most once per peer and epoch.
   */
  readonly onContradiction?:
    | ((peer: string, first: SignedCheckpoint, second: SignedCheckpoint) => void)
    | undefined;
}

/**
 * A member's statement (signed tree head), and whether its signature has been verified. Signatures are verified only
 * when needed.
 */
interface StoredStatement extends Statement {
  isVerified: boolean;
}

/** The signed tree heads of one member, and the counters that limit its traffic. */
interface MemberState {
  readonly name: string;
  readonly key: Uint8Array | undefined;
  /** The member's signed tree heads, keyed by tree size, oldest first. */
  readonly statements: Map<number, StoredStatement>;
  newest: StoredStatement | undefined;
  /** The number of repeated tree heads and requests from the member since the last `tick`. */
  repeats: number;
  /** How many requests were sent to the member since it last sent a new tree head, or reconnected. */
  questions: number;
  /**
   * Set after an invalid signature. The member is then ignored until it has a new link, so it causes no more
   * verifications.
   */
  isIgnored: boolean;
  /** True once a contradiction by the member has been reported. */
  hasContradicted: boolean;
}

interface Waiter {
  readonly size: number;
  readonly resolve: (certified: Certified) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Produces the checkpoints of one log. A *statement* is a member's claim that the log has a certain root at a
 * certain size. This class sends this member's statements and collects those of its peers. A quorum of equal
 * statements is a checkpoint.
 *
 * The owner passes each final root to `offer` or `state`, calls `signIfDue` every 50 ms and `tick` every
 * second, and calls `beginEpoch` when an epoch begins. Checkpoints come from `certified` and `whenCertified`.
 * `close` ends the exchange.
 *
 * Unless a caller needs a checkpoint, the member signs a few times a second and verifies once a second.
 */
export class Cosigning {
  readonly origin: string;
  readonly #options: CosigningOptions;
  readonly #crypto: ProofCrypto;
  readonly #channel: CosigningChannel;
  #epoch: CosigningEpoch;
  #members = new Map<string, MemberState>();
  /**
   * The tree sizes beyond the last checkpoint for which a quorum has sent the same root. Those signatures may not be
   * verified yet.
   */
  readonly #candidates = new Set<number>();
  #certified: Certified | undefined;
  readonly #checkpoints = new WeakMap<Certified, SignedCheckpoint>();
  readonly #waiters = new Set<Waiter>();
  readonly #pace = new SigningPace();
  /** Whether this member has asked its peers to sign without delay since the last `tick`. */
  #hasAsked = false;
  /**
   * The tree size that this member had signed at the last `tick`. `#isStuck` is set if a signed size has then lacked
   * a quorum for a whole second.
   */
  #statedBefore = 0;
  #isStuck = false;
  #compared: Statement | undefined;
  #isDiverged = false;
  #isClosed = false;

  /** `certified` is the newest checkpoint from before a restart. */
  constructor(options: CosigningOptions, epoch: CosigningEpoch, certified?: Certified) {
    const { crypto } = options;
    let label: KeyPair | undefined;
    this.origin = options.origin;
    this.#options = options;
    // Formatting a checkpoint derives the log's own key pair (`logKey`), which is the same every time. Cache that pair,
    // because deriving it takes longer than signing.
    this.#crypto = { ...crypto, keyPair: (seed) => (label ??= crypto.keyPair(seed)) };
    this.#epoch = epoch;
    this.#members = memberStatesOf(epoch);
    this.#certified = certified?.epoch === epoch.epoch ? certified : undefined;
    this.#channel = options.connect({
      receive: (from, body) => this.#receive(from, body),
      linked: (peer) => this.#linked(peer),
    });
  }

  /** The members whose signatures count in this epoch, and the quorum; undefined without keys. */
  get policy(): Policy | undefined {
    const { members, keys, quorum } = this.#epoch;
    const cosigners = keys?.all.map((publicKey, id) => ({ name: members[id] ?? '', publicKey }));
    return cosigners && { origin: this.origin, members: cosigners, quorum };
  }

  /** The tree size of the last root that this member signed in this epoch; 0 if there is none. */
  get stated(): number {
    return this.#own.newest?.size ?? 0;
  }

  /** The tree size of the newest root that was signed, or passed to `offer` for signing later. */
  get offered(): number {
    return this.#pace.newest?.size ?? this.stated;
  }

  /** Whether an offered root is waiting to be signed at one of the next ticks. */
  get isAboutToSign(): boolean {
    return this.offered > this.stated && !this.#isDiverged;
  }

  /** The size of the last checkpoint that was verified; 0 if there is none. */
  get certifiedSize(): number {
    return this.#certified?.size ?? 0;
  }

  get #own(): MemberState {
    const own = this.#members.get(this.#epoch.self);
    assert(own !== undefined, 'this member must be among the members of its own epoch');
    return own;
  }

  /** Switches to the members of a new epoch, and signs the last root again with that epoch's key. */
  beginEpoch(epoch: CosigningEpoch): void {
    const last = this.#pace.newest ?? this.#own.newest;
    this.#epoch = epoch;
    this.#forget();
    if (last !== undefined) this.state(last.size, last.root);
  }

  /** Forgets all members' signed tree heads, after the log was truncated or replaced. */
  reset(): void {
    this.#isDiverged = false;
    this.#forget();
  }

  #forget(): void {
    this.#members = memberStatesOf(this.#epoch);
    this.#candidates.clear();
    this.#certified = undefined;
    this.#compared = undefined;
    this.#pace.signed(Number.POSITIVE_INFINITY);
    this.#statedBefore = 0;
    this.#sendAll(undefined, true);
  }

  /**
   * Like `state`, but signing may be delayed, and skipped in favour of a later root. If a peer signs a root at this
   * size, this member does too.
   */
  offer(size: number, root: Uint8Array): void {
    if (size <= this.offered || this.#isDiverged || this.#isClosed) return;
    this.#pace.add({ size, root });
    if (this.#waiters.size > 0 || this.#isStuck) this.hurry();
    if (this.#pace.isDue || this.#peers().some(({ statements }) => statements.has(size))) this.stateNewest();
  }

  /**
   * Makes this member and its peers sign every root without delay for a while. Call it when a checkpoint is needed, or
   * soon will be.
   */
  hurry(): void {
    if (this.#isDiverged || this.#isClosed) return;
    if (!this.#hasAsked) this.#ask();
    this.#pace.hurry();
    this.stateNewest();
  }

  #ask(): void {
    const body = encodeCosigningMessage({ epoch: this.#epoch.epoch, asks: true, statement: undefined });
    this.#hasAsked = true;
    for (const member of this.#peers())
      if (member.questions++ < QUESTIONS_MAX) this.#channel.send(member.name, body);
  }

  /** Signs the newest root that was offered. Returns whether one was waiting. */
  stateNewest(): boolean {
    const { newest } = this.#pace;
    if (newest !== undefined) this.state(newest.size, newest.root);
    return newest !== undefined;
  }

  /**
   * Signs and sends a root. The caller guarantees that the root is final. Does nothing unless `size` exceeds the last
   * signed size.
   */
  state(size: number, root: Uint8Array): void {
    if (size <= (this.#own.newest?.size ?? -1) || this.#isDiverged || this.#isClosed) return;
    const { origin, wallMs } = this.#options;
    const { keys } = this.#epoch;
    const cosignature = keys && cosign(keys.sign, { origin, size, root }, cosigningTime(wallMs()));
    const statement = { size, root, cosignature, isVerified: true };
    keep(this.#own, statement);
    this.#pace.signed(size);
    this.#sendAll(statement, false);
    this.#tally(size);
  }

  /** Returns the newest checkpoint of the present epoch. */
  certified(): Certified | undefined {
    const sizes = [...this.#candidates].sort((a, b) => b - a);
    this.#candidates.clear();
    for (const size of sizes) {
      const certified = this.#certify(size);
      if (certified === undefined) continue;
      this.#certified = certified;
      for (const waiter of this.#waiters) if (waiter.size <= size) waiter.resolve(certified);
      break;
    }
    return this.#certified;
  }

  /**
   * Returns the newest tree head that f+1 members have signed, even if this member has another. One of them is
   * correct, so the head is right.
   */
  vouched(): TreeHead | undefined {
    const newest = this.#peers().flatMap((member) => member.newest ?? []);
    const stored = newest.sort((a, b) => b.size - a.size).find((one) => this.#vouchers(one).length > 0);
    return stored && { size: stored.size, root: stored.root };
  }

  /**
   * Returns f+1 verified signatures of this tree head. Returns none if there are fewer, or if the cluster has no keys.
   */
  vouchersOf(head: TreeHead): Certified['cosignatures'] {
    const { f } = this.#epoch;
    const stating = this.#stating(head);
    const valid: Certified['cosignatures'][number][] = [];
    for (const { member, stored } of stating.length > f ? stating : [])
      if (valid.length <= f && this.#verify(member, stored)) valid.push(...cosignaturesOf(member, stored));
    return valid.length > f ? valid : [];
  }

  /** Returns the members that have validly signed this tree head if there are more than f, and otherwise none. */
  #vouchers(head: TreeHead): readonly string[] {
    const { f } = this.#epoch;
    const stating = this.#stating(head);
    const valid =
      stating.length > f ? stating.filter(({ member, stored }) => this.#verify(member, stored)) : [];
    return valid.length > f ? valid.map(({ member }) => member.name) : [];
  }

  /** Resolves to a checkpoint of at least this size. @throws QuorumcastError ERR_CLOSED, ERR_ABORTED, ERR_TIMEOUT */
  async whenCertified(size: number, signal?: Signal): Promise<Certified> {
    const what = 'waiting for the signatures of a quorum';
    if (signal?.aborted === true) throw abortError(signal, what);
    const known = this.certifiedSize >= size ? this.#certified : this.certified();
    if (known !== undefined && known.size >= size) return known;
    if (this.#isClosed) throw closedError();
    let end = (): void => undefined;
    return new Promise<Certified>((resolve, reject) => {
      const waiter = { size, resolve, reject };
      const release = signal && onAbort(signal, () => reject(abortError(signal, what)));
      this.#waiters.add(waiter);
      this.hurry();
      end = () => {
        this.#waiters.delete(waiter);
        release?.();
      };
    }).finally(() => end());
  }

  /** Returns a checkpoint with its signature lines; undefined without keys. */
  checkpointOf(certified: Certified): SignedCheckpoint | undefined {
    if (certified.cosignatures.length === 0) return undefined;
    const checkpoint = this.#checkpoints.get(certified) ?? this.#signed(certified, certified.cosignatures);
    this.#checkpoints.set(certified, checkpoint);
    return checkpoint;
  }

  /**
   * Returns the peers that have signed the same root as this member at `size`, and those that have signed a different
   * one. Only this member's last 256 roots can be compared.
   */
  compare(size: number): { readonly agreeing: readonly string[]; readonly differing: readonly string[] } {
    const own = this.#own.statements.get(size);
    const [agreeing, differing]: [string[], string[]] = [[], []];
    for (const { name, statements } of this.#peers()) {
      const stored = statements.get(size);
      if (own !== undefined && stored !== undefined)
        (bytesEqual(stored.root, own.root) ? agreeing : differing).push(name);
    }
    return { agreeing, differing };
  }

  /** Returns the tree size that each peer signed last, or 0 if the peer has signed nothing. */
  progress(): ReadonlyMap<string, number> {
    return new Map(this.#peers().map(({ name, newest }) => [name, newest?.size ?? 0]));
  }

  /** Signs the newest offered root if its delay is over. Call this every 50 ms. */
  signIfDue(): void {
    this.#pace.tick();
    if (this.#pace.isDue) this.stateNewest();
  }

  /**
   * Verifies pending checkpoints, checks the peers' signed roots against them, and resets the rate limits. Call this
   * once a second.
   */
  tick(): void {
    if (this.#isClosed) return;
    const certified = this.certified();
    // While members delay their signatures, faulty ones can lead them to sign different sizes, so that no quorum
    // forms. Detect that here; `offer` then signs every root without delay.
    this.#isStuck = this.#statedBefore > this.certifiedSize;
    this.#statedBefore = this.stated;
    this.#hasAsked = false;
    for (const member of this.#peers()) {
      member.repeats = 0;
      if (certified !== undefined) this.#audit(member, certified);
    }
    this.#compareUnstated();
  }

  close(): void {
    this.stateNewest();
    this.#isClosed = true;
    this.#channel.close();
    for (const waiter of this.#waiters) waiter.reject(closedError());
  }

  #peers(): MemberState[] {
    return [...this.#members.values()].filter(({ name }) => name !== this.#epoch.self);
  }

  #sendAll(statement: Statement | undefined, asks: boolean): void {
    const { epoch, members, self } = this.#epoch;
    const body = encodeCosigningMessage({ epoch, asks, statement });
    for (const peer of members) if (peer !== self) this.#channel.send(peer, body);
  }

  #linked(peer: string): void {
    const member = this.#members.get(peer);
    if (member === undefined) return;
    member.isIgnored = false;
    member.questions = 0;
    // A peer resends its latest tree head on each new link, and links may break many times a second. Do not count
    // that repeat as flooding.
    member.repeats = Math.max(0, member.repeats - 1);
    this.#repeat(peer);
  }

  #repeat(peer: string): void {
    const statement = this.#own.newest;
    if (statement === undefined || this.#isDiverged) return;
    this.#channel.send(peer, encodeCosigningMessage({ epoch: this.#epoch.epoch, asks: false, statement }));
  }

  #receive(from: string, body: Uint8Array): void {
    const member = this.#members.get(from);
    const message = decodeCosigningMessage(body);
    if (member === undefined || message === 'later') return;
    if (message === 'malformed') this.#options.onFault(from, 'malformed-message');
    else if (message.epoch === this.#epoch.epoch && !member.isIgnored) {
      if (message.asks && this.#mayRepeat(member)) this.#answer(from);
      if (message.statement !== undefined)
        this.#addStatement(member, { ...message.statement, isVerified: false });
    }
  }

  #answer(peer: string): void {
    this.#pace.hurry();
    if (!this.stateNewest()) this.#repeat(peer);
  }

  #mayRepeat(member: MemberState): boolean {
    member.repeats += 1;
    if (member.repeats === REPEATS_MAX + 1) this.#options.onFault(member.name, 'flood');
    return member.repeats <= REPEATS_MAX;
  }

  #addStatement(member: MemberState, stored: StoredStatement): void {
    if (stored.size > (member.newest?.size ?? 0)) member.questions = 0;
    else if (!this.#mayRepeat(member)) return;
    const earlier = member.statements.get(stored.size);
    if (earlier !== undefined) {
      if (bytesEqual(earlier.root, stored.root)) return;
      if (!member.hasContradicted && this.#verify(member, earlier))
        this.#reportContradiction(member, stored, () => this.#alone(member, earlier));
      if (member.isIgnored) return;
    }
    // If the peer sent a different root for this size before, keep the later one: a state machine replica may have
    // repaired its state.
    keep(member, stored);
    const unsigned = this.#pace.at(stored.size);
    if (unsigned === undefined) this.#tally(stored.size);
    else this.state(unsigned.size, unsigned.root);
  }

  /**
   * Checks whether the roots that members sent for this tree size form a quorum, or show that this member has
   * diverged. Does nothing until this member has signed that size.
   */
  #tally(size: number): void {
    const own = this.#own.statements.get(size);
    if (own === undefined || this.#isDiverged) return;
    const alike = this.#stating(own).length;
    if (alike >= this.#epoch.quorum && size > (this.#certified?.size ?? -1)) {
      this.#candidates.add(size);
      for (const old of this.#candidates) {
        if (this.#own.statements.has(old)) break;
        this.#candidates.delete(old);
      }
      if (this.#isAwaited(size)) this.certified();
    } else if (this.#members.size - alike > this.#epoch.f) {
      for (const { statements } of this.#peers()) this.#checkDivergence(statements.get(size), own.root);
    }
  }

  #isAwaited(size: number): boolean {
    for (const waiter of this.#waiters) if (waiter.size <= size) return true;
    return false;
  }

  /** Returns the members that have sent this root at this size. This member comes first if it is among them. */
  #stating({ size, root }: TreeHead): { readonly member: MemberState; readonly stored: StoredStatement }[] {
    const stating = [];
    for (const member of this.#members.values()) {
      const stored = member.statements.get(size);
      if (stored !== undefined && bytesEqual(stored.root, root)) stating.push({ member, stored });
    }
    return stating;
  }

  #certify(size: number): Certified | undefined {
    const { epoch, quorum, members } = this.#epoch;
    const own = this.#own.statements.get(size);
    const stating = own === undefined || this.#isDiverged ? [] : this.#stating(own);
    if (own === undefined || stating.length < quorum) return undefined;
    const valid: typeof stating = [];
    for (const one of stating)
      if (valid.length < quorum && this.#verify(one.member, one.stored)) valid.push(one);
    if (valid.length < quorum) return undefined;
    valid.sort((a, b) => members.indexOf(a.member.name) - members.indexOf(b.member.name));
    const cosignatures = valid.flatMap(({ member, stored }) => cosignaturesOf(member, stored));
    return { epoch, size, root: own.root, signers: valid.map(({ member }) => member.name), cosignatures };
  }

  #verify(member: MemberState, stored: StoredStatement): boolean {
    const { key } = member;
    const { size, root, cosignature } = stored;
    if (key === undefined || stored.isVerified) return true;
    if (member.isIgnored) return false;
    const checkpoint = { origin: this.origin, size, root };
    stored.isVerified =
      cosignature !== undefined && verifyCosignature(this.#crypto, key, checkpoint, cosignature);
    if (stored.isVerified) return true;
    member.isIgnored = true;
    member.statements.clear();
    this.#options.onFault(member.name, 'bad-cosignature');
    return false;
  }

  /**
   * Checks a peer's signed root at the size of the newest checkpoint, even if the quorum did not need that signature,
   * so that forgeries and conflicts are noticed.
   */
  #audit(member: MemberState, certified: Certified): void {
    const stored = member.statements.get(certified.size);
    if (stored === undefined) return;
    if (bytesEqual(stored.root, certified.root)) this.#verify(member, stored);
    else if (!member.hasContradicted)
      this.#reportContradiction(member, stored, () => this.checkpointOf(certified));
  }

  #reportContradiction(
    member: MemberState,
    stored: StoredStatement,
    contradicted: () => SignedCheckpoint | undefined,
  ): void {
    if (!this.#verify(member, stored)) return;
    member.hasContradicted = true;
    this.#options.onFault(member.name, 'conflicting-root');
    const { onContradiction } = this.#options;
    const [first, second] =
      onContradiction === undefined ? [] : [contradicted(), this.#alone(member, stored)];
    if (first !== undefined && second !== undefined) onContradiction?.(member.name, first, second);
  }

  #alone(member: MemberState, stored: StoredStatement): SignedCheckpoint | undefined {
    return member.key && this.#signed(stored, cosignaturesOf(member, stored));
  }

  #signed({ size, root }: TreeHead, cosignatures: Certified['cosignatures']): SignedCheckpoint {
    const checkpoint = { origin: this.origin, size, root };
    const { signerOf } = this.#options.crypto;
    const real = cosignatures.map((one) =>
      signerOf === undefined ? one : { ...one, ...cosign(signerOf(one.publicKey), checkpoint, one.time) },
    );
    return signedCheckpoint(this.#crypto, checkpoint, real);
  }

  /**
   * Compares roots at a tree size that more than f peers have signed and this member has not. A member whose order is
   * wrong may never sign the same size as the others, and would not notice its divergence otherwise.
   */
  #compareUnstated(): void {
    const { rootAt } = this.#options;
    const isComparable = (stored: StoredStatement | undefined): stored is StoredStatement =>
      stored !== undefined &&
      stored.size < this.stated &&
      stored.size > Math.max(this.certifiedSize, this.#compared?.size ?? 0) &&
      this.#stating(stored).length > this.#epoch.f;
    const stored = this.#peers()
      .map(({ newest }) => newest)
      .find(isComparable);
    if (rootAt === undefined || stored === undefined) return;
    this.#compared = stored;
    rootAt(stored.size).then(
      (own) => this.#compared === stored && this.#checkDivergence(stored, own),
      // The log lacks that part, so there is nothing to compare.
      () => undefined,
    );
  }

  /**
   * Reports a divergence if f+1 peers agree on another root, since one of them is correct. They must agree with each
   * other: otherwise f faulty members and one with a broken disk could stop everybody.
   */
  #checkDivergence(stored: StoredStatement | undefined, own: Uint8Array): void {
    if (stored === undefined || bytesEqual(stored.root, own) || this.#isDiverged || this.#isClosed) return;
    const peers = this.#vouchers(stored);
    if (peers.length === 0) return;
    this.#isDiverged = true;
    this.#options.onDiverged({ size: stored.size, root: stored.root, own, peers });
  }
}

/**
 * Creates the state of each member. This member comes first, so that quorums prefer its signature, which needs no
 * verification.
 */
function memberStatesOf({ members, self, keys }: CosigningEpoch): Map<string, MemberState> {
  return new Map(
    [self, ...members.filter((name) => name !== self)].map((name) => [
      name,
      {
        name,
        key: keys?.all[members.indexOf(name)],
        statements: new Map(),
        newest: undefined,
        repeats: 0,
        questions: 0,
        isIgnored: false,
        hasContradicted: false,
      },
    ]),
  );
}

function keep(member: MemberState, stored: StoredStatement): void {
  const { statements } = member;
  statements.set(stored.size, stored);
  member.newest = stored;
  const [oldest] = statements.keys();
  if (statements.size > KEPT && oldest !== undefined) statements.delete(oldest);
}

function cosignaturesOf(
  { name, key }: MemberState,
  { cosignature }: StoredStatement,
): Certified['cosignatures'] {
  return key === undefined || cosignature === undefined ? [] : [{ name, publicKey: key, ...cosignature }];
}

function closedError(): QuorumcastError {
  return new QuorumcastError('ERR_CLOSED', 'the node closed before a quorum had signed the checkpoint', {
    hint: 'ask again when it runs, or ask another member',
    definite: false,
    retryable: true,
  });
}
