/** What faulty members of a group do to slow it down. A *victim* is a correct member that they treat worse than the others. */

import type { Prng } from '../../base/prng.ts';

/** What a liar does with a message: `late` sends it after `lateMs`, and `trickled` at `bytesPerSecond`. */
export type Treatment = 'sent' | 'withheld' | 'late' | 'trickled';

/** One plan, which all liars of a run follow. */
export interface Tactic {
  /** What victims get of a liar's own payloads, including its marks. */
  readonly payloads: Treatment;
  /** What victims get of a liar's responses to their requests, and of the shards that it should forward. */
  readonly responses: Treatment;
  /** What victims get of a liar's votes. */
  readonly votes: Treatment;
  /** What a liar states as the length of a payload before it votes for it. Victims take `none` to mean that it is short. */
  readonly lengths: 'true' | 'none' | 'longest';
  /** What victims get of a liar's reports of its progress. With `ahead` it claims to have delivered more of the liars' streams. */
  readonly statuses: 'sent' | 'withheld' | 'ahead';
  /** What a liar does with its own packets, to and from everybody: it holds each back for up to `lateMs`, or loses one in five. */
  readonly packets: 'sent' | 'late' | 'lost';
  /**
   * What everybody gets of a liar's marks. With `stalling` it marks only the rounds that it leads. During a move it then leaves the
   * move out if it can, and sends the mark `lateMs` after the others have begun to wait for it. With `accusing` its first proposal
   * expects an instance that the first player has never sent, and it too marks only the rounds that it leads. With
   * `blocking` each mark names instances that will exist only a little later, so that its own stream waits to be ordered. It
   * then also votes for no other sender, so that the order needs the victims.
   */
  readonly marks: 'sent' | 'withheld' | 'late' | 'false' | 'stalling' | 'accusing' | 'blocking';
  /** Before each move, liars send up to this many messages, each in a round of its own, until it is their turn to lead. */
  readonly steeringMax: number;
  /**
   * Above 0, all liars send victims a *decoy* at `bytesPerSecond`: a frame with this many bytes that looks like the payload
   * which the victim lacks.
   */
  readonly decoyBytes: number;
  readonly lateMs: number;
  readonly bytesPerSecond: number;
  /** How many victims a liar has at a time. With more than f, its payloads are not delivered. */
  readonly victims: 'one' | 'f' | 'all-but-one' | 'all';
  /** Whether all liars have the same victims. */
  readonly sharesVictims: boolean;
  /** When liars turn to the next victims: before each move, never, or after this many milliseconds. */
  readonly rotation: 'each-move' | 'never' | number;
  /** Which liars broadcast a byte before each move, and when they turn to the next victims. */
  readonly senders: 'none' | 'one' | 'all';
  /** How many bytes each of them broadcasts then, each in an instance of its own. */
  readonly burst: number;
  /** How long before a move they do that. If it is negative, they do it that long after the move has begun. */
  readonly leadMs: number;
  /** If given, they also broadcast all the time, at this interval. */
  readonly dripMs?: number;
  /** Whether liars end their links to victims before each move, which then need a new handshake. */
  readonly dropsLinks: boolean;
  /** Whether liars take part in draws and questions. */
  readonly draws: boolean;
}

/** Follows the protocol. */
export const HONEST: Tactic = {
  payloads: 'sent',
  responses: 'sent',
  votes: 'sent',
  lengths: 'true',
  statuses: 'sent',
  packets: 'sent',
  marks: 'sent',
  steeringMax: 0,
  decoyBytes: 0,
  lateMs: 0,
  bytesPerSecond: 1,
  victims: 'one',
  sharesVictims: true,
  rotation: 'never',
  senders: 'none',
  burst: 1,
  leadMs: 0,
  dropsLinks: false,
  draws: true,
};

/** The others name the byte in their marks, so the victim needs it. Without the liars' marks, the order needs the victim's. */
const WITHHOLDING: Tactic = {
  ...HONEST,
  payloads: 'withheld',
  responses: 'withheld',
  lengths: 'longest',
  marks: 'withheld',
  senders: 'all',
  leadMs: 30,
};

/** The tactics with names. `drawTactic` mixes their parts. */
export const TACTICS = {
  /** Keeps a decoy unfinished at one victim after the other, for as long as a payload may take on a narrow line. */
  trickle: { ...WITHHOLDING, decoyBytes: 600, rotation: 20_000, senders: 'one' },
  /** Keeps a byte from one victim at every move, votes for it, and ignores the victim's requests. */
  withhold: WITHHOLDING,
  /** Sends everything, but just before the deadline of a round, and long payloads at 19 seconds for each MiB. */
  'almost-fast': {
    ...WITHHOLDING,
    payloads: 'trickled',
    responses: 'late',
    marks: 'late',
    lateMs: 90,
    bytesPerSecond: 55_000,
    lengths: 'true',
    victims: 'f',
  },
  /** Each liar has victims of its own, and new ones at every move, so that no bound for one link or member applies. */
  rotate: { ...WITHHOLDING, decoyBytes: 8_000, victims: 'f', sharesVictims: false, rotation: 'each-move' },
  /** Uses up rounds until the liars lead, and then proposes just before the deadline. */
  lead: { ...HONEST, votes: 'withheld', victims: 'all', marks: 'stalling', steeringMax: 10, lateMs: 70 },
  /** Keeps a victim slightly behind in a stream whose messages are ordered late, so that it catches up before each question. */
  block: {
    ...HONEST,
    payloads: 'late',
    responses: 'withheld',
    votes: 'withheld',
    statuses: 'ahead',
    marks: 'blocking',
    lateMs: 95,
    senders: 'one',
    dripMs: 20,
    draws: false,
  },
} satisfies Record<string, Tactic>;

/** Draws a mixture. The times lie around the deadline of a round, and around the waits for a response. */
export function drawTactic(prng: Prng): Tactic {
  const treatment = (): Treatment => prng.pick(['sent', 'withheld', 'withheld', 'late', 'trickled'] as const);
  return {
    payloads: treatment(),
    responses: treatment(),
    votes: prng.chance(1, 2) ? 'sent' : treatment(),
    lengths: prng.pick(['true', 'none', 'longest'] as const),
    statuses: prng.pick(['sent', 'sent', 'withheld', 'ahead'] as const),
    packets: prng.chance(3, 4) ? 'sent' : prng.pick(['late', 'lost'] as const),
    marks: prng.pick(['sent', 'withheld', 'withheld', 'late', 'false', 'stalling'] as const),
    decoyBytes: prng.pick([0, 0, 600, 8_000, 60_000]),
    lateMs: 10 + prng.below(prng.pick([60, 150, 600])),
    bytesPerSecond: prng.pick([1, 200, 3_000, 30_000, 55_000]),
    victims: prng.pick(['one', 'f', 'f', 'all-but-one', 'all'] as const),
    sharesVictims: prng.chance(1, 2),
    rotation: prng.pick(['each-move', 'each-move', 'never', 60, 400, 2_500, 20_000] as const),
    senders: prng.pick(['none', 'one', 'all', 'all'] as const),
    burst: prng.pick([1, 1, 1, 4]),
    leadMs: prng.below(prng.pick([1, 60, 200])),
    dropsLinks: prng.chance(1, 8),
    draws: prng.chance(3, 4),
    steeringMax: prng.chance(1, 5) ? 10 : 0,
  };
}
