import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readDatabase } from '../../../examples/services/database.mjs';
import { generateKey } from '../../../src/group.ts';
import { temporaryFolder } from '../../kit/folder.ts';
import { ROOT } from '../../kit/tree.ts';
import { until } from '../../kit/until.ts';

test('the example processes each report once, through kills, a liar, a lost disk and a successor group', async () => {
  const child = spawn(process.execPath, ['examples/services/main.mjs', '4'], { cwd: ROOT });
  onTestFinished(() => void child.kill());
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr']) child[name].on('data', (data) => (output[name] += data));
  const commands = 'wait, kill s2, deploy s1, start s2, lie s4, wait, wipe s3, status, move, wait, quit';
  child.stdin.end(`${commands.replaceAll(', ', '\n')}\n`);
  const [status] = await once(child, 'close');
  expect({ status, stderr: output.stderr }).toEqual({ status: 0, stderr: '' });
  expect(output.stdout).toContain('The group "prices 2" has s1, s2, s3, s5.');
  expect(output.stdout).toMatch(/has processed all [1-9]\d+ reports once/);
  expect(output.stdout).not.toMatch(/stands still|are missing/);
});

test('in a successor group, only a newcomer begins after the first report of a sender', async () => {
  const folder = temporaryFolder();
  const written = Array.from({ length: 7_205 }, () => ({ written: 'price' }));
  const databases = {
    sender: [...written, { group: 'earlier', sent: written.length }],
    returning: [{ group: 'earlier', sent: 0 }],
    newcomer: [],
    absent: [],
  };
  const members = {};
  for (const [name, changes] of Object.entries(databases)) {
    const key = generateKey();
    members[name] = key.publicKey;
    mkdirSync(join(folder, name));
    const database = changes.map((change) => `${JSON.stringify(change)}\n`).join('');
    for (const [file, text] of Object.entries({ key: key.save(), port: '0', database }))
      writeFileSync(join(folder, name, file), text);
  }
  writeFileSync(join(folder, 'group.json'), JSON.stringify({ name: 'prices 2', members }));
  let output = '';
  for (const name of ['sender', 'returning', 'newcomer']) {
    const child = spawn(process.execPath, ['examples/services/service.mjs', folder, name], { cwd: ROOT });
    const closed = once(child, 'close');
    onTestFinished(async () => void (child.kill('SIGKILL') && (await closed)));
    child.stdout.on('data', (data) => (output += data));
  }
  const firstAt = (name) => readDatabase(join(folder, name, 'database')).processed.get('sender')?.[0].number;
  const isWarned = () => output.includes('returning: the reports of sender after 0 are missing');
  await until(() => firstAt('newcomer') !== undefined && (isWarned() || firstAt('returning') !== undefined));
  expect([firstAt('newcomer'), firstAt('returning')]).toEqual([6, undefined]);
});
