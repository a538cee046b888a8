import { NAME_PATTERN } from '../base/name.ts';
import { decodeUtf8, encodeUtf8 } from '../base/utf8.ts';
import type { Channel, Channels } from './channels.ts';

const FORMAT = 1;
/**
 * The maximum number of machine names in each list, so that all fit into one message. A member with more
 * sends no update.
 */
const NAMES_MAX = 512;

/** The names of the state machines that one member has. */
export interface Holdings {
  /** The machines that are currently applying ordered commands at that member. */
  readonly running: readonly string[];
  /** The machines for which the member has, or once had, a state that may have been in use. */
  readonly kept: readonly string[];
  /** The machines for which the member still needs something from its peers. Absent if there are none. */
  readonly fetching?: readonly string[];
}

/**
 * Tells the peers which state machines this member has, and remembers what they say of theirs. Every member of an ordered cluster
 * does so, also one that runs no machine: it can then confirm that it has no state of a new one. The message is in
 * src/clusters/machine/replica/README.md. The node calls `update` whenever its own holdings may have changed.
 */
export class Inventory {
  /** Returns the names of the state machines that this member has; undefined while it has no total order. */
  readonly own: () => Holdings | undefined;
  readonly #channel: Channel;
  readonly #heard = new Map<string, Holdings>();
  /** Unlike `#heard`, it outlasts a new link. */
  readonly #lastHeard = new Map<string, Holdings>();
  #sent = '';

  constructor(channels: Channels, own: () => Holdings | undefined) {
    this.own = own;
    this.#channel = channels.open('machines', {
      linked: (peer) => {
        this.#heard.delete(peer);
        this.update([peer]);
      },
      receive: (from, body) => {
        const holdings = decode(body);
        if (holdings === undefined) return;
        this.#heard.set(from, holdings);
        this.#lastHeard.set(from, holdings);
      },
    });
  }

  /** Sends this member's holdings to all peers if they have changed, and otherwise to those that are `newlyLinked`. */
  update(newlyLinked: readonly string[] = []): void {
    const own = this.own();
    if (own === undefined || Object.values(own).some(({ length }) => length > NAMES_MAX)) return;
    const text = JSON.stringify({ format: FORMAT, ...own });
    const isChange = this.#sent !== '' && text !== this.#sent;
    this.#sent = text;
    for (const peer of isChange ? this.#channel.peers() : newlyLinked)
      this.#channel.send(peer, encodeUtf8(text));
  }

  /**
   * The holdings that a peer reported over its current link; undefined if it is disconnected or has not
   * reported.
   */
  of(peer: string): Holdings | undefined {
    return this.#channel.peers().includes(peer) ? this.#heard.get(peer) : undefined;
  }

  /** Like `of`, but also for a peer that has disconnected or reconnected since. */
  lastOf(peer: string): Holdings | undefined {
    return this.#lastHeard.get(peer);
  }
}

/** Returns undefined for a message that is malformed, or of a later format. */
function decode(body: Uint8Array): Holdings | undefined {
  try {
    const { format, running, kept, fetching } = JSON.parse(decodeUtf8(body));
    if (format !== FORMAT || !isNames(running) || !isNames(kept)) return undefined;
    return { running, kept, ...(isNames(fetching) && { fetching }) };
  } catch {
    return undefined;
  }
}

function isNames(value: unknown): value is string[] {
  return Array.isArray(value) && value.length <= NAMES_MAX && value.every(isMachineName);
}

export function isMachineName(value: unknown): value is string {
  return typeof value === 'string' && NAME_PATTERN.test(value);
}
