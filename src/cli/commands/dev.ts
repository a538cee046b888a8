import { setMaxListeners } from 'node:events';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { toHex } from '../../base/bytes.ts';
import { faultyMax, quorums } from '../../base/committee/quorum.ts';
import { shellWord } from '../../base/shell-word.ts';
import { inTemporaryFolder } from '../../host/platform/temporary-folder.ts';
import { runCompanion } from '../dev/companion.ts';
import { RulesReloader } from '../dev/rules-reloader.ts';
import { applySeed } from '../dev/seed.ts';
import { readSeed, type Seed } from '../dev/seed-file.ts';
import { signInVariables } from '../dev/sign-in.ts';
import { askEach } from '../dev/vote-wait.ts';
import { DEFAULT_URL } from '../http/http-client.ts';
import { exists, pathFrom } from '../input/files.ts';
import {
  type ClusterFolder,
  makeClusterFolder,
  nodesFileOf,
  openClusterFolder,
} from '../local/cluster-folder.ts';
import { ClusterProcesses, type MemberProcess, type ProcessExit } from '../local/cluster-processes.ts';
import { ClusterWatch } from '../local/cluster-watch.ts';
import { FirstCopies, showRulesOutput } from '../local/rules-output.ts';
import { loadMachines, requireOrder } from '../member/machine-modules.ts';
import { holderOf } from '../member/port-holder.ts';
import { freeRow, isPortFree } from '../member/ports.ts';
import { type RulesInput, rulesOption } from '../rules/input.ts';
import { openBrowser } from '../shell/browser.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError, usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { aborted, interruptSignal, unlessAborted } from '../shell/interrupt.ts';
import { count, formatDuration, type Terminal } from '../shell/terminal.ts';
import { listMachines } from '../state/client.ts';
import { machineText, reasonLines } from '../text/machine-text.ts';

/** Options of `dev`. */
export interface DevOptions {
  readonly members?: number;
  readonly faulty?: number;
  readonly port?: number;
  readonly http?: number;
  readonly signIn?: string;
  readonly public?: number | true;
  readonly ordered?: boolean;
  readonly changes?: 'quorum' | 'all';
  readonly rules?: readonly string[];
  readonly machine?: readonly string[];
  readonly dir?: string;
  readonly keep?: boolean;
  readonly seed?: string;
  readonly exec?: string;
  readonly open?: boolean;
  readonly byzantine?: readonly string[];
  readonly logLevel: string;
}

const MEMBERS_DEFAULT = 4;
const PORT_DEFAULT = 7_400;
const HTTP_DEFAULT = 7_480;
const PUBLIC_DEFAULT = 7_580;

/** Runs all members of a cluster on this machine until Ctrl-C. */
export async function run(cli: Cli, args: readonly string[], flags: DevOptions): Promise<ExitCode> {
  const options = { ...flags, rules: [...args, ...(flags.rules ?? [])] };
  const signal = interruptSignal();
  const began = performance.now();
  const { dir, keep } = options;
  const machines = (options.machine ?? []).map((file) => pathFrom(cli.cwd, file));
  const isReused = dir !== undefined && (await exists(join(pathFrom(cli.cwd, dir), 'cluster.json')));
  if (options.public !== undefined && machines.length === 0 && options.rules.length === 0 && !isReused)
    throw usage(
      '--public serves the clients of a state machine',
      'add --rules FILE or --machine FILE, with rules that have `clients: true`',
    );
  if (options.seed !== undefined && machines.length === 0 && options.rules.length === 0 && !isReused)
    throw usage('--seed submits commands to a state machine', 'add --rules FILE or --machine FILE');
  const seed = options.seed === undefined ? undefined : await readSeed(cli.cwd, options.seed);
  // Load the rules before starting any member, so that a mistake in them is reported once, not by every member.
  if ((await unlessAborted(loadMachines(machines), signal)) === undefined) return EXIT.ok;
  const reloader = new RulesReloader(cli, options.rules);
  const rules = await unlessAborted(reloader.build(), signal);
  if (rules === undefined) return EXIT.ok;
  const life = { began, signal, machines, rules, reloader, seed, isReused };
  if (dir === undefined && keep !== true)
    return inTemporaryFolder('dev', (path) => live(cli, options, { ...life, dir: path, temporary: true }));
  const path = dir === undefined ? await mkdtemp(join(tmpdir(), 'quorumcast-dev-')) : pathFrom(cli.cwd, dir);
  return live(cli, options, { ...life, dir: path, temporary: false });
}

interface Life {
  readonly dir: string;
  readonly began: number;
  readonly signal: AbortSignal;
  readonly machines: readonly string[];
  readonly rules: readonly RulesInput[];
  readonly reloader: RulesReloader;
  readonly seed: Seed | undefined;
  readonly isReused: boolean;
  readonly temporary: boolean;
}

async function live(cli: Cli, options: DevOptions, life: Life): Promise<ExitCode> {
  const { terminal } = cli;
  const { machines, rules, reloader } = life;
  const ending = new AbortController();
  const { signal } = ending;
  setMaxListeners(0, signal);
  void aborted(life.signal).then(() => ending.abort());
  const signIn = await signInVariables(cli.cwd, options);
  const folder = await prepare(life, options);
  requireOrder(folder.definition, [...machines, ...(options.rules ?? [])]);
  const byzantine = await liars(options.byzantine ?? [], folder);
  await requirePorts(folder);
  // Nothing that the rules log is printed until the members are ready, because they repeat old lines while they replay
  // their logs.
  let isReady = false;
  const copies = new FirstCopies();
  let companion: Promise<boolean> | undefined;
  const processes = await ClusterProcesses.start(folder, {
    signal,
    byzantine,
    logLevel: options.logLevel,
    machines,
    namedUsers: nodesFileOf(folder),
    publicPorts: await publicPortsOf(options, folder),
    variables: signIn && new Map(folder.members.slice(0, 1).map(({ name }) => [name, signIn])),
    onLost: (member, exit) => {
      if (!signal.aborted) tellLost(terminal, member, exit);
    },
    onRulesOutput: (member, output) => {
      if (!byzantine.has(member.name) && copies.isFirst(member.name, output) && isReady)
        showRulesOutput(terminal, output);
    },
  }).catch((error: unknown) => {
    // Ignore the failure after Ctrl-C: the signal reaches the whole process group, and kills members that are still
    // starting.
    if (!signal.aborted) throw error;
    return undefined;
  });
  if (processes === undefined) return EXIT.ok;
  try {
    introduce(terminal, processes, byzantine, life);
    const honest = processes.members.filter(({ name }) => !byzantine.has(name));
    // Start watching before the cluster is ready, so that its first deliveries are shown too.
    const watching = new ClusterWatch(terminal, honest, signal, () => !reloader.isIdle).run();
    const ended = Promise.all([watching, ...processes.members.map(({ exited }) => exited)]);
    await Promise.race([allReady(terminal, processes), aborted(signal)]);
    isReady = true;
    const areInForce =
      !signal.aborted && (await unlessAborted(reloader.deployFirst(honest, rules, signal), signal));
    let running = 0;
    if (!signal.aborted) {
      // Do not run `--exec` with stale rules: the command may be a test, which must only pass on the rules in the
      // files.
      if (areInForce !== true && options.exec !== undefined) {
        terminal.warn('the command of --exec was not started, because these rules are not in force');
        return EXIT.failed;
      }
      running = (await unlessAborted(tellMachines(terminal, honest), signal)) ?? 0;
      if (running > 0) tellState(terminal, life, options);
      if (life.seed !== undefined && areInForce !== true)
        terminal.warn('--seed is skipped, because these rules are not in force');
      else if (life.seed !== undefined)
        await applySeed(
          terminal,
          life.seed,
          { dir: folder.dir, http: honest.find((one) => one.running)?.http ?? '' },
          signal,
        );
    }
    if (!signal.aborted) {
      tellReady(terminal, processes, life, running > 0);
      if (options.open === true) openBrowser(pageOf(processes.members));
      if (options.exec !== undefined) companion = runCompanion(cli, options.exec, processes, signal);
      void reloader.follow(honest, signal);
    }
    await Promise.race([aborted(signal), ended, companion ?? ended]);
  } finally {
    if (signal.aborted) terminal.talk('closing');
    ending.abort();
    await processes.stopAll();
  }
  return (await companion) === true || life.signal.aborted ? EXIT.ok : EXIT.failed;
}

/** Opens an existing folder, or creates a new one. */
async function prepare({ dir, rules, isReused }: Life, options: DevOptions): Promise<ClusterFolder> {
  if (isReused) {
    const folder = await openClusterFolder(dir);
    refuseOther(folder, options);
    return folder;
  }
  const members = options.members ?? MEMBERS_DEFAULT;
  const faulty = options.faulty ?? faultyMax(members);
  requirePossible(members, faulty);
  const ports = inRow(options.port ?? PORT_DEFAULT, members, '--port');
  const httpPorts = inRow(options.http ?? HTTP_DEFAULT, members, '--http');
  const both = ports.find((port) => httpPorts.includes(port));
  if (both !== undefined)
    throw usage(
      `port ${both} would be used for both members and HTTP`,
      'choose port ranges for --port and --http that do not overlap',
    );
  await requireFree(ports, '--port');
  await requireFree(httpPorts, '--http');
  const { changes } = options;
  const ordered =
    options.ordered === true || options.machine !== undefined || rules.length > 0 || changes === 'quorum';
  return makeClusterFolder(dir, {
    members,
    faulty,
    ordered,
    changes,
    rules: rulesOption(rules),
    ports,
    httpPorts,
  });
}

/** @throws CommandError ERR_USAGE, which explains n >= 3f+1 */
function requirePossible(members: number, faulty: number): void {
  try {
    quorums(members, faulty);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw usage(error.message, 'change --members or --faulty');
  }
}

/**
 * Refuses flags that contradict the existing cluster in `--dir`. It cannot be changed: its keys, ports and f are
 * signed.
 */
function refuseOther({ dir, definition, members }: ClusterFolder, options: DevOptions): void {
  const { n, f } = definition.committee;
  const firstPort = Number(members[0]?.address.split(':').at(-1));
  const firstHttp = Number(members[0]?.httpListen.split(':').at(-1));
  const differs = <Value>(flag: string, wanted: Value | undefined, is: Value): void => {
    if (wanted === undefined || wanted === is) return;
    throw usage(
      `${flag} ${wanted} does not match the cluster in ${dir}, which has ${is}`,
      'omit the flag, or name another --dir',
    );
  };
  differs('--members', options.members, n);
  differs('--faulty', options.faulty, f);
  differs('--changes', options.changes, definition.changes);
  differs('--port', options.port, firstPort);
  differs('--http', options.http, firstHttp);
  if (options.ordered === true && !definition.ordered)
    throw usage(
      `the cluster in ${dir} has no total order of messages`,
      'omit --ordered, or name another --dir',
    );
}

function inRow(first: number, length: number, flag: string): readonly number[] {
  if (first + length - 1 > 65_535) throw usage(`${flag} ${first} is too high for ${count(length, 'port')}`);
  return Array.from({ length }, (_, index) => first + index);
}

/** @throws CommandError ERR_ADDRESS_IN_USE with the busy port and a free range */
async function requireFree(ports: readonly number[], flag: string): Promise<void> {
  const speaks = flag === '--port' ? 'peers' : 'http';
  for (const port of ports) {
    if (await isPortFree(port)) continue;
    const other = await freeRow((ports.at(-1) ?? port) + 1, ports.length);
    throw new CommandError(
      'ERR_ADDRESS_IN_USE',
      `port ${port} is in use${await holderOf('127.0.0.1', port, speaks)} (${flag} ${ports[0]}, ${count(ports.length, 'port')} in a row)`,
      {
        hint: other === undefined ? `choose others with ${flag}` : `these are free: ${flag} ${other}`,
        retryable: true,
      },
    );
  }
}

async function publicPortsOf(
  options: DevOptions,
  { members }: ClusterFolder,
): Promise<ReadonlyMap<string, number> | undefined> {
  if (options.public === undefined) return undefined;
  const ports = inRow(options.public === true ? PUBLIC_DEFAULT : options.public, members.length, '--public');
  await requireFree(ports, '--public');
  return new Map(members.map(({ name }, at) => [name, ports[at] ?? 0]));
}

async function requirePorts({ members }: ClusterFolder): Promise<void> {
  for (const { name, address, httpListen, configFile } of members) {
    for (const [text, speaks, where] of [
      [address, 'peers', 'the cluster definition'],
      [httpListen, 'http', configFile],
    ] as const) {
      const port = Number(text.split(':').at(-1));
      if (port === 0 || (await isPortFree(port))) continue;
      const holder = await holderOf('127.0.0.1', port, speaks);
      throw new CommandError(
        'ERR_ADDRESS_IN_USE',
        `port ${port} of ${name} is in use${holder} (from ${where})`,
        {
          hint: 'this cluster may already be running: stop it, or start another with --dir and --port',
          retryable: true,
        },
      );
    }
  }
}

async function liars(
  given: readonly string[],
  { definition }: ClusterFolder,
): Promise<ReadonlyMap<string, string>> {
  const found = new Map<string, string>();
  if (given.length === 0) return found;
  const { requireAdversary } = await import('../sim/adversary.ts');
  for (const item of given.flatMap((list) => list.split(','))) {
    const [name = '', kind = ''] = item.split('=');
    if (definition.memberNamed(name) === undefined) {
      const names = definition.members.map((member) => member.name).join(', ');
      throw usage(
        `--byzantine ${item}: there is no member "${name}"`,
        `the members are ${names}; write p3=equivocate`,
      );
    }
    if (kind === '')
      throw usage(`--byzantine ${item} does not say how ${name} lies`, `write ${name}=equivocate`);
    found.set(name, requireAdversary(kind));
  }
  return found;
}

function introduce(
  terminal: Terminal,
  { folder: { definition, dir }, members }: ClusterProcesses,
  byzantine: ReadonlyMap<string, string>,
  { temporary }: Life,
): void {
  const { n, f } = definition.committee;
  terminal.talk(`quorumcast dev  ${count(n, 'member')}  digest ${definition.shortDigest}`);
  terminal.talk(`  f=${f}: ${f === 0 ? 'no member' : `any ${count(f, 'member')}`} may fail or lie`);
  terminal.talk(`  data ${dir}${temporary ? ' (removed at the end)' : ''}`);
  for (const { name, http, address, public: forClients } of members) {
    const lie = byzantine.get(name);
    const clients = forClients === undefined ? '' : `  clients ${forClients}`;
    terminal.talk(
      `  ${name}  peers ${address}  http ${http}${clients}${lie === undefined ? '' : `  Byzantine: ${lie}`}`,
    );
  }
  if (byzantine.size > f)
    terminal.warn(`${count(byzantine.size, 'member')} lie, but f=${f}: the guarantees no longer hold`);
}

/**
 * Prints the status of each state machine, since one may have stopped before events were watched. Returns their number.
 */
async function tellMachines(terminal: Terminal, members: readonly MemberProcess[]): Promise<number> {
  const first = members.find(({ running }) => running);
  const [machines = []] = first === undefined ? [] : await askEach([first], listMachines);
  for (const machine of machines) {
    const text = [
      `state machine ${machine.name}: ${machineText(machine)}`,
      ...reasonLines(machine, '  '),
    ].join('\n');
    if (machine.ready) terminal.talk(text);
    else terminal.warn(text);
  }
  return machines.length;
}

/** Prints where the state comes from, how long it is kept, and what happens when the rules are saved. */
function tellState(terminal: Terminal, { dir, isReused, temporary }: Life, options: DevOptions): void {
  const { rules = [], machine = [] } = options;
  const origin = isReused ? 'the state is that of the last run' : 'the state is new';
  terminal.talk(
    temporary
      ? `${origin}, and is removed at the end; --dir DIR keeps it`
      : `${origin}, and is kept; to begin anew, stop and delete ${options.dir ?? dir}`,
  );
  if (rules.length > 0)
    terminal.talk(`watching ${rules.join(', ')}: a save brings new rules, and keeps the state`);
  if (machine.length > 0)
    terminal.talk('the functions of --machine are not reloaded; agreed rules (--rules) are');
}

function tellReady(
  terminal: Terminal,
  { folder: { definition, dir }, members }: ClusterProcesses,
  { began }: Life,
  hasMachines: boolean,
): void {
  if (terminal.json) {
    const { n, f, quorums: quorum } = definition.committee;
    const nodes = members.map(({ name, http, address, pid, public: url }) => ({
      name,
      http,
      address,
      pid,
      ...(url !== undefined && { public: url }),
    }));
    const facts = {
      dir,
      digest: definition.shortDigest,
      fullDigest: toHex(definition.digest),
      n,
      f,
      quorum,
      members: nodes,
      page: pageOf(members),
    };
    terminal.emit({ event: 'ready', ...facts }, '');
  }
  const [first] = members;
  const where = first === undefined || first.http === DEFAULT_URL ? '' : ` --http ${first.http}`;
  terminal.talk(`ready in ${formatDuration(performance.now() - began)}; Ctrl-C ends it`);
  // The address is long: on a separate line it fits, and can be copied.
  terminal.talk('to look at the members in a browser:');
  terminal.talk(`  ${pageOf(members)}`);
  terminal.talk('in another terminal:');
  terminal.talk(`  quorumcast ${hasMachines ? 'state' : 'send hello'}${where}`);
}

/**
 * The URL of the first member's web page. It carries the HTTP ports of all members, because a node knows only its own.
 */
function pageOf(members: readonly MemberProcess[]): string {
  const [first] = members;
  const others = members.map(({ name, http }) => `${name}:${new URL(http).port}`);
  return `${first?.http ?? ''}/#members=${others.join(',')}`;
}

/** Waits without a limit, and prints which members are late. */
async function allReady(terminal: Terminal, processes: ClusterProcesses): Promise<void> {
  for (;;) {
    try {
      return await processes.ready();
    } catch (error) {
      if (!(error instanceof CommandError && error.code === 'ERR_TIMEOUT')) throw error;
      terminal.warn(error.message);
    }
  }
}

function tellLost(terminal: Terminal, member: MemberProcess, { code, signal, error }: ProcessExit): void {
  if (terminal.json) terminal.emit({ event: 'exited', member: member.name, code, signal }, '');
  const { logFile } = member.folder;
  if (error === undefined)
    terminal.warn(`${member.name} ended (${signal ?? `code ${code}`}); its log: ${logFile}`);
  else terminal.error(error);
  if (code !== EXIT.config) terminal.talk(`  -> again: quorumcast ${member.args.map(shellWord).join(' ')}`);
}
