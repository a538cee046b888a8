import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { SingleBar } from 'cli-progress';
import { copyBytes } from '../../base/bytes.ts';
import { decodeBatch } from '../../base/codec/batch.ts';
import { LIMITS_DEFAULT } from '../../base/committee/limits.ts';
import { QuorumcastError } from '../../host/platform/errors.ts';
import { inTemporaryFolder } from '../../host/platform/temporary-folder.ts';
import { FileStore } from '../../host/storage/file-store.ts';
import { ADVERSARIES } from '../../lab/simulator/adversary/adversaries.ts';
import { pathFrom } from '../input/files.ts';
import { openLines, type TextLines } from '../input/lines.ts';
import { type ClusterFolder, makeClusterFolder } from '../local/cluster-folder.ts';
import type { Cli } from '../shell/cli.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { interruptSignal, unlessAborted } from '../shell/interrupt.ts';
import { count } from '../shell/terminal.ts';
import type { MemberReport } from './member-process.ts';
import { MemberHandle, type Seen } from './members.ts';
import { type DemoOptions, type DemoPlan, planDemo } from './options.ts';
import { showLies, showMembers, showVerdict } from './report.ts';
import { judge, type MemberLog, type SubmittedMessage } from './verdict.ts';

/** The sample text whose lines the demo broadcasts if no file is given. */
const DEFAULT_TEXT = fileURLToPath(new URL('../../../examples/demo.txt', import.meta.url));
/** The maximum number of lines in flight. */
const IN_FLIGHT_MAX = 64;
/** A faulty member broadcasts a message of its own after this many lines. */
const LIE_EVERY_LINES = 8;
/** After this time without progress, the demo stops waiting for undelivered messages. */
const PATIENCE_MS = 20_000;
const POLL_MS = 100;
/** The time for members to connect, and the interval of progress reports. */
const READY_MS_MAX = 60_000;
const READY_TELL_MS = 5_000;

/**
 * `quorumcast demo`: a real cluster on this machine with a faulty member. The result is checked in the logs of the others.
 */
export async function run(cli: Cli, args: readonly string[], options: DemoOptions): Promise<ExitCode> {
  const plan = planDemo(options);
  const [file = DEFAULT_TEXT] = args;
  const lines = await openLines(file === '-' ? file : pathFrom(cli.cwd, file), LIMITS_DEFAULT.payloadBytes);
  // Install the signal handler first, so that Ctrl-C stops the members and removes the temporary folder.
  interruptSignal();
  const watch = (dir: string): Promise<ExitCode> => new Demo(cli, plan, dir).run(lines);
  try {
    const { keep } = options;
    return await (keep === undefined ? inTemporaryFolder('demo', watch) : watch(pathFrom(cli.cwd, keep)));
  } finally {
    await lines.close();
  }
}

class Demo {
  readonly #cli: Cli;
  readonly #plan: DemoPlan;
  readonly #dir: string;
  readonly #seen: Seen[] = [];
  readonly #submitted: SubmittedMessage[] = [];
  /** Messages sent to members that exited before they responded. */
  readonly #unsure: Omit<SubmittedMessage, 'seq'>[] = [];
  readonly #mourned = new Set<MemberHandle>();
  #members: MemberHandle[] = [];

  constructor(cli: Cli, plan: DemoPlan, dir: string) {
    this.#cli = cli;
    this.#plan = plan;
    this.#dir = dir;
  }

  async run(text: TextLines): Promise<ExitCode> {
    const { terminal } = this.#cli;
    const signal = interruptSignal();
    const { n, f } = this.#plan;
    const cluster = await makeClusterFolder(this.#dir, { name: 'demo', members: n, faulty: f });
    this.#introduce(cluster);
    try {
      this.#members = cluster.members.map((_, id) => this.#start(cluster, id));
      await this.#allReady(signal);
      if (signal.aborted) return this.#giveUp();
      terminal.talk(
        `  all links up; broadcasting from ${this.#correct.map(({ name }) => name).join(', ')} in turn`,
      );
      await this.#broadcastAll(text, signal);
      if (signal.aborted && this.#submitted.length === 0) return this.#giveUp();
      await this.#settle(signal);
      const reports = await Promise.all(
        this.#members.map((member) => this.#unlessEnded(member, member.call('report'))),
      );
      await this.#stop();
      const logs = new Map<number, MemberLog>();
      for (const { id, name, dataDir, failure } of this.#correct)
        logs.set(id, { ...(await readLog(cluster, id, name, dataDir)), ended: failure !== undefined });
      return this.#conclude(reports, logs, signal.aborted);
    } finally {
      await this.#stop();
    }
  }

  /** Interrupted before the first message: there is nothing to check. */
  #giveUp(): ExitCode {
    const { terminal } = this.#cli;
    if (terminal.json) {
      const [agreement, totality, validity, integrity] = Array(4).fill('undecided');
      const facts = { notes: [], gone: [], lines: 0, interrupted: true };
      terminal.emit({ event: 'verdict', agreement, totality, validity, integrity, ...facts }, '');
    }
    terminal.talk('interrupted before a line was broadcast: there is nothing to judge');
    return EXIT.interrupted;
  }

  get #correct(): readonly MemberHandle[] {
    return this.#members.filter(({ adversary }) => adversary === undefined);
  }

  get #alive(): readonly MemberHandle[] {
    return this.#correct.filter(({ failure }) => failure === undefined);
  }

  /** The answer of a member; undefined if it ended in the meantime, which is reported once. */
  async #unlessEnded<Value>(member: MemberHandle, asked: Promise<Value>): Promise<Value | undefined> {
    try {
      return await asked;
    } catch (error) {
      if (member.failure === undefined) throw error;
      this.#reportEnded();
      return undefined;
    }
  }

  /** Reports members that ended, and whether the guarantees still hold. */
  #reportEnded(): void {
    const { f, adversaries } = this.#plan;
    for (const member of this.#members) {
      const { failure, name } = member;
      if (failure === undefined || this.#mourned.has(member)) continue;
      this.#mourned.add(member);
      const ended = this.#members.filter(({ id, failure: why }) => why !== undefined && !adversaries.has(id));
      const faulty = ended.length + adversaries.size;
      const promised =
        faulty > f
          ? `${faulty} faulty members are more than f=${f}: the guarantees no longer hold`
          : `the others continue without it: ${faulty} of at most f=${f} members are faulty`;
      this.#cli.terminal.warn(`${failure.message}; ${promised}`, failure.hint);
      if (this.#cli.terminal.json)
        this.#cli.terminal.emit({ event: 'ended', member: name, why: failure.message }, '');
    }
  }

  #introduce({ definition }: ClusterFolder): void {
    const { terminal } = this.#cli;
    const { n, f, adversaries } = this.#plan;
    const { quorums } = definition.committee;
    const [form, echo] =
      f > 0
        ? ['Bracha with early delivery', `${quorums.echoEarly} of the others`]
        : ['Bracha', `${quorums.echo}`];
    terminal.talk(
      `quorumcast demo  ${count(n, 'member')}, of which ${f} may be faulty\n` +
        `  ${form}, mutual TLS 1.3, durable logs\n` +
        `  quorums: echo ${echo}, amplify ${quorums.amplify}, deliver ${quorums.deliver}   cluster ${definition.shortDigest}\n` +
        `  data in ${this.#dir}`,
    );
    for (const [id, kind] of adversaries)
      terminal.talk(`  ${definition.members[id]?.name} is Byzantine: it ${ADVERSARIES[kind].summary}`);
    if (adversaries.size > f) {
      terminal.warn(
        `${adversaries.size} Byzantine members are more than f=${f}: the guarantees no longer hold`,
      );
    }
    if (terminal.json) {
      const byzantine = Object.fromEntries(
        Array.from(adversaries, ([id, kind]) => [definition.members[id]?.name, kind]),
      );
      terminal.emit(
        {
          event: 'cluster',
          members: n,
          faulty: f,
          digest: definition.shortDigest,
          byzantine,
          dir: this.#dir,
        },
        '',
      );
    }
  }

  #start(cluster: ClusterFolder, id: number): MemberHandle {
    const adversary = this.#plan.adversaries.get(id);
    return new MemberHandle(cluster, id, { demo: 'broadcast', adversary }, (seen) => this.#seen.push(seen));
  }

  /**
   * Waits until all members are connected, since a faulty one that connects late could not deceive anyone. Shows progress if
   * it takes long, and gives up in the end.
   */
  async #allReady(signal: AbortSignal): Promise<void> {
    const ready = Promise.all(this.#members.map((member) => member.ready)).then(() => true);
    const patience = new AbortController();
    try {
      for (let waitedMs = 0; waitedMs < READY_MS_MAX; waitedMs += READY_TELL_MS) {
        const later = pause(READY_TELL_MS, false, { signal: patience.signal }).catch(() => false);
        await unlessAborted(Promise.race([ready, later]), signal);
        if (signal.aborted || (await Promise.race([ready, Promise.resolve(false)]))) return;
        for (const line of await this.#unready()) this.#cli.terminal.talk(`  waiting for ${line}`);
      }
    } finally {
      patience.abort();
    }
    throw new QuorumcastError('ERR_TIMEOUT', (await this.#unready()).join('; '), {
      hint: 'check whether the machine is overloaded, or whether connections to 127.0.0.1 are blocked',
      retryable: true,
    });
  }

  async #unready(): Promise<readonly string[]> {
    const waiting = new Map<string, string[]>();
    const reports = await Promise.all(this.#members.map((member) => member.call('report')));
    for (const [id, { reasons }] of reports.entries()) {
      for (const reason of reasons) {
        waiting.set(reason, [...(waiting.get(reason) ?? []), this.#members[id]?.name ?? '']);
      }
    }
    return Array.from(waiting, ([reason, names]) => `${names.join(', ')}: ${reason}`);
  }

  /** Broadcasts each line from the next correct member. Now and then a faulty one broadcasts a message of its own. */
  async #broadcastAll(text: TextLines, signal: AbortSignal): Promise<void> {
    const { terminal } = this.#cli;
    const bar = terminal.watched
      ? new SingleBar({ format: '  [{bar}] {value} lines  {duration_formatted}', clearOnComplete: true })
      : undefined;
    const inFlight = new Set<Promise<unknown>>();
    const liars = this.#members.filter(({ adversary }) => adversary !== undefined);
    let lines = 0;
    bar?.start(0, 0);
    try {
      for await (const line of text) {
        if (signal.aborted) break;
        this.#reportEnded();
        const alive = this.#alive;
        const member = alive[lines % Math.max(1, alive.length)];
        if (member === undefined) break;
        track(inFlight, this.#broadcast(member, line));
        lines += 1;
        const liar = liars[lines % Math.max(1, liars.length)];
        if (liar !== undefined && lines % LIE_EVERY_LINES === 1)
          track(inFlight, this.#unlessEnded(liar, tellTale(liar, lines)));
        bar?.setTotal(lines);
        bar?.update(this.#submitted.length);
        while (inFlight.size >= IN_FLIGHT_MAX) await Promise.race(inFlight);
      }
      await unlessAborted(Promise.all(inFlight), signal);
    } finally {
      bar?.stop();
    }
    terminal.talk(`  ${count(this.#submitted.length, 'line')} accepted`);
    if (lines === 0) terminal.warn('there was no line to broadcast: the checks below are trivially true');
  }

  async #broadcast(member: MemberHandle, payload: Uint8Array): Promise<void> {
    const seq = await this.#unlessEnded(member, member.broadcast(payload));
    if (seq === undefined) this.#unsure.push({ sender: member.id, payload });
    else this.#submitted.push({ sender: member.id, seq, payload });
  }

  /**
   * Waits until all lines are delivered at every correct member and their logs are equally long, or nothing changes any more.
   */
  async #settle(signal: AbortSignal): Promise<void> {
    let last = '';
    let since = performance.now();
    let calm = 0;
    while (!signal.aborted && performance.now() - since < PATIENCE_MS) {
      const reports = await Promise.all(
        this.#alive.map((member) => this.#unlessEnded(member, member.call('report'))),
      );
      const counts = reports.map((report) => report?.deliveredBySender.join() ?? '');
      if (counts.length === 0) return;
      const complete = new Set(counts).size === 1 && this.#allDelivered(counts[0] ?? '');
      const now = counts.join(';');
      if (now !== last) since = performance.now();
      calm = complete && now === last ? calm + 1 : 0;
      if (calm >= 5) return;
      last = now;
      await pause(POLL_MS);
    }
  }

  #allDelivered(counts: string): boolean {
    const delivered = counts.split(',').map(Number);
    const due = new Map<number, number>();
    const alive = new Set<number>(this.#alive.map(({ id }) => id));
    for (const { sender, seq } of this.#submitted)
      if (alive.has(sender)) due.set(sender, Math.max(seq, due.get(sender) ?? 0));
    return Array.from(due).every(([sender, seq]) => (delivered[sender] ?? 0) >= seq);
  }

  #conclude(
    reports: readonly (MemberReport | undefined)[],
    logs: ReadonlyMap<number, MemberLog>,
    interrupted: boolean,
  ): ExitCode {
    const { terminal } = this.#cli;
    const names = this.#members.map(({ name }) => name);
    const rows = this.#members.map(({ id, name, adversary, failure }, index) => {
      const role = failure === undefined ? (adversary ?? 'correct') : 'gone';
      return { name, role, log: logs.get(id), report: reports[index] };
    });
    const senders = this.#members.map(({ adversary, failure }) => {
      if (adversary !== undefined) return 'liar';
      return failure === undefined ? 'correct' : 'gone';
    });
    const sent = { submitted: this.#submitted, unsure: this.#unsure };
    const found = judge([...logs.values()], sent, senders, (sender) => names[sender] ?? '?');
    showMembers(terminal, rows, names);
    showLies(
      terminal,
      this.#seen,
      [...logs.values()],
      this.#members.filter(({ adversary }) => adversary !== undefined),
    );
    const gone = [...this.#mourned].map(({ failure }) => failure?.message ?? '');
    showVerdict(terminal, found, gone, { lines: this.#submitted.length, interrupted });
    const findings = [found.agreement, found.totality, found.validity, found.integrity];
    if (findings.includes('violated')) return EXIT.failed;
    if (interrupted) return EXIT.interrupted;
    return findings.includes('undecided') ? EXIT.unknown : EXIT.ok;
  }

  async #stop(): Promise<void> {
    await Promise.all(this.#members.map((member) => member.stop()));
  }
}

/** Reads the deliveries from a member's log after its process has ended. */
async function readLog(
  { definition }: ClusterFolder,
  id: number,
  name: string,
  dir: string,
): Promise<MemberLog> {
  const { committee, digest: cluster, limits } = definition;
  const store = await FileStore.open({ dir, cluster, committee, self: committee.member(id) });
  try {
    const delivered: MemberLog['delivered'][number][] = [];
    for (let from = 1; from <= store.deliveredCount; from = delivered.length + 1) {
      for (const { sender, firstSeq, payload } of await store.deliveries(from, 4_096)) {
        const batch = decodeBatch(payload, limits);
        const messages = batch.ok ? batch.value : [];
        for (const [index, message] of messages.entries()) {
          delivered.push({ sender, seq: firstSeq + index, payload: copyBytes(message) });
        }
      }
    }
    return { name, delivered };
  } finally {
    await store.close();
  }
}

async function tellTale(liar: MemberHandle, line: number): Promise<void> {
  await liar.broadcast(
    new TextEncoder().encode(`dinner ${Math.ceil(line / LIE_EVERY_LINES)}: serve at seven`),
  );
}

function track(inFlight: Set<Promise<unknown>>, work: Promise<unknown>): void {
  const tracked = work.finally(() => inFlight.delete(tracked));
  inFlight.add(tracked);
  tracked.catch(() => undefined);
}
