// What the PostgreSQL sink and the outbox relay share: options, progress events, cancellation, and the retry loop. Transient
// errors are retried; any other error stops all parts of the bridge.

import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { onAbort } from '../../../base/signal.ts';
import { abortError } from '../../../node/calls/wait.ts';
import { pause } from '../requests/pause.ts';
import { Database, type PostgresClient, type PostgresPool } from './database.ts';
import { Member } from './member.ts';

const RETRY_MS_MIN = 100;
const RETRY_MS_MAX = 2_000;
/** Without `follow`, a bridge gives up after this long without progress. */
const PATIENCE_MS = 30_000;

/** The events that a bridge reports to its operator. */
export type BridgeEvent =
  /** A transaction has written `rows` rows of `quorumcast.messages`, or of the history of `machine`, up to this index. */
  | { readonly event: 'messages'; readonly index: number; readonly rows: number; readonly machine?: string }
  /** `quorumcast.state` now shows this index. `keys` counts the keys that were compared or written. */
  | { readonly event: 'state'; readonly machine: string; readonly index: number; readonly keys: number }
  /** All keys of a state are being compared, and `keys` counts those that are done. Readers still see the previous state. */
  | { readonly event: 'copying'; readonly machine: string; readonly keys: number }
  /** The option `skipGap` has left out these indexes: of the messages, or of the history of `machine`. */
  | { readonly event: 'skipped'; readonly from: number; readonly to: number; readonly machine?: string }
  /** Rows of the outbox were broadcast and marked as sent. `rows` counts them. */
  | { readonly event: 'sent'; readonly rows: number }
  /** This row of the outbox can never be broadcast, and has the reason in its column `error`. */
  | { readonly event: 'refused'; readonly id: string; readonly message: string }
  /** A transient error blocks the bridge, which keeps retrying. Each reason is reported once. */
  | { readonly event: 'waiting'; readonly code: string; readonly message: string; readonly hint: string }
  | { readonly event: 'resumed' }
  /** A problem that the operator should know about. The bridge continues. */
  | { readonly event: 'warning'; readonly message: string; readonly hint: string };

/** Options of both bridges. */
export interface BridgeOptions {
  /** The URL of your member's HTTP interface. Default: http://127.0.0.1:7480 */
  readonly member?: string | undefined;
  /** The member's HTTP token. Only a member under `dev` needs none. */
  readonly token?: string | undefined;
  /** If false, the call resolves once everything that existed at its start has been processed. Default: true. */
  readonly follow?: boolean | undefined;
  /** Stops the bridge. With `follow` the call then resolves; otherwise it rejects with ERR_ABORTED or ERR_TIMEOUT. */
  readonly signal?: AbortSignal | undefined;
  readonly onEvent?: ((event: BridgeEvent) => void) | undefined;
}

export const BRIDGE_OPTIONS = ['member', 'token', 'follow', 'signal', 'onEvent'] as const;

/** What the parts of one running bridge share. */
export class Bridge {
  readonly database: Database;
  readonly member: Member;
  readonly follows: boolean;
  readonly report: (event: BridgeEvent) => void;
  readonly #ending = new AbortController();

  private constructor(client: PostgresClient | PostgresPool, options: BridgeOptions) {
    this.member = new Member(options.member ?? 'http://127.0.0.1:7480', options.token, this.signal);
    this.database = new Database(client, this.signal);
    this.follows = options.follow !== false;
    this.report = options.onEvent ?? (() => undefined);
  }

  /** Runs `work` until it ends or the caller's signal fires. */
  static async run(
    client: PostgresClient | PostgresPool,
    options: BridgeOptions,
    work: (bridge: Bridge) => Promise<void>,
  ): Promise<void> {
    const { signal } = options;
    const bridge = new Bridge(client, options);
    const forget = signal && onAbort(signal, () => bridge.#ending.abort());
    try {
      signal?.throwIfAborted();
      await work(bridge);
    } catch (error) {
      if (signal?.aborted !== true) throw error;
      if (!bridge.follows) throw abortError(signal, 'the bridge');
    } finally {
      forget?.();
      bridge.database.close();
    }
  }

  get signal(): AbortSignal {
    return this.#ending.signal;
  }

  /** Waits for all parts. The first that fails ends the others. */
  async together(parts: readonly Promise<void>[]): Promise<void> {
    try {
      await Promise.all(parts);
    } finally {
      this.#ending.abort();
      await Promise.allSettled(parts);
    }
  }

  /** Retries `attempt` after each transient error. `attempt` calls `progressed` whenever it makes progress. */
  async persist<Value>(attempt: (progressed: () => void) => Promise<Value>): Promise<Value> {
    let trouble: { readonly sinceMs: number; readonly said: Set<string>; pauseMs: number } | undefined;
    const progressed = (): void => {
      if (trouble !== undefined) this.report({ event: 'resumed' });
      trouble = undefined;
    };
    for (;;) {
      this.signal.throwIfAborted();
      try {
        return await attempt(progressed);
      } catch (error) {
        if (this.signal.aborted || !(error instanceof QuorumcastError) || !error.retryable) throw error;
        trouble ??= { sinceMs: performance.now(), said: new Set(), pauseMs: RETRY_MS_MIN };
        if (!this.follows && performance.now() - trouble.sinceMs > PATIENCE_MS) throw error;
        const { code, message, hint } = error;
        const reason = message.replaceAll(/\d+/g, '');
        if (!trouble.said.has(reason)) this.report({ event: 'waiting', code, message, hint });
        trouble.said.add(reason);
        await pause(trouble.pauseMs, this.signal);
        trouble.pauseMs = Math.min(2 * trouble.pauseMs, RETRY_MS_MAX);
      }
    }
  }
}

/** The position in the total order before the first message. */
export const START = { index: 0, cursor: undefined } as const;
