import { join } from 'node:path';
import { isLoopback } from '../../base/loopback.ts';
import { visible } from '../../base/visible.ts';
import { pause } from '../../clusters/client/requests/pause.ts';
import type { NodeStatus, PeerView } from '../../clusters/host/options/api.ts';
import { limitTrouble } from '../../clusters/host/platform/host-limits.ts';
import { slowLeaders } from '../../node/calls/attention.ts';
import type { ProposalsView } from '../../node/calls/epochs.ts';
import { describeBlockingChange } from '../../node/calls/health.ts';
import { awayAdvice } from '../../node/calls/link-advice.ts';
import { NodeClient } from '../http/http-client.ts';
import { ifAnswered, limitsOf, settledStatus, withReach } from '../http/node-health.ts';
import { pathFrom, readText } from '../input/files.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { CommandError, describeError, usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { interruptSignal } from '../shell/interrupt.ts';
import { count, formatBytes, formatDuration, type Terminal } from '../shell/terminal.ts';
import { machineText, reasonLines } from '../text/machine-text.ts';
import { reasonsWith } from '../text/reasons.ts';
import { stalledProposals } from '../text/stalled-proposals.ts';
import { progressTroubles, type Trouble, voteTroubles } from '../text/troubles.ts';

/** Options of `status`. */
export interface StatusOptions extends ReachOptions {
  readonly all?: boolean;
  readonly dir?: string;
  readonly watch?: boolean;
}

const WATCH_MS = 2_000;
const ORDER_USUAL_MS = 2_000;
const CLEAR_SCREEN = '\u001b[2J\u001b[H';

/** Shows the status of one node, or of all. */
export async function run(cli: Cli, args: readonly string[], options: StatusOptions): Promise<ExitCode> {
  if (options.all !== true && args.length > 0)
    throw usage('addresses require --all', 'or name one with --http URL');
  if (options.all !== true && options.dir !== undefined) throw usage('--dir requires --all');
  const once = async (): Promise<ExitCode> => {
    const client = await NodeClient.of(cli, options);
    if (options.all === true) return showAll(cli.terminal, await askAll(cli, client, args, options.dir));
    const status = await settledStatus(client).catch((error: unknown) =>
      withLastFailure(cli, options, error),
    );
    if (cli.terminal.json) return showOne(cli.terminal, status, undefined, []);
    const proposals = await proposalsOf(client, status);
    const troubles = [...(await troublesOf(client, status)), ...voteTroubles(proposals, status.name)];
    return showOne(cli.terminal, status, proposals, troubles, options);
  };
  if (options.watch !== true) return once();
  const signal = interruptSignal();
  let exit: ExitCode = EXIT.ok;
  while (!signal.aborted) {
    if (cli.terminal.screen) cli.terminal.raw(CLEAR_SCREEN);
    try {
      exit = await once();
    } catch (error) {
      exit = EXIT.failed;
      cli.terminal.error(error);
    }
    await pause(WATCH_MS, signal);
  }
  return exit;
}

/** Throws the error of a request. If the service of this member has ended with a failure, the error names that. */
async function withLastFailure({ cwd, env }: Cli, { http }: ReachOptions, error: unknown): Promise<never> {
  const isOwn = http === undefined && !env['QUORUMCAST_HTTP'];
  if (!isOwn || !(error instanceof CommandError) || error.code !== 'ERR_UNREACHABLE') throw error;
  const [{ loadConfig }, { ServiceFolder }] = await Promise.all([
    import('../../clusters/server/config/load.ts'),
    import('../service/folder.ts'),
  ]);
  const { supervised, dataDir } =
    (await loadConfig({ cwd, env, flags: {} }).catch(() => undefined))?.config ?? {};
  const last = supervised === true && dataDir ? await new ServiceFolder(dataDir).lastFailure() : undefined;
  if (last === undefined) throw error;
  throw new CommandError(
    'ERR_UNREACHABLE',
    `${error.message}. Its service has failed: ${visible(last.message)}`,
    {
      hint: last.hint,
      definite: error.definite,
      retryable: true,
      cause: error,
    },
  );
}

/**
 * Fetches the proposals for the next epoch. The response also has the full digest of the current definition, which `run
 * --lost` needs. Returns undefined if the request fails, so that the status is still shown.
 */
async function proposalsOf(client: NodeClient, { cluster }: NodeStatus): Promise<ProposalsView | undefined> {
  if (!cluster.ordered) return undefined;
  const view = await client.json<ProposalsView>('/v1/proposals').catch(() => undefined);
  return view?.epoch === cluster.epoch && /^[0-9a-f]{64}$/.test(view.digest) ? view : undefined;
}

/** The peers that are away, the member's own progress, and the limits of its host. */
async function troublesOf(client: NodeClient, status: NodeStatus): Promise<readonly Trouble[]> {
  const view =
    status.peers.missing.length === 0
      ? undefined
      : await ifAnswered<{ peers: readonly PeerView[] }>(client, '/v1/peers');
  const away = (view?.peers ?? []).flatMap((peer) => {
    const message = reasonsWith(status, 'away').find(({ member }) => member === peer.name)?.text;
    return message === undefined || peer.connected ? [] : [{ message, hint: awayAdvice(peer, status.id) }];
  });
  const limits = ((await limitsOf(client)) ?? []).flatMap((limit) => limitTrouble(limit) ?? []);
  return [...away, ...progressTroubles(status), ...limits];
}

function showOne(
  terminal: Terminal,
  status: NodeStatus,
  proposals: ProposalsView | undefined,
  troubles: readonly Trouble[],
  reach: ReachOptions = {},
): ExitCode {
  const { cluster, peers, storage, pending, blockedBy } = status;
  const digest = proposals?.digest;
  const notInRemedy = status.reasons.filter((reason) => blockedBy?.remedy.includes(reason) !== true);
  const reasons = [
    ...blockedLines(status, '  '),
    // A reason that is also a trouble stays in its place, and gets the hint.
    ...[...new Set([...notInRemedy, ...troubles.map(({ message }) => message)])].flatMap((message) => [
      `  ${visible(message)}`,
      ...troubles.flatMap((one) => (one.message === message ? [`    -> ${visible(one.hint)}`] : [])),
    ]),
    ...stalledProposals(proposals).flatMap((one) => [`  ${one.summary}`, ...reasonLines(one, '    ')]),
  ];
  const bySender = status.streams.map(({ name, delivered }) => `${name} ${delivered}`).join(', ');
  const missing = peers.missing.length === 0 ? '' : `, missing ${peers.missing.join(', ')}`;
  const log = storage.durable
    ? `log ${formatBytes(storage.bytes)} of at most ${formatBytes(storage.boundBytes)}, deliveries from d${storage.first} on, position ${storage.position}, sync ${formatDuration(storage.syncMs)}`
    : 'memory only: after a restart this member is refused in the same epoch';
  const refusals = Object.entries(status.refusals).map(([reason, times]) => `${reason} ${times}`);
  const refused = refusals.length === 0 ? [] : [`  refused ${refusals.join(', ')}`];
  terminal.emit(
    status,
    [
      `${status.name}  ${stateText(terminal, status)}  ${standingText(status)}`,
      ...reasons.map((line) => withReach(line, reach)),
      `  cluster ${cluster.name}  epoch ${cluster.epoch}  definition digest ${cluster.digest}  n=${cluster.n} f=${cluster.f} ${cluster.form}`,
      ...(digest === undefined ? [] : [`  whole digest ${digest}`]),
      `  peers ${peers.up}/${peers.total}${missing}`,
      `  delivered ${status.delivered}: ${bySender}`,
      ...orderOf(status),
      ...machinesOf(status),
      `  stalled ${status.stalled}, evidence ${status.evidence}, pending ${count(pending.messages, 'message')}`,
      ...refused,
      ...slowConsumers(status),
      `  ${log}`,
      ...earlier(status),
      `  up ${formatDuration(status.uptimeMs)}, version ${status.version}, protocol memory at most ${formatBytes(status.memoryBoundBytes)}`,
    ].join('\n'),
  );
  return isWell(status) ? EXIT.ok : EXIT.unknown;
}

function isWell({ state, blockedBy, machines = [] }: NodeStatus): boolean {
  return state === 'ready' && blockedBy === undefined && machines.every(({ ready }) => ready);
}

function blockedLines({ blockedBy }: NodeStatus, prefix: string): string[] {
  if (blockedBy === undefined) return [];
  return [
    ...reasonLines({ reasons: [describeBlockingChange(blockedBy)] }, prefix),
    ...reasonLines({ reasons: [blockedBy.remedy] }, '  -> '),
  ];
}

function stateName({ state, blockedBy }: NodeStatus): string {
  return blockedBy === undefined ? state : 'blocked';
}

/**
 * One line for each state machine. A machine's reasons for waiting are added only if it is ready, because those of
 * other machines are already printed among the node's reasons.
 */
function machinesOf({ machines = [] }: NodeStatus): string[] {
  return machines.flatMap((machine) => [
    `  machine ${machine.name} ${machineText(machine)}`,
    ...(machine.ready ? reasonLines(machine, '    ') : []),
  ]);
}

/** The size of earlier epochs, which the upper bound of the log size does not include. */
function earlier({ storage }: NodeStatus): string[] {
  if (!(storage.earlierBytes > 0)) return [];
  const until = storage.dropsEarlier === true ? 'retention drops' : 'you remove';
  return [`  logs of earlier epochs ${formatBytes(storage.earlierBytes)} in addition, until ${until} them`];
}

function orderOf(status: NodeStatus): string[] {
  const { order } = status;
  if (order === undefined) return [];
  const waiting =
    order.waiting === 0 ? 'nothing waits' : `${count(order.waiting, 'message')} without an index`;
  // Under load some round is always under way, and lacks something.
  const reasons = order.waitingMs < ORDER_USUAL_MS ? [] : order.reasons.map((reason) => `    ${reason}`);
  const suspended = slowLeaders(status).map(
    ({ name, suspendedUntil }) =>
      `    ${name} was late as a leader, and is suspended until round ${suspendedUntil}`,
  );
  return [`  order ${order.ordered}, ${waiting}, round ${order.round}`, ...reasons, ...suspended];
}

function slowConsumers({ consumers }: NodeStatus): string[] {
  if (consumers.named === 0) return [];
  const lost = consumers.lost === 0 ? '' : `, ${count(consumers.lost, 'message')} lost to them`;
  return [
    `  ${count(consumers.named, 'named consumer')}, the slowest ${count(consumers.lag, 'message')} behind${lost}`,
  ];
}

function stateText(terminal: Terminal, status: NodeStatus): string {
  return terminal.style(isWell(status) ? 'green' : 'yellow', stateName(status));
}

/** A member that has left has no links, which says nothing about the cluster. */
function standingText(status: NodeStatus): string {
  const { margin } = status;
  const hasLeft = reasonsWith(status, 'left').length > 0;
  return hasLeft ? 'no longer a member' : `margin ${margin} (${marginText(margin)})`;
}

function marginText(margin: number): string {
  if (margin < 0) return 'too few members are up: nothing is delivered';
  return margin === 0 ? 'no further failure is tolerated' : `${margin} more may fail before delivery stops`;
}

interface Answer {
  readonly url: string;
  readonly status?: NodeStatus;
  readonly error?: string;
}

/** A member whose HTTP address is not known, as another member sees it. */
interface NotAsked {
  readonly name: string;
  readonly connected: boolean;
  readonly seenBy: string;
}

async function askAll(
  cli: Cli,
  client: NodeClient,
  urls: readonly string[],
  dir: string | undefined,
): Promise<readonly (Answer | NotAsked)[]> {
  if (dir !== undefined)
    return Promise.all((await urlsOf(pathFrom(cli.cwd, dir))).map((url) => ask(client.other(url))));
  if (urls.length > 0) return Promise.all(urls.map((url) => ask(client.other(url))));
  const first = await ask(client);
  if (first.status === undefined) throw unreachable(first);
  return findOthers(client, first.status);
}

/**
 * Members do not know each other's HTTP addresses. `dev` assigns consecutive ports, so those are probed on this machine; no
 * response there does not mean that the member is down.
 */
async function findOthers(client: NodeClient, own: NodeStatus): Promise<readonly (Answer | NotAsked)[]> {
  const base = new URL(client.url);
  const firstPort = Number(base.port || 80) - own.id;
  const isLocal = base.pathname === '/' && isLoopback(base.hostname);
  const { peers } = await client.json<{ peers: readonly PeerView[] }>('/v1/peers');
  const others = peers.map(async ({ id, name, connected }) => {
    const port = firstPort + id;
    if (isLocal && port >= 1 && port <= 65_535) {
      const answer = await ask(client.other(`${base.protocol}//${base.hostname}:${port}`));
      if (answer.status?.name === name && answer.status.cluster.digest === own.cluster.digest) return answer;
    }
    return { name, connected, seenBy: own.name };
  });
  const answers = await Promise.all(others);
  return answers.toSpliced(own.id, 0, { url: client.url, status: own });
}

async function ask(client: NodeClient): Promise<Answer> {
  try {
    return { url: client.url, status: await settledStatus(client, { timeoutMs: 5_000 }) };
  } catch (error) {
    return { url: client.url, error: describeError(error).message };
  }
}

function unreachable({ url, error }: Answer): CommandError {
  return new CommandError('ERR_UNREACHABLE', error ?? `no node answers at ${url}`, {
    hint: 'name the nodes: `quorumcast status --all URL...`, or --dir of `quorumcast dev`',
    retryable: true,
  });
}

async function urlsOf(dir: string): Promise<readonly string[]> {
  const path = join(dir, 'nodes.json');
  const text = await readText(path, 'name the folder that `quorumcast dev` printed');
  try {
    const { nodes } = JSON.parse(text) as { nodes: readonly { http: string }[] };
    return nodes.map(({ http }) => http);
  } catch (cause) {
    throw new CommandError('ERR_USAGE', `${path} is not a valid list of nodes`, { cause });
  }
}

function showAll(terminal: Terminal, all: readonly (Answer | NotAsked)[]): ExitCode {
  const answers = all.filter((entry) => 'url' in entry);
  const notAsked = all.filter((entry) => 'seenBy' in entry);
  const statuses = answers.flatMap(({ status }) => (status === undefined ? [] : [status]));
  if (terminal.json) {
    for (const { url, status, error } of answers)
      terminal.emit(status === undefined ? { url, error } : { url, ...status }, '');
    for (const member of notAsked) terminal.emit(member, '');
  } else {
    const head = [
      'MEMBER',
      'STATE',
      'PEERS',
      'EPOCH',
      'DIGEST',
      'DELIVERED',
      'STALLED',
      'EVIDENCE',
      'MARGIN',
      'VERSION',
    ];
    const rows = answers.map(({ url, status }) =>
      status === undefined ? [url, 'no answer'] : rowOf(status),
    );
    terminal.table([head, ...rows], [5, 6, 7, 8]);
    for (const status of statuses)
      for (const line of blockedLines(status, `${status.name}: `)) terminal.emit({}, line);
    for (const { name, machines = [] } of statuses)
      for (const machine of machines.filter(({ ready, reasons }) => !ready || reasons.length > 0))
        terminal.emit(
          {},
          [`${name}: machine ${machine.name} ${machineText(machine)}`, ...reasonLines(machine, '  ')].join(
            '\n',
          ),
        );
    for (const { name, connected, seenBy } of notAsked)
      terminal.emit(
        {},
        `${name} was not asked; ${seenBy} ${connected ? 'is connected to it' : 'has no link to it'}`,
      );
    if (notAsked.length > 0)
      terminal.talk(
        '  -> name their HTTP addresses: `quorumcast status --all URL...`, or --dir of `quorumcast dev`',
      );
  }
  const digests = new Set(statuses.map(({ cluster }) => cluster.digest));
  if (digests.size > 1)
    terminal.warn('not one cluster: the digests differ; compare with `quorumcast cluster diff`');
  const margin = Math.min(...statuses.map((status) => status.margin));
  if (statuses.length > 0) terminal.talk(`margin ${margin}: ${marginText(margin)}`);
  if (statuses.length === 0) return EXIT.failed;
  const allReady = statuses.length === answers.length && statuses.every(isWell);
  return allReady && digests.size === 1 ? EXIT.ok : EXIT.unknown;
}

function rowOf(status: NodeStatus): string[] {
  const { cluster, peers } = status;
  return [
    status.name,
    stateName(status),
    `${peers.up}/${peers.total}`,
    String(cluster.epoch),
    cluster.digest,
    String(status.delivered),
    String(status.stalled),
    String(status.evidence),
    String(status.margin),
    status.version,
  ];
}
