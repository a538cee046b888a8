import { expect, test } from 'vitest';
import { VirtualEpochs } from '../../../kit/virtual-epochs.ts';
import { elect } from '../../../kit/votes.ts';

const ignore = () => undefined;

test.each(['quorum', 'all'])(
  'while one member replaces another with changes by %s, the others say that they switch, and do not warn',
  async (changes) => {
    const cluster = new VirtualEpochs(4, { changes });
    const [warnings, atBeginning] = [[], []];
    const info = (event: string) => {
      if (event === 'epoch.begun') atBeginning.push(cluster.node('p0').status());
    };
    const logger = { debug: ignore, info: ignore, warn: (...line) => warnings.push(line), error: ignore };
    cluster.start('p0', { logger: { ...logger, info } });
    cluster.start('p1');
    await cluster.run(['p2', 'p3'], { logger });
    await cluster.ready();
    await elect(cluster, { cards: [cluster.card('a9')], without: ['p1'] });
    cluster.kill('p1');
    await cluster.pass(12_000);
    expect(atBeginning).toMatchObject([{ margin: -2, switching: true }]);
    expect(cluster.node('p0').status()).not.toHaveProperty('switching');
    expect(warnings).toEqual([]);
  },
);

test('the log says once why a peer stays away, and what helps', async () => {
  const cluster = new VirtualEpochs(4);
  await cluster.run();
  cluster.kill('p0');
  await cluster.pass(9_000);
  expect(cluster.events('peer.away')).toEqual([]);
  await cluster.pass(9_000);
  expect(cluster.events('peer.away', 'p3')).toMatchObject([
    { peer: 'p0', hint: expect.stringContaining('ask p0 to start its node') },
  ]);
});
