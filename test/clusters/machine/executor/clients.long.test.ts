import { expect, test } from 'vitest';
import { concatBytes, fromHex } from '../../../../src/base/bytes.ts';
import { Prng } from '../../../../src/base/prng.ts';
import { MACHINE_PLATFORM } from '../../../../src/clusters/host/platform/machine.ts';
import { NODE_PLATFORM } from '../../../../src/clusters/host/ports/platform.ts';
import { describeMessage } from '../../../../src/clusters/machine/executor/describe.ts';
import { BinaryMessages } from '../../../../src/clusters/machine/executor/model/messages.ts';
import { REVISION_VOTE } from '../../../../src/clusters/machine/executor/model/revision.ts';
import { checkRules } from '../../../../src/clusters/machine/executor/rules/check-rules.ts';
import { ownKey } from '../../../../src/clusters/machine/executor/state/own-keys.ts';
import { decodeOutcomeEntry } from '../../../../src/proof/outcome.ts';
import {
  COMMAND_GRACE_MS,
  COMMAND_LIFE_MS_MAX,
  commandPrefix,
} from '../../../../src/proof/signed-command.ts';
import { entryOf, epochOf, Member, Order, thrownBy } from '../../../kit/executor.ts';
import { runs } from '../../../kit/runs.ts';
import { ledger, newClient, relayed } from '../../../kit/signing.ts';

const LOG = 'quorumcast/test/state/state';
const START = 1_800_000_000_000;
const PAY = { to: 'bob', amount: 30 };
const { sha256, verify } = NODE_PLATFORM.crypto;
const messages = new BinaryMessages('state', MACHINE_PLATFORM);

function countSigned({ payload }) {
  const parts = messages.signedPartsIn(payload);
  const bad = parts.findIndex(
    ({ bytes, signature }) =>
      !verify(bytes.subarray(0, 32), concatBytes(commandPrefix(sha256, LOG), bytes), signature),
  );
  return bad < 0 ? parts.length : bad;
}

/** A machine that is open for clients, at two members of which the first is p0. */
class Desk extends Order {
  readonly ann = newClient();

  constructor(rules = ledger(), options = {}, n = 4) {
    super(...['p0', 'p1'].map((self) => new Member(rules, { countSigned, self, ...options })));
    this.epoch = epochOf(n);
    this.ready(this.epoch.names);
    this.at(START);
  }

  ready(names) {
    const message = this.machine.readyMessage(this.epoch);
    for (const name of names) if (this.machine.clients === undefined) this.send(name, message);
  }

  at(ms) {
    this.tick(ms, ...this.epoch.names);
  }

  sign(command, fields = {}) {
    return this.ann.sign({ log: LOG, now: this.machine.now, version: this.machine.version }, command, fields);
  }

  /** Says what came of a command that p0 relays. A code in brackets has no entry, and so no receipt. */
  relay(signed) {
    const steps = this.send('p0', relayed([signed]));
    const { outcome } = steps.find(({ kind }) => kind === 'outcome');
    const leaf = steps.find(({ kind }) => kind === 'leaf')?.leaf;
    if (leaf === undefined) return `(${outcome.code})`;
    return `${outcome.accepted ? outcome.result.left : outcome.code}${decodeOutcomeEntry(entryOf(leaf)).repeated ? ' again' : ''}`;
  }
}

test('the rules get the client as `from`, and the entry binds all that it has signed', () => {
  const desk = new Desk();
  const signed = desk.sign(PAY);
  const [{ leaf }] = desk.send('p3', relayed([signed]));
  const { client, id, expires, version } = signed;
  expect(decodeOutcomeEntry(entryOf(leaf))).toMatchObject({
    kind: 'command',
    from: 'p3',
    signed: { client, id, expires, version },
  });
  expect(desk.members[0].entries).toEqual(
    [
      [['balance', client], 70],
      [['balance', 'bob'], 130],
    ].sort(([[, a]], [[, b]]) => (a < b ? -1 : 1)),
  );
  expect(desk.send('p0', relayed([signed]))[1].outcome.result).toEqual({ left: 70, client, via: 'p3' });
  expect(desk.submit(PAY).result).toEqual({ left: 70 });
  expect(describeMessage(relayed([signed]))).toBe(
    `[state] for client ${client.slice(0, 8)}…: {"amount":30,"to":"bob"}`,
  );
});

test('no changed byte of a message has an effect or uses up the id', () => {
  const desk = new Desk();
  const signed = desk.sign(PAY);
  const payload = relayed([signed]);
  // The id of the list is the relay's own.
  for (let at = messages.listOverheadBytes - 2; at < payload.length; at += 1) {
    expect(desk.send('p3', payload.with(at, payload[at] ^ (1 << (at % 8))))).toEqual([]);
    expect(desk.send('p3', payload.subarray(0, at))).toEqual([]);
  }
  const eve = newClient().sign({ log: LOG, now: START, version: 1 }, PAY, { id: signed.id });
  expect([desk.relay({ ...eve, client: signed.client }), desk.relay(eve), desk.relay(signed)]).toEqual([
    '(forged)',
    '70',
    '70',
  ]);
});

test('every outcome with an entry is final, until the command is forgotten', () => {
  const desk = new Desk();
  const [paid, tooMuch, late] = [desk.sign(PAY), desk.sign({ to: 'bob', amount: 90 }), desk.sign(PAY)];
  const early = desk.sign(PAY, { expires: START + COMMAND_LIFE_MS_MAX + 1 });
  const all = () => [paid, tooMuch, late].map((signed) => desk.relay(signed));
  expect([paid, tooMuch, early].map((signed) => desk.relay(signed))).toEqual(['70', 'no-funds', '(early)']);
  expect(
    [desk.sign(1, { id: paid.id }), desk.sign(PAY, { id: paid.id, expires: paid.expires + 99_000 })].map(
      (one) => desk.relay(one),
    ),
  ).toEqual(['(reused)', '(reused)']);
  desk.submit({ to: desk.ann.key, amount: 100 });
  desk.at(late.expires);
  expect(desk.relay(desk.sign({ to: 'bob', amount: 0 }, { expires: late.expires }))).toBe('170');
  for (const now of [late.expires + 1, late.expires + COMMAND_GRACE_MS]) {
    desk.at(now);
    expect(all()).toEqual(['70 again', 'no-funds again', 'expired']);
  }
  // Here "expired" would be a lie about the first.
  desk.at(late.expires + COMMAND_GRACE_MS + 1);
  expect(all()).toEqual(['(forgotten)', '(forgotten)', '(forgotten)']);
  expect(desk.relay(early)).toBe('140');
});

test('a command counts in the version that it names, and its outcome outlives that version', () => {
  const desk = new Desk({ versions: { 1: ledger(), 2: ledger(), 3: ledger({ clients: false }) } });
  const upgrade = () => {
    const message = desk.machine.readyMessage(desk.epoch);
    for (const name of desk.epoch.names) desk.send(name, message);
  };
  const [paid, held, next, last] = [1, 1, 2, 3].map((version) => desk.sign(PAY, { version }));
  expect([desk.relay(paid), desk.relay(next)]).toEqual(['70', '(ahead)']);
  upgrade();
  expect([paid, held, next].map((signed) => desk.relay(signed))).toEqual(['70 again', 'other-version', '40']);
  upgrade();
  expect([desk.relay(next), desk.relay(last)]).toEqual(['40 again', '(closed)']);
});

test.each([4, 5, 6, 7, 10])(
  'among %i members a liar fills only its own share of the memory, which expiry frees',
  async (n) => {
    const desk = new Desk(ledger(), { idsBytes: 3_000 * n }, n);
    const free = () => desk.sign({ to: 'bob', amount: 0 }, { expires: START + 1_000 });
    const flood = Array.from({ length: 20 }, free);
    expect(desk.send('p3', relayed(flood))).toHaveLength(11);
    expect(flood.map((signed) => desk.relay(signed))).toEqual([
      ...Array(11).fill('100 again'),
      ...Array(9).fill('100'),
    ]);
    expect([free(), free(), free(), flood[0]].map((signed) => desk.relay(signed))).toEqual([
      '100',
      '100',
      '(full)',
      '100 again',
    ]);
    const stored = async () => {
      await desk.members[0].save();
      return desk.members[0].store.range({ prefix: ownKey('client-ids'), limit: 100 }).length;
    };
    expect(await stored()).toBe(1);
    desk.at(START + COMMAND_GRACE_MS + 25_000);
    expect([
      await stored(),
      desk.machine.clients.usedBy('p0', desk.epoch),
      desk.relay(desk.sign(PAY)),
    ]).toEqual([0, 0, '70']);
  },
);

test('the budget for ids is 128 MiB before version 7 of the order, and 512 MiB from then on', () => {
  const desk = new Desk();
  // With 2¹⁸ members a share has 512 or 2,048 bytes, and each of these ids counts 283.
  const names = Object.assign([...desk.epoch.names], { length: 2 ** 18 });
  const relayedIn = (orderVersion, count) => {
    desk.epoch = { ...desk.epoch, names, orderVersion };
    return Array.from({ length: count }, () => desk.relay(desk.sign({ to: 'bob', amount: 0 })));
  };
  expect(relayedIn(6, 3)).toEqual(['100', '100', '(full)']);
  expect(relayedIn(7, 7)).toEqual([...Array(6).fill('100'), '(full)']);
  expect(desk.machine.clients.usedBy('p0', desk.epoch)).toBe((8 * 283) / 2_048);
  expect(relayedIn(6, 1)).toEqual(['(full)']);
  expect(desk.machine.clients.usedBy('p0', desk.epoch)).toBe((8 * 283) / 512);
});

test.each([4, 5, 6, 7, 10])(
  '%i members open a machine by a quorum, and one without `clients` stops there',
  async (n) => {
    const [member, without] = [
      new Member(ledger(), { countSigned }),
      new Member(ledger({ clients: false }), { countSigned }),
    ];
    const order = new Order(member, without);
    order.epoch = epochOf(n);
    const { names, f } = order.epoch;
    const opening = order.machine.readyMessage(order.epoch);
    const signed = relayed([newClient().sign({ log: LOG, now: START, version: 1 }, PAY)]);
    order.tick(START, ...names);
    const quorum = Math.floor((n + f) / 2) + 1;
    for (const name of names.slice(0, quorum - 1)) order.send(name, opening);
    expect(order.send('p3', signed)).toEqual([]);
    expect(order.machine.upgrade(order.epoch)).toMatchObject({
      isOpening: true,
      waitingFor: names.slice(quorum - 1),
    });
    order.send(names[quorum - 1], opening);
    expect(without.machine.next.error.hint).toContain('clients: true');
    await without.restart(ledger());
    expect(order.send('p3', signed)).toHaveLength(1);
    const [ours, theirs] = await order.seal();
    expect([theirs, order.machine.version]).toEqual([ours, 1]);
  },
);

test('after a reset of the time no command gets a second outcome', () => {
  const desk = new Desk({ versions: { 1: ledger(), 2: ledger({ resetTime: true }) } });
  const applied = desk.sign(PAY);
  expect(desk.relay(applied)).toBe('70');
  desk.at(START + 31_536_000_000);
  desk.relay(desk.sign(PAY));
  const ready = desk.machine.readyMessage(desk.epoch);
  const vote = messages.encode({ kind: 'ready', version: 2, fingerprint: REVISION_VOTE, force: false });
  for (const name of ['p0', 'p1']) desk.send(name, vote);
  expect(desk.relay(desk.sign(PAY, { version: 2, expires: desk.machine.now - 1 }))).toBe('(ahead)');
  for (const name of desk.epoch.names) desk.send(name, ready);
  desk.at(START);
  expect(desk.machine.clients.usedBy('p0', desk.epoch)).toBe(0);
  expect([desk.relay(applied), desk.relay(desk.sign(PAY))]).toEqual(['(forgotten)', '10']);
});

test('rules with `clients` are checked, and differ in their fingerprint', () => {
  for (const wrong of [{ tickMs: -1 }, { clients: 'yes' }])
    expect(thrownBy(() => checkRules(ledger(wrong))).code).toBe('ERR_USAGE');
  const [open, closed] = [true, false].map((clients) =>
    new Member({
      versions: { 1: ledger({ clients: false }), 2: ledger({ clients, fingerprint: 'a' }) },
    }).machine.readyMessage(epochOf(4)),
  );
  expect(open).not.toEqual(closed);
});

test('whatever relays repeat or hold back, and whenever a member restarts, each command has one outcome', async () => {
  for (let seed = 1; seed <= runs(12); seed += 1) {
    const prng = new Prng(seed);
    let calls = 0;
    const rules = ledger({
      transact(_tx, length) {
        calls += 1;
        return 'é😀\n'.repeat(length);
      },
    });
    const desk = new Desk(rules, { sealWork: 20_000 });
    const commands = [];
    for (let step = 0; step < 150; step += 1) {
      const expires = desk.machine.now + prng.below(40_000);
      if (step % 3 === 0) commands.push(desk.sign(prng.pick([0, 3, 1_500]), { expires }));
      desk.send(prng.pick(desk.epoch.names), relayed([prng.pick(commands.slice(-6)), prng.pick(commands)]));
      if (prng.below(4) === 0) desk.at(desk.machine.now + prng.below(15_000));
      if (prng.below(10) === 0) await desk.members[1].restart(rules);
    }
    const [ours, theirs] = await desk.seal();
    expect(theirs).toEqual(ours);
    const entries = ours.map((hex) => decodeOutcomeEntry(fromHex(hex))).filter(({ signed }) => signed);
    const applied = entries
      .filter(({ accepted, repeated }) => accepted && !repeated)
      .map(({ signed }) => signed.id);
    expect([calls, new Set(applied).size]).toEqual([2 * applied.length, applied.length]);
    for (const { signed, accepted } of entries) expect(accepted).toBe(applied.includes(signed.id));
    expect(entries.some(({ accepted }) => !accepted) && entries.some(({ repeated }) => repeated)).toBe(true);
  }
});

test('the signatures of a paused member are not verified', () => {
  const transact = (tx) => Array.from({ length: 20_000 }, (_, i) => tx.put([i], 0)).length;
  const verified = new Set();
  const desk = new Desk(ledger({ transact }), {
    countSigned: (message) => verified.add(message.index) && countSigned(message),
  });
  for (let i = 0; i < 5; i += 1) desk.send('p3', relayed([desk.sign(PAY)]));
  expect([verified.size, desk.machine.hasPaused('p3')]).toEqual([2, true]);
});
