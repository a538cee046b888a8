// A stored key generation goes on, and its shares sign. All run a user's copy of this release, since the unaudited example may
// have to change its messages. But the later example must read the files.
import { verify } from 'node:crypto';
import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { createMemoryRelay, loadKey } from 'quorumcast/group';
import * as released from '../data/signing/signing.mjs';
import { hex } from '../data/views.mjs';
import { bundleSigning } from './copies.mjs';
import { alike, bounded, closeAll, say, stored } from './kit.mjs';
import { restore } from './members.mjs';

const later = await bundleSigning(resolve('later-signing.mjs'), ['share-file']);
const { facts, all } = await restore('signing');
const records = await Promise.all(all.map(({ name }) => later.readShareFile(stored(`signing/${name}.share`))));
say('the files', records.map(({ share, isFinished }) => [share.holder, isFinished]));
const shares = await Promise.all(all.map((member) => released.generate(member, { threshold: 2, save: async () => {}, ...bounded() })));
say('the stored seeds give the saved shares', shares.map((share, i) => Object.entries(share).every(([name, value]) => isDeepStrictEqual(records[i].share[name], value))));
await closeAll(all);

const options = { message: Buffer.from('signed ä🌿'), signers: ['anna', 'cleo'], attempt: 'first', members: facts.options.members, transport: createMemoryRelay(), ...bounded() };
const signatures = await Promise.all([0, 2].map((i) => released.sign({ ...options, share: records[i].share, key: loadKey(facts.keys[i]) })));
const key = { kty: 'OKP', crv: 'Ed25519', x: Buffer.from(records[1].share.publicKey, 'hex').toString('base64url') };
say('Node verifies their signature', [alike(signatures.map(hex)), verify(null, options.message, { key, format: 'jwk' }, signatures[0])]);
process.exit();
