import { fromBase64, toBase64 } from '../../base/base64.ts';
import { toByteString } from '../../base/bytes.ts';
import { channelFrame } from '../../base/codec/channel-frame.ts';
import type { Prng } from '../../base/prng.ts';
import { MACHINE_PLATFORM } from '../../clusters/host/platform/machine.ts';
import { SEAL_NUMBERS } from '../../clusters/machine/executor/model/messages.ts';
import { MachineMessages } from '../../clusters/machine/executor/outgoing.ts';
import type { CheckedRules } from '../../clusters/machine/executor/rules/check-rules.ts';
import {
  decodePeerMessage,
  encodePeerMessage,
  type PeerMessage,
  type SealOffer,
} from '../../clusters/machine/messaging/peer-messages.ts';
import {
  decodeMessage as decodeTransferMessage,
  encodeMessage as encodeTransferMessage,
} from '../../clusters/machine/transfer/messages.ts';
import type { ClusterNode } from '../../clusters/member/epochs/internals.ts';
import { nativeSha256 } from '../../host/platform/sha256.ts';
import { allowReserved } from '../../node/calls/reserved.ts';
import type { Lie } from './plan.ts';
import { FINGERPRINT, type Payment } from './rules.ts';

export const PEER_TOPIC = 'machine/state';
export const PIECE_TOPIC = 'pieces/state';
const COSIGNING_TOPIC = /^(outcomes|keyless)\//;
/** The number of messages in one burst of a flood. */
const BURST = 24;
/** One year: how far ahead the liar's most extreme false clock report is. */
const FAR_MS = 31_536_000_000;

type Control = Parameters<MachineMessages['binary']['encode']>[0];

export interface LiarOptions {
  readonly lies: readonly Lie[];
  /** Whether the liar withholds everything that would show that it has the correct state. */
  readonly hides: boolean;
  readonly prng: Prng;
  /** The ledger's rules, including all versions, with which the liar encodes its messages. */
  readonly rules: CheckedRules;
  /** Sends a frame directly, bypassing the liar's own node. */
  readonly inject: (frame: Uint8Array, to: string) => void;
  readonly onLie: (lie: Lie | 'hidden state') => void;
}

/**
 * A Byzantine member with valid keys that attacks the others' state machine. It runs a correct replica, so that its
 * lies are plausible. Each lie about a seal or a root is derived from the true value alone, so all liars tell the same
 * lie.
 */
export class MachineLiar {
  readonly #options: LiarOptions;
  readonly #messages: MachineMessages;
  /** By topic: the last honest message, which the liar corrupts to make plausible garbage. */
  readonly #last = new Map<string, Uint8Array>();
  /** The indexes of the latest ordered proposals to restart the state machine, for which the liar casts votes. */
  #notes: readonly number[] = [];
  /** The total size of the payloads that the liar has broadcast. */
  broadcastBytes = 0;
  #isBroadcasting = false;

  constructor(options: LiarOptions) {
    this.#options = options;
    this.#messages = new MachineMessages(options.rules, MACHINE_PLATFORM);
  }

  /** Returns the message to send instead of a truthful one; undefined to send nothing. */
  bend(topic: string, body: Uint8Array): Uint8Array | undefined {
    if (body.length === 0) return body;
    this.#last.set(topic, body);
    if (topic === PIECE_TOPIC) return this.#bendPiece(body);
    const message = topic === PEER_TOPIC ? decodePeerMessage(body) : undefined;
    if (message === undefined) return this.#options.hides && COSIGNING_TOPIC.test(topic) ? undefined : body;
    const bent = this.#answer(message);
    return bent && encodePeerMessage(bent);
  }

  /**
   * Offers seals unasked, because a member that fetches a state first asks the peer whose offer
   * arrived first.
   */
  offer(offers: readonly SealOffer[], to: string): void {
    const bent = offers.length === 0 ? undefined : this.#answer({ kind: 'offers', offers });
    if (bent === undefined) return;
    const body = encodePeerMessage(bent);
    this.#options.inject(channelFrame({ topic: PEER_TOPIC, body }, nativeSha256), to);
  }

  /** Handles an ordered message. */
  hear(payload: Uint8Array, index: number): void {
    if (this.#messages.noteIn(payload)?.includes('propose')) this.#notes = [...this.#notes.slice(-7), index];
  }

  /** Sends one round of unsolicited messages. */
  act(node: ClusterNode, nowMs: number): void {
    this.#flood(node);
    if (this.#isBroadcasting) return;
    const payloads = this.#broadcasts(node, nowMs);
    if (payloads.length === 0) return;
    this.#isBroadcasting = true;
    for (const { length } of payloads) this.broadcastBytes += length;
    const done = (): void => {
      this.#isBroadcasting = false;
    };
    node.broadcastMany(payloads).then(done, done);
  }

  /** Decides whether to tell this lie now. The liar sometimes tells the truth, so that peers keep asking it. */
  #tells(lie: Lie): boolean {
    const { lies, prng, onLie } = this.#options;
    const tells = lies.includes(lie) && prng.chance(2, 3);
    if (tells) onLie(lie);
    return tells;
  }

  #bendPiece(body: Uint8Array): Uint8Array | undefined {
    const { prng } = this.#options;
    const message = decodeTransferMessage(body);
    if (typeof message === 'string' || message.kind !== 'part') return body;
    if (this.#tells('false piece')) {
      // The last byte of a list of entries belongs to a value, so the piece stays well-formed.
      return body.with(prng.pick([-1, -1, -1 - prng.below(message.bytes.length)]), 0x37);
    }
    if (!this.#tells('no piece')) return body;
    return prng.chance(1, 2) ? encodeTransferMessage({ kind: 'gone', id: message.id }) : undefined;
  }

  /**
   * Returns the response to send instead of an honest one. A liar that hides its true state still offers false ones.
   */
  #answer(message: PeerMessage): PeerMessage | undefined {
    const { hides, onLie } = this.#options;
    const bent = this.#bendAnswer(message);
    if (!hides || bent !== message) return bent;
    if (message.kind === 'hello') return { ...message, base: undefined, isNew: true };
    if (message.kind !== 'offers' && message.kind !== 'proven') return message;
    onLie('hidden state');
    return undefined;
  }

  #bendAnswer(message: PeerMessage): PeerMessage {
    const { prng } = this.#options;
    if (message.kind === 'hello' && this.#tells('false base'))
      return { ...message, base: prng.chance(1, 4) ? undefined : prng.pick([0, 1, (message.base ?? 0) + 1]) };
    if (message.kind === 'roots' && this.#tells('false outcomes'))
      return { ...message, roots: message.roots.map(([size, root]) => [size, flipped(root)]) };
    if (message.kind === 'proven' && this.#tells('false seal'))
      return { ...message, offer: falseSeal(message.offer) };
    if (message.kind !== 'offers') return message;
    if (this.#tells('false seal')) return { ...message, offers: message.offers.map(falseSeal) };
    if (!this.#tells('false edge')) return message;
    return { ...message, offers: message.offers.map((offer) => ({ ...offer, edge: flipped(offer.edge) })) };
  }

  #flood(node: ClusterNode): void {
    const { prng, inject } = this.#options;
    const peers = node.peers().map(({ name }) => name);
    const { seal, outcomes } = node.status().machines?.[0] ?? {};
    const send = (to: string, topic: string, body: () => Uint8Array): void => {
      for (let count = 0; count < BURST; count += 1)
        inject(channelFrame({ topic, body: body() }, nativeSha256), to);
    };
    if (this.#tells('flood of questions')) {
      const { base = 0, size = 0 } = outcomes ?? {};
      const sizes = Array.from({ length: 16 }, () => prng.below(size + 2));
      const questions: PeerMessage[] = [
        { kind: 'want', fresh: true },
        { kind: 'probe', id: prng.below(8), base, sizes },
        { kind: 'hello', runtime: '0', base, asks: true },
      ];
      for (const peer of peers) send(peer, PEER_TOPIC, () => encodePeerMessage(prng.pick(questions)));
    }
    if (seal !== undefined && this.#tells('flood of requests for pieces')) {
      const root = toByteString(Buffer.from(seal.root, 'hex'));
      const paths = ['', '0', '01', '1', '7f.'];
      send(peers[0] ?? '', PIECE_TOPIC, () =>
        encodeTransferMessage({ kind: 'ask', root, path: prng.pick(paths) }),
      );
    }
    if (this.#tells('garbage'))
      for (const [topic, body] of this.#last)
        send(prng.pick(peers), topic, () => this.#garbled(body.subarray(0, 2_048)));
  }

  #garbled(bytes: Uint8Array): Uint8Array {
    const { prng } = this.#options;
    const at = prng.below(bytes.length);
    return prng.pick([
      bytes.subarray(0, at),
      bytes.with(at, prng.below(256)),
      bytes.with(at, 0x30 + prng.below(10)),
      prng.bytes(1 + at),
    ]);
  }

  #broadcasts(node: ClusterNode, nowMs: number): Uint8Array[] {
    const { prng } = this.#options;
    const { binary, json } = this.#messages;
    const version = node.status().machines?.[0]?.version ?? 1;
    const say = (control: Control): Uint8Array => ((version === 1 && json) || binary).encode(control);
    const payloads: Uint8Array[] = [];
    if (this.#tells('false clock'))
      payloads.push(say({ kind: 'tick', ms: prng.pick([0, 1, nowMs + 5_000, nowMs + FAR_MS]) }));
    if (this.#tells('false ready')) {
      const fingerprint = MACHINE_PLATFORM.hexDigest(prng.pick([FINGERPRINT, FINGERPRINT, ''])).slice(0, 32);
      const ready = { version: prng.pick([0, 2, 2, 2, 3]), fingerprint, force: prng.chance(1, 2) };
      payloads.push(say({ kind: 'ready', ...ready }));
    }
    if (this.#tells('vote to begin anew')) {
      const votes = this.#notes.map((vote) => ({ vote }));
      const notes = [{ support: this.#notes }, ...votes, { propose: prng.pick(['anew', 'anew', 'carry']) }];
      for (const note of notes.filter(() => prng.chance(1, 2)))
        payloads.push(say({ kind: 'note', text: JSON.stringify(note) }));
    }
    if (this.#tells('flood of asks'))
      for (let seal = 0; seal < SEAL_NUMBERS; seal += 1) payloads.push(say({ kind: 'ask', seal }));
    if (this.#tells('flood of commands')) {
      const payment = (at: number): Payment => ({ to: 'p0', id: `${at}`, amount: 1 + at, memo: '' });
      payloads.push(
        ...this.#commands(
          Array.from({ length: BURST / 2 }, (_, at) => payment(at)),
          version,
        ),
      );
    }
    if (this.#tells('malformed command')) {
      const amounts = ['30', -5, 0.5, 1e300, null].map((amount) => ({ to: 'p0', id: 'odd', amount }));
      const odd = [...amounts, { to: '__proto__', id: 'odd', amount: 1 }, null, [[[]]]];
      for (const payload of this.#commands([odd[prng.below(odd.length)]], prng.pick([1, version])))
        payloads.push(payload, allowReserved(this.#garbled(payload)));
    }
    return payloads.filter(({ length }) => length > 0);
  }

  /** Packs commands into payloads. Most get a new idempotency key, and some reuse a key that correct members use. */
  #commands(commands: readonly unknown[], version: number): Uint8Array[] {
    const { prng } = this.#options;
    const key = (): string => prng.pick([`payment-${prng.below(8)}`, `${prng.uint32()}`, `${prng.uint32()}`]);
    const left = commands.map((command) => this.#messages.prepare(command, key(), version, () => undefined));
    const payloads = [];
    while (left.length > 0) {
      const { payload, count } = this.#messages.pack(left, '0'.repeat(32), 32_768);
      payloads.push(payload);
      left.splice(0, count);
    }
    return payloads;
  }
}

/**
 * Falsifies an offered seal. Most variants keep the true root, so that the liar can serve the state
 * that it offers.
 */
function falseSeal(offer: SealOffer): SealOffer {
  const { index, root, now, base } = offer;
  const changes = [{ index: index + 3 }, { now: now + 1 }, { base: base + 1 }, { root: flipped(root) }];
  return { ...offer, index: index + 1, ...changes[index % changes.length] };
}

function flipped(base64: string): string {
  return toBase64((fromBase64(base64) ?? new Uint8Array(0)).map((byte) => byte ^ 1));
}
