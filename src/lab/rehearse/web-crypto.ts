/**
 * Counts the pending calls of WebCrypto, so that virtual time can wait for them. Nothing else shows that rules await a hash while
 * they also have a call of the group open, such as a reader in the background.
 */

import { webcrypto } from 'node:crypto';

let pending = 0;
let watchers = 0;
/** The methods that are shadowed at present. */
let shadowed: readonly string[] = [];

export function isWebCryptoBusy(): boolean {
  return pending > 0;
}

/** Counts while `work` runs. A method that the test has replaced is left alone. */
export async function watchingWebCrypto<Value>(work: () => Promise<Value>): Promise<Value> {
  const { subtle } = webcrypto;
  if (watchers === 0) {
    const methods: Record<string, (...all: unknown[]) => Promise<unknown>> = Object.getPrototypeOf(subtle);
    const originals = Object.entries(methods).filter(([name]) => !Object.hasOwn(subtle, name));
    for (const [name, method] of originals)
      Reflect.set(subtle, name, async (...all: unknown[]): Promise<unknown> => {
        pending += 1;
        try {
          return await method.apply(subtle, all);
        } finally {
          pending -= 1;
        }
      });
    shadowed = originals.map(([name]) => name);
  }
  watchers += 1;
  try {
    return await work();
  } finally {
    watchers -= 1;
    if (watchers === 0) for (const name of shadowed) Reflect.deleteProperty(subtle, name);
  }
}
