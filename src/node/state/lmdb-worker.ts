// The thread that writes one state. It opens it at once, and answers that and every request but `writes` with a reply.
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { internalError, QuorumcastError, type QuorumcastErrorCode } from '../../base/index.ts';
import type { ByteString } from '../../state/index.ts';
import { cannotCommit } from './failures.ts';
import type { Label } from './label.ts';
import type { TableSize } from './lmdb-table.ts';
import { LmdbWriter } from './lmdb-writer.ts';

/** What the thread is started with. */
export interface WorkerTask {
  /** The path of lmdb's module. */
  readonly library: string;
  readonly folder: string;
  readonly label: Label;
}

/** `writes` bring the parts of the next `commit`. */
export type WorkerRequest =
  | {
      readonly kind: 'writes';
      readonly keys: readonly ByteString[];
      readonly values: readonly (string | undefined)[];
    }
  | { readonly kind: 'commit'; readonly meta: string; readonly partial: boolean }
  | { readonly kind: 'close' };

/** An error loses its class and its fields on the way between threads. */
export type WorkerReply =
  | TableSize
  | {
      readonly code: QuorumcastErrorCode;
      readonly message: string;
      readonly details: Pick<QuorumcastError, 'hint' | 'definite' | 'retryable'>;
    };

function failure({ code, message, hint, definite, retryable }: QuorumcastError): WorkerReply {
  return { code, message, details: { hint, definite, retryable } };
}

function serve(port: MessagePort, writer: LmdbWriter): void {
  const writes = new Map<ByteString, string | undefined>();
  port.on('message', (request: WorkerRequest) => {
    if (request.kind === 'writes') {
      for (const [i, key] of request.keys.entries()) writes.set(key, request.values[i]);
    } else if (request.kind === 'close') void writer.close().finally(() => port.close());
    else {
      try {
        writer.commit(writes, request.meta, request.partial);
        port.postMessage(writer.size);
      } catch (error) {
        port.postMessage(failure(error instanceof QuorumcastError ? error : internalError(error)));
      }
      writes.clear();
    }
  });
  port.postMessage(writer.size);
}

if (parentPort !== null) {
  const { library, folder, label }: WorkerTask = workerData;
  try {
    serve(parentPort, await LmdbWriter.open(library, folder, label));
  } catch (error) {
    parentPort.postMessage(failure(error instanceof QuorumcastError ? error : cannotCommit(folder, error)));
  }
}
