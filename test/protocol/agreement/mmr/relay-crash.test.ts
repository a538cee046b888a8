import { expect, test } from 'vitest';
import { Committee } from '../../../../src/base/committee/committee.ts';
import { MAKER, makeAgreement } from './subject.ts';

// Seven members, of which 0 and 1 lie. Member 2 decides in round 1, and member 6 is told that decision before it has proposed.

const committee = new Committee(7, 2);
const LIARS = [0, 1];
const CORRECT = [2, 3, 4, 5, 6];
const SEED = 1;

class Network {
  machines = committee.ids.map((id) => makeAgreement(committee, id, SEED));
  logs = committee.ids.map(() => []);
  inFlight = [];
  faults = [];

  carry(from, effects) {
    for (const { kind, to, message, code } of effects) {
      if (kind === 'fault') this.faults.push(code);
      if (kind === 'send') this.inFlight.push({ from, to, message });
      if (kind !== 'broadcast') continue;
      this.logs[from].push(message);
      for (const peer of CORRECT) if (peer !== from) this.inFlight.push({ from, to: peer, message });
      this.carry(from, this.machines[from].handle(from, message));
    }
  }

  lie(recipients, messageOf) {
    for (const to of recipients)
      for (const from of LIARS) this.carry(to, this.machines[to].handle(from, messageOf(from)));
  }

  deliver(isDue) {
    for (let at = this.inFlight.findIndex(isDue); at >= 0; at = this.inFlight.findIndex(isDue)) {
      const [{ from, to, message }] = this.inFlight.splice(at, 1);
      if (CORRECT.includes(to)) this.carry(to, this.machines[to].handle(from, message));
    }
  }

  restart(id) {
    this.inFlight = this.inFlight.filter(({ from, to }) => from !== id && to !== id);
    this.machines[id] = makeAgreement(committee, committee.member(id), SEED);
    this.carry(id, this.machines[id].restore(this.logs[id]));
    for (const peer of CORRECT.filter((other) => other !== id))
      for (const [from, to] of [
        [id, peer],
        [peer, id],
      ])
        for (const message of this.machines[from].owedTo(to)) this.inFlight.push({ from, to, message });
  }
}

test('all decide although a decided member crashes when only one peer has its relay', () => {
  const network = new Network();
  const { machines } = network;
  const value = MAKER.peek(committee, SEED, 1);
  const other = 1 - value;
  for (const id of [2, 3, 4, 5]) network.carry(id, machines[id].propose(id % 2 === 0 ? value : other));

  const isForValue = ({ to, message }) => to <= 4 && (message.kind !== 'bval' || message.value === value);
  network.lie([2, 3, 4], () => ({ kind: 'bval', round: 1, value }));
  network.lie([2, 3, 4], () => ({ kind: 'aux', round: 1, value }));
  network.lie([2], () => ({ kind: 'conf', round: 1, values: 1 << value }));
  network.lie([2], (liar) => ({
    kind: 'share',
    round: 1,
    share: MAKER.toss(committee, liar, SEED, 1).share(),
  }));
  network.deliver(isForValue);
  network.lie([6], () => ({ kind: 'decide', round: 1, value }));
  network.deliver(({ to, message }) => to === 6 && message.kind === 'decide');
  expect(CORRECT.filter((id) => machines[id].decision !== undefined)).toEqual([2, 6]);

  // Member 5 accepts the other value only through the relay of member 6.
  network.lie([5, 6], () => ({ kind: 'bval', round: 1, value: other }));
  network.deliver(({ to, message }) => to >= 5 && message.kind === 'bval' && message.value === other);
  expect(machines[5].inspect().aux).toBe(other);

  network.restart(6);
  network.deliver(() => true);
  expect(CORRECT.map((id) => machines[id].decision?.value)).toEqual(CORRECT.map(() => value));
  expect(network.faults).toEqual([]);
});
