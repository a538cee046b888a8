import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ROOT } from '../../house/rules/tree.ts';

const PROGRAM = `
import { defineRules, type QuorumcastNode, replicate } from 'quorumcast';
import * as v from 'valibot';

declare const node: QuorumcastNode;
const first = defineRules({
  command: v.object({ amount: v.pipe(v.string(), v.transform(Number)) }),
  transact: (_, { amount }) => amount.toFixed(),
  queries: { balance: (view, name: string) => view.get<number>([name]) ?? 0 },
});
const one = await replicate(node, first);
(await one.submit({ amount: '1' })) satisfies string;
one.query('balance', 'acme') satisfies number;
// @ts-expect-error: callers give the input of the schema
await one.submit({ amount: 1 });
// @ts-expect-error: the argument is a text
one.query('balance', 1);
// @ts-expect-error: there is no such query
one.query('total');

const second = defineRules({ transact: (_, count: number) => count > 0 });
const both = await replicate(node, { versions: { 1: first, 2: second } });
(await both.submit({ amount: '1' })) satisfies string | boolean;
await both.submit(1);
both.query('balance', 'acme') satisfies number;
// @ts-expect-error: no version takes this
await both.submit('1');
// @ts-expect-error: no version has this query
both.query('total');
`;

test('the schema and the rules give the types of commands, results and queries', () => {
  // Inside the repository, so that the program finds the package that is being tested.
  mkdirSync(join(ROOT, '.quorumcast'), { recursive: true });
  const folder = mkdtempSync(join(ROOT, '.quorumcast', 'types-'));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
    if (readdirSync(dirname(folder)).length === 0) rmdirSync(dirname(folder));
  });
  writeFileSync(join(folder, 'program.ts'), PROGRAM);
  const options =
    '--strict --noEmit --skipLibCheck --ignoreConfig --target esnext --module nodenext --types node';
  const { status, stdout } = spawnSync(
    process.execPath,
    [join(ROOT, 'node_modules/typescript/bin/tsc'), ...options.split(' '), join(folder, 'program.ts')],
    { cwd: ROOT, encoding: 'utf8' },
  );
  expect([stdout, status]).toEqual(['', 0]);
}, 120_000);
