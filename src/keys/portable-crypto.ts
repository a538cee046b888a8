// `#runtime-crypto` in browsers and workers. Where the condition `node` holds, it is `host/platform/node-crypto.ts`.
export { PORTABLE_HASHING as HASHING } from '../protocol/broadcaster/hashing.ts';

export const NATIVE_CURVES = undefined;
