import type { PeerView } from '../../clusters/host/options/api.ts';
import { violationsOf } from '../../node/calls/limit-violations.ts';
import { NodeClient } from '../http/http-client.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { formatBytes, formatDuration } from '../shell/terminal.ts';

/** Lists the other members as the node sees them. */
export async function run(cli: Cli, _args: readonly string[], options: ReachOptions): Promise<ExitCode> {
  const { terminal } = cli;
  const client = await NodeClient.of(cli, options);
  const { peers } = await client.json<{ peers: readonly PeerView[] }>('/v1/peers');
  if (terminal.json) {
    for (const peer of peers) terminal.emit(peer, '');
    return EXIT.ok;
  }
  const rows = peers.map((peer) => [
    peer.name,
    peer.address,
    peer.connected ? 'up' : 'away',
    formatDuration(peer.sinceMs),
    peer.rttMs === undefined ? '-' : formatDuration(peer.rttMs),
    formatBytes(peer.queuedBytes),
    formatBytes(peer.sentBytes),
    formatBytes(peer.receivedBytes),
    String(peer.reconnects),
    peer.limited > 0 && peer.connected ? violationsOf(peer) : peer.reason,
  ]);
  const head = [
    'MEMBER',
    'ADDRESS',
    'LINK',
    'SINCE',
    'RTT',
    'QUEUED',
    'SENT',
    'RECEIVED',
    'RECONNECTS',
    'WHY',
  ];
  terminal.table([head, ...rows], [3, 4, 5, 6, 7, 8]);
  return EXIT.ok;
}
