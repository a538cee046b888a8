import { createHash } from 'node:crypto';
import { nextTick } from 'node:process';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Prng, QuorumcastError, reasonOf } from '../../base/index.ts';
import { PayloadHasher } from '../../crypto/index.ts';
import {
  approveCluster,
  type ClusterDefinition,
  Identity,
  initCluster,
  type Logger,
  makeCard,
  type NodeInternals,
  nativeSha256,
  nextCluster,
  type Replicated,
  replicate,
  type StateMachine,
  signCluster,
} from '../../node/index.ts';
import { Node, pause } from '../../runtime/index.ts';
import { ADVERSARIES, type AdversaryName } from '../../simulator/index.ts';
import { CRASH_WAYS } from '../disk.ts';
import { falseRoots } from '../false-roots.ts';
import { VirtualNetwork } from '../network.ts';
import { type CheckedNode, RecordChecker } from '../record-checker.ts';
import { type ServerProcess, VirtualServer } from '../server.ts';

const STEP_MS = 5;
/** Members dial this often, and operators look at their servers. */
const LOOK_MS = 200;
/** Operators hand over the next definition after this time. */
const CHANGE_MS = 4_000;
/** Processes and disks fail until then. */
const FAULTS_MS = 20_000;
/** What has not happened by then counts as never. */
const PATIENCE_MS = 600_000;
/** One step of so many in which a correct member writes ends in a fault. */
const WRITES_PER_FAULT = 400;
const PAYMENTS = 24;
const BALANCE = 100;
/** Payments carry so much that logs fill several files. */
const MEMO = 'x'.repeat(3_000);
const ALL = Number.POSITIVE_INFINITY;
const SIZES = {
  segmentBytes: 65_536,
  retention: { bytes: ALL, messages: 8, ageMs: ALL, laggardBytes: ALL },
};
/** The errors with which a node may stop when its disk fails. */
const OF_THE_DISK: readonly unknown[] = ['ERR_STORAGE_FAILED', 'ERR_DATA_DIR'];

/** Options of `runLedger`. */
export interface LedgerOptions {
  readonly seed: number;
  /** Members of each epoch; default 4. As many of them lie as the cluster tolerates. */
  readonly n?: number;
}

/** What a run of the ledger came to. */
export interface LedgerResult {
  /** The promises that were broken, in sentences. */
  readonly violations: readonly string[];
  /** SHA-256 of every byte that was sent, with its time, and of every file in the end. */
  readonly fingerprint: string;
  /** Virtual time. */
  readonly ms: number;
  /** How often each log event, way to fail and lie occurred. */
  readonly seen: Readonly<Record<string, number>>;
}

interface Payment {
  readonly to: string;
  readonly amount: number;
  readonly memo: string;
}

interface Books {
  readonly balances: Record<string, number>;
  /** By member: the number of its payments that were made. */
  readonly made: Record<string, number>;
}

/** A member's server, and what its program remembers outside the cluster. */
interface Participant {
  readonly server: VirtualServer;
  readonly identity: Identity;
  readonly role: 'stays' | 'lies' | 'joins';
  /** Its payments that were answered, and those of them that were made. */
  answered: number;
  made: number;
  ledger: Replicated<Books, Payment, boolean> | undefined;
}

/**
 * Runs a replicated ledger on whole nodes in virtual time, as `createNode` and `replicate` make them: with liars, short
 * retention, torn and failing writes, and a change of epoch in which joiners replace the liars. In the end all correct members
 * must have one ledger, with each payment once, and give receipts. The same options give the same bytes on every link and disk.
 */
export function runLedger(options: LedgerOptions): Promise<LedgerResult> {
  return new LedgerRun(options).run();
}

class LedgerRun {
  readonly #prng: Prng;
  readonly #network: VirtualNetwork;
  readonly #members: readonly Participant[];
  readonly #correct: readonly Participant[];
  readonly #first: ClusterDefinition;
  readonly #next: ClusterDefinition;
  readonly #hash = createHash('sha256');
  readonly #violations = new Set<string>();
  readonly #seen: Record<string, number> = {};
  /** By index: the command that the first correct member applied there. */
  readonly #applied = new Map<number, string>();
  readonly #record = new RecordChecker((member, violation) =>
    this.#violations.add(`${member}: ${violation}`),
  );
  #nowMs = 0;

  constructor({ seed, n = 4 }: LedgerOptions) {
    const prng = new Prng(seed);
    const nowMs = (): number => this.#nowMs;
    const f = Math.floor((n - 1) / 3);
    this.#prng = prng;
    this.#network = new VirtualNetwork(prng, nowMs, (bytes) => this.#hash.update(`${nowMs()}`).update(bytes));
    this.#members = Array.from({ length: n + f }, (_, at) => ({
      server: new VirtualServer(`p${at}`, prng, this.#network, nowMs),
      identity: new Identity(`p${at}`, prng.bytes(32)),
      role: at < n - f ? 'stays' : at < n ? 'lies' : 'joins',
      answered: 0,
      made: 0,
      ledger: undefined,
    }));
    this.#correct = this.#members.filter(({ role }) => role !== 'lies');
    const [staying, liars, joiners] = [this.#keys('stays'), this.#keys('lies'), this.#keys('joins')];
    const cardOf = (key: Identity): ReturnType<typeof makeCard> =>
      makeCard(key, [`${key.name}.invalid:7400`]);
    const sign = (cluster: ClusterDefinition, key: Identity): ClusterDefinition => signCluster(cluster, key);
    const founders = [...staying, ...liars];
    const first = founders.reduce(sign, initCluster(founders.map(cardOf), { name: 'ledger', ordered: true }));
    const gone = liars.map(({ name }) => name);
    const unsigned = nextCluster(first, { cards: joiners.map(cardOf), without: gone, givenUp: gone });
    const signed = [...staying, ...joiners].reduce(sign, unsigned);
    this.#first = first;
    this.#next = staying.reduce((next, key) => approveCluster(first, next, key), signed);
  }

  #keys(role: Participant['role']): readonly Identity[] {
    return this.#members.filter((member) => member.role === role).map(({ identity }) => identity);
  }

  async run(): Promise<LedgerResult> {
    await this.#runUntil(() => this.#isOver() && this.#correct.every(hasWholeRecord));
    if (this.#violations.size === 0) this.#judge();
    if (this.#violations.size === 0) await this.#judgeRecord();
    for (const { server } of this.#members) {
      server.kill('before', false);
      for (const [path, file] of server.disk.names) this.#hash.update(path).update(file.content.whole());
    }
    const violations = [...this.#violations];
    return { violations, fingerprint: this.#hash.digest('hex'), ms: this.#nowMs, seen: this.#seen };
  }

  async #runUntil(isDone: () => boolean): Promise<void> {
    while (this.#violations.size === 0 && !isDone() && this.#nowMs < PATIENCE_MS) {
      if (this.#nowMs % LOOK_MS === 0) this.#operate();
      this.#network.deliver();
      for (const member of this.#members) {
        this.#strike(member);
        member.server.step();
      }
      // All code that can run does so before time moves. Now and then the process gets to hear Ctrl-C.
      await (this.#nowMs % 1_000 === 0 ? nextTurn() : new Promise((resolve) => nextTick(resolve)));
      this.#nowMs += STEP_MS;
    }
  }

  /** Starts what does not run, and hands the next definition to members that are still in the first epoch. */
  #operate(): void {
    const isChanging = this.#nowMs >= CHANGE_MS;
    for (const member of this.#members) {
      const { server, role } = member;
      if (!server.isRunning && (role !== 'joins' || isChanging) && this.#prng.chance(1, 2)) {
        const process = server.start();
        this.#program(member, process).catch((error: unknown) => this.#ended(member, process, error));
      }
      const { node } = server;
      if (isChanging && role === 'stays' && node?.cluster.epoch === 1 && this.#prng.chance(1, 10))
        node.changeEpoch(this.#next).catch(() => this.#note('change refused'));
    }
    this.#network.dial();
  }

  #strike({ server, role }: Participant): void {
    if (role === 'lies' || this.#nowMs >= FAULTS_MS || !server.isWriting) return;
    if (!this.#prng.chance(1, WRITES_PER_FAULT)) return;
    const how = this.#prng.pick([...CRASH_WAYS, 'torn', 'EIO', 'ENOSPC'] as const);
    this.#note(how);
    if (how === 'EIO' || how === 'ENOSPC') server.failWrite(how);
    else server.kill(how, this.#prng.chance(1, 2));
  }

  /** What each member runs. After a restart it repeats the payment that had no answer, with its key. */
  async #program(member: Participant, process: ServerProcess): Promise<void> {
    const { identity, role } = member;
    member.ledger = undefined;
    const note = (event: string): void => this.#note(event);
    const logger: Logger = { debug: note, info: note, warn: note, error: note };
    const cluster = role === 'joins' ? this.#next : this.#first;
    const cosigning = this.#record.watch(identity.name, () =>
      process.isAlive() ? nodeOf(member) : undefined,
    );
    const node = await process.createNode(
      { cluster, identity, dataDir: `/${identity.name}`, logger },
      { sizes: SIZES, ...(role === 'lies' ? this.#liar(identity) : { cosigning }) },
    );
    void node.closed.then(({ error }) => this.#ended(member, process, error));
    if (role === 'lies') {
      for (const amount of ['30', -5, 1e9, 7]) {
        await node.broadcast(JSON.stringify({ machine: 'state', command: { to: 'p0', amount } }));
        await pause(process.clock, 500);
      }
      return;
    }
    const ledger = await replicate(node, this.#rules(), { onProgress: () => note('state fetched') });
    if (process.isAlive()) member.ledger = ledger;
    while (member.answered < PAYMENTS && process.isAlive()) {
      const { answered } = member;
      const payment = {
        to: `p${answered % this.#members.length}`,
        amount: 1 + ((answered * 37) % 60),
        memo: MEMO,
      };
      const isMade = await ledger.submit(payment, { idempotencyKey: `payment-${answered}` });
      if (!process.isAlive()) return;
      member.answered += 1;
      if (isMade) member.made += 1;
      await pause(process.clock, this.#prng.below(600));
    }
    while (process.isAlive() && ledger.failed === undefined) await pause(process.clock, LOOK_MS);
    throw ledger.failed;
  }

  /** A program ends with the first error, and its operator starts it again. */
  #ended({ server, role }: Participant, process: ServerProcess, error: unknown): void {
    if (!process.isAlive() || role === 'lies') return;
    const code = error instanceof QuorumcastError ? error.code : undefined;
    // The report of the node follows, and has the cause.
    if (code === 'ERR_CLOSED' && server.node?.state === 'closed') return;
    // A member that was away for too long fetches the state, and learns no results of its commands meanwhile.
    if (code !== 'ERR_RETENTION' && !OF_THE_DISK.includes(code))
      this.#violations.add(`${server.name} ended with ${code ?? 'an error'}: ${reasonOf(error)}`);
    server.kill('before', false);
  }

  #liar(identity: Identity): NodeInternals {
    const name = this.#prng.pick(Object.keys(ADVERSARIES) as AdversaryName[]);
    const { committee, digest } = this.#first;
    const hasher = new PayloadHasher(nativeSha256, digest);
    const report = (): void => this.#note('lie');
    return {
      cosigning: falseRoots((message) => identity.cosign(message), this.#prng),
      participant: (honest) =>
        ADVERSARIES[name].make({ committee, self: honest.self, hasher, honest, report }),
    };
  }

  #rules(): StateMachine<Books, Payment, boolean> {
    const each = (value: number): Record<string, number> =>
      Object.fromEntries(this.#members.map(({ server }) => [server.name, value]));
    return {
      initial: () => ({ balances: each(BALANCE), made: each(0) }),
      apply: ({ balances, made }, { to, amount }, { from, index }) => {
        const command = JSON.stringify([from, to, amount]);
        if ((this.#applied.get(index) ?? command) !== command)
          this.#violations.add(`members applied different commands at index ${index}`);
        this.#applied.set(index, command);
        const left = (balances[from] ?? 0) - amount;
        if (typeof to !== 'string' || !Object.hasOwn(balances, to)) return false;
        if (!Number.isSafeInteger(amount) || amount <= 0 || left < 0) return false;
        balances[from] = left;
        balances[to] = (balances[to] ?? 0) + amount;
        made[from] = (made[from] ?? 0) + 1;
        return true;
      },
    };
  }

  #isOver(): boolean {
    const index = this.#correct[0]?.ledger?.index;
    return (
      this.#nowMs >= FAULTS_MS &&
      this.#correct.every(
        ({ server, answered, ledger }) =>
          server.node?.cluster.epoch === 2 &&
          answered === PAYMENTS &&
          ledger !== undefined &&
          ledger.index === index,
      )
    );
  }

  #judge(): void {
    const [books] = this.#correct.map(({ ledger }) => ledger?.state);
    const isOver = this.#isOver();
    for (const { server, answered, made, ledger } of this.#correct) {
      const { name, node } = server;
      const reasons = node?.status().reasons.join('; ') ?? 'its node has not started';
      if (!isOver)
        this.#violations.add(`${name} stands at payment ${answered}, index ${ledger?.index}: ${reasons}`);
      else if (JSON.stringify(ledger?.state) !== JSON.stringify(books))
        this.#violations.add(`${name} has another ledger`);
      else if (books?.made[name] !== made)
        this.#violations.add(`${name} was told of ${made} payments, and the ledger has ${books?.made[name]}`);
    }
    const sum = Object.values(books?.balances ?? {}).reduce((total, balance) => total + balance, 0);
    if (isOver && sum !== BALANCE * this.#members.length)
      this.#violations.add(`the balances add up to ${sum}`);
  }

  /** Each correct member must prove the first message, the last, and one in between. */
  async #judgeRecord(): Promise<void> {
    const names = this.#correct.map(({ server }) => server.name);
    let waiting = 0;
    for (const member of this.#correct) {
      const node = nodeOf(member);
      if (node === undefined || !hasWholeRecord(member)) {
        this.#violations.add(
          `${member.server.name} has no whole record: ${JSON.stringify(node?.record?.view())}`,
        );
        continue;
      }
      const last = node.record?.log.size ?? 0;
      this.#record.judge(node, names);
      waiting += 1;
      void this.#record.judgeReceipts(node, [1, 1 + this.#prng.below(last), last]).finally(() => {
        waiting -= 1;
      });
    }
    await this.#runUntil(() => waiting === 0);
    if (waiting > 0 && this.#violations.size === 0) this.#violations.add('a receipt never comes');
    this.#seen['sizes signed'] = this.#record.signed;
  }

  #note(event: string): void {
    this.#seen[event] = (this.#seen[event] ?? 0) + 1;
  }
}

function nodeOf({ server: { node } }: Participant): CheckedNode | undefined {
  return node instanceof Node && node.hasBegun ? node : undefined;
}

function hasWholeRecord(member: Participant): boolean {
  const node = nodeOf(member);
  return node !== undefined && RecordChecker.isComplete(node);
}
