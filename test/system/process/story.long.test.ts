import { copyFileSync, writeFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { jsonLines } from '../../kit/cli.ts';
import { digestIn, Operators } from './operators.ts';

const FOUNDERS = ['p1', 'p2', 'p3', 'p4'];
const ALL = [...FOUNDERS, 'p5'];
const ACCOUNTS = 50;
const EUROS = 1_000_000;
const POLL_MS = 200;

const VERSIONS = `
const move = (unit, factor) => (tx, { from, to, euros }) => {
  tx.put([unit, from], tx.get([unit, from]) - factor * euros);
  tx.put([unit, to], tx.get([unit, to]) + factor * euros);
};
const inEuros = {
  initial(tx) {
    for (let account = 0; account < ${ACCOUNTS}; account += 1) tx.put(['euros', account], ${EUROS});
  },
  transact: move('euros', 1),
};
const inCents = {
  transact: move('cents', 100),
  migrate(tx, after) {
    const page = tx.range({ prefix: ['euros'], after, limit: 8 });
    for (const { key, value } of page) {
      tx.put(['cents', key[1]], 100 * value);
      tx.delete(key);
    }
    return page.at(-1)?.key;
  },
};`;
const FIRST_RULES = `${VERSIONS} export default { name: 'bank', ...inEuros };`;
const SECOND_RULES = `${VERSIONS} export default { name: 'bank', versions: { 1: inEuros, 2: inCents } };`;

/** Waits until these members are in this epoch, with all their links and a current state. */
async function allIn(members: Operators, epoch: number, names: readonly string[]): Promise<void> {
  for (const name of names) {
    const isThere = async () => {
      members.expectRunning(name);
      return (
        (await members.ask(name, '/v1/epochs'))?.epoch === epoch &&
        (await members.ask(name, '/readyz'))?.margin >= 1 &&
        (await members.ask(name, '/v1/status'))?.state === 'ready'
      );
    };
    await members.until(`${name} in epoch ${epoch}`, isThere, POLL_MS);
  }
}

/** A member that has begun empty fetches the record in the background. */
async function backUp(members: Operators, name: string): Promise<void> {
  const hasRecord = async () => (await members.ask(name, '/v1/status'))?.record?.missing === 0;
  await members.until(`the record of ${name}`, hasRecord, POLL_MS);
  await members.at(name, `backup backup --timeout 60s`);
}

async function vote(members: Operators, digest: string, names: readonly string[]): Promise<void> {
  for (const name of names) await members.at(name, `cluster vote ${digest} --key NAME.key`);
}

/** Pays through members, and knows what the balances must be. */
class Customers {
  readonly euros = new Array(ACCOUNTS).fill(EUROS);
  /** By number: the member that each payment went through. */
  readonly paid = new Map<number, string>();
  readonly #members: Operators;
  #count = 0;
  #load: Promise<unknown> | undefined;
  #isLoading = false;
  #isOver = false;

  constructor(members: Operators) {
    this.#members = members;
    onTestFinished(() => {
      this.#isOver = true;
    });
  }

  /** Repeats a payment with its key until it is answered. */
  async pay(name: string, number = this.#count++): Promise<void> {
    const payment = { from: number % ACCOUNTS, to: (7 * number + 3) % ACCOUNTS, euros: 1 + (number % 97) };
    const headers = { 'content-type': 'application/json', 'idempotency-key': `payment-${number}` };
    const request = { method: 'POST', headers, body: JSON.stringify(payment) };
    while (!this.#isOver && !(await this.#members.ask(name, '/v1/machines/bank/commands', request)))
      await pause(400);
    if (this.paid.has(number)) return;
    this.paid.set(number, name);
    this.euros[payment.from] -= payment.euros;
    this.euros[payment.to] += payment.euros;
  }

  load(names: readonly string[]): void {
    this.#isLoading = true;
    const keepPaying = async (name: string) => {
      for (; this.#isLoading && !this.#isOver; await pause(200)) await this.pay(name);
    };
    this.#load = Promise.all(names.map(keepPaying));
  }

  /** Resolves when some more payments are answered. */
  async more(): Promise<void> {
    const count = this.paid.size + 10;
    await this.#members.until('more payments', () => this.paid.size >= count);
  }

  async rest(): Promise<void> {
    this.#isLoading = false;
    await this.#load;
  }

  async expectBalances(names: readonly string[]): Promise<void> {
    for (const name of names) {
      const { entries } = await this.#members.ask(name, '/v1/machines/bank/entries?sync=true');
      expect(entries, name).toEqual(
        this.euros.map((euros, account) => ({ key: ['cents', account], value: 100 * euros })),
      );
    }
  }
}

test('a ledger outlives a new member, a new limit, new rules, the loss of one disk and of three', {
  timeout: 900_000,
}, async () => {
  const members = new Operators();
  const customers = new Customers(members);
  const printed = async (name: string, command: string) => (await members.at(name, command)).stdout;

  // Four members found the cluster.
  for (const name of ALL) await members.furnish(name, { 'bank.mjs': FIRST_RULES });
  await members.found(FOUNDERS, '--name story --ordered --payload-bytes 16384');
  await allIn(members, 1, FOUNDERS);

  // An outsider keeps the first receipts. Payments then go on through every change.
  const nothing = '{"from":0,"to":0,"euros":0}';
  const firstOutcome = await printed('p4', `state submit ${nothing} --key first --receipt`);
  const firstReceipt = await printed('p4', 'record receipt 1');
  customers.load(['p1', 'p2']);
  await customers.more();

  // p5 joins.
  await members.at('p5', 'keygen p5 --address HOST:PORT');
  members.pass('p5.card.json', 'p5', ['p1']);
  const joining = digestIn(await printed('p1', 'cluster propose p5.card.json --key NAME.key'));
  const join5 = `run --join MEMBER:PORT --digest ${joining} --identity p5.key`;
  members.run('p5', join5);
  await vote(members, joining, ['p2', 'p3']);
  await allIn(members, 2, ALL);
  await customers.more();

  // The longest message grows.
  const long = `send --wait certified ${'x'.repeat(20_000)}`;
  expect((await members.at('p5', long, {}, 1)).stderr).toMatch(/16,?384|16 KiB/);
  const raising = digestIn(await printed('p5', 'cluster propose --payload-bytes 8MiB --key p5.key'));
  await vote(members, raising, ['p1', 'p2', 'p4']);
  await allIn(members, 3, ALL);
  await members.at('p5', long);

  // One after another they restart with the second version of the rules, by the commands that they had.
  for (const name of ALL) {
    expect((await members.ask('p1', '/v1/machines/bank')).version).toBe(1);
    expect(await members.stop(name)).toBe(0);
    writeFileSync(members.file(name, 'bank.mjs'), SECOND_RULES);
    members.run(name, name === 'p5' ? join5 : 'run');
    await allIn(members, 3, ALL);
  }
  await members.until(
    'version 2',
    async () => (await members.ask('p1', '/v1/machines/bank'))?.version === 2,
    POLL_MS,
  );
  await customers.more();

  // p3 loses its disk.
  const present = (await members.ask('p1', '/v1/proposals')).digest;
  await members.kill('p3');
  await members.furnish('p3', { 'bank.mjs': SECOND_RULES });
  const asked = members.run('p3', `run --lost p3 --join MEMBER:PORT --digest ${present} --json`);
  const proposed = () =>
    jsonLines(asked.stdout.slice(0, asked.stdout.lastIndexOf('\n') + 1)).find(
      ({ event }) => event === 'proposed',
    );
  await members.until('the request of p3', () => proposed() !== undefined);
  await vote(members, String(proposed().digest), ['p1', 'p2', 'p4', 'p5']);
  await allIn(members, 4, ALL);
  await customers.more();
  await customers.rest();
  await customers.expectBalances(ALL);

  // The backup is made by the member that has had to fetch everything. Three payments come too late for it.
  await backUp(members, 'p3');
  members.pass('backup', 'p3', ['p1']);
  await members.at('p1', 'backup verify backup --cluster cluster.json');
  for (const name of ['p1', 'p2', 'p5']) await customers.pay(name);

  // Three disks are lost. All make new keys, and go on from the backup alone.
  await members.kill('p3', 'p4', 'p5');
  await Promise.all(['p1', 'p2'].map((name) => members.stop(name)));
  for (const name of ['p3', 'p4', 'p5']) await members.furnish(name, { 'bank.mjs': SECOND_RULES });
  for (const name of ALL) {
    await members.at(name, 'keygen NAME --address HOST:PORT --out new');
    members.pass(`new/${name}.card.json`, name, ['p1']);
  }
  const newCards = ALL.map((name) => `new/${name}.card.json`).join(' ');
  const recover = `cluster recover ${newCards} --cluster cluster.json --from backup --yes`;
  expect(await printed('p1', recover)).toContain('MAY BE LOST');
  for (const name of ALL) {
    await members.at(name, `cluster sign recovered.json --key new/${name}.key`);
    members.pass('recovered.json', name, ALL);
  }
  for (const name of ALL) {
    const run = `run --cluster recovered.json --identity new/${name}.key --data-dir data-${name}`;
    members.run(name, name === 'p1' ? `${run} --from-backup backup` : run);
  }
  await allIn(members, 5, ALL);

  // Customers repeat the oldest and the newest payments. Only those that were lost take effect.
  const payments = [...customers.paid];
  for (const [number, name] of [...payments.slice(0, 5), ...payments.slice(-10)])
    await customers.pay(name, number);
  await customers.pay('p4');
  await customers.expectBalances(ALL);

  // The outsider gets the new definition and a member's backup, and nothing else.
  const outsider = 'p4';
  await backUp(members, outsider);
  writeFileSync(members.file(outsider, 'first.receipt'), firstReceipt);
  writeFileSync(members.file(outsider, 'first.json'), firstOutcome);
  await members.kill(...ALL);
  // This member has fetched its state, so it lacks the early outcomes that would confirm the old keys.
  for (const command of ['record verify first.receipt', 'state verify first.json --trust-retired'])
    expect(await printed(outsider, `${command} --cluster recovered.json --epochs backup`)).toContain(
      'RECOVERED',
    );
  copyFileSync(members.file('p1', 'cluster.json'), members.file(outsider, 'cluster.json'));
  await members.at(outsider, 'record verify first.receipt --cluster cluster.json');
});
