/** `scripts/build/rules-engine.mjs` writes this module. */
declare module '#rules-worker' {
  /** `worker.ts` with all that it imports, as one CommonJS script. */
  export const WORKER_SOURCE: string;
}
