import { readFile } from 'node:fs/promises';
import { loadNodeService } from '../../clusters/server/service.ts';
import { pathFrom } from '../input/files.ts';
import { openBrowser } from '../shell/browser.ts';
import type { Cli } from '../shell/cli.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { aborted, interruptSignal } from '../shell/interrupt.ts';

interface StudioOptions {
  readonly open: boolean;
}

/** Runs `quorumcast studio`: serves a web page that visualises a simulated broadcast or trace files, until Ctrl-C. */
export async function run(cli: Cli, args: readonly string[], options: StudioOptions): Promise<ExitCode> {
  const signal = interruptSignal();
  const { openTraces } = await import('../sim/trace-file.ts');
  const traces = args.map((path) => {
    // Open the trace now, so that an invalid one is reported in the terminal and not in the browser.
    openTraces(cli, path);
    const file = pathFrom(cli.cwd, path);
    return () => readFile(file, 'utf8');
  });
  const { startStudio } = await loadNodeService();
  const { url, close } = await startStudio(traces);
  cli.terminal.emit({ event: 'ready', url }, url);
  cli.terminal.talk('Ctrl-C ends it');
  if (options.open && cli.terminal.watched) openBrowser(url);
  await aborted(signal);
  await close();
  return EXIT.ok;
}
