/**
 * What the schedulers for both kinds of coin share: they attack one binary agreement, which is the whole agreement on a bit, or
 * the one on the proposal of member 0 inside an agreement on bytes.
 *
 * A scheduler speaks for the liars there, reads every message, and chooses the order in which messages arrive, also within a
 * link. It learns a coin only from messages that have been sent. It neither forges nor drops a message of a correct member.
 */

import { concatBytes } from '../../base/bytes.ts';
import type { TopicMessage } from '../../base/codec/agreement-frame.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { type Scene, TOPIC } from './scene.ts';

/** In an agreement on bytes: the head of a message of the attacked agreement, and the kinds around it. */
const INNER_HEAD = Uint8Array.of(6, 0, 0);
const [LAST_BROADCAST_KIND, INNER, DECIDED] = [5, 6, 7];

/** A vote in the attacked agreement, on its way. */
export interface Sent<Vote> {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly vote: Vote;
}

export abstract class Scheduler<Vote> {
  protected readonly scene: Scene;
  #held: Sent<Vote>[] = [];
  /** The messages about the proposal of member 0 to the first correct member, which shall vote to exclude it. */
  #heldProposal: { readonly from: NodeId; readonly message: TopicMessage }[] | undefined = [];
  #isAttacking = true;

  constructor(scene: Scene) {
    this.scene = scene;
    scene.passes = (from, to, message) => this.#passes(from, to, message);
  }

  /** Returns undefined for a message that the scheduler leaves alone. */
  protected abstract decode(bytes: Uint8Array): Vote | undefined;
  protected abstract encode(vote: Vote): Uint8Array;
  /** Sees a vote to a correct member. Returns whether it arrives at once; otherwise it is held. */
  protected abstract admits(sent: Sent<Vote>): boolean;
  /** A random well-formed vote of this liar, near the point that the attack has reached. */
  protected abstract noise(liar: NodeId): Vote;

  /** Gives a member messages of the attacked agreement, in the name of `from`. */
  inject(from: NodeId, to: NodeId, ...bodies: readonly Uint8Array[]): void {
    const { scene } = this;
    const { form } = scene.options;
    const wrap = (body: Uint8Array): Uint8Array => (scene.isOnBytes ? concatBytes(INNER_HEAD, body) : body);
    scene.hand(
      from,
      to,
      bodies.map((body) => ({ topic: TOPIC, form, body: wrap(body) })),
    );
  }

  /** A liar sends a correct member a random vote. */
  injectNoise(): void {
    const { world, liars, correct } = this.scene;
    const liar = world.prng.pick(liars);
    this.inject(liar, world.prng.pick(correct), this.encode(this.noise(liar)));
  }

  /** Ends the attack: all held votes arrive, coins are fair, and the liars say nothing more in the attacked agreement. */
  letGo(): void {
    this.#isAttacking = false;
    this.scene.isLucky = false;
    this.releaseProposal();
    this.release(() => true);
  }

  /** Forgets the votes on their way to a member, as its crash does. */
  dropVotesTo(id: NodeId): void {
    this.#held = this.#held.filter(({ to }) => to !== id);
  }

  /** Those members call `agree` whose proposals the attack needs. */
  protected callAll(): void {
    const { scene } = this;
    for (const id of scene.isOnBytes ? [...scene.liars, ...scene.present] : scene.present) scene.call(id);
  }

  /** A liar sends a vote. */
  protected lie(sent: Sent<Vote>): void {
    if (this.admits(sent)) this.inject(sent.from, sent.to, this.encode(sent.vote));
    else this.#held.push(sent);
  }

  protected release(isDue: (sent: Sent<Vote>) => boolean): void {
    const due = this.#held.filter(isDue);
    this.#held = this.#held.filter((sent) => !isDue(sent));
    for (const { from, to, vote } of due) this.inject(from, to, this.encode(vote));
  }

  /** Call it once the first correct member has voted. */
  protected releaseProposal(): void {
    const held = this.#heldProposal ?? [];
    this.#heldProposal = undefined;
    for (const { from, message } of held) this.scene.hand(from, this.scene.first, [message]);
  }

  #passes(from: NodeId, to: NodeId, message: TopicMessage): boolean {
    const { liars, first, isOnBytes } = this.scene;
    const { topic, body } = message;
    if (topic !== TOPIC) return true;
    const [kind = 0] = body;
    const isAboutFirst = body.length > INNER_HEAD.length && body[1] === 0 && body[2] === 0;
    const isAttacked = !isOnBytes || (kind === INNER && isAboutFirst);
    if (liars.includes(from) && (isAttacked || kind === DECIDED)) return false;
    if (!this.#isAttacking || liars.includes(to)) return true;
    if (!isAttacked) {
      const held =
        isAboutFirst && kind <= LAST_BROADCAST_KIND && to === first ? this.#heldProposal : undefined;
      held?.push({ from, message });
      return held === undefined;
    }
    const vote = this.decode(isOnBytes ? body.subarray(INNER_HEAD.length) : body);
    if (vote === undefined || this.admits({ from, to, vote })) return true;
    this.#held.push({ from, to, vote });
    return false;
  }
}
