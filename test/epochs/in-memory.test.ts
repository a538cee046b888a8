import { expect, test } from 'vitest';
import { EpochCluster, freePorts, NAMES } from './kit.ts';

test.each(['p0', 'p4'])('%s cannot start in a later epoch without a data directory', async (name) => {
  const stage = await EpochCluster.make(NAMES, true);
  const [port] = await freePorts(1);
  const cluster = stage.next({ cards: [stage.card('p4', `127.0.0.1:${port}`)] });
  await expect(stage.start(name, { cluster, dataDir: false })).rejects.toMatchObject({
    code: 'ERR_DATA_DIR',
    message: 'a member cannot start in epoch 2 without a data directory',
  });
});
