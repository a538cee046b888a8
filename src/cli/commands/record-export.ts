import { visible } from '../../base/visible.ts';
import { exportOnce } from '../../clusters/member/export/export.ts';
import { ExportFolder } from '../../clusters/member/export/folder.ts';
import { Unanswered } from '../../clusters/member/export/unanswered.ts';
import type { OpenRecord } from '../../proof/audit.ts';
import { NodeClient } from '../http/http-client.ts';
import { pathFrom } from '../input/files.ts';
import { exportOutcomes } from '../record/outcomes.ts';
import { runPasses } from '../record/passes.ts';
import { abandonedText, nodeSource, unansweredText } from '../record/sources.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { interruptSignal } from '../shell/interrupt.ts';

interface ExportOptions extends ReachOptions {
  readonly follow?: boolean;
  readonly payloads: boolean;
  readonly repair?: boolean;
}

/** Copies the new part of the node's record to a folder, and verifies it on the way. */
export async function run(
  cli: Cli,
  [dir = '']: readonly string[],
  options: ExportOptions,
): Promise<ExitCode> {
  const signal = interruptSignal();
  const unanswered = options.payloads ? new Unanswered() : undefined;
  const node = nodeSource(await NodeClient.of(cli, options), signal, unanswered);
  const folder = await ExportFolder.open(pathFrom(cli.cwd, dir));
  const follow = options.follow === true;
  let isFirst = true;
  /** Whether the last reported pass has left payloads open. */
  let wasOpen = false;
  let failures: readonly string[] = [];
  const exit = await runPasses(cli, { follow, signal }, async (show) => {
    const isRepair = isFirst && options.repair === true;
    const pass = { folder, node, withPayloads: options.payloads, isRepair, unanswered, signal, show };
    const beforeCheckpoint = async (record: OpenRecord): Promise<void> => {
      // Export outcomes only with the payloads: an outcome holds just the hashes of a command and of its result.
      const before = failures;
      failures = options.payloads ? await exportOutcomes(pass, record) : [];
      for (const failure of failures) if (!before.includes(failure)) cli.terminal.warn(failure);
    };
    const { record, entries, payloads } = await exportOnce({ ...pass, beforeCheckpoint });
    const done = { origin: record.checkpoint.origin, size: record.checkpoint.size, entries, payloads };
    const silent = unanswered?.members ?? [];
    const isSettled = wasOpen && silent.length === 0;
    wasOpen = silent.length > 0;
    if (!isFirst && !isSettled && done.entries === 0) return undefined;
    const wasFirst = isFirst;
    isFirst = false;
    const lacking = options.payloads ? done.entries - done.payloads : 0;
    const abandoned = wasFirst || isSettled ? (unanswered?.abandoned ?? 0) : 0;
    if (silent.length > 0 && (lacking > 0 || wasFirst)) cli.terminal.warn(unansweredText(silent, follow));
    else if (abandoned > 0) cli.terminal.warn(abandonedText(abandoned));
    else if (lacking > 0)
      cli.terminal.warn(
        `${lacking} of these payloads were unavailable: \`record export --repair\` asks again, also at another member`,
      );
    if (isSettled && abandoned === 0) cli.terminal.talk('no payloads are awaited any more');
    return {
      json: {
        event: 'exported',
        ...done,
        ...(failures.length > 0 && { failures }),
        ...(silent.length > 0 && { unanswered: silent }),
        ...(abandoned > 0 && { abandoned }),
      },
      text: `${visible(dir)}: ${done.origin} at size ${done.size}; entries copied: ${done.entries}, payloads: ${done.payloads}`,
    };
  });
  const silent = unanswered?.members ?? [];
  if (silent.length === 0) return exit;
  if (follow) cli.terminal.warn(unansweredText(silent));
  return EXIT.failed;
}
