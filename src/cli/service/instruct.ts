import { pause } from '../../clusters/client/requests/pause.ts';
import { type Config, loadConfig } from '../../clusters/server/config/load.ts';
import type { QuorumcastErrorCode } from '../../host/platform/errors.ts';
import { interrupted } from '../http/http-client.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { interruptSignal } from '../shell/interrupt.ts';
import type { Instruction, ServiceFolder } from './folder.ts';
import { elsewhere, writableService } from './settings.ts';

const POLL_MS = 100;
const TIMEOUT_MS = 60_000;
/** A service that runs takes up an instruction sooner than this. */
const SILENT_MS = 5_000;

/** The service that the settings name. @throws CommandError, QuorumcastError */
export async function requireService({ cwd, env }: Cli): Promise<{ config: Config; folder: ServiceFolder }> {
  const loaded = await loadConfig({ cwd, env, flags: {} });
  const folder = await writableService(loaded);
  if (folder !== undefined) return { config: loaded.config, folder };
  throw new CommandError('ERR_CONFIG', 'the settings here are not those of a supervised member', {
    hint: `without "supervised": true a member is started with \`quorumcast run\`, and stopped with SIGTERM${elsewhere()}`,
  });
}

/** Saves an instruction, and prints what the service makes of it. @throws CommandError if the service cannot follow it */
export async function instruct(
  { terminal }: Cli,
  folder: ServiceFolder,
  instruction: Omit<Instruction, 'serial'>,
  timeoutMs = TIMEOUT_MS,
): Promise<ExitCode> {
  const serial = await folder.instruct(instruction);
  const signal = interruptSignal();
  const beganMs = performance.now();
  let hasTold = false;
  for (; performance.now() - beganMs < timeoutMs; await pause(POLL_MS, signal)) {
    if (signal.aborted) throw interrupted();
    const report = await folder.report();
    if (report !== undefined && report.serial > serial)
      throw new CommandError('ERR_USAGE', 'another command has instructed the service meanwhile');
    if (report?.serial !== serial || (report.state === 'starting' && report.code === undefined)) {
      if (!hasTold && performance.now() - beganMs > SILENT_MS) {
        terminal.talk(report?.serial === serial ? report.message : 'waiting for the service: does it run?');
        hasTold = true;
      }
      continue;
    }
    const { state, code = 'ERR_NOT_A_MEMBER', message, hint, proposal } = report;
    if (state === 'failed' || state === 'starting' || state === 'left' || state === 'unused')
      throw new CommandError(code as QuorumcastErrorCode, message, { hint });
    terminal.emit({ event: state, proposal }, state === 'stopped' ? 'this member is stopped' : message);
    if (state === 'admission')
      terminal.talk(`next: ${hint}\n      tell them this digest over a channel that authenticates you`);
    if (state === 'running')
      terminal.talk('next: `quorumcast wait --ready` returns once a quorum is connected');
    return EXIT.ok;
  }
  throw new CommandError(
    'ERR_TIMEOUT',
    'the instruction is saved, and the service has not carried it out yet',
    {
      hint: 'it does so as soon as it runs: start it with its supervisor, and see `quorumcast status`',
      definite: false,
    },
  );
}
