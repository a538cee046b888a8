import { stat } from 'node:fs/promises';
import { loadClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { isShort } from '../input/digest-check.ts';
import { pathFrom } from '../input/files.ts';
import { type JoinOptions, joinRequest } from '../member/admission.ts';
import { warnOfVoidedMessages } from '../member/voided-messages.ts';
import { instruct, requireService } from '../service/instruct.ts';
import { planToJoin, planWithFile } from '../service/plan.ts';
import type { Cli } from '../shell/cli.ts';
import { usage } from '../shell/command-error.ts';
import type { ExitCode } from '../shell/exit.ts';

interface ServiceStartOptions extends JoinOptions {
  readonly found?: boolean;
  readonly fromBackup?: string | false;
  readonly setAside?: boolean;
  readonly timeout?: number;
}

/** Tells the service of a supervised member what to run. */
export async function run(
  cli: Cli,
  [file]: readonly string[],
  options: ServiceStartOptions,
): Promise<ExitCode> {
  const { found = false, setAside = false, lost, address } = options;
  const request = joinRequest(options);
  if (request !== undefined && (file !== undefined || found))
    throw usage('--join gets the definition from a member', 'leave the file and --found out');
  if (request !== undefined && isShort(request.digest))
    throw usage(
      'joining needs the whole digest, not the short one',
      'ask a member for the 64 digits that its `quorumcast cluster proposals` shows',
    );
  const hasFile = file !== undefined || found;
  if (setAside && request === undefined && !hasFile)
    throw usage('--set-aside needs a definition or --join', 'name what the member runs instead');
  const fromBackup =
    typeof options.fromBackup === 'string' ? pathFrom(cli.cwd, options.fromBackup) : undefined;
  if (fromBackup !== undefined && (await stat(fromBackup).catch(() => undefined))?.isDirectory() !== true)
    throw usage(`${fromBackup} is not a folder`, '--from-backup takes a folder of `quorumcast backup`');
  const { config, folder } = await requireService(cli);
  const member = { config, folder, setAside };
  const path = file === undefined ? config.cluster : pathFrom(cli.cwd, file);
  const plan =
    request !== undefined
      ? await planToJoin(member, {
          join: request.member,
          digest: request.digest,
          lost,
          address: address?.slice(),
        })
      : hasFile
        ? await planWithFile(member, path, found)
        : await folder.instruction();
  if (hasFile) await warnOfVoidedMessages(cli, await loadClusterDefinition(path));
  return instruct(
    cli,
    folder,
    { ...plan, ...(options.fromBackup !== undefined && { fromBackup }), stopped: false },
    options.timeout,
  );
}
