import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { reasonOf } from '../../base/reason.ts';
import type { Evidence } from '../../clusters/host/options/api.ts';
import { parseCheckpoint } from '../../proof/checkpoint.ts';
import { NodeClient } from '../http/http-client.ts';
import { exists, pathFrom, replaceFile } from '../input/files.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { CommandError } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';

interface ExportOptions extends ReachOptions {
  readonly out?: string;
}

/** Writes this node's proofs of misbehaviour by other members as files that anybody can verify. */
export async function run(cli: Cli, _args: readonly string[], options: ExportOptions): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  const client = await NodeClient.of(cli, options);
  const { evidence } = await client.json<{ evidence: readonly Evidence[] }>('/v1/evidence');
  const proofs = evidence.flatMap(filesOf);
  const folder = pathFrom(cwd, options.out ?? '.');
  if (proofs.length > 0)
    await mkdir(folder, { recursive: true }).catch((cause: unknown) => {
      throw new CommandError('ERR_CONFIG', `${folder} cannot be created: ${reasonOf(cause)}`, {
        hint: 'name another folder with --out',
        cause,
      });
    });
  for (const { file, document, facts, deed } of proofs) {
    const path = join(folder, file);
    // Keep an existing file: it may have come from another member, but proves the same fault.
    const kept = await exists(path);
    if (!kept) await replaceFile(path, `${JSON.stringify(document, undefined, 2)}\n`);
    terminal.emit(
      { event: 'exported', ...facts, path, written: !kept },
      `${path}${kept ? ' (was there already)' : ''}  ${deed}`,
    );
  }
  if (proofs.length > 0) {
    terminal.talk('  -> `quorumcast evidence verify FILE --cluster cluster.json` checks it, on any machine');
    return EXIT.ok;
  }
  const suspicions =
    evidence.length === 0 ? 'this node has no evidence' : 'what it saw is suspicion, not proof';
  terminal.emit({ event: 'nothing', suspicions: evidence.length }, `nothing to export: ${suspicions}`);
  return EXIT.unknown;
}

interface EvidenceFile {
  readonly file: string;
  readonly document: object;
  readonly facts: object;
  readonly deed: string;
}

function filesOf({ name, proofs, fork }: Evidence): EvidenceFile[] {
  const files: EvidenceFile[] = proofs.map((document) => ({
    file: `evidence-${name}-${document.instance}.json`,
    document,
    facts: { accused: name, instance: document.instance },
    deed: `${name} signed two batches for its instance ${document.instance}`,
  }));
  if (fork === undefined) return files;
  const { size } = parseCheckpoint(fork.checkpoints[0]);
  const deed = `${name} signed a conflicting root of the record at size ${size}`;
  return [
    ...files,
    { file: `evidence-${name}-fork-${size}.json`, document: fork, facts: { accused: name, size }, deed },
  ];
}
