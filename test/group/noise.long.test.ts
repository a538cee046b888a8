// The handshake and each of the ciphers, against an implementation of Noise that others wrote.
import { spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { portableCipher } from '../../src/group/links/cipher.ts';
import { conclude, exchangeKeyOf, initiate, respond } from '../../src/group/links/noise.ts';
import { fastestCipher, nativeCipher } from '../../src/group/platforms/node-ciphers.ts';
import { temporaryFolder } from '../kit/folder.ts';

const text = (bytes) => Buffer.from(bytes).toString();

function talkTo(program, ...args) {
  const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  onTestFinished(() => void child.kill());
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  return {
    read: async () => Buffer.from((await lines.next()).value, 'hex'),
    write: (bytes) => child.stdin.write(`${Buffer.from(bytes).toString('hex')}\n`),
  };
}

test('flynn/noise completes the handshake in both roles, and exchanges messages under its keys', async (context) => {
  const program = join(temporaryFolder(), 'peer');
  const cwd = fileURLToPath(new URL('noise-peer', import.meta.url));
  const built = spawnSync('go', ['build', '-buildvcs=false', '-o', program, '.'], { cwd, encoding: 'utf8' });
  if (built.error?.code === 'ENOENT' && process.env.QUORUMCAST_GO !== 'required')
    context.skip('The handshake was NOT tried against flynn/noise: there is no `go` here.');
  expect(built.status, `${built.error ?? built.stderr}`).toBe(0);

  for (const cipher of [portableCipher, nativeCipher, fastestCipher()])
    for (const role of ['initiator', 'responder']) {
      const peer = talkTo(program, role, 'a prologue');
      const [staticKey, ephemeralKey] = [randomBytes(32), randomBytes(32)].map(exchangeKeyOf);
      const side = {
        cipher,
        staticKey,
        ephemeralKey,
        prologue: Buffer.from('a prologue'),
        payload: Buffer.from('from here'),
      };
      if (role === 'responder') peer.write(initiate(side));
      const message = await peer.read();
      const keys = role === 'responder' ? conclude(side, message) : respond(side, message);
      if (role === 'initiator') peer.write(keys.message);
      else expect(conclude({ ...side, prologue: Buffer.from('another') }, message)).toBeUndefined();
      expect([text(keys.payload), text(await peer.read())]).toEqual(['from Go', 'from here']);
      expect(await peer.read()).toEqual(Buffer.from(keys.hash));

      const [head, sealed] = [Buffer.from('head'), Buffer.concat([Buffer.from('ping'), Buffer.alloc(16)])];
      cipher.seal(keys.sendKey, 5, head, sealed);
      peer.write(sealed);
      const returned = await peer.read();
      expect(text(cipher.open(keys.receiveKey, 2 ** 40, head, returned))).toBe('ping');
      expect(cipher.open(keys.receiveKey, 0, head, returned)).toBeUndefined();
    }
});
