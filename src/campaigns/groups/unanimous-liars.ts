/**
 * Up to n−1 liars that act together in a unanimous group. Most lies stop such a group, so they play correctly until `begin`, and
 * only then follow their plot.
 */

import { at } from '../../base/assert.ts';
import { encodeBatch } from '../../base/codec/batch.ts';
import { encodeEnd } from '../../base/codec/end.ts';
import type { EncodedMark } from '../../base/codec/mark.ts';
import type { CodedMessage, MemberMessage } from '../../base/codec/message.ts';
import { encodeFrame } from '../../base/codec/message-codec.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import { PayloadHasher } from '../../base/crypto/digest.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import { falseMarks, markingBy } from '../../clusters/lab/virtual/false-marks.ts';
import type { GroupPlan } from '../../group/member/definition.ts';
import { nativeSha256 } from '../../host/platform/sha256.ts';
import type { GroupProcess, GroupWorld, ProcessOptions } from '../../lab/virtual/group-world.ts';
import type { OrdererOptions } from '../../node/engine/ordering/orderer.ts';
import type { Turn } from './ask-judge.ts';
import { AskLiar } from './ask-liar.ts';

/** `scripts/lab/README.md` says what each does. */
export const PLOTS = ['forge', 'split', 'withhold', 'steer', 'false-marks', 'asks', 'end'] as const;
export type Plot = (typeof PLOTS)[number];

const FORGERIES = 30;
const FORGERY_MS = 100;

export class UnanimousLiars {
  hasBegun = false;
  readonly #world: GroupWorld;
  readonly #plot: Plot;
  readonly #liars: readonly NodeId[];
  readonly #correct: readonly NodeId[];
  /** The present process of each member. Of a correct one the liars read only its progress, which it tells them anyway. */
  readonly #processes: readonly GroupProcess[];

  constructor(
    world: GroupWorld,
    plot: Plot,
    { liars, correct }: Record<'liars' | 'correct', readonly NodeId[]>,
    processes: readonly GroupProcess[],
  ) {
    this.#world = world;
    this.#plot = plot;
    this.#liars = liars;
    this.#correct = correct;
    this.#processes = processes;
  }

  /** A liar is not stopped by its own lies. It also sends its points and keys directly, where no reload finds them again. */
  get options(): ProcessOptions {
    return {
      disk: 'memory',
      hooks: () => ({ participant: (own) => own, marking: (member) => this.#marking(member) }),
      shrink: (plan) => {
        Object.assign(thresholdsOf(plan.cluster.committee), { hasEarlyResults: true });
        return plan;
      },
    };
  }

  /** `turns` are those that no member has begun. */
  begin(turns: readonly Turn[]): void {
    const world = this.#world;
    const { prng } = world;
    this.hasBegun = true;
    if (this.#plot === 'forge')
      for (let count = 0; count < FORGERIES; count += 1) world.after(count * FORGERY_MS, () => this.#forge());
    if (this.#plot === 'split') this.#propose((to) => batchOf(`side ${this.#correct.indexOf(to) % 2}`));
    if (this.#plot === 'end') this.#propose(() => encodeEnd(new Uint8Array(32)));
    if (this.#plot === 'withhold') this.#withhold(prng.pick(this.#correct));
    if (this.#plot === 'asks')
      for (const liar of this.#liars) void new AskLiar(world, at(this.#processes, liar).parts).play(turns);
  }

  get #cluster(): GroupPlan['cluster'] {
    return at(this.#processes, 0).parts.plan.cluster;
  }

  #marking(member: OrdererOptions['member']): OrdererOptions['member'] {
    const lying = this.#plot === 'false-marks' ? falseMarks(member, this.#world.prng) : member;
    return markingBy(member, (mark) => {
      if (this.hasBegun) lying.mark(this.#plot === 'steer' ? this.#steered(mark) : mark);
      else member.mark(mark);
    });
  }

  /** These lies block no stream, so the game goes on, with rounds that fail or are decided late. */
  #steered(mark: EncodedMark): EncodedMark {
    const { prng } = this.#world;
    const moved = (step: number): number[] =>
      mark.seen.map((instance) => Math.max(0, instance + (prng.chance(1, mark.seen.length) ? step : 0)));
    return { ...mark, ...prng.pick([{ seen: moved(-1) }, { expected: moved(1) }, { ordered: 999 }]) };
  }

  /** All liars tell a correct member of a message that a correct one has not sent, or that they have dropped that stream. */
  #forge(): void {
    const { prng } = this.#world;
    const [to, sender] = [prng.pick(this.#correct), prng.pick(this.#correct)];
    const instance = this.#baseAt(to, sender);
    const payload = batchOf('I resign');
    // A false ECHO would stop the stream.
    this.#vote(
      to,
      sender,
      instance,
      payload,
      prng.chance(1, FORGERIES) ? ['echo', 'done'] : ['ready', 'done'],
    );
    this.#allSend(to, { kind: 'instance', sender, instance, body: { kind: 'payload', payload } });
    if (!prng.chance(1, FORGERIES)) return;
    const far = instance + 500;
    this.#allSend(to, { kind: 'status', bases: this.#processes.map(() => far), resync: false });
    for (const body of [{ kind: 'horizon' }, { kind: 'count', messages: far }] as const)
      this.#allSend(to, { kind: 'history', sender, instance: far, body });
  }

  /** One liar gives each correct member a payload for an instance that it has not begun, and all liars vote for that. */
  #propose(payloadFor: (to: NodeId) => Uint8Array): void {
    const sender = this.#world.prng.pick(this.#liars);
    const { base, open } = at(this.#processes, sender).parts.node.member.held(sender);
    for (const to of this.#correct) {
      const body: CodedMessage = { kind: 'initial', payload: payloadFor(to) };
      this.#send(sender, to, { kind: 'instance', sender, instance: base + open, body });
      this.#vote(to, sender, base + open, body.payload, ['echo', 'ready', 'done']);
    }
  }

  #withhold(victim: NodeId): void {
    const { links } = at(this.#processes, this.#world.prng.pick(this.#liars)).parts;
    const send = links.send.bind(links);
    links.send = (to, frames) => to === victim || send(to, frames);
  }

  #baseAt(member: NodeId, sender: NodeId): number {
    return at(this.#processes, member).parts.node.member.held(sender).base;
  }

  #vote(
    to: NodeId,
    sender: NodeId,
    instance: number,
    payload: Uint8Array,
    kinds: readonly ('echo' | 'ready' | 'done')[],
  ): void {
    const digest = new PayloadHasher(nativeSha256, this.#cluster.digest).digest(sender, instance, payload);
    for (const kind of kinds)
      this.#allSend(to, { kind: 'instance', sender, instance, body: { kind, digest } });
  }

  #allSend(to: NodeId, message: MemberMessage): void {
    for (const liar of this.#liars) this.#send(liar, to, message);
  }

  #send(from: NodeId, to: NodeId, message: MemberMessage): void {
    at(this.#processes, from).parts.links.send(to, encodeFrame(this.#cluster.epoch, message));
  }
}

function batchOf(text: string): Uint8Array {
  return encodeBatch([encodeUtf8(text)]);
}
