/** Correct members around one or two relays, whose turns are timed. Each member has one line for both relays. */

import { at } from '../../base/assert.ts';
import { ask } from '../../group/ask/ask.ts';
import type { AskOptions } from '../../group/ask/types.ts';
import { type GroupProcess, GroupWorld, type ProcessOptions } from '../../lab/virtual/group-world.ts';
import { throttle } from './lines.ts';
import { SecondRelay } from './second-relay.ts';

/** Envelope, WebSocket, TLS, TCP and IP, as if no two packets shared a segment. */
const HEADER_BYTES = 100;
const THINK_MS = 1_000;

/** Options of `relayTable`. */
export interface RelayTableOptions {
  /** Below four the group is unanimous. */
  readonly n: number;
  readonly seed?: number;
  /** The delay from member to member through the honest relay, and through the second one if members use it. */
  readonly delaysMs: readonly [number, number?];
  /** What each member's line carries in each direction. */
  readonly kbits?: number;
  readonly group?: ProcessOptions;
}

export interface RelayTable {
  readonly world: GroupWorld;
  /** Its victim is the last member. */
  readonly second: SecondRelay;
  readonly lives: readonly GroupProcess[];
  /** Starts a member again, whose process has ended. */
  start(id: number, options?: ProcessOptions): Promise<GroupProcess>;
  /**
   * In a turn the last member answers a question at once, and then all draw. Resolves to the first member's milliseconds for each
   * turn, and rejects if an answer does not count.
   */
  play(turns: number): Promise<number[]>;
}

export async function relayTable(given: RelayTableOptions): Promise<RelayTable> {
  const {
    n,
    seed = 1,
    delaysMs: [honestMs, secondMs],
    kbits = 1_000,
  } = given;
  const world = new GroupWorld(n, seed);
  const player = at(world.names, n - 1);
  world.relay = ({ to, packet }) => world.deliver(to, packet, honestMs);
  const second = new SecondRelay(world, secondMs ?? 0);
  second.victim = player;
  throttle(world, { lineOf: () => ({ upKbits: kbits, downKbits: kbits }), headerBytes: HEADER_BYTES });
  const lives: GroupProcess[] = [];
  const common = { unanimous: n < 4, shards: true, quotaBytes: 2 ** 25, payloadBytes: 3_000, ...given.group };
  let topics = 0;

  async function start(id: number, options?: ProcessOptions): Promise<GroupProcess> {
    lives[id] = await (secondMs === undefined ? world : second).start(id, { ...common, ...options });
    return at(lives, id);
  }

  async function play(turns: number): Promise<number[]> {
    const question: AskOptions = {
      from: [player],
      timeoutMs: 10_000,
      onChange: ({ answer }) => void answer?.(1),
    };
    const times: number[] = [];
    while (times.length < turns) {
      topics += 1;
      const [topic, startMs] = [`turn ${topics}`, world.nowMs];
      const ends = lives.map(async ({ group }) => {
        if ((await ask(group, topic, question)).answers.size === 0)
          throw new Error(`${player} has lost ${topic}`);
        await group.random(topic);
        return world.nowMs;
      });
      times.push(at(await world.wait(Promise.all(ends)), 0) - startMs);
      await world.pass(THINK_MS);
    }
    return times;
  }

  for (const id of world.names.keys()) await start(id);
  await world.pass(3_000);
  return { world, second, lives, start, play };
}
