import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ROOT } from '../../../kit/tree.ts';

const PROGRAM = `
import { defineRules, openMachine, type QuorumcastNode, type Replicated, type ReplicatedKeys, replicate } from 'quorumcast';
import type { CommandOf, ResultOf } from 'quorumcast';
import type { Client } from 'quorumcast/client';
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

/** Unlike \`satisfies\`, this refuses \`never\` and \`any\`. */
declare function typeOf<Found>(value: Found): {
  is<Wanted>(...none: (<T>() => T extends Found ? 1 : 2) extends <T>() => T extends Wanted ? 1 : 2 ? [] : [never]): void;
};
const command = v.variant('type', [
  v.object({ type: v.literal('offer'), price: v.pipe(v.string(), v.transform(Number)) }),
  v.object({ type: v.picklist(['accept', 'decline']), id: v.string() }),
]);
const lots = defineRules({
  command,
  transact: {
    offer(tx, { price }, context) {
      tx.put(['price'], price.toFixed());
      return context.id();
    },
    accept: (_, { id }) => id.length,
    decline: () => null,
  },
  queries: { price: (view) => view.get<string>(['price']) ?? '' },
});
// @ts-expect-error: a type has no function
defineRules({ command, transact: { offer() {}, accept() {} } });
// @ts-expect-error: there is no schema
defineRules({ transact: { offer() {} } });
const own = await replicate(node, lots);
typeOf(await own.submit({ type: 'offer', price: '1' })).is<string>();
typeOf((await own.submitWithReceipt({ type: 'accept', id: '' })).result).is<number | undefined>();
typeOf(own.query('price')).is<string>();
declare const some: CommandOf<typeof lots>;
typeOf(await own.submit(some)).is<string | number | null>();
typeOf(await own.submit(JSON.parse(''))).is<string | number | null>();
own satisfies ReplicatedKeys<typeof some, ResultOf<typeof lots>, {}>;
// @ts-expect-error: there is no such type
own.submit({ type: 'ofer', price: '1' });
// @ts-expect-error: the field belongs to another type
own.submit({ type: 'offer', price: '1', id: '' });
const inline = await replicate(node, { command, transact: { offer: (_, { price }) => price, accept() {}, decline() {} } });
typeOf(await inline.submit({ type: 'offer', price: '1' })).is<number>();
const agreed = await openMachine<typeof lots>(node);
typeOf(await agreed.submit({ type: 'accept', id: '' })).is<number>();
const changed = await replicate(node, { versions: { 1: second, 2: lots } });
typeOf(await changed.submit({ type: 'accept', id: '' })).is<number | boolean>();
await changed.submit(1);
declare const client: Client<typeof lots>;
typeOf((await client.submit({ type: 'offer', price: '1' })).result).is<string>();
typeOf((await client.send(await client.sign({ type: 'accept', id: '' }))).result).is<number>();
// @ts-expect-error: a field is missing
client.submit({ type: 'offer' });

// Programs wrap and imitate machines, and name the types of their rules.
const wrapped = <C, R>(machine: Replicated<unknown, C, R>, given: C): Promise<R> => machine.submit(given);
typeOf(await wrapped(one, { amount: '1' })).is<string>();
({ ...one, submit: async ({ amount }) => amount }) satisfies typeof one;
defineRules<number, string>({ transact: (_, n) => n.toFixed() });
({ transact: () => 1 }) satisfies Parameters<typeof defineRules>[0];

// Tests and later versions call the functions of rules, with or without \`log\`.
declare const tx: import('quorumcast').Transaction;
const timed = defineRules({ transact: (_, n: number, { log }) => [log(''), n][1] ?? 0, onTick() {}, migrate() {} });
const context = { from: 'p0', index: 1, now: 1, id: () => 'a' };
typeOf(timed.transact(tx, 1, context)).is<number>();
timed.transact(tx, 1, { ...context, log() {} });
timed.migrate?.(tx, undefined, { state: undefined });
timed.onTick?.(tx, 1, { log() {} });
context satisfies Parameters<typeof timed.transact>[2];
({ ...context, log() {} }) satisfies Parameters<typeof timed.transact>[2];
const wrapper: typeof timed = {
  ...timed,
  onTick: (tx, now, given) => (given.log('before'), timed.onTick?.(tx, now, given)),
  transact: (tx, n, given: import('quorumcast').TransactContext) => (given.log('before'), timed.transact(tx, n, given)),
};
wrapper.onTick?.(tx, 1);
const later = defineRules({ ...timed, onTick: (tx, now) => timed.onTick?.(tx, now) });
typeOf(await (await replicate(node, { versions: { 1: timed, 2: later } })).submit(1)).is<number>();

const asked = defineRules({
  transact: (_, count: number) => count,
  clientQueries: {
    bids: (view, { tender }: { tender: number }, { client }) => view.get<string[]>([tender, client ?? '']) ?? [],
    me: (_view, _args, { client }) => client,
  },
});
declare const asker: Client<typeof asked>;
typeOf((await asker.query('bids', { tender: 1 })).result).is<string[]>();
for await (const { result } of asker.watch('me')) typeOf(result).is<string | undefined>();
// @ts-expect-error: the arguments are missing
await asker.query('bids');
// @ts-expect-error: the tender is a number
await asker.query('bids', { tender: '1' });
declare const outsider: Client<typeof first>;
// @ts-expect-error: the operator's queries are private
await outsider.query('balance', 'acme');
const handled = defineRules({
  command: v.object({ type: v.literal('add') }),
  transact: { add: () => 1 },
  clientQueries: { count: (view) => view.range().length },
});
declare const counter: Client<typeof handled>;
typeOf((await counter.query('count')).result).is<number>();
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
