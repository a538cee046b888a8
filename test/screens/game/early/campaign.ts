/**
 * One seeded game of one or three moves in an ordinary group, whose results may come before the order. Liars promise and vote at once,
 * and the first move is a liar's. Meanwhile the order stalls, links are held up, and correct members lose power.
 */

import { at } from '../../../../src/base/assert.ts';
import { toHex } from '../../../../src/base/bytes.ts';
import { reasonOf } from '../../../../src/base/reason.ts';
import { decodeUtf8 } from '../../../../src/base/utf8.ts';
import type { Findings } from '../../../../src/campaigns/groups/ask-judge.ts';
import { demand } from '../../../../src/campaigns/groups/ask-run.ts';
import { ask } from '../../../../src/group.ts';
import { GroupWorld } from '../../../../src/lab/virtual/group-world.ts';
import { OPEN_ASKS_MAX } from '../../../../src/protocol/ask/ask-book.ts';
import { moveTopic } from '../../../../src/screens/game/format.ts';
import type { Game, GameBoard } from '../../../../src/screens/game/types.ts';
import {
  ANY_MOVE,
  answerOf,
  type Build,
  blockOwnStream,
  entryOf,
  launchPage,
  type MovesPage,
  promiseFalsely,
  type Sent,
  say,
} from './page.ts';

/** What the liar on turn does with the first question. */
export const MOVE_LIES = [
  'moves at the deadline',
  'moves behind a blocked mark',
  'moves twice',
  'moves before the opening',
  'enters with other terms',
  'enters too many questions',
  'moves in time',
] as const;
/** The event at which correct members lose power. */
export const POWER_LOSSES = ['none', 'answer', 'promise', 'result'] as const;
const TIMEOUT_MS = 1_000;

/** What decides a run. The seed draws what is not given. */
export interface MovesScenario {
  readonly seed: number;
  /** At least 4. */
  readonly n: number;
  readonly lie?: (typeof MOVE_LIES)[number];
  readonly powerLoss?: (typeof POWER_LOSSES)[number];
  /** For how long nobody sends marks, from the time of the liar's move. */
  readonly stallMs?: number;
  /** What each member runs. Default: this checkout. */
  readonly buildOf?: (id: number) => Build | undefined;
}

export interface MovesRun extends Required<Pick<MovesScenario, 'lie' | 'powerLoss' | 'stallMs'>> {
  readonly violations: readonly string[];
  readonly reached: readonly string[];
}

interface Turn {
  readonly kind: 'move' | 'die' | 'sealed';
  readonly from: readonly number[];
  readonly topic: string;
  /** The different moves and dice that correct members have got, in any process. */
  readonly moves: Set<string>;
  readonly dice: Set<string>;
  /** The correct members that have promised, and those that have voted. */
  readonly promised: Set<number>;
  readonly voted: Set<number>;
  /** Whether a correct member has sent its points or its key before it saw the close. */
  isDisclosed: boolean;
}

type Page = MovesPage & { turn?: Turn; board?: GameBoard; isOver?: boolean };

export function runMoves(scenario: MovesScenario): Promise<MovesRun> {
  return new MovesGame(scenario).run();
}

class MovesGame {
  readonly #world: GroupWorld;
  readonly #buildOf: MovesScenario['buildOf'];
  readonly #drawn: Pick<MovesRun, 'lie' | 'powerLoss' | 'stallMs'>;
  readonly #correct: readonly number[];
  readonly #liars: readonly number[];
  readonly #mover: number;
  readonly #timeoutsMs: readonly number[];
  readonly #turns: readonly Turn[];
  readonly #findings: Findings = { violations: [], reached: new Set() };
  readonly #pages: Page[] = [];
  /** By sender and recipient: until when the relay holds their packets. */
  readonly #heldUntilMs = new Map<string, number>();
  #stalledUntilMs = 0;
  #isMoverBlocked = false;
  /** Whether the power loss has happened, and how many members it still keeps down. */
  #hasLostPower = false;
  #down = 0;

  constructor({ seed, n, lie, powerLoss, stallMs, buildOf }: MovesScenario) {
    this.#world = new GroupWorld(n, seed);
    const { prng, names } = this.#world;
    const ids = [...names.keys()];
    const f = Math.floor((n - 1) / 3);
    this.#buildOf = buildOf;
    this.#drawn = {
      lie: lie ?? (prng.chance(1, 4) ? MOVE_LIES[0] : prng.pick(MOVE_LIES)),
      powerLoss: powerLoss ?? prng.pick(POWER_LOSSES),
      stallMs: stallMs ?? prng.pick([0, 0, 100, 400, 6_000]),
    };
    this.#correct = ids.slice(0, n - f);
    this.#liars = ids.slice(n - f);
    this.#mover = n - 1;
    // With a longer time, f correct members can still promise when the others have voted.
    this.#timeoutsMs = ids.map(
      (id) => (id >= n - f ? 600 : id < f && prng.chance(2, 3) ? 1.6 : 1) * TIMEOUT_MS,
    );
    // Later questions start rounds, which would hide a first move that nothing orders.
    this.#turns = prng.pick([[1], [1, 2, 3]]).map((count) => {
      const maySeal = count > 1 || this.#drawn.lie === 'moves at the deadline';
      const kind = prng.pick<Turn['kind']>(maySeal ? ['move', 'die', 'sealed'] : ['move', 'die']);
      return {
        kind,
        from: kind === 'sealed' ? ids : [count === 1 ? this.#mover : prng.pick(this.#correct)],
        topic: moveTopic(1, count, 'turn'),
        moves: new Set(),
        dice: new Set(),
        promised: new Set(),
        voted: new Set(),
        isDisclosed: false,
      };
    });
  }

  async run(): Promise<MovesRun> {
    const world = this.#world;
    world.relay = ({ from, to, packet }) => {
      const heldMs = Math.max(0, (this.#heldUntilMs.get(`${from} ${to}`) ?? 0) - world.nowMs);
      world.deliver(to, packet, heldMs + 20 + world.prng.below(10));
    };
    for (const id of world.names.keys()) await world.wait(this.#launch(id));
    await world.pass(1_000);
    this.#lieBeforeOpening();
    for (const id of world.names.keys()) this.#play(id);
    await this.#lieAfterOpening();
    if (await this.#demandEnd('finish the game')) {
      this.#hasLostPower = true;
      this.#restart(0, 0);
      if (await this.#demandEnd('replay the game')) for (const turn of this.#turns) this.#judge(turn);
    }
    for (const page of this.#pages) page.kill();
    const { violations, reached } = this.#findings;
    return { ...this.#drawn, violations, reached: [...reached] };
  }

  #demandEnd(what: string): Promise<boolean> {
    const lacking = (): Page[] =>
      this.#correct
        .map((id) => at(this.#pages, id))
        .filter(({ isOver }) => this.#down > 0 || isOver !== true);
    return demand(this.#world, this.#findings, what, lacking);
  }

  async #launch(id: number): Promise<void> {
    this.#pages[id] = await launchPage(this.#world, id, {
      build: this.#buildOf?.(id),
      isMute: () => this.#world.nowMs < this.#stalledUntilMs || (id === this.#mover && this.#isMoverBlocked),
      onSent: (sent, question) => void (this.#correct.includes(id) && this.#noteSent(id, sent, question)),
    });
  }

  #play(id: number): void {
    const page = at(this.#pages, id);
    const { prng, names } = this.#world;
    let answered: Turn | undefined;
    const rules = async (_: unknown, game: Game): Promise<object> => {
      for (const turn of this.#turns) await this.#ask(id, page, game, turn);
      return {};
    };
    const person = (board: GameBoard): void => {
      const answer = board.move?.answer;
      page.board = board;
      if (answer === undefined || answered === page.turn) return;
      answered = page.turn;
      if (id === this.#mover && page.turn === this.#turns[0]) return;
      const thinkMs = prng.pick([0, 100, 300, 600, TIMEOUT_MS - 50 + prng.below(100)]);
      page.parts.node.ports.clock.after(thinkMs, () => void answer(id));
    };
    page.runGame(page.group, { number: 1, players: names }, rules, person).then(
      () => {
        page.isOver = true;
        if (this.#correct.includes(id) && !this.#turns.every((turn) => hasClosed(page, turn)))
          this.#findings.violations.push(
            `ending: ${page.name} ends the game with a move that is not ordered`,
          );
      },
      (error: unknown) => {
        if (this.#correct.includes(id))
          this.#findings.violations.push(`progress: ${page.name} fails: ${reasonOf(error)}`);
      },
    );
  }

  async #ask(id: number, page: Page, game: Game, turn: Turn): Promise<void> {
    const options = { schema: ANY_MOVE, timeoutMs: at(this.#timeoutsMs, id), random: turn.kind === 'die' };
    page.turn = turn;
    const result = await (turn.kind === 'sealed'
      ? game.askMoves('turn', game.players, options)
      : game.askMove('turn', at(game.players, at(turn.from, 0)), options));
    if (!this.#correct.includes(id)) return;
    const moves = 'moves' in result ? [...result.moves.values()] : [result.move ?? []].flat();
    turn.moves.add(JSON.stringify(moves));
    if (result.random !== undefined) turn.dice.add(toHex(result.random));
    if (turn.moves.size > 1 || turn.dice.size > 1)
      this.#findings.violations.push(
        `agreement: "${turn.topic}" has several results: ${[...turn.moves].join(' ')}`,
      );
    if (hasClosed(page, turn)) return;
    this.#findings.reached.add(`an early ${turn.kind === 'sealed' ? 'sealed move' : turn.kind}`);
    this.#mayLosePower('result');
  }

  #noteSent(id: number, sent: Sent, question: string): void {
    const page = at(this.#pages, id);
    const turn = this.#turns.find(({ topic }) => page.parts.asks.runner.book.idOf(topic) === question);
    if (turn === undefined) return;
    if (sent === 'promise') turn.promised.add(id);
    else if (sent === 'late') turn.voted.add(id);
    else turn.isDisclosed ||= !hasClosed(page, turn);
    if (turn.promised.has(id) && turn.voted.has(id))
      this.#findings.violations.push(`promise: ${page.name} both promises and votes in "${turn.topic}"`);
    if (sent === 'promise') this.#mayLosePower('promise');
  }

  #lieBeforeOpening(): void {
    const world = this.#world;
    const [mover, { topic }] = [at(this.#pages, this.#mover), at(this.#turns, 0)];
    const { lie } = this.#drawn;
    if (lie === 'enters with other terms') say(mover, topic, entryOf([0, this.#mover], mover));
    if (lie === 'enters too many questions')
      for (let count = 0; count < OPEN_ASKS_MAX; count += 1)
        say(mover, `other ${count}`, entryOf([0], mover));
    if (lie !== 'moves before the opening') return;
    say(mover, topic, answerOf('before the entry'));
    world.after(20 + world.prng.below(120), () => say(mover, topic, answerOf('before the opening')));
  }

  async #lieAfterOpening(): Promise<void> {
    const world = this.#world;
    const { prng } = world;
    const { lie, stallMs } = this.#drawn;
    const [mover, turn] = [at(this.#pages, this.#mover), at(this.#turns, 0)];
    const { book } = at(this.#pages, 0).parts.asks.runner;
    const question = book.idOf(turn.topic);
    await world.until(() => book.rounds.get(question)?.terms !== undefined || book.hasClosed(question));
    for (const liar of this.#liars.map((id) => at(this.#pages, id))) {
      promiseFalsely(liar, turn.topic);
      // A vote would start rounds, which end a block.
      if (lie !== 'moves behind a blocked mark')
        world.after(100, () => say(liar, turn.topic, { type: 'late' }));
    }
    if (lie === 'moves at the deadline') await world.pass(TIMEOUT_MS - 60 + prng.below(160));
    else if (lie !== 'moves before the opening') await world.pass(300);
    if (lie === 'moves behind a blocked mark') {
      this.#isMoverBlocked = true;
      blockOwnStream(mover);
      await world.pass(200);
    }
    this.#stalledUntilMs = world.nowMs + stallMs;
    if (turn.kind === 'sealed') void mover.board?.move?.answer?.('first');
    else say(mover, turn.topic, answerOf('first'));
    if (lie === 'moves twice') world.after(prng.below(40), () => say(mover, turn.topic, answerOf('second')));
    world.after(40, () => this.#mayLosePower('answer'));
    for (let count = prng.below(5); count > 0; count -= 1) {
      const link = `${prng.pick(world.names)} ${at(world.names, prng.pick(this.#correct))}`;
      const heldMs = prng.pick([50, 150, 500, 3_000]);
      world.after(prng.pick([0, prng.below(2_000)]), () => this.#heldUntilMs.set(link, world.nowMs + heldMs));
    }
  }

  #mayLosePower(event: MovesRun['powerLoss']): void {
    const world = this.#world;
    const { prng } = world;
    if (event !== this.#drawn.powerLoss || this.#hasLostPower) return;
    this.#hasLostPower = true;
    this.#findings.reached.add('a power loss');
    this.#down += 1;
    world.after(prng.pick([0, 0, 10, 30, 60]), () => {
      for (const id of prng.chance(1, 2) ? this.#correct : [prng.pick(this.#correct)])
        this.#restart(id, prng.below(1_500));
      this.#down -= 1;
    });
  }

  #restart(id: number, downMs: number): void {
    at(this.#pages, id).kill();
    this.#down += 1;
    this.#world.after(downMs, async () => {
      await this.#launch(id);
      this.#play(id);
      if (this.#world.prng.chance(1, 2)) askAside(at(this.#pages, id));
      this.#down -= 1;
    });
  }

  /** Compares what members have done with the outcome in the order, which member 0 has just replayed. */
  #judge({ topic, from, moves, promised, voted, isDisclosed }: Turn): void {
    const { violations, reached } = this.#findings;
    const { book } = at(this.#pages, 0).parts.asks.runner;
    const outcome = book.outcome(book.idOf(topic));
    const texts = typeof outcome === 'object' ? outcome.texts : [];
    const ordered = `[${texts.map(([, text]) => decodeUtf8(text).trimEnd())}]`;
    if (!moves.has(ordered))
      violations.push(`agreement: "${topic}" has ${ordered} in the order, and not ${[...moves]}`);
    if (promised.size > 0 && voted.size > 0) reached.add('promises beside votes');
    if (texts.length < from.length) reached.add('a time-out');
    const couldTimeOut = voted.size + this.#liars.length >= this.#correct.length;
    if (isDisclosed && couldTimeOut)
      violations.push(`secrecy: a secret of "${topic}" was sent although votes could close it`);
  }
}

/** Puts a question that never opens. While it waits, the member does not renew a promise. */
function askAside({ name, group }: MovesPage): void {
  ask(group, `only ${name}`, { timeoutMs: 0 }).catch(() => undefined);
}

function hasClosed({ parts }: MovesPage, { topic }: Turn): boolean {
  const { book } = parts.asks.runner;
  return book.hasClosed(book.idOf(topic));
}
