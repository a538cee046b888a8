import { createReadStream } from 'node:fs';
import { posix } from 'node:path';
import { reasonOf } from '../../base/reason.ts';
import { folderSource } from '../../clusters/member/backup/folder-source.ts';
import { UNANSWERED_HEADER, type Unanswered } from '../../clusters/member/export/unanswered.ts';
import { ProofError } from '../../proof/error.ts';
import { fileBytesMax } from '../../proof/layout.ts';
import type { FetchPath } from '../../proof/reader.ts';
import { type NodeClient, tokenHere } from '../http/http-client.ts';
import { addressed } from '../http/token-source.ts';
import { pathFrom } from '../input/files.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError } from '../shell/command-error.ts';
import { RECORD_ROUTE, tooLarge, WebSource } from './web-source.ts';

/** The timeouts until a loaded member starts to respond, and until a file of up to 64 MiB is complete. */
export const FILE_TIMES = { timeoutMs: 120_000, deadlineMs: 900_000 } as const;

/** Reads a stream to its end. @throws ProofError as soon as it is too long */
async function readAtMost(
  chunks: AsyncIterable<Uint8Array>,
  bytesMax: number,
  name: string,
): Promise<Buffer> {
  const parts: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of chunks) {
    length += chunk.length;
    if (length > bytesMax) throw tooLarge(name, bytesMax);
    parts.push(chunk);
  }
  return Buffer.concat(parts);
}

/** Reads a file that the command line names. @throws CommandError, ProofError */
export function readInput(path: string, bytesMax: number, hint = 'check the path'): Promise<Buffer> {
  return readAtMost(createReadStream(path), bytesMax, path).catch((cause: unknown) => {
    if (cause instanceof ProofError) throw cause;
    throw new CommandError('ERR_USAGE', `${path} cannot be read: ${reasonOf(cause)}`, { hint, cause });
  });
}

/** Reads a file that the command line names, or standard input for `-`. @throws CommandError, ProofError */
export function readArgument(cwd: string, file: string, bytesMax: number): Promise<Buffer> {
  return file === '-'
    ? readAtMost(process.stdin, bytesMax, 'standard input')
    : readInput(pathFrom(cwd, file), bytesMax);
}

/** The record of the node that a command talks to. */
export function nodeSource(client: NodeClient, signal: AbortSignal, unanswered?: Unanswered): FetchPath {
  return (path) =>
    client.bytesIfFound(
      posix.join(RECORD_ROUTE, path),
      {
        signal,
        ...FILE_TIMES,
        bytesMax: fileBytesMax(path),
      },
      (headers) => unanswered?.noteResponse(path, headers.get(UNANSWERED_HEADER)),
    );
}

/** Says that a folder lacks payloads which these members may have. `isFollowing`: the command goes on. */
export function unansweredText(members: readonly string[], isFollowing = false): string {
  const remedy = isFollowing
    ? 'this command keeps asking for them'
    : 'run this command again once `quorumcast status` shows no member away';
  return `the folder lacks payloads that ${members.join(', ')} may still have, but did not give when asked\n  -> ${remedy}; until they have arrived, keep older copies. To give these payloads up, delete unanswered.json in the folder`;
}

/** Says that a run has not got the payloads that an earlier one has left open. */
export function abandonedText(count: number): string {
  return `the folder still lacks ${count} payloads, which no member has given when asked again\n  -> keep older copies; later runs ask for them only with --repair`;
}

/** The options for a source that is a URL. */
export interface SourceOptions {
  readonly tokenFile?: string;
  readonly timeout?: number;
}

export function isUrl(source: string): boolean {
  return /^https?:\/\//i.test(source);
}

/** An exported folder, its URL, or the URL of a member. @throws CommandError */
export async function openSource(
  cli: Cli,
  source: string,
  { tokenFile, timeout }: SourceOptions,
  signal: AbortSignal,
): Promise<FetchPath> {
  if (!isUrl(source)) return folderSource(pathFrom(cli.cwd, source));
  // A configured token from the environment belongs to the user's own node, and must not be sent to another server.
  const find = await tokenHere(cli, tokenFile);
  const to = URL.canParse(source) ? addressed(source, await find(source)) : { url: source, token: undefined };
  return new WebSource(to.url, { token: to.token, timeoutMs: timeout, signal }).read;
}
