import { concatBytes, fromHex, toHex } from '../../../base/bytes.ts';
import { ByteReader } from '../../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../../base/codec/byte-writer.ts';
import type { Channel } from '../../../node/channels.ts';
import { pause } from '../../../node/clock.ts';
import { TokenBucket } from '../../../node/engine/token-bucket.ts';
import type { Node } from '../../../node/node.ts';
import { RULES_BYTES_MAX } from '../executor/model/engine-version.ts';
import { rulesDigest } from '../sandbox/rules-file.ts';

const FORMAT = 1;
const KINDS = { ask: 1, piece: 2 } as const;
const DIGEST_BYTES = 32;
/** Every piece except the last has exactly this length, so that a peer cannot prolong a download with short pieces. */
export const PIECE_BYTES = 57_344;
/**
 * The rate limit for each peer's requests. A burst may be four times as large, which covers all pieces of the longest
 * file.
 */
const ASKS_PER_SECOND = 20;
/** A request is ignored while this many bytes are queued on the link to the peer. */
const QUEUED_BYTES_MAX = 4_194_304;
const POLL_MS = 50;
/** A request is repeated after this time, since the peer may have reconnected or got the file meanwhile. */
const REPEAT_MS = 1_000;
/** A download ends once no peer has sent a piece for this long. */
const SILENCE_MS = 5_000;

/** The progress of downloading one rules file from the peers. */
interface Download {
  /** By peer: the pieces that the peer has sent, and when it was last asked. */
  readonly peers: Map<string, { readonly pieces: Uint8Array[]; askedMs: number; isWrong?: true }>;
  /** When the last piece came. */
  heardMs: number;
  file: Uint8Array | undefined;
}

/**
 * Passes rules files between members on the channel `rules`, so that a voter can read and check a proposed file before
 * anything of it enters the order.
 *
 * `download` asks all peers at once, each for its own copy, and takes the first copy that has the digest. So a peer that
 * is silent, slow or wrong delays nothing as long as one correct peer has the file.
 */
export class RulesExchange {
  readonly #node: Node;
  readonly #find: (digest: string) => Promise<Uint8Array | undefined>;
  readonly #channel: Channel;
  readonly #downloads = new Map<string, { readonly download: Download; readonly done: Promise<void> }>();
  readonly #rates = new Map<string, TokenBucket>();

  /** `find` returns this member's copy of a file, and never rejects. */
  constructor(node: Node, find: (digest: string) => Promise<Uint8Array | undefined>) {
    this.#node = node;
    this.#find = find;
    this.#channel = node.channels.open('rules', {
      linked: () => undefined,
      receive: (from, body) => this.#receive(from, body),
    });
  }

  /** Resolves to undefined if no peer gives the file. */
  async download(digest: string): Promise<Uint8Array | undefined> {
    let running = this.#downloads.get(digest);
    if (running === undefined) {
      const download: Download = { peers: new Map(), heardMs: this.#nowMs, file: undefined };
      running = { download, done: this.#run(digest, download).finally(() => this.#downloads.delete(digest)) };
      this.#downloads.set(digest, running);
    }
    await running.done;
    return running.download.file;
  }

  get #nowMs(): number {
    return this.#node.ports.clock.nowMs();
  }

  async #run(digest: string, download: Download): Promise<void> {
    const node = this.#node;
    while (download.file === undefined && node.state !== 'closed') {
      if (this.#nowMs - download.heardMs >= SILENCE_MS) return;
      for (const peer of this.#channel.peers()) {
        const known = download.peers.get(peer);
        if (known === undefined || (!known.isWrong && this.#nowMs - known.askedMs >= REPEAT_MS))
          this.#ask(peer, digest, download);
      }
      await pause(node.ports.clock, POLL_MS);
    }
  }

  #ask(peer: string, digest: string, { peers }: Download): void {
    const { pieces = [] } = peers.get(peer) ?? {};
    peers.set(peer, { pieces, askedMs: this.#nowMs });
    this.#channel.expect(peer, this.#channel.bodyBytesMax);
    this.#channel.send(peer, messageOf('ask', digest, pieces.length).take());
  }

  #receive(from: string, body: Uint8Array): void {
    const reader = new ByteReader(body);
    const [format, kind] = [reader.u8(), reader.u8()];
    const [digest, number] = [toHex(reader.view(DIGEST_BYTES)), reader.u16()];
    const piece = reader.view(reader.remaining);
    if (format !== FORMAT || reader.end() !== undefined) return;
    if (kind === KINDS.ask) void this.#answer(from, digest, number);
    else if (kind === KINDS.piece) this.#receivePiece(from, digest, number, piece);
  }

  async #answer(peer: string, digest: string, number: number): Promise<void> {
    const rate = this.#rates.get(peer) ?? new TokenBucket(ASKS_PER_SECOND);
    this.#rates.set(peer, rate);
    if (rate.isOver(this.#nowMs) || this.#channel.queuedBytes(peer) > QUEUED_BYTES_MAX) return;
    rate.spend(1, this.#nowMs);
    const piece = (await this.#find(digest))?.subarray(number * PIECE_BYTES, (number + 1) * PIECE_BYTES);
    if (piece !== undefined) this.#channel.send(peer, messageOf('piece', digest, number).raw(piece).take());
  }

  #receivePiece(peer: string, digest: string, number: number, piece: Uint8Array): void {
    const download = this.#downloads.get(digest)?.download;
    const known = download?.peers.get(peer);
    if (download === undefined || download.file !== undefined) return;
    if (known === undefined || known.isWrong || number !== known.pieces.length) return;
    const count = known.pieces.push(piece);
    if (piece.length === PIECE_BYTES && count * PIECE_BYTES <= RULES_BYTES_MAX) {
      download.heardMs = this.#nowMs;
      this.#ask(peer, digest, download);
      return;
    }
    const file = concatBytes(...known.pieces.splice(0));
    if (rulesDigest(file, this.#node.ports.platform.sha256) === digest) download.file = file;
    else known.isWrong = true;
  }
}

function messageOf(kind: keyof typeof KINDS, digest: string, number: number): ByteWriter {
  return new ByteWriter()
    .u8(FORMAT)
    .u8(KINDS[kind])
    .raw(fromHex(digest) as Uint8Array)
    .u16(number);
}
