// One seeded run of broadcasters in virtual time.
import { HASHING } from '../../../../src/host/platform/node-crypto.ts';
import { MemberDriver, TICK_MS } from '../../../../src/protocol/broadcaster/member-driver.ts';
import { Committee, Prng } from '../../../../src/protocols.ts';
import { heldBytes } from '../heap.ts';
import { wireOf } from '../wire.ts';
import { Judge, messageOf } from './judge.ts';
import { Liars, LYING_AHEAD } from './liars.ts';
import { Lines } from './lines.ts';
import { planOf } from './plan.ts';

/** A run fails once a member lags, and nobody has come further for so long. */
const STALL_MS = 60_000;
const STEP_MS = 10;
const THIS_RELEASE = { start: (options) => new MemberDriver(options, HASHING), wireOf };

/** Returns the plan, the broken promises, and what has happened. */
export function runCampaign(seed, release = THIS_RELEASE) {
  const prng = new Prng(seed);
  const plan = planOf(prng);
  const { liars, correct, senders, stormMs } = plan;
  const { n, f, ...limits } = plan.options;
  const options = { name: 'campaign', committee: new Committee(n, f), ...limits };
  const [lines, judge, wire] = [new Lines(plan, prng), new Judge(plan), release.wireOf(options)];
  const lengths = options.committee.ids.map(() => []);
  const carry = (from, to, packet) =>
    lines.carry(from, to, packet.length, () => {
      for (const bytes of liars.includes(to) ? plot.heard(packet) : [packet])
        members[to].receive(from, bytes);
    });
  const plot = new Liars(plan, prng, wire, carry);
  const members = options.committee.ids.map((self) => {
    const send = (to, packet) => {
      judge.check(
        packet.length <= limits.payloadBytes + 1_024,
        `packets: ${self} sends ${packet.length} bytes`,
      );
      carry(self, to, packet);
    };
    const lying = {
      send: (to, bytes) => plot.send(self, to, bytes),
      onDeliver() {},
      onGap() {},
      onFault() {},
    };
    const callbacks = liars.includes(self) ? lying : { send, ...judge.callbacksOf(self, lengths) };
    lines.every(TICK_MS, () => members[self].tick());
    return release.start({ ...options, self, ...callbacks });
  });

  let offered = 0;
  lines.every(STEP_MS, () => {
    const elapsed = Math.min(1, lines.nowMs / stormMs);
    for (; offered < elapsed * plan.correctCount; offered += 1) {
      const sender = prng.pick(senders);
      // A sender that is held up does not pile up more than it may.
      if (lengths[sender].length - judge.positions[sender][sender] >= (plan.lengths.length > 1 ? 200 : 8_000))
        continue;
      const seq = lengths[sender].push(prng.pick(plan.lengths));
      members[sender].broadcast(messageOf(sender, seq, lengths[sender][seq - 1]));
    }
    if (liars.length === 0) return;
    // After the storm the liars go on, with fewer messages.
    const due = elapsed * plan.lyingCount + Math.max(0, lines.nowMs - stormMs) / 1_000;
    while (plot.sent < due && plot.sent < judge.furthest()[liars[0]] + LYING_AHEAD) plot.broadcast();
  });
  if (liars.length > 0) {
    lines.every(200, () => plot.report());
    if (plan.nagMs !== undefined) lines.every(plan.nagMs, () => plot.nag(judge.positions));
    lines.every(1_000, () => plot.repeatAfter(judge.furthest()[liars[0]]));
  }

  lines.pass(stormMs + 500, () => judge.violations.length > 0);
  const reach = (targets, promise) => {
    const progress = () =>
      String(correct.map((id) => targets.map((seq, sender) => Math.min(seq, judge.positions[id][sender]))));
    for (let before = ''; before !== progress(); ) {
      before = progress();
      if (lines.pass(STALL_MS, () => judge.haveReached(targets) || judge.violations.length > 0)) return;
    }
    const sender = targets.findIndex((seq, each) => correct.some((id) => judge.positions[id][each] < seq));
    judge.check(
      false,
      `${promise}: of ${sender}#${targets[sender]}, the members are at ${correct.map((id) => judge.positions[id][sender])}`,
    );
  };
  reach(
    lengths.map(({ length }) => length),
    'validity',
  );
  reach(judge.furthest(), 'totality');
  // Some faults are reported only after two seconds.
  lines.pass(2_100);

  const withMember = heldBytes();
  const examined = prng.pick(correct);
  members[examined] = undefined;
  const bytes = withMember - heldBytes();
  judge.check(bytes < memoryMax(plan, judge), `memory: ${examined} holds ${bytes} bytes`);
  const { violations, gaps } = judge;
  return {
    plan,
    violations,
    gaps,
    overflows: lines.overflows,
    lies: judge.furthest()[liars[0]] ?? 0,
    ms: lines.nowMs,
    bytes,
  };
}

/** What a member may hold once it has caught up: its own size, and for each sender what is kept and the open instances. */
function memoryMax({ options: { n, keepBytes, payloadBytes }, lengths }, judge) {
  const keptOf = (seq) => Math.min(1.5 * keepBytes + payloadBytes, seq * (36 + lengths.at(-1)));
  const kept = judge.furthest().reduce((sum, seq) => sum + keptOf(seq), 0);
  return 2e6 + 400 * n * n + 1.1 * kept + Math.min(keepBytes / 2, 2.3e6);
}
