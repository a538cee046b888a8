import { createHash } from 'node:crypto';
import type { InstanceMessage } from '../../src/base/codec/message.ts';
import type { NodeId } from '../../src/base/committee/committee.ts';
import { asDigest } from '../../src/base/crypto/digest.ts';
import { Prng } from '../../src/base/prng.ts';
import type { Bracha } from '../../src/protocol/broadcast/bracha.ts';
import type { Recording } from './checker.ts';
import type { Code, UnanimousMembers } from './code.ts';

/** What a correct sender broadcasts, and the other payload that liars offer. */
const [SENT, OTHER] = [Uint8Array.of(1), Uint8Array.of(0)];
const digestOf = (payload: Uint8Array) => asDigest(createHash('sha256').update(payload).digest());
const [SENT_DIGEST, OTHER_DIGEST] = [digestOf(SENT), digestOf(OTHER)];

interface Packet {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: InstanceMessage;
}

/**
 * Runs one instance of `Bracha` among 4 to 10 members until no message is left. Messages arrive in any order, links break, and
 * members restart. Liars send any message to any member, also repeatedly, and answer requests with the wrong payload or not at all.
 * With `unanimous`, those are the members.
 */
export function recordBroadcast(
  { Committee, Bracha, rulesOf }: Code,
  seed: number,
  unanimous?: UnanimousMembers,
): Recording {
  const prng = new Prng(seed);
  const n = unanimous?.committee.n ?? 4 + prng.below(7);
  const committee = unanimous?.committee ?? new Committee(n, Math.floor((n - 1) / 3));
  const { f, ids } = committee;
  const faulty = unanimous?.faulty ?? ids.slice(0, f);
  const correct = ids.filter((id) => !faulty.includes(id));
  const sender = prng.pick([...faulty.slice(0, 1), correct[0]]);
  const early = unanimous !== undefined || prng.chance(2, 3);
  // Liars achieve something in a unanimous group only if all of them vote alike.
  const plan = unanimous !== undefined && prng.chance(3, 4) ? new Map<string, boolean>() : undefined;
  const rules = rulesOf(committee, early ? 'early' : 'classic');
  const start = (self: NodeId) =>
    new Bracha({ committee, self, sender, rules, digestOf, valid: () => true, payloadBytesMax: 1 });
  const members = new Map(correct.map((id) => [id, start(id)]));
  const logs = ids.map((): InstanceMessage[] => []);
  const delivered = new Set<NodeId>();
  const steps: object[] = [];
  let network: Packet[] = [];

  function carryOut(p: NodeId, effects: ReturnType<Bracha['handle']>): void {
    for (const effect of effects) {
      if (effect.kind === 'keep') logs[p].push({ kind: 'payload', payload: effect.payload });
      else if (effect.kind === 'send') network.push({ from: p, to: effect.to, message: effect.message });
      else if (effect.kind === 'broadcast') {
        const { message } = effect;
        logs[p].push(message);
        for (const to of ids) network.push({ from: p, to, message });
        if (message.kind === 'echo' || message.kind === 'ready')
          steps.push({ [message.kind]: { p, d: Buffer.compare(message.digest, SENT_DIGEST) === 0 } });
      } else if (effect.kind === 'output') {
        const { payload, digest } = effect.output;
        steps.push({ deliver: { p, d: payload[0] === SENT[0] } });
        delivered.add(p);
        for (const to of correct)
          if (prng.chance(1, 3)) network.push({ from: p, to, message: { kind: 'done', digest } });
      }
    }
  }

  /** What was under way between two members is lost. Each repeats what the other may need. */
  function reconnect(a: NodeId, b: NodeId): void {
    network = network.filter(({ from, to }) => !(from === a && to === b) && !(from === b && to === a));
    for (const [from, to] of [
      [a, b],
      [b, a],
    ]) {
      members.get(from)?.linkReset(to);
      for (const message of members.get(from)?.owedTo(to) ?? []) network.push({ from, to, message });
    }
  }

  function restart(p: NodeId): void {
    if (delivered.has(p)) return;
    const member = start(p);
    members.set(p, member);
    const due = member.restore(logs[p]);
    for (const peer of correct) if (peer !== p) reconnect(p, peer);
    carryOut(p, due);
  }

  function lie(from: NodeId, to: NodeId, kind: 'initial' | 'echo' | 'ready' | 'done'): void {
    const isTrue = plan?.get(`${kind} ${to}`) ?? prng.chance(3, 4);
    plan?.set(`${kind} ${to}`, isTrue);
    const [payload, digest] = isTrue ? [SENT, SENT_DIGEST] : [OTHER, OTHER_DIGEST];
    const message = kind === 'initial' ? { kind, payload } : { kind, digest };
    for (let copies = plan === undefined ? prng.pick([0, 1, 1, 1, 3]) : 1; copies > 0; copies -= 1)
      network.push({ from, to, message });
  }

  carryOut(sender, members.get(sender)?.propose(SENT) ?? []);
  const isSilent = correct.includes(sender) && prng.chance(1, 4);
  for (const from of isSilent ? [] : faulty)
    for (const to of correct)
      for (const kind of ['initial', 'initial', 'echo', 'ready', 'done'] as const) lie(from, to, kind);

  let failures = prng.pick([0, 2, 6]);
  // Each tick lets a member that lacks the payload ask one more peer.
  for (let tick = 0; tick <= n; tick += 1) {
    for (const [p, member] of members) carryOut(p, member.retry());
    while (network.length > 0) {
      const [{ from, to, message }] = network.splice(prng.below(network.length), 1);
      const member = members.get(to);
      if (member !== undefined) carryOut(to, member.handle(from, message));
      else if (message.kind === 'pull' && prng.chance(1, 2))
        network.push({ from: to, to: from, message: { kind: 'payload', payload: prng.pick([SENT, OTHER]) } });
      if (failures === 0 || tick > 0 || !prng.chance(1, n * n)) continue;
      failures -= 1;
      const [a, b] = [prng.pick(correct), prng.pick(correct)];
      if (a === b || prng.chance(1, 2)) restart(a);
      else reconnect(a, b);
    }
  }
  const recorded = { n, f, faulty, unanimous: unanimous !== undefined };
  return { label: `seed ${seed}`, run: { broadcast: { committee: recorded, early, sender, steps } } };
}
