// `npm run cards`, with real processes.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../../kit/cli.ts';
import { serve } from '../../../kit/dice.ts';
import { canMakeNetwork, makeNetwork } from '../../../kit/namespaces.ts';
import { ROOT, read, tree } from '../../../kit/tree.ts';

const TMPDIR = temporaryFolder();

/** Resolves once the players have ended too, since they hold the same pipes. */
async function cards(args: string[], onOutput = (_text, _child) => {}) {
  const child = spawn(process.execPath, ['examples/cards/main.mjs', ...args], {
    cwd: ROOT,
    env: { PATH: process.env.PATH, TMPDIR },
  });
  const output = { stdout: '', stderr: '' };
  for (const stream of ['stdout', 'stderr'])
    child[stream].setEncoding('utf8').on('data', (text) => {
      output[stream] += text;
      onOutput(text, child);
    });
  const [code] = await once(child, 'close');
  expect(readdirSync(TMPDIR).filter((name) => name.startsWith('quorumcast'))).toEqual([]);
  return { code, ...output };
}

test('three processes play a hand for chips', async () => {
  const { stdout, ...ending } = await cards(['--json']);
  expect(ending).toEqual({ code: 0, stderr: '' });
  const { hands, scores, chips } = JSON.parse(stdout);
  expect(new Set(Object.values(hands).flatMap((hand) => hand.split(' '))).size).toBe(9);
  expect(Object.keys(scores)).toEqual(['anna', 'ben', 'cleo']);
  const best = Math.max(...Object.values(scores));
  for (const [name, score] of Object.entries(scores)) expect(chips[name] > 9).toBe(score === best);
});

test('with --liar both others name the cheat before any card is dealt', async () => {
  const { stdout, ...ending } = await cards(['--liar']);
  expect(ending).toEqual({ code: 0, stderr: '' });
  expect(stdout.match(/^(anna|ben) +stops: .*the proofs of cleo are false$/gm)).toHaveLength(2);
  expect(stdout).not.toContain('holds');
});

test('an interrupt ends all processes quietly', async () => {
  const ending = await cards([], (text, child) => text.includes('meet at') && child.kill('SIGINT'));
  expect(ending).toMatchObject({ code: 130, stderr: '' });
});

test('--phones serves the page with HTTPS until Ctrl-C', { skip: !canMakeNetwork() }, async () => {
  const [laptop, phone] = await makeNetwork('192.168.77.1', '192.168.77.2');
  const command = [...laptop.enter, 'node', 'examples/cards/main.mjs', '--phones'];
  const { url, stop } = await serve(ROOT, command, { TMPDIR });
  expect(url).toBe('https://192.168.77.1:8443/');
  const get = `https.get('${url}', { rejectUnauthorized: false }, (page) => page.pipe(process.stdout))`;
  expect(phone.run('node', '-e', get)).toContain('<title>31</title>');
  expect(await stop('SIGINT')).toBe(0);
});

test('--serve builds the relays of the environment into the page, and serves nothing else', async () => {
  const relays = { VITE_RELAY: 'ws://127.0.0.1:1/first', VITE_RELAYS: 'ws://127.0.0.1:1/second' };
  const { url, stop } = await serve(ROOT, ['node', 'examples/cards/main.mjs', '--serve'], {
    PORT: '0',
    ...relays,
  });
  const page = await (await fetch(url)).text();
  const script = await (await fetch(new URL(/src="(.*?)"/.exec(page)[1], url))).text();
  expect(Object.values(relays).filter((relay) => !script.includes(relay))).toEqual([]);
  expect(await (await fetch(`${url}%23link?player=2`)).text()).toBe(page);
  for (const path of ['main.tsx', 'certificate.crt']) expect((await fetch(url + path)).status).toBe(404);
  expect(await stop('SIGTERM')).toBe(0);
});

test('the example imports nothing from the template, and its copy of the certificates is current', () => {
  const code = tree('examples/cards').filter((path) => !path.endsWith('.md'));
  expect(code.filter((path) => read(path).includes('template-group'))).toEqual([]);
  expect(read('examples/cards/server/certificate.js')).toBe(read('template-group/server/certificate.js'));
});

test.each(['--lair', '--serve --liar', 'three'])('%s is wrong usage', async (line) => {
  expect(await cards(line.split(' '))).toMatchObject({ code: 64, stderr: expect.stringContaining('usage:') });
});
