// What one agreement on a bit costs with each coin, and one on bytes with local coins: message delays until members decide, when every message takes one delay,
// and the processor time that one member spends on it once the program is warm, without sockets and disks. Inputs are mixed, nobody is faulty.
// Then what a million stored decisions on bits cost a cluster's member, in memory, on the disk and at its start. `--coin` leaves that out,
// and `--stored` measures nothing else.
// Run by hand: npm run bench -- agreement [--coin dealt | --stored] [--quick] [--json]
import { parseArgs } from 'node:util';
import { Committee } from '../../dist/base/committee/committee.js';
import { faultyMax } from '../../dist/base/committee/quorum.js';
import { asDigest } from '../../dist/base/crypto/digest.js';
import { Prng } from '../../dist/base/prng.js';
import { table } from '../../dist/cli/shell/terminal.js';
import { nativeSha256 } from '../../dist/host/platform/sha256.js';
import { Bracha87 } from '../../dist/protocol/agreement/bracha87/consensus.js';
import { BinaryAgreement } from '../../dist/protocol/agreement/mmr/binary-agreement.js';
import { BlsCoin } from '../../dist/protocol/bls/bls-coin.js';
import { blsDeal } from '../../dist/protocol/bls/curve.js';
import { DealtCoin, dealCoins } from '../../dist/protocol/coin/dealt.js';
import { localSubset } from '../../dist/protocol/subset/children.js';
import { ValueAgreement } from '../../dist/protocol/subset/value-agreement.js';
import { PredictableCoin } from '../../dist/testing.js';
import { machine, machineLine } from '../kit/machine.mjs';
import { measureStored, storedLine } from './stored-decisions.mjs';

/** @import { AgreementMessage } from '../../dist/base/codec/agreement-message.js' */
/** @import { Coin } from '../../dist/protocol/coin/coin.js' */
/** @import { NodeId } from '../../dist/base/committee/committee.js' */
/** @typedef {import('../../dist/protocol/protocol.js').Effects<AgreementMessage, import('../../dist/protocol/agreement/output.js').Decision>} Effects */

const { values: flags } = parseArgs({
  options: {
    coin: { type: 'string' },
    stored: { type: 'boolean' },
    quick: { type: 'boolean' },
    json: { type: 'boolean' },
  },
});
const MEMBERS = [4, 7, 16];
const ROUNDS = 40;
/** As in a node. */
const PHASES_MAX = Number.POSITIVE_INFINITY;
const cluster = asDigest(new Uint8Array(32));
if (cluster === undefined) throw new Error('32 bytes are a digest');
const scope = { cluster, epoch: 1, instance: Uint8Array.of(1) };

/** @param {number} seed */
function randomOf(seed) {
  const prng = new Prng(seed);
  return (/** @type {number} */ bytes) => Uint8Array.from({ length: bytes }, () => prng.below(256));
}

/** The coins of all members, and how many agreements are worth measuring with them. */
/** @type {Readonly<Record<string, { readonly runs: number, readonly coins: (committee: Committee, seed: number) => readonly Coin[] }>>} */
const COINS = {
  'none (foreseeable)': {
    runs: 400,
    coins: (committee, seed) => committee.ids.map((self) => new PredictableCoin({ committee, self, seed })),
  },
  dealt: {
    runs: 200,
    coins: (committee, seed) => {
      const ids = Array.from({ length: ROUNDS }, (_, at) => ({ ...scope, round: at + 1 }));
      return dealCoins({ committee, sha256: nativeSha256, ids, random: randomOf(seed) }).map(
        (shares, self) =>
          new DealtCoin({ committee, self: committee.member(self), sha256: nativeSha256, shares }),
      );
    },
  },
  'threshold BLS': {
    runs: 12,
    coins: (committee, seed) => {
      const { secrets, keys } = blsDeal(committee.n, committee.quorums.coin, randomOf(seed));
      return committee.ids.map((self) => {
        const secret = secrets[self] ?? new Uint8Array(0);
        return new BlsCoin({ committee, self, sha256: nativeSha256, secret, keys });
      });
    },
  },
};

/** The agreements with local coins: the sizes and the number of runs that are worth measuring, and a member's machine. */
const LOCAL = {
  local: {
    runs: 400,
    members: MEMBERS,
    machine: (committee, self, toss) => new Bracha87({ committee, self, toss, phasesMax: PHASES_MAX }),
  },
  'local, on bytes': {
    runs: 100,
    members: [4, 7],
    input: (bit) => Uint8Array.of(bit),
    machine: (committee, self, toss) => {
      const digestOf = (proposer, payload) => asDigest(nativeSha256(Uint8Array.of(proposer), payload));
      const proposals = { committee, self, form: 'early', digestOf, valid: () => true, payloadBytesMax: 1 };
      return new ValueAgreement(localSubset({ ...proposals, toss, phasesMax: PHASES_MAX }));
    },
  },
};

/** One agreement in lockstep. @param {string} name @param {Committee} committee @param {readonly Coin[]} coins @param {number} seed */
function decide(name, committee, coins, seed) {
  const prng = new Prng(seed);
  const toss = () => (prng.chance(1, 2) ? 1 : 0);
  const { machine: localMachine, input = (bit) => bit } = LOCAL[name] ?? {};
  const machines = committee.ids.map(
    (self) =>
      localMachine?.(committee, self, toss) ??
      new BinaryAgreement({ committee, self, coin: coins[self], scope }),
  );
  /** @type {{ from: NodeId, to: NodeId, message: AgreementMessage }[]} */
  let under = [];
  /** @type {number[]} */
  const delays = [];
  let [delay, messages] = [0, 0];
  /** @param {NodeId} self @param {Effects} effects */
  const carry = (self, effects) => {
    for (const effect of effects) {
      if (effect.kind === 'output') delays.push(delay);
      if (effect.kind === 'send') under.push({ from: self, to: effect.to, message: effect.message });
      if (effect.kind !== 'broadcast') continue;
      for (const to of committee.ids)
        if (to !== self) under.push({ from: self, to, message: effect.message });
      carry(self, machines[self]?.handle(self, effect.message) ?? []);
    }
  };
  for (const self of committee.ids) carry(self, machines[self]?.propose(input(toss())) ?? []);
  while (under.length > 0) {
    const now = under;
    under = [];
    delay += 1;
    messages += now.length;
    for (const { from, to, message } of now) carry(to, machines[to]?.handle(from, message) ?? []);
  }
  if (delays.length !== committee.n) throw new Error('a member did not decide');
  return { first: Math.min(...delays), last: Math.max(...delays), messages };
}

/** @param {string} name @param {number} n */
function measure(name, n) {
  const known = COINS[name] ?? { ...LOCAL[name], coins: () => [] };
  const runs = Math.max(2, Math.ceil(known.runs / (flags.quick === true ? 4 : 1)));
  const committee = new Committee(n, faultyMax(n));
  let [first, last, messages, cpuUs] = [0, 0, 0, 0];
  // While the program is still cold it measures the compiler.
  for (let seed = 1; seed <= Math.ceil(runs / 4); seed += 1)
    decide(name, committee, known.coins(committee, runs + seed), runs + seed);
  for (let seed = 1; seed <= runs; seed += 1) {
    const coins = known.coins(committee, seed);
    const { user } = process.cpuUsage();
    const result = decide(name, committee, coins, seed);
    cpuUs += process.cpuUsage().user - user;
    first += result.first;
    last += result.last;
    messages += result.messages;
  }
  const memberMs = cpuUs / 1_000 / runs / n;
  return {
    coin: name,
    n,
    runs,
    firstDelays: first / runs,
    lastDelays: last / runs,
    messages: messages / runs,
    memberMs,
    perSecond: 1_000 / memberMs,
  };
}

const results = Object.keys({ ...LOCAL, ...COINS })
  .filter((name) => flags.stored !== true && name.startsWith(flags.coin ?? ''))
  .flatMap((name) => (LOCAL[name]?.members ?? MEMBERS).map((n) => measure(name, n)));
const stored =
  flags.coin === undefined ? await measureStored(flags.quick === true ? 50_000 : 1_000_000) : undefined;
if (flags.json === true) console.log(JSON.stringify({ machine: machine(), results, stored }));
else {
  const head = [
    'coin',
    'n',
    'runs',
    'delays, first',
    'delays, last',
    'messages',
    'ms/member',
    'decisions/s, one core a member',
  ];
  const rows = results.map((one) => [
    ...[one.coin, String(one.n), String(one.runs), one.firstDelays.toFixed(1), one.lastDelays.toFixed(1)],
    ...[String(Math.round(one.messages)), one.memberMs.toPrecision(3), one.perSecond.toPrecision(3)],
  ]);
  console.log(machineLine(machine()));
  if (rows.length > 0) console.log(table([head, ...rows]));
  if (stored !== undefined) console.log(storedLine(stored));
}
