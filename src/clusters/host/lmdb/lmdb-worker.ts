// The writer thread of one state. It opens the state at startup and sends a reply, and then replies to every request
// except `writes`.
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { internalError, QuorumcastError, type QuorumcastErrorCode } from '../../../base/quorumcast-error.ts';
import type { ByteString } from '../../../proof/trie/byte-string.ts';
import type { Write } from '../../../proof/trie/update.ts';
import { type ExitGate, throughGate } from './exit-gate.ts';
import { cannotCommit, notPermitted } from './failures.ts';
import type { Label } from './label.ts';
import type { TableSize } from './lmdb-table.ts';
import { LmdbWriter } from './lmdb-writer.ts';

/** The startup parameters of the writer thread. */
export interface WorkerTask {
  /** The path of lmdb's module. */
  readonly library: string;
  readonly folder: string;
  readonly label: Label;
}

/** A request to the writer thread. `writes` requests carry the parts of the next `commit`. */
export type WorkerRequest =
  | {
      readonly kind: 'writes';
      readonly keys: readonly ByteString[];
      readonly values: readonly (string | undefined)[];
    }
  | { readonly kind: 'commit'; readonly meta: string; readonly partial: boolean }
  | { readonly kind: 'close' };

/**
 * A reply of the writer thread. Errors are sent as plain fields, because they lose their class and properties between
 * threads. After `closed` the thread can be terminated safely.
 */
export type WorkerReply =
  | 'closed'
  | TableSize
  | {
      readonly code: QuorumcastErrorCode;
      readonly message: string;
      readonly details: Pick<QuorumcastError, 'hint' | 'definite' | 'retryable'>;
    };

function failure({ code, message, hint, definite, retryable }: QuorumcastError): WorkerReply {
  return { code, message, details: { hint, definite, retryable } };
}

function commit(writer: LmdbWriter, writes: readonly Write[], meta: string, partial: boolean): WorkerReply {
  try {
    writer.commit(writes, meta, partial);
    return writer.size;
  } catch (error) {
    return failure(error instanceof QuorumcastError ? error : internalError(error));
  }
}

/**
 * Handles the main thread's requests. `gate` makes a process exit wait for a running transaction. Each reply is sent
 * after the gate has been released, so that the next request finds the gate idle.
 */
async function serve(
  port: MessagePort,
  { library, folder, label }: WorkerTask,
  gate: ExitGate,
): Promise<void> {
  const writer = await throughGate(gate, () => LmdbWriter.open(library, folder, label));
  const writes: Write[] = [];
  port.on('message', async (request: WorkerRequest) => {
    if (request.kind === 'writes') {
      for (const [i, key] of request.keys.entries()) writes.push({ key, value: request.values[i] });
    } else if (request.kind === 'commit') {
      port.postMessage(await throughGate(gate, () => commit(writer, writes, request.meta, request.partial)));
      writes.length = 0;
    } else await writer.close().finally(() => port.postMessage('closed'));
  });
  port.postMessage(writer.size);
}

if (parentPort !== null) {
  const { task, gate }: { task: WorkerTask; gate: ExitGate } = workerData;
  try {
    await serve(parentPort, task, gate);
  } catch (error) {
    const known = error instanceof QuorumcastError ? error : notPermitted(task.folder, error);
    parentPort.postMessage(failure(known ?? cannotCommit(task.folder, error)));
  }
}
