import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { isLoopback } from '../../base/loopback.ts';
import { formatAddress, parseAddress } from '../../clusters/host/platform/address.ts';
import { describeListenError } from '../../clusters/host/transport/acceptor.ts';
import { guard, TokenCheck, unauthorized } from '../../clusters/server/http/guard.ts';
import { HttpProblem, problemParts } from '../../clusters/server/http/problem.ts';
import { makeOwnToken, OwnTokenFile } from '../../clusters/server/own-token.ts';
import type { Report } from './folder.ts';

const TIMEOUT_MS = 10_000;
const CONNECTIONS_MAX = 64;

/**
 * Answers at the member's HTTP address while its service runs no node. `/livez` succeeds, so that no supervisor restarts the
 * process. All else fails with the cause.
 */
export class IdleServer {
  #server: Server | undefined;
  #file: OwnTokenFile | undefined;
  readonly #report: () => Pick<Report, 'state' | 'code' | 'message' | 'hint'>;

  constructor(report: () => Pick<Report, 'state' | 'code' | 'message' | 'hint'>) {
    this.#report = report;
  }

  /**
   * Does nothing if it listens already. Without a token it makes its own, in `dataDir`.
   * @throws QuorumcastError ERR_ADDRESS_IN_USE, ERR_LISTEN
   */
  async open(listen: string | false, token: string | undefined, dataDir: string): Promise<void> {
    const address = listen === false ? undefined : parseAddress(listen);
    if (this.#server !== undefined || address === undefined) return;
    const check = new TokenCheck(token);
    const file = check.isOwn ? await OwnTokenFile.claim(dataDir) : undefined;
    const server = createServer({ requestTimeout: TIMEOUT_MS }, (incoming, outgoing) => {
      const { status, headers, body } = this.#answer(incoming, check);
      outgoing.writeHead(status, { ...headers, Connection: 'close', 'Cache-Control': 'no-store' }).end(body);
    }).setTimeout(TIMEOUT_MS);
    server.maxConnections = CONNECTIONS_MAX;
    await new Promise<void>((resolve, reject) =>
      server.on('error', reject).listen(address.port, address.host, resolve),
    ).catch(async (cause: unknown) => {
      await file?.release();
      throw await describeListenError(address, cause);
    });
    if (file !== undefined) {
      const { address: host, port } = server.address() as AddressInfo;
      const own = makeOwnToken(formatAddress({ host, port }));
      check.replace(own);
      file.write(own);
    }
    this.#server = server;
    this.#file = file;
  }

  async close(): Promise<void> {
    const server = this.#server;
    this.#server = undefined;
    await this.#file?.release();
    if (server !== undefined) await new Promise((resolve) => server.close(resolve).closeAllConnections());
  }

  #answer(
    incoming: IncomingMessage,
    check: TokenCheck,
  ): { status: number; headers: Record<string, string>; body: string } {
    const { state, code, message: lines, hint } = this.#report();
    // Clients print a problem or a reason as one line.
    const message = lines.replace('\n', ' ').replaceAll(/\n */g, '; ');
    const [path] = (incoming.url ?? '').split('?');
    // A full disk has no room for the token, and only this answer can name that cause.
    const mayKnow = check.accepts(incoming) || (this.#file?.failure !== undefined && isLocal(incoming));
    const headers = { 'Content-Type': 'application/json' };
    if (path === '/livez') return { status: 200, headers, body: '{"live":true}\n' };
    if (path === '/readyz') {
      const reasons = mayKnow ? [message, hint].filter((text) => text !== '') : [];
      const readiness = {
        ready: false,
        state: state === 'starting' || state === 'admission' ? state : 'idle',
        margin: -1,
        ...(mayKnow && { code }),
      };
      return { status: 503, headers, body: `${JSON.stringify({ ...readiness, missing: [], reasons })}\n` };
    }
    const problem = mayKnow
      ? new HttpProblem(503, message, { code: 'ERR_NOT_READY', hint, retryable: true })
      : unauthorized();
    return { status: problem.status, ...problemParts(problem) };
  }
}

/** Whether a request without a token comes from this machine, and not from the page of another origin. */
function isLocal(incoming: IncomingMessage): boolean {
  try {
    guard(incoming, { hosts: new Set(['localhost']), anyAddress: true });
  } catch {
    return false;
  }
  return isLoopback(incoming.socket.remoteAddress ?? '');
}
