import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import type { NodeStatus } from '../../clusters/host/options/api.ts';
import { JOIN_HINT } from '../../clusters/member/change/joining-node.ts';
import type { EpochsView } from '../../clusters/member/epochs/changing-node.ts';
import type { EpochsOnDisk } from '../../clusters/member/epochs/epochs-on-disk.ts';
import type { Config } from '../../clusters/server/config/load.ts';
import type { ProposalsView } from '../../node/calls/epochs.ts';
import { describeBlockingChange } from '../../node/calls/health.ts';
import { quirksOf } from '../../protocol/order/versions.ts';
import { formatBytes } from '../shell/terminal.ts';
import { reasonsWith } from '../text/reasons.ts';
import { stalledProposals } from '../text/stalled-proposals.ts';
import { type DoctorFinding, fail, note, ok, warn } from './finding.ts';

const WAITS_HINT =
  'restore the members that the change waits for; if that is impossible, replace this definition with one that gives them up: docs/clusters/guides/operations.md, "A member lost its disk"';
const FILE_HINT = 'replace the file with the definition in force; the node also starts with the older file';

const PAST_HINT =
  'restart with `--past-epochs drop` to let retention delete them once nobody needs them, or with `--past-epochs keep` to keep them deliberately';
const LEFT_HINT = 'stop its node permanently; what it delivered remains in its data directory';

/** Whether the node waits for its first epoch, before which it has no streams and its peers do not know it. */
export function isJoining({ state, streams }: NodeStatus): boolean {
  return state === 'joining' && streams.length === 0;
}

/** Examines the epoch of a running node, a pending change, and what it waits for. `view`: undefined if the node reports none. */
export function examineRunningEpoch(
  status: NodeStatus,
  view: EpochsView | undefined,
  file: ClusterDefinition | undefined,
): readonly DoctorFinding[] {
  const { reasons, storage, blockedBy, waitingChange } = status;
  const { epoch, digest } = status.cluster;
  const next = view?.next;
  const findings: DoctorFinding[] = [];
  if (view?.left === true) return [fail('epoch', reasons[0] ?? '', LEFT_HINT)];
  if (isJoining(status)) {
    findings.push(warn('epoch', [`epoch ${epoch} has not begun here`, ...reasons].join('\n'), JOIN_HINT));
  } else if (blockedBy !== undefined) {
    const { remedy } = blockedBy;
    const details = (next?.reasons ?? []).filter((reason) => !remedy.includes(reason));
    findings.push(fail('epoch', [describeBlockingChange(blockedBy), ...details].join('\n'), remedy));
  } else if (waitingChange !== undefined) {
    const text = `epoch ${epoch} runs; the change to epoch ${waitingChange.epoch} waits for ${waitingChange.waitsFor.join(', ')}`;
    findings.push(warn('epoch', text, waitingChange.remedy));
  } else if (next === undefined) {
    findings.push(ok('epoch', `epoch ${epoch} runs, digest ${digest}; no change is under way`));
  } else if (
    status.switching === undefined &&
    status.reasons.length > 0 &&
    reasonsWith(status, 'broadcasts-wait').length === 0
  ) {
    const text = `epoch ${epoch} runs; switching to epoch ${next.epoch} (${next.digest}): commands continue`;
    findings.push(
      note('epoch', [text, ...next.reasons].join('\n'), 'wait: the members switch by themselves'),
    );
  } else {
    const without = next.givenUp.length === 0 ? '' : ` without ${next.givenUp.join(', ')}`;
    const text = `epoch ${epoch} runs; switching to epoch ${next.epoch} (${next.digest})${without} since ${next.since}: new broadcasts wait`;
    findings.push(warn('epoch', [text, ...next.reasons].join('\n'), WAITS_HINT));
  }
  // An outdated cluster file is normal in an ordered cluster: members change epochs by vote, which leaves the file as
  // it is.
  const isKept = file?.ordered === true && file.epoch < epoch && file.name === status.cluster.name;
  if (file !== undefined && !isKept && file.shortDigest !== digest && file.shortDigest !== next?.digest) {
    const text = `the running node has cluster ${digest}, the file is ${file.shortDigest}`;
    findings.push(
      file.epoch < epoch
        ? warn('cluster', `${text}, of epoch ${file.epoch}: the node has switched epochs`, FILE_HINT)
        : fail('cluster', text, 'restart the node to load the file, or restore the old file'),
    );
  }
  if (!storage.durable) {
    const text =
      'the running node has no data directory: it cannot restart in this epoch, nor change to another';
    findings.push(
      warn('data', text, 'let the others give it up; then start it with a new key and a data directory'),
    );
  }
  return [
    ...findings,
    ...olderOrder(view?.orderVersion),
    ...earlierLogs(storage.earlierBytes, storage.dropsEarlier),
  ];
}

/** Fails for an order under which a retry can run twice. `version`: undefined if the cluster has no order. */
function olderOrder(version: number | undefined): readonly DoctorFinding[] {
  if (version === undefined || !quirksOf(version).savesLossily) return [];
  const hint = 'upgrade all members, and vote for `quorumcast cluster propose --ordered --key NAME.key`';
  if (!quirksOf(version).forgetsKeys) {
    const text = `the cluster has version ${version} of the order: a throw or a restart can change a plain object that holds instances of classes`;
    return [warn('order', text, hint)];
  }
  return [
    fail(
      'order',
      `the cluster has version ${version} of the order: a late retry of a command can run again, and a plain object keeps the changes of a command that throws`,
      hint,
    ),
  ];
}

/** Warns of proposals that have enough votes and cannot take effect. */
export function examineProposals(view: ProposalsView | undefined): readonly DoctorFinding[] {
  return stalledProposals(view).map(({ summary, reasons }) => warn('epoch', summary, reasons.join('; ')));
}

/** Examines the epoch of a stopped node, and any pending change, from its data directory. */
export function examineStoppedEpoch(
  { present, next, left, earlierBytes, dropsEarlier }: EpochsOnDisk,
  file: ClusterDefinition | undefined,
  setting?: Config['pastEpochs'],
): readonly DoctorFinding[] {
  if (present === undefined)
    return [
      ok(
        'epoch',
        'there is no log yet, as before a first start; a member that ran before needs its old folder',
      ),
    ];
  const findings: DoctorFinding[] = [
    ok('epoch', `the current epoch is ${present.epoch}, digest ${present.digest}`),
  ];
  if (next !== undefined && left)
    return [fail('epoch', `this member left the cluster with epoch ${next.epoch}`, LEFT_HINT)];
  if (next !== undefined) {
    const text = `a change to epoch ${next.epoch} (${next.digest}) is under way since ${next.since}`;
    findings.push(
      warn('epoch', text, 'start the node: it resumes the change, and the others wait for its END'),
    );
  }
  if (file?.ordered === false && file.epoch < present.epoch) {
    const text = `the file is of epoch ${file.epoch}, and this member has switched to epoch ${present.epoch}`;
    findings.push(warn('cluster', text, FILE_HINT));
  }
  return [
    ...findings,
    ...olderOrder(present.orderVersion),
    ...earlierLogs(earlierBytes, setting === undefined ? dropsEarlier || undefined : setting === 'drop'),
  ];
}

/** Suggests retention for past epochs, unless the operator has chosen to keep them. */
function earlierLogs(bytes: number, drops: boolean | undefined): readonly DoctorFinding[] {
  if (!(bytes > 0)) return [];
  const text = `logs of earlier epochs take ${formatBytes(bytes)} in addition to the limit`;
  if (drops === true) return [ok('disk', `${text}, until retention drops them`)];
  const kept = `${text}, until you remove them`;
  return [drops === false ? ok('disk', kept) : warn('disk', kept, PAST_HINT)];
}
