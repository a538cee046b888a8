/** The clock of a running member, replaced in simulations. */
export interface Clock {
  /** Milliseconds of a monotonic clock. */
  nowMs(): number;
  /** Milliseconds since 1970, for people. */
  wallMs(): number;
  /** Runs it soon, after all input that has arrived by now. */
  soon(run: () => void): void;
  /** Runs it after `ms` of `nowMs`. Simulations in which messages take no time have no such timer. */
  readonly after?: ((ms: number, run: () => void, keepsAlive?: boolean) => unknown) | undefined;
}
