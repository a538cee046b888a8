// Starts a relay and the processes of three parties, and checks their results.
import { spawn } from 'node:child_process';
import { randomUUID, verify } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { generateKey } from 'quorumcast/group';
import { startRelay } from 'quorumcast/relay';
import { compile } from '../../kit/compile.mjs';

const NAMES = ['anna', 'ben', 'cleo'];
const SIGNERS = ['anna', 'ben'];

/** Returns the public key. @param {string} folder */
function makeIdentity(folder) {
  const key = generateKey();
  mkdirSync(folder);
  writeFileSync(join(folder, 'identity'), key.save(), { mode: 0o600 });
  return key.publicKey;
}

/** @param {Promise<string>[]} results */
async function common(results) {
  const [first, ...others] = await Promise.all(results);
  if (others.some((other) => other !== first)) throw new Error('the parties disagree');
  return first;
}

/** @param {{ folder: string, text: string, say(line: string): void }} options `folder` takes the files of all parties. */
export async function runParties({ folder, text, say }) {
  const program = join(folder, 'party.mjs');
  await compile(new URL('party.ts', import.meta.url), program);
  const members = Object.fromEntries(NAMES.map((name) => [name, makeIdentity(join(folder, name))]));
  const relay = await startRelay();

  /** Resolves to the last line of the party. @param {string} name @param {Partial<import('./party.ts').Job>} task */
  async function run(name, task = {}) {
    const job = JSON.stringify({ folder: join(folder, name), relay: relay.url, members, ...task });
    const child = spawn(process.execPath, [program, job], { stdio: ['pipe', 'pipe', 'inherit'] });
    // The process must end before its folder is removed.
    process.prependListener('exit', () => child.kill('SIGKILL'));
    const tell = (/** @type {string} */ line) => say(`  ${name.padEnd(4)}  ${line}`);
    tell(`starts as process ${child.pid}`);
    let last = '';
    createInterface(child.stdout).on('line', (line) => {
      last = line;
      if (line.startsWith('step')) tell(line);
    });
    const [code, signal] = await once(child, 'close');
    if (task.diesAt !== undefined && code !== 0) tell(`is killed (${signal ?? code})`);
    else if (code !== 0) throw new Error(`the process of ${name} has ended with ${signal ?? code}`);
    return last;
  }

  try {
    say('Three parties make a key, with which any two can sign.');
    const resumed = run('ben', { diesAt: 'deal' }).then(() => run('ben'));
    const publicKey = await common([run('anna'), resumed, run('cleo')]);
    say(
      `Public key: ${publicKey}\n\n${SIGNERS.join(' and ')} sign ${JSON.stringify(text)}, while cleo is off.`,
    );
    const request = { attempt: randomUUID(), signers: SIGNERS, text };
    const signature = await common(SIGNERS.map((name) => run(name, { request })));
    const key = { kty: 'OKP', crv: 'Ed25519', x: Buffer.from(publicKey, 'hex').toString('base64url') };
    if (!verify(null, Buffer.from(text), { key, format: 'jwk' }, Buffer.from(signature, 'hex')))
      throw new Error('node:crypto refuses the signature');
    say(`Signature: ${signature}\n\nnode:crypto verifies it as an ordinary Ed25519 signature.`);
    return { publicKey, message: text, signers: SIGNERS, signature };
  } finally {
    await relay.close();
  }
}
