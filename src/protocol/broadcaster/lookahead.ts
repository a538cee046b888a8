/**
 * Catching up for a broadcaster. `Member` works on one window of instances and needs two round trips for it, while a sender fills
 * a window in less. So a member that lags requests many windows ahead: first the digests from all peers, and then each payload
 * whose digest f+1 peers have named. A node's `CatchUp` cannot do this job, because it needs links that lose nothing.
 *
 * Invariants:
 * - Nothing is decided here. A named digest counts as that peer's DONE, and `Member` applies its usual rule.
 * - A request stays open until it is answered, or the peer has echoed a later tick. So a slow link never carries a request twice.
 * - A payload that is late is also requested from further peers, so each peer that ignores it costs about two round trips.
 *
 * Limits: `INSTANCES_AHEAD` instances, and `Settings.bytesAhead` of payloads plus that of the lowest undelivered instance.
 */

import { bytesEqual, copyBytes } from '../../base/bytes.ts';
import type { MemberMessage } from '../../base/codec/message.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { copyDigest, DIGEST_BYTES, type Digest } from '../../base/crypto/digest.ts';
import type { LossyLink } from './lossy-link.ts';
import { OpenRequests } from './open-requests.ts';
import type { RetainedStream } from './retained-stream.ts';
import type { Settings } from './settings.ts';
import type { Shards } from './shards.ts';

/** The most instances that a member requests ahead, and the most digests that it sends for one FETCH. */
export const INSTANCES_AHEAD = 1_024;
/** A lag of up to this many instances is left to `Member`. */
const FEW_MAX = 8;

/** A digest, and the peers that say they have delivered it. */
interface Named {
  readonly digest: Digest;
  readonly witnesses: NodeId[];
}

/** What is known of one undelivered instance. */
interface Slot {
  readonly named: Named[];
  /** The entry of `named` that has f+1 witnesses. */
  confirmed: Named | undefined;
  payload: Uint8Array | undefined;
  /** The peers that have answered with a shard. Only `Member` can collect those. */
  readonly withShards: NodeId[];
  /** The peers that were asked for the payload, and the tick of the first request. */
  readonly asked: Set<NodeId>;
  askedTick: number;
}

/** A peer as a source of this stream. */
interface Source {
  readonly id: NodeId;
  readonly link: LossyLink;
  readonly pulls: OpenRequests;
  /** The peer has named the digests below this instance. */
  namedUntil: number;
  /** The tick of the open FETCH. */
  fetchedTick: number | undefined;
}

/** Fetches the next instances of one sender's stream, while f+1 peers have delivered more of it than this member. */
export class Lookahead {
  readonly #settings: Settings;
  readonly #sender: NodeId;
  readonly #stream: RetainedStream;
  readonly #shards: Shards;
  readonly #sources = new Map<NodeId, Source>();
  readonly #slots = new Map<number, Slot>();
  /** No slot is below this instance. */
  #first = 1;
  #bytes = 0;
  /** A moving average of the payloads' lengths, which starts with the longest. */
  #payloadBytes: number;

  constructor(
    settings: Settings,
    sender: NodeId,
    stream: RetainedStream,
    links: ReadonlyMap<NodeId, LossyLink>,
    shards: Shards,
  ) {
    this.#shards = shards;
    this.#settings = settings;
    this.#sender = sender;
    this.#stream = stream;
    this.#payloadBytes = settings.limits.payloadBytes;
    for (const [id, link] of links)
      this.#sources.set(id, { id, link, pulls: new OpenRequests(), namedUntil: 1, fetchedTick: undefined });
  }

  /** Whether f+1 peers, and so a correct one, are more than a few instances ahead. */
  static isNeeded(f: number, sender: NodeId, base: number, links: Iterable<LossyLink>): boolean {
    let ahead = 0;
    for (const { bases } of links) if ((bases[sender] ?? 1) > base + FEW_MAX) ahead += 1;
    return ahead > f;
  }

  /** Closes the requests that were lost or ignored, and asks for further digests. */
  tick(now: number): void {
    const { base } = this.#dropDelivered();
    const links = Array.from(this.#sources.values(), ({ link }) => link);
    const isNeeded = Lookahead.isNeeded(this.#settings.committee.f, this.#sender, base, links);
    for (const source of this.#sources.values()) {
      const { link, pulls } = source;
      pulls.closeBefore(link.echoedTick);
      if (link.echoedTick > (source.fetchedTick ?? now)) source.fetchedTick = undefined;
      const instance = Math.max(base, source.namedUntil);
      const count = base + INSTANCES_AHEAD - instance;
      if (!isNeeded || source.fetchedTick !== undefined || count === 0 || !this.#has(source, instance))
        continue;
      source.fetchedTick = now;
      this.#send(source, now, { kind: 'catch-up', instance, body: { kind: 'fetch', count, bytes: 0 } });
    }
    this.request(now);
  }

  /** Handles a DIGESTS message that begins at instance `first`. */
  named(from: NodeId, first: number, digests: Uint8Array, now: number): void {
    const source = this.#source(from);
    const { base } = this.#dropDelivered();
    const until = Math.min(first + digests.length / DIGEST_BYTES, base + INSTANCES_AHEAD);
    const next = Math.max(base, source.namedUntil);
    if (first > next || until <= next) return;
    if (source.fetchedTick !== undefined) source.pulls.expect(now - source.fetchedTick);
    source.fetchedTick = undefined;
    source.namedUntil = until;
    for (let instance = next; instance < until; instance += 1) {
      const digest = copyDigest(digests, (instance - first) * DIGEST_BYTES);
      const slot = this.#slot(instance);
      const named = slot.named.find((each) => bytesEqual(each.digest, digest)) ?? { digest, witnesses: [] };
      if (named.witnesses.push(from) === 1) slot.named.push(named);
      if (named.witnesses.length >= this.#settings.committee.quorums.adopt) slot.confirmed ??= named;
    }
  }

  /** Handles a PAYLOAD message. Returns `wrong` if it answers a request with other bytes than the confirmed ones. */
  received(from: NodeId, instance: number, payload: Uint8Array, now: number): 'wrong' | undefined {
    const { base } = this.#dropDelivered();
    const slot = this.#slots.get(instance);
    const isWanted = slot?.confirmed !== undefined && slot.payload === undefined && slot.asked.has(from);
    const digest = isWanted ? slot.confirmed?.digest : undefined;
    if (digest && !this.#shards.isPayload(this.#sender, instance, digest, payload)) return 'wrong';
    this.#source(from).pulls.answered(instance, now);
    if (!isWanted) return undefined;
    this.#payloadBytes += (payload.length - this.#payloadBytes) / 8;
    if (instance > base && this.#bytes + payload.length > this.#settings.bytesAhead) return undefined;
    slot.payload = copyBytes(payload);
    this.#bytes += payload.length;
    return undefined;
  }

  /** Notes a SHARD message. If the sender's shards are bad, no peer has more. But a liar can send one too, so it counts as no answer. */
  receivedShard(from: NodeId, instance: number): void {
    const slot = this.#slots.get(instance);
    if (slot?.asked.has(from) && !slot.withShards.includes(from)) slot.withShards.push(from);
  }

  /** Takes over a PULL of `Member` if the instance's digest is confirmed. Otherwise returns false: the caller sends it. */
  takesOver(to: NodeId, instance: number, now: number): boolean {
    const slot = this.#slot(instance);
    const isTaken = slot.confirmed !== undefined && slot.withShards.length === 0;
    if (!isTaken) this.#noteRequest(this.#source(to), instance, slot, now);
    return isTaken;
  }

  /** The evidence for the lowest undelivered instance, and its payload, once both are here. */
  next(): (Named & { readonly payload: Uint8Array }) | undefined {
    const { base } = this.#dropDelivered();
    const slot = this.#slots.get(base);
    const payload = slot && this.#payloadOf(base, slot);
    return slot?.confirmed && payload && { ...slot.confirmed, payload };
  }

  /** Requests missing payloads, the lowest instances first, as far as the links and the memory allow. */
  request(now: number): void {
    const { base } = this.#dropDelivered();
    const sources = [...this.#sources.values()];
    // A quarter of the memory is left for payloads that are longer than the average.
    let room = 0.75 * this.#settings.bytesAhead;
    for (let instance = base; room > 0; instance += 1) {
      const slot = this.#slots.get(instance);
      if (slot?.confirmed === undefined) return;
      const payload = this.#payloadOf(instance, slot);
      room -= payload?.length ?? this.#payloadBytes;
      const source = payload ? undefined : this.#choose(sources, instance, slot, now);
      if (source === undefined) continue;
      this.#noteRequest(source, instance, slot, now);
      this.#send(source, now, {
        kind: 'instance',
        instance,
        body: { kind: 'pull', digest: slot.confirmed.digest },
      });
    }
  }

  /**
   * The peer to ask now, if any. With k requests open, a peer is asked once the first request is k times as old as that peer would
   * need. Faulty peers keep at most f open, so they cannot keep a correct one from being asked.
   */
  #choose(sources: readonly Source[], instance: number, slot: Slot, now: number): Source | undefined {
    let open = 0;
    for (const id of slot.asked) if (this.#source(id).pulls.has(instance)) open += 1;
    let [best, most]: [Source | undefined, number] = [undefined, 0];
    for (const source of sources) {
      const { pulls, id } = source;
      if (pulls.room <= 0 || pulls.has(instance) || !this.#has(source, instance)) continue;
      if (slot.withShards.includes(id) || now - slot.askedTick < open * pulls.patienceTicks) continue;
      // A peer that has failed to send this payload comes last.
      const score = slot.asked.has(id) ? pulls.room / INSTANCES_AHEAD : pulls.room;
      if (score > most) [best, most] = [source, score];
    }
    return best;
  }

  #noteRequest({ id, pulls }: Source, instance: number, slot: Slot, now: number): void {
    if (slot.asked.size === 0) slot.askedTick = now;
    slot.asked.add(id);
    pulls.open(instance, now);
  }

  #payloadOf(instance: number, { payload, confirmed }: Slot): Uint8Array | undefined {
    return payload ?? (confirmed && this.#stream.payload(instance, confirmed.digest));
  }

  #has({ link }: Source, instance: number): boolean {
    return (link.bases[this.#sender] ?? 1) > instance;
  }

  #send({ link }: Source, now: number, message: Request): void {
    link.requestedTick = now;
    link.outbox.push({ ...message, sender: this.#sender });
  }

  #dropDelivered(): RetainedStream {
    const { base } = this.#stream;
    for (; this.#first < base && this.#slots.size > 0; this.#first += 1) {
      this.#bytes -= this.#slots.get(this.#first)?.payload?.length ?? 0;
      this.#slots.delete(this.#first);
    }
    this.#first = base;
    return this.#stream;
  }

  #slot(instance: number): Slot {
    const slot = this.#slots.get(instance) ?? {
      named: [],
      confirmed: undefined,
      payload: undefined,
      withShards: [],
      asked: new Set(),
      askedTick: 0,
    };
    if (instance >= this.#first) this.#slots.set(instance, slot);
    return slot;
  }

  #source(id: NodeId): Source {
    return this.#sources.get(id) as Source;
  }
}

type WithoutSender<Kind> = Omit<Extract<MemberMessage, { readonly kind: Kind }>, 'sender'>;
type Request = WithoutSender<'instance'> | WithoutSender<'catch-up'>;
