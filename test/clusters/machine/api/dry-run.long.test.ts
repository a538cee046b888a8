import { describe, expect, onTestFinished, test } from 'vitest';
import { createTestCluster } from '../../../../src/clusters/lab/testing/cluster.ts';
import { openMachine, replicate } from '../../../../src/clusters/member/replicate.ts';
import { rulesFile } from '../../../kit/deployment.ts';

const SOURCE = `{
  clients: true,
  initial: (tx) => tx.put(['count-secret'], 42),
  transact(tx, { add = 0, get, range, fail }, { from, via, now }) {
    try {
      if (get) return tx.get(get);
      if (range) return tx.range(range);
    } catch { return 'caught'; }
    const sum = (tx.get(['count']) ?? 0) + add;
    tx.put(['count'], sum);
    tx.put(['last'], from);
    tx.emit('counted', sum);
    if (fail) throw new Error('for the operator');
    return { sum, from, via, now };
  },
}`;
const HOUR_MS = 3_600_000;

describe.each(['functions', 'agreed rules'])('with %s', (kind) => {
  async function open() {
    const isAgreed = kind !== 'functions';
    const cluster = await createTestCluster(
      isAgreed ? { rules: { state: rulesFile(SOURCE) } } : { ordered: true },
    );
    onTestFinished(() => cluster.close());
    const start = (node) =>
      isAgreed ? openMachine(node) : replicate(node, new Function(`return ${SOURCE}`)());
    const machines = await Promise.all(cluster.nodes.map(start));
    return { cluster, start, machines, ann: cluster.client('ann') };
  }

  test('a dry run gives what the command would, changes nothing, and shows strangers no hidden key', async () => {
    const {
      cluster,
      machines: [machine],
      ann,
    } = await open();
    const { now } = await machine.submit({ add: 1 });
    await cluster.jump(HOUR_MS);
    const { index } = machine;
    const tried = await machine.dryRun({ add: 2 });
    expect(tried).toMatchObject({
      dryRun: true,
      member: 'p0',
      index,
      result: { sum: 3, from: 'p0' },
      events: [{ topic: 'counted', value: 3 }],
    });
    expect(tried.result.now).toBeGreaterThanOrEqual(now + HOUR_MS);
    expect((await ann.dryRun({ add: 5 })).result).toMatchObject({ sum: 6, from: ann.publicKey, via: 'p0' });
    expect(await machine.dryRun({ fail: true })).toMatchObject({
      refused: 'exception',
      message: expect.stringContaining('operator'),
    });
    expect(await ann.dryRun({ fail: true })).not.toHaveProperty('message');

    const stranger = (command) =>
      machine.clients.dryRun(command, { client: ann.publicKey, shown: ['count'] });
    expect(await stranger({ add: 1 })).not.toHaveProperty('events');
    expect((await stranger({ range: { prefix: ['count'], reverse: true } })).result).toEqual([
      { key: ['count'], value: 1 },
    ]);
    for (const command of [
      { get: ['count-secret'] },
      { get: ['absent'] },
      { range: {} },
      { range: { after: ['count'] } },
    ])
      await expect(stranger(command)).rejects.toMatchObject({ code: 'ERR_FORBIDDEN' });
    for (const mistake of [
      () => machine.clients.dryRun({}, {}),
      () => ann.outcome('short'),
      () => machine.dryRun({}, { client: 'p1' }),
      () => machine.dryRun({}, { clint: ann.publicKey }),
      () => machine.dryRun('x'.repeat(70_000)),
    ])
      await expect(mistake()).rejects.toMatchObject({ code: 'ERR_USAGE' });

    // A proof needs the signatures of members that have made no dry run.
    await machine.submit({ add: 2 });
    expect((await machine.prove(['count'])).value).toBe(3);
  });

  test('an outcome is found by its id, also after its expiry and a restart', async () => {
    const { cluster, start, machines, ann } = await open();
    const result = await machines[0].submit({ add: 1 }, { idempotencyKey: 'one' });
    await machines[0].submit({ fail: true }, { idempotencyKey: 'two' }).catch(() => undefined);
    const signed = await ann.sign({ add: 2 });
    expect(await ann.outcome(signed.id)).toBeUndefined();
    const { index, result: sent } = await ann.send(signed);
    await ann.send(signed);
    await cluster.jump(HOUR_MS);
    await ann.submit({});
    cluster.crash(0);
    cluster.restart(0);
    const machine = await start(cluster.node(0));
    expect(['one', 'two', 'three'].map((key) => machine.outcome(key))).toEqual([
      { result },
      { refused: 'exception' },
      undefined,
    ]);
    expect(machines[1].outcome('one')).toBeUndefined();
    expect(await ann.outcome(signed.id)).toMatchObject({
      member: 'p0',
      index,
      command: { add: 2 },
      result: sent,
      events: [{ value: 3 }],
    });
    expect(await cluster.client('bob').outcome(signed.id)).toBeUndefined();
  });
});
