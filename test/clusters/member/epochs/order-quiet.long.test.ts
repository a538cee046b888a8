import { expect, test } from 'vitest';
import { EpochCluster, freePorts } from '../../../kit/epochs.ts';
import { until } from '../../../kit/node.ts';
import { variants } from '../../../kit/runs.ts';

const NAMES = ['p0', 'p1', 'p2', 'p3'];

test.each(variants([3, 2, 1]))(
  'three members are replaced without a message between, and the order continues (version %d)',
  async (version) => {
    const stage = await EpochCluster.make(NAMES, true, version);
    let nodes = await Promise.all(NAMES.map((name) => stage.start(name)));
    const [p0] = nodes;
    await p0.broadcast('before', { waitFor: 'ordered' });
    for (const leaving of NAMES.slice(1)) {
      const [name, [port]] = [`new-${leaving}`, await freePorts(1)];
      const next = stage.next({ cards: [stage.card(name, `127.0.0.1:${port}`)], without: [leaving] });
      await p0.changeEpoch(next);
      const joiner = await stage.start(name, { cluster: next });
      await joiner.whenReady();
      expect(joiner.status().order).toMatchObject({ first: 2, ordered: 1, decided: 0 });
      nodes = [...nodes.filter((node) => node.name !== leaving), joiner];
      await until(
        () => nodes.every(({ cluster, state }) => cluster.epoch === next.epoch && state === 'ready'),
        30_000,
      );
      stage.before = next;
    }
    const sent = await nodes[3].broadcast('after');
    expect((await sent.ordered()).index).toBe(2);
  },
  120_000,
);
