import { HASHING } from '../../../src/host/platform/node-crypto.ts';
import { MemberDriver, TICK_MS } from '../../../src/protocol/broadcaster/member-driver.ts';
import { Committee, faultyMax, Prng } from '../../../src/protocols.ts';
import { Lines } from './campaign/lines.ts';
import { BASE, wireOf } from './wire.ts';

/**
 * Members on lines in milliseconds. Returns how many messages of correct senders each has delivered, and what they have reported.
 * The `liars` do not run: the test speaks for them with `tell`, which takes no time, and `heard` sees what they are sent.
 */
export function membersOn({ liars = [], heard = undefined, ...plan }) {
  const lines = new Lines({ liars, jitterMs: 0, lostPercent: 0, outages: [], ...plan }, new Prng(1));
  const committee = new Committee(plan.distancesMs.length, faultyMax(plan.distancesMs.length));
  const correct = committee.ids.filter((id) => !liars.includes(id));
  const [counts, reports, wire] = [correct.map(() => 0), [], wireOf({ committee })];
  const members = correct.map((self) => {
    lines.every(TICK_MS, () => members[self].tick());
    const arrive = (to, bytes) =>
      liars.includes(to) ? heard?.(self, to, wire.decode(bytes)) : members[to].receive(self, bytes);
    const callbacks = {
      send: (to, bytes) => lines.carry(self, to, bytes.length, () => arrive(to, bytes)),
      onDeliver: ({ sender }) => (counts[self] += Number(!liars.includes(sender))),
      onGap: (gap) => reports.push(gap),
      onFault: (fault) => reports.push(fault),
    };
    return new MemberDriver({ ...BASE, committee, self, ...callbacks }, HASHING);
  });
  const tell = (from, to, messages) => {
    for (const bytes of wire.encode({ messages, echoedTick: members[to].now }))
      members[to].receive(from, bytes);
  };
  return { lines, members, counts, reports, wire, tell };
}
