/**
 * One random evening at a table. People act at random while liars lie and a relay cheats. Then the liars fall silent, and the rest
 * must end their farewells and play again. At last everybody leaves.
 */

import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { reasonOf } from '../../base/reason.ts';
import { thresholdsAt } from '../../group/lobby/table/sitting.ts';
import { type Person, SEATS_MIN } from './judge.ts';
import { Party, type Pastime } from './party.ts';
import { type EveningPlan, type EveningScenario, planOfEvening } from './plan.ts';

const ROUND_MS = 4_000;
const ROUNDS_MAX = 30;
const END_MS = 90_000;
const GAPS_MS = [0, 0, 100, 700, 2_500];

export interface EveningReport extends Omit<EveningPlan, 'steps'> {
  readonly games: number;
  readonly changes: number;
  /** Whether the correct people were a quorum, and so had to get on without the liars. */
  readonly hadQuorum: boolean;
  readonly violations: readonly string[];
}

export async function runEvening(scenario: EveningScenario, pastime?: Pastime): Promise<EveningReport> {
  const { steps, ...plan } = planOfEvening(scenario);
  const party = new Party({ ...plan, steps }, pastime);
  const { evening, judge } = party;
  const stalls: string[] = [];
  let hadQuorum = false;
  try {
    await party.begin();
    for (const { kind, pauseMs } of steps) {
      await party.act(kind);
      await evening.world.pass(pauseMs);
      judge.latest();
    }
    hadQuorum = await goOn(party);
    await end(party);
  } catch (error) {
    stalls.push(`progress: ${reasonOf(error)}\n${evening.describe()}`);
  }
  const { number, games } = judge.latest();
  const errors = party.people.flatMap(({ device, isLiar }) => (isLiar ? [] : device.errors));
  // In a unanimous list, one false hash makes the others report another result.
  const isOfLiar = (error: unknown): boolean =>
    plan.liars > 0 && error instanceof QuorumcastError && error.code === 'ERR_IDEMPOTENCY_CONFLICT';
  const logged = errors.flatMap((error) => (isOfLiar(error) ? [] : `log: ${reasonOf(error)}`));
  const violations = [...judge.violations(evening.forks()), ...stalls, ...logged];
  return { ...plan, games, changes: number - 1 - games, hadQuorum, violations };
}

const isGood = ({ device, isMute }: Person): boolean => device.isOpen && !device.isOffline && !isMute;

const isLeaving = (person: Person): boolean => person.hasCalledLeave && isGood(person);

/** Just enough correct people for a quorum come back. They must get on alone, by voting out the rest. If there are too few, all come back. */
async function goOn(party: Party): Promise<boolean> {
  const { evening, judge, people } = party;
  const good = (): Person[] => judge.ownersOf(judge.latest()).filter(isGood);
  const hasQuorum = (): boolean => good().length >= thresholdsAt(judge.latest()).quorum;
  const isWaiting = (person: Person): boolean => isLeaving(person) && !judge.mayNeedForce(person);
  party.isCalm = true;
  for (const person of people) person.isMute = person.isLiar;
  await evening.world.pass(2 * ROUND_MS);
  const { games } = judge.latest();
  let hadQuorum = true;
  for (let round = 0; round < ROUNDS_MAX; round += 1) {
    // A newcomer that is away, or a liar that has answered a farewell, can cost the table its quorum in any round.
    for (const person of judge.ownersOf(judge.latest()))
      if (!hasQuorum() && !isGood(person) && !person.isLiar) await wake(party, person);
    // One of them may have the only copy of the last sitting.
    for (const person of party.away)
      if (person.device.storedSitting?.seats.length === 0) await wake(party, person);
    if (hadQuorum && !hasQuorum()) {
      hadQuorum = false;
      await bringBack(party, party.away);
    }
    const canPlay = good().filter(({ hasCalledLeave }) => !hasCalledLeave).length >= SEATS_MIN;
    if (!people.some(isWaiting) && (judge.latest().games > games || !canPlay)) return hadQuorum;
    await voteOutAndPlay(party);
    await evening.world.pass(ROUND_MS);
  }
  throw new Error(people.some(isWaiting) ? 'a farewell never ends' : 'no game follows');
}

async function voteOutAndPlay(party: Party): Promise<void> {
  const goodKeys = party.people.filter(isGood).map(({ publicKey }) => publicKey);
  for (const person of party.seated.filter(isGood))
    for (const seat of person.device.status.seats)
      if (!goodKeys.includes(seat.publicKey)) await party.remove([person], seat);
  await party.ready(party.seated.filter(isGood), true);
}

async function wake(party: Party, person: Person): Promise<void> {
  party.setOffline(person, false);
  if (!person.device.isOpen) await party.reopen(person);
}

/** The liars reload, and are honest from now on. */
async function bringBack(party: Party, away: readonly Person[]): Promise<void> {
  const mute = party.people.filter(({ isMute }) => isMute);
  party.unlockAll();
  for (const person of mute) person.isMute = false;
  for (const person of new Set([...mute, ...away])) await party.reopen(person);
  await party.evening.world.pass(2 * ROUND_MS);
}

/** Whoever has a seat comes back for the end. Half of the time, they leave in a game. */
export async function end(party: Party): Promise<void> {
  const { evening, judge } = party;
  const { world } = evening;
  const isOwner = (person: Person): boolean => judge.ownersOf(judge.latest()).includes(person);
  const remaining = (): Person[] => party.seated.filter((one) => isOwner(one) || judge.hasMissedEnd(one));
  await bringBack(party, party.away.filter(isOwner));
  if (world.prng.chance(1, 2)) {
    const players = remaining();
    await party.ready(players, true);
    await world.until(() => players.some(({ device }) => device.status.state === 'playing'), ROUND_MS);
  }
  // A farewell can make room for a newcomer, who must then leave too.
  do {
    const last = remaining();
    for (const person of last) {
      party.leave(person);
      await world.pass(world.prng.pick(GAPS_MS));
    }
    await awaitLeavers(party, [...last, ...party.people.filter(isLeaving)]);
  } while (remaining().length > 0);
}

/** Only somebody who has missed the end, or too many changes of seats, may need `force`. */
async function awaitLeavers(party: Party, leavers: readonly Person[]): Promise<void> {
  const { evening, judge, people } = party;
  const haveGone = (): Promise<boolean> => evening.world.until(() => !people.some(isLeaving), END_MS);
  await haveGone();
  const stranded = people.filter(isLeaving);
  if (!stranded.every((person) => judge.mayNeedForce(person)))
    throw new Error('not every `leave` ends the evening');
  for (const person of stranded) party.leave(person, { force: true });
  if (!(await haveGone())) throw new Error('`force` does not end a farewell');
  if (leavers.some(({ device }) => device.disk.names.size > 0)) throw new Error('a leaver has kept data');
}
