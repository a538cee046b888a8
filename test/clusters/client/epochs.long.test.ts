import { expect, onTestFinished, test } from 'vitest';
import { toHex } from '../../../src/base/bytes.ts';
import { openToPublic, user } from '../../kit/client.ts';
import { EpochCluster, freePorts, NAMES } from '../../kit/epochs.ts';
import { until } from '../../kit/until.ts';

test.each(['all', 'quorum'] as const)(
  'a client goes on through a change of members (%s), and one that begins later gets there from the first digest',
  async (changes) => {
    const stage = await EpochCluster.make(NAMES, true, undefined, changes);
    const nodes = await Promise.all(NAMES.map((name) => stage.start(name)));
    const listeners = await Promise.all(nodes.map(openToPublic));
    onTestFinished(() => Promise.all(listeners.map((listener) => listener.close())));
    const options = { digest: toHex(stage.before.digest), urls: listeners.map(({ url }) => url) };
    // Its clock stands, so only signatures that it does not know can tell it of the change.
    const now = Date.now();
    const { client, key, own, faults } = user({ ...options, clock: () => now, patienceMs: 500 });
    expect(await client.submit({ add: 1 })).toMatchObject({ result: 1, epoch: 1 });
    const watch = client.watch('mine');
    expect((await watch.next()).value).toMatchObject({ result: 1, epoch: 1 });
    const changed = watch.next();
    // This client only reads, so no receipt tells it of the change.
    const reader = user({ ...options, key, clock: () => now, patienceMs: 500 }).client;
    expect(await reader.query('mine')).toMatchObject({ result: 1, epoch: 1 });
    const early = await client.sign({ add: 10 });

    const ports = await freePorts(2);
    const cards = ports.map((port, i) => stage.card(`p${4 + i}`, `127.0.0.1:${port}`));
    const next = stage.next({ cards, without: ['p0', 'p1'] });
    await nodes[2].changeEpoch(next);
    const joiners = await Promise.all(cards.map(({ name }) => stage.start(name, { cluster: next })));
    listeners.push(...(await Promise.all(joiners.map(openToPublic))));
    await until('the change', () => nodes.slice(2).every((node) => node.cluster.epoch === 2));

    expect(await client.send(early)).toMatchObject({ result: 11, epoch: 2 });
    expect((await changed).value).toMatchObject({ result: 11, epoch: 2 });
    await watch.return();
    expect(await reader.query('mine')).toMatchObject({ result: 11, epoch: 2 });
    expect(await client.get(own)).toMatchObject({ value: 11, epoch: 2 });
    expect(faults.filter(({ kind }) => kind === 'lied')).toEqual([]);
    const late = user({ ...options, urls: listeners.slice(2).map(({ url }) => url), key });
    expect(await late.client.query('mine')).toMatchObject({ epoch: 2 });
    expect(await late.client.submit({ add: 100 })).toMatchObject({ result: 111, epoch: 2 });
  },
);
