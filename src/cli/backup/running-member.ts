import type { BackupSource, MachineSource } from '../../cluster/backup/source.ts';
import type { NodeClient } from '../http-client.ts';
import { FILE_TIMES, nodeSource } from '../record/sources.ts';

/** A member as its HTTP API shows it. `patienceMs`: how long it waits for a quorum to sign a state. @throws CommandError */
export async function runningMember(
  client: NodeClient,
  signal: AbortSignal,
  patienceMs: number,
): Promise<BackupSource> {
  const ask = { signal, ...FILE_TIMES };
  const { machines } = await client.json<{ machines: { name: string }[] }>('/v1/machines', { signal });
  const machineOf = ({ name }: { name: string }): MachineSource => {
    const route = `/v1/machines/${encodeURIComponent(name)}`;
    return {
      name,
      snapshot: () => client.json(`${route}/snapshot?timeout=${Math.round(patienceMs)}ms`, ask),
      piece: (root, path) =>
        client.bytesIfFound(
          `${route}/pieces/${root}${path === '' ? '' : `?path=${encodeURIComponent(path)}`}`,
          ask,
        ),
      outcomes: (until) => client.bytesIfFound(`${route}/outcomes/${until}`, ask),
    };
  };
  return {
    record: nodeSource(client, signal),
    machines: machines.map(machineOf),
    isStopped: false,
    close: async () => undefined,
  };
}
