import { describe, expect, it } from 'vitest';
import { VirtualEpochs } from './virtual-kit.ts';
import { elect } from './votes-kit.ts';

describe('votes', () => {
  it('add and remove a member without a file, and the first receipt still verifies', async () => {
    const cluster = new VirtualEpochs(4);
    await cluster.run();
    await cluster.order('p0', ['first']);
    await elect(cluster, { cards: [cluster.card('p4')] });
    await elect(cluster, { without: ['p0'] }, ['p1', 'p2', 'p3', 'p4']);
    expect(cluster.names).toEqual(['p1', 'p2', 'p3', 'p4']);
    expect(await cluster.verified('p1', 1)).toMatchObject({ index: 1 });
    expect(cluster.events('proposal.trouble')).toEqual([]);
  });
});
