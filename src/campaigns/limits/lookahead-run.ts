/** One seeded run of broadcasters on lossy links. One falls further behind a busy sender than it may look ahead, if that limit is small. */

import { at } from '../../base/assert.ts';
import { Committee } from '../../base/committee/committee.ts';
import { Prng } from '../../base/prng.ts';
import { decodeUtf8 } from '../../base/utf8.ts';
import { MemberDriver } from '../../protocol/broadcaster/member-driver.ts';

const MESSAGES = 600;
const MESSAGES_PER_TICK = 10;
const TICKS_MAX = 8_000;
const LATE = 3;

/** Every member must deliver every message in order, without a gap, and accuse nobody. */
export async function runLookahead({ seed }: { readonly seed: number }): Promise<{ violations: string[] }> {
  const prng = new Prng(seed);
  const committee = new Committee(4, 1);
  const lossPercent = prng.pick([0, 5, 20]);
  const returnTick = 35 + prng.below(40);
  const counts = committee.ids.map(() => 0);
  const violations: string[] = [];
  const inTransit: (() => void)[] = [];
  let tick = 0;
  const members: MemberDriver[] = committee.ids.map(
    (self) =>
      new MemberDriver({
        name: 'lookahead',
        committee,
        self,
        send: (to, bytes) => {
          if ((tick < returnTick && [self, to].includes(LATE)) || prng.chance(lossPercent, 100)) return;
          inTransit.push(() => at(members, to).receive(self, bytes));
        },
        onDeliver: ({ payload }) => {
          if (decodeUtf8(payload) !== `${counts[self]}`)
            violations.push(`order: member ${self} skips ${counts[self]}`);
          counts[self] = at(counts, self) + 1;
        },
        onGap: () => violations.push(`totality: member ${self} has a gap`),
        onFault: () => violations.push(`evidence: member ${self} accuses a correct one`),
      }),
  );
  for (
    let sent = 0;
    tick < TICKS_MAX && Math.min(...counts) < MESSAGES && violations.length === 0;
    tick += 1
  ) {
    for (; sent < Math.min(MESSAGES, tick * MESSAGES_PER_TICK); sent += 1)
      at(members, 0).broadcast(`${sent}`);
    for (const arrive of inTransit.splice(0)) arrive();
    for (const member of members) member.tick();
  }
  if (tick === TICKS_MAX) violations.push(`progress: the members have delivered ${counts}`);
  return { violations };
}
