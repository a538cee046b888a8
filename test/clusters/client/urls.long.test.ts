import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { toHex } from '../../../src/base/bytes.ts';
import { openStoppedMember } from '../../../src/clusters/member/backup/stopped-member.ts';
import { makeBackup } from '../../../src/clusters/member/export/make-backup.ts';
import {
  generateIdentity,
  makeCard,
  recoverCluster,
  replicate,
  servePublic,
  signCluster,
} from '../../../src/index.ts';
import { COUNTER, patientFetch, rejection, user } from '../../kit/client.ts';
import { EpochCluster, freePorts, NAMES } from '../../kit/epochs.ts';
import { until } from '../../kit/until.ts';

/** Four real members, whose definition names their public listeners from epoch 2 on. */
async function startWithUrls() {
  const stage = await EpochCluster.make(NAMES, true, undefined, 'quorum');
  const ports = await freePorts(16);
  const addressOf = (name: string, offset = 0) => `127.0.0.1:${ports[offset + Number(name.slice(1))]}`;
  const urlOf = (name: string) => `http://${addressOf(name)}`;
  const running = new Map();
  let cluster = stage.before;
  const start = async (name: string, options = {}) => {
    const node = await stage.start(name, { cluster, ...options });
    const listener = await servePublic(node, {
      listen: new URL(cluster.memberNamed(name).url ?? urlOf(name)).host,
      topics: ['open/*'],
      rate: 1e5,
      keyRate: 1e5,
    });
    onTestFinished(() => listener.close());
    running.set(name, { node, listener });
    await replicate(node, COUNTER);
  };
  const stop = async (names: string[], timeoutMs = 200) => {
    await Promise.all(names.map((name) => running.get(name).listener.close()));
    return Promise.all(names.map((name) => running.get(name).node.close({ timeoutMs })));
  };
  const replace = async (without: string[], joining: string[], named = joining) => {
    const cards = joining.map((name) => stage.card(name, addressOf(name, 8)));
    const { node } = running.get(cluster.members.at(-1).name);
    cluster = stage.next(
      { cards, without, urls: new Map(named.map((name) => [name, urlOf(name)])) },
      [],
      cluster,
    );
    await node.changeEpoch(cluster);
    await Promise.all(joining.map((name) => start(name)));
    await until(() =>
      cluster.members.every(({ name }) => running.get(name).node.cluster.epoch === cluster.epoch),
    );
    await stop(without);
  };
  /** Loses all members, and starts them with new keys from a backup of the first. That one moves to `url`. */
  const recover = async (url: string) => {
    const names = cluster.members.map(({ name }) => name);
    // Only a clean close is sure to have released the directory.
    const [report] = await stop(names, 60_000);
    expect(report.clean).toBe(true);
    const backup = join(stage.folder, 'backup');
    const source = await openStoppedMember(join(stage.folder, names[0]));
    await makeBackup(backup, source, { signal: new AbortController().signal, withTail: true });
    await source.close();
    const keys = names.map((name) => generateIdentity(name));
    const cards = keys.map((key, at) => makeCard(key, [addressOf(key.name, 8)], at === 0 ? { url } : {}));
    const { definition } = await recoverCluster(cluster, { backups: [backup], cards, trustUnsigned: true });
    cluster = keys.reduce((signed, key) => signCluster(signed, key), definition);
    await Promise.all(
      keys.map((identity) =>
        start(identity.name, {
          identity,
          dataDir: join(stage.folder, `new-${identity.name}`),
          fromBackup: backup,
        }),
      ),
    );
    return toHex(cluster.digest);
  };
  await Promise.all(NAMES.map((name) => start(name)));
  await replace([], [], NAMES);
  return { digest: toHex(stage.before.digest), urlOf, replace, recover };
}

test('clients with one URL follow while three of four, and then all four, members are replaced, and after a recovery', {
  timeout: 600_000,
}, async () => {
  const { digest, urlOf, replace, recover } = await startWithUrls();
  // The clock stands, so no periodic survey helps.
  const now = Date.now();
  const options = {
    digest,
    urls: [urlOf('p0')],
    learnUrls: { fetch: patientFetch },
    clock: () => now,
    patienceMs: 500,
  };
  const { client, key, faults } = user(options);
  const add = (number: number) => ({ add: number, emit: [['open/sums', number]] });
  await client.submit(add(1));
  // These two only wait, so no proof tells them of a change.
  const [watcher, reader] = [user({ ...options, key }).client, user(options).client];
  const end = new AbortController();
  onTestFinished(() => end.abort());
  const watch = watcher.watch('mine', undefined, { signal: end.signal });
  const events = reader.events('open/sums', { signal: end.signal });
  const nextNews = () => Promise.all([watch.next(), events.next()]);
  expect(await nextNews()).toMatchObject([{ value: { result: 1 } }, { value: { value: 1 } }]);
  const news = nextNews();
  const haveLearned = (name: string) =>
    until(() => [watcher, reader].every((one) => one.memory().includes(urlOf(name))));

  await replace(['p0', 'p1'], ['p4', 'p5']);
  const signed = await client.sign(add(10));
  await replace(['p2'], ['p6']);
  // Until now they were online. A survey at the failure of p0 or p1 may have come before the change, and none has to follow.
  await haveLearned('p5');
  await client.query('mine');
  const memory = client.memory();
  const [outcome] = await Promise.all([client.send(signed), replace(['p3'], ['p7'])]);
  expect(outcome.result).toBe(11);
  expect(await news).toMatchObject([{ value: { result: 11 } }, { value: { value: 10 } }]);
  expect(await client.submit(add(100))).toMatchObject({ result: 111 });
  expect(await nextNews()).toMatchObject([{ value: { result: 111 } }, { value: { value: 100 } }]);
  expect(faults.filter(({ kind }) => kind === 'lied')).toEqual([]);

  const reloaded = user({ ...options, key, memory }).client;
  const late = user({ ...options, key, urls: [urlOf('p7')] }).client;
  for (const one of [reloaded, late])
    expect(await one.query('mine')).toMatchObject({ result: 111, epoch: 5 });

  // An open page and a reloaded one name the cause. With the new digest, the old memory is no obstacle.
  const ended = rejection(watch.next());
  const recovered = await recover(urlOf('p0'));
  const stored = { ...options, key, memory: late.memory() };
  for (const error of [await ended, await rejection(user(stored).client.query('mine'))])
    expect(error).toMatchObject({ code: 'ERR_UNVERIFIED', cause: { reason: 'recovered' } });
  const rebuilt = user({ ...stored, digest: recovered }).client;
  expect(await rebuilt.submit(add(1_000))).toMatchObject({ result: 1_111 });
  expect(await rebuilt.query('mine')).toMatchObject({ result: 1_111, epoch: 6 });
  const learned = JSON.parse(rebuilt.memory()).memory.urls.map(([, url]) => url);
  expect(learned.sort()).toEqual(['p0', 'p5', 'p6', 'p7'].map(urlOf).sort());
});
