import { serializeClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { inTemporaryFolder } from '../../host/platform/temporary-folder.ts';
import { type ClusterFolder, makeClusterFolder } from '../local/cluster-folder.ts';
import type { Cli } from '../shell/cli.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { interruptSignal } from '../shell/interrupt.ts';
import { table } from '../shell/terminal.ts';
import { orderLink } from '../sim/studio-link.ts';
import type { Books, PaymentReceipt } from './ledger-books.ts';
import { showReceipts } from './ledger-receipts.ts';
import { BEGINNING, type Payment } from './ledger-rules.ts';
import { MemberHandle, type Seen } from './members.ts';

const MEMBERS = 4;
const LIAR = 3;
/** The member that is killed and restarted. */
const KILLED = 1;
const ROUNDS = 12;
const KILL_AFTER_ROUNDS = 5;
/** Number of simultaneous payments per member. */
const AT_ONCE = 3;

/** `quorumcast demo ledger`: processes maintain a common ledger although one is faulty and one is killed. */
export async function run(cli: Cli): Promise<ExitCode> {
  // Install the signal handler first, so that Ctrl-C stops the members and removes the temporary folder.
  const interrupted = interruptSignal();
  return inTemporaryFolder('demo', async (dir) => {
    const cluster = await makeClusterFolder(dir, { name: 'demo', members: MEMBERS, ordered: true });
    return new LedgerDemo(cli, cluster, interrupted).run();
  });
}

class LedgerDemo {
  readonly #cli: Cli;
  readonly #cluster: ClusterFolder;
  readonly #interrupted: AbortSignal;
  readonly #members: MemberHandle[] = [];
  readonly #counts = { submitted: 0, paid: 0, refused: 0, lies: 0 };
  #isConcluded = false;

  constructor(cli: Cli, cluster: ClusterFolder, interrupted: AbortSignal) {
    this.#cli = cli;
    this.#cluster = cluster;
    this.#interrupted = interrupted;
  }

  async run(): Promise<ExitCode> {
    const { terminal } = this.#cli;
    terminal.talk(
      `quorumcast demo ledger  ${MEMBERS} members, of which 1 may be faulty\n` +
        '  a process each, mutual TLS 1.3, durable logs',
    );
    terminal.talk(`  each member starts with ${BEGINNING}; a payment above the balance is refused`);
    terminal.talk(`  p${LIAR} is Byzantine: it sends different payments to different members`);
    const stop = (): void => void this.#stop();
    this.#interrupted.addEventListener('abort', stop, { once: true });
    try {
      for (const id of this.#cluster.members.keys()) this.#members.push(this.#start(id));
      await Promise.all(this.#correct.map((member) => member.ready));
      for (let round = 0; round < ROUNDS; round += 1) await this.#round(round);
      const books = await Promise.all(this.#correct.map((member) => member.call('books')));
      return this.#conclude(books, await (this.#members[0] as MemberHandle).call('receipt'));
    } catch (error) {
      if (!this.#interrupted.aborted) throw error;
      terminal.talk('interrupted: there is nothing to judge');
      return EXIT.interrupted;
    } finally {
      this.#interrupted.removeEventListener('abort', stop);
      await this.#stop();
    }
  }

  get #correct(): readonly MemberHandle[] {
    return this.#members.filter((_, id) => id !== LIAR);
  }

  #start(id: number): MemberHandle {
    const adversary = id === LIAR ? 'equivocate' : undefined;
    return new MemberHandle(this.#cluster, id, { demo: 'ledger', adversary }, (seen) => this.#hear(seen));
  }

  #hear(reply: Seen): void {
    // The Byzantine member keeps producing events until it is stopped, and scripts expect the verdict in the last line.
    if (reply.kind !== 'lie' || this.#isConcluded) return;
    this.#counts.lies += 1;
    const { terminal } = this.#cli;
    if (terminal.json) terminal.emit({ event: 'lie', text: reply.text }, '');
    else if (this.#counts.lies === 1) terminal.talk(`  first lie: ${reply.text}`);
  }

  /** All members pay at the same time, more than they have: the total order decides which payments are funded. */
  async #round(round: number): Promise<void> {
    const { terminal } = this.#cli;
    const payments = this.#members.flatMap((_, id) =>
      Array.from({ length: AT_ONCE }, (_, k) => this.#pay(id, round, k)),
    );
    if (round === KILL_AFTER_ROUNDS) {
      const { name } = this.#cluster.members[KILLED] ?? {};
      terminal.talk(`  ${name} is killed while it pays, and restarted from its log`);
      await this.#members[KILLED]?.kill();
      const again = this.#start(KILLED);
      this.#members[KILLED] = again;
      await again.ready;
    }
    const paid = await Promise.all(payments);
    const missed = paid.flatMap((answer, i) =>
      answer === undefined && Math.floor(i / AT_ONCE) !== LIAR ? [i] : [],
    );
    // Repeats payments with the same keys, so that none is made twice.
    await Promise.all(missed.map((i) => this.#pay(Math.floor(i / AT_ONCE), round, i % AT_ONCE)));
  }

  /** Resolves to whether the payment was accepted; undefined if the member ended first. Does not wait for a faulty member. */
  async #pay(id: number, round: number, k: number): Promise<boolean | undefined> {
    const to = `p${(id + 1 + ((round + k) % (MEMBERS - 1))) % MEMBERS}`;
    const payment: Payment = { to, amount: 25 + ((round * 37 + k * 53 + id * 29) % 110) };
    const key = `${round}-${k}`;
    const asked = this.#members[id]?.call('pay', payment, key).catch(() => undefined);
    const isPaid = id === LIAR ? undefined : await asked;
    if (isPaid === undefined) return undefined;
    this.#counts.submitted += 1;
    this.#counts[isPaid ? 'paid' : 'refused'] += 1;
    return isPaid;
  }

  #conclude(books: readonly Books[], receipt: PaymentReceipt): ExitCode {
    this.#isConcluded = true;
    const { terminal } = this.#cli;
    const names = this.#cluster.members.map(({ name }) => name);
    const rowsOf = (which: 'ordered' | 'delivered'): readonly string[][] =>
      books.map((one, i) => [
        this.#correct[i]?.name ?? '',
        ...names.map((name) => String(one[which].balances[name])),
        String(Object.values(one[which].balances).reduce((sum, balance) => sum + balance, 0)),
      ]);
    const same = (which: 'ordered' | 'delivered'): boolean =>
      new Set(books.map((one) => JSON.stringify(one[which].balances))).size === 1;
    const [first] = books;
    const made = this.#correct.reduce((sum, { name }) => sum + (first?.ordered.payments[name] ?? 0), 0);
    const holds = same('ordered') && made === this.#counts.paid;
    const { submitted, paid, refused } = this.#counts;
    if (terminal.json) {
      for (const [i, one] of books.entries())
        terminal.emit({ event: 'member', name: this.#correct[i]?.name, ...one }, '');
    } else {
      const heads = ['at', ...names, 'sum'];
      terminal.raw(
        `\nbalances with one order of all messages, at each correct member\n${indented(heads, rowsOf('ordered'))}\n`,
      );
      terminal.raw(
        `\nbalances without it: each member applies payments as it delivers them\n${indented(heads, rowsOf('delivered'))}\n`,
      );
    }
    const isForgeryRefused = showReceipts(
      terminal,
      serializeClusterDefinition(this.#cluster.definition),
      receipt,
    );
    terminal.emit(
      {
        event: 'verdict',
        ledger: holds ? 'holds' : 'violated',
        withoutOrder: same('delivered') ? 'same' : 'differs',
        ...this.#counts,
      },
      `\n${submitted} payments by correct members: ${paid} made, each once, and ${refused} refused\n` +
        `verdict: ${holds ? 'all members have one ledger' : 'the ledger is VIOLATED'}; without the order ${same('delivered') ? 'they agree by chance' : 'they would disagree'}`,
    );
    terminal.talk(`\nthe order step by step, in a browser: ${orderLink()}`);
    return holds && isForgeryRefused ? EXIT.ok : EXIT.failed;
  }

  async #stop(): Promise<void> {
    await Promise.all(this.#members.map((member) => member.stop()));
  }
}

function indented(heads: readonly string[], rows: readonly string[][]): string {
  return table([heads, ...rows])
    .split('\n')
    .map((line) => `  ${line}`)
    .join('\n');
}
