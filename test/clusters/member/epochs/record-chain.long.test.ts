import { describe, expect, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { serializeClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import { REFUSED } from '../../../../src/clusters/member/sync/history-messages.ts';
import { CRASH_WAYS } from '../../../../src/lab/virtual/disk.ts';
import { epochEndBytes, formatHandover, parseHandover } from '../../../../src/proof/handover.ts';
import { variants } from '../../../kit/runs.ts';
import { overwrite, VirtualEpochs } from '../../../kit/virtual-epochs.ts';

const whole = (part, text: string) => ({ ...part, total: text.length, bytes: Buffer.from(text) });

/** What a member does to its answers about handovers. Each gets the stage and the member's name. */
const LIES = {
  'says nothing': () => () => undefined,
  'denies all': () => (part) => ({ ...part, total: REFUSED, bytes: new Uint8Array(0) }),
  'signs another end': (stage, name) => (part, ask) => {
    if (ask !== 'handover' || part.total === REFUSED) return undefined;
    const end = { ...parseHandover(part.bytes), ordered: 77 };
    return whole(
      part,
      formatHandover({ ...end, signatures: new Map([[name, stage.key(name).sign(epochEndBytes(end))]]) }),
    );
  },
  'signs in the name of all': (stage, name) => (part, ask) => {
    if (ask !== 'handover' || part.total === REFUSED) return undefined;
    const end = { ...parseHandover(part.bytes), ordered: 77 };
    const signature = stage.key(name).sign(epochEndBytes(end));
    return whole(
      part,
      formatHandover({ ...end, signatures: new Map(stage.names.map((each) => [each, signature])) }),
    );
  },
};

describe('three members are replaced in a quiet cluster', () => {
  test.each(
    variants(
      [
        [4, true, 'says nothing'],
        [4, true, 'signs another end'],
        [4, false, 'denies all'],
        [4, false, 'signs in the name of all'],
        [6, true, 'signs in the name of all'],
        [8, true, 'signs another end'],
        [10, true, 'denies all'],
      ],
      5,
    ),
  )('n = %d, record: %s, each old liar %s', async (n, record, lie) => {
    const stage = new VirtualEpochs(n, { record });
    const liars = stage.names.slice(0, stage.cluster.committee.f);
    const leaving = stage.names.slice(-3);
    for (const name of liars) stage.bendAnswers(name, LIES[lie](stage, name));
    await stage.run();
    await stage.order('p0', ['one', 'two']);
    for (const name of leaving) {
      await stage.propose({ cards: [stage.card(`q${name}`, record)], without: [name] });
      stage.start(`q${name}`);
      await stage.until(() => stage.node(`q${name}`) !== undefined);
      expect(stage.node(`q${name}`).status().order).toMatchObject({ ordered: 2, first: 3 });
      await stage.ready();
      stage.kill(name);
    }
    const last = `q${leaving[2]}`;
    await stage.order(last, ['three']);
    expect(stage.node(last).status().order.ordered).toBe(3);
    if (record) expect(await stage.verified(last, 1)).toMatchObject({ index: 1, from: 'p0', epoch: 4 });
    const blamed = new Set(stage.events('history.wrong').map(({ peer }) => peer));
    expect([...blamed].filter((name) => !liars.includes(name))).toEqual([]);
    if (record && lie.startsWith('signs')) expect(blamed.size).toBeGreaterThan(0);
  });
});

test('a handover gets its quorum without a member that is given up', async () => {
  const stage = new VirtualEpochs(4);
  await stage.run();
  await stage.order('p3', ['one']);
  stage.kill('p3');
  await stage.propose({ cards: [stage.card('q')], givenUp: ['p3'] });
  await stage.ready(['p0', 'p1', 'p2']);
  expect(await stage.verified('p0', 1)).toMatchObject({ index: 1, from: 'p3' });
});

test('the switch does not wait for the handover, and the status names the missing signatures', async () => {
  const stage = new VirtualEpochs(4);
  for (const name of ['p2', 'p3']) stage.bendAnswers(name, () => undefined);
  await stage.run();
  await stage.propose();
  await stage.ready();
  await stage.order('p0', ['one']);
  await stage.pass(10_000);
  expect(stage.node('p0').chain()[0].handover).toBeUndefined();
  expect(stage.node('p0').status().reasons.join()).toMatch(/handover of epoch 1 .* p2, p3 are missing/);
  stage.tamper.clear();
  await stage.until(() => stage.hasChain('p0'));
  expect(stage.node('p0').status().reasons).toEqual([]);
});

test('peers replace a damaged handover, and a definition that lacks approvals', async () => {
  const stage = new VirtualEpochs(4);
  await stage.run();
  await stage.order('p0', ['one']);
  const next = await stage.propose({ cards: [stage.card('q')], without: ['p3'] });
  const bare = [...next.signatures].reduce(
    (all, [name, signature]) => all.withSignature(name, signature),
    next.unsigned(),
  );
  stage.start('q', { cluster: bare });
  await stage.ready();
  await stage.until(
    () => stage.node('q').chain().at(-1).definition.approvals.size > 0 && stage.hasChain('q'),
  );
  await stage.pass(500);
  stage.kill('q');
  for (const name of ['handover-1.json', 'cluster-1.json'])
    overwrite(stage.file('q', `chain/${name}`), 90, Buffer.from('00'));
  await stage.run(['q']);
  expect(stage.events('epoch.damaged-file', 'q')).toHaveLength(2);
  expect(await stage.verified('q', 1)).toMatchObject({ index: 1 });
});

test('a member that joins keeps no false approval that a peer has added to a definition', async () => {
  const stage = new VirtualEpochs(4);
  await stage.run();
  const second = await stage.propose();
  await stage.ready();
  const padded = serializeClusterDefinition(second.withApproval('mallory', new Uint8Array(64)));
  let padding = 0;
  for (const name of stage.names)
    stage.bendAnswers(name, (part, ask) => {
      if (ask !== 'definition' || !Buffer.from(part.bytes).includes('"epoch": 2,')) return part;
      padding += 1;
      return whole(part, padded);
    });
  await stage.propose({ cards: [stage.card('q')], without: ['p3'] });
  stage.start('q');
  await stage.until(() => stage.hasChain('q') && stage.node('q').chain()[1].definition.approvals.size === 4);
  expect(padding).toBeGreaterThan(0);
});

test('members that have all lost the handover sign it again from their records', async () => {
  const stage = new VirtualEpochs(4);
  await stage.run();
  await stage.order('p0', ['one']);
  await stage.propose();
  await stage.until(() => stage.names.every(stage.hasChain, stage));
  await stage.pass(500);
  for (const name of stage.names) {
    stage.kill(name);
    overwrite(stage.file(name, 'chain/handover-1.json'), 0, new Uint8Array(64));
  }
  await stage.run();
  expect(await stage.verified('p1', 1)).toMatchObject({ index: 1, epoch: 2 });
});

test.each(variants([1, 2, 3]))(
  'crashes and failing writes during a change lose no handover (seed %d)',
  async (seed) => {
    const stage = new VirtualEpochs(4, { seed });
    await stage.run();
    await stage.order('p3', ['one', 'two', 'three']);
    await stage.propose({ cards: [stage.card('q')], without: ['p3'] });
    // Each member of the next epoch fails in the writes of its handover, at another call each time.
    const faults = [...CRASH_WAYS, 'EIO', 'ENOSPC'];
    const struck = new Map(stage.names.map((name) => [name, 0]));
    const waited = new Map();
    stage.onStep = () => {
      for (const [at, name] of stage.names.entries()) {
        const server = stage.server(name);
        if (!server.isRunning) stage.start(name);
        const count = struck.get(name);
        const isAtIt = [...server.disk.names.keys()].some((path) => path.includes('/chain/handover'));
        if (count >= 3 || !isAtIt || !server.isWriting) continue;
        waited.set(name, (waited.get(name) ?? 0) + 1);
        if (waited.get(name) % (seed + 1) !== 0) continue;
        struck.set(name, count + 1);
        const fault = faults[(seed + at + count) % faults.length];
        if (fault === 'EIO' || fault === 'ENOSPC') server.failWrite(fault);
        else server.kill(fault, count % 2 === 0);
      }
    };
    await stage.ready();
    stage.onStep = () => {
      for (const name of stage.names) if (!stage.server(name).isRunning) stage.start(name);
    };
    await stage.until(() => stage.names.every(stage.hasChain, stage));
    expect([...struck.values()].every((count) => count > 0)).toBe(true);
    const ends = stage.names.map((name) => parseHandover(stage.node(name).chain()[0].handover));
    expect(new Set(ends.map(({ size, root }) => `${size} ${toHex(root)}`)).size).toBe(1);
    expect(await stage.verified('q', 3)).toMatchObject({ index: 3, from: 'p3' });
    expect(stage.events('history.wrong')).toEqual([]);
  },
);
