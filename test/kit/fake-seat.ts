// A seat whose status a test sets. It runs in browsers too.
import { CHECKS } from '../../src/group/lobby/table/checks.ts';
import { dataOf } from '../../src/screens/table/standings.ts';
import { ENGLISH } from '../../src/screens/texts/english.ts';

const idOf = (name: string): string => `id-${name}`;

/**
 * What `takeSeat` returns, at Anna's page. `set` replaces its status and state: by default, a break after one game. Each of `names`
 * has the member `id-NAME`, and `seats` adds to those seats by name, and `checks` to what people compare. `calls` lists what the page has asked of the table.
 */
export function fakeSeat(version: string, names = ['Anna', 'Ben'], texts = ENGLISH) {
  const calls = [];
  const methods = ['ready', 'remove', 'approve', 'refuse', 'leave', 'start', 'setName'].map((method) => [
    method,
    async (...given) => void calls.push([method, ...given]),
  ]);
  let status = {};
  const state = {};
  const nameOf = (member) => status.seats.find((seat) => seat.member === member)?.name ?? member;
  function set({ seats = {}, waitingFor = [], checks = {}, ...changes } = {}, own = {}) {
    const plays = changes.state === 'playing' || undefined;
    status = {
      state: 'break',
      games: 1,
      member: idOf('Anna'),
      unanimous: names.length < 4 || undefined,
      fingerprint: 'AAAA-BBBB',
      data: dataOf(version),
      seatsMax: 12,
      reason: '',
      ...changes,
      knocks: (changes.knocks ?? []).map((knock) => ({ refusedBy: [], ...knock })),
      [CHECKS]: {
        own: { isComing: false, missing: [] },
        knocks: {},
        arrivals: [],
        door: {},
        refused: [],
        unheardMax: 0,
        ...checks,
      },
      seats: names.map((name) => ({
        member: idOf(name),
        name,
        publicKey: `key of ${name}`,
        isPresent: true,
        against: [],
        plays,
        ...seats[name],
      })),
    };
    const members = names.map(idOf);
    const group = { name: status.member, members, status: () => ({ waitingFor: waitingFor.map(idOf) }) };
    const about = { number: status.games + (plays ? 1 : 0), players: members, seats: status.seats };
    for (const field of Object.keys(state)) delete state[field];
    Object.assign(state, { hasSat: true, group, about }, own);
  }
  set();
  const terms = { version, playersMin: 2, playersMax: 12 };
  const seat = { ...Object.fromEntries(methods), terms, texts, place: {}, state, invitation: 'link', nameOf };
  const renew = async () => void calls.push(['renew']);
  return { ...seat, [CHECKS]: { renew }, status: () => status, set, calls };
}
