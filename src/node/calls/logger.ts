/** Structured log lines. `event` is stable; the rest is context. */
export interface Logger {
  debug(event: string, fields: Record<string, unknown>): void;
  info(event: string, fields: Record<string, unknown>): void;
  warn(event: string, fields: Record<string, unknown>): void;
  /** An operator must act now. */
  error(event: string, fields: Record<string, unknown>): void;
}
