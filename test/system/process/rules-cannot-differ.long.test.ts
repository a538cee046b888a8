// Four processes that differ in zone, locale, stack and log level get the commands that split a cluster with functions.
import { afterEach, expect, test } from 'vitest';
import { makeClusterFolder } from '../../../src/cli/local/cluster-folder.ts';
import { freePorts } from '../../../src/cli/member/ports.ts';
import { begin, temporaryFolder, until } from '../../kit/cli.ts';
import { TOO_DEEP } from '../../kit/nesting.ts';
import { bundledFileOf } from '../../kit/sandbox.ts';

const RULES = `
import * as v from 'valibot';

const ACTIONS = {
  site: (tx, { site }) => tx.put(['site'], site),
  due: (tx, { text }) => tx.put(['due'], String(Date.parse(text))),
  chat(tx, { text }, { log }) {
    console.debug('chat', text);
    log(text);
    tx.put(['chat'], text);
  },
  link: (tx, { from, to }) => tx.put(['next', from], to),
  recurse: (tx, { from }) => (from === undefined ? 0 : 1 + ACTIONS.recurse(tx, { from: tx.get(['next', from]) })),
  loop(tx, { from }) {
    while (from !== undefined) from = tx.get(['next', from]);
  },
  index: (tx, command, { index }) => index,
  evaluate: (tx, { source }) => (0, eval)(source),
};

export default {
  command: v.looseObject({ action: v.string(), site: v.optional(v.pipe(v.string(), v.url())) }),
  transact: (tx, command, context) => ACTIONS[command.action](tx, command, context),
  queries: { spin() { for (;;); }, due: (view) => view.get(['due']) },
};`;

const SETUPS = [
  { env: { TZ: 'UTC' } },
  { env: { TZ: 'UTC' }, execArgv: ['--stack-size=250'] },
  { env: { TZ: 'Europe/Berlin', QUORUMCAST_LOG_LEVEL: 'debug' }, execArgv: ['--stack-size=4000'] },
  { env: { TZ: 'Pacific/Chatham', QUORUMCAST_LOG_LEVEL: 'debug', LC_ALL: 'tr_TR.UTF-8' } },
];

const begun = [];

afterEach(async () => {
  for (const { child } of begun) child.kill('SIGTERM');
  await Promise.all(begun.splice(0).map(({ result }) => result));
});

test('odd URLs and dates, a logger, a cycle and deep nesting leave all members running and equal', async () => {
  const ports = await freePorts(8);
  const { members } = await makeClusterFolder(temporaryFolder(), {
    members: 4,
    ordered: true,
    ports: ports.slice(0, 4),
    httpPorts: ports.slice(4),
    rules: { state: bundledFileOf(RULES) },
  });
  const start = (i: number) => begin(['run', '--without-token'], { cwd: members[i].dir, ...SETUPS[i] });
  begun.push(...SETUPS.map((_, i) => start(i)));
  const ask = async (i: number, path: string, body?: unknown) => {
    const init = body && {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    };
    return (await fetch(`http://${members[i].httpListen}/v1/machines/state${path}`, init)).json();
  };
  const statuses = () => Promise.all(members.map((_, i) => ask(i, '').catch(() => ({}))));
  const submit = async (i: number, ...commands: object[]) => {
    const answer = await ask(i, '/commands/list?timeout=60s', {
      commands: commands.map((command) => ({ command })),
    });
    expect(answer).toHaveProperty('outcomes');
    return answer.outcomes.map(({ problem }) => problem?.refused ?? problem?.code ?? 'accepted');
  };
  await until(async () => (await statuses()).every(({ ready, version }) => ready && version === 1), 120_000);

  // The engine has no `URL`, so this schema rejects every address, and does so everywhere.
  const sites = Array.from({ length: 50 }, () => ({ action: 'site', site: 'https://münchen.example' }));
  expect(new Set(await submit(0, ...sites))).toEqual(new Set(['invalid-command']));
  const dates = ['0001-13-01', '2030-01-31T12:00'].map((text) => ({ action: 'due', text }));
  expect(await submit(2, ...dates, { action: 'chat', text: 'hello' })).toEqual(Array(3).fill('accepted'));
  expect((await ask(2, '/queries/due')).result).toBe(String(Date.UTC(2030, 0, 31, 12)));
  await submit(1, { action: 'link', from: 'a', to: 'b' }, { action: 'link', from: 'b', to: 'a' });
  expect(await submit(1, { action: 'recurse', from: 'a' })).toEqual(['over-limit']);
  const deep = Object.values(TOO_DEEP).map((source) => ({ action: 'evaluate', source }));
  expect(new Set(await submit(1, ...deep))).toEqual(new Set(['over-limit']));

  // One member is stopped while the loop runs or is about to, and meets it again.
  const looping = submit(0, { action: 'loop', from: 'a' });
  expect((await ask(2, '/queries/spin')).refused).toBe('over-limit');
  begun[3].child.kill('SIGTERM');
  expect((await begun[3].result).code).toBe(0);
  begun[3] = start(3);
  expect(await looping).toEqual(['over-limit']);

  // The machine's own index may be that of a late request for a seal, which no seal ever covers.
  const { result: index } = await ask(0, '/commands', { action: 'index' });
  let last = [];
  await until(async () => {
    last = await statuses();
    return last.every(({ seal }) => seal?.index >= index && seal.root === last[0].seal?.root);
  }, 120_000);
  expect(last).toMatchObject(Array(4).fill({ state: 'running', repairs: 0 }));
  expect(begun[0].output.stderr).toContain('chat hello');
});
