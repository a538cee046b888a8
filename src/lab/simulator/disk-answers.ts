import type { MemberMessage } from '../../base/codec/message.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import type { Digest } from '../../base/crypto/digest.ts';
import {
  CatchUpServer,
  type CatchUpServerOptions,
  type RecallEffect,
} from '../../node/engine/catch-up-server.ts';
import { storedOf } from '../../protocol/member/coding.ts';
import type { MemberOptions } from '../../protocol/member/options.ts';
import type { SimulatedDisk } from './disk.ts';

type CatchUpStore = CatchUpServerOptions['store'];

/** Without limits and delays the server never waits, so it has answered a request when `add` returns. */
const UNLIMITED = {
  links: { queuedBytes: () => 0 },
  limiter: {
    isFreeHash: () => true,
    isFreePull: () => true,
    isFreeRange: () => true,
    isNew: () => true,
    isOver: () => false,
    told: () => undefined,
  },
  clock: { nowMs: () => 0 },
  queueMax: Number.POSITIVE_INFINITY,
  onOverflow: () => undefined,
  onBeyond: () => undefined,
  onError: (error: unknown) => {
    throw error;
  },
};

/** Answers the requests of peers that catch up, with the server of a real node on a simulated disk. */
export class DiskAnswers {
  readonly #options: Omit<CatchUpServerOptions, 'peer'>;
  /** One catch-up server for each peer, created on the peer's first request. */
  readonly #servers: (CatchUpServer | undefined)[] = [];
  /** The payloads of the log entries that the current request has read; undefined for an instance that was dropped. */
  readonly #payloads = new Map<Digest, Uint8Array | undefined>();
  readonly #sent: MemberMessage[] = [];

  constructor(
    member: MemberOptions,
    disk: SimulatedDisk,
    runningHash: NonNullable<CatchUpStore['runningHash']>,
  ) {
    const payload = (digest: Digest) =>
      this.#payloads.has(digest) ? this.#payloads.get(digest) : disk.kept(digest);
    const store: CatchUpStore = {
      entry: (sender, instance) => this.#entry(disk, sender, instance),
      said: (sender, instance) => disk.said(sender, instance),
      firstInstance: (sender) => disk.firstInstance(sender),
      payload,
      payloadBytes: (digest) => payload(digest)?.length,
      runningHash,
    };
    const { self } = member;
    const send = (_: NodeId, message: MemberMessage): void => void this.#sent.push(message);
    this.#options = { ...UNLIMITED, self, store, reading: disk, stored: storedOf(member), send };
  }

  answer(request: RecallEffect): readonly MemberMessage[] {
    const peer = request.to;
    this.#servers[peer] ??= new CatchUpServer({ ...this.#options, peer });
    this.#servers[peer].add(request);
    this.#payloads.clear();
    return this.#sent.splice(0);
  }

  #entry(disk: SimulatedDisk, sender: NodeId, instance: number): ReturnType<CatchUpStore['entry']> {
    const kept = disk.entry(sender, instance);
    const delivered = kept?.delivered ?? disk.dropped(sender, instance);
    if (delivered === undefined) return undefined;
    const { digest, firstSeq, count } = delivered;
    this.#payloads.set(digest, kept && (disk.kept(digest) ?? delivered.payload));
    return { digest, echo: kept?.echo, firstSeq, count };
  }
}
