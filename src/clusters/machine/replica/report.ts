// Computes the state and the reasons for waiting that a replica shows in `status()`.

import type { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { MachineState, MachineWait } from '../../../node/calls/machines.ts';
import type { Applier } from '../apply/applier.ts';
import type { ClockWatch } from '../control/clock-watch.ts';
import type { Objection } from '../deployment/objections.ts';
import { divergenceText } from '../divergence/divergence.ts';
import { type DivergenceWatch, majorityOf } from '../divergence/watch.ts';
import { failureText } from '../executor/agreed/deployment.ts';
import type { EpochMembers } from '../executor/model/steps.ts';
import { ON_DEMAND } from '../executor/rules/check-rules.ts';
import type { Peers } from '../messaging/peers.ts';
import type { StateFetcher } from './state-fetcher.ts';

/** A replica is reported as lagging once it has been behind for this long. */
const LAGGING_MS = 5_000;
/** A healthy member may need this long to find a state. Only then does its report speak of a loss. */
const ASKING_MS = 30_000;
/** The text of an exception can quote a command, so reports cut it to this length. */
const EXCEPTION_LENGTH = 200;
const REORDERING =
  'it needs a quorum to order a command that it may have confirmed before it stopped: start the other members';

/** The parts of a replica from which its report is computed. */
export interface Observed {
  readonly name: string;
  readonly failed: QuorumcastError | undefined;
  /** Set while the name of the machine seems to be a slip. */
  readonly misspelt: QuorumcastError | undefined;
  readonly diskFailure: QuorumcastError | undefined;
  /** Describes damage that was found in the state or the outcome log. */
  readonly damage: string | undefined;
  readonly fetcher: StateFetcher | undefined;
  readonly applier: Applier | undefined;
  readonly watch: DivergenceWatch | undefined;
  readonly isCurrent: boolean;
  /** Whether commands of this member have waited long for the others to report their clocks. */
  readonly awaitsClocks: boolean;
  readonly isReordering: boolean;
  /**
   * The version of the rules whose functions this program lacks, if the machine needed them before it changed to agreed
   * rules.
   */
  readonly lackedVersion: number | undefined;
  /** Why this member does not send the agreed rules that the machine waits for. */
  readonly withheldRules: Objection | undefined;
  readonly peers: Peers;
  readonly clocks: ClockWatch;
  readonly epoch: EpochMembers;
  readonly ordered: number;
  readonly nowMs: number;
}

export function stateOf({
  failed,
  misspelt,
  diskFailure,
  fetcher,
  applier,
  isCurrent,
  isReordering,
  epoch,
  nowMs,
}: Observed): MachineState {
  if (failed !== undefined) return 'stopped';
  if (applier?.diverged !== undefined) return 'diverged';
  if (diskFailure !== undefined || misspelt !== undefined || isReordering) return 'waiting';
  if (fetcher !== undefined) return 'fetching';
  if (applier?.recoveryWait !== undefined) return 'waiting';
  if (applier === undefined || !isCurrent) return 'starting';
  const { machine } = applier;
  if (machine.version === 0)
    return (machine.deploymentStatus(epoch)?.kind ?? 'awaited') === 'awaited' ? 'starting' : 'waiting';
  if (machine.next.kind === 'migrate') return 'waiting';
  return nowMs - (applier.backpressure.behindSinceMs ?? nowMs) >= LAGGING_MS ? 'lagging' : 'running';
}

/** Lists what the replica waits for, the most urgent first. */
export function waitsOf(observed: Observed): MachineWait[] {
  const { failed, diskFailure, fetcher, applier } = observed;
  if (failed !== undefined) return [wait('operator', [], sentence(failed))];
  if (observed.misspelt !== undefined) return [wait('operator', [], sentence(observed.misspelt))];
  if (observed.isReordering) return [wait('state', observed.peers.all, REORDERING)];
  return [
    ...divergenceWaits(observed),
    ...otherBeginnings(observed),
    ...(diskFailure ? [wait('disk', [], `it resumes once it can write again: ${diskFailure.message}`)] : []),
    ...(fetcher ? [fetcherWait(fetcher, observed)] : []),
    ...(applier ? applierWaits(applier, observed) : []),
    // Damage comes last: the first entry is used to explain why calls wait, and damage blocks no call.
    ...(observed.damage ? [wait('damage', [], observed.damage)] : []),
  ];
}

function divergenceWaits({ applier, watch, epoch }: Observed): MachineWait[] {
  const diverged = applier?.diverged;
  const differing = watch?.comparison.differing ?? [];
  if (diverged === undefined)
    return differing.length === 0
      ? []
      : [
          wait(
            'differing',
            differing,
            `the state of ${differing.join(', ')} differs from that of this member`,
          ),
        ];
  const what = `it has diverged: its state ${divergenceText(diverged)}`;
  if (watch?.remedy === 'exhausted')
    return [
      wait('operator', diverged.members, `${what}. Repairs have not helped: fix its program, and restart it`),
    ];
  return [
    wait(
      'majority',
      diverged.members,
      `${what}. It waits for ${majorityOf(epoch)} members with the same state`,
    ),
  ];
}

/**
 * Reports the peers whose outcome log begins at a different index. Such logs are never compared, so a difference in
 * state would otherwise go unnoticed.
 */
function otherBeginnings({ applier, peers }: Observed): MachineWait[] {
  const own = applier?.base;
  const others = own === undefined ? [] : peers.withLog((base) => base !== own);
  const text = `the outcome log of ${others.join(', ')} has a different beginning from that of this member`;
  return others.length === 0 ? [] : [wait('differing', others, text)];
}

function fetcherWait(
  fetcher: StateFetcher,
  { name, peers, epoch, lackedVersion, nowMs }: Observed,
): MachineWait {
  const { providers, progress, isNewcomer, takesRecovered, possibleHolders } = fetcher;
  if (providers !== undefined) {
    const done = progress === undefined ? '' : `: ${progress.pieces} of about ${progress.of} pieces`;
    return wait('pieces', providers, `it fetches the state from ${providers.join(', ')}${done}`);
  }
  if (possibleHolders.length > 0)
    return wait(
      'state',
      possibleHolders,
      `it does not know whether its vote has begun the machine, and needs ${epoch.f + 1} members that offer the same state, or confirmation from ${possibleHolders.join(', ')} that they have none. If the machine was never used, remove its NAME.state here`,
    );
  const holders = peers.withLog(() => true);
  if (lackedVersion !== undefined)
    return wait(
      'state',
      peers.all,
      `it lacks the functions of version ${lackedVersion}, and waits for a state under agreed rules. If the machine has not moved over to those, start this member with the functions`,
    );
  if (takesRecovered)
    return holders.length === 0
      ? wait(
          'state',
          peers.all,
          'it needs the recovered state: start a member with the backup (`--from-backup DIR`, also if it has run without), and run the machine there',
        )
      : wait('pieces', holders, `it fetches the recovered state from ${holders.join(', ')}`);
  const others = peers.all.filter((peer) => !holders.includes(peer));
  const { obstacle } = fetcher;
  if (obstacle?.kind === 'named' && holders.length <= epoch.f && nowMs - fetcher.sinceMs < ASKING_MS)
    return wait('state', others, 'the definition names this machine: it asks its peers for the state');
  if (obstacle?.kind === 'named' && holders.length <= epoch.f)
    return wait(
      'state',
      others,
      `the definition names this machine, and no member has proved its state: start one that has it, or restore a backup. Only if no copy is left, \`quorumcast cluster propose --without-machine ${name}\` lets it BEGIN ANEW`,
    );
  if (obstacle?.kind === 'unconfirmed' && isNewcomer)
    return wait(
      'state',
      obstacle.members,
      `the members have changed, so this machine may exist: it waits for the state of ${obstacle.members.join(', ')}, or for confirmation that they have none. For a new machine, \`quorumcast cluster propose\` records which machines exist`,
    );
  const anew =
    isNewcomer && obstacle === undefined
      ? `, or ${epoch.names.length - epoch.f} that agree that it is new`
      : '';
  const awaited = holders.length > epoch.f ? holders : others;
  const { formerConsumer } = fetcher;
  const gone =
    formerConsumer === undefined || holders.length > 0
      ? ''
      : `. Its own state is gone: put it back. Only if no copy is left, \`quorumcast consumers delete ${formerConsumer}\` and a restart at ${epoch.names.length - epoch.f} members BEGIN THE MACHINE ANEW`;
  return wait(
    'state',
    awaited,
    `it needs ${epoch.f + 1} members that offer the same state${anew}; it waits for ${awaited.join(', ')}${gone}`,
  );
}

function applierWaits(applier: Applier, observed: Observed): MachineWait[] {
  const { peers, epoch, ordered } = observed;
  const { machine, base, index } = applier;
  const { next, unsavable } = machine;
  const running = peers.runtimes.map(({ name }) => name);
  const absent = peers.all.filter((name) => !running.includes(name));
  const waits: MachineWait[] = applier.recoveryWait ? [applier.recoveryWait] : [];
  if (next.kind === 'migrate')
    waits.push(
      wait('migration', [], `it migrates to version ${next.version}, and is at step ${next.steps + 1}`),
    );
  if (index < ordered && ['starting', 'lagging'].includes(stateOf(observed)))
    waits.push(wait('backlog', [], `it has ${ordered - index} ordered messages to apply`));
  if (unsavable !== undefined) waits.push(wait('operator', [], sentence(unsavable)));
  const lacksTicks = machine.tickMs !== ON_DEMAND && !machine.isAwake(epoch);
  if (machine.tickMs !== undefined && machine.now === 0 && !lacksTicks)
    waits.push(wait('time', absent, `commands wait until ${epoch.f + 1} members have reported their clocks`));
  else if (observed.awaitsClocks || lacksTicks)
    waits.push(wait('time', absent, `commands wait until ${2 * epoch.f + 1} members report their clocks`));
  if (machine.isPaused && machine.isAwake(epoch)) {
    const awaitsRenewal = machine.resumeMessage(0) === undefined;
    const until = awaitsRenewal
      ? `until ${epoch.f + 1} members run the machine and have applied them`
      : 'behind those of the others';
    waits.push(wait('backlog', [], `this member's commands were expensive, so its next ones wait ${until}`));
  }
  if (base === undefined)
    waits.push(
      wait(
        'beginning',
        absent,
        `states are not compared until ${epoch.names.length - epoch.f} members run this release`,
      ),
    );
  const { withheldVersion: withheld } = machine;
  if (withheld !== undefined)
    waits.push(
      wait(
        'version',
        [],
        `version ${machine.version + 1} of the rules does not take effect: ${withheld.text}; ${withheld.hint}`,
      ),
    );
  const upgrade = machine.upgrade(epoch);
  if (upgrade?.isOpening) {
    const others = [...upgrade.waitingFor, ...upgrade.differing];
    const why = 'until a quorum has rules with `clients: true`';
    waits.push(wait('clients', others, `commands of clients wait ${why}; not ready: ${others.join(', ')}`));
  } else if (upgrade !== undefined) {
    const { version, waitingFor, differing } = upgrade;
    const why = [
      ...waitingFor.map((name) => `${name} is not ready`),
      ...differing.map((name) => `${name} has different code`),
    ];
    waits.push(
      wait(
        'version',
        [...waitingFor, ...differing],
        `version ${version} of the rules waits: ${why.join(', ')}`,
      ),
    );
  }
  return [
    ...waits,
    ...rulesWaits(applier, observed),
    ...tickWaits(applier),
    ...observed.clocks.findings(epoch),
  ];
}

function rulesWaits({ machine }: Applier, { epoch, withheldRules }: Observed): MachineWait[] {
  const status = machine.deploymentStatus(epoch);
  if (status === undefined) return [];
  const { kind, agreed } = status;
  const what = `version ${agreed.version} of the rules (${agreed.digest.slice(0, 16)})`;
  if (withheldRules !== undefined) {
    const remedy = `Propose rules again, as version ${agreed.version}; ${withheldRules.hint}`;
    return [wait('rules', [], `${what} does not take effect: ${withheldRules.text}. ${remedy}`)];
  }
  if (kind === 'awaited')
    return [
      wait('rules', epoch.names, `${what} waits until a member that has the file has put it into the order`),
    ];
  if (kind === 'object') {
    const remedy = 'Change it to a version with `transact`, and propose rules as the version after that';
    return [wait('rules', [], `${what} cannot take effect while the machine is a plain object. ${remedy}`)];
  }
  const why =
    kind === 'misplaced'
      ? `${what} cannot take effect, since it does not follow version ${machine.version}`
      : failureText(agreed, kind, machine.deploymentError?.slice(0, EXCEPTION_LENGTH));
  return [wait('rules', [], `${why}. Propose rules again, as version ${machine.version + 1}`)];
}

function tickWaits({ machine: { tickFailure } }: Applier): MachineWait[] {
  if (tickFailure === undefined) return [];
  const { handler, count, text } = tickFailure;
  const calls = count === 1 ? 'call' : `${count} calls`;
  return [wait('tick', [], `\`${handler}\` threw in its last ${calls}: ${text.slice(0, EXCEPTION_LENGTH)}`)];
}

function sentence({ message, hint }: QuorumcastError): string {
  return hint === '' ? message : `${message}: ${hint}`;
}

function wait(code: MachineWait['code'], members: readonly string[], text: string): MachineWait {
  return { code, members, text };
}
