import { clearTimeout, setTimeout } from 'node:timers';
import { connect, type TLSSocket } from 'node:tls';
import { codeOf } from '../../../base/realm.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import type { Identity } from '../membership/identity/identity.ts';
import { parseAddress } from '../platform/address.ts';
import { dialOptions } from './dialler.ts';
import { SlowLookupError } from './name-resolver.ts';
import { peerKey, tlsOptions } from './tls.ts';

/** The ALPN protocol of a visit: a non-member sends one line and receives one line in response. */
export const ALPN_VISIT = 'quorumcast-visit/1';

const QUESTION_BYTES_MAX = 8_192;
const ANSWER_BYTES_MAX = 1_048_576;
const VISIT_MS = 5_000;
const LINE_FEED = 0x0a;

/** Calls `onLine` with the first line. A line longer than `bytesMax` closes the connection. */
function readLine(socket: TLSSocket, bytesMax: number, onLine: (line: Uint8Array) => void): void {
  const chunks: Buffer[] = [];
  let length = 0;
  socket.on('data', function onData(chunk: Buffer) {
    const end = chunk.indexOf(LINE_FEED);
    chunks.push(end < 0 ? chunk : chunk.subarray(0, end));
    length += end < 0 ? chunk.length : end;
    if (length > bytesMax) socket.destroy();
    else if (end >= 0) {
      socket.off('data', onData).pause();
      onLine(Buffer.concat(chunks));
    }
  });
}

/** Answers the single request of a visit. The caller must close a connection that takes too long. */
export function answerVisit(
  socket: TLSSocket,
  answer: (question: Uint8Array) => Uint8Array | undefined | Promise<Uint8Array | undefined>,
): void {
  socket.on('error', () => socket.destroy());
  readLine(socket, QUESTION_BYTES_MAX, (question) => {
    void Promise.resolve(answer(question)).then(
      (line) => {
        if (line === undefined || socket.destroyed) socket.destroy();
        else socket.end(Buffer.concat([line, Buffer.of(LINE_FEED)]), () => socket.destroy());
      },
      () => socket.destroy(),
    );
  });
}

/**
 * Sends one request to the member at this address, as a visitor. The responder is not authenticated: `onKey` gets the
 * key that it has proved to own.
 * @throws QuorumcastError ERR_UNREACHABLE, ERR_USAGE
 */
export function visit(
  member: string,
  identity: Identity,
  question: Uint8Array,
  signal: AbortSignal | undefined,
  onKey?: (key: ReturnType<typeof peerKey>) => void,
): Promise<Uint8Array> {
  const address = parseAddress(String(member));
  return new Promise((resolve, reject) => {
    if (address === undefined) {
      const hint = 'write HOST:PORT, as in the definition: the port for members, not that of HTTP';
      throw new QuorumcastError('ERR_USAGE', `"${member}" is not a valid member address`, { hint });
    }
    const socket = connect({
      ...tlsOptions(identity),
      ...dialOptions(address, { round: 0, timeoutMs: VISIT_MS }),
      ALPNProtocols: [ALPN_VISIT],
      servername: '',
      checkServerIdentity: () => undefined,
    });
    const end = (): void => void socket.destroy();
    const timer = setTimeout(end, VISIT_MS);
    signal?.addEventListener('abort', end);
    let why = 'it gave no answer';
    socket.on('error', (error) => {
      if (error instanceof SlowLookupError) why = error.message;
      else why = REASONS[codeOf(error)] ?? (codeOf(error) || why);
    });
    socket.on('close', () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', end);
      const hint =
        'name a running member of this release by its address in the definition, not by its HTTP port';
      reject(
        new QuorumcastError('ERR_UNREACHABLE', `no member answers at ${member}: ${why}`, {
          hint,
          retryable: true,
        }),
      );
    });
    socket.on('secureConnect', () => {
      onKey?.(peerKey(socket));
      socket.write(Buffer.concat([question, Buffer.of(LINE_FEED)]));
    });
    readLine(socket, ANSWER_BYTES_MAX, (answer) => {
      resolve(answer);
      end();
    });
  });
}

const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'nothing listens there',
  ENOTFOUND: 'there is no host of that name',
  ERR_SSL_WRONG_VERSION_NUMBER: 'it does not speak TLS',
  ERR_SSL_TLSV1_ALERT_NO_APPLICATION_PROTOCOL: 'it runs an earlier release',
};
