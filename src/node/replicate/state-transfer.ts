import { onAbort } from '../../base/index.ts';
import type { NodeClock } from '../../runtime/index.ts';
import type { QuorumcastNode } from '../client/api.ts';
import { QuorumcastError } from '../platform/errors.ts';
import { type MachineMessage, messageIn, textOf } from './messages.ts';
import type { SavedState } from './state-file.ts';
import { digestOf } from './state-machine.ts';
import { surroundingsOf } from './surroundings.ts';

/** Progress of a download. */
export interface FetchProgress {
  readonly pieces: number;
  readonly of: number;
}

interface Fetching {
  readonly node: QuorumcastNode;
  readonly machine: string;
  readonly signal: AbortSignal;
  readonly onProgress: ((progress: FetchProgress) => void) | undefined;
  /** For tests. Default `SLOW_MS`. */
  readonly slowMs?: number;
}

/** Without a further piece for this long, another member is asked. */
const PATIENCE_MS = 10_000;
/** After this time another one is asked in addition, even if pieces still arrive; the next one after twice the time. */
const SLOW_MS = 60_000;
const DOUBLINGS_MAX = 8;

/** The member that sends its state to `to` in this attempt, of all members. */
export function giverOf(names: readonly string[], to: string, attempt: number): string | undefined {
  const able = names.filter((name) => name !== to).sort();
  return able[attempt % able.length];
}

/**
 * Fetches the state from the other members, for one that has none. The request is a message of the total order, and the
 * state right after it is equal at all members. f+1 members send its digest, one sends the state in pieces. Everything comes
 * in the order itself, so nothing else has to be trusted or kept.
 */
export async function fetchState(fetching: Fetching): Promise<SavedState> {
  const { node, machine, slowMs = SLOW_MS } = fetching;
  const { clock, newId } = surroundingsOf(node);
  const done = new AbortController();
  const signal = AbortSignal.any([fetching.signal, done.signal]);
  let found: SavedState | undefined;
  let arriving: IncomingState | undefined;
  try {
    for (let attempt = 0; ; attempt += 1) {
      // Commands may depend on the order of keys. If the members differ in it, sorted keys are all that they can vouch for.
      const exact = arriving?.isDisputed !== true;
      const wanted = textOf(machine, { wants: newId(), attempt, exact });
      const sent = await node.broadcast(wanted, { waitFor: 'ordered', signal });
      const { index } = await sent.ordered();
      const names = [...node.peers().map(({ name }) => name), node.name];
      arriving = new IncomingState(index, node.cluster.f, giverOf(names, node.name, attempt));
      const ended = fetchAt({ ...fetching, signal }, index, arriving, clock).then((saved) => {
        found ??= saved;
        if (saved !== undefined) done.abort();
      });
      await Promise.race([ended, within(clock, slowMs * 2 ** Math.min(attempt, DOUBLINGS_MAX), signal)]);
      if (found !== undefined) return found;
      if (signal.aborted || node.state === 'closed')
        throw new QuorumcastError(
          'ERR_CLOSED',
          `"${machine}" was closed before its state had come from the others`,
        );
    }
  } catch (error) {
    // An earlier attempt may have succeeded while the next one began.
    if (found !== undefined) return found;
    throw error;
  } finally {
    done.abort();
  }
}

/** Waits for this time, or until the signal. */
function within(clock: NodeClock, ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) return resolve();
    const end = (): void => {
      cancel();
      forget();
      resolve();
    };
    const cancel = clock.after(ms, end, false);
    const forget = onAbort(signal, end);
  });
}

/** The state right after this message; undefined if the attempt failed. */
async function fetchAt(
  { node, machine, signal, onProgress }: Fetching,
  at: number,
  arriving: IncomingState,
  clock: NodeClock,
): Promise<SavedState | undefined> {
  const ending = new AbortController();
  let cancel = clock.after(PATIENCE_MS, () => ending.abort());
  try {
    for await (const { senderName, payload } of node.ordered({
      from: `o${at}`,
      signal: AbortSignal.any([signal, ending.signal]),
    })) {
      const message = messageIn(machine, payload);
      if (message === undefined || !arriving.take(senderName, message)) continue;
      cancel();
      cancel = clock.after(PATIENCE_MS, () => ending.abort());
      onProgress?.(arriving.progress);
      const saved = arriving.whole();
      if (saved !== undefined) return saved;
    }
    return undefined;
  } finally {
    cancel();
  }
}

/** The received parts of one attempt. */
class IncomingState {
  readonly #at: number;
  readonly #f: number;
  readonly #giver: string | undefined;
  /** By member: the reported digest. */
  readonly #digests = new Map<string, string>();
  readonly #pieces: string[] = [];
  progress: FetchProgress = { pieces: 0, of: 0 };

  constructor(at: number, f: number, giver: string | undefined) {
    this.#at = at;
    this.#f = f;
    this.#giver = giver;
  }

  /** Handles a message. Returns whether it belongs to this attempt. */
  take(senderName: string, message: MachineMessage): boolean {
    if ('digest' in message && message.at === this.#at) {
      const isFirst = !this.#digests.has(senderName);
      if (isFirst) this.#digests.set(senderName, message.digest);
      return isFirst;
    }
    if (!('piece' in message) || message.of !== this.#at || senderName !== this.#giver) return false;
    // Messages of one member arrive in order.
    if (message.piece !== this.#pieces.length) return false;
    this.#pieces.push(message.text);
    this.progress = { pieces: this.#pieces.length, of: message.pieces };
    return true;
  }

  /** Whether enough members have answered, but too few alike. */
  get isDisputed(): boolean {
    return this.#digests.size > this.#f && this.#agreed().length === 0;
  }

  /** The digests that f+1 members reported. Earlier versions always sort keys, so there may be two. */
  #agreed(): readonly string[] {
    const said = [...this.#digests.values()];
    return said.filter((digest) => said.filter((other) => other === digest).length > this.#f);
  }

  /** The state, once its digest equals that of f+1 members, of which one is correct. */
  whole(): SavedState | undefined {
    const agreed = this.#agreed();
    if (agreed.length === 0 || this.#pieces.length !== this.progress.of) return undefined;
    const text = this.#pieces.join('');
    return agreed.includes(digestOf(text)) ? { index: this.#at, ...JSON.parse(text) } : undefined;
  }
}
