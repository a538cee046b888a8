import { aborter } from '../../../../base/abort.ts';
import { parseJson } from '../../../../base/parse-json.ts';
import { QuorumcastError } from '../../../../base/quorumcast-error.ts';
import type { ByteString } from '../../../../proof/trie/byte-string.ts';
import { USER_SPACE } from '../../../../proof/trie/key.ts';
import type { Call } from '../model/leaves.ts';
import { PendingState } from '../state/pending.ts';
import type { Applied, Parts } from './applied.ts';
import { Deferred, type Executor } from './executor.ts';
import { Transactor } from './transactor.ts';

/** The maximum number of a machine's dry runs that run in a worker thread or wait for one. */
const LONG_RUNS_MAX = 16;
const NO_BYTES = new Uint8Array(0);

/** A command to try, and the context in which it runs. */
export interface DryCommand {
  readonly json: string;
  readonly from: string;
  readonly client: string | undefined;
  readonly index: number;
  readonly now: number;
  /** The encoded prefixes of the keys that the rules may read; undefined if they may read all. */
  readonly shown: readonly ByteString[] | undefined;
  /** Receives the cost of the run, in the unit of `Applied.work`, even if the result is withheld from the caller. */
  readonly onWork?: ((work: number) => void) | undefined;
}

/**
 * Runs commands without effect. Each gets an executor of its own, which writes to a layer above a snapshot of the state.
 * The layer is then dropped, and so is what the rules have logged.
 */
export class DryRunner {
  readonly #parts: Parts;
  readonly #origin: string;
  #longRuns = 0;

  constructor(parts: Parts, origin: string) {
    this.#parts = parts;
    this.#origin = origin;
  }

  /** @throws QuorumcastError ERR_FORBIDDEN, ERR_BACKLOG_FULL, ERR_NOT_READY; what the store throws */
  async run(executor: Executor, command: DryCommand): Promise<Applied> {
    const { signal, state } = this.#parts;
    const snapshot = state.snapshot();
    const reader = snapshot.reader();
    let hasReadHidden = false;
    // The rules never receive a hidden value, so their running time cannot leak one either.
    const mayRead = (prefix: ByteString): boolean => {
      hasReadHidden ||=
        prefix.startsWith(USER_SPACE) && command.shown?.some((shown) => prefix.startsWith(shown)) === false;
      return !hasReadHidden;
    };
    const layer = new PendingState({
      get: (key) => (mayRead(key) ? reader.get(key) : undefined),
      range: (range) => (mayRead(range.prefix || USER_SPACE) ? reader.range(range) : []),
    });
    const life = aborter(signal);
    const parts: Parts = {
      ...this.#parts,
      state: layer,
      log: () => undefined,
      signal: life.signal,
      isDry: true,
    };
    const applied = await this.#apply(executor, command, parts).finally(() => {
      life.abort();
      state.release(snapshot);
    });
    command.onWork?.(applied.work + (applied.readWork ?? 0));
    if (!hasReadHidden) return applied;
    throw new QuorumcastError('ERR_FORBIDDEN', 'the command reads a key that this member does not show', {
      hint: 'a dry run has no signature, so it may read only what anybody may: the rules declare that in `publicAccess.values`, and an operator can override it with --public-values',
    });
  }

  async #apply(
    executor: Executor,
    { json, from, client, index, now }: DryCommand,
    parts: Parts,
  ): Promise<Applied> {
    const transactor = new Transactor(executor.over(parts), parts, this.#origin);
    // Executors read only the `client` field of a signed command.
    const signed =
      client === undefined
        ? undefined
        : { client, id: '', expires: now, version: 0, bytes: NO_BYTES, signature: NO_BYTES };
    const call: Call = { kind: 'command', index, position: 0, from, signed };
    const apply = (): Applied =>
      transactor.apply({ json, command: parseJson(json), key: undefined }, call, now, true, true);
    try {
      return executor.needsGuard
        ? parts.platform.guard.during(apply, parts.revision().hasStrictGuard)
        : apply();
    } catch (thrown) {
      if (!(thrown instanceof Deferred)) throw thrown;
      if (this.#longRuns === LONG_RUNS_MAX)
        throw new QuorumcastError(
          'ERR_BACKLOG_FULL',
          `${LONG_RUNS_MAX} long dry runs of "${parts.name}" are waiting`,
          {
            hint: 'retry later',
            retryable: true,
          },
        );
      this.#longRuns += 1;
      await thrown.done;
      this.#longRuns -= 1;
    }
    if (!parts.signal.aborted) return apply();
    throw new QuorumcastError(
      'ERR_NOT_READY',
      `the state of "${parts.name}" was closed or replaced during the dry run`,
      {
        hint: 'ask again',
        retryable: true,
      },
    );
  }
}
