// Members of two releases get early results of moves, play a game with secrets, and refuse false proofs.
import { endOf, hex } from '../data/views.mjs';
import { MOVE } from './game.mjs';
import { alike, closeAll, say, sleep } from './kit.mjs';
import { sendFalseKey, spoilingPieces } from './liars.mjs';
import { about, joinAll, sayWolves } from './members.mjs';

const stop = (all) => Promise.all(all.map((member) => member.close({ timeoutMs: 100 })));
/** With this option of `ask`, this release asks as `askMove` does, and an early result has an infinite index. */
const EARLY = Symbol.for('quorumcast.ask.early');
const ROLLS_MAX = 100;
const THINKING_MS = 500;
/** Of each packet. Without it the order is quicker than any promise. */
const DELAY_MS = 20;

/** Dan is absent, so an early result needs the promises of all others. The order may be quicker, so anna rolls until one is early. */
export async function sayEarlyMoves(label, own, later) {
  const relay = own.createMemoryRelay();
  const transport = { send: (to, packet) => void setTimeout(() => relay.send(to, packet), DELAY_MS), listen: (...args) => relay.listen(...args) };
  const [anna, ben, cleo, dan] = await joinAll(label, [own, later, later, own], { transport });
  await stop([dan]);
  async function rollUntilEarly() {
    const draws = [];
    for (let wasEarly = false; ; ) {
      const isLast = wasEarly || draws.length === ROLLS_MAX;
      // An answer that is ordered together with the opening of its question needs no promise.
      let answered;
      const onChange = ({ answer }) => void (answered ??= answer && sleep(THINKING_MS).then(() => answer(isLast ? 0 : 1)));
      const { index, random } = await own.ask(anna, `move/1 1 ${draws.length + 1} roll`, { from: ['anna'], random: true, timeoutMs: MOVE.timeoutMs, onChange, [EARLY]: true });
      draws.push(hex(random));
      if (isLast) return { draws, wasEarly };
      wasEarly = index === Number.POSITIVE_INFINITY;
    }
  }
  async function follow(member) {
    const draws = [];
    await later.runGame(member, about(member), async (_, game) => {
      for (let move; move !== 0; ) {
        const roll = await game.askMove('roll', 'anna', { ...MOVE, random: true });
        draws.push(hex(roll.random));
        move = roll.move;
      }
      return {};
    }, () => {});
    return draws;
  }
  const [{ draws, wasEarly }, ...followed] = await Promise.all([rollUntilEarly(), follow(ben), follow(cleo)]);
  say(`${label}, the promises of the later release count`, wasEarly);
  say(`${label}, all have the same draws`, alike([draws, ...followed]));
  await stop([anna, ben, cleo]);
}

export async function saySecrets(label, libraries) {
  const all = await joinAll(label, libraries);
  await sayWolves(label, all, libraries);
  await closeAll(all);
}

/** A duel, in which anna has this release and lies. */
export async function sayLiars(label, own, later) {
  const [anna, ben] = await joinAll(label, [own, later], { unanimous: true });
  let hasRun = false;
  async function rules(_, __, secrets) {
    hasRun = true;
    await secrets.shuffle([1, 2, 3, 4, 5, 6]);
    return { winners: ['anna'] };
  }
  const playBen = (number) => later.runGame(ben, about(ben, number), later.withSecrets(rules), () => {});
  const [{ winners }] = await Promise.all([playBen(1), own.runGame(anna, about(anna, 1), (group, game) => sendFalseKey(own.ask, group, game), () => {})]);
  say(`${label}, a false key calls the game off`, [hasRun, winners ?? []]);
  void endOf(own.runGame(spoilingPieces(anna), about(anna, 2), own.withSecrets(rules), () => {}));
  say(`${label}, a false shuffle`, await endOf(playBen(2)));
  await stop([anna, ben]);
}
