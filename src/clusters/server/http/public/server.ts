// The public listener: the HTTP server for untrusted clients, which needs no token.
//
// Every connection and request passes the `Gate`, which limits rate and memory per address, per key and in total. Only data
// that the rules or the operator have made public is served. The listener speaks plain HTTP; TLS is left to a proxy.

import { OPEN_FILES_ADVISED, openFilesMax } from '../../../../host/platform/open-files.ts';
import { OPEN_FILES_HINT } from '../../../../host/platform/open-files-hint.ts';
import { findSodium } from '../../../../host/signatures/sodium.ts';
import type { Logger, QuorumcastNode } from '../../../host/options/api.ts';
import { formatAddress } from '../../../host/platform/address.ts';
import type { NodeMetrics } from '../../metrics/metrics.ts';
import { publicCountsOf } from '../../metrics/public.ts';
import type { SignInSettings } from '../../sign-in/settings.ts';
import { descriptorsOf, reservePublicShare } from '../descriptors.ts';
import { requireTarget } from '../guard.ts';
import { apiOf, bind, parseListen, serverOf, shut } from '../server.ts';
import { Cors } from './cors.ts';
import { Exposure } from './exposure.ts';
import { Gate, type GateLimits } from './gate.ts';
import { publicRoutes } from './routes.ts';
import { type PublicSettings, publicSettings } from './settings.ts';

/** Options of `startPublic`. */
export interface PublicOptions extends Partial<PublicSettings> {
  readonly node: QuorumcastNode;
  /** `host:port`. Port 0 takes a free one. */
  readonly listen: string;
  readonly logger: Logger;
  readonly metrics: NodeMetrics;
  readonly limits?: Partial<GateLimits>;
  /** For development: makes all data of a state machine public if its rules do not declare `publicAccess`. */
  readonly showsUndeclared?: boolean;
  readonly signIn?: Partial<SignInSettings> | undefined;
}

/** A running public listener. */
export interface PublicServer {
  /** `host:port` it listens on. */
  readonly address: string;
  /** Completes responses in progress, and closes all connections. Idempotent. */
  close(): Promise<void>;
}

/** The public listener has shorter timeouts than the operator's server, and allows more connections. */
const LIMITS = { connections: 4_096, pipelined: 4, requestTimeoutMs: 10_000, memoryBytes: 134_217_728 };

/**
 * Serves clients that sign their commands and verify their answers. It shares no route that changes or describes the member with
 * the operator's interface, and no memory. Does not close the node.
 * @throws QuorumcastError ERR_CONFIG, ERR_ADDRESS_IN_USE, ERR_LISTEN
 */
export async function startPublic(options: PublicOptions): Promise<PublicServer> {
  const { node, logger } = options;
  const listen = parseListen(options.listen);
  const settings = publicSettings(options);
  const cors = new Cors(settings.origins);
  const counts = publicCountsOf(node);
  const limits = { ...LIMITS, descriptors: descriptorsOf('public'), ...options.limits };
  const gate = new Gate(settings, limits, counts, logger);
  const closing = new AbortController();
  // Refused public requests are routine, so they are counted in the metrics instead of logged.
  const quiet: Logger = {
    debug: (...line) => logger.debug(...line),
    info: (...line) => logger.info(...line),
    warn: (...line) => (line[0] === 'http.refused' ? logger.debug(...line) : logger.warn(...line)),
    error: (...line) => logger.error(...line),
  };
  const exposure = new Exposure({ ...options }, options.showsUndeclared === true);
  // Only members that sign in users load the libraries for that.
  const registrar =
    options.signIn === undefined
      ? undefined
      : await (await import('../../sign-in/registrar.ts')).Registrar.open(options.signIn, logger);
  const routes = publicRoutes({ settings, exposure, gate, counts, registrar });
  const api = apiOf({ ...options, logger: quiet, limits }, routes, closing.signal);
  const server = serverOf(api, undefined, {
    connect: (socket) => gate.connect(socket),
    arrive: (incoming, outgoing) => gate.arrive(incoming, outgoing),
    admit: (incoming, outgoing) => {
      api.metrics.traffic.follow('public', incoming, outgoing);
      // Set the CORS headers first, so that web pages can read a 429 too.
      const refusal = cors.allow(incoming, outgoing);
      if (!gate.admit(incoming, outgoing)) return false;
      if (refusal !== undefined) throw refusal;
      requireTarget(incoming);
      return true;
    },
  });
  const address = formatAddress(await bind(server, listen));
  reservePublicShare(server);
  const sodium = findSodium();
  logger.info('http.public', {
    address,
    values: String(options.values ?? 'as declared'),
    record: String(settings.record),
    signatures: sodium.library === undefined ? `node:crypto (${sodium.missing})` : 'libsodium',
  });
  const files = openFilesMax();
  if (files < OPEN_FILES_ADVISED)
    logger.warn('http.few-files', { files, connections: limits.descriptors.max, hint: OPEN_FILES_HINT });
  let closed: Promise<void> | undefined;
  return { address, close: () => (closed ??= shut(server, closing, api.limits.closeTimeoutMs)) };
}
