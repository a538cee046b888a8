// A secret ballot: each member encrypts its choice as a card, all shuffle these cards, and all open them.
import { bytesToHex, hexToBytes } from '@noble/hashes/utils.js';
import { ask, type Question } from 'quorumcast/group';
import { encode, hash } from './crypto/curve.ts';
import { CARD_BYTES, VALUE_COUNT } from './crypto/deck.ts';
import type { Protocol } from './protocol.ts';
import { topicOf } from './steps.ts';

export interface BallotOptions<Choice extends string> {
  /** Up to 256 different texts, in the same order at every member. Everybody must vote, so consider one for abstaining. */
  readonly choices: readonly Choice[];
  readonly timeoutMs: number;
  /** As in `ask`, but `own` stays undefined: a vote is not stored in a form that its voter could read. */
  readonly onChange?: (question: Question<Choice>) => void;
}

export interface BallotResult<Choice extends string> {
  /** The members that have cast a vote with a valid proof. */
  readonly voters: string[];
  /** Undefined unless all have voted. No vote is opened then. */
  readonly counts: Map<Choice, number> | undefined;
  /** How many opened votes were none of the choices. Only a liar can cast such a vote. */
  readonly spoilt: number;
}

export function checkBallot(members: readonly string[], choices: readonly string[]): void {
  if (members.length < 3)
    throw new RangeError('a ballot needs three members: between two, the counts show both votes');
  const areTexts = Array.isArray(choices) && choices.every((choice) => typeof choice === 'string');
  if (
    !areTexts ||
    choices.length === 0 ||
    choices.length > VALUE_COUNT ||
    new Set(choices).size < choices.length
  )
    throw new RangeError(`the choices must be 1 to ${VALUE_COUNT} different texts`);
}

export async function holdBallot<Choice extends string>(
  protocol: Protocol,
  topic: string,
  { choices: [...choices], timeoutMs, onChange }: BallotOptions<Choice>,
): Promise<BallotResult<Choice>> {
  const { group, compute, keys, signal } = protocol;
  const id = protocol.idOf('ballot', topic, ...choices);

  async function encrypt(choice: Choice): Promise<string> {
    if (!choices.includes(choice)) throw new RangeError(`${choice} is none of the choices`);
    return bytesToHex(await compute('castVote', hash(id, group.name), keys, choices.indexOf(choice)));
  }
  function show({ answer, ...question }: Question): void {
    const vote = answer && (async (choice: Choice) => answer(await encrypt(choice)));
    onChange?.({ ...question, topic, own: undefined, answer: vote });
  }
  const { answers } = await ask(group, topicOf('ballot', id), { timeoutMs, signal, onChange: show });

  const votes = new Map<string, Uint8Array>();
  for (const [voter, text] of answers) {
    if (typeof text !== 'string' || !/^([0-9a-f]{2})+$/.test(text)) continue;
    const message = hexToBytes(text);
    if (await compute('checkVote', hash(id, voter), keys, message))
      votes.set(voter, message.subarray(0, CARD_BYTES));
  }
  const voters = [...votes.keys()];
  // Fewer votes would give less cover than each voter has counted on.
  if (voters.length < group.members.length) return { voters, counts: undefined, spoilt: 0 };

  const values = await protocol.reveal(await protocol.mix(id, encode(...votes.values())));
  const counts = new Map(
    choices.map((choice, at) => [choice, values.filter((value) => value === at).length]),
  );
  return { voters, counts, spoilt: values.filter((value) => choices[value] === undefined).length };
}
