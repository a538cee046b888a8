// Reads one key: from one member with a proof, or from more than f members if its absence cannot be proven.
import type { ProofCrypto } from '../../base/crypto/ed25519.ts';
import type { Signal } from '../../base/signal.ts';
import type { Key } from '../../proof/trie/key.ts';
import { verifyValueWith } from '../../proof/trie/proven-value.ts';
import { type VerifiedSeal, verifySealWith } from '../../proof/verify-outcome.ts';
import { ClientError } from './errors.ts';
import type { Members } from './members.ts';
import type { Settings } from './options.ts';
import type { Recency } from './recency.ts';
import { claimed, type Source } from './source.ts';
import { ANY_EPOCH, type Trust } from './trust.ts';
import type { ReadValue } from './types.ts';

interface Parts {
  readonly settings: Settings;
  readonly members: Members;
  readonly trust: Trust;
  readonly recency: Recency;
}

/** One member's answer, with the seal that it refers to, which is verified and recent. */
interface Answer {
  readonly seal: VerifiedSeal;
  readonly read: Omit<ReadValue, 'member'>;
}

/** Returns the value of a key, and the seal that later reads must include. @throws ClientError */
export async function readValue(
  { settings: { machine }, members, trust, recency }: Parts,
  key: Key,
  signal: Signal | undefined,
): Promise<{ readonly read: ReadValue; readonly seal: VerifiedSeal }> {
  const least = recency.index;
  const epochs = await trust.current(signal);
  await recency.latest(signal);
  // `unproven` permits an absence without a proof, which a member states only if the proof would show a hidden key.
  const query = { key: JSON.stringify(key), index: least, unproven: 'true' };
  const attempt = async (source: Source): Promise<Answer> => {
    const answer = await source.proven(`/v1/machines/${machine}/proof`, query);
    const [value, proof] = [claimed(answer['value']), answer['proof'] as string];
    const isUnproven = value === undefined && proof === '';
    // The proof is checked against the requested key, not against a key in the answer.
    const check = (crypto: ProofCrypto): VerifiedSeal =>
      isUnproven
        ? verifySealWith(crypto, answer.receipt, { epochs, machine, ...ANY_EPOCH })
        : verifyValueWith(
            crypto,
            { key, value, proof, receipt: answer.receipt },
            { epochs, machine, ...ANY_EPOCH },
          );
    const seal = await trust.verify(source, check, ({ epoch }) => epoch);
    recency.requireRecent(seal, least);
    const { index, now, epoch, signers } = seal;
    const receipt = trust.cleanReceipt(answer.receipt, epoch);
    const read = { machine, key, value, index, now, epoch, signers, proof, receipt };
    return { seal, read: isUnproven ? { ...read, unproven: true } : read };
  };
  const question = { what: 'the value', signal, isMachineKnown: true };
  const first = await members.ask({ ...question, attempt });
  if (first.value.read.unproven !== true)
    return { ...first.value, read: { ...first.value.read, member: first.member } };

  const stated: Answer[] = [];
  const provenOnly = async (source: Source): Promise<Answer | undefined> => {
    const answer = await attempt(source);
    if (answer.read.unproven !== true) return answer;
    stated.push(answer);
    return undefined;
  };
  const needed = (): number => Math.min(members.f + 1, members.count);
  const found = await members.search({ ...question, attempt: provenOnly }, needed);
  if (found !== undefined) return { ...found.value, read: { ...found.value.read, member: found.member } };
  if (stated.length <= members.f)
    throw new ClientError(
      'ERR_UNVERIFIED',
      'the key is said to have no value, but a proof of that would disclose a hidden key',
      {
        hint: `give the option urls at least ${members.f + 1} members, whose matching responses are sufficient`,
      },
    );
  // At least one of these answers is from a correct member, but it is unknown which. So report the absence as of the
  // oldest of their states, and require later reads to include the newest.
  const byAge = stated.sort((a, b) => a.seal.index - b.seal.index);
  const [oldest, newest] = [byAge[0] as Answer, byAge.at(-1) as Answer];
  return { read: { ...oldest.read, member: first.member }, seal: newest.seal };
}
