import { setTimeout as pause } from 'node:timers/promises';
import {
  loadClusterDefinition,
  serializeClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import type { EpochsView } from '../../clusters/member/epochs/changing-node.ts';
import { NodeClient } from '../http/http-client.ts';
import { requireDigest } from '../input/digest-check.ts';
import { pathFrom } from '../input/files.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { interruptSignal } from '../shell/interrupt.ts';
import { formatDuration } from '../shell/terminal.ts';

/** Options of `cluster switch`. */
export interface ClusterSwitchOptions extends ReachOptions {
  readonly digest?: string;
  readonly timeout?: number;
}

const POLL_MS = 200;

/** Passes the next definition to a running node, and shows the progress of the change. */
export async function run(
  cli: Cli,
  args: readonly string[],
  options: ClusterSwitchOptions,
): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  const next = await loadClusterDefinition(pathFrom(cwd, args[0] ?? ''));
  requireDigest(next, options.digest);
  const client = await NodeClient.of(cli, options);
  const signal = interruptSignal();
  const began = performance.now();
  const timeoutMs = options.timeout ?? 60_000;
  let view = await client.json<EpochsView>('/v1/epochs', {
    method: 'POST',
    body: Buffer.from(serializeClusterDefinition(next)),
    headers: { 'content-type': 'application/json' },
    signal,
    timeoutMs,
  });
  let told = '';
  while (view.epoch < next.epoch && view.left !== true && performance.now() - began < timeoutMs) {
    const reasons = (view.next?.reasons ?? []).join('\n');
    // Compare the number of reasons and not their texts, which say how long a member has been offline, and so change
    // every second.
    const news = JSON.stringify([view.next?.members, view.next?.reasons.length]);
    if (news !== told && reasons !== '') terminal.talk(reasons);
    told = news;
    await pause(POLL_MS, undefined, { signal }).catch(() => undefined);
    view = await client.json<EpochsView>('/v1/epochs', { signal, timeoutMs: 10_000 });
  }
  if (view.left === true) {
    terminal.emit(
      { event: 'left', ...view },
      `this member left the cluster with epoch ${next.epoch}: stop this node`,
    );
    return EXIT.ok;
  }
  const over = view.epoch >= next.epoch;
  const time = formatDuration(performance.now() - began);
  terminal.emit(
    { event: over ? 'switched' : 'switching', ...view },
    over
      ? `epoch ${view.epoch}  definition digest ${view.digest}  after ${time}`
      : `still in epoch ${view.epoch} after ${time}: switching to ${next.epoch} (${next.shortDigest})`,
  );
  if (over) {
    terminal.talk('next: give this file to the node as its cluster.json, for later starts');
    return EXIT.ok;
  }
  terminal.talk('  -> it continues by itself; repeat the same command to check, or use `quorumcast status`');
  return EXIT.unknown;
}
