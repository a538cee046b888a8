// What the members do together with encrypted decks. It opens whatever it is given, so applications use `cards.ts` instead.
import type { JoinedGroup } from 'quorumcast/group';
import { type Cache, onceWith } from './cache.ts';
import { encode, hash, VERSION, WORD_BYTES } from './crypto/curve.ts';
import { type Compute, computeHere } from './jobs.ts';
import { storedSecret } from './secret.ts';
import { runStep } from './steps.ts';

export interface CardsOptions {
  /** Without one, a reload repeats all proofs. */
  readonly cache?: Cache;
  /** Where proofs run. Default: on this thread. A page passes `computeInWorker()`. */
  readonly compute?: Compute;
  /** Gets the name of each member when its turn to shuffle begins, and undefined after the last or after a failure. */
  readonly onShuffle?: (member: string | undefined) => void;
}

export interface Protocol {
  readonly group: JoinedGroup;
  readonly compute: Compute;
  /** The public keys of all members. */
  readonly keys: Uint8Array;
  /** Aborted once a cheat is caught. */
  readonly signal: AbortSignal;
  /** Binds texts to this group and its keys. */
  idOf(...texts: readonly string[]): Uint8Array;
  /** Lets every member shuffle in turn. */
  mix(id: Uint8Array, deck: Uint8Array): Promise<Uint8Array>;
  /** Opens cards to `holder` alone. This and `reveal` must get only cards that `mix` has returned. */
  show(deck: Uint8Array, holder: string): Promise<number[] | undefined>;
  reveal(deck: Uint8Array): Promise<number[]>;
}

/** Resolves once all members have announced their keys. */
export async function startProtocol(group: JoinedGroup, options: CardsOptions): Promise<Protocol> {
  const { cache, compute = computeHere, onShuffle } = options;
  const { members } = group;
  const game = new AbortController();
  const once = onceWith(cache);
  const secret = await storedSecret(group);
  const root = hash(VERSION, group.digest);
  // Never cached: a later group with the same name and members has the same root, but other keys.
  const announcements = await runStep(group, game, {
    kind: 'key',
    id: root,
    senders: members,
    make: (context) => compute('announceKey', context, secret),
    check: (context, message) => compute('checkKey', context, message),
  });
  const keyOf = (member: string): Uint8Array =>
    announcements[members.indexOf(member)].subarray(0, WORD_BYTES);
  const keys = encode(...members.map(keyOf));
  // JSON tells lone surrogates apart, which UTF-8 does not.
  const idOf: Protocol['idOf'] = (...texts) => hash(root, keys, JSON.stringify(texts));

  function shuffleBy(member: string, id: Uint8Array, deck: Uint8Array): Promise<Uint8Array> {
    return once(id, async () => {
      const [message] = await runStep(group, game, {
        kind: 'shuffle',
        id,
        senders: [member],
        make: (context) => compute('shuffle', context, keys, deck),
        check: (context, message) => compute('checkShuffle', context, keys, deck, message),
      });
      return message.subarray(0, deck.length);
    });
  }

  /** Takes the keys of `senders` off the cards, in public. */
  async function unlock(deck: Uint8Array, senders: readonly string[]): Promise<Uint8Array> {
    if (deck.length === 0) return deck;
    const id = hash(idOf('unlock', ...senders), deck);
    return once(id, async () => {
      const messages = await runStep(group, game, {
        kind: 'share',
        id,
        senders,
        make: (context) => compute('giveShares', context, secret, deck),
        check: (context, message, sender) => compute('checkShares', context, keyOf(sender), deck, message),
      });
      return compute('subtractShares', deck, messages);
    });
  }

  return {
    group,
    compute,
    keys,
    signal: game.signal,
    idOf,
    async mix(id, input) {
      if (input.length === 0) return input;
      let deck = input;
      try {
        for (const member of members) {
          onShuffle?.(member);
          deck = await shuffleBy(member, hash(id, member, deck), deck);
        }
      } finally {
        onShuffle?.(undefined);
      }
      return deck;
    },
    async show(deck, holder) {
      const others = members.filter((member) => member !== holder);
      const unlocked = await unlock(deck, others);
      return holder === group.name ? compute('read', unlocked, secret) : undefined;
    },
    reveal: async (deck) => compute('read', await unlock(deck, members), 0n),
  };
}
