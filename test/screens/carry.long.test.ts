// The carry at whole tables in virtual time: on pages, and in the random evenings of the tables' campaign.
import { expect, test } from 'vitest';
import { addToTrail } from '../../src/campaigns/tables/party.ts';
import { runEvening } from '../../src/campaigns/tables/run.ts';
import { rulesOf } from '../../src/screens/table/seat.ts';
import { dataOf } from '../../src/screens/table/standings.ts';
import { seeds } from '../kit/runs.ts';
import { Pages, TERMS, textOf } from './pages.ts';

const ignore = () => {};

/** Each game costs its players a chip, unless it is one of `calledOff`. */
function eveningWithChips(calledOff = []) {
  const evening = new Pages();
  const { play } = evening;
  evening.play = async (group, game) => {
    game.show(game.carried);
    await play(group, game);
    if (calledOff.includes(game.number)) return {};
    const members = new Map(game.players.map((one) => [one, (game.carried?.members.get(one) ?? 100) - 1]));
    return { carry: { table: game.number, members } };
  };
  return evening;
}

/** What the last game of this page has got, by typed name. */
function carriedAt({ seat }) {
  const { table, members = [] } = seat.state.view ?? {};
  return {
    table,
    ...Object.fromEntries([...members].map(([member, chips]) => [seat.nameOf(member), chips])),
  };
}

test('chips outlast a reload, a game that is called off and changes of seats', async () => {
  const evening = eveningWithChips([2]);
  const [anna, ben, cleo] = await evening.start(['Anna', 'Ben', 'Cleo']);
  await evening.finishGame([anna, ben, cleo]);
  ben.close();
  await ben.open();
  await cleo.tap(/^Leave$/);
  await cleo.tap(/^Yes, leave$/);
  await cleo.reads(/You have left the table/);
  await evening.finishGame([anna, ben]);
  for (const page of [anna, ben]) expect(carriedAt(page)).toEqual({ table: 1, Anna: 99, Ben: 99 });
  await evening.finishGame([anna, ben]);
  expect(carriedAt(ben)).toEqual({ table: 1, Anna: 99, Ben: 99 });

  const back = await evening.page('new phone').open('cle\u043e');
  await anna.reads(/Cleo asks to join/);
  expect(textOf(anna.cards[0])).toContain('goes on with what a former player had');
  for (const page of [anna, ben]) await page.tap(/^Same digits: let Cleo in/);
  await back.tap(/^Yes to both/);
  await back.reads(/has not counted them\. Accept them only.* Anna 98 Ben 98 Cleo 99 For the whole table 3/);
  await back.tap(/^Yes: go on with these values/);
  await evening.until(() => back.status.seats.some(({ plays }) => plays));
  back.moves = true;
  await evening.finishGame([anna, ben]);
  for (const page of [anna, ben, back])
    expect(carriedAt(page)).toEqual({ table: 3, Anna: 98, Ben: 98, Cleo: 99 });
  await anna.tap(/^Rules, code and link/);
  await anna.reads(/It keeps the wins.* It also keeps values such as chips/);
});

test('data of version 2 brings no chips', async () => {
  const evening = eveningWithChips();
  const rows = [{ name: 'Anna', wins: 1, carry: 1e6 }];
  const data = JSON.stringify({
    standings: 2,
    version: TERMS.version,
    rows,
    carry: { table: 7, hasMembers: true },
  });
  evening.openTable = ({ device, name }) => evening.invite(device, { profile: name, seatsMax: 12, data });
  const pages = await evening.start(['Anna', 'Ben']);
  await evening.finishGame(pages);
  await evening.finishGame(pages);
  expect(carriedAt(pages[1])).toEqual({ table: 1, Anna: 99, Ben: 99 });
});

test.each(seeds(8))(
  'in the random evening %i, every game gets what the games before have left',
  async (seed) => {
    /** By the number of a game: its typed names, and what each run of it has got. */
    const games = new Map();
    const isCalledOff = (number) => (number + seed) % 3 === 0;
    async function rules(group, last, about, think) {
      const nameOf = (member) => about.seats.find((seat) => seat.member === member).name;
      let trail: unknown;
      async function play(_, { number, players, carried }) {
        const got = carried && {
          table: carried.table,
          values: [...carried.members].map(([one, list]) => [nameOf(one), list]),
        };
        const runs = [...(games.get(number)?.runs ?? []), got];
        games.set(number, { seats: about.seats.map(({ name }) => name), players: players.map(nameOf), runs });
        trail = await addToTrail(group, last?.trail, about, think);
        const members = new Map(players.map((one) => [one, [...(carried?.members.get(one) ?? []), number]]));
        return isCalledOff(number) ? {} : { carry: { table: number, members } };
      }
      const wrapped = rulesOf({ terms: TERMS, play }, {}, ignore, ignore);
      const standings = await wrapped(group, last?.standings, { ...about, data: dataOf(TERMS.version) });
      return { trail, standings };
    }
    const report = await runEvening({ seed }, { rules, trailOf: ({ trail }) => trail });
    expect(report.violations).toEqual([]);
    expect(games.size).toBeGreaterThanOrEqual(report.games);

    const played = new Map();
    let table: number | undefined;
    for (const [number, { seats, players, runs }] of [...games].sort(([one], [other]) => one - other)) {
      const values = new Map(
        seats.filter((name) => played.has(name)).map((name) => [name, played.get(name)]),
      );
      for (const got of runs)
        expect(got && { ...got, values: new Map(got.values) }).toEqual(table && { table, values });
      if (isCalledOff(number)) continue;
      table = number;
      for (const name of players) played.set(name, [...(played.get(name) ?? []), number]);
    }
  },
);
