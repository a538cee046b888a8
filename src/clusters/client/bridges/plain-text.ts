// pg uses no TLS unless it is asked to, and a bridge must not send a password over a network in that way by accident.
import { isLoopback } from '../../../base/loopback.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';

interface PoolOptions {
  readonly ssl?: unknown;
  readonly connectionString?: string;
  readonly stream?: unknown;
}

/** What a `Pool` of pg shows of its settings. Its `Client` resolves them, and connects only when it is told to. */
interface PgPool {
  readonly options?: PoolOptions;
  readonly Client?: new (options: PoolOptions) => { readonly host?: string; readonly ssl?: unknown };
}

/** Refuses a pool that would connect to another host without TLS, unless its user has chosen that. @throws QuorumcastError ERR_CONFIG */
export function refusePlainText(pool: object): void {
  const { options, Client }: PgPool = pool;
  // A `stream` is a transport of the user's own, such as a tunnel.
  if (options === undefined || typeof Client !== 'function' || options.stream !== undefined) return;
  const { host, ssl } = new Client(options);
  if (ssl || host === undefined || host.startsWith('/') || isLoopback(host)) return;
  const url = options.connectionString ?? '';
  const isChosen =
    options.ssl === false ||
    /[?&](sslmode=disable|ssl=0)(&|$)/.test(url) ||
    process.env['PGSSLMODE'] === 'disable';
  // pg ignores these safeguards of libpq.
  const isGuarded =
    /[?&](requiressl=1|require_auth=[^&]|(channel_binding|gssencmode)=require)/.test(url) ||
    [process.env['PGCHANNELBINDING'], process.env['PGGSSENCMODE']].includes('require') ||
    Boolean(process.env['PGREQUIREAUTH']);
  if (isChosen && !isGuarded) return;
  throw new QuorumcastError('ERR_CONFIG', 'the pool would send the password to another host without TLS', {
    hint: 'add sslmode=verify-full to its URL, with sslrootcert=FILE for your own authority; or sslmode=disable if the network is safe',
  });
}
