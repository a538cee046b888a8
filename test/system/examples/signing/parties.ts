// Parties of examples/signing. Those with storage run in virtual time. Signers make their own groups, and so run in real time.
import { randomUUID, verify } from 'node:crypto';
import { ed25519_FROST as frost } from '@noble/curves/ed25519.js';
import { onTestFinished } from 'vitest';
import { identifierOf, shareOf } from '../../../../examples/signing/share.ts';
import { createMemoryRelay, generateKey, joinGroup } from '../../../../src/group.ts';
import { GroupWorld } from '../../../../src/lab/virtual/group-world.ts';

export const NAMES = ['anna', 'ben', 'cleo'];
export const MODE = { unanimous: true, quotaBytes: 2 ** 20, payloadBytes: 2 ** 20 };
export const DELAY_MS = 50;

export const bytes = (text: string) => new TextEncoder().encode(text);
export const byName = (valueFor, names = NAMES) =>
  Object.fromEntries(names.map((name) => [name, valueFor(name)]));
/** Resolves to the value or the error. */
export const outcomeOf = (work: Promise<unknown>) => work.catch((error) => error);
export const framed = (topic: string, body: Uint8Array) =>
  Buffer.concat([bytes(`["round",1,"${topic}"]`), body]);

export function isValid(publicKey: string, message: Uint8Array, signature: Uint8Array): boolean {
  const x = Buffer.from(publicKey, 'hex').toString('base64url');
  return verify(null, message, { format: 'jwk', key: { kty: 'OKP', crv: 'Ed25519', x } }, signature);
}

export async function virtualParties({ names = NAMES, options = MODE, absent = 0, seed = 1 } = {}) {
  const world = new GroupWorld(names.length, seed, names);
  world.relay = ({ to, packet }) => world.deliver(to, packet, DELAY_MS);
  const parties = [];
  for (let id = 0; id < names.length - absent; id += 1) parties.push(await world.start(id, options));
  return {
    world,
    parties,
    /** Each party's value or error. The signal fires after 20 s. */
    each(work, some = parties) {
      const timeout = new AbortController();
      world.after(20_000, () => timeout.abort(new DOMException('time is up', 'TimeoutError')));
      return world.wait(Promise.all(some.map(({ group }) => outcomeOf(work(group, timeout.signal)))));
    },
    /** These parties lose power at once, and start again. */
    async restart(...ids: number[]) {
      for (const id of ids) parties[id].kill();
      for (const id of ids) parties[id] = await world.start(id, options);
    },
  };
}

export function dealtShares() {
  const idOf = (name: string) => identifierOf('dealt', name);
  const deal = frost.trustedDealer({ min: 2, max: 3 }, NAMES.map(idOf));
  return byName((name) =>
    shareOf({ public: deal.public, secret: deal.secretShares[idOf(name)] }, 'dealt', name, NAMES),
  );
}

export function identities(names = NAMES) {
  const keys = byName(() => generateKey(), names);
  return { keys, members: byName((name) => keys[name].publicKey, names) };
}

/** One attempt to sign. `optionsOf` gives a signer's options, and `join` a liar's place in the group. */
export function attemptOf(
  shares,
  signers: string[],
  { keys, members } = identities(Object.keys(shares)),
  attempt = randomUUID(),
) {
  const transport = createMemoryRelay();
  const stop = new AbortController();
  const common = { members, signers, attempt, transport, message: bytes('pay 100'), signal: stop.signal };
  async function join(name: string, more = {}) {
    const present = byName((signer) => members[signer], signers);
    const group = await joinGroup({
      ...MODE,
      name: `signing ${attempt}`,
      members: present,
      key: keys[name],
      transport,
      ...more,
    });
    onTestFinished(() => group.close({ timeoutMs: 0 }));
    return group;
  }
  return { stop, join, optionsOf: (name: string) => ({ ...common, key: keys[name], share: shares[name] }) };
}
