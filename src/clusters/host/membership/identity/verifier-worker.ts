// A thread of a `VerifierPool`. It answers each batch of signatures with the list of their verdicts.
import { parentPort } from 'node:worker_threads';
import { verifyBytes } from '../../../../host/signatures/signature.ts';
import { unpackBatch } from './verifier-batch.ts';

parentPort?.on('message', (batch: Uint8Array) => {
  parentPort?.postMessage(unpackBatch(batch).map((signed) => verifyBytes(...signed)));
});
