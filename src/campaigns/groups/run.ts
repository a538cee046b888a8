/** One seeded run of a group with a hostile relay, crashes and the simulator's liars, judged by the simulator's checkers. */

import { assert } from '../../base/assert.ts';
import { toHex } from '../../base/bytes.ts';
import { FRAME_KIND } from '../../base/codec/frame.ts';
import { FrameCursor } from '../../base/codec/frame-cursor.ts';
import { encodeFrame } from '../../base/codec/message-codec.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { PayloadHasher } from '../../base/crypto/digest.ts';
import { falseMarks } from '../../clusters/lab/virtual/false-marks.ts';
import { Witness } from '../../clusters/lab/virtual/witness.ts';
import { framesIn } from '../../clusters/lab/virtual-ports/links.ts';
import { planOf } from '../../group/member/definition.ts';
import type { GroupInternals } from '../../group/start.ts';
import { nativeSha256 } from '../../host/platform/sha256.ts';
import { AGREEMENT_LIARS } from '../../lab/simulator/adversary/agreement-liars.ts';
import { Judge } from '../../lab/simulator/checker/judge.ts';
import type { TraceEvent } from '../../lab/simulator/event.ts';
import { SHARDED_STRATEGIES, STRATEGIES } from '../../lab/simulator/strategies/all.ts';
import { SilentMember } from '../../lab/simulator/world/attacker.ts';
import { orderEvent } from '../../lab/simulator/world/frames.ts';
import { type GroupCode, type GroupProcess, GroupWorld } from '../../lab/virtual/group-world.ts';
import type { EpochHooks } from '../../node/running-epoch.ts';
import { CODED_BYTES_MIN, CODED_MEMBERS_MIN } from '../../protocol/member/coding.ts';
import { throttle } from './lines.ts';
import { turnHostile } from './relay.ts';

const STEPS = 40;
/** With shards, one message in this many is long. */
const LONG_STEPS = 8;
/** How long the members may take once the relay passes all packets. */
const RECOVERY_MS = 120_000;

/** What decides a run. */
export interface GroupScenario {
  readonly seed: number;
  readonly n: number;
  readonly f: number;
  /** One of `STRATEGIES`, which f members follow. Without it, all are correct. */
  readonly strategy?: string | undefined;
  /** Whether members have the option `shards`, and send long messages. Default: the seed decides, if the group is large enough. */
  readonly shards?: boolean;
  /** Whether members have narrow and uneven lines. Default: the seed decides. */
  readonly isNarrow?: boolean;
  /** What correct members run. Default: the modules for Node, which liars always run. */
  readonly code?: GroupCode | undefined;
}

/** What a run has found, and what it has reached. */
export interface GroupRun {
  readonly violations: readonly string[];
  readonly messages: number;
  readonly restarts: number;
  readonly relinks: number;
  readonly accusations: number;
  /** The virtual time from the end of the relay's hostility until everything was delivered. */
  readonly recoveryMs: number;
  /** `GroupWorld.checksums` at the end. */
  readonly checksums: Readonly<Record<string, number>>;
}

export async function runGroup(scenario: GroupScenario): Promise<GroupRun> {
  const { seed, n, f, strategy, code } = scenario;
  const world = new GroupWorld(n, seed);
  const { prng, names } = world;
  const {
    shards = n >= CODED_MEMBERS_MIN && (SHARDED_STRATEGIES.includes(strategy ?? '') || prng.chance(1, 2)),
    isNarrow = prng.chance(1, 2),
  } = scenario;
  const common = { f, payloadBytes: shards ? CODED_BYTES_MIN : 4_096, packetBytes: prng.pick([512, 16_384]) };
  const { cluster } = planOf('runGroup', {
    ...common,
    name: 'virtual',
    members: world.members,
    key: at(world.keys, 0),
  });
  const { committee, limits, epoch } = cluster;
  const first = prng.below(n);
  const faulty = committee.ids.filter((id) => strategy !== undefined && (id + first) % n < f);
  const correct = committee.ids.filter((id) => !faulty.includes(id));
  const hasher = new PayloadHasher(nativeSha256, cluster.digest);
  // Marks are instances without messages.
  const judge = new Judge({
    n,
    f,
    faulty: new Set(faulty),
    window: limits.window,
    bytesMax: Number.POSITIVE_INFINITY,
    mayEnd: true,
  });
  const violations: string[] = [];
  const counts = { restarts: 0, relinks: 0, accusations: 0 };
  const tell = (event: TraceEvent): void => judge.see(event);
  const witness = new Witness(committee, hasher, tell);
  const cursor = new FrameCursor({ committee, limits, epoch });
  const running: GroupProcess[] = [];
  let isHealed = false;
  const attacker = STRATEGIES[strategy ?? '']?.make({
    ...{ committee, limits, form: cluster.form, hasher, faulty, correct, prng },
    healed: () => isHealed,
    sign: () => undefined,
    send: (from, to, message) => void running[from]?.parts.links.send(to, encodeFrame(epoch, message)),
  });

  /** Shows the checkers and the attacker what a correct member sends. */
  const watched =
    (self: NodeId): NonNullable<GroupInternals['links']> =>
    (open, events) => {
      const links = open(events);
      const send = links.send.bind(links);
      links.send = (to, frames) => {
        for (const { kind, body } of framesIn(frames)) {
          if (kind !== FRAME_KIND.messages || cursor.open(body) !== undefined) continue;
          while (cursor.next()) {
            witness.hear(self, cursor, world.nowMs);
            const message = cursor.message();
            if (message !== undefined) attacker?.observe?.(self, to, message);
          }
        }
        return send(to, frames);
      };
      return links;
    };

  /** By member and sender: the next instance whose delivery is to be reported. */
  const next = names.map(() => names.map(() => 1));
  /** Reads deliveries from the log, where a crash cannot hide any. */
  function tellDeliveries(node: NodeId, sender: NodeId, until = Number.POSITIVE_INFINITY): void {
    const row = at(next, node);
    for (let instance = at(row, sender); instance <= until; instance += 1) {
      const entry = running[node]?.parts.node.store.entry(sender, instance);
      if (entry === undefined) return;
      const { firstSeq, count } = entry;
      tell({
        e: 'deliver',
        t: world.nowMs,
        node,
        sender,
        instance,
        digest: toHex(entry.digest),
        firstSeq,
        count,
      });
      row[sender] = instance + 1;
    }
  }

  const hooksOf = (node: NodeId): EpochHooks =>
    faulty.includes(node)
      ? {
          participant: (honest) => attacker?.participant?.(honest) ?? new SilentMember(honest),
          marking: (honest) => falseMarks(honest, prng),
          agreeing: (honest) => prng.pick(Object.values(AGREEMENT_LIARS)).make(honest),
        }
      : {
          onCut: (after, cut) => tell(orderEvent(world.nowMs, node, after, cut)),
          observer: {
            delivered: ({ sender, instance }) => tellDeliveries(node, sender, instance),
            fault: ({ accused, code }) => {
              counts.accusations += 1;
              tell({ e: 'fault', t: world.nowMs, node, accused, code });
            },
          },
        };

  async function start(node: NodeId): Promise<void> {
    const isCorrect = correct.includes(node);
    const life = await world.start(node, {
      ...common,
      // One member in ten lacks the option, until its next start.
      shards: shards && prng.chance(9, 10),
      hooks: () => hooksOf(node),
      ...(isCorrect && { links: watched(node), code }),
    });
    running[node] = life;
    if (!isCorrect) return;
    for (const sender of committee.ids) tellDeliveries(node, sender);
    life.group.addEventListener('peer:disconnect', () => {
      counts.relinks += 1;
    });
    life.parts.node.addEventListener('peer:refused', ({ detail: { peer, reason, byPeer } }) => {
      if (peer !== undefined && correct.includes(peer) && !byPeer)
        violations.push(`p${node} refuses p${peer}: ${reason}`);
    });
    void life.group.closed.then(({ error }) => violations.push(`p${node} has stopped: ${error?.message}`));
  }

  /** The texts whose calls have resolved, each with its recipient if it is private. */
  const accepted = new Map<string, string | undefined>();
  function send(node: NodeId, step: number): void {
    const { group } = at(running, node);
    const length =
      shards && step % LONG_STEPS === LONG_STEPS - 1 ? CODED_BYTES_MIN : prng.pick([0, 0, 3_000]);
    const text = `${step} of p${node} `.padEnd(length, '.');
    const to = prng.chance(1, 4) ? prng.pick(names) : undefined;
    const sent = to === undefined ? group.broadcast(text) : group.sendPrivate(to, text);
    sent.then(
      () => correct.includes(node) && accepted.set(text, to),
      (error: unknown) => correct.includes(node) && violations.push(`p${node} cannot send: ${error}`),
    );
  }

  const result = (recoveryMs: number): GroupRun => ({
    ...{ violations, messages: accepted.size, ...counts, recoveryMs },
    checksums: world.checksums(),
  });

  const heal = turnHostile(world);
  if (isNarrow) narrowLines(world);
  for (const node of committee.ids) await start(node);
  for (let step = 0; step < STEPS; step += 1) {
    send(prng.pick(committee.ids), step);
    attacker?.act?.();
    // Some crashes must hit a turn that is being written.
    let events = prng.chance(1, 2) ? prng.below(30) : Number.POSITIVE_INFINITY;
    await world.until(() => --events < 0, prng.pick([5, 100, 1_500]));
    if (!prng.chance(1, 10)) continue;
    const node = prng.pick(correct);
    at(running, node).kill();
    tell({ e: 'crash', t: world.nowMs, node, point: 'torn' });
    await world.pass(prng.below(2_000));
    try {
      await start(node);
    } catch (error) {
      violations.push(`p${node} cannot restart: ${error}`);
      return result(0);
    }
    counts.restarts += 1;
  }
  heal();
  isHealed = true;
  const healedMs = world.nowMs;
  tell({ e: 'heal', t: healedMs });

  const readers = correct.map((node) => read(at(running, node)));
  const decisions: string[] = [];
  for (const node of committee.ids) {
    const decided = at(running, node).group.agree('end', `value ${node % 2}`);
    decided.then(
      ({ value }) => correct.includes(node) && decisions.push(toHex(value)),
      () => undefined,
    );
  }
  const lacking = (): string[] =>
    readers.flatMap(({ name, ordered, secrets }) =>
      [...accepted].flatMap(([text, to]) =>
        (to === undefined ? ordered.includes(text) : to !== name || secrets.includes(text))
          ? []
          : `${name} lacks "${text.slice(0, 12)}"`,
      ),
    );
  const isDone = (): boolean =>
    decisions.length === correct.length && !judge.lacking && lacking().length === 0;
  while (world.nowMs < healedMs + RECOVERY_MS && !isDone()) await world.pass(100);
  tell({ e: 'end', t: world.nowMs, quiescent: true });

  violations.push(...lacking());
  if (decisions.length < correct.length || new Set(decisions).size > 1)
    violations.push(`the decisions are [${decisions}]`);
  for (const { name, ordered, secrets } of readers) {
    if (readers.some((other) => ordered.some((text, index) => text !== (other.ordered[index] ?? text))))
      violations.push(`${name} has another order`);
    if (secrets.some((text) => accepted.has(text) && accepted.get(text) !== name))
      violations.push(`${name} has read a secret`);
  }
  for (const { property, finding, note } of judge.verdicts())
    if (finding === 'violated') violations.push(`${property}: ${note}`);
  for (const life of running) life.kill();
  return result(world.nowMs - healedMs);
}

/** Draws a line for each member. Larger groups get wider ones, because the votes of a round grow with n². */
function narrowLines(world: GroupWorld): void {
  const { prng, names } = world;
  const kbits = (): number => 8 * names.length ** 2 * prng.pick([1, 4, 100]);
  const lines = names.map(() => ({ upKbits: kbits(), downKbits: 2 * kbits() }));
  throttle(world, {
    lineOf: (name) => at(lines, names.indexOf(name)),
    queueBytes: prng.pick([2 ** 16, 2 ** 22]),
  });
}

/** Collects the texts that a member's program gets, from the first on. */
function read({ name, group }: GroupProcess): { name: string; ordered: string[]; secrets: string[] } {
  const collect = (reader: AsyncIterable<{ text(): string }>): string[] => {
    const texts: string[] = [];
    // `closed` reports a failure.
    void (async () => {
      for await (const message of reader) texts.push(message.text());
    })().catch(() => undefined);
    return texts;
  };
  return { name, ordered: collect(group.ordered()), secrets: collect(group.privateMessages()) };
}

function at<Item>(items: readonly Item[], index: number): Item {
  const item = items[index];
  assert(item !== undefined, 'there must be such a member');
  return item;
}
