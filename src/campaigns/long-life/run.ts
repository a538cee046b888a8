/** One run of the campaign `long-life`, which needs a copy of the build with small limits. `scripts/lab/README.md` describes it. */

import type { NodeId } from '../../base/committee/committee.ts';
import {
  OWN_VALUES_MAX,
  PEER_TOPICS_MAX,
  PEER_VALUES_MAX,
} from '../../protocol/member/agreements/agreements.ts';
import { longDecisions, twoAbsences } from './episodes.ts';
import { Liars } from './liars.ts';
import { Life, type LifeOptions, type Proposal } from './life.ts';

const STEPS = 45;
/** Most runs have four members. The others cover n = 3f+1, 3f+2 and 3f+3, and up to three liars. */
const SIZES = [4, 4, 4, 5, 4, 4, 7, 4, 4, 6, 4, 4, 4, 8, 4, 4, 10];
/** Longer than two of the longest pauses between a member's requests. */
const PATIENCE_MS = 150_000;
const RETRY_MS = 2_000;

interface Question {
  readonly topic: string;
  /** By member. */
  readonly proposals: readonly Proposal[];
}

/** A correct member's wish for a decision, which outlasts its restarts. */
interface Wish {
  readonly id: NodeId;
  readonly question: Question;
}

export interface LongLifeOptions {
  readonly kind: LifeOptions['kind'];
  readonly seed: number;
}

export async function runLongLife({ kind, seed }: LongLifeOptions): Promise<{ violations: string[] }> {
  const n = SIZES[seed % SIZES.length] ?? 4;
  const life = await Life.open({ kind, seed, n, hasCommonCoin: kind === 'cluster' && seed % 3 === 0 });
  if (seed % 4 === 1) await twoAbsences(life);
  if (seed % 4 === 2) await longDecisions(life);
  await new LongLife(life).run();
  for (const id of life.scene.committee.ids) life.scene.kill(id);
  return { violations: life.violations };
}

class LongLife {
  readonly #life: Life;
  readonly #liars: Liars;
  readonly #questions: Question[] = [];
  readonly #wishes = new Set<Wish>();
  /** Up to f correct members that are cut off. */
  #absent: readonly NodeId[] = [];

  constructor(life: Life) {
    this.#life = life;
    this.#liars = new Liars(life);
  }

  async run(): Promise<void> {
    const life = this.#life;
    for (let step = 0; step < STEPS && life.violations.length === 0; step += 1) {
      await this.#decideOne();
      this.#lie();
      await this.#disturb();
      this.#checkRoom();
    }
    if (life.violations.length === 0) await this.#end();
  }

  #newQuestion(isBit: boolean): Question {
    const { scene, world } = this.#life;
    const topic = `topic ${this.#questions.length}`;
    // Among many members, local coins need long to end a split.
    const isSplit = scene.committee.n < 7;
    const bit = (): boolean => !isSplit || world.prng.chance(1, 2);
    const question = {
      topic,
      proposals: scene.committee.ids.map((id) => (isBit ? bit() : `${topic} by ${id}`)),
    };
    this.#questions.push(question);
    return question;
  }

  async #decideOne(): Promise<void> {
    const { scene, world } = this.#life;
    const { prng } = world;
    const question = this.#newQuestion(prng.chance(2, 3));
    this.#liars.withheldFrom = prng.chance(1, 5) ? scene.correct.filter(() => prng.chance(2, 3)) : [];
    const callers = scene.committee.ids.filter((id) => !this.#absent.includes(id) || prng.chance(1, 3));
    for (const id of callers) this.#ask({ id, question });
    if (this.#absent.length === 0 && prng.chance(1, 3)) {
      await world.pass(prng.below(25));
      this.#leave();
    } else if (prng.chance(1, 12)) this.#return();
    const isPresent = (wish: Wish): boolean => wish.question === question && !this.#absent.includes(wish.id);
    if (!(await this.#granted(isPresent, 3_000))) {
      this.#return();
      for (const id of scene.correct) if (!callers.includes(id)) this.#ask({ id, question });
      await this.#demand(isPresent);
    }
    await world.pass(prng.pick([20, 20, 2_100]));
  }

  #leave(): void {
    const { scene, world } = this.#life;
    this.#absent = [...new Set(scene.liars.map(() => world.prng.pick(scene.correct)))];
    for (const id of this.#absent) scene.cutOff(id);
  }

  #return(): void {
    for (const id of this.#absent) this.#life.scene.reconnect(id);
    this.#absent = [];
  }

  #lie(): void {
    const { scene, world } = this.#life;
    const { prng } = world;
    const [liar, victim] = [prng.pick(scene.liars), prng.pick(scene.correct)];
    const { topic, proposals } = prng.pick(this.#questions);
    if (prng.chance(1, 3)) this.#liars.replay(liar, victim, topic);
    if (prng.chance(1, 4)) this.#liars.proposeAgain(liar, topic, proposals[liar] ?? true);
    if (prng.chance(1, 10)) this.#liars.fillRoom(liar, victim);
  }

  /** A program asks an old question again, or a member loses power, often while it writes a file of decisions. */
  async #disturb(): Promise<void> {
    const { scene, world } = this.#life;
    const { prng } = world;
    const id = prng.pick(scene.correct);
    if (prng.chance(1, 5)) this.#ask({ id, question: prng.pick(this.#questions) });
    if (!prng.chance(1, 8) || this.#absent.includes(id)) return;
    const question = this.#newQuestion(true);
    for (const caller of scene.committee.ids) this.#ask({ id: caller, question });
    await world.until(() => world.isWriting(id, '/decisions-') && prng.chance(1, 3), prng.below(30));
    await this.#life.restart(id);
    for (const wish of this.#wishes) if (wish.id === id) this.#ask(wish);
  }

  /** Calls `agree` as a patient program does, until it has a decision or ERR_RETENTION. */
  #ask(wish: Wish): void {
    const life = this.#life;
    const { scene } = life;
    const { id, question } = wish;
    const { topic, proposals } = question;
    const member = scene.member(id);
    const isCurrent = (): boolean => scene.isRunning(id) && scene.member(id) === member;
    const isCorrect = scene.correct.includes(id);
    if (isCorrect) this.#wishes.add(wish);
    const call = life.call(id, topic, proposals[id] ?? true);
    void call.ended.then(() => {
      if (!isCurrent()) return;
      if (call.outcome === 'ERR_BACKLOG_FULL') {
        life.world.after(RETRY_MS, () => void (isCurrent() && this.#ask(wish)));
        return;
      }
      this.#wishes.delete(wish);
      const isDropped =
        scene.options.kind === 'group' && call.outcome === 'ERR_RETENTION' && life.isDropped(topic);
      if (isCorrect && call.hasFailed && !isDropped)
        life.report('no false error', `member ${id} gets ${call.outcome} in "${topic}"`);
    });
  }

  #granted(isAwaited: (wish: Wish) => boolean, withinMs: number): Promise<boolean> {
    return this.#life.world.until(() => ![...this.#wishes].some(isAwaited), withinMs);
  }

  async #demand(isAwaited: (wish: Wish) => boolean): Promise<void> {
    await this.#granted(isAwaited, PATIENCE_MS);
    for (const { id, question } of [...this.#wishes].filter(isAwaited)) {
      const why = this.#life.scene.member(id).node.agreement(question.topic)?.explain ?? 'It has no room.';
      this.#life.report('termination', `member ${id} waits for "${question.topic}". ${why}`);
    }
  }

  /** What liars alone have started stays within the room of all peers, in memory and in the log. */
  #checkRoom(): void {
    const { scene } = this.#life;
    const room = (scene.committee.n - 1) * (PEER_TOPICS_MAX + PEER_VALUES_MAX);
    for (const id of scene.correct) {
      const logged = scene.member(id).node.current.store.agreements().open;
      for (const open of [this.#life.open(id), logged]) {
        const junk = open.filter(({ topic }) => topic.startsWith('junk')).length;
        if (junk > room) this.#life.report('bounded memory', `member ${id} keeps ${junk} topics of liars`);
      }
    }
  }

  /** The liars use one last outage, and fall silent. Then every call must end, and give its place back. */
  async #end(): Promise<void> {
    const life = this.#life;
    const { scene, world } = life;
    this.#return();
    await this.#demand(() => true);
    this.#leave();
    this.#liars.withheldFrom = scene.correct;
    const present = scene.committee.ids.filter((id) => !this.#absent.includes(id));
    for (let count = 0; count < OWN_VALUES_MAX; count += 1) {
      const question = this.#newQuestion(false);
      for (const id of present) this.#ask({ id, question });
      if (await this.#granted((wish) => wish.question === question, 3_000)) continue;
      // Without the liars it needs every correct member.
      for (const id of this.#absent) this.#ask({ id, question });
      break;
    }
    // A group's links would otherwise still have all messages.
    if (scene.options.kind === 'group') await world.pass(60_000);
    for (const liar of scene.liars) scene.cutOff(liar);
    this.#return();
    for (const question of [this.#newQuestion(true), this.#newQuestion(false)])
      for (const id of scene.correct) this.#ask({ id, question });
    await this.#demand(() => true);
    for (let ms = 0; ms < PATIENCE_MS && this.#keptPlaces().length > 0; ms += 1_000) await world.pass(1_000);
    for (const place of this.#keptPlaces()) life.report('room', place);
  }

  /** In a group, a topic that fewer than f+1 members have dropped stays open. It takes no place, which the calls above have shown. */
  #keptPlaces(): string[] {
    const life = this.#life;
    const { scene } = life;
    const mayStay = (topic: string): boolean => {
      const forgotten = scene.correct.filter((id) =>
        scene.member(id).node.current.engine.agreements.isForgotten(topic),
      );
      return forgotten.length > 0 && forgotten.length <= scene.liars.length;
    };
    return scene.correct.flatMap((id) =>
      life
        .open(id)
        .filter(({ topic, proposal }) => proposal !== undefined && !mayStay(topic))
        .map(({ topic, explain }) => `member ${id} keeps "${topic}" open. ${explain}`),
    );
  }
}
