import { toHex } from '../../src/base/bytes.ts';
import { FRAME_KIND } from '../../src/base/codec/frame.ts';
import { FrameCursor } from '../../src/base/codec/frame-cursor.ts';
import { encodeFrame } from '../../src/base/codec/message-codec.ts';
import { PayloadHasher } from '../../src/base/crypto/digest.ts';
import { falseMarks } from '../../src/clusters/lab/virtual/false-marks.ts';
import { framesIn } from '../../src/clusters/lab/virtual-ports/links.ts';
import { planOf } from '../../src/group/member/definition.ts';
import { nativeSha256 } from '../../src/host/platform/sha256.ts';
import { STRATEGIES } from '../../src/lab/simulator/strategies/all.ts';
import { SilentMember } from '../../src/lab/simulator/world/attacker.ts';
import { GroupWorld, NODE_CODE } from '../../src/lab/virtual/group-world.ts';
import type { Recording } from './checker.ts';
import type { Code, UnanimousMembers } from './code.ts';
import { OrderRecorder } from './record-order.ts';

const MOVES = 8;
const OPTIONS = { unanimous: true, payloadBytes: 1_024 };

/** Collects the votes and deliveries that correct members write into their logs, whichever part of the engine has caused them. */
class LogRecorder {
  readonly #instances = new Map<string, { sender: number; records: object[] }>();

  /** The code of the member `p`, with a log that reports here. */
  codeOf(p: number): typeof NODE_CODE {
    const logStorage = (options) => {
      const storage = NODE_CODE.logStorage(options);
      const openLog = async (cluster, given) => {
        const log = await storage.openLog(cluster, given);
        const append = log.append.bind(log);
        log.append = (record) => {
          if (record.kind === 'said' || record.kind === 'delivered') this.#note(p, record);
          return append(record);
        };
        return log;
      };
      return { ...storage, openLog };
    };
    return { ...NODE_CODE, logStorage };
  }

  /** One run for each instance. Its digest `true` is what a correct sender has proposed, or the first one logged of a liar. */
  recordings(label: string, committee: { faulty: readonly number[] }): Recording[] {
    return Array.from(this.#instances, ([name, { sender, records }]) => {
      const sent = records.find(({ step }) => step === 'initial' || committee.faulty.includes(sender));
      const steps = records
        .filter(({ step }) => step !== 'initial')
        .map(({ step, p, digest }) => ({ [step]: { p, d: digest === sent?.digest } }));
      return { label: `${label}, ${name}`, run: { broadcast: { committee, early: true, sender, steps } } };
    });
  }

  #note(p: number, { sender, instance, digest, statement: step = 'deliver' }): void {
    const name = `instance ${instance} of p${sender}`;
    if (!this.#instances.has(name)) this.#instances.set(name, { sender, records: [] });
    this.#instances.get(name).records.push({ step, p, digest: toHex(digest) });
  }
}

/**
 * Runs whole members of a unanimous group, with lost packets and crashes. The liars falsify their marks, and follow `strategy` of the
 * simulator. Without one they vote correctly, so that the order gets further.
 */
export async function recordGroup(code: Code, seed: number, members: UnanimousMembers, strategy?: string) {
  const { committee, faulty } = members;
  const { n, ids } = committee;
  const correct = ids.filter((id) => !faulty.includes(id));
  const world = new GroupWorld(n, seed);
  const { prng } = world;
  const { cluster } = planOf('test', {
    ...OPTIONS,
    name: 'virtual',
    members: world.members,
    key: world.keys[0],
  });
  const [logs, orders] = [new LogRecorder(), new OrderRecorder(code)];
  const running = [];
  let isHealed = false;
  const { limits, epoch, form, digest } = cluster;
  const attacker = STRATEGIES[strategy]?.make({
    ...{ committee, limits, form, faulty, correct, prng, hasher: new PayloadHasher(nativeSha256, digest) },
    healed: () => isHealed,
    sign: () => undefined,
    send: (from, to, message) => running[from]?.parts.links.send(to, encodeFrame(epoch, message)),
  }) ?? { participant: (honest) => honest };

  const liar = {
    hooks: () => ({
      participant: (honest) => attacker.participant?.(honest) ?? new SilentMember(honest),
      marking: (honest) => falseMarks(honest, prng),
    }),
  };
  const recorded = (id: number) => ({
    code: logs.codeOf(id),
    hooks: () => ({ makeOrder: orders.make }),
    links: (open, events) =>
      tapped(open(events), cluster, (to, message) => attacker.observe?.(id, to, message)),
    shrink(plan) {
      Object.assign(plan.cluster.committee.thresholds, members.weakened);
      return plan;
    },
  });
  async function start(id: number): Promise<void> {
    running[id] = await world.start(id, { ...OPTIONS, ...(faulty.includes(id) ? liar : recorded(id)) });
  }

  for (const id of ids) await start(id);
  await world.pass(500);
  world.relay = ({ to, packet }) => {
    if (isHealed || prng.chance(19, 20)) world.deliver(to, packet, 1 + prng.below(20));
  };
  for (let move = 1; move <= MOVES; move += 1) {
    running[move % n].group.broadcast(`move ${move}`).catch(() => undefined);
    for (let acts = 0; acts < 10; acts += 1) {
      attacker.act?.();
      await world.pass(prng.below(move % 3 === 0 ? 8 : 60));
    }
    if (move % 3 !== 0) continue;
    // Disks are idle whenever time has passed, so this crash loses nothing that was recorded.
    const victim = prng.pick(correct);
    running[victim].kill();
    await start(victim);
  }
  isHealed = true;
  await world.pass(10_000);

  const label = `seed ${seed}, ${faulty.length} of ${n} lie (${strategy ?? 'false marks'})`;
  return {
    broadcasts: logs.recordings(label, { n, f: 0, faulty, unanimous: true }),
    order: orders.recording(label, faulty),
  };
}

/** Reports each message that a member sends over these links. */
function tapped(links, cluster, onMessage) {
  const cursor = new FrameCursor(cluster);
  const send = links.send.bind(links);
  links.send = (to, frames) => {
    for (const { kind, body } of framesIn(frames))
      if (kind === FRAME_KIND.messages && cursor.open(body) === undefined)
        while (cursor.next()) onMessage(to, cursor.message());
    return send(to, frames);
  };
  return links;
}
