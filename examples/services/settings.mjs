// What an operator gives each service. Here all lie in one folder, and the services find each other's ports there.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { loadKey } from 'quorumcast/group';
import { tcpTransport } from './tcp-transport.mjs';

const HOST = '127.0.0.1';
export const REPORT_MS = 1_000;
/** Twice the longest absence. */
export const KEEP_MS = 2 * 3_600_000;

export function groupOptions(folder, self) {
  const read = (name) => readFileSync(join(folder, name), 'utf8');
  const { name, members } = JSON.parse(read('group.json'));
  return {
    name,
    members,
    key: loadKey(read(`${self}/key`)),
    transport: tcpTransport({
      own: { host: HOST, port: 0 },
      addressOf: (peer) => ({ host: HOST, port: Number(read(`${peer}/port`)) }),
      onListening: (port) => writeFileSync(join(folder, self, 'port'), `${port}`),
    }),
    storage: join(folder, self, 'group'),
    payloadBytes: 3_000,
    ordered: false,
    keepMs: KEEP_MS,
    quotaBytes: 2 ** 24,
  };
}
