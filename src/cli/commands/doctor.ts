import { existsSync } from 'node:fs';
import * as v from 'valibot';
import { visible } from '../../base/visible.ts';
import { openCoinAtStart } from '../../clusters/host/membership/coin-share.ts';
import {
  type ClusterDefinition,
  loadClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import { loadIdentity } from '../../clusters/host/membership/identity/identity.ts';
import type { NodeStatus, PeerView } from '../../clusters/host/options/api.ts';
import type { HostLimit } from '../../clusters/host/platform/host-limits.ts';
import { JOIN_HINT } from '../../clusters/member/change/joining-node.ts';
import type { EpochsView } from '../../clusters/member/epochs/changing-node.ts';
import {
  readEpochsOnDisk,
  type StartingMember,
  startingMember,
} from '../../clusters/member/epochs/epochs-on-disk.ts';
import { refuseJoiningInMemory } from '../../clusters/member/epochs/refusals.ts';
import { type LoadedConfig, loadConfig, requireIdentity } from '../../clusters/server/config/load.ts';
import { ownTokenFile } from '../../clusters/server/own-token.ts';
import { readMemberToken } from '../../host/access/token.ts';
import type { ProposalsView } from '../../node/calls/epochs.ts';
import { dialsHere } from '../../node/calls/link-advice.ts';
import { examineProposals, examineRunningEpoch, examineStoppedEpoch, isJoining } from '../doctor/epochs.ts';
import { type DoctorFinding, fail, failed, note, ok, warn } from '../doctor/finding.ts';
import { examineLimits } from '../doctor/host.ts';
import {
  examineCluster,
  examineDataDir,
  examineDisk,
  examineLog,
  examineMemory,
  examineRecord,
  examineStates,
  examineUsedNames,
  missingDataDir,
} from '../doctor/local.ts';
import { machineFinding } from '../doctor/machines.ts';
import { examinePeer, examineSilentPeer, isDown, peerFinding } from '../doctor/peers.ts';
import { examineFreePorts, examineOpenPorts } from '../doctor/ports.ts';
import { examineOrderAndRecord } from '../doctor/record.ts';
import { examineRestart, examineService } from '../doctor/settings.ts';
import { NodeClient, SilentNode } from '../http/http-client.ts';
import { ifOffered, limitsOf, settledStatus, withReach } from '../http/node-health.ts';
import { exists } from '../input/files.ts';
import { flagsOf, type SettingOptions } from '../input/setting-options.ts';
import { refuseRootIn } from '../member/data-owner.ts';
import { loadMachines, refuseAgreed, requireOrder } from '../member/machine-modules.ts';
import { hasLog, memberSettings } from '../service/settings.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { CommandError } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { count, formatDuration, type Terminal } from '../shell/terminal.ts';
import { NO_PEER, progressTroubles, voteTroubles } from '../text/troubles.ts';

/** Options of `doctor`. */
export interface DoctorOptions extends SettingOptions {
  readonly timeout?: number;
}

const PEER_TIMEOUT_MS = 5_000;

/** Examines a member step by step, and explains how to solve problems. */
export async function run(cli: Cli, _args: readonly string[], options: DoctorOptions): Promise<ExitCode> {
  const report = new Report(cli.terminal);
  const given = await settings(cli, options, report);
  if (given === undefined) return report.conclude();
  const installed = await loadConfig({
    cwd: cli.cwd,
    env: cli.env,
    flags: flagsOf(options),
    file: options.config,
  });
  const service = await examineService(given.config, installed.config.dataDir);
  if (service !== undefined) {
    report.add(service.finding);
    if (service.finding.level === 'warn') report.begins();
    const isUnused = service.state === 'idle' && !(await hasLog(given.config.dataDir || '.'));
    if (service.state === 'starting' || isUnused) {
      // A full disk keeps a service from saving why it does not start.
      const disk = await examineDataDir(given.config.dataDir);
      if (disk.level === 'fail') report.add(disk);
      return report.conclude();
    }
  }
  // An idle service holds the HTTP port. The rest is examined as that of a stopped member.
  const http =
    service?.state === 'idle' ? { ...given.config.http, listen: false as const } : given.config.http;
  const loaded = { ...given, config: { ...given.config, http } };
  const { config } = loaded;
  const timeoutMs = options.timeout ?? PEER_TIMEOUT_MS;
  if (await namesOnlyANode(loaded)) {
    // An unreadable token file has been reported with the settings.
    const live = report.hasFailures ? undefined : await report.attempt('node', () => askNode(loaded));
    if (live !== undefined) {
      report.reach = reachOf(loaded, live, options);
      await examineLive(live, {}, report);
      for (const finding of examineLimits(live.limits ?? [], false)) report.add(finding);
    }
    report.incomplete('--config FILE checks its files too');
    return report.conclude();
  }
  const cluster = await report.attempt('cluster', () => loadClusterDefinition(config.cluster));
  if (cluster !== undefined) report.add(examineCluster(cluster));
  const member = await report.attempt('key', async () => {
    const path = requireIdentity(config);
    if (cluster !== undefined) return startingMember(config.dataDir, cluster, path);
    await loadIdentity(path);
    return undefined;
  });
  if (member !== undefined) report.add(ok('key', `${config.identity} is that of ${member.identity.name}`));
  const self = member && cluster?.memberNamed(member.identity.name);
  const coin = member && (await report.attempt('coin', () => openCoinAtStart(member, config.coin)));
  if (coin !== undefined) report.add(ok('coin', `${config.coin} holds this member's share`));
  const rules = await report.attempt('rules', async () => {
    if (cluster !== undefined) requireOrder(cluster, config.machines);
    const machines = await loadMachines(config.machines);
    if (cluster !== undefined) refuseAgreed(cluster, machines);
    return machines;
  });
  for (const [i, { name, warnings }] of (rules ?? []).entries()) {
    report.add(ok('rules', `${config.machines[i]} is the state machine "${name}"`));
    for (const { message, hint } of warnings) report.add(warn('rules', message, hint));
  }
  report.add(await examineDataDir(config.dataDir));
  if (cluster !== undefined)
    await report.attempt('data', async () => refuseJoiningInMemory(cluster, config.dataDir));
  if (cluster !== undefined) report.add(examineMemory(cluster, config));
  const { dataDir } = config;
  if (cluster !== undefined && dataDir !== false) report.add(await examineDisk(cluster, config, dataDir));
  if (cluster?.record !== undefined && dataDir !== false) report.add(await examineRecord(cluster, dataDir));

  const found = await report.attempt('node', () => runningNode(loaded, self?.name));
  if (found === undefined) return report.conclude();
  const { live, silence } = found;
  for (const finding of examineLimits(live?.limits, config.public.listen !== false)) report.add(finding);
  if (config.signIn !== undefined) {
    const { examineSignIn } = await import('../doctor/sign-in.ts');
    for (const finding of await examineSignIn(config, live?.status.name)) report.add(finding);
  }
  if (live !== undefined) {
    report.reach = reachOf(loaded, live, options);
    await examineLive(live, { cluster, member, timeoutMs }, report);
    for (const finding of await examineOpenPorts(loaded, live.status)) report.add(finding);
    if (cluster !== undefined)
      for (const finding of await examineRestart(config, cluster, live.status)) report.add(finding);
    if (live.status.storage.durable && dataDir !== false && !(await exists(dataDir)))
      report.add(missingDataDir(dataDir));
  } else {
    // Refuse to run as root in another user's data directory: reading a stopped member's files creates a lock there,
    // and one that root owns would prevent the next start.
    if ((await report.attempt('data', () => refuseRootIn(dataDir).then(() => true))) !== true)
      return report.conclude();
    const epochs = dataDir !== false && (await report.attempt('epoch', () => readEpochsOnDisk(dataDir)));
    if (epochs) {
      for (const finding of examineStoppedEpoch(epochs, cluster, config.pastEpochs)) report.add(finding);
      if (epochs.left) return report.conclude();
    }
    if (cluster !== undefined && self !== undefined && dataDir !== false) {
      const { finding, isInUse } = await examineLog(dataDir, cluster, self.name, cli.terminal);
      if (isInUse && silence !== undefined)
        report.add(fail('node', `a process holds the log, but ${silence.message}`, silence.hint));
      else if (finding !== undefined) report.add(finding);
      // Stop here if a process holds the log: the remaining checks and the verdict assume that the member is stopped.
      if (isInUse) return report.conclude();
      for (const found of await examineOrderAndRecord(dataDir, self.name, cli.terminal)) report.add(found);
      for (const found of await examineUsedNames(dataDir, cli.terminal)) report.add(found);
    }
    if (dataDir !== false)
      for (const finding of await examineStates(dataDir, cli.terminal)) report.add(finding);
    for (const finding of await examineFreePorts(loaded, member)) report.add(finding);
    if (member !== undefined)
      await examinePeers(member, epochs !== false && epochs?.present !== undefined, timeoutMs, report);
  }
  return report.conclude();
}

/**
 * Whether the settings give only a node's HTTP address, without a config file or cluster file. That is the case in the
 * folder of a project that `quorumcast dev` runs.
 */
async function namesOnlyANode({ config, file, settings: entries }: LoadedConfig): Promise<boolean> {
  const given = entries.flatMap(({ setting, origin }) => (origin === 'default' ? [] : [setting.key]));
  if (file !== undefined || config.http.listen === false || !given.includes('http.listen')) return false;
  return given.every((key) => /^(?:http|log)\./.test(key)) && !(await exists(config.cluster));
}

/** The options that other commands need to reach this node. They need none if `doctor` has found it without flags. */
function reachOf({ config }: LoadedConfig, { url }: LiveNode, options: DoctorOptions): ReachOptions {
  const flags = flagsOf(options);
  if (
    [options.config, flags['http.listen'], flags['http.tokenFile'], flags['dataDir']].every(
      (flag) => flag === undefined,
    )
  )
    return {};
  const own = config.dataDir === false ? undefined : ownTokenFile(config.serviceDir ?? config.dataDir);
  const tokenFile = config.http.tokenFile ?? (own !== undefined && existsSync(own) ? own : undefined);
  return { http: url, ...(tokenFile !== undefined && { tokenFile }) };
}

interface Members {
  /** The number of members that are up, including this one if it is running. */
  readonly up: number;
  readonly isRunning: boolean;
  /** The number of members needed for delivery. */
  readonly needed: number;
  /** The number of peers at whose address no process listens. */
  readonly down: number;
}

/** Prints findings immediately, and a summary at the end. */
class Report {
  /** Added to the commands in hints. */
  reach: ReachOptions = {};
  readonly #terminal: Terminal;
  readonly #counts = { ok: 0, note: 0, warn: 0, fail: 0 };
  #members: Members | undefined;
  #begins = false;
  /** Advice on how to run the checks that had to be skipped. Undefined if none was skipped. */
  #unchecked: string | undefined;

  constructor(terminal: Terminal) {
    this.#terminal = terminal;
  }

  get hasFailures(): boolean {
    return this.#counts.fail > 0;
  }

  add(finding: DoctorFinding): void {
    const { check, subject, message } = finding;
    const hint = withReach(finding.hint, this.reach);
    const level = finding.level === 'ok' && hint !== '' ? 'note' : finding.level;
    this.#counts[level] += 1;
    const style = level === 'ok' ? 'green' : level === 'fail' ? 'red' : 'yellow';
    const mark = this.#terminal.style(style, (level === 'fail' ? 'FAIL' : level).padEnd(4));
    const what = (subject === '' ? check : subject).padEnd(10);
    const remedy = hint === '' ? '' : `\n-> ${hint}`;
    this.#terminal.emit(
      { ...finding, hint },
      ` ${mark}  ${what} ${(message + remedy).replaceAll('\n', '\n                 ')}`,
    );
  }

  members(members: Members): void {
    this.#members = members;
  }

  /** Notes that the node is waiting for its epoch to begin. */
  begins(): void {
    this.#begins = true;
  }

  /** Notes that a check could not be run. */
  incomplete(remedy: string): void {
    this.#unchecked = remedy;
  }

  async attempt<T>(check: string, action: () => T | Promise<T>): Promise<T | undefined> {
    try {
      return await action();
    } catch (error) {
      this.add(failed(check, error));
      return undefined;
    }
  }

  conclude(): ExitCode {
    const { note: notes, warn: warnings, fail: failures } = this.#counts;
    const { up, needed, down, isRunning } = this.#members ?? { up: 0, needed: 0, down: 0, isRunning: true };
    const margin = up - needed;
    // The margin is the number of members up beyond those needed. Count a stopped member as if it had started.
    const marginRunning = isRunning ? margin : margin + 1;
    const works = failures === 0 && marginRunning >= 0 && !this.#begins;
    // Nothing is wrong, but the member must wait for others. That is normal for the first members that start, and for
    // new ones before an epoch change.
    const waits = failures === 0 && !works && (this.#begins || marginRunning + down >= 0);
    const exit = works && warnings === 0 ? EXIT.ok : works || waits ? EXIT.unknown : EXIT.failed;
    const stopped = isRunning ? '' : `; this one is stopped, with it the margin is ${marginRunning}`;
    const members =
      this.#members === undefined
        ? ''
        : `; ${count(up, 'member')} up, ${needed} needed, margin ${margin}${stopped}`;
    const well = this.#unchecked === undefined ? 'all well' : `no problems found; ${this.#unchecked}`;
    const others = this.#begins
      ? 'its epoch has not begun yet'
      : `${count(down, 'other')} ${down === 1 ? 'is' : 'are'} not up yet`;
    const words = waits
      ? `ready, ${others}`
      : !works
        ? 'cannot work'
        : warnings > 0
          ? 'works, with warnings'
          : notes > 0
            ? `works, with ${count(notes, 'note')}`
            : well;
    this.#terminal.emit(
      {
        event: 'verdict',
        works,
        waits,
        complete: this.#unchecked === undefined,
        warnings,
        failures,
        notes,
        ...(this.#members === undefined ? { up: null, needed: null, margin: null } : { up, needed, margin }),
      },
      ` ${words}: ${count(failures, 'failure')}, ${count(warnings, 'warning')}${members}`,
    );
    return exit;
  }
}

async function settings(cli: Cli, options: DoctorOptions, report: Report): Promise<LoadedConfig | undefined> {
  const loaded = await report.attempt('settings', () =>
    memberSettings(cli, { flags: flagsOf(options), file: options.config }),
  );
  if (loaded === undefined) return undefined;
  report.add(ok('settings', loaded.file ?? 'no config file: flags, variables and defaults'));
  for (const warning of loaded.warnings)
    report.add(warn('settings', warning, 'correct the variable, or unset it'));
  const { tokenFile } = loaded.config.http;
  if (tokenFile !== undefined) await report.attempt('http', () => readMemberToken(tokenFile));
  return loaded;
}

interface LiveNode {
  readonly url: string;
  readonly status: NodeStatus;
  readonly peers: readonly PeerView[];
  /** The node's epoch, and any pending change. Undefined if the node does not report them. */
  readonly epochs: EpochsView | undefined;
  readonly proposals: ProposalsView | undefined;
  readonly limits: readonly HostLimit[] | undefined;
}

/** Distinguishes a node's status response from the JSON of another program. */
const nodeAnswers = v.object({
  status: v.object({
    name: v.string(),
    state: v.string(),
    margin: v.number(),
    peers: v.object({ up: v.number() }),
  }),
  view: v.object({ peers: v.array(v.object({ name: v.string() })) }),
});

/** Asks the node at the HTTP address of the settings, if there is such an address. @throws CommandError */
async function askNode({ config }: LoadedConfig): Promise<LiveNode | undefined> {
  const { listen } = config.http;
  if (listen === false) return undefined;
  const client = await NodeClient.at(listen, config);
  const status = await settledStatus(client);
  const view = await client.json<{ peers: readonly PeerView[] }>('/v1/peers');
  if (!v.safeParse(nodeAnswers, { status, view }).success) throw client.notANode();
  const epochs = await ifOffered<EpochsView>(client, '/v1/epochs');
  const proposals = status.order && (await ifOffered<ProposalsView>(client, '/v1/proposals'));
  return { url: client.url, status, peers: view.peers, epochs, proposals, limits: await limitsOf(client) };
}

/**
 * This member's own node, if it runs and answers. With `silence` it may run, and be too busy to answer.
 * @throws CommandError ERR_FORBIDDEN if it wants another token
 */
async function runningNode(
  loaded: LoadedConfig,
  name: string | undefined,
): Promise<{ readonly live?: LiveNode; readonly silence?: SilentNode }> {
  if (name === undefined) return {};
  try {
    const live = await askNode(loaded);
    return live?.status.name === name ? { live } : {};
  } catch (error) {
    if (error instanceof SilentNode) return { silence: error };
    if (error instanceof CommandError && error.code !== 'ERR_FORBIDDEN') return {};
    throw error;
  }
}

/** What the member's files say, as far as they are here. */
interface OwnFiles {
  readonly cluster?: ClusterDefinition | undefined;
  readonly member?: StartingMember | undefined;
  readonly timeoutMs?: number;
}

async function examineLive(
  { url, status, peers, epochs, proposals }: LiveNode,
  { cluster, member, timeoutMs = PEER_TIMEOUT_MS }: OwnFiles,
  report: Report,
): Promise<void> {
  const { state, uptimeMs, margin } = status;
  const running = `runs at ${url}, ${state}, up ${formatDuration(uptimeMs)}`;
  report.add(
    state === 'draining'
      ? warn('node', running, 'it takes no new broadcasts until `quorumcast drain --undo`, or a restart')
      : ok('node', running),
  );
  for (const finding of examineRunningEpoch(status, epochs, cluster)) report.add(finding);
  for (const finding of examineProposals(proposals)) report.add(finding);
  if (isJoining(status)) report.begins();
  if (isJoining(status) || epochs?.left === true) return;
  for (const { message, hint } of voteTroubles(proposals, status.name))
    report.add(note('vote', visible(message), hint));
  const canDial = member?.cluster.shortDigest === status.cluster.digest;
  const findings = peers.map((peer) =>
    canDial && !peer.connected && dialsHere(peer, status.id)
      ? examineSilentPeer(member, peer, status.address, timeoutMs)
      : peerFinding(peer, status.id),
  );
  for (const finding of await Promise.all(findings)) report.add(finding);
  for (const { message, hint, isBlocking } of progressTroubles(status))
    report.add((isBlocking === true ? warn : note)('progress', visible(message), hint));
  for (const machine of status.machines ?? []) report.add(machineFinding(machine));
  if (status.stalled > 0) {
    report.add(
      warn(
        'node',
        status.stalled === 1 ? '1 sender is stalled' : `${status.stalled} senders are stalled`,
        '`quorumcast status` shows which members it waits for',
      ),
    );
  }
  if (status.evidence > 0) {
    report.add(
      warn(
        'node',
        `${status.evidence} kinds of protocol violation were seen`,
        '`quorumcast evidence` shows the details',
      ),
    );
  }
  const up = status.peers.up + 1;
  report.members({ up, isRunning: true, needed: up - margin, down: peers.filter(isDown).length });
}

async function examinePeers(
  member: StartingMember,
  hasRun: boolean,
  timeoutMs: number,
  report: Report,
): Promise<void> {
  const { cluster, identity, joins } = member;
  const others = cluster.members.filter(({ name }) => name !== identity.name);
  const findings = await Promise.all(others.map((peer) => examinePeer(member, peer, timeoutMs)));
  for (const { finding, sure } of findings) {
    report.add(finding);
    if (!sure) report.incomplete('more can be checked while the node runs');
  }
  const { echo, deliver } = cluster.committee.quorums;
  const up = findings.filter(({ finding }) => finding.level === 'ok').length;
  const needed = Math.max(echo, deliver);
  if (joins && up + 1 < needed) {
    report.add(warn('epoch', `epoch ${cluster.epoch} may not have begun`, JOIN_HINT));
    report.begins();
    return;
  }
  if (cluster.changes === 'quorum' && up === 0 && others.length > 0 && hasRun)
    report.add(note('epoch', NO_PEER.message, NO_PEER.hint));
  const down = findings.filter((peer) => peer.isDown).length;
  report.members({ up, isRunning: false, needed, down });
}
