import { hash, randomBytes } from 'node:crypto';
import { nativeTextDigest } from '../../../host/platform/sha256.ts';
import type { MachinePlatform } from '../../machine/executor/model/platform.ts';
import { countFrames } from './frames.ts';
import { GUARD } from './guard.ts';

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** What Node.js provides for a state machine. */
export const MACHINE_PLATFORM: MachinePlatform = {
  secret: randomBytes(16).toString('hex'),
  digest: nativeTextDigest,
  hexDigest: (text) => hash('sha256', text, 'hex'),
  textOf: (bytes) => {
    try {
      return decoder.decode(bytes);
    } catch {
      return undefined;
    }
  },
  bytesOf: (text) => Buffer.from(text),
  countFrames,
  guard: GUARD,
};
