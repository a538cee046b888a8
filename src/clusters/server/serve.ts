import { checkCall } from '../../base/call-options.ts';
import { onSettled } from '../../node/calls/wait.ts';
import type { Logger, QuorumcastNode } from '../host/options/api.ts';
import { DATA_DIRS } from '../member/create-node/data-dirs.ts';
import type { PublicServer } from './http/public/server.ts';
import { PUBLIC_DEFAULT, type PublicSettings } from './http/public/settings.ts';
import type { HttpServer } from './http/server.ts';
import type { SignInSettings } from './sign-in/settings.ts';

/** Options of `serveHttp`. */
export interface ServeHttpOptions {
  /** `host:port`; port 0 takes a free one. Default `127.0.0.1:7480`, which the command line uses, too. */
  readonly listen?: string;
  /**
   * The bearer token that clients must send. 16 to 512 printable characters. Without it the server listens only on
   * loopback, and makes a new one: it is `server.token`, and commands find it in the node's data directory.
   */
  readonly token?: string;
  /** Additional host names that requests may use, without port. */
  readonly allowedHosts?: readonly string[];
  /** Where log lines are written. Default: nowhere. */
  readonly logger?: Logger;
}

/**
 * Serves the HTTP API of a node that runs inside your program: `/metrics`, `/readyz`, `/v1/…` and everything that the command
 * line needs. Ends with the node.
 * @throws QuorumcastError ERR_USAGE, ERR_CONFIG, ERR_ADDRESS_IN_USE, ERR_LISTEN
 */
export async function serveHttp(node: QuorumcastNode, options: ServeHttpOptions = {}): Promise<HttpServer> {
  checkCall('serveHttp', options, ['listen', 'token', 'allowedHosts', 'logger']);
  const { listen = '127.0.0.1:7480', token, allowedHosts = [], logger = SILENT } = options;
  // The logger is not loaded here: programs bring their own, and our logging package cannot be bundled as an ES module.
  const [{ startHttp }, { createMetrics }] = await Promise.all([
    import('./http/server.ts'),
    import('./metrics/metrics.ts'),
  ]);
  const server = await startHttp({
    node,
    listen,
    token,
    dataDir: DATA_DIRS.get(node),
    allowedHosts,
    logger,
    metrics: createMetrics(node),
  });
  return endingWith(node, server);
}

/** Options of `servePublic`. */
export interface ServePublicOptions extends Partial<Omit<PublicSettings, 'origins' | 'values' | 'topics'>> {
  /** The pages and apps that may use it: `https://shop.example`, `http://localhost:*` for any port, or `*`. Default: none. */
  readonly origins?: PublicSettings['origins'] | '*';
  /** The keys whose values anybody may read, by their first part: `['balance']`. True or `*` shows all. Default: what the rules declare, or none. */
  readonly values?: PublicSettings['values'] | '*';
  /** The topics whose events anybody may follow: `['paid', 'user/*']`, or `*` for all. Default: what the rules declare, or none. */
  readonly topics?: readonly string[] | '*';
  /** Lets this organisation's staff sign in at its OpenID Connect provider, for rules with `withUsers`. Default: nobody can. */
  readonly signIn?: SignInSettings;
  /** `host:port`; port 0 takes a free one. Default `127.0.0.1:7580`. */
  readonly listen?: string;
  /** Where log lines are written. Default: nowhere. */
  readonly logger?: Logger;
}

/**
 * Serves clients that sign their commands and verify their answers, for all state machines of the node whose rules have
 * `clients: true`. It needs no token, and shows only what the rules declare in `publicAccess`. The options override that. Ends with the node.
 * @throws QuorumcastError ERR_USAGE, ERR_CONFIG, ERR_ADDRESS_IN_USE, ERR_LISTEN
 */
export async function servePublic(
  node: QuorumcastNode,
  options: ServePublicOptions = {},
): Promise<PublicServer> {
  checkCall('servePublic', options, ['listen', 'logger', 'signIn', ...Object.keys(PUBLIC_DEFAULT)]);
  const { listen = '127.0.0.1:7580', logger = SILENT, origins = [], values, topics, ...others } = options;
  const shown = {
    origins: origins === '*' ? [origins] : origins,
    ...(values !== undefined && { values: values === '*' || values }),
    ...(topics !== undefined && { topics: topics === '*' ? [topics] : topics }),
  };
  const [{ startPublic }, { createMetrics }] = await Promise.all([
    import('./http/public/server.ts'),
    import('./metrics/metrics.ts'),
  ]);
  return endingWith(
    node,
    await startPublic({ ...others, ...shown, node, listen, logger, metrics: createMetrics(node) }),
  );
}

function endingWith<Server extends PublicServer>(node: QuorumcastNode, server: Server): Server {
  const forgetNode = onSettled(node.closed, () => void server.close());
  return {
    ...server,
    close: () => {
      forgetNode();
      return server.close();
    },
  };
}

const ignore = (): void => undefined;
const SILENT: Logger = { debug: ignore, info: ignore, warn: ignore, error: ignore };
