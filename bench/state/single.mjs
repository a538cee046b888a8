// One caller at members that have just started: the floor, and then the product with more and more of its parts.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Helper } from '../cluster/calls.mjs';
import { Bank } from './bank.mjs';
import { inRounds, ratioRow } from './rounds.mjs';
import { mean } from './text.mjs';
import { measured } from './usage.mjs';

/** Processes that only exchange the messages of a command, and sync. */
class Floor {
  members = [];

  async start(dir, members) {
    const ports = [];
    for (let i = 0; i < members; i += 1) {
      this.members[i] = new Helper(new URL('floor-member.mjs', import.meta.url));
      ports.push(await this.members[i].ask('start', { members, ports, logFile: join(dir, `log-${i}`) }));
    }
    await Promise.all(this.members.map((member) => member.ask('whenLinked')));
  }

  load({ ms }) {
    return measured(pidsOf(this), () => this.members[0].ask('load', ms));
  }

  stop() {
    return Promise.all(this.members.map((member) => member.stop()));
  }
}

function pidsOf({ members }) {
  return members.map(({ pid }) => pid);
}

/** Returns the rows of the summary: name, text, the value of each round, and goal. */
export async function compareWithFloor(options) {
  const { signal, members, accounts, singleWarmUpMs, singleMs } = options;
  const idlePercents = [];
  const oneCaller = async (system) => {
    await system.load({ callers: 1, ms: singleWarmUpMs });
    return system.load({ callers: 1, ms: singleMs });
  };
  const order = (name, isDurable) => async (start) => ({
    [name]: await oneCaller(await start(new Bank(signal), undefined, members, { isDurable })),
  });
  const results = await inRounds(options, accounts, [
    async (start) => ({ 'the floor': await oneCaller(await start(new Floor(), members)) }),
    order('a message, in memory', false),
    async (start) => ({
      'a command, in memory': await oneCaller(
        await start(new Bank(signal), accounts, members, { isDurable: false }),
      ),
    }),
    order('a message, durable', true),
    async (start) => {
      const bank = await start(new Bank(signal), accounts, members);
      const result = await oneCaller(bank);
      await bank.settle();
      const { cpuMicros, seconds } = await measured(pidsOf(bank), () => sleep(singleMs, [0]));
      idlePercents.push(mean(cpuMicros) / seconds / 10_000);
      await bank.check();
      return { 'a command': result };
    },
  ]);
  return [
    ...ratioRow(results, 'single-memory', 'a message, in memory', 'the floor', 'p50'),
    ...ratioRow(results, 'single-command-memory', 'a command, in memory', 'the floor', 'p50'),
    ...ratioRow(results, 'single-durable', 'a message, durable', 'the floor', 'p50'),
    ...ratioRow(results, 'single', 'a command', 'the floor', 'p50', '≤ 2.5'),
    ['idle-member', 'an idle member, per cent of a core', idlePercents, ''],
  ];
}
