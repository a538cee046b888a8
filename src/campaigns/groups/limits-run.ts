/**
 * One seeded run of a group whose limits are so small that it passes them: with greedy liars, an absence, reloads, and members
 * that finish and leave. It judges only what programs see, and demands progress.
 */

import { at } from '../../base/assert.ts';
import type { QuorumcastError } from '../../base/quorumcast-error.ts';
import type { GroupPlan } from '../../group/member/definition.ts';
import type { JoinedGroup } from '../../group/member/types.ts';
import type { GroupParts } from '../../group/parts.ts';
import { type GroupCode, type GroupProcess, GroupWorld } from '../../lab/virtual/group-world.ts';
import { HOARDERS, type Hoarder } from './hoarders.ts';

const KIB = 1_024;
const PAYLOAD_BYTES = 4 * KIB;
const RETENTION_BYTES = 64 * KIB;
/** A quota holds about this many single moves. */
const QUOTA_MOVES = 60;
const STEPS = 30;
/** What a member's log may take beyond its retention, while the order is not saved yet. */
const SLACK_BYTES = 128 * KIB;
const PATIENCE_MS = 150_000;
const CLOSE_MS = 5_000;

/** What decides a run. The seed draws what is not given. */
export interface LimitsScenario {
  readonly seed: number;
  readonly n: number;
  /** What f members do. With `none`, all are correct. */
  readonly liar?: keyof typeof HOARDERS | 'none';
  readonly storage?: 'memory' | 'disk';
  readonly hasQuota?: boolean;
  /** If given, another member is cut off for this long when the absent one returns, and liars ignore the absent one. */
  readonly outageMs?: number;
  /** What correct members run. Default: the modules for Node, which liars always run. */
  readonly code?: GroupCode | undefined;
}

/** What a run has drawn, found and reached. */
export interface LimitsRun extends Required<Omit<LimitsScenario, 'code' | 'outageMs'>> {
  readonly violations: readonly string[];
  readonly reached: readonly string[];
  /** `GroupWorld.checksums` at the end. */
  readonly checksums: Readonly<Record<string, number>>;
}

/** The proportions are those of the defaults: one sender's unordered messages can exceed the retention. */
function shrunk(plan: GroupPlan, hasQuota: boolean): GroupPlan {
  const { cluster } = plan;
  const { n } = cluster.committee;
  const quotaBytes = hasQuota ? QUOTA_MOVES * (n + 1) * 600 : undefined;
  return {
    ...plan,
    cluster: { ...cluster, limits: { ...cluster.limits, window: 16, bytesPerSender: 4 * PAYLOAD_BYTES } },
    retentionBytes: RETENTION_BYTES + 4 * n * (quotaBytes ?? 0),
    quotaBytes,
  };
}

export async function runAtLimits(given: LimitsScenario): Promise<LimitsRun> {
  const { seed, n, code, outageMs } = given;
  const world = new GroupWorld(n, seed);
  const { prng, names } = world;
  const {
    liar = prng.pick(['none', ...(Object.keys(HOARDERS) as (keyof typeof HOARDERS)[])] as const),
    storage = prng.pick(['memory', 'disk'] as const),
    hasQuota = prng.chance(1, 2),
  } = given;
  const hoarder: Hoarder | undefined = liar === 'none' ? undefined : HOARDERS[liar];
  const first = prng.below(n);
  const isFaulty = (id: number): boolean =>
    hoarder !== undefined && (id + first) % n < Math.floor((n - 1) / 3);
  const correct = [...names.keys()].filter((id) => !isFaulty(id));
  const [absent, far] = [at(names, prng.pick(correct)), at(names, prng.pick(correct))];
  const lossPercent = prng.pick([0, 0, 3]);
  const line = { cut: [] as readonly string[], farMs: 0, deafUntilMs: 0 };
  world.relay = ({ from, to, packet }) => {
    if (line.cut.includes(from) || line.cut.includes(to) || prng.chance(lossPercent, 100)) return;
    if (to === far && world.nowMs < line.deafUntilMs) return;
    world.deliver(to, packet, 5 + prng.below(10) + ([from, to].includes(far) ? line.farMs : 0));
  };
  const judge = new ProgramJudge(hasQuota, world);
  const running: GroupProcess[] = [];

  async function start(id: number): Promise<void> {
    const life = await world.start(id, {
      payloadBytes: PAYLOAD_BYTES,
      shrink: (plan) => shrunk(plan, hasQuota && !isFaulty(id)),
      ...((storage === 'memory' || isFaulty(id)) && { disk: 'memory' }),
      ...(isFaulty(id) ? { hooks: () => hoarder?.hooks ?? {} } : { code }),
    });
    running[id] = life;
    if (!isFaulty(id)) judge.follow(life.group);
  }

  for (const id of names.keys()) await start(id);
  await world.pass(1_000);
  const liars = running.filter((_, id) => isFaulty(id));
  const hoard = liars.map(({ parts }) => hoarder?.begin(parts, prng));
  const cutAt = prng.below(STEPS / 2);
  for (let step = 0; step < STEPS; step += 1) {
    if (step === cutAt) {
      line.cut = [absent];
      await world.pass(prng.pick([0, 12_000]));
    }
    const id = prng.pick(correct);
    judge.send(at(running, id).group, `${step}`.padEnd(prng.pick([0, 0, PAYLOAD_BYTES]), '.'));
    for (let burst = 0; burst < 6; burst += 1) {
      for (const more of hoard) more?.();
      await world.pass(40);
    }
    if (storage === 'memory' || !prng.chance(1, 15)) continue;
    at(running, id).kill();
    await start(id);
    judge.reached.add('reload');
  }
  if (outageMs !== undefined) {
    for (const { parts } of liars) ignoreFrames(parts, names.indexOf(absent));
    line.cut = correct
      .map((id) => at(names, id))
      .filter((name) => name !== absent)
      .slice(0, 1);
    await world.pass(outageMs);
  }
  if (prng.chance(1, 2)) for (const life of liars) life.kill();
  line.cut = [];

  const members = correct.map((id) => at(running, id));
  const demand = async (what: string, work: (group: JoinedGroup) => Promise<unknown>): Promise<void> => {
    if (judge.violations.length > 0) return;
    const left = new Set(members);
    for (const life of members)
      work(life.group).then(
        () => left.delete(life),
        (error: unknown) => judge.violations.push(`${life.name} cannot ${what}: ${error}`),
      );
    await world.until(() => left.size === 0 || judge.violations.length > 0, PATIENCE_MS);
    for (const { name, group } of judge.violations.length > 0 ? [] : left)
      judge.violations.push(`progress: ${name} does not ${what}: ${group.status().reasons.join('; ')}`);
  };
  await demand('order a message', orderAgain);
  // A member that has caught up holds its log from the others' last marks on, until a further round orders those.
  await demand('order another message', orderAgain);
  if (judge.violations.length === 0) {
    // The log is trimmed every ten seconds.
    await world.pass(storage === 'disk' ? 25_000 : 2_000);
    for (const { name, group, parts } of members) {
      const { bytesOnDisk, firstNumber } = parts.node.store;
      if (bytesOnDisk > parts.plan.retentionBytes + SLACK_BYTES)
        judge.violations.push(`storage: ${name} holds ${bytesOnDisk} bytes`);
      if (firstNumber > 1) judge.reached.add('drop');
      if (liars.some(({ parts: { plan } }) => parts.quota.isExceededBy(plan.self)))
        judge.reached.add('quota');
      judge.checkComplete(group.name);
    }
    line.farMs = prng.pick([0, 50, 150]);
    // The others may finish, and begin to close, before that member has heard anything.
    line.deafUntilMs = world.nowMs + prng.pick([0, 2_000]);
    await demand('finish', (group) => finish(group, world, members, judge));
  }
  for (const life of running) life.kill();
  const { violations, reached } = judge;
  return {
    seed,
    n,
    liar,
    storage,
    hasQuota,
    violations,
    reached: [...reached],
    checksums: world.checksums(),
  };
}

function ignoreFrames({ node: { driver } }: GroupParts, peer: number): void {
  const take = driver.frame.bind(driver);
  driver.frame = (from, ...frame) => (from === peer ? undefined : take(from, ...frame));
}

/** A member that skips may miss the place of its own message. It then sends another. */
async function orderAgain(group: JoinedGroup): Promise<void> {
  for (;;) {
    try {
      await group.broadcast('again', { waitFor: 'ordered' });
      return;
    } catch (error) {
      if (!isLoss(error)) throw error;
    }
  }
}

/** Says that it is done, waits for the same word of the others, agrees once more, and ends as the guide teaches. */
async function finish(
  group: JoinedGroup,
  world: GroupWorld,
  members: readonly GroupProcess[],
  judge: ProgramJudge,
): Promise<void> {
  const messages = group.ordered({ from: 'now' });
  await group.broadcast('done');
  const awaited = new Set(members.map(({ name }) => name));
  for await (const { senderName, text } of messages)
    if (text() === 'done' && awaited.delete(senderName) && awaited.size === 0) break;
  judge.decided((await group.agree('again?', group.members.indexOf(group.name) % 2 === 0)).value);
  await group.drain();
  const startMs = world.nowMs;
  const { leftBehind } = await group.close();
  if (world.nowMs - startMs > CLOSE_MS) judge.violations.push(`close takes ${world.nowMs - startMs} ms`);
  if (leftBehind.length > 0) judge.reached.add('left behind');
}

/** The bundle for browsers has a class of errors of its own, so only the code counts. */
function isLoss(error: unknown): boolean {
  const { code } = error as Partial<QuorumcastError>;
  return code === 'ERR_RETENTION' || code === 'ERR_GAP';
}

/** Compares what the programs of correct members send and read. */
class ProgramJudge {
  readonly violations: string[] = [];
  readonly reached = new Set<string>();
  /** With a quota no member may miss a message. */
  readonly #keepsAll: boolean;
  readonly #world: GroupWorld;
  readonly #order = new Map<number, string>();
  readonly #accepted: string[] = [];
  /** By member: what its present process has read. */
  readonly #read = new Map<string, Set<string>>();
  #decision: number | undefined;

  constructor(keepsAll: boolean, world: GroupWorld) {
    this.#world = world;
    this.#keepsAll = keepsAll;
  }

  send(group: JoinedGroup, text: string): void {
    group.broadcast(text).then(
      ({ seq }) => this.#accepted.push(`${group.name}#${seq}`),
      (error: unknown) => this.violations.push(`${group.name} cannot send: ${error}`),
    );
  }

  /** Reads the order from its beginning, and after a reported loss from the oldest message that is kept. */
  follow(group: JoinedGroup): void {
    const read = new Set<string>();
    this.#read.set(group.name, read);
    group.addEventListener('warning', ({ detail }) => this.reached.add(detail.code));
    void group.closed.then(
      ({ error }) => error && this.violations.push(`${group.name} has stopped: ${error.message}`),
    );
    const readOn = (options: { from?: 'start' }): void => {
      const before = read.size;
      this.#readOrder(group, options, read).catch((error: unknown) => {
        if (this.#keepsAll || !isLoss(error)) this.violations.push(`${group.name} cannot read: ${error}`);
        // Without a pause, a reader that fails at once each time would keep virtual time from passing.
        else if (options.from === 'start' && read.size === before)
          this.#world.after(100, () => readOn(options));
        else readOn({ from: 'start' });
      });
    };
    readOn({});
  }

  checkComplete(name: string): void {
    const lacking = this.#accepted.filter((label) => this.#read.get(name)?.has(label) !== true);
    if (this.#keepsAll && lacking.length > 0) this.violations.push(`${name} lacks ${lacking.join(', ')}`);
  }

  decided(value: number): void {
    this.#decision ??= value;
    if (value !== this.#decision) this.violations.push('members have decided differently');
  }

  async #readOrder(group: JoinedGroup, options: { from?: 'start' }, read: Set<string>): Promise<void> {
    const lastSeqs = new Map(options.from === undefined ? group.members.map((name) => [name, 0]) : []);
    const onGap = ({ senderName, to }: { senderName: string; to: number }): void => {
      if (this.#keepsAll) this.violations.push(`${group.name} has a gap`);
      this.reached.add('gap');
      lastSeqs.set(senderName, to);
    };
    for await (const { senderName, seq, index, digest } of group.ordered({ ...options, onGap })) {
      const label = `${senderName}#${seq}`;
      if (seq !== (lastSeqs.get(senderName) ?? seq - 1) + 1)
        this.violations.push(`${group.name} reads ${label} after #${lastSeqs.get(senderName)}`);
      if ((this.#order.get(index) ?? label + digest) !== label + digest)
        this.violations.push(`${group.name} has another message at index ${index}`);
      this.#order.set(index, label + digest);
      lastSeqs.set(senderName, seq);
      read.add(label);
    }
  }
}
