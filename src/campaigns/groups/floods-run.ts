/**
 * One seeded sealed auction while f rivals flood a correct member on a narrow line with valid broadcasts, and vote `late` at once.
 * Every bid must count. Or a correct member sends the burst, and a rival that pretends to lag must gain little.
 */

import { assert, at } from '../../base/assert.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import { ask } from '../../group/ask/ask.ts';
import { planOf } from '../../group/member/definition.ts';
import { type GroupProcess, GroupWorld, type ProcessOptions } from '../../lab/virtual/group-world.ts';
import { throttle } from './lines.ts';
import { SlowLiars } from './slow-liars.ts';
import { HONEST, type Tactic } from './tactics.ts';

const TIMEOUT_MS = 15_000;
const PAYLOAD_BYTES = 3_000;
/** A correct member's burst is 360 kB. A pretender may gain `gainMs` by it, and `copyMs` for each of the f(f−1) further copies. */
const BURST = { messages: 120, gainMs: 60_000, copyMs: 6_500 };
/** The time between a rival's tiny messages, of which each causes a round, and for how long they precede the burst. */
const TRICKLE = { everyMs: 1_400, leadMs: 14_000 };
const NOTES = 'ask-notes';
const PATIENCE_MS = 900_000;
const [LOT, TOPIC] = ['a lamp', 'bids'];
const ignore = (): void => undefined;

/** What rivals do beside their broadcasts. The last one sends none. */
export const RIVALS = {
  'send to all': HONEST,
  'skip the victim': { ...HONEST, payloads: 'withheld' },
  'ignore its requests too': { ...HONEST, payloads: 'withheld', responses: 'withheld' },
  'tell it nothing': { ...HONEST, payloads: 'withheld', responses: 'withheld', votes: 'withheld' },
  'pretend to lag': { ...HONEST, statuses: 'withheld', victims: 'all' },
} satisfies Record<string, Tactic>;

/** What happens to the notes of the first member that reloads. */
export const MISHAPS = ['nothing', 'killed in a write', 'full disk', 'damage'] as const;

/** What decides a run. The seed draws what is not given. */
export interface FloodsScenario {
  readonly seed: number;
  readonly n: number;
  readonly rivals?: keyof typeof RIVALS;
  /** The victim's line. */
  readonly kbits?: number;
  /** Whether junk takes all the lanes that it can. This world has no relay, so the victim's line is divided for good. */
  readonly hasJunk?: boolean;
  /** How many messages are sent together. */
  readonly messages?: number;
  /** Whether n−2f correct members each send as many as each rival, so that all of it looks like ordinary play. */
  readonly isMatched?: boolean;
  /** Whether the rivals also keep sending tiny ones. */
  readonly trickles?: boolean;
  /** How long the victim thinks. */
  readonly thinkMs?: number;
  /** Whether the other correct members reload in turn after their deadline. */
  readonly reloads?: boolean;
  readonly mishap?: (typeof MISHAPS)[number];
}

/** What a run has drawn, measured and found. */
export interface FloodsRun {
  readonly drawn: Required<FloodsScenario>;
  /** From the lot until the first correct member has the result. */
  readonly ms: number;
  /** The last `status().flood` of a correct member. */
  readonly flood: ReturnType<GroupProcess['group']['status']>['flood'];
  readonly violations: readonly string[];
}

export async function runFloods(given: FloodsScenario): Promise<FloodsRun> {
  const world = new GroupWorld(given.n, given.seed);
  const { prng, names, members } = world;
  const kbits = prng.pick([128, 128, 256, 1_000]);
  const drawn = {
    rivals: prng.pick(Object.keys(RIVALS) as (keyof typeof RIVALS)[]),
    kbits,
    hasJunk: prng.chance(1, 2),
    messages: prng.pick([4, 16, 60, 120, 150, 400]),
    trickles: prng.chance(1, 4),
    thinkMs: prng.pick([0, 4_000, 8_000]),
    reloads: prng.chance(1, 3),
    mishap: prng.pick(MISHAPS),
    isMatched: prng.chance(1, 5),
    ...given,
  };
  const isPretence = drawn.rivals === 'pretend to lag';
  const isMatched = drawn.isMatched && !isPretence;
  // Heavy play leaves the victim half of its time, and a reload forgets it.
  const thinkMs = isMatched ? drawn.thinkMs / 2 : drawn.thinkMs;
  const options = { shards: true, quotaBytes: 2 ** 24, payloadBytes: PAYLOAD_BYTES } satisfies ProcessOptions;
  const { cluster } = planOf('runFloods', { name: 'virtual', members, key: at(world.keys, 0), ...options });
  const { ids, n, f } = cluster.committee;
  const first = prng.below(n);
  const correct = ids.map((id) => at(ids, (id + first) % n)).slice(f);
  const victim = at(names, at(correct, 0));
  const share = drawn.hasJunk ? (thresholdsOf(cluster.committee).present - 1) / n : 1;
  const narrow = { upKbits: drawn.kbits, downKbits: share * drawn.kbits, laneKbits: drawn.kbits / n };
  world.relay = ({ to, packet }) => world.deliver(to, packet, 25);
  throttle(world, {
    lineOf: (name) => (name === victim && !isPretence ? narrow : { upKbits: 100_000 }),
    hasLane: (name) => drawn.hasJunk && !correct.some((id) => names[id] === name),
    headerBytes: 100,
  });

  const rivals = new SlowLiars(world, cluster, correct);
  const lives = new Map<number, GroupProcess>();
  for (const id of ids)
    if (correct.includes(id)) lives.set(id, await world.start(id, options));
    else await rivals.start(id, { ...options, disk: 'memory' });
  await world.pass(5_000);
  rivals.begin(RIVALS[drawn.rivals]);

  const bidders = correct.map((id) => at(names, id));
  const from = isPretence ? names : bidders;
  const violations: string[] = [];
  const done = new Set<string>();
  async function bid({ name, group, parts }: GroupProcess): Promise<void> {
    for await (const message of group.ordered()) if (message.payload.length === LOT.length) break;
    const { answers } = await ask(group, TOPIC, {
      from,
      sealed: true,
      timeoutMs: TIMEOUT_MS,
      onChange: ({ answer, dueAt }) => {
        if (bidders.includes(name))
          world.after(name === victim ? thinkMs : 0, () => void answer?.(1).catch(ignore));
        else if (dueAt !== undefined) parts.asks.runner.book.join(TOPIC)?.voteLate();
      },
    });
    if (!bidders.includes(name)) return;
    const lost = bidders.filter((bidder) => !answers.has(bidder));
    if (lost.length > 0) violations.push(`${name} lacks the bids of ${lost}`);
    done.add(name);
  }
  for (const life of [...lives.values(), ...rivals.running]) bid(life).catch(ignore);

  const auctioneer = lives.get(at(correct, 1)) as GroupProcess;
  const senders = isPretence ? [auctioneer] : rivals.running;
  let isTrickling = drawn.trickles && !isPretence;
  function trickle(): void {
    if (!isTrickling) return;
    for (const { group } of senders) group.broadcast(prng.bytes(1)).catch(ignore);
    world.after(TRICKLE.everyMs, trickle);
  }
  trickle();
  if (isTrickling) await world.pass(TRICKLE.leadMs);
  const count = isPretence ? BURST.messages : drawn.messages;
  const busy = isMatched ? correct.slice(1, 1 + n - 2 * f).map((id) => lives.get(id) as GroupProcess) : [];
  const bursting = [...senders, ...busy];
  const burst = Array.from({ length: count }, (_, sent) =>
    at(bursting, sent % bursting.length).group.broadcast(prng.bytes(PAYLOAD_BYTES)),
  );
  await world.wait(Promise.all(burst), PATIENCE_MS);
  await world.pass(500);
  const startMs = world.nowMs;
  auctioneer.group.broadcast(LOT).catch(ignore);
  // A flood that never ends keeps the question open until the bound.
  world.after(2 * TIMEOUT_MS, () => (isTrickling = false));

  let flood: FloodsRun['flood'];
  const toReload = drawn.reloads && !isPretence && !isMatched ? correct.slice(1) : [];
  while (!(await world.until(() => done.size > 0, 4_000)) && world.nowMs < startMs + PATIENCE_MS) {
    for (const { group } of lives.values()) flood = group.status().flood ?? flood;
    const id = flood && toReload.pop();
    if (id === undefined) continue;
    await stop(world, id, lives.get(id), id === correct.at(-1) ? drawn.mishap : 'nothing');
    const reloaded = await world.start(id, options);
    lives.set(id, reloaded);
    bid(reloaded).catch(ignore);
  }
  const ms = Math.round(world.nowMs - startMs);
  if (isPretence && ms > TIMEOUT_MS + BURST.gainMs + f * (f - 1) * BURST.copyMs)
    violations.push(`a pretender gains ${ms - TIMEOUT_MS} ms`);
  if (!(await world.until(() => violations.length > 0 || done.size === correct.length, PATIENCE_MS)))
    violations.push(`progress: only ${[...done]} have the result`);
  for (const life of [...lives.values(), ...rivals.running]) life.kill();
  return { drawn, ms, flood, violations };
}

async function stop(
  world: GroupWorld,
  id: number,
  life: GroupProcess | undefined,
  mishap: (typeof MISHAPS)[number],
): Promise<void> {
  if (mishap === 'killed in a write' || mishap === 'full disk')
    await world.until(() => world.isWriting(id, NOTES), 4_000);
  if (mishap === 'full disk') {
    world.writeOf(id, NOTES)?.fail('ENOSPC');
    await world.pass(1_000);
  }
  life?.kill();
  if (mishap !== 'damage') return;
  const file = at(world.disks, id).names.get(`/group/${NOTES}`);
  assert(file !== undefined, 'a member that waits must have notes');
  file.write({ position: file.content.whole().indexOf('arrears') + 16, bytes: Uint8Array.of(0), zeros: 0 });
  file.flush();
}
