import { EventEmitter, once } from 'node:events';
import { shellWord } from '../../base/shell-word.ts';
import type { ClosableLogger } from '../../clusters/host/logging/logger.ts';
import {
  type ClusterDefinition,
  loadClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import { loadIdentity } from '../../clusters/host/membership/identity/identity.ts';
import { startNode } from '../../clusters/member/create-node/create-node.ts';
import type { ClusterNode, NodeInternals } from '../../clusters/member/epochs/internals.ts';
import { hostMachine, openMachine } from '../../clusters/member/replicate.ts';
import {
  type Config,
  type EffectiveSetting,
  type LoadedConfig,
  loadConfig,
} from '../../clusters/server/config/load.ts';
import type { PublicServer } from '../../clusters/server/http/public/server.ts';
import type { HttpServer } from '../../clusters/server/http/server.ts';
import { loadNodeService, type NodeService } from '../../clusters/server/service.ts';
import { readMemberToken } from '../../host/access/token.ts';
import { QuorumcastError } from '../../host/platform/errors.ts';
import { pathFrom } from '../input/files.ts';
import { flagsOf, type SettingOptions } from '../input/setting-options.ts';
import { forwardingRulesOutput } from '../local/rules-output.ts';
import { type JoinOptions, joinIfAsked, joinRequest, refuseUnjoined } from '../member/admission.ts';
import { refuseRootIn } from '../member/data-owner.ts';
import { giveHeapRoom } from '../member/heap.ts';
import { awaitLastReaders } from '../member/last-readers.ts';
import { watchLimits } from '../member/limit-watch.ts';
import { loadMachines, refuseAgreed, requireOrder } from '../member/machine-modules.ts';
import { blameBusyPort, requireHttpPort, requireTwoPorts } from '../member/ports.ts';
import { requireTokenPlace } from '../member/token-place.ts';
import { watchToken } from '../member/token-watch.ts';
import { newestLogIn, writableService } from '../service/settings.ts';
import { type Supervision, supervise } from '../service/supervise.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError, describeError, usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode, exitCodeOf } from '../shell/exit.ts';
import { aborted, interruptSignal, unlessAborted } from '../shell/interrupt.ts';
import { count, formatDuration } from '../shell/terminal.ts';
import { noteService } from '../shell/unread-output.ts';
import { quorumText } from '../text/cluster-text.ts';

/** Options of `run`. */
export interface RunCommandOptions extends JoinOptions, SettingOptions {
  /** Lets a service manager tell a member that has left the cluster from one that a signal has ended. */
  readonly leftExitCode?: number;
  readonly exitWithParent?: boolean;
  readonly showUndeclared?: boolean;
  readonly withoutToken?: boolean;
  readonly namedUsers?: string;
  readonly byzantine?: string;
  readonly trace?: string;
}

/** How long a shutdown waits for this member's own broadcasts to be delivered before the node closes anyway. */
const DRAIN_MS = 2_000;

/** Runs a member until a signal, its removal from the cluster, the end of its parent, or a fatal error. */
export async function run(cli: Cli, _args: readonly string[], options: RunCommandOptions): Promise<ExitCode> {
  const { terminal } = cli;
  giveHeapRoom();
  const signal = options.exitWithParent === true ? superviseByParent() : interruptSignal();
  noteService(signal);
  try {
    const { env, cwd } = cli;
    const load = (): Promise<LoadedConfig> =>
      loadConfig({ cwd, env, flags: flagsOf(options), file: options.config });
    const loaded = await load();
    for (const warning of loaded.warnings) terminal.warn(warning);
    if (loaded.config.supervised === true) await warnOfOtherDataDir(cli, loaded);
    await refuseRootIn(loaded.config.dataDir);
    const folder = await writableService(loaded);
    if (folder === undefined) {
      await refuseInstructed(loaded.config);
      if ((await runNode(cli, loaded, options, signal)) === undefined) return EXIT.ok;
      await refuseUnjoined(loaded, options);
      return (options.leftExitCode ?? EXIT.ok) as ExitCode;
    }
    refuseJoinFlags(options);
    const logger = (await loadNodeService()).createLogger(loaded.config.log);
    await supervise(
      {
        folder,
        load,
        logger,
        runNode: (settings, supervision, over) => runNode(cli, settings, options, over, supervision),
      },
      signal,
    ).finally(() => logger.close());
    return EXIT.ok;
  } catch (error) {
    if (signal.aborted && error instanceof QuorumcastError && error.code === 'ERR_CLOSED') return EXIT.ok;
    tellParent({ event: 'failed', ...describeError(error) });
    if (options.exitWithParent !== true) throw error;
    const { code } = terminal.error(error);
    return exitCodeOf(code, error);
  }
}

/** Runs one node. Resolves to a text if the member has left the cluster. */
async function runNode(
  cli: Cli,
  loaded: LoadedConfig,
  options: RunCommandOptions,
  signal: AbortSignal,
  supervision?: Supervision,
): Promise<string | undefined> {
  const member = await start(cli, loaded, options, signal, supervision);
  try {
    await supervision?.onRunning();
    return await live(cli, member, signal);
  } finally {
    member.logger.close();
  }
}

/** Without `supervised` the member would run its first log, which a recovery may have made void. */
async function refuseInstructed({ dataDir }: Config): Promise<void> {
  if (dataDir === false || (await newestLogIn(dataDir)) === dataDir) return;
  throw new CommandError('ERR_CONFIG', `${dataDir} has a later log, which a supervised member has begun`, {
    hint: 'put "supervised": true back into the settings',
  });
}

/** The commands in the member's shell instruct the service through the folder that the settings file names. */
async function warnOfOtherDataDir(
  { cwd, terminal }: Cli,
  { config, file, settings }: LoadedConfig,
): Promise<void> {
  const dataDirIn = (all: LoadedConfig['settings'] = []): EffectiveSetting | undefined =>
    all.find(({ setting }) => setting.key === 'dataDir');
  const alone = await loadConfig({ cwd, env: {}, flags: {}, file }).catch(() => undefined);
  if (
    file === undefined ||
    dataDirIn(alone?.settings)?.origin !== file ||
    alone?.config.dataDir === config.dataDir
  )
    return;
  terminal.warn(
    `${dataDirIn(settings)?.origin} overrides dataDir ${alone?.config.dataDir} of ${file}: commands that read only that file do not reach this service`,
  );
}

function refuseJoinFlags(options: JoinOptions): void {
  const request = joinRequest(options);
  if (request === undefined) return;
  const words = [
    ...(options.lost === undefined ? [] : ['--lost', options.lost]),
    ...['--join', request.member, '--digest', request.digest],
    ...(options.address ?? []).flatMap((address) => ['--address', address]),
  ];
  throw usage(
    'this member is supervised, so its service joins',
    `run \`quorumcast service start ${words.map(shellWord).join(' ')}\``,
  );
}

interface RunningMember {
  readonly loaded: LoadedConfig;
  readonly node: ClusterNode;
  readonly http: HttpServer | undefined;
  /** The second HTTP listener, which serves the clients of state machines without a token. Undefined if it is off. */
  readonly forClients: PublicServer | undefined;
  readonly logger: ClosableLogger;
  /** Resolves once each state machine has started or stopped. */
  readonly machines: Promise<unknown>;
  /** Resolves to the first epoch without this member, when the process should end for that reason. */
  readonly left: Promise<number>;
}

async function start(
  cli: Cli,
  loaded: LoadedConfig,
  options: RunCommandOptions,
  signal: AbortSignal,
  supervision: Supervision | undefined,
): Promise<RunningMember> {
  const { config } = loaded;
  const token = await tokenOf(config);
  if (options.withoutToken !== true) requireTokenPlace(config);
  const identityPath = await joinIfAsked(cli, loaded, supervision?.admission ?? options, signal, supervision);
  const cluster = await loadClusterDefinition(config.cluster);
  const identity = await loadIdentity(identityPath);
  requireTwoPorts(config, cluster, identity);
  requireOrder(cluster, config.machines);
  if (supervision === undefined) await requireHttpPort(loaded, identity);
  const service = await loadNodeService();
  const rules = await unlessAborted(loadMachines(config.machines), signal);
  if (rules === undefined) throw new QuorumcastError('ERR_CLOSED', 'interrupted before the member started');
  const log = service.createLogger({
    ...config.log,
    fields: { node: identity.name, epoch: cluster.epoch },
  });
  const logger = options.exitWithParent === true ? forwardingRulesOutput(log, tellParent) : log;
  watchLimits(logger);
  const internals = await internalsOf(cli, options, cluster, logger);
  let hasMachines = false;
  const parts = {
    service,
    token,
    logger,
    namedUsers: options.namedUsers,
    withoutToken: options.withoutToken,
    isOpeningMachines: () => !hasMachines,
  };
  const early: { http?: HttpServer | undefined } = {};
  const waiting = new AbortController();
  const left = new EventEmitter();
  const hasLeft = once(left, 'left').then(([epoch]) => Number(epoch));
  // All other settings are options of the node, under the same names.
  const {
    machines: _machines,
    http: _http,
    public: _public,
    signIn: _signIn,
    log: _log,
    supervised: _supervised,
    serviceDir: _serviceDir,
    ...settings
  } = config;
  const node = await startNode(
    { ...settings, cluster, identity, nextIdentity: `${identityPath}.next`, logger },
    { ...internals, ...(supervision && { keyFolder: supervision.keyFolder }) },
    {
      onEpoch: ({ epoch }) => logger.setFields({ node: identity.name, epoch }),
      onLeft: (epoch) => {
        // A supervising parent decides itself when its members end.
        if (options.exitWithParent !== true) left.emit('left', epoch);
      },
      onJoining: async (joining) => {
        const stop = (): void => void joining.close();
        if (signal.aborted) stop();
        signal.addEventListener('abort', stop, { signal: waiting.signal });
        await early.http?.close();
        await supervision?.onListening();
        early.http = await openHttp(loaded, joining, parts);
        await supervision?.onRunning();
      },
    },
  )
    .finally(() => waiting.abort())
    .catch(async (error: unknown) => {
      await early.http?.close();
      return blameBusyPort(error, 'listen', loaded);
    });
  try {
    await supervision?.onLog(cluster);
    const { definition } = node.current;
    refuseAgreed(definition, rules);
    // A machine may wait for hours, so startup does not block on it. Meanwhile the HTTP status and the log say what it waits
    // for.
    const machines = Promise.allSettled([
      ...rules.map((one) => hostMachine(node, one)),
      ...definition.agreedRules.map(({ machine }) => openMachine(node, machine)),
    ]);
    hasMachines = true;
    await supervision?.onListening();
    early.http ??= await openHttp(loaded, node, parts);
    const { http } = early;
    const forClients = await openPublic(loaded, node, parts, options.showUndeclared === true);
    const { tokenFile } = config.http;
    if (http !== undefined && tokenFile !== undefined && token !== undefined)
      void node.closed.then(watchToken(tokenFile, token, http, logger));
    const isDone = hasLeft.then(async (epoch) => {
      const hint = 'this member has left, and ends once its consumers have read its last messages';
      await awaitLastReaders(node, () => logger.info('epoch.readers', { hint }));
      return epoch;
    });
    return { loaded, node, http, forClients, logger, machines, left: isDone };
  } catch (error) {
    await early.http?.close();
    await node.close();
    throw error;
  }
}

/** The node hooks for `--byzantine` or `--trace`. Loads the code of the simulator only if one of them is given. */
async function internalsOf(
  { cwd }: Cli,
  { byzantine, trace }: RunCommandOptions,
  cluster: ClusterDefinition,
  logger: ClosableLogger,
): Promise<NodeInternals> {
  if (byzantine !== undefined) {
    const { corruptNode, requireAdversary } = await import('../sim/adversary.ts');
    return corruptNode(requireAdversary(byzantine), cluster, logger);
  }
  if (trace === undefined) return {};
  const { recordNode } = await import('../sim/recorder.ts');
  return recordNode(pathFrom(cwd, trace));
}

async function openHttp(
  loaded: LoadedConfig,
  node: ClusterNode,
  parts: {
    readonly service: NodeService;
    readonly token: string | undefined;
    readonly logger: ClosableLogger;
    readonly namedUsers: string | undefined;
    readonly withoutToken: boolean | undefined;
    readonly isOpeningMachines: () => boolean;
  },
): Promise<HttpServer | undefined> {
  const { listen, allowedHosts } = loaded.config.http;
  if (listen === false) return undefined;
  const { startHttp, createMetrics } = parts.service;
  return startHttp({
    node,
    listen,
    token: parts.token,
    dataDir: loaded.config.serviceDir ?? (loaded.config.dataDir || undefined),
    withoutToken: parts.withoutToken,
    logger: parts.logger,
    metrics: createMetrics(node),
    allowedHosts,
    namedUsers: parts.namedUsers,
    isOpeningMachines: parts.isOpeningMachines,
  }).catch((error: unknown) => blameBusyPort(error, 'http.listen', loaded));
}

async function openPublic(
  loaded: LoadedConfig,
  node: ClusterNode,
  { service, logger }: { readonly service: NodeService; readonly logger: ClosableLogger },
  showsUndeclared: boolean,
): Promise<PublicServer | undefined> {
  const { listen, record = false, ...others } = loaded.config.public;
  if (listen === false) return undefined;
  // Pass `record` only if the operator has set it. An explicit `false` always hides the record, whereas without a value
  // the public listener decides for itself whether to show the record.
  const hasRecord = loaded.settings.some(
    ({ setting, origin }) => setting.key === 'public.record' && origin !== 'default',
  );
  const settings = { ...others, ...(hasRecord && { record }), signIn: loaded.config.signIn, showsUndeclared };
  return service
    .startPublic({ ...settings, node, listen, logger, metrics: service.createMetrics(node) })
    .catch((error: unknown) => blameBusyPort(error, 'public.listen', loaded));
}

async function tokenOf({ http }: Config): Promise<string | undefined> {
  return http.listen === false || http.tokenFile === undefined ? undefined : readMemberToken(http.tokenFile);
}

/** Runs until a signal, or until the node closes by itself. Resolves to a text if the member has left the cluster. */
async function live(cli: Cli, member: RunningMember, signal: AbortSignal): Promise<string | undefined> {
  const { node, http } = member;
  const began = performance.now();
  announce(cli, member, 'listening', describe(member));
  if (!isForPeople(member)) logListening(member);
  Promise.all([node.whenReady(), member.machines]).then(
    () => {
      if (!signal.aborted && node.state !== 'closed') announce(cli, member, 'ready', readyText(node, began));
    },
    // The node closed before it reached a quorum, which is reported below.
    () => undefined,
  );
  const ended = await Promise.race([node.closed, aborted(signal), member.left]);
  const left = typeof ended === 'number' ? leftText(node, ended, member.loaded.config) : undefined;
  if (left !== undefined) talk(cli, member, left);
  await member.forClients?.close();
  if (signal.aborted) {
    talk(cli, member, 'closing; a second signal stops the process immediately');
    await drain(node);
  }
  await http?.close();
  const { error, clean } = await node.close();
  if (error !== undefined) throw error;
  announce(cli, member, 'closed', clean ? 'closed' : 'closed at the deadline, with work left undone');
  return left;
}

function leftText(node: ClusterNode, epoch: number, { supervised }: Config): string {
  const dropped = (node.epochs().dropped ?? []).map(({ from, to }) =>
    from === to ? `${from}` : `${from} to ${to}`,
  );
  const lost =
    dropped.length === 0
      ? ''
      : `\nits accepted messages ${dropped.join(', ')} are ordered nowhere: send them again through another member`;
  return `${node.name} left the cluster with epoch ${epoch}${supervised === true ? '' : ', and ends: do not start it again'}${lost}`;
}

function readyText(node: ClusterNode, beganMs: number): string {
  const stopped = (node.status().machines ?? []).filter(({ state }) => state === 'stopped');
  const but = stopped.map(({ name }) => `, but the state machine "${name}" has stopped`);
  return `ready in ${formatDuration(performance.now() - beganMs)}${but.join('')}`;
}

/**
 * Waits a short time for this member's own broadcasts to be delivered. Undelivered ones resume after the next start.
 */
async function drain(node: ClusterNode): Promise<void> {
  const deadline = AbortSignal.timeout(DRAIN_MS);
  try {
    await node.drain({ signal: deadline });
  } catch (error) {
    if (!(error instanceof QuorumcastError)) throw error;
  }
}

/** Reports the start to the parent process, to a program that reads stdout, or to a person. */
function announce(
  cli: Cli,
  member: RunningMember,
  event: 'listening' | 'ready' | 'closed',
  text: string,
): void {
  const { node, http } = member;
  const { epoch, digest, n, f, quorum } = node.cluster;
  const news = {
    event,
    name: node.name,
    address: node.address,
    http: http === undefined ? null : `http://${http.address}`,
    ...(member.forClients && { public: `http://${member.forClients.address}` }),
    pid: process.pid,
    epoch,
    digest,
    n,
    f,
    quorum,
  };
  tellParent(news);
  if (cli.terminal.json) cli.terminal.emit(news, '');
  talk(cli, member, text);
}

/** Logs the addresses for readers that do not see the ready line. */
function logListening({ node, http, logger }: RunningMember): void {
  const { digest, n, f, quorum } = node.cluster;
  logger.info('node.listening', {
    address: node.address,
    http: http?.address ?? 'off',
    digest,
    n,
    f,
    quorum,
  });
}

/** Describes the running member. The cluster is taken from the node, whose epoch may be later than that of its file. */
function describe({ node, http, forClients, loaded }: RunningMember): string {
  const { cluster } = node;
  const { dataDir } = loaded.config;
  return [
    `${node.name}  cluster ${cluster.name}  epoch ${cluster.epoch}  digest ${cluster.digest}`,
    `  ${count(cluster.n, 'member')}, ${quorumText(cluster)}`,
    `  peers ${node.address}   http ${http === undefined ? 'off' : `http://${http.address}`}   data ${dataDir === false ? 'in memory only' : dataDir}`,
    ...(forClients === undefined ? [] : [`  clients http://${forClients.address}`]),
  ].join('\n');
}

function talk(cli: Cli, member: RunningMember, text: string): void {
  if (isForPeople(member)) cli.terminal.talk(text);
}

/** Whether to print messages for people. They would disturb a log that programs read. */
function isForPeople({ loaded }: RunningMember): boolean {
  const { format } = loaded.config.log;
  return format === 'pretty' || (format === 'auto' && process.stderr.isTTY);
}

/**
 * Returns a signal that is aborted when the parent process disconnects or ends. Signals from the terminal reach both
 * processes: the parent handles them, and this one ignores them.
 */
function superviseByParent(): AbortSignal {
  const controller = new AbortController();
  process.on('SIGINT', () => undefined);
  process.on('SIGHUP', () => undefined);
  process.on('SIGTERM', () => controller.abort());
  if (process.connected) process.once('disconnect', () => controller.abort());
  else controller.abort();
  // Unref the IPC channel, which the `disconnect` listener would otherwise keep open after the work has ended.
  process.channel?.unref();
  return controller.signal;
}

/** Sends a message to the parent process, if it listens. */
function tellParent(news: object): void {
  // Ignores the error if the parent has just ended.
  if (process.connected) process.send?.(news, undefined, undefined, () => undefined);
}
