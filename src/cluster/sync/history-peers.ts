import { FRAME_HEADER_BYTES, WIRE_VERSION_CHANNELS } from '../../base/codec/frame.ts';
import type { Logger } from '../../host/options/api.ts';
import type { Channel, Channels } from '../../node/channels.ts';
import type { NodeClock } from '../../node/clock.ts';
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

/**
 * Carries history requests and answers over a channel, so that a running member can send requests too. Callers choose a
 * peer from `free`, `ask` it, verify the answer, and `blame` the peer if it is wrong.
 */
export class HistoryPeers {
  readonly #options: HistoryPeersOptions;
  #channel: Channel | undefined;
  readonly #client: HistoryClient<string>;
  readonly #distrustedUntilMs = new Map<string, number>();
  /** By peer: the time that its last answer took. */
  readonly #tookMs = new Map<string, number>();

  constructor(options: HistoryPeersOptions) {
    this.#options = options;
    this.#client = new HistoryClient((peer, frame) => this.#send(peer, frame), { clock: options.clock });
  }

  /** Opens the channel, unless it is open. No peer is asked or answered before. */
  open(): void {
    const { channels, server, onLinked } = this.#options;
    this.#channel ??= channels.open('history', {
      linked: (peer) => {
        this.#client.linkUp(peer, WIRE_VERSION_CHANNELS);
        onLinked(peer);
      },
      receive: (name, body) => {
        if (isAnswer(body)) {
          if (this.#client.take(name, body)) this.#channel?.expect(name, body.length);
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

  get #connected(): readonly string[] {
    return this.#channel?.peers() ?? [];
  }

  /**
   * The peers that can be asked now. The fastest come first, so that a slow peer delays one answer and not all of them.
   */
  get free(): readonly string[] {
    const nowMs = this.#options.clock.nowMs();
    return this.#connected
      .filter((peer) => this.#client.isFree(peer) && nowMs >= (this.#distrustedUntilMs.get(peer) ?? 0))
      .sort((a, b) => (this.#tookMs.get(a) ?? 0) - (this.#tookMs.get(b) ?? 0));
  }

  /** Asks about the epoch with this digest, in hexadecimal. Never rejects. */
  async ask(
    peer: string,
    epoch: string,
    request: HistoryRequest,
    bytesMax: number,
  ): Promise<Exclude<Answered, 'wrong'>> {
    const { clock } = this.#options;
    if (!this.#connected.includes(peer)) return 'silent';
    const askedMs = clock.nowMs();
    // Until it has answered, the peer counts as slow.
    this.#tookMs.set(peer, PATIENCE_MS);
    const answered = await this.#client.ask(peer, epoch, request, { bytesMax });
    if (answered !== 'silent') this.#tookMs.set(peer, clock.nowMs() - askedMs);
    if (answered !== 'wrong') return answered;
    this.blame(peer, 'a malformed answer');
    return 'silent';
  }

  /** Logs that a peer has sent wrong data, and stops asking it for `DISTRUST_MS`. */
  blame(peer: string, sent: string): void {
    const { clock, logger } = this.#options;
    this.#distrustedUntilMs.set(peer, clock.nowMs() + DISTRUST_MS);
    logger?.warn('history.wrong', { peer, sent });
  }

  /** Ends all open questions. */
  close(): void {
    this.#channel?.close();
    this.#client.close();
  }
}
