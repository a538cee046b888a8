// The thread of `hash-thread.ts`. It answers its messages in their order.
import { hash } from 'node:crypto';
import { parentPort } from 'node:worker_threads';
import { hashDrafts, type PackedDrafts } from '../../record/index.ts';
import { nativeTextHash } from './sha256.ts';

const digest = (text: string): string => hash('sha256', text, 'binary');

parentPort?.on('message', (packed: PackedDrafts) => {
  const hashed = hashDrafts(packed, digest, nativeTextHash);
  parentPort?.postMessage(hashed, [hashed.bytes.buffer]);
});
