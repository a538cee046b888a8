import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { channelFrame, channelMessageIn } from '../../../../src/base/codec/channel-frame.ts';
import { FRAME_HEADER_BYTES, FRAME_KIND } from '../../../../src/base/codec/frame.ts';
import { Prng } from '../../../../src/base/prng.ts';
import { serializeClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import { formatManifest } from '../../../../src/clusters/member/backup/layout.ts';
import { recoverCluster } from '../../../../src/clusters/member/backup/recover.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { decodePayloads, encodePayloads } from '../../../../src/proof/layout.ts';
import { followEpochs, verifyOutcome, verifyReceipt } from '../../../../src/verify.ts';
import { verdict } from '../../../kit/proof.ts';
import { Bank } from '../../../kit/recovery.ts';
import { runs } from '../../../kit/runs.ts';
import { counter } from '../../../kit/scene.ts';

/** A cluster whose backup has a signed state, and after it commands in two epochs. One more command is in no backup. */
async function lostCluster(n = 4) {
  const old = new Bank(n);
  await old.run();
  await old.running();
  const first = await old.pay('p1', 'ann', 1, 'first');
  await old.settle(
    Promise.all(
      Array.from({ length: 300 }, (_, at) => old.machine('p2').submit({ to: `a${at}`, amount: at })),
    ),
  );
  const signed = await old.snapshot('p0');
  await old.pay('p1', 'ann', 10, 'replayed');
  await old.propose();
  await old.ready();
  await old.pay('p2', 'ann', 100);
  const { text: receipt } = await old.settle(old.node('p1').receipt(first.index));
  await old.pass(3_000);
  const backup = await old.backUp('p0', signed);
  const dropped = await old.pay('p1', 'ann', 1_000, 'dropped');
  return { old, backup, first, receipt, dropped, signed };
}

async function epochsAt(bank: Bank, name: string, { digest } = bank.cluster) {
  await bank.until(() => bank.hasChain(name));
  const chain = bank.node(name).chain();
  const definitions = chain.map(({ definition }) => serializeClusterDefinition(definition));
  return followEpochs({ digest, definitions, handovers: chain.flatMap(({ handover }) => handover ?? []) });
}

function forge(dir: string, change) {
  const {
    quorumcast: _1,
    version: _2,
    checksum: _3,
    ...manifest
  } = JSON.parse(readFileSync(join(dir, 'backup.json'), 'utf8'));
  writeFileSync(join(dir, 'backup.json'), formatManifest({ ...manifest, ...change(manifest) }));
}

test('all goes on from one backup, through a later epoch with a new member, and through a second recovery', async () => {
  const { old, backup, first, receipt, dropped, signed } = await lostCluster();
  const { next, result } = await old.recover(4, 2, { backups: [backup] });
  expect(result.definition.recovered.machines).toMatchObject([{ index: signed.snapshot.index }]);
  expect(signed.snapshot.index).toBeLessThan(result.index);
  const lastOfP3 = result.mayBeLost.find(({ sender }) => sender === 'p3').after;
  expect(lastOfP3).toBeGreaterThan(0);

  // Without the source the order runs, and the machine neither begins anew nor hides why it waits.
  await next.run();
  const sent = await next.settle(next.node('p3').broadcast('again', { waitFor: 'certified' }));
  expect(sent.seq).toBe(lastOfP3 + 1);
  expect(await next.settle(next.node('p1').receipt(result.index + 1))).toMatchObject({
    senderName: 'p3',
    seq: sent.seq,
  });
  await next.pass(5_000);
  expect(next.status('p1')).toMatchObject({
    state: 'fetching',
    reasons: [expect.stringMatching(/with the backup/)],
  });
  next.kill('p0');
  next.resume(['p0']);
  await next.running();
  expect(await next.balances('ann')).toEqual([111, 111, 111, 111]);
  expect(await next.balances('a299')).toEqual([299, 299, 299, 299]);

  const epochs = await epochsAt(next, 'p3');
  const outcomeOf = (paid, amount) =>
    verifyOutcome(paid.receipt, {
      epochs,
      refuseRetired: false,
      machine: 'state',
      command: { to: 'ann', amount },
      result: amount,
    });
  for (const [amount, key, repeated] of [
    [1, 'first', true],
    [10, 'replayed', true],
    [1_000, 'dropped', false],
  ])
    expect(outcomeOf(await next.pay('p1', 'ann', amount, key), amount)).toMatchObject({ repeated, epoch: 3 });
  expect(outcomeOf(first, 1)).toMatchObject({ breaks: [{ epoch: 3, index: result.index }] });
  expect(verdict(() => outcomeOf(dropped, 1_000))).toBe('beyond-epoch');
  expect(verifyReceipt(receipt, { epochs, refuseRetired: false })).toMatchObject({
    index: first.index,
    epoch: 2,
  });
  await expect(epochsAt(next, 'p3', old.cluster)).rejects.toMatchObject({ reason: 'recovered' });
  expect(await next.settle(next.node('p3').recorded(1, { limit: 1 }))).toHaveLength(1);

  await next.replace('p3', 'q', { history: true });
  await next.running();
  expect(next.cluster.recovered).toBeUndefined();
  expect(await next.balances('ann')).toEqual([1_111, 1_111, 1_111, 1_111]);
  const { text } = await next.settle(next.node('q').receipt(first.index));
  expect(verifyReceipt(text, { epochs: await epochsAt(next, 'q') })).toMatchObject({
    index: first.index,
    epoch: 4,
  });

  // The first backup is of the time before the recovery, whatever its length.
  const later = await next.backUp('p1', await next.snapshot('p1'));
  const again = await next.recover(5, 3, { backups: [backup, later] });
  expect(again.result.source.dir).toBe(later);
  again.next.resume();
  await again.next.running();
  expect(await again.next.balances('ann', ['p4'])).toEqual([1_111]);
  expect(
    verifyReceipt(receipt, { epochs: await epochsAt(again.next, 'p4'), refuseRetired: false }).breaks,
  ).toHaveLength(2);
  // Whoever trusts only the time before cannot be given a recovery inside a backup.
  const cards = again.next.names.map((name) => again.next.card(name));
  await expect(recoverCluster(old.cluster, { backups: [later], cards })).rejects.toMatchObject({
    reason: 'recovered',
  });
});

test('a survivor is believed only if the operators say so', async () => {
  const old = new Bank(4);
  old.rules = counter();
  await old.run();
  await old.running();
  await old.settle(old.machine('p0').submit(1));
  await old.pass(12_000);
  const early = await old.backUp('p3');
  // The last command is ordered and applied at p0, and the signatures on it never come.
  for (const name of ['p1', 'p2'])
    old.tamper.set(name, (bytes) =>
      bytes[FRAME_HEADER_BYTES - 1] === FRAME_KIND.channel ? undefined : bytes,
    );
  await old.settle(old.machine('p0').submit(10));
  const survivor = await old.backUp('p0');
  const totals = async (options) => {
    const { next, result } = await old.recover(4, 2, options);
    next.resume();
    await next.running();
    await next.settle(Promise.all(next.names.map((name) => next.machine(name).sync())));
    return { result, totals: next.names.map((name) => next.machine(name).state.total) };
  };
  const careful = await totals({ backups: [survivor] });
  expect(careful).toMatchObject({
    totals: [1, 1, 1, 1],
    result: { source: { states: [{ isCertified: true }] } },
  });
  expect(careful.result.source.index).toBeGreaterThan(careful.result.index);
  expect(await totals({ backups: [early, survivor], trustUnsigned: true })).toMatchObject({
    totals: [11, 11, 11, 11],
  });

  // A source that conceals a state is given away by the messages.
  forge(early, () => ({ states: [] }));
  const { next } = await old.recover(4, 2, { backups: [early] });
  expect(next.cluster.recovered.machines).toEqual([{ name: 'state', index: 0 }]);

  // The state of a member that was killed is on no seal.
  forge(survivor, ({ states }) => ({ states: states.map((state) => ({ ...state, receipt: undefined })) }));
  expect(await totals({ backups: [survivor] })).toMatchObject({
    totals: [1, 1, 1, 1],
    result: { definition: { recovered: { machines: [{ index: 0 }] } } },
  });

  // Without its first message the machine can be had only on the survivor's word.
  const bundle = join(survivor, 'payloads/000.p');
  for (const width of readdirSync(bundle)) {
    const payloads = decodePayloads(readFileSync(join(bundle, width)), Number(width)).value;
    writeFileSync(join(bundle, width), encodePayloads(payloads.with(0, 'absent')));
  }
  await expect(old.recover(4, 2, { backups: [survivor] })).rejects.toMatchObject({
    message: expect.stringMatching(/would begin anew/),
    hint: expect.stringMatching(/--trust-unsigned.*--begin-anew state/),
  });
  const { result } = await old.recover(4, 2, { backups: [survivor], beginAnew: ['state'] });
  expect([result.begunAnew, result.definition.recovered.machines]).toEqual([['state'], []]);
});

test('the one member with the source keeps its state for the others, and a late one finds its way past short logs', async () => {
  const { old, backup } = await lostCluster();
  const { next } = await old.recover(4, 2, { backups: [backup] });
  const all = Number.POSITIVE_INFINITY;
  const short = {
    sizes: { segmentBytes: 65_536, retention: { bytes: all, messages: 8, ageMs: all, laggardBytes: 0 } },
  };
  const flood = async () => {
    for (let round = 0; round < 4; round += 1) {
      await next.order(
        'p1',
        Array.from({ length: 12 }, () => new Uint8Array(8_000)),
      );
      await next.pass(4_000);
    }
  };
  next.idle.add('p2');
  next.resume(['p0', 'p1', 'p2'], short);
  await next.ready(['p0', 'p1', 'p2']);
  await next.pass(12_000);
  expect(next.status('p0')).toMatchObject({ state: 'waiting', waitsFor: [{ members: ['p2', 'p3'] }] });
  next.kill('p0');
  next.start('p0');
  next.idle.clear();
  await next.running(['p0', 'p1', 'p2']);
  await flood();
  await flood();
  expect(next.node('p0').status().order.first).toBeGreaterThan(next.cluster.recovered.ordered + 1);
  next.resume(['p3'], short);
  await next.running();
  expect(await next.balances('ann')).toEqual([111, 111, 111, 111]);
});

test('a damaged, forged or foreign source, and an old key, are refused', async () => {
  const { old, backup } = await lostCluster();
  const { next } = await old.recover(4, 2, { backups: [await old.backUp('p1')] });
  await next.give('p1', backup);
  next.start('p1', { fromBackup: '/backup' });
  await next.until(() => next.events('process.ended').length > 0);
  expect(next.events('process.ended')).toMatchObject([
    { code: 'ERR_CONFIG', message: expect.stringMatching(/lacks the record up to/) },
  ]);

  const other = new Bank(4, { seed: 9 });
  const cards = other.names.map((name) => other.card(name));
  const recover = (options, trusted = old.cluster) =>
    recoverCluster(trusted, { backups: [backup], cards, ...options });
  await expect(recover({ cards: cards.with(1, old.card('p1')) })).rejects.toThrow(
    /card of p1 has a key of the lost cluster/,
  );
  await expect(recover({}, other.cluster)).rejects.toMatchObject({ reason: 'other-record' });
  await expect(recover({ backups: [backup, join(backup, 'tile')] })).rejects.toMatchObject({
    reason: 'missing',
  });
  await expect(recover({ signal: AbortSignal.abort() })).rejects.toMatchObject({ code: 'ERR_ABORTED' });
  forge(backup, ({ states }) => ({ states: states.map((state) => ({ ...state, root: '0'.repeat(64) })) }));
  await expect(recover({})).rejects.toThrow(/is not the one that was signed/);
});

/** Flips a bit in all that a member gives of the record and of states, and says that it has a state. */
function lie(bank: Bank, name: string) {
  bank.tamper.set(name, (bytes) => {
    const message =
      bytes[FRAME_HEADER_BYTES - 1] === FRAME_KIND.channel &&
      channelMessageIn(bytes.subarray(FRAME_HEADER_BYTES), nativeSha256);
    if (!message) return bytes;
    const { topic, body } = message;
    const hello = Buffer.from(JSON.stringify({ format: 1, kind: 'hello', runtime: '20', base: 0 }));
    if (topic === 'machine/state') return channelFrame({ topic, body: hello }, nativeSha256);
    const isGift = ['history', 'pieces/state'].includes(topic) && body.length > 120;
    return isGift ? channelFrame({ topic, body: body.with(-1, body.at(-1) ^ 1) }, nativeSha256) : bytes;
  });
}

test('liars, crashes and failing disks during a recovery lose nothing', { timeout: 3_600_000 }, async () => {
  const { old, backup } = await lostCluster();
  for (let seed = 0; seed < Math.max(1, runs(4)); seed += 1) {
    const prng = new Prng(seed);
    const { next } = await old.recover([4, 5, 6, 7][seed % 4], 100 + seed, { backups: [backup] });
    const correct = next.names.slice(0, -next.cluster.committee.f);
    for (const name of next.names.slice(correct.length)) lie(next, name);
    next.resume();
    const calmAtMs = 8_000;
    let mishaps = 0;
    next.mischief = () => {
      for (const name of correct) {
        const server = next.server(name);
        if (!server.isRunning && prng.chance(1, 40)) next.start(name);
        if (!server.isWriting || next.nowMs > calmAtMs || !prng.chance(1, name === 'p0' ? 40 : 120)) continue;
        mishaps += 1;
        const mishap = prng.below(4);
        if (mishap === 0) server.fill(300);
        else if (mishap === 1) server.failWrite('EIO');
        else server.kill(prng.pick(['before', 'torn', 'after']), prng.chance(1, 2));
      }
    };
    await next.pass(calmAtMs + 1_000);
    // An operator restarts a member whose machine has stopped over its disk.
    for (const name of correct)
      if (next.status(name)?.state === 'stopped' || (next.node(name) && !next.status(name))) next.kill(name);
    await next.running(correct);
    await next.settle(next.machine('p1').submit({ to: 'ann', amount: 10 }, { idempotencyKey: 'replayed' }));
    expect(await next.balances('ann', correct), `seed ${seed}`).toEqual(correct.map(() => 111));
    await next.until(() => correct.every((name) => next.node(name).status().record.missing === 0), 700_000);
    expect(mishaps).toBeGreaterThan(0);
    // A disk that is full at the start is reported as a data directory that cannot be used.
    const isOfDisk = ({ code, message }) =>
      code === 'ERR_STORAGE_FAILED' || message.endsWith('simulated disk failure');
    expect(next.events('process.ended').filter((ended) => !isOfDisk(ended))).toEqual([]);
  }
});
