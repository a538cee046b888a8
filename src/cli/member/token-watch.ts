import type { ClosableLogger } from '../../clusters/host/logging/logger.ts';
import type { HttpServer } from '../../clusters/server/http/server.ts';
import { readMemberToken } from '../../host/access/token.ts';
import type { QuorumcastError } from '../../host/platform/errors.ts';

/** Interval for reading the file. It is opened by name each time, so that a replaced link is noticed. */
const INTERVAL_MS = 2_000;

/** The server that gets a new token. */
type TokenTaker = Pick<HttpServer, 'setToken'>;

/**
 * Watches the token file and applies a new token that differs from `current`. An invalid one is refused and reported once,
 * and the old one remains valid. Returns a function that stops the watch.
 */
export function watchToken(
  path: string,
  current: string,
  http: TokenTaker,
  logger: Pick<ClosableLogger, 'info' | 'error'>,
): () => void {
  let seen = current;
  /** The last reported problem of the file. */
  let told = '';
  const look = async (): Promise<void> => {
    try {
      const token = await readMemberToken(path);
      told = '';
      if (token === seen) return;
      seen = token;
      http.setToken(token);
      logger.info('config.reloaded', { what: 'token', path });
    } catch (error) {
      const { message: reason, cause, hint: remedy } = error as QuorumcastError;
      // Keep the old token silently if the file cannot be read: it may be in the middle of a replacement, or removed on
      // purpose. Report any other problem only once.
      if ((cause instanceof Error && 'syscall' in cause) || reason === told) return;
      told = reason;
      const hint = `the old token stays in force; ${remedy}`;
      logger.error('config.not-reloaded', { what: 'token', path, reason, hint });
    }
  };
  const timer = setInterval(() => void look(), INTERVAL_MS);
  timer.unref();
  return () => clearInterval(timer);
}
