import { readdirSync, readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Committee } from '../../src/base/committee/committee.ts';
import { verifyApprovals } from '../../src/clusters/host/membership/definition/approvals.ts';
import { initCluster } from '../../src/clusters/host/membership/definition/init.ts';
import { nextCluster } from '../../src/clusters/host/membership/definition/next.ts';
import { replicate } from '../../src/clusters/member/replicate.ts';
import { nativeSha256 } from '../../src/host/platform/sha256.ts';
import { votedBytes } from '../../src/proof/definition.ts';
import { BlsCoin } from '../../src/protocol/bls/bls-coin.ts';
import { blsDeal } from '../../src/protocol/bls/curve.ts';
import { QuorumEpochs } from '../kit/quorum.ts';
import { ledger } from '../kit/signing.ts';
import { STATEMENTS, startSignIn } from './signed-statements.ts';

const SOURCE = new URL('../../src/', import.meta.url);
const PAGE = readFileSync(new URL('../../docs/reference/formats/signatures.md', import.meta.url), 'utf8');
const COIN = 'quorumcast/coin/1';
const INTERCHANGEABLE = ['quorumcast/cluster-approval/1', 'quorumcast/cluster-vote/1'];
const WRONG_PLACES = ['cluster', 'epoch', 'machine'];

/** By tag: whether the page's table ties it to the cluster, the epoch and the machine. */
const TIES = new Map(
  PAGE.split('\n## ')[0]
    .split('\n')
    .filter((line) => line.startsWith('| `'))
    .map((line) => {
      const [, tag, , , ...cells] = line.split('|').map((cell) => cell.trim());
      const ties = WRONG_PLACES.map((place, at) => [place, !/^no\b/.test(cells[at])]);
      return [tag.replaceAll('`', ''), Object.fromEntries(ties)];
    }),
);

/** `home`, and three places that differ from it in one respect each. All have the same names and keys. */
const places = {};

async function open(limits, epoch) {
  const kit = new QuorumEpochs(4, { limits });
  await kit.run();
  let all = initCluster(
    kit.names.map((name) => kit.card(name)),
    { name: 'stage', ordered: true, limits },
  );
  if (epoch === 2) {
    await kit.change(kit.retuning, kit.names);
    all = nextCluster(all, kit.retuning);
  }
  const machines = kit.names.flatMap((member) =>
    ['books', 'state'].map((name) => replicate(kit.node(member), ledger({ name }))),
  );
  await kit.settle(Promise.all(machines));
  await kit.until(() => kit.node('p0').machines.all.every((machine) => machine.status().ready));
  return { kit, all, machine: 'state' };
}

beforeAll(async () => {
  places.home = await open({}, 1);
  places.cluster = await open({ window: 64 }, 1);
  places.epoch = await open({}, 2);
  places.machine = { ...places.home, machine: 'books' };
});

beforeAll(startSignIn);

afterAll(() => {
  for (const { kit } of Object.values(places)) for (const name of kit.names) kit.kill(name);
});

/** Makes a message in a place. With `instead`, its signatures are over those bytes. Returns the message and its true statement. */
async function made(tag, place, instead = undefined) {
  const { make, byRecordKey } = STATEMENTS[tag];
  let statement: Uint8Array;
  const message = await make(place, (name, bytes) => {
    statement = bytes;
    return place.kit.key(name)[byRecordKey ? 'cosign' : 'sign'](instead ?? bytes);
  });
  return { message, statement };
}

test('the page lists every tag of the source, and each signing tag has a statement here', () => {
  const paths = readdirSync(SOURCE, { recursive: true }).filter((path) =>
    /^(?!lab|clusters.lab|campaigns).*\.ts$/.test(path),
  );
  const tagsIn = (text) => text.match(/quorumcast\/[a-z-]+\/\d+|cosignature\/v\d+/g) ?? [];
  const inSource = paths.flatMap((path) => tagsIn(readFileSync(new URL(path, SOURCE), 'utf8')));
  expect(new Set(tagsIn(PAGE))).toEqual(new Set(inSource));
  expect([...TIES.keys()].sort()).toEqual([...Object.keys(STATEMENTS), COIN].sort());
});

describe.each(Object.keys(STATEMENTS))('%s', (tag) => {
  const { accepts } = STATEMENTS[tag];

  test('begins with its tag, and is accepted where it was made', async () => {
    for (const place of Object.values(places)) {
      const { message, statement } = await made(tag, place);
      expect(Buffer.from(statement).toString('latin1', 0, tag.length + 1)).toBe(
        tag + (tag.startsWith('q') ? '\0' : '\n'),
      );
      expect(await accepts(place, message)).toBe(true);
    }
  });

  test.each(WRONG_PLACES)('is refused in another %s, if the table ties it to that', async (wrong) => {
    for (const [from, to] of [
      [places.home, places[wrong]],
      [places[wrong], places.home],
    ]) {
      const { message, statement } = await made(tag, from);
      const relabelled = await made(tag, to, statement);
      const isAccepted = {
        whole: await accepts(to, message),
        relabelled: await accepts(to, relabelled.message),
      };
      const isFree = !TIES.get(tag)[wrong];
      expect(isAccepted).toEqual({ whole: isFree, relabelled: isFree });
    }
  });

  test('cannot be replaced by a statement with another purpose', async () => {
    const accepted = [];
    for (const other of Object.keys(STATEMENTS)) {
      const { statement } = await made(other, places.home);
      if (await accepts(places.home, (await made(tag, places.home, statement)).message)) accepted.push(other);
    }
    expect(accepted).toEqual(INTERCHANGEABLE.includes(tag) ? INTERCHANGEABLE : [tag]);
  });
});

test('a vote is no approval where changes need all members', () => {
  const { kit, all } = places.home;
  const next = nextCluster(all, kit.retuning);
  const voted = next.withApproval('p0', kit.key('p0').sign(votedBytes(next)));
  expect(verifyApprovals(all, voted)).toMatchObject({ approved: [], invalid: ['p0'] });
});

test('a share of the coin counts only in its cluster, epoch, agreement and round', () => {
  const committee = new Committee(4, 1);
  const { secrets, keys } = blsDeal(4, committee.quorums.coin, (length) =>
    places.home.kit.prng.bytes(length),
  );
  const coinOf = (self) =>
    new BlsCoin({ committee, self, keys, secret: secrets[self], sha256: nativeSha256 });
  const toss = { cluster: places.home.kit.cluster.digest, epoch: 1, instance: Uint8Array.of(1), round: 1 };
  const [share, receiver] = [coinOf(1).toss(toss).share(), coinOf(0)];
  const others = [
    { cluster: places.cluster.kit.cluster.digest },
    { epoch: 2 },
    { instance: Uint8Array.of(2) },
    { round: 2 },
  ];
  expect(receiver.toss(toss).add(1, share)).toBe('counted');
  for (const other of others) expect(receiver.toss({ ...toss, ...other }).add(1, share)).toBe('invalid');
  expect(TIES.get(COIN)).toEqual({ cluster: true, epoch: true, machine: false });
});
