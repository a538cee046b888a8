// What faulty members, holders of retired keys and strangers can try during and after a change with a quorum.
import { expect, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { channelFrame, channelMessageIn } from '../../../../src/base/codec/channel-frame.ts';
import { FRAME_HEADER_BYTES, FRAME_KIND } from '../../../../src/base/codec/frame.ts';
import { nextCluster } from '../../../../src/clusters/host/membership/definition/next.ts';
import { encodeChangeVisit } from '../../../../src/clusters/member/change/quorum/visit-messages.ts';
import { admit } from '../../../../src/clusters/member/votes/admission.ts';
import { proposalText } from '../../../../src/clusters/member/votes/stance.ts';
import { encodeVisit } from '../../../../src/clusters/member/votes/visit.ts';
import { QuorumcastError } from '../../../../src/host/platform/errors.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { pause } from '../../../../src/node/clock.ts';
import { votedBytes } from '../../../../src/proof/definition.ts';
import { AgreedBank, bankRules } from '../../../kit/deployment.ts';
import { QuorumEpochs } from '../../../kit/quorum.ts';
import { propose, vote } from '../../../kit/votes.ts';

const THREE = ['p0', 'p1', 'p2'];

async function running(options = {}) {
  const cluster = new QuorumEpochs(4, options);
  await cluster.run();
  await cluster.order('p0', ['first']);
  return cluster;
}

/** A cluster in its second epoch. p3 is down, and has missed these messages and the change. */
async function withAbsent(texts: string[], changesOf = (cluster) => cluster.retuning, options = {}) {
  const cluster = await running(options);
  cluster.kill('p3');
  await cluster.order('p1', texts);
  await cluster.change(changesOf(cluster), THREE);
  return cluster;
}

/** Changes the answers to the visits of p3: `(change, from) => change | undefined`. */
function bendVisits(cluster: QuorumEpochs, bend) {
  cluster.network.bendVisit = (answer, from, to) => {
    if (to !== 'p3') return answer;
    const bent = bend(JSON.parse(Buffer.from(answer).toString()).change, from);
    return bent && encodeChangeVisit(bent);
  };
}

function changeFrame(cluster: QuorumEpochs, message: object): Uint8Array {
  const text = JSON.stringify({ version: 1, epoch: toHex(cluster.definitions[0].digest), ...message });
  return channelFrame({ topic: 'change', body: Buffer.from(text) }, nativeSha256);
}

/** The text of a definition with further approvals, which its digest does not cover. */
function padded(text: string, count: number): string {
  const file = JSON.parse(text);
  for (let at = 0; at < count; at += 1) file.approvals[`nobody${at}`] = '00'.repeat(64);
  return JSON.stringify(file);
}

function visit(cluster: QuorumEpochs, visitor: string, question): Promise<Uint8Array | undefined> {
  return cluster.network
    .visitsOf(visitor)
    .ask(cluster.cluster.memberNamed('p0'), cluster.key(visitor), encodeChangeVisit(question), undefined)
    .catch(() => undefined);
}

test('a member cannot start a change by saying that the new members are running', async () => {
  const cluster = await running();
  const joining = ['p4', 'p5'];
  const heard = joining.map((name) => toHex(cluster.key(name).publicKey));
  cluster.tamper.set('p1', (bytes) => {
    const isChannel = bytes[FRAME_HEADER_BYTES - 1] === FRAME_KIND.channel;
    const message = isChannel && channelMessageIn(bytes.subarray(FRAME_HEADER_BYTES), nativeSha256);
    if (message?.topic !== 'change' || message.body.length === 0) return bytes;
    const { statement } = JSON.parse(Buffer.from(message.body).toString());
    return statement ? changeFrame(cluster, { statement: { ...statement, heard } }) : bytes;
  });
  await cluster.propose({ cards: joining.map((name) => cluster.card(name)), without: ['p2', 'p3'] });
  await cluster.pass(2_000);
  expect(cluster.node('p0').cluster.epoch).toBe(1);
  await cluster.order('p0', ['meanwhile']);

  // Only one member stays that is not silent, so those that leave must see the new members too.
  cluster.kill('p1');
  for (const name of joining) cluster.start(name);
  await cluster.ready(['p0', ...joining]);
  await cluster.order('p4', ['after']);
  await cluster.expectOrder(['p0'], ['first', 'meanwhile', 'after']);
});

test('the handovers of earlier epochs, sent again, do not end the present one', async () => {
  const cluster = await running();
  for (const _ of [1, 2]) await cluster.change(cluster.retuning, THREE);
  await cluster.until(() => cluster.hasChain('p3'));
  await cluster.ready();
  await cluster.pass(1_000);
  const epoch = toHex(cluster.cluster.digest);
  for (const [at, { handover }] of cluster.node('p3').chain().slice(0, 2).entries())
    cluster.network.inject(changeFrame(cluster, { epoch, handover }), 'p3', THREE[at]);
  await cluster.pass(200);
  cluster.kill('p3');
  for (const name of THREE) {
    expect(cluster.node(name).status().reasons.join()).not.toContain('handover');
    await cluster.order(name, [name]);
  }
  await cluster.change(cluster.retuning, THREE);
  await cluster.expectOrder(THREE, ['first', ...THREE]);
});

test('withdrawn ballots that a member has kept do not make a change, until their owners vote again', async () => {
  const cluster = await running();
  const changes = { ...cluster.retuning, machines: [] };
  let next = nextCluster(cluster.cluster, changes);
  const digest = toHex(next.digest);
  for (const name of ['p0', 'p1']) {
    expect(await propose(cluster, name, changes)).toBe(digest);
    await cluster.settle(cluster.node(name).vote(digest, { withdraw: true }));
  }
  cluster.kill('p0');
  await cluster.run(['p0']);
  await cluster.pass(2_000);
  for (const name of ['p0', 'p1', 'p3'])
    next = next.withApproval(name, cluster.key(name).sign(votedBytes(next)));
  const statement = { known: [digest], supports: [digest], ready: [digest] };
  const lie = changeFrame(cluster, { carried: { digest, text: JSON.stringify(next) }, statement });
  cluster.tamper.set('p3', (bytes) => (Buffer.from(bytes).includes('"statement"') ? lie : bytes));
  for (const name of THREE) cluster.network.inject(lie, 'p3', name);
  await cluster.pass(4_000);
  expect(cluster.events('epoch.carried').map(({ by }) => by)).toEqual(expect.arrayContaining(THREE));
  for (const name of THREE) expect(cluster.node(name).epochs()).toMatchObject({ epoch: 1, next: undefined });

  await propose(cluster, 'p0', changes);
  await vote(cluster, ['p2'], digest);
  await cluster.until(() => THREE.every((name) => cluster.node(name).proposals().digest === digest));
});

/** p0 has withdrawn its vote and p1 has voted. p3 adds its own, and shows the definition to p1 and p2 only. */
async function withKeptBallot() {
  const cluster = await running();
  const changes = { ...cluster.retuning, machines: [] };
  let next = nextCluster(cluster.cluster, changes);
  const digest = await propose(cluster, 'p0', changes);
  await cluster.settle(cluster.node('p0').vote(digest, { withdraw: true }));
  await propose(cluster, 'p1', changes);
  await cluster.pass(1_000);
  for (const name of ['p0', 'p1', 'p3'])
    next = next.withApproval(name, cluster.key(name).sign(votedBytes(next)));
  const statement = { known: [digest], supports: [digest], ready: [digest] };
  const lie = changeFrame(cluster, { carried: { digest, text: JSON.stringify(next) }, statement });
  cluster.tamper.set('p3', (bytes) => (Buffer.from(bytes).includes('"statement"') ? undefined : bytes));
  for (const name of ['p1', 'p2']) cluster.network.inject(lie, 'p3', name);
  return cluster;
}

test('a withdrawn ballot does not count although its owner is the last to see the definition', async () => {
  const cluster = await withKeptBallot();
  cluster.hung.add('p0');
  await cluster.pass(1_000);
  cluster.hung.clear();
  await cluster.pass(5_000);
  expect(cluster.events('epoch.carried').map(({ by }) => by)).toEqual(expect.arrayContaining(THREE));
  for (const name of THREE) expect(cluster.node(name).epochs()).toMatchObject({ epoch: 1, next: undefined });
});

test('a voter that is connected and silent delays a change by seconds only', async () => {
  const cluster = await running();
  const digest = await propose(cluster, 'p3', cluster.retuning);
  await cluster.pass(500);
  cluster.tamper.set('p3', (bytes) => (Buffer.from(bytes).includes('"statement"') ? undefined : bytes));
  await vote(cluster, ['p0', 'p1'], digest);
  await cluster.pass(5_000);
  for (const name of THREE) expect(cluster.node(name).cluster.epoch).toBe(2);
});

test('a new member is not admitted by a definition that has votes but no handover', async () => {
  const cluster = new QuorumEpochs(4);
  const carried = cluster.signed({ cards: [cluster.card('p4')] });
  const before = proposalText(cluster.cluster);
  const join = (member: string) => {
    const signal = new AbortController();
    cluster.clock.after(2_000, () => signal.abort());
    const answer = async (_question, address) =>
      encodeVisit({
        before,
        next: address.startsWith('p3') ? JSON.stringify(carried) : proposalText(carried),
      });
    const options = {
      member,
      digest: toHex(carried.digest),
      identity: cluster.key('p4'),
      signal: signal.signal,
    };
    return cluster.settle(admit(options, { clock: cluster.clock, visit: answer }));
  };
  await expect(join('p0')).rejects.toMatchObject({ code: 'ERR_ABORTED' });
  await expect(join('p3')).rejects.toMatchObject({ code: 'ERR_UNVERIFIED' });
});

test('invalid approvals that a peer adds to a carried definition are not stored', async () => {
  const cluster = await running();
  const next = cluster.signed(cluster.retuning);
  const carried = { digest: toHex(next.digest), text: padded(JSON.stringify(next), 300) };
  cluster.network.inject(changeFrame(cluster, { carried }), 'p3', 'p0');
  await cluster.until(() => THREE.every((name) => cluster.node(name).cluster.epoch === 2));
  for (const name of THREE)
    expect([...cluster.node(name).current.definition.approvals.keys()]).toEqual(cluster.names);
});

test('a returning member does not store a definition that a peer has made too long for verifiers', async () => {
  const cluster = await withAbsent(['missed']);
  bendVisits(cluster, (change, from) => {
    if (change.links === undefined) return change;
    const links = change.links.map((link) => ({ ...link, definition: padded(link.definition, 4_000) }));
    return from === 'p0' ? { ...change, links } : undefined;
  });
  cluster.start('p3');
  await cluster.ready();
  expect([...cluster.node('p3').current.definition.approvals.keys()]).toEqual(THREE);
});

test('a peer that keeps sending invalid definitions causes one line in the log', async () => {
  const cluster = await running();
  const invalid = changeFrame(cluster, { carried: { digest: '00'.repeat(32), text: '{}' } });
  const reopened = channelFrame({ topic: 'change', body: new Uint8Array(0) }, nativeSha256);
  cluster.onStep = () => {
    for (const frame of [invalid, reopened]) cluster.network.inject(frame, 'p3', 'p0');
  };
  await cluster.pass(500);
  await cluster.change(cluster.retuning, THREE);
  expect(cluster.events('epoch.refused', 'p0').length).toBeLessThanOrEqual(1);
  expect(cluster.events('epoch.refused', 'p0')[0]).toMatchObject({ peer: 'p3' });
});

test('a peer that gives one message at a time does not keep the turn', async () => {
  const texts = Array.from({ length: 100 }, (_, at) => `m${at}`);
  const cluster = await withAbsent(texts);
  let shortened = 0;
  bendVisits(cluster, (change, from) => {
    const bytes = Buffer.from(change.part?.bytes ?? '', 'base64');
    // Messages begin with a version and their first length, and entries of this record with a version and zeros.
    const isEntries = bytes.length > 0 && bytes.readUInt32BE(1) === 0;
    if (from !== 'p0') return isEntries ? undefined : change;
    if (bytes.length === 0 || isEntries) return change;
    shortened += 1;
    const first = bytes.subarray(0, 5 + bytes.readUInt32BE(1));
    return { ...change, part: { total: first.length, bytes: first.toString('base64') } };
  });
  cluster.start('p3');
  await cluster.ready();
  await cluster.expectOrder(cluster.names, ['first', ...texts]);
  expect(shortened).toBe(1);
});

test('a liar and a new member do not make a returning member skip what a slow peer has', async () => {
  const cluster = await withAbsent(['missed'], (kit) => ({ cards: [kit.card('p4')], without: ['p2'] }));
  cluster.kill('p2');
  bendVisits(cluster, (change, from) => (from === 'p1' ? undefined : { ...change, part: undefined }));
  cluster.start('p3');
  await cluster.pass(6_000);
  bendVisits(cluster, (change, from) => (from === 'p1' ? change : { ...change, part: undefined }));
  await cluster.ready();
  await cluster.expectOrder(['p1', 'p3'], ['first', 'missed']);
});

test('a returning member does not believe impostors that say the peers lack its messages', async () => {
  const cluster = await withAbsent(['missed']);
  const { network } = cluster;
  const visits = network.visitsOf('p3');
  let isIntercepted = true;
  const ask = async (...asked) => {
    const answer = await visits.ask(...asked);
    if (!isIntercepted) return answer;
    const { change } = JSON.parse(Buffer.from(answer).toString());
    return { unproven: encodeChangeVisit({ ...change, part: undefined }) };
  };
  network.visitsOf = () => ({ ...visits, ask });
  cluster.start('p3');
  await cluster.pass(5_000);
  expect(cluster.node('p3').epochs()).toMatchObject({ epoch: 1, next: { epoch: 2 } });
  isIntercepted = false;
  await cluster.ready();
  await cluster.expectOrder(cluster.names, ['first', 'missed']);
});

test('new rules need a correct voter that stays', async () => {
  const bank = new AgreedBank(4, { changes: 'quorum', rules: { state: bankRules(1) } });
  bank.killAtEnd();
  await bank.run();
  await bank.inVersion(1, THREE);
  const rules = { state: bankRules(100) };
  await expect(
    bank.settle(
      bank
        .node('p0')
        .propose({ rules, cards: ['p4', 'p5'].map((name) => bank.card(name)), without: ['p0', 'p1'] }),
    ),
  ).rejects.toThrow(/has new rules and removes 2 members/);
  const digest = await propose(bank, 'p0', { rules });
  await vote(bank, ['p1', 'p2'], digest);
  await bank.inVersion(2, THREE);
});

test('a member that has never spoken does not keep the machines out of a proposal', async () => {
  const cluster = new QuorumEpochs(4);
  await cluster.run(THREE);
  await cluster.change(cluster.retuning, THREE);
  expect(cluster.cluster.machines).toEqual([]);
});

test('fetched messages that exceed the limits of one instance survive a restart', async () => {
  const texts = Array.from({ length: 30 }, (_, at) => `${at}`.padEnd(200, 'x'));
  const limits = { payloadBytes: 256, messagesPerInstance: 2 };
  const cluster = await withAbsent(texts, undefined, { limits });
  await cluster.run(['p3']);
  cluster.kill('p3');
  await cluster.run(['p3']);
  await cluster.expectOrder(cluster.names, ['first', ...texts]);
});

test('a removed member passes the handover on until enough members that stay have it', async () => {
  const cluster = await withAbsent(['missed'], (kit) => ({ cards: [kit.card('p4')], without: ['p3'] }));
  bendVisits(cluster, (change, from) => (from === 'p0' ? change : undefined));
  cluster.start('p3');
  await cluster.until(() => cluster.node('p3')?.epochs().next !== undefined);
  await cluster.pass(1_000);
  expect(cluster.node('p3').epochs().left).toBeUndefined();
  bendVisits(cluster, (change) => change);
  await cluster.until(() => cluster.node('p3').epochs().left === true);
});

test('a member that is started with a much later definition orders nothing with the keys of its old epoch', async () => {
  const cluster = await running();
  cluster.kill('p3');
  // The other three play the thieves, who keep the first epoch going.
  const inForce = nextCluster(cluster.signed({ limits: { window: 40 } }), { limits: { window: 41 } });
  cluster.start('p3', { cluster: inForce });
  await cluster.order('p0', ['forged']);
  await cluster.pass(2_000);
  expect(cluster.node('p3').status().order.ordered).toBe(1);

  // A definition that was given by mistake leaves no trace.
  await cluster.settle(cluster.node('p3').close());
  await cluster.pass(100);
  await cluster.run(['p3'], {});
  await cluster.order('p3', ['back']);
});

test('a member that is started with the definition in force follows the chain that leads there', async () => {
  const cluster = await withAbsent(['missed']);
  await cluster.change(cluster.retuning, THREE);
  await cluster.run(['p3'], { cluster: cluster.cluster });
  await cluster.order('p3', ['back']);
  await cluster.expectOrder(cluster.names, ['first', 'missed', 'back']);
});

test('a new member is admitted although the member that it was told to ask hangs', async () => {
  const cluster = await running();
  const digest = await propose(cluster, 'p0', { cards: [cluster.card('p4')], without: ['p3'] });
  await vote(cluster, ['p3'], digest);
  const identity = cluster.key('p4');
  const ask = async (question, address) => {
    const name = address.split('.')[0];
    if (cluster.hung.has(name)) return new Promise(() => undefined);
    if (name === 'p3') cluster.hung.add(name);
    return cluster.node(name).votes.visit(identity.publicKey, question, 'home');
  };
  // As over TLS, a visit ends after five seconds.
  const timeout = new QuorumcastError('ERR_UNREACHABLE', 'no answer', { retryable: true });
  const timed = (...asked) =>
    Promise.race([ask(...asked), pause(cluster.clock, 5_000).then(() => Promise.reject(timeout))]);
  const admitted = admit({ member: 'p3', digest, identity }, { clock: cluster.clock, visit: timed });
  await vote(cluster, ['p1', 'p2'], digest);
  expect(toHex((await cluster.settle(admitted)).digest)).toBe(digest);
});

test('a member reads the record by visits no faster than over a link', async () => {
  const cluster = await running();
  const question = { record: { ask: 'messages', from: 0, count: 1_024 }, at: 0 };
  const answers = await cluster.settle(
    Promise.all(Array.from({ length: 300 }, () => visit(cluster, 'p3', question))),
  );
  expect(answers.filter((answer) => answer !== undefined).length).toBe(129);
});

test('a stranger that knows no digest gets no answer', async () => {
  const cluster = await running();
  for (const question of [
    { after: '00'.repeat(32) },
    { record: { ask: 'messages', from: 0, count: 1 }, at: 0 },
  ])
    expect(await cluster.settle(visit(cluster, 'stranger', question))).toBeUndefined();
});

test('a cluster whose changes need all members answers no visit of an absent member', async () => {
  const cluster = await running({ changes: 'all' });
  expect(
    await cluster.settle(visit(cluster, 'p3', { after: toHex(cluster.cluster.digest) })),
  ).toBeUndefined();
});
