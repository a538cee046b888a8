import { expect, test } from 'vitest';
import { channelFrame, channelMessageIn } from '../../../../src/base/codec/channel-frame.ts';
import { FRAME_HEADER_BYTES, FRAME_KIND } from '../../../../src/base/codec/frame.ts';
import { serializeClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import { nextCluster } from '../../../../src/clusters/host/membership/definition/next.ts';
import { MACHINE_PLATFORM } from '../../../../src/clusters/host/platform/machine.ts';
import { Uploads } from '../../../../src/clusters/machine/executor/agreed/uploads.ts';
import { BinaryMessages } from '../../../../src/clusters/machine/executor/model/messages.ts';
import { openMachine, replicate, rulesFileOf } from '../../../../src/clusters/member/replicate.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { followEpochs, verifyOutcome } from '../../../../src/verify.ts';
import { AgreedBank, bankRules, digestOf, rulesFile, toCents } from '../../../kit/deployment.ts';
import { counter, bank as functions } from '../../../kit/scene.ts';
import { bendStances, elect, inForce, propose, vote } from '../../../kit/votes.ts';

const FIRST = bankRules(1, `initial: (tx) => tx.put(['balance', 'ann'], 5),`);
/** Long enough for several pieces between members, and several parts in the order. */
const CENTS = bankRules(100, toCents(), 150_000);
const messages = new BinaryMessages('state', MACHINE_PLATFORM);

async function founded(n = 4) {
  const bank = await AgreedBank.open(n, { rules: { state: FIRST } });
  await bank.inVersion(1);
  return bank;
}

const refusal = (bank, promise) => bank.settle(promise.catch((error) => error));

test.each([4, 5, 6])(
  '%i members are founded with rules, and change them by a vote at one index',
  async (n) => {
    const bank = await founded(n);
    const paid = await bank.pay('p1', 'bob', 2);
    const trust = { cluster: serializeClusterDefinition(bank.cluster), machine: 'state' };
    expect(verifyOutcome(paid.receipt, { ...trust, command: paid.command, result: 2 }).index).toBe(
      paid.index,
    );

    await bank.agree(CENTS);
    await bank.inVersion(2);
    await bank.pay('p2', 'ann', 1);
    expect(await bank.balances('ann')).toEqual(Array(n).fill(600));
    expect(await bank.balances('bob')).toEqual(Array(n).fill(200));
    const { rules } = bank.status('p0');
    expect(rules).toMatchObject({ digest: digestOf(CENTS), engine: 1 });
    expect(bank.names.map((name) => bank.status(name).rules)).toEqual(Array(n).fill(rules));
    expect(bank.events('machine.rules', 'p3').map(({ version }) => version)).toEqual([1, 2]);
    expect(bank.events('node.warning').filter(({ code }) => code !== 'quorum-lost')).toEqual([]);
    // The last member has not voted. It holds the file all the same, since it has stayed.
    const last = bank.names.at(-1);
    expect(bank.file(last, `${digestOf(CENTS)}.rules`)).toBeDefined();
    expect(digestOf(await rulesFileOf(bank.node(last), digestOf(CENTS)))).toBe(digestOf(CENTS));
    await bank.equal();
  },
);

test('a vote begins a machine in a running cluster, and the record alone shows its rules and their index', async () => {
  const bank = await AgreedBank.open();
  await bank.order('p0', ['before']);
  const digest = await propose(bank, 'p2', { rules: { state: CENTS } });
  await bank.until(() => bank.node('p3').proposals().proposals.length > 0);
  expect(bank.node('p3').proposals().proposals[0]).toMatchObject({
    rules: [{ machine: 'state', version: 1, digest: digestOf(CENTS) }],
    changes: [`the machine "state" begins with the rules ${digestOf(CENTS)}`],
  });
  expect(digestOf(await bank.settle(rulesFileOf(bank.node('p3'), digestOf(CENTS))))).toBe(digestOf(CENTS));
  const opening = openMachine(bank.node('p3'));
  await vote(bank, ['p1', 'p3'], digest);
  await inForce(bank, bank.names, digest);

  const machine = await bank.settle(opening);
  await machine.close();
  expect(await bank.settle(machine.submit({ to: 'ann', amount: 3 }))).toBe(3);
  await bank.equal();
  const { rules, outcomes } = bank.status('p0');
  expect(outcomes.base).toBeGreaterThan(0);

  await bank.until(() => bank.hasChain('p0'));
  const chain = bank.node('p0').chain();
  const definitions = chain.map(({ definition }) => serializeClusterDefinition(definition));
  expect(definitions.join()).not.toContain('rulesFiles');
  followEpochs({ digest: bank.definitions[0].digest, definitions, handovers: [chain[0].handover] });
  const [agreed] = chain[1].definition.agreedRules;
  const uploads = new Uploads(new Map(), MACHINE_PLATFORM);
  const found = [];
  for (let next = outcomes.base + 1; next <= rules.index; )
    for (const { payload, senderName, index } of await bank.settle(bank.node('p0').recorded(next))) {
      const part = messages.decode(payload);
      const text = part?.kind === 'rules' && uploads.addPart(part, senderName, agreed);
      if (text) found.push({ index, digest: digestOf(Buffer.from(text)) });
      next = index + 1;
    }
  expect(found).toEqual([{ index: rules.index, digest: digestOf(CENTS) }]);
});

test('a failed migration is undone, and the next vote gives the same version other rules', async () => {
  const bank = await founded();
  await bank.pay('p1', 'bob', 2);
  const broken = toCents(`tx.put(['new', entry.key[1]], 1); tx.delete(['balance', 'bob']);
    if (after) throw new Error('no way')`);
  await bank.pay('p1', 'cy', 3);
  await bank.agree(bankRules(100, broken));
  expect(await bank.failure()).toMatch(
    /version 2 .* has not taken effect: its migration failed.*no way.* as version 2/,
  );
  expect(bank.events('node.warning', 'p3').filter(({ code }) => code === 'machine-rules')).toHaveLength(1);
  expect(bank.status('p0')).toMatchObject({
    state: 'running',
    version: 1,
    rules: { digest: digestOf(FIRST) },
  });
  expect(
    bank
      .machine('p3')
      .list()
      .map(({ key, value }) => [...key, value]),
  ).toEqual([
    ['balance', 'ann', 5],
    ['balance', 'bob', 2],
    ['balance', 'cy', 3],
  ]);

  await bank.agree(CENTS);
  await bank.inVersion(2);
  expect(await bank.balances('bob')).toEqual([200, 200, 200, 200]);
  expect(bank.status('p0').waitsFor).toEqual([]);
  await bank.equal();
});

test('rules that do not load get no vote, and change nothing if they are approved by files', async () => {
  const broken = rulesFile('{ transact: missing }');
  const bank = await AgreedBank.open(4, { rules: { state: broken } });
  expect(await bank.failure()).toMatch(/version 1 .* it does not load: .*missing/);
  expect(await refusal(bank, openMachine(bank.node('p0')))).toMatchObject({ code: 'ERR_NOT_READY' });
  expect(bank.status('p0')).toMatchObject({ state: 'waiting', version: 0 });
  const proposed = bank.node('p0').propose({ rules: { state: broken } });
  expect((await refusal(bank, proposed)).message).toContain('missing');
  expect(bank.node('p0').proposals().proposals).toEqual([]);

  await bank.agree(FIRST);
  await bank.inVersion(1);
  await bank.propose({ rules: { state: broken } }, 'p2');
  expect(await bank.failure()).toMatch(/version 2 .* it does not load/);
  expect(await bank.balances('ann')).toEqual([5, 5, 5, 5]);
});

test('a machine with functions moves over with its state and keys, and then needs them no more', async () => {
  const bank = await AgreedBank.open();
  for (const name of ['p0', 'p1', 'p2']) bank.withFunctions.add(name);
  await bank.running(['p0', 'p1', 'p2']);
  await bank.pay('p1', 'ann', 2, 'once');

  // The functions go on after a failed move, also at a member that restarts.
  await bank.agree(bankRules(100, toCents('if (after) throw 1')));
  await bank.failure(['p0', 'p1', 'p2']);
  await bank.until(() => /lacks the functions of version 1/.test(bank.status('p3').reasons[0]));
  bank.kill('p2');
  await bank.run(['p2']);
  await bank.running(['p2']);
  expect(await bank.balances('ann', ['p0', 'p2'])).toEqual([2, 2]);

  await bank.agree(CENTS);
  await bank.inVersion(2);
  expect(await bank.pay('p1', 'ann', 2, 'once')).toMatchObject({ result: 2 });
  expect(await bank.balances('ann')).toEqual([200, 200, 200, 200]);
  bank.withFunctions.delete('p0');
  bank.kill('p0');
  await bank.run(['p0']);
  await bank.inVersion(2);
  // The node takes the machine back from a program that closes it.
  const closed = bank.machine('p1');
  await bank.settle(closed.close());
  await bank.until(() => bank.status('p1')?.ready === true);
  await bank.pay('p0', 'ann', 1);
  expect(await bank.balances('ann', ['p0', 'p2', 'p3'])).toEqual([300, 300, 300]);
});

test('the only holder of the file need not run the machine', async () => {
  const bank = await AgreedBank.open();
  for (const name of ['p0', 'p1', 'p2']) bank.withFunctions.add(name);
  await bank.running(['p0', 'p1', 'p2']);
  await bank.propose({ rules: { state: { file: CENTS, version: 2 } } }, 'p3');
  await bank.inVersion(2);
});

test('a proposer that withholds its file gets no vote, and one that stops after the vote is not needed', async () => {
  const bank = await founded();
  const withheld = nextCluster(bank.cluster, { rules: { state: bankRules(7) } }).withoutRulesFiles();
  const digest = await propose(bank, 'p0', { rules: { state: CENTS } });
  bendStances(bank, 'p0', (stance) => ({ ...stance, proposal: JSON.stringify(withheld) }));
  await bank.settle(bank.node('p0').vote(digest, { withdraw: true }));
  const voting = bank.node('p1').vote(Buffer.from(withheld.digest).toString('hex'));
  expect(await refusal(bank, voting)).toMatchObject({ code: 'ERR_NOT_FOUND', message: /no member provides/ });

  bank.tamper.clear();
  await vote(bank, ['p1', 'p2'], await propose(bank, 'p0', { rules: { state: CENTS } }));
  await bank.until(() => bank.node('p0').cluster.epoch === 2);
  bank.kill('p0');
  await bank.inVersion(2, ['p1', 'p2', 'p3']);
});

test('a file that takes seconds to send is ordered once', async () => {
  const bank = await AgreedBank.open(4, { limits: { payloadBytes: 1_000 } });
  await bank.agree(CENTS);
  const beganMs = bank.nowMs;
  await bank.inVersion(1);
  expect(bank.nowMs - beganMs).toBeGreaterThan(2_000);
  const parts = messages.encodeRules(2, CENTS, 1_000);
  expect(bank.status('p0').rules.index - bank.status('p0').outcomes.base).toBeLessThan(1.2 * parts.length);
});

test('a voter gets the file from one correct peer while another gives wrong pieces', async () => {
  const bank = await founded();
  await vote(bank, ['p1'], await propose(bank, 'p0', { rules: { state: CENTS } }));
  let spoilt = 0;
  bank.tamper.set('p0', (bytes) => {
    const isChannel = bytes[FRAME_HEADER_BYTES - 1] === FRAME_KIND.channel;
    const message = isChannel && channelMessageIn(bytes.subarray(FRAME_HEADER_BYTES), nativeSha256);
    if (message?.topic !== 'rules') return bytes;
    spoilt += 1;
    return channelFrame({ topic: 'rules', body: message.body.slice(0, 100) }, nativeSha256);
  });
  expect(digestOf(await bank.settle(rulesFileOf(bank.node('p2'), digestOf(CENTS))))).toBe(digestOf(CENTS));
  expect(spoilt).toBe(1);
  expect(bank.file('p2', `${digestOf(CENTS)}.rules`)).toBeUndefined();
  expect(bank.file('p1', `${digestOf(CENTS)}.rules`)).toBeDefined();
});

test('parts that are wrong, too many, or of rules that nobody has agreed on change nothing', async () => {
  const bank = await founded();
  const rival = bankRules(7);
  await bank.order('p3', [...messages.encodeRules(1, rival, 200), ...messages.encodeRules(2, CENTS, 60_000)]);
  // Nobody has the file, so the machine goes on waiting for it.
  const next = nextCluster(bank.cluster, { rules: { state: CENTS } }).withoutRulesFiles();
  await bank.adopt(next);
  await bank.ready();
  await bank.until(() =>
    bank.events('node.warning').some(({ message }) => /no member provides the rules file/.test(message)),
  );
  const [first, second, ...rest] = messages.encodeRules(2, CENTS, 60_000);
  await bank.order('p3', [...messages.encodeRules(2, rival, 200), first, ...rest, second]);
  await bank.order('p2', rest);
  await bank.pay('p1', 'ann', 1);
  expect(await bank.balances('ann')).toEqual([6, 6, 6, 6]);
  expect(bank.status('p1')).toMatchObject({ version: 1, ready: true, waitsFor: [{ code: 'rules' }] });

  await bank.order('p1', [first, second, ...rest]);
  await bank.inVersion(2);
  await bank.equal();
});

test('of two rival proposals one wins, and the other can follow it only as the next version', async () => {
  const bank = await founded();
  const rivals = [bankRules(10), bankRules(20)];
  const digests = [
    await propose(bank, 'p0', { rules: { state: rivals[0] } }),
    await propose(bank, 'p1', { rules: { state: rivals[1] } }),
  ];
  await vote(bank, ['p2'], digests[0]);
  await vote(bank, ['p2', 'p3'], digests[1]);
  await inForce(bank, bank.names, digests[1]);
  await bank.inVersion(2);
  expect(bank.status('p0').rules.digest).toBe(digestOf(rivals[1]));

  const refused = async (rules, changes = {}) =>
    (await refusal(bank, bank.node('p0').propose({ rules, ...changes }))).message;
  expect(await refused({ state: { file: rivals[0], version: 2 } })).toMatch(/does not follow version 2/);
  expect(await refused({ state: rivals[1] })).toMatch(/in force already/);
  expect(await refused({ other: { file: FIRST, version: 2 } })).toMatch(/there is no machine "other"/);
  expect(await refused({ state: bankRules(1, `name: 'other',`) })).toMatch(/is for the machine "other"/);
  expect(await refused({ state: CENTS }, { limits: { payloadBytes: 200 } })).toMatch(
    /payloadBytes must be at least 2\d\d/,
  );
  expect(await refused({ state: new Uint8Array(5_000_000) })).toMatch(/rules/);
  await bank.settle(replicate(bank.node('p0'), { ...counter(), name: 'plain' }));
  expect(await refused({ plain: FIRST })).toMatch(/is a plain object/);
  expect(await refused({ plain: { file: FIRST, version: 1 } })).toMatch(/runs or has run one of that name/);
  expect((await refusal(bank, replicate(bank.node('p0'), functions()))).hint).toContain('openMachine');
});

test('a joiner gets the rules with the state, and a vote ends the machine at every member', async () => {
  const bank = await founded();
  await bank.agree(CENTS);
  await bank.inVersion(2);
  await elect(bank, { cards: [bank.card('p4')] });
  await bank.inVersion(2);
  await bank.pay('p4', 'ann', 1);
  expect(await bank.balances('ann')).toEqual([600, 600, 600, 600, 600]);
  expect(bank.status('p4').rules).toEqual(bank.status('p0').rules);

  await elect(bank, { machines: [] });
  await bank.until(() => bank.names.every((name) => bank.status(name) === undefined));
  const again = bank.node('p0').propose({ rules: { state: FIRST } });
  expect((await refusal(bank, again)).hint).toMatch(/another name/);
});
