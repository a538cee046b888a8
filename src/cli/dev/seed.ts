// Submits the commands of `dev --seed`, each at most once in the life of a state.
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as v from 'valibot';
import { JsonFormat } from '../../clusters/host/storage/json-checksum.ts';
import { NodeClient } from '../http/http-client.ts';
import { exists, replaceFile } from '../input/files.ts';
import { CommandError } from '../shell/command-error.ts';
import { StatusLine } from '../shell/progress.ts';
import { count, type Terminal } from '../shell/terminal.ts';
import { MachineClient, type Outcome } from '../state/client.ts';
import { submitterFor } from '../state/user.ts';
import type { Verdict } from '../state/verdict.ts';
import { atPlace, type Seed, type SeedCommand } from './seed-file.ts';

/** The number and the digest of the commands that were sent, and whether the outcome of the last is unknown. */
const PROGRESS = new JsonFormat('dev-seed', {
  commands: v.pipe(v.number(), v.safeInteger(), v.minValue(0)),
  digest: v.string(),
  isPending: v.boolean(),
});

/**
 * Submits the commands that earlier runs in `dir` have not, in their order, and stops at the first that fails.
 * @throws CommandError with the line
 */
export async function applySeed(
  terminal: Terminal,
  { file, commands }: Seed,
  { dir, http }: { readonly dir: string; readonly http: string },
  signal: AbortSignal,
): Promise<void> {
  const path = join(dir, 'seeded.json');
  const digests = digestsOf(commands);
  const saved = (await exists(path))
    ? PROGRESS.parse(await readFile(path, 'utf8'))
    : { commands: 0, digest: '', isPending: false };
  if (saved === undefined || saved.digest !== digests[saved.commands]) {
    const why =
      saved === undefined ? `${path} is damaged` : 'commands that were submitted earlier have changed';
    return terminal.warn(`${file} is skipped, because ${why}; to begin anew, stop and delete ${dir}`);
  }
  const earlier = saved.commands;
  if (saved.isPending)
    terminal.warn(
      `${commands[earlier - 1]?.place} was interrupted, and may have had no effect; it is not repeated. To begin anew, stop and delete ${dir}`,
    );
  const save = (sent: number, isPending: boolean): Promise<void> =>
    replaceFile(path, PROGRESS.format({ commands: sent, digest: digests[sent] ?? '', isPending }));
  const node = new NodeClient(http);
  const status = new StatusLine(terminal);
  for (const [at, command] of commands.entries()) {
    if (at < earlier) continue;
    if (signal.aborted) return save(at, false);
    status.show(() => `${file}: ${at} of ${commands.length} commands`);
    let isSent = false;
    try {
      const submit = await prepare(node, command);
      await save(at + 1, true);
      signal.throwIfAborted();
      isSent = true;
      requireAccepted(await submit(command.command));
    } catch (error) {
      if (!isSent || (error instanceof CommandError && error.definite)) await save(at, false);
      if (signal.aborted) return;
      throw atPlace(command.place, error);
    } finally {
      status.clear();
    }
  }
  await save(commands.length, false);
  const before = earlier === 0 ? '' : `; ${earlier} in earlier runs`;
  terminal.emit(
    { event: 'seeded', commands: commands.length - earlier, earlier },
    `${file}: ${count(commands.length - earlier, 'command')} submitted${before}`,
  );
}

/** Does all that comes before a command is sent, such as the sign-in, and returns the function that sends it. @throws CommandError */
async function prepare(
  node: NodeClient,
  { machine: name, user }: SeedCommand,
): Promise<(command: unknown) => Promise<Verdict>> {
  const machine = await MachineClient.at(
    node,
    name === undefined ? {} : { machine: name },
    'name one as "machine" in this line',
  );
  return user === undefined
    ? (command) => machine.submit(command).then(verdictOf)
    : submitterFor(machine, user);
}

/** @throws CommandError ERR_REFUSED */
function requireAccepted({ refused, message }: Verdict): void {
  if (refused === undefined) return;
  throw new CommandError('ERR_REFUSED', message ? `${refused}: ${message}` : refused, {
    hint: 'correct this line or the rules: the next run continues here',
  });
}

function verdictOf({ problem }: Outcome): Verdict {
  return problem?.refused === undefined ? {} : { refused: problem.refused, message: problem.detail };
}

/** The digest of each beginning of the list, from the empty one on. Comments and layout have no influence. */
function digestsOf(commands: readonly SeedCommand[]): readonly string[] {
  const hash = createHash('sha256');
  const digests = commands.map(({ machine, user, command }) => {
    const line = JSON.stringify([machine, user?.name, user?.member, user?.roles, command]);
    return hash.update(`${line}\n`).copy().digest('hex');
  });
  return ['', ...digests];
}
