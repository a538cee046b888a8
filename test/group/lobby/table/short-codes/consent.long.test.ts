// When a weaker list needs only consent, and when liars could have signed it.
import { expect, test } from 'vitest';
import { CHECKS } from '../../../../../src/group/lobby/table/checks.ts';
import { isLeftAlone } from '../../../../../src/screens/table/checks.ts';
import { variants } from '../../../../kit/runs.ts';
import { asked, CodeScene, checksOf, falseSeat, holderOf, seatFor } from './scene.ts';

/** A unanimous table admits Zoe. The honest members decline that ordinary list, in which the liars are a quorum. */
async function decline(size, honestCount) {
  const scene = new CodeScene({ options: { unanimousUpTo: size } });
  const people = await scene.begin(size);
  const honest = people.slice(0, honestCount).map(asked);
  const zoe = await scene.admit('Zoe', people);
  await scene.until(() => honest.every(({ answer }) => answer));
  for (const one of honest) {
    expect(checksOf(one).consent).toMatchObject({ come: ['Zoe'], wasUnanimous: true });
    one.answer(false);
  }
  await scene.until(() => honest.every(({ status }) => status.error?.reason === 'declined'));
  const keys = await scene.seize([...people.slice(honestCount), zoe]);
  const declined = honest[0].storedSitting;
  /** Shows one victim the old names with false keys and scores. A bad relay keeps the honest apart. */
  async function forgeFor(victim, fields) {
    const seats = people.map((one) => (one === victim ? seatFor(holderOf(one)) : falseSeat(one.name)));
    scene.passes = ({ from }, device) => device === victim && !honest.includes(from);
    await scene.forge(scene.changeOf(declined, { seats, games: 9, ...fields }), declined, keys);
    await scene.pass(3_000);
  }
  return { scene, honest, declined, forgeFor };
}

test.each(
  variants([
    [3, 1],
    [6, 2],
  ]),
)('what a declined list has signed needs the fingerprint (%i seats, %i honest)', async (size, count) => {
  const { scene, honest, forgeFor } = await decline(size, count);
  for (const victim of honest) {
    await forgeFor(victim);
    expect([victim.status.games, checksOf(victim).consent]).toEqual([9, undefined]);
    await victim.reload();
    await scene.until(() => victim.status.state === 'confirming');
    expect(checksOf(victim)).toMatchObject({ consent: undefined, own: { digits: undefined } });
  }
});

test.each([{}, { unanimousUpTo: 4 }])(
  'a sitting that claims to be no change cannot bring other keys under the certified fingerprint (%o)',
  async (terms) => {
    const { honest, declined, forgeFor } = await decline(3, 1);
    const [anna] = honest;
    const { fingerprint } = anna.status;
    await forgeFor(anna, { isChange: false, ...terms });
    expect([anna.storedSitting, anna.status.fingerprint]).toEqual([declined, fingerprint]);
  },
);

test('a certified unanimous list certifies the next, and consent covers all since the accepted one', async () => {
  const scene = new CodeScene();
  const [anna, , cleo, dan] = await scene.begin(4);
  asked(anna);
  await scene.leave(cleo);
  await scene.until(() => anna.answer);
  await scene.leave(dan);
  await scene.until(() => anna.names.length === 2);
  expect(checksOf(anna).consent).toEqual({
    gone: ['Cleo', 'Dan'],
    come: [],
    wasUnanimous: false,
    liarsBefore: 1,
  });
});

test('a game that the others play under a certified list keeps it certified', async () => {
  const scene = new CodeScene();
  const people = await scene.begin(3);
  const [anna, ...others] = people;
  asked(anna);
  others.push(await scene.admit('Zoe', people));
  await scene.until(() => others.every((one) => one.status.state === 'break' && one.names.length === 4));
  await scene.ready(others, true);
  await scene.until(() => anna.status.games === 1);
  expect(checksOf(anna).consent).toMatchObject({ come: ['Zoe'] });
});

test('a list that a page without short codes has stored needs the fingerprint', async () => {
  const scene = new CodeScene();
  const [anna, , cleo] = await scene.begin(4);
  await asked(anna).reload({ [CHECKS]: false });
  await scene.leave(cleo);
  await scene.until(() => anna.answer);
  await anna.reload();
  expect([anna.status.state, checksOf(anna).consent]).toEqual(['confirming', undefined]);
});

test('the screens accept a list of one unasked only if it is certified', async () => {
  const {
    honest: [anna],
    forgeFor,
  } = await decline(3, 1);
  await forgeFor(anna, { seats: [seatFor(holderOf(anna))] });
  expect([anna.status.games, anna.status.seats.length]).toEqual([9, 1]);
  expect(isLeftAlone(anna.status, anna.status)).toBe(false);
});
