/**
 * One seeded run of a group that finishes more rounds and questions than it keeps, if those limits are small. Members reload and
 * call old topics again, while a liar enters old topics anew and opens more than it may.
 */

import { at } from '../../base/assert.ts';
import { concatBytes, toHex } from '../../base/bytes.ts';
import { codeOf } from '../../base/realm.ts';
import { ASK_MARKER } from '../../group/ask/ask-runner.ts';
import { ROUND_MARKER } from '../../group/rounds/round-runner.ts';
import { type GroupProcess, GroupWorld } from '../../lab/virtual/group-world.ts';
import { allowReserved } from '../../node/calls/reserved.ts';
import { OPEN_ASKS_MAX } from '../../protocol/ask/ask-book.ts';
import { encodeAsk } from '../../protocol/ask/codec.ts';
import { encodeRound } from '../../protocol/rounds/codec.ts';
import { OPEN_ROUNDS_MAX } from '../../protocol/rounds/round-book.ts';
import type { Findings } from './ask-judge.ts';
import { demand } from './ask-run.ts';
import { fillLogs, withHardship } from './hardships.ts';

const TURNS = 12;
/** The liar takes part until this turn. From then on it has entered as many topics as it may, and all others are needed. */
const FLOOD_TURN = 9;
const CORRECT = [0, 1, 2];
const LIAR = 3;
/** With long logs this member misses the turns before `RETURN_TURN`, but for the first. */
const ABSENT = 2;
const RETURN_TURN = 7;

/** Each kind of call, with its result as text. A repeated call has another `value`, and goes past the group's refusal of repeats. */
const CALLS = {
  gather: async ({ group }, topic, value) => {
    const { index, contributions } = await group.gather(topic, value);
    return JSON.stringify([index, ...contributions.map(({ sender, text }) => [sender, text()])]);
  },
  random: async ({ parts }, topic) => toHex(await parts.rounds.random(topic)),
  ask: async ({ parts }, topic, value) => {
    const { index, answers } = await parts.asks.ask(topic, {
      timeoutMs: 1_000,
      onChange: ({ answer }) => void answer?.(value).catch(() => undefined),
    });
    return JSON.stringify([index, ...answers]);
  },
} satisfies Record<string, (page: GroupProcess, topic: string, value: string) => Promise<string>>;

interface Round {
  readonly kind: keyof typeof CALLS;
  readonly topic: string;
  /** The first one that a correct member has got. */
  result?: string;
}

/** A process of a member, with the number of its calls that have not ended. */
interface Page extends GroupProcess {
  calls: number;
}

export function runOldTopics({ seed }: { readonly seed: number }): Promise<Findings> {
  return new OldTopics(seed).run();
}

class OldTopics {
  readonly #world: GroupWorld;
  readonly #hasShortLogs: boolean;
  readonly #findings: Findings = { violations: [], reached: new Set() };
  readonly #pages: Page[] = [];
  readonly #rounds: Round[] = [];
  /** The broadcasts of the first member. It sends one in each turn, between the messages of rounds. */
  readonly #notes: string[] = [];
  #values = 0;
  #isCut = false;

  constructor(seed: number) {
    this.#world = new GroupWorld(4, seed);
    this.#hasShortLogs = seed % 2 === 1;
  }

  async run(): Promise<Findings> {
    const world = this.#world;
    const absent = at(world.names, ABSENT);
    world.relay = ({ from, to, packet }) => {
      if (!(this.#isCut && [from, to].includes(absent))) world.deliver(to, packet, 5 + world.prng.below(20));
    };
    for (const id of world.names.keys()) await this.#start(id);
    for (let turn = 0; turn < TURNS && this.#findings.violations.length === 0; turn += 1)
      await this.#play(turn);
    for (const id of this.#findings.violations.length === 0 ? CORRECT : []) {
      await this.#start(id);
      for (const round of this.#rounds) await this.#callAll([id], round);
      await this.#readNotes(at(this.#pages, id));
    }
    for (const page of this.#pages) page.kill();
    return this.#findings;
  }

  async #play(turn: number): Promise<void> {
    const world = this.#world;
    const { prng } = world;
    this.#isCut = !this.#hasShortLogs && turn > 0 && turn < RETURN_TURN;
    const present = CORRECT.filter((id) => !this.#isCut || id !== ABSENT);
    if (turn === FLOOD_TURN) {
      for (let count = 0; count <= OPEN_ROUNDS_MAX; count += 1) this.#enter('gather', `idle ${count}`);
      for (let count = 0; count <= OPEN_ASKS_MAX; count += 1) this.#enter('ask', `idle ${count}`);
    }
    for (const kind of [prng.pick(['gather', 'random'] as const), 'ask'] as const) {
      const round = { kind, topic: `turn ${turn}` };
      if (turn < FLOOD_TURN) CALLS[kind](at(this.#pages, LIAR), round.topic, 'lie').catch(() => undefined);
      await this.#callAll(present, round);
      this.#rounds.push(round);
    }
    this.#notes.push(`note ${turn}`);
    await world.wait(at(this.#pages, 0).group.broadcast(`note ${turn}`, { waitFor: 'ordered' }));
    if (this.#hasShortLogs && turn % 4 === 3) await fillLogs(world, [at(this.#pages, 1)]);
    if (prng.chance(1, 3)) await this.#start(prng.pick(present));
    const old = prng.pick(this.#rounds);
    if (old.kind !== 'random') this.#enter(old.kind, old.topic);
    await this.#callAll(present, old);
  }

  /** Starts a member, or reloads it. */
  async #start(id: number): Promise<void> {
    this.#pages[id]?.kill();
    const life = await this.#world.start(id, {
      shrink: (plan) => (this.#hasShortLogs && id !== LIAR ? withHardship(plan, 'retention') : plan),
    });
    this.#pages[id] = Object.assign(life, { calls: 0 });
    if (life.parts.node.store.firstNumber > 1) this.#findings.reached.add('trimmed log');
  }

  /** The liar's entry goes past its own book, which would know better. */
  #enter(kind: 'gather' | 'ask', topic: string): void {
    const terms = { from: [], sealed: false };
    const entry =
      kind === 'ask'
        ? concatBytes(ASK_MARKER, encodeAsk(topic, { type: 'enter', terms, key: new Uint8Array(0) }))
        : concatBytes(ROUND_MARKER, encodeRound(topic, { type: 'contribute', value: Uint8Array.of(1) }));
    at(this.#pages, LIAR)
      .parts.node.broadcast(allowReserved(entry))
      .catch(() => undefined);
  }

  /** A new round must give each member its result, and an old one the same result or ERR_RETENTION. */
  async #callAll(ids: readonly number[], round: Round): Promise<void> {
    const { violations, reached } = this.#findings;
    const isOld = this.#rounds.includes(round);
    const what = `${round.kind} "${round.topic}"`;
    const pages = ids.map((id) => at(this.#pages, id));
    for (const page of pages) {
      page.calls += 1;
      this.#values += 1;
      CALLS[round.kind](page, round.topic, `value ${this.#values}`)
        .then(
          (result) => {
            round.result ??= result;
            if (result !== round.result)
              violations.push(`agreement: ${page.name} has another result of ${what}`);
          },
          (error: unknown) => {
            if (isOld && codeOf(error) === 'ERR_RETENTION') reached.add('forgotten');
            else violations.push(`calls: ${what} fails at ${page.name}: ${error}`);
          },
        )
        .finally(() => {
          page.calls -= 1;
        });
    }
    await demand(this.#world, this.#findings, `end ${what}`, () => pages.filter(({ calls }) => calls > 0));
  }

  /** A reader from the beginning gets every note, or fails with ERR_RETENTION. It never skips one in silence. */
  async #readNotes(page: Page): Promise<void> {
    const { violations } = this.#findings;
    const read = async (): Promise<void> => {
      const left = [...this.#notes];
      for await (const { sender, text } of page.group.deliveries()) {
        if (sender === 0 && text() !== left.shift())
          violations.push(`readers: ${page.name} skips to ${text()}`);
        if (left.length === 0) return;
      }
    };
    await this.#world.wait(read()).catch((error: unknown) => {
      if (!this.#hasShortLogs || codeOf(error) !== 'ERR_RETENTION')
        violations.push(`readers: ${page.name} cannot read: ${error}`);
    });
  }
}
