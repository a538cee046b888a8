import { pause } from '../../clusters/client/requests/pause.ts';
import type { BlockingChange } from '../../node/calls/epochs.ts';
import { describeBlockingChange } from '../../node/calls/health.ts';
import { interrupted, NodeClient } from '../http/http-client.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { CommandError, usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { interruptSignal } from '../shell/interrupt.ts';
import { formatDuration } from '../shell/terminal.ts';

/** Options of `wait`. */
export interface WaitOptions extends ReachOptions {
  readonly ready?: boolean;
  readonly margin?: number;
  readonly timeout?: number;
}

const POLL_MS = 200;

interface Readiness {
  readonly ready: boolean;
  readonly state: string;
  readonly margin: number;
  readonly missing: readonly { readonly peer: string; readonly reason: string; readonly for_s: number }[];
  /** Why the node is not ready. Only a node that is still joining reports them. */
  readonly reasons?: readonly string[];
  readonly blockedBy?: BlockingChange;
  readonly machinesNeedOthers?: boolean;
}

/** Waits until a node responds and is connected to a quorum, plus `margin` further members. */
export async function run(cli: Cli, _args: readonly string[], options: WaitOptions): Promise<ExitCode> {
  const { terminal } = cli;
  const client = await NodeClient.of(cli, options);
  const signal = interruptSignal();
  const timeoutMs = options.timeout ?? 60_000;
  const wanted = options.margin ?? 0;
  const began = performance.now();
  let last: Readiness | undefined;
  let said = '';
  while (!signal.aborted) {
    try {
      last = await client.json<Readiness>('/readyz', { signal, accept: [503] });
    } catch (error) {
      if (!(error instanceof CommandError) || error.code !== 'ERR_UNREACHABLE') throw error;
      last = { ready: false, state: error.message, margin: -1, missing: [] };
    }
    const elapsedMs = performance.now() - began;
    const margin = options.margin === undefined || last.margin < 0 ? '' : `, margin ${last.margin}`;
    // With `--margin`, do not wait for a state machine that needs other members: in a rolling update those are
    // restarted only after this one, so waiting would deadlock.
    if (options.margin !== undefined && last.machinesNeedOthers === true) last = { ...last, ready: true };
    if (last.ready && last.margin >= wanted) {
      if (last.machinesNeedOthers === true)
        terminal.talk('a state machine waits for other members: `quorumcast state` names them');
      terminal.emit(last, `ready in ${formatDuration(elapsedMs)}${margin}${missingText(last)}`);
      return EXIT.ok;
    }
    if (last.state === 'ready' && last.margin < wanted) {
      throw usage(
        `margin ${wanted} cannot be reached: with all members connected it is ${last.margin} (the margin is how many more members may fail)`,
        'the margin is at most the number of members minus those that delivery needs',
      );
    }
    if (elapsedMs >= timeoutMs) break;
    const news = `${last.state}${margin}${missingText({ ...last, missing: last.missing.map((entry) => ({ ...entry, for_s: 0 })) })}`;
    if (news !== said) terminal.talk(news);
    said = news;
    await pause(Math.min(POLL_MS, timeoutMs - elapsedMs), signal);
  }
  if (signal.aborted) throw interrupted();
  if (last !== undefined) {
    const lack = last.ready ? `margin ${last.margin}, not ${wanted},` : 'not ready';
    terminal.emit(
      { ...last, ready: false },
      `${lack} within ${formatDuration(timeoutMs)}: ${last.state}${missingText(last)}`,
    );
    if (last.blockedBy !== undefined)
      terminal.talk(`  ${describeBlockingChange(last.blockedBy)}\n  -> ${last.blockedBy.remedy}`);
    else if (last.missing.length === 0) for (const reason of last.reasons ?? []) terminal.talk(`  ${reason}`);
  }
  return EXIT.unknown;
}

function missingText({ missing }: Readiness): string {
  const parts = missing.map(({ peer, reason, for_s: seconds }) => {
    return `${peer} (${reason}${seconds > 0 ? ` for ${seconds} s` : ''})`;
  });
  return parts.length === 0 ? '' : `, missing ${parts.join(', ')}`;
}
