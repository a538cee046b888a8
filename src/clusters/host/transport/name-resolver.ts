import { type LookupAddress, type LookupOptions, lookup } from 'node:dns';
import { promisify } from 'node:util';
import { codeOf } from '../../../base/realm.ts';
import { TaskQueue } from '../../../node/promises/task-queue.ts';

/** A look-up that takes longer than this is slow. */
const SLOW_MS = 1_000;
const NAMES_MAX = 4_096;

type Addresses = readonly LookupAddress[];
type Lookup = (name: string, options: LookupOptions) => Promise<Addresses>;

interface Name {
  /** The result of the last look-up that succeeded. */
  known?: Addresses | undefined;
  pending?: Promise<Addresses> | undefined;
  wasSlow?: boolean;
}

/** A look-up has not ended in time, and no earlier one has found an address. */
export class SlowLookupError extends Error {}

/**
 * Looks up the host names of members, so that one with a dead name server keeps no other from being dialled.
 *
 * Node runs two look-ups at a time for the whole process, and cannot cancel one. So all attempts share one look-up for
 * each name, and the names whose last look-up was slow take turns, which leaves the second thread to the others.
 */
export class NameResolver {
  readonly #lookup: Lookup;
  readonly #names = new Map<string, Name>();
  /** Slow names are looked up one at a time. */
  readonly #slowLookups = new TaskQueue();

  constructor(lookup: Lookup) {
    this.#lookup = lookup;
  }

  /**
   * Resolves to the addresses of a host. If the look-up is slow, these are the last known ones. It then continues, and
   * later calls get its result.
   * @throws SlowLookupError after `timeoutMs`; errors of `dns.lookup`
   */
  resolve(host: string, options: LookupOptions, timeoutMs: number): Promise<Addresses> {
    const name = this.#names.get(host) ?? {};
    // The map keeps the names in the order of their last use.
    this.#names.delete(host);
    this.#names.set(host, name);
    const [oldest = host] = this.#names.keys();
    if (this.#names.size > NAMES_MAX) this.#names.delete(oldest);
    name.pending ??= this.#start(host, options, name);
    const { pending, known } = name;
    return new Promise((resolve, reject) => {
      const giveUp = (): void =>
        known ? resolve(known) : reject(new SlowLookupError(`the look-up of ${host} gets no answer`));
      const timer = setTimeout(giveUp, known ? Math.min(SLOW_MS, timeoutMs / 2) : timeoutMs).unref();
      pending.finally(() => clearTimeout(timer)).then(resolve, reject);
    });
  }

  #start(host: string, options: LookupOptions, name: Name): Promise<Addresses> {
    const run = async (): Promise<Addresses> => {
      const startMs = performance.now();
      try {
        name.known = await this.#lookup(host, options);
        return name.known;
      } catch (error) {
        if (codeOf(error) === 'ENOTFOUND') name.known = undefined;
        throw error;
      } finally {
        name.wasSlow = performance.now() - startMs > SLOW_MS;
      }
    };
    const turn = name.wasSlow === true ? this.#slowLookups.run(run) : run();
    return turn.finally(() => {
      name.pending = undefined;
    });
  }
}

/** The resolver of this process, which all its nodes share as they share Node's threads. */
export const SYSTEM_NAMES = new NameResolver((name, options) =>
  promisify(lookup)(name, { ...options, all: true }),
);
