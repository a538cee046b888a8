import { FRAME_HEADER_BYTES } from '../../../base/codec/frame.ts';
import type { Channel, Channels } from '../../../node/channels.ts';
import { type NodeClock, within } from '../../../node/clock.ts';
import type { Logger } from '../../host/options/api.ts';
import { type Answered, HistoryClient, PATIENCE_MS } from './history-client.ts';
import { type HistoryRequest, isAnswer } from './history-messages.ts';
import type { HistoryServer } from './history-server.ts';

/** A peer that has sent wrong data is not asked for this long. Its disk may be at fault, and be repaired. */
const DISTRUST_MS = 600_000;

/** Options of `HistoryPeers`. */
export interface HistoryPeersOptions {
  readonly channels: Channels;
  readonly clock: NodeClock;
  readonly server: HistoryServer;
  readonly logger: Logger | undefined;
  /** Called when a link to this peer comes up. The peer may now have data that it lacked before. */
  readonly onLinked: (peer: string) => void;
}

/** The `HistoryClient` of a running member. It carries requests and answers in both directions over a channel. */
export class HistoryPeers extends HistoryClient<string> {
  readonly #options: HistoryPeersOptions;
  /** By peer: the time that its last answer took. */
  readonly #tookMs = new Map<string, number>();
  #channel: Channel | undefined;
  /** The callers of `requestEnded`, in the order of their arrival. */
  readonly #waiting = new Set<() => void>();

  constructor(options: HistoryPeersOptions) {
    const { clock, logger } = options;
    const send = (peer: string, frame: Uint8Array): boolean => this.#send(peer, frame);
    super({ clock, logger, send, nameOf: (name) => name, distrustMs: DISTRUST_MS });
    this.#options = options;
  }

  /** Opens the channel for history requests, unless it is open. Until then no requests are sent or answered. */
  open(): void {
    const { channels, server, onLinked } = this.#options;
    this.#channel ??= channels.open('history', {
      linked: (peer) => {
        this.linkUp(peer);
        onLinked(peer);
      },
      receive: (name, body) => {
        if (isAnswer(body)) {
          if (this.receive(name, body)) this.#channel?.expect(name, body.length);
          return;
        }
        const queuedBytes = (): number => this.#channel?.queuedBytes(name) ?? 0;
        server.answer({ name, send: (frame) => this.#send(name, frame), queuedBytes }, body);
      },
    });
  }

  #send(peer: string, frame: Uint8Array): boolean {
    return this.#channel?.send(peer, frame.subarray(FRAME_HEADER_BYTES)) ?? false;
  }

  get connected(): readonly string[] {
    return this.#channel?.peers() ?? [];
  }

  /**
   * The peers that can be asked now. The fastest come first, so that a slow peer delays one answer and not all of them.
   */
  get free(): readonly string[] {
    const tookMs = (peer: string): number => this.#tookMs.get(peer) ?? 0;
    return this.choose(this.connected.toSorted((a, b) => tookMs(a) - tookMs(b)));
  }

  override async ask(peer: string, epoch: string, request: HistoryRequest, limits = {}): Promise<Answered> {
    const { clock } = this.#options;
    // Check the connection here, because a channel does not report that a link has gone down.
    if (!this.connected.includes(peer)) return 'silent';
    const askedMs = clock.nowMs();
    const answered = await super.ask(peer, epoch, request, limits);
    this.#tookMs.set(peer, answered === 'silent' ? PATIENCE_MS : clock.nowMs() - askedMs);
    for (const wake of this.#waiting) wake();
    return answered;
  }

  /** Resolves when any request has ended, so that its peer may be free, or else after `timeoutMs`. */
  async requestEnded(timeoutMs: number): Promise<void> {
    let wake = (): void => undefined;
    const ended = new Promise<void>((resolve) => {
      wake = resolve;
    });
    this.#waiting.add(wake);
    await within(this.#options.clock, ended, timeoutMs, undefined);
    this.#waiting.delete(wake);
  }

  override close(): void {
    this.#channel?.close();
    super.close();
  }
}
