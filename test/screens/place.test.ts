// What the screens read from the page's address.
import { expect, onTestFinished, test, vi } from 'vitest';
import { hasInvitation, home, linkTo, profile, watchCode } from '../../src/screens/page/place.ts';

const LINK = 'a1'.repeat(44);

function at(address: string): void {
  vi.stubGlobal('location', new URL(address));
  onTestFinished(() => void vi.unstubAllGlobals());
}

test.each([
  [`#${LINK}`, true],
  [`#${LINK}.`, true],
  [`#${LINK.slice(0, 40)}`, true],
  [`%23${LINK}`, true],
  ['#04a1b2c3d4e5', true],
  [`%23watch-2${LINK}`, true],
  ['', false],
  ['#', false],
  ['#rules', false],
  ['#watch-the-video', false],
  ['#/games/dice/how-to-play-with-your-friends', false],
  ['?colour=%23ff0000', false],
])('"%s" is meant as an invitation: %s', (rest, isSo) => {
  at(`https://dice.example/${rest}`);
  expect([hasInvitation(), watchCode()]).toEqual([isSo, undefined]);
  expect(home()).toBe(`https://dice.example/${rest.startsWith('?') ? rest : ''}`);
});

test('only on this computer can an address choose another player', () => {
  at(`http://localhost:5173/?player=2#${LINK}`);
  expect(profile()).toBe('2');
  at(`https://dice.example/?player=2#${LINK}`);
  expect(profile()).toBe('');
});

test("a link keeps the page's query, but not this tab's player", () => {
  at(`http://localhost/games?name=dice&player=2#${LINK}`);
  expect(linkTo('other')).toBe('http://localhost/games?name=dice#other');
});
