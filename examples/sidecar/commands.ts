// The two commands, and the life of the process.
import { serve } from './json-rpc.ts';
import { Member } from './member.ts';

export { makeKey } from './folder.ts';

const PARENT_CHECK_MS = 500;

/** Serves one member until `close`, the end of the input, a signal, or the death of the parent. Resolves to whether it was `close`. */
export async function runMember(dir: string, parentId: number): Promise<boolean> {
  const ending = new AbortController();
  const end = (): void => ending.abort();
  process.on('SIGINT', end).on('SIGTERM', end).stdout.on('error', end);
  // The input can outlive the parent, if another child has inherited the pipe.
  setInterval(() => process.ppid !== parentId && end(), PARENT_CHECK_MS);
  const member = new Member(dir);
  const methods = { join: member.join, exchange: member.exchange, close: member.close };
  const isClosed = await new Promise<boolean>((resolve, reject) => {
    ending.signal.addEventListener('abort', () => resolve(false));
    serve(process.stdin, process.stdout, methods, () => member.isClosed).then(resolve, reject);
  });
  if (!isClosed) console.error('the sidecar ends without `close`');
  await member.stop();
  return isClosed;
}
