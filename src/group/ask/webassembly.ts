/**
 * Secrets compute in WebAssembly, which loads in real time, and which a page may forbid. Lobbies and `rehearse` must know that before
 * a game begins. They are bundled apart from secrets, so all meet through a registered symbol.
 */

import { QuorumcastError } from '../../base/quorumcast-error.ts';

const NEEDS: unique symbol = Symbol.for('quorumcast.webassembly');
/** The shortest valid module. */
const EMPTY_MODULE = [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0];

interface Needs {
  /** One for each copy of `quorumcast/secrets` that the program has imported. */
  readonly loaders: (() => Promise<void>)[];
  /** Whether it has called `withSecrets`. */
  isNeeded: boolean;
}

interface Globals {
  [NEEDS]?: Needs;
  readonly WebAssembly: Readonly<Record<'Module' | 'Instance', new (source: object) => object>>;
}

export function webAssemblyNeeds(): Needs {
  const globals = globalThis as unknown as Globals;
  globals[NEEDS] ??= { loaders: [], isNeeded: false };
  return globals[NEEDS];
}

/** It loads nothing. The error has `lacksWebAssembly`, for the screens. @throws QuorumcastError ERR_CONFIG */
export function requireWebAssembly(): void {
  try {
    const { Instance, Module } = (globalThis as unknown as Globals).WebAssembly;
    // WebKit refuses only the instance.
    new Instance(new Module(Uint8Array.from(EMPTY_MODULE)));
  } catch (cause) {
    const error = new QuorumcastError(
      'ERR_CONFIG',
      'withSecrets needs WebAssembly, which is forbidden here',
      {
        hint: "add 'wasm-unsafe-eval' to `script-src` in the page's Content-Security-Policy",
        cause,
      },
    );
    throw Object.assign(error, { lacksWebAssembly: true });
  }
}
