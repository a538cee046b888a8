/**
 * One seeded run of services in a group with `keepMs`, over ten times that time: with kills, deployments, absences, wrong clocks and
 * liars. Each correct service must process each report once, and the log and what a member holds in memory must level off.
 */

import { at } from '../../base/assert.ts';
import { faultyMax } from '../../base/committee/quorum.ts';
import type { Prng } from '../../base/prng.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { falseMarks, markingBy } from '../../clusters/lab/virtual/false-marks.ts';
import type { GroupPlan } from '../../group/member/definition.ts';
import type { GroupParts } from '../../group/parts.ts';
import { type GroupProcess, GroupWorld } from '../../lab/virtual/group-world.ts';
import { voteBytes } from '../../node/engine/backlog/vote-bytes.ts';
import { HOARDERS, type Hoarder } from './hoarders.ts';

const KEEP_MS = 20_000;
const PERIODS = 10;
const REPORT_MS = 1_000;
const LIE_MS = 100;
const PAYLOAD_BYTES = 4_096;
const RETENTION_BYTES = 65_536;
const YEAR_MS = 365 * 86_400_000;
/** The last periods may exceed the earlier ones by this factor. Steady growth would give about 1.7. */
const GROWTH_MAX = 1.4;

const { begin: flood } = HOARDERS['long-messages'];

/** What f members do. All but those that invent their instances flood too. */
export const SERVICE_LIARS = {
  flooding: () => HOARDERS['long-messages'],
  'forged-marks': (prng) => ({ hooks: { marking: (honest) => falseMarks(honest, prng) }, begin: flood }),
  'blocked-stream': () => ({
    hooks: {
      marking: (honest) =>
        markingBy(honest, (mark) =>
          honest.mark({ ...mark, round: mark.round + 7, seen: mark.seen.map(() => 1e9) }),
        ),
    },
    begin: flood,
  }),
  'empty-rounds': () => HOARDERS['empty-rounds'],
  'invalid-batches': () => HOARDERS['invalid-batches'],
} satisfies Record<string, (prng: Prng) => Hoarder>;

/** What decides a run. The seed draws what is not given. */
export interface ServicesScenario {
  readonly seed: number;
  readonly n: number;
  readonly liar?: keyof typeof SERVICE_LIARS;
  readonly ordered?: boolean;
  /** Changes the limits of correct members, to see that the run notices. */
  readonly spoil?: (plan: GroupPlan) => GroupPlan;
}

/** What a run has drawn and found. */
export interface ServicesRun extends Required<Omit<ServicesScenario, 'spoil'>> {
  readonly violations: readonly string[];
  readonly reports: number;
  /** By the name of a size, its peak in each period at the member that is never restarted. */
  readonly peaks: Readonly<Record<string, readonly number[]>>;
}

/** A service, with what its database has. */
interface Service {
  readonly id: number;
  process: GroupProcess | undefined;
  sent: number;
  cursor: string | undefined;
  /** By sender, the beginning of each processed message. */
  readonly processed: string[][];
}

export async function runServices(given: ServicesScenario): Promise<ServicesRun> {
  const { seed, n, spoil = (plan) => plan } = given;
  const world = new GroupWorld(n, seed);
  const { prng } = world;
  const liarNames = Object.keys(SERVICE_LIARS) as (keyof typeof SERVICE_LIARS)[];
  const { liar = prng.pick(liarNames), ordered = !liar.startsWith('flood') || prng.chance(1, 2) } = given;
  const options = { payloadBytes: PAYLOAD_BYTES, ordered };
  const violations: string[] = [];
  const sleep = (ms: number): Promise<void> => new Promise((resolve) => world.after(ms, resolve));
  world.relay = ({ to, packet }) => world.deliver(to, packet, 20);
  const services = Array.from(
    { length: n - faultyMax(n) },
    (_, id): Service => ({
      id,
      process: undefined,
      sent: 0,
      cursor: undefined,
      processed: world.names.map(() => []),
    }),
  );
  let isOver = false;

  async function start(service: Service, clockOffsetMs: number): Promise<void> {
    const process = await world.start(service.id, {
      ...options,
      clockOffsetMs,
      shrink: (plan) => spoil(shrunk(plan, true)),
    });
    const { group } = process;
    const isRunning = (): boolean => service.process === process;
    service.process = process;
    async function read(): Promise<void> {
      for await (const { sender, text, cursor } of group.deliveries(
        service.cursor === undefined ? {} : { from: service.cursor },
      )) {
        if (!isRunning()) return;
        at(service.processed, sender).push(text().slice(0, 16));
        service.cursor = cursor;
      }
    }
    async function publish(): Promise<void> {
      while (isRunning() && !isOver) {
        const report = `report ${service.sent + 1}`;
        const isSent = await group
          .broadcast(report, { idempotencyKey: report })
          .then(() => true, falseIfFull);
        // A kill in this time makes the service repeat the report.
        await sleep(REPORT_MS / 2);
        if (isSent && isRunning()) service.sent += 1;
        await sleep(REPORT_MS / 2);
      }
    }
    for (const loop of [read(), publish()])
      loop.catch((error: unknown) => isRunning() && violations.push(`${group.name} stops: ${error}`));
  }

  /** Kills or deploys a service, perhaps several times in a row. It is away for at most half of `keepMs`. */
  async function disturb(service: Service): Promise<void> {
    const times = prng.pick([1, 1, 3]);
    for (let left = times; left > 0; left -= 1) {
      const { process } = service;
      service.process = undefined;
      if (process !== undefined && prng.chance(1, 3))
        await world.wait(process.group.close({ timeoutMs: 500 }));
      else process?.kill();
      await world.pass(prng.below(Math.floor(KEEP_MS / 2 / times ** 2)));
      await start(service, prng.pick([0, YEAR_MS, -YEAR_MS]));
      await world.pass(prng.below(1_000));
    }
  }

  for (const service of services) await start(service, 0);
  for (let id = services.length; id < n; id += 1) {
    const { hooks, begin }: Hoarder = SERVICE_LIARS[liar](prng);
    const { parts } = await world.start(id, {
      ...options,
      disk: 'memory',
      hooks: () => hooks,
      shrink: (plan) => shrunk(plan, false),
    });
    const lie = begin(parts, prng);
    void (async () => {
      for (; !isOver && parts.node.state !== 'closed'; await sleep(LIE_MS)) lie();
    })();
  }

  const peaks: Record<string, number[]> = {};
  const startMs = world.nowMs;
  const periodNow = (): number => Math.floor((world.nowMs - startMs) / KEEP_MS);
  void (async () => {
    for (; periodNow() < PERIODS; await sleep(REPORT_MS))
      for (const [name, size] of Object.entries(sizesOf((at(services, 0).process as GroupProcess).parts))) {
        peaks[name] ??= [];
        peaks[name][periodNow()] = Math.max(peaks[name][periodNow()] ?? 0, size);
      }
  })();
  while (periodNow() < PERIODS && violations.length === 0) {
    await disturb(prng.pick(services.slice(1)));
    await world.pass(KEEP_MS / 2 + prng.below(KEEP_MS));
  }
  isOver = true;
  for (let waits = 0; waits === 0 || (waits < 30 && differences(services).length > 0); waits += 1)
    await world.pass(2_000);
  if (violations.length === 0) violations.push(...differences(services), ...growths(peaks));
  if (at(services, 0).process?.parts.node.store.firstNumber === 1)
    violations.push('the log has dropped nothing');
  return {
    seed,
    n,
    liar,
    ordered,
    violations,
    peaks,
    reports: services.reduce((sum, { sent }) => sum + sent, 0),
  };
}

function falseIfFull(error: unknown): false {
  if (error instanceof QuorumcastError && error.code === 'ERR_BACKLOG_FULL') return false;
  throw error;
}

/** The quota is that of the guide: twice what the reports cost. */
function shrunk(plan: GroupPlan, isCorrect: boolean): GroupPlan {
  const { cluster } = plan;
  const quotaBytes = 2 * (KEEP_MS / REPORT_MS) * (voteBytes(cluster) + 200);
  return {
    ...plan,
    cluster: { ...cluster, limits: { ...cluster.limits, window: 16, bytesPerSender: 4 * PAYLOAD_BYTES } },
    ...(isCorrect && { retentionBytes: RETENTION_BYTES, keeping: { keepMs: KEEP_MS, quotaBytes } }),
  };
}

/** The log, and the numbers of entries on which a member's memory depends. */
function sizesOf({ node: { store, member, readers }, plan }: GroupParts): Record<string, number> {
  const { ids } = plan.cluster.committee;
  const order = readers.order?.store;
  return {
    'bytes of log': store.bytesOnDisk,
    'indexed instances': ids.reduce((sum, id) => sum + member.held(id).base - store.firstInstance(id), 0),
    'indexes of the order': order === undefined ? 0 : order.deliveredCount - order.firstNumber,
    'idempotency keys': store.keys?.().size ?? 0,
  };
}

function growths(peaks: ServicesRun['peaks']): string[] {
  return Object.entries(peaks).flatMap(([name, sizes]) => {
    const [earlier, last] = [Math.max(...sizes.slice(0, 6)), Math.max(...sizes.slice(6))];
    return last > GROWTH_MAX * earlier ? `the ${name} grow: ${sizes.join(', ')}` : [];
  });
}

/** Each service must have the reports of each correct one, once and in order, and the same as the first from each liar. */
function differences(services: readonly Service[]): string[] {
  return services.flatMap(({ id, processed }) =>
    processed.flatMap((texts, sender) => {
      const { sent } = services[sender] ?? {};
      const first = at(at(services, 0).processed, sender);
      const expected =
        sent === undefined
          ? first
          : Array.from({ length: Math.max(sent, first.length) }, (_, number) => `report ${number + 1}`);
      const isSame =
        texts.length === expected.length && texts.every((text, number) => text === expected[number]);
      return isSame
        ? []
        : `service ${id} has ${texts.length} messages of ${sender}, and not its ${expected.length} in order`;
    }),
  );
}
