/** `scripts/build/rules-engine.mjs` writes this module. */
declare module '#rules-engine' {
  /** Returns the metered WebAssembly of engine 1. */
  export function engineBytes(): Uint8Array;
}
