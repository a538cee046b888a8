// Runs in a page: draws the screens in many states at once, each at a seat whose status is made up.
import { h } from 'preact';
import { de } from '../../../src/screens/de.ts';
import { es } from '../../../src/screens/es.ts';
import { fr } from '../../../src/screens/fr.ts';
import { ja } from '../../../src/screens/ja.ts';
import { App } from '../../../src/screens/page/app.tsx';
import * as rest from '../../../src/screens/page/rest.ts';
import { addStyle } from '../../../src/screens/page/shadow.ts';
import { draw } from '../../../src/screens/page/text.ts';
import { ENGLISH } from '../../../src/screens/texts/english.ts';
import { TEXTS } from '../../../src/screens/texts/language.ts';
import { fakeSeat } from '../../kit/fake-seat.ts';

const LANGUAGES = { en: ENGLISH, de: de[TEXTS], es: es[TEXTS], fr: fr[TEXTS], ja: ja[TEXTS] };
const NAMES = ['Anna', 'Ben', 'Cleo', 'Maximilian'];
const DIGITS = { digits: '482913', isComing: false, missing: [] };
const AWAY = { isPresent: false };
const KNOCKS = [
  { name: 'Friederike', code: 'A', approvedBy: [], refusedBy: ['id-Ben'] },
  { name: 'Maximilian', code: 'B', approvedBy: [], replaces: 'id-Maximilian' },
];

function resultOf(winners: string[], hasWinners = true) {
  const rows = [...NAMES, 'Former'].map((name) => ({
    name,
    wins: 12,
    last: { hasWon: winners.includes(name), score: -1234.5 },
  }));
  return { standings: 1, version: 'test 1', rows, ...(hasWinners && { hasWinners }) };
}

const everybody = (fields) => Object.fromEntries(NAMES.map((name) => [name, fields]));
const asked = (checks, isFirst = true) => [
  { state: 'confirming', result: resultOf(['Ben', 'Cleo', 'Maximilian']), checks },
  { check: { isFirst } },
];

/** The status and the state of each. */
const STATES = {
  name: [{ state: 'unnamed', games: 0, result: resultOf([]) }, { hasSat: false }],
  lobby: [{ state: 'seated', games: 0, seats: everybody(AWAY) }, { hasSat: false }],
  start: asked({ isStart: true, own: DIGITS }),
  newcomer: asked({ own: { ...DIGITS, missing: ['Maximilian'] }, isRenewed: true, unheardMax: 1 }),
  noDigits: asked({ own: { isComing: true, missing: ['Ben'] } }),
  consent: asked({ consent: { gone: ['Eva'], come: ['Ben'], wasUnanimous: true } }, false),
  knocking: [{ state: 'knocking', checks: { own: DIGITS, canRenew: true } }, { hasSat: false }],
  knocks: [{ knocks: KNOCKS, checks: { knocks: { A: DIGITS, B: DIGITS } } }],
  playing: [
    { state: 'playing', knocks: KNOCKS, checks: { knocks: { A: DIGITS } } },
    { giveUp() {}, gaveUp: ['id-Anna'] },
  ],
  ready: [{ result: resultOf(['Ben', 'Cleo', 'Maximilian']), seats: everybody({ plays: true }) }],
  sittingOut: [{ result: resultOf([], false), seats: everybody({ plays: false }) }],
  checking: [{ result: resultOf([]), seats: everybody({ isConfirming: true }) }],
  declined: [{ result: resultOf([]), seats: { Maximilian: { hasDeclined: true } } }],
  absent: [{ result: resultOf(['Anna']), seats: { Maximilian: AWAY } }],
  stopped: [{ result: resultOf(['Anna']), seats: { Cleo: AWAY, Maximilian: AWAY } }],
  calledOff: [{ games: 12 }, { secrets: { calledOffBy: ['id-Ben'], cheats: ['id-Cleo'] } }],
  failed: [{ state: 'playing' }, { error: new Error('no luck') }],
  leaving: [
    { state: 'leaving', games: 12, seats: { Maximilian: AWAY } },
    { isLeaving: true, secrets: { calledOffBy: ['id-Ben'] } },
  ],
  otherRules: [{ data: '' }],
};

/** Returns a function that draws them again, with every fold open or closed. The open fold of a vote hides other parts. */
globalThis.openGallery = (tag: string) => {
  const redraws = Object.entries(STATES).map(([id, [status, state]]) => {
    const seat = { ...fakeSeat('test 1', NAMES, LANGUAGES[tag]), isHost: true, watchers: { sceneOf() {} } };
    seat.set(status, state);
    if (state?.check) state.check.roster = seat.status();
    const element = document.body.appendChild(Object.assign(document.createElement('main'), { id }));
    const root = element.attachShadow({ mode: 'open' });
    return (isOpen: boolean) => {
      draw(h(App, { setup: seat, seat, rest, ways: {}, pageLang: 'en' }), root);
      addStyle(root);
      for (const fold of root.querySelectorAll('details')) fold.open = isOpen;
    };
  });
  return (isOpen: boolean) => {
    for (const redraw of redraws) redraw(isOpen);
  };
};
