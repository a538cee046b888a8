/** A faulty member that opens the draw of each question as soon as it has enough points, and may lie in that draw. */

import type { GroupParts } from '../../group/parts.ts';
import { decodeRound, encodeRound, type RoundMessage } from '../../protocol/rounds/codec.ts';

/** Returns the message to send instead; undefined to send none. */
export type DrawLie = (message: RoundMessage) => RoundMessage | undefined;

const withhold: DrawLie = (message) => (message.type === 'reveal' ? undefined : message);

/** All but the first would stall a unanimous group. */
export const DRAW_LIES = {
  'reveals early': (message) => message,
  'withholds its points': withhold,
  'sends nothing': () => undefined,
  'confirms nothing': (message) => (message.type === 'deal' ? message : undefined),
  'confirms other deals': (message) =>
    message.type === 'confirm'
      ? { ...message, deals: message.deals.map(([dealer, seq]) => [dealer, seq + 1]) }
      : withhold(message),
  'deals a bad point': (message) =>
    message.type === 'deal'
      ? { ...message, sealed: [message.key, ...message.sealed.slice(1)] }
      : withhold(message),
} satisfies Record<string, DrawLie>;

/** Passes the member's messages in draws through `lie`. It still uses its own points. */
export function lieInDraws({ rounds: { book }, plan }: GroupParts, lie: DrawLie): void {
  const due = book.due.bind(book);
  book.due = (only) =>
    due(only).flatMap((honest) => {
      book.stored(honest);
      const [message, decoded] = [lie(honest.message), decodeRound(honest.bytes, plan.cluster.committee)];
      return message && decoded ? { ...honest, bytes: encodeRound(decoded.topic, message) } : [];
    });
}

/** Joins the draw of a question, and does not wait for its close. */
export function peekAtDraw({ asks, rounds }: GroupParts, topic: string): Promise<Uint8Array> {
  const { book } = asks.runner;
  const [question, isFixed] = [book.idOf(topic), book.isFixed.bind(book)];
  book.isFixed = (id) => id === question || isFixed(id);
  return rounds.drawFor(question, topic);
}
