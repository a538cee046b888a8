// One random run of the bare `Bracha87` without a last phase, among 4 to 10 members. They lag, and restart from the log's real
// index. At a random moment the liars fall silent and all messages arrive. After that, only restarts and AGAIN cause retransmissions.
import { Committee } from '../../../../src/base/committee/committee.ts';
import { Prng } from '../../../../src/base/prng.ts';

/** The last phase that is not late in the patched code, so that short runs reach the late ones. */
export const CHAINED = 2;

/** Throws if the run breaks a promise. Counts the rare paths that it takes in `seen`. */
export function searchLatePhases(code, seed, seen) {
  const { AgreementIndex, Bracha87, decodeWideAfter, encodeWideAfter, shortSteps } = code;
  const prng = new Prng(seed);
  const chance = (percent) => prng.below(1_000) < 10 * percent;
  const n = [4, 5, 6, 7, 7, 7, 8, 9, 10][seed % 9];
  const f = Math.floor((n - 1) / 3);
  const committee = new Committee(n, f);
  const { ids } = committee;
  const correct = ids.slice(f);
  const isUnanimous = chance(5);
  // The adversary keeps the values split until this phase. It lets go somewhere around it.
  const stallsUntil = 1 + prng.below(CHAINED + 12);
  const lastRound = 3 * stallsUntil + prng.below(9) - 3;
  const [restartRate, lagRate, dropRate] = [
    [0, 5, 30],
    [2, 10, 40],
    [0, 0, 3],
  ].map((rates) => rates[prng.below(3)]);
  let spareRestarts = 4;
  const hidesDecides = chance(80);
  let [isAttacking, round, queue, parked, lagging, fixed] = [true, 0, [], [], new Set(), undefined];
  const [members, gates, decided, phases] = [[], [], [], []];
  const logs = ids.map(() => new AgreementIndex());
  const history = ids.map(() => new Map());
  const begun = new Set();
  const step = (phase, at, sender, kind, value) => ({
    kind: 'step',
    phase,
    step: at,
    sender,
    body: { kind, value },
  });

  // While it attacks, the adversary chooses the moment of each delivery. `retry` hands it to the member.
  function make(self) {
    gates[self] = [];
    const steps = shortSteps(committee, self);
    const broadcast = (place) => {
      const inner = steps(place);
      const gate = { round: 3 * place.phase + place.step - 4, due: [] };
      const hold = (effects) => {
        const output = isAttacking && effects.find(({ kind }) => kind === 'output');
        if (!output) return effects;
        gates[self].push(Object.assign(gate, { output }));
        return effects.filter((one) => one !== output);
      };
      return {
        get proposed() {
          return inner.proposed;
        },
        propose: (value) => inner.propose(value),
        handle: (peer, body) => hold(inner.handle(peer, body)),
        restore: (said) => hold(inner.restore(said)),
        said: () => inner.said(),
        retry: () => gate.due.splice(0),
      };
    };
    const toss = (phase) => (isAttacking && phase < stallsUntil ? self % 2 : prng.below(2));
    members[self] = new Bracha87({ committee, self, toss, broadcast, phasesMax: Number.POSITIVE_INFINITY });
  }

  function post(sender, to, message) {
    if (sender < f && (!isAttacking || (to >= f && chance(round >= lastRound - 2 ? 30 : dropRate)))) return;
    queue.push({ sender, to, message });
  }

  function record(self, message) {
    const key =
      message.kind === 'step'
        ? `${message.phase} ${message.step} ${message.sender} ${message.body.kind}`
        : '';
    const { value } = message.body ?? message;
    if ((history[self].get(key) ?? value) !== value) throw new Error('a member contradicts its vote');
    const isNew = !history[self].has(key);
    history[self].set(key, value);
    logs[self].state({ topic: 't', form: 'bit', statement: encodeWideAfter(CHAINED, message) });
    if (!isNew || message.step !== 1 || message.body.kind !== 'initial') return;
    const { phase } = message;
    if (phase > 1 && !history[self].has(`${phase - 1} 3 ${self} initial`)) {
      seen.skips += 1;
      if (decided[self] !== undefined) seen['skips after deciding'] += 1;
      if (!begun.has(`${phase} ${value}`))
        throw new Error('a member skips with a bit that no correct member has');
    }
    begun.add(`${phase} ${value}`);
    phases[self] = phase;
    if (fixed && phase > fixed.round && value !== fixed.value)
      throw new Error('a member leaves the decided bit');
  }

  function carry(self, effects) {
    for (const effect of effects) {
      let { kind, message } = effect;
      if (kind === 'fault' && self >= f && effect.accused >= f)
        throw new Error(`a correct member is accused`);
      if (kind === 'output' && self >= f) {
        fixed ??= effect.output;
        decided[self] = effect.output.value;
        if (decided[self] !== fixed.value || (isUnanimous && fixed.value !== 1))
          throw new Error('a wrong decision');
      }
      if (kind === 'send') post(self, effect.to, message);
      if (kind !== 'broadcast') continue;
      if (self >= f) record(self, message);
      else if (fixed && message.step === 1 && message.body.kind === 'initial')
        message = step(message.phase, 1, self, 'initial', 1 - fixed.value);
      for (const to of ids) post(self, to, message);
    }
    if (members[self].size > 3 * n * Math.max(CHAINED + 3, 6))
      throw new Error('a member holds too many phases');
  }

  function restart(self) {
    const stated = logs[self].memory().open[0]?.stated ?? [];
    seen.restarts += 1;
    if (stated.length < history[self].size) seen['restarts with dropped votes'] += 1;
    const stays = ({ sender, to }) => to !== self && (sender !== self || chance(50));
    [queue, parked] = [queue.filter(stays), parked.filter(stays)];
    make(self);
    carry(
      self,
      members[self].restore(stated.map((bytes) => decodeWideAfter(CHAINED, bytes, committee).value)),
    );
    // A liar offers the other value in each of its broadcasts that the member has echoed.
    if (isAttacking)
      for (const [key, value] of [...history[self]]) {
        const [phase, at, sender, kind] = key.split(' ');
        if (kind === 'echo' && sender < f)
          carry(self, members[self].handle(+sender, step(+phase, +at, +sender, 'initial', value ^ 1)));
      }
    for (const peer of ids) {
      members[peer].linkReset(self);
      for (const message of members[peer].said()) post(peer, self, message);
      if (peer !== self) for (const message of members[self].said()) post(self, peer, message);
    }
  }

  function flow() {
    while (queue.length > 0) {
      const at = prng.below(queue.length);
      const one = queue[at];
      queue[at] = queue.at(-1);
      queue.pop();
      const { sender, to, message } = one;
      if (isAttacking && (lagging.has(to) || (hidesDecides && message.kind === 'decide'))) parked.push(one);
      else carry(to, members[to].handle(sender, message));
      // The edge of the window: a member has voted far ahead, and has not skipped yet.
      const isAtEdge = message.phase > phases[to] + 3 && history[to].has(`${message.phase} 1 ${sender} echo`);
      if (spareRestarts > 0 && (isAtEdge ? chance(5) : prng.below(20_000) === 0)) {
        spareRestarts -= 1;
        restart(isAtEdge ? to : correct[prng.below(n - f)]);
      }
    }
  }

  function deliver(self, gate) {
    gates[self].splice(gates[self].indexOf(gate), 1);
    // `retry` goes on only if it has an effect besides the delivery.
    gate.due.push(gate.output, { kind: 'keep' });
    carry(self, members[self].retry());
  }

  for (const id of ids) make(id);
  for (const id of ids) carry(id, members[id].propose(isUnanimous ? Number(id >= f) : id % 2));
  for (let idle = 0; round <= lastRound && idle < 12; ) {
    if (chance(lagRate) || idle > 0) {
      lagging = new Set(
        Array.from(
          { length: idle > 2 ? 0 : prng.below(f + Number(chance(20))) },
          () => correct[prng.below(n - f)],
        ),
      );
      queue.push(...parked.splice(0));
    } else if (round === 0 && f > 1 && chance(50)) lagging.add(n - 1);
    if (chance(restartRate))
      for (const id of chance(20) ? correct : [correct[prng.below(n - f)]]) restart(id);
    if (chance(10)) {
      const phase = 1 + prng.below(40);
      if (phase > stallsUntil + 3)
        for (const liar of ids.slice(0, f))
          for (const to of correct) post(liar, to, step(phase, 1, liar, 'initial', 0));
    }
    flow();
    const before = Math.max(
      ...members.map((member) => 3 * member.inspect().phase + member.inspect().step - 4),
    );
    const isStalling = round < 3 * stallsUntil - 3;
    const isLast = before >= lastRound;
    for (const self of ids) {
      if (lagging.has(self) || (isLast && chance(50))) continue;
      // Step 1: the member's own parity first. Steps 2 and 3: both values in turn. A member that has lagged gets the newest first.
      const ranks = [0, 0, 0, 0];
      const wish = isStalling ? self % 2 : Number(chance(70));
      const order = chance(50) ? -1 : 1;
      const rank = ({ round: at, output: { output } }) =>
        order * 1e4 * at +
        (at % 3 === 0 || !isStalling
          ? 100 * Number((output & 1) !== wish) + prng.below(100)
          : ranks[output]++);
      const open = gates[self].filter((gate) => gate.round <= before).map((gate) => [rank(gate), gate]);
      for (const [, gate] of open.sort(([a], [b]) => a - b)) deliver(self, gate);
    }
    idle = before > round ? 0 : idle + 1;
    round = before;
    if (isLast) break;
  }
  if (Math.max(...correct.map((id) => phases[id])) >= CHAINED + 3) seen['runs that forget'] += 1;
  isAttacking = false;
  queue = [...queue, ...parked].filter(({ sender }) => sender >= f);
  for (const self of correct) for (const gate of [...gates[self]]) deliver(self, gate);
  flow();
  if (correct.some((id) => decided[id] === undefined)) throw new Error('a deadlock');
}
