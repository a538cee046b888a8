// Members of two releases get early results of moves, play a game with secrets, and refuse false proofs.
import { endOf, hex } from '../data/views.mjs';
import { MOVE } from './game.mjs';
import { alike, closeAll, say, sleep } from './kit.mjs';
import { sendFalseKey, spoilingPieces } from './liars.mjs';
import { about, joinAll, sayWolves } from './members.mjs';

const stop = (all) => Promise.all(all.map((member) => member.close({ timeoutMs: 100 })));
/** Under this key a group of this release has `askEarly`, which `askMove` calls, and `untilOrdered`, which waits after an early result or a draw. */
const INNER = Symbol.for('quorumcast.group');
const MOVES_MAX = 100;
const THINKING_MS = 500;
/** Of each packet. Without it the order is quicker than any promise. */
const DELAY_MS = 20;

/** Dan is absent, so an early result needs the promises of all others. The order may be quicker, so anna moves until one is early. */
export async function sayEarlyMoves(label, own, later) {
  const relay = own.createMemoryRelay();
  const transport = { send: (to, packet) => void setTimeout(() => relay.send(to, packet), DELAY_MS), listen: (...args) => relay.listen(...args) };
  const [anna, ben, cleo, dan] = await joinAll(label, [own, later, later, own], { transport });
  await stop([dan]);
  const { askEarly, untilOrdered } = anna[INNER];
  let count = 0;
  function move(topic, value, random) {
    // An answer that is ordered together with the opening of its question needs no promise.
    let answered;
    const onChange = ({ answer }) => void (answered ??= answer && sleep(THINKING_MS).then(() => answer(value)));
    return askEarly(`move/1 1 ${++count} ${topic}`, { from: ['anna'], random, timeoutMs: MOVE.timeoutMs, onChange });
  }
  async function moveUntilEarly() {
    let wasEarly = false;
    while (!wasEarly && count < MOVES_MAX) {
      await move('step', 1, false);
      wasEarly = await Promise.race([untilOrdered().then(() => false), sleep(1).then(() => true)]);
    }
    await move('step', 0, false);
    return { wasEarly, draw: hex((await move('roll', 1, true)).random) };
  }
  async function follow(member) {
    let draw;
    await later.runGame(member, about(member), async (_, game) => {
      while ((await game.askMove('step', 'anna', MOVE)).move !== 0);
      draw = hex((await game.askMove('roll', 'anna', { ...MOVE, random: true })).random);
      return {};
    }, () => {});
    return draw;
  }
  const [{ draw, wasEarly }, ...followed] = await Promise.all([moveUntilEarly(), follow(ben), follow(cleo)]);
  say(`${label}, the promises of the later release count`, wasEarly);
  say(`${label}, all have the same draw`, alike([draw, ...followed]));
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
