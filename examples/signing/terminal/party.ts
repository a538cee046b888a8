// One party as a process. It does the job in its argument, and prints its progress and then its result.
import { readFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { loadKey, webSocketTransport } from 'quorumcast/group';
import { makeKey } from '../make-key.ts';
import { roomOf, sign } from '../sign.ts';

export interface Job {
  readonly folder: string;
  readonly relay: string;
  readonly members: Record<string, string>;
  /** The step of the generation before which this process is killed. */
  readonly diesAt?: string;
  /** Without it, the result is the public key. */
  readonly request?: { readonly attempt: string; readonly signers: string[]; readonly text: string };
}

async function run({ folder, relay, members, diesAt, request }: Job): Promise<string> {
  const key = loadKey(readFileSync(join(folder, 'identity'), 'utf8'));
  const party = { members, key, signal: AbortSignal.timeout(300_000) };
  const { share } = await makeKey({
    ...party,
    name: 'example key',
    threshold: 2,
    file: join(folder, 'share'),
    transport: webSocketTransport(`${relay}/key`),
    onStep(step) {
      if (step === diesAt) process.kill(process.pid, 'SIGKILL');
      if (request === undefined) writeSync(1, `step ${step}\n`);
    },
  });
  if (request === undefined) return share.publicKey;
  const { attempt, signers, text } = request;
  const transport = webSocketTransport(`${relay}/${roomOf(attempt)}`);
  const signature = await sign({ ...party, share, attempt, signers, message: Buffer.from(text), transport });
  return Buffer.from(signature).toString('hex');
}

// The input ends if the parent is killed.
process.stdin
  .on('end', () => process.exit(1))
  .resume()
  .unref();
await run(JSON.parse(process.argv[2])).then(console.log, (error) => {
  console.error(error.message);
  process.exitCode = 1;
});
