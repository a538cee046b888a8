// People at a table. A game is one question with a draw, and the result lists all games.
import { hex } from '../data/views.mjs';
import { until } from './kit.mjs';

/** Joins a table, and accepts every list. The person has the table's methods, its open `question`, and the lists that it has `confirmed`. */
export async function sit(library, options) {
  const person = { confirmed: [] };
  async function play(group, last = [], { number, players, seats, data }) {
    const onChange = (question) => void (person.question = question);
    const { answers, random } = await library.ask(group, 'guess', { from: players, random: true, timeoutMs: 600_000, onChange });
    const guesses = seats.filter(({ member }) => answers.has(member)).map(({ member, name }) => `${name}: ${answers.get(member)}`);
    return [...last, { number, data, guesses: guesses.sort(), draw: hex(random) }];
  }
  const confirm = (roster) => person.confirmed.push(roster) > 0;
  return Object.assign(person, await library.joinTable({ profile: options.name, group: { payloadBytes: 3_000 }, ...options, play, confirm }));
}

export const seatOf = (person, name) => person.status().seats.find((seat) => seat.name === name);
export const namesOf = (person) => person.status().seats.map(({ name }) => name).sort();
/** What must be equal at all members. */
export function listOf(person) {
  const { fingerprint, games, result, data, seats } = person.status();
  return [fingerprint, games, result, data, seats.map(({ member, name, publicKey }) => [member, name, publicKey])];
}
/** The games so far, without their draws. */
export const gamesOf = (person) => person.status().result.map(({ number, data, guesses }) => [number, data, ...guesses]);

export const untilAll = (people, what, test) => until(what, () => people.every((person) => test(person.status(), person)));
/** Waits for a break with this many seats. */
export const untilSeats = (people, count) => untilAll(people, `all are in a break of ${count}`, ({ state, seats }) => state === 'break' && seats.length === count);
export const untilGames = (people, count) => untilAll(people, `${count} games have ended`, ({ state, games }) => state === 'break' && games === count);

/** The first of the people is the host. */
export async function start(people) {
  await until('all are seated', () => people[0].status().seats.length === people.length);
  await people[0].start({ data: 'an evening ä🌿' });
  await untilSeats(people, people.length);
}
export async function guess(person, value) {
  await (await until('it may guess', () => person.question?.answer))(value);
}
/** Plays one game, which the `watchers` sit out. */
export async function playGame(players, watchers = []) {
  const number = players[0].status().games + 1;
  await Promise.all([...watchers.map((person) => person.ready(false)), ...players.map((person) => person.ready())]);
  await Promise.all(players.map((person) => guess(person, `guess ${number}`)));
  await untilGames([...players, ...watchers], number);
}
/** Each of the `members` votes against a seat while it is present, since a vote against an absent one ends when that connects. */
export async function voteOut(members, name) {
  for (const member of members) {
    await until('the seat is present', () => seatOf(member, name).isPresent);
    await member.remove(seatOf(member, name).member);
  }
}
/** Each of the `members` votes for the knock of `newcomer`, once it sees that. */
export async function approve(members, newcomer) {
  const code = await until('it knocks', () => newcomer.status().code);
  await untilAll(members, 'they see the knock', ({ knocks }) => knocks.some((knock) => knock.code === code));
  await Promise.all(members.map((member) => member.approve(code)));
}
