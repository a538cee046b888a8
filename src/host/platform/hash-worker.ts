// The thread of `hash-thread.ts`. It answers its messages in their order.
import { parentPort } from 'node:worker_threads';
import { hashDrafts, type PackedDrafts } from '../../node/record/entry-drafts.ts';
import { nativeTextDigest, nativeTextHash } from './sha256.ts';

parentPort?.on('message', (packed: PackedDrafts) => {
  const hashed = hashDrafts(packed, nativeTextDigest, nativeTextHash);
  parentPort?.postMessage(hashed, [hashed.bytes.buffer]);
});
