// The Python client, in one group with a JavaScript member that follows the signing guide.
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readKey } from '../../../../examples/sidecar/folder.ts';
import { exchange } from '../../../../examples/signing/exchange.ts';
import { webSocketTransport } from '../../../../src/group.ts';
import { temporaryFolder } from '../../../kit/folder.ts';
import { sampleOf } from '../../../kit/samples.ts';
import { ROOT } from '../../../kit/tree.ts';
import { EXAMPLE, parties, sidecar, start } from './kit.ts';

const sum = (messages) => [...messages.values()].reduce((total, [byte = 0]) => (total + byte) % 256, 0);

/** The guide's `run`. */
async function guideRun() {
  const path = join(temporaryFolder(), 'run.mjs');
  const sample = sampleOf('signing', 'newSessionId')
    .replace('quorumcast/group', join(ROOT, 'src/group.ts'))
    .replace('./exchange.ts', join(ROOT, 'examples/signing/exchange.ts'));
  writeFileSync(path, sample);
  return (await import(path)).run;
}

test('Python and JavaScript add their numbers', async (context) => {
  if (spawnSync('python3', ['--version']).error)
    context.skip('The Python client was NOT tried: there is no `python3` here.');
  const { dirOf, members, settings, settingsFile } = await parties(['anna', 'ben']);
  const python = (number: string) => {
    const args = ['-B', '-S', join(EXAMPLE, 'python/add.py'), dirOf('anna'), settingsFile('sum 1')];
    const { child, ended } = start('python3', args);
    child.stdin.end(`${number}\n`);
    return ended;
  };
  expect(await python('256')).toMatchObject({ code: 1, stdout: '' });
  const party = {
    members,
    key: readKey(dirOf('ben')),
    transport: webSocketTransport(settings('sum 1').relays[0]),
  };
  const ben = (await guideRun())('sum 1', party, async (group, signal) => {
    const { mine } = await exchange(group, 'masks', { toEach: () => Uint8Array.of(99), signal });
    return sum((await exchange(group, 'sums', { toAll: Uint8Array.of(35 + sum(mine) - 99), signal })).all);
  });
  expect(await Promise.all([python('7'), ben])).toEqual([{ code: 0, stdout: '42\n', stderr: '' }, 42]);
  expect(await python('7')).toMatchObject({ code: 1, stderr: expect.stringContaining('has used the name') });
});

test("the sidecar and the guide's `run` get the same session id", async () => {
  const { dirOf, members, settings } = await parties(['anna', 'ben']);
  const party = {
    members,
    key: readKey(dirOf('ben')),
    transport: webSocketTransport(settings('run 1').relays[0]),
  };
  const ben = (await guideRun())('run 1', party, (_, __, id) => Buffer.from(id).toString('base64'));
  const anna = sidecar(dirOf('anna'));
  const { sessionId } = await anna.call('join', settings('run 1'));
  await anna.call('close');
  expect(await ben).toBe(sessionId);
});
