/** What stands behind the secrets that the rules hold, and the point of each value. */

import { assert } from '../../base/assert.ts';
import { usage } from '../../screens/game/checks.ts';
import { type Box, faceUp } from '../crypto/box.ts';
import type { Point } from '../crypto/curve.ts';
import { pointNamed } from '../crypto/hash.ts';
import { adviceOn, shown } from './checks.ts';
import type { Plain, Secret } from './types.ts';

export interface Card {
  readonly box: Box;
  /** The values that it can have, as everybody knows. */
  readonly values: ReadonlySet<Plain>;
  /** Its value, once this member knows it. */
  seen: Plain | undefined;
}

/** The secrets of all games, so that one of another game is recognized. */
const everySecret = new WeakSet<object>();

export const isSecret = (item: unknown): item is Secret => everySecret.has(item as object);

export const valuesOf = (cards: readonly Card[]): Set<Plain> =>
  new Set([...new Set(cards.map(({ values }) => values))].flatMap((values) => [...values]));

function toJSON(): never {
  throw usage(
    'a secret cannot become JSON',
    'pass `secret.peek()` to the view, and keep both out of moves, scenes, comparisons and results',
  );
}

export class Cards {
  readonly #behind = new Map<unknown, { readonly card: Card; readonly number: number }>();
  readonly #faces = new Map<Plain, Point>();
  #isInRule = false;

  /** The point that stands for a value. */
  faceOf(value: Plain): Point {
    const name = `value ${typeof value === 'string' ? JSON.stringify(value) : value}`;
    const face = this.#faces.get(value) ?? pointNamed(name);
    this.#faces.set(value, face);
    return face;
  }

  /** A card whose value everybody knows. */
  open(value: Plain): Card {
    return { box: faceUp(this.faceOf(value)), values: new Set([value]), seen: value };
  }

  /** Compares with all values, so that the time does not tell the result. */
  valueAt(M: Point, values: ReadonlySet<Plain>): Plain {
    const [value] = [...values].filter((one) => this.faceOf(one).equals(M));
    assert(value !== undefined, 'an opened secret has none of its values');
    return value;
  }

  /** Runs a rule. If it depended on what this page has seen, so would the page's messages, which all can read. */
  withoutPeeking<Result>(run: () => Result): Result {
    this.#isInRule = true;
    try {
      return run();
    } finally {
      this.#isInRule = false;
    }
  }

  /** What a `peek` returns. @throws QuorumcastError ERR_USAGE */
  peeked<Seen>(seen: Seen): Seen {
    if (!this.#isInRule) return seen;
    throw usage(
      'the rule of revealOnly has called `peek`, which differs between members',
      'pass that secret too: revealOnly([[own, other]], (a, b) => a > b)',
    );
  }

  secretOf(card: Card): Secret {
    const secret = Object.freeze({ peek: () => this.peeked(card.seen), toJSON });
    everySecret.add(secret);
    this.#behind.set(secret, { card, number: this.#behind.size + 1 });
    return secret;
  }

  /** @throws QuorumcastError ERR_USAGE */
  cardOf(call: string, secret: unknown): Card {
    const { card } = this.#behind.get(secret) ?? {};
    if (card !== undefined) return card;
    if (isSecret(secret))
      throw usage(
        `${call} was given a secret of another game`,
        'each game makes its own: keep them inside `play`',
      );
    throw usage(
      `${call} takes secrets, not ${shown(secret)}`,
      adviceOn(secret, 'pass what a call of `secrets` has returned, not a copy of it or its value'),
    );
  }

  /** For the reports of a rehearsal. Secrets are numbered as they are made, which is the same at every member. */
  describe(items: readonly unknown[]): string {
    const nameOf = (item: unknown): string =>
      isSecret(item) ? `#${this.#behind.get(item)?.number}` : JSON.stringify(item);
    return `[${items.map(nameOf).join(', ')}]`;
  }
}
