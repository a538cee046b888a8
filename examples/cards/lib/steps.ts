// A step is one `gather`, in which some members send a message with a proof, and all check them.
import { equalBytes } from '@noble/curves/utils.js';
import { bytesToHex } from '@noble/hashes/utils.js';
import type { JoinedGroup } from 'quorumcast/group';
import { hash, VERSION } from './crypto/curve.ts';

type Kind = 'key' | 'shuffle' | 'share';

/** The member `cheat` has sent an invalid message. All open and later calls on the cards fail with this error. */
export class CheatError extends Error {
  override readonly name = 'CheatError';
  readonly cheat: string;
  readonly kind: Kind;

  constructor(cheat: string, kind: Kind) {
    super(`${cheat} has sent an invalid ${kind}`);
    this.cheat = cheat;
    this.kind = kind;
  }
}

interface Step {
  readonly kind: Kind;
  /** A hash of all that the step depends on. A proof's `context` adds its sender. */
  readonly id: Uint8Array;
  /** The other members must send an empty message. */
  readonly senders: readonly string[];
  make(context: Uint8Array): Promise<Uint8Array>;
  check(context: Uint8Array, message: Uint8Array, sender: string): Promise<boolean>;
}

export const topicOf = (kind: string, id: Uint8Array): string =>
  `${VERSION} ${kind} ${bytesToHex(id.subarray(0, 32))}`;

/** Resolves to the senders' messages, in the order of the members. The first invalid one aborts `game` with a `CheatError`. */
export async function runStep(group: JoinedGroup, game: AbortController, step: Step): Promise<Uint8Array[]> {
  const { kind, id, senders } = step;
  const { signal } = game;
  const own = senders.includes(group.name) ? await step.make(hash(id, group.name)) : new Uint8Array(0);
  signal.throwIfAborted();
  const { contributions } = await group.gather(topicOf(kind, id), own, { signal });

  async function isValid(sender: string, message: Uint8Array): Promise<boolean> {
    if (!senders.includes(sender)) return message.length === 0;
    // After a reload the message that counts may be an earlier one than `own`.
    if (sender === group.name && equalBytes(message, own)) return true;
    return step.check(hash(id, sender), message, sender);
  }

  const messages: Uint8Array[] = [];
  for (const member of group.members) {
    const contribution = contributions.find(({ senderName }) => senderName === member);
    if (contribution === undefined) throw new Error(`a round has ended without ${member}`);
    if (!(await isValid(member, contribution.payload))) game.abort(new CheatError(member, kind));
    signal.throwIfAborted();
    if (senders.includes(member)) messages.push(contribution.payload);
  }
  return messages;
}
