import { DIGEST_BYTES, SIGNATURE_BYTES, type Sign } from '../../../base/crypto/digest.ts';
import type { Prng } from '../../../base/prng.ts';
import type { CosigningHook } from '../../../node/cosignings.ts';
import {
  decodeCosigningMessage,
  encodeCosigningMessage,
  type Statement,
} from '../../../node/record/statement.ts';
import { cosign } from '../../../proof/checkpoint.ts';

/** A size far above that of any Merkle log in a run. */
const FAR = 1_000_000;
/** How often a flooding liar repeats a message: more than a member accepts in one second. */
const FLOOD = 70;

/** The ways in which a member lies when it signs the root of a Merkle log. */
export const ROOT_LIES = [
  'false root',
  'two roots',
  'false signature',
  'far size',
  'flood',
  'garbage',
  'silence',
] as const;
export type RootLie = (typeof ROOT_LIES)[number];

/**
 * Creates a liar that signs Merkle roots with a valid key. For each signed root and peer, it chooses between the truth
 * and one of `lies`. All liars sign the same false root, as if they colluded.
 */
export function falseRoots(
  sign: Sign,
  prng: Prng,
  lies: readonly (RootLie | 'truth')[] = ['truth', ...ROOT_LIES],
): CosigningHook {
  return (channel, origin) => ({
    close: () => channel.close(),
    send: (peer, body) => {
      const message = decodeCosigningMessage(body);
      if (typeof message === 'string' || message.statement === undefined) return channel.send(peer, body);
      const { statement } = message;
      const say = (other: Statement): Uint8Array => encodeCosigningMessage({ ...message, statement: other });
      const signed = (size: number, root: Uint8Array): Uint8Array =>
        say({ size, root, cosignature: cosign(sign, { origin, size, root }, 0) });
      const falseRoot = (): Uint8Array =>
        signed(statement.size, new Uint8Array(DIGEST_BYTES).fill(statement.size));
      const bodies: Record<RootLie | 'truth', () => readonly Uint8Array[]> = {
        truth: () => [body],
        'false root': () => [falseRoot()],
        'two roots': () => [body, falseRoot()],
        'false signature': () => [
          say({ ...statement, cosignature: { time: 0, signature: prng.bytes(SIGNATURE_BYTES) } }),
        ],
        'far size': () => [signed(statement.size + FAR, statement.root)],
        flood: () => Array.from({ length: FLOOD }, () => body),
        garbage: () => [body.subarray(0, 1 + prng.below(body.length - 1))],
        silence: () => [],
      };
      return bodies[prng.pick(lies)]().every((one) => channel.send(peer, one));
    },
  });
}
