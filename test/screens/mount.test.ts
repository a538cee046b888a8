// The entry point in Node, and the errors of `mountTable`.
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import * as v from 'valibot';
import { expect, test } from 'vitest';
import { QuorumcastError } from '../../dist/group.js';

const require = createRequire(import.meta.url);
const { mountTable, ...others } = require('quorumcast/screens');

const BUNDLED = new URL('../../dist/bundled/', import.meta.url);
/** An entry point with its parts. */
const textOf = (entry: string): string =>
  readdirSync(BUNDLED)
    .filter((name) => name === `${entry}.mjs` || name.startsWith(`${entry}-part-`))
    .map((name) => readFileSync(new URL(name, BUNDLED), 'utf8'))
    .join('');

const GAME = { version: 'test 1', play: async () => ({}), onChange() {} };
const WATCHERS = { schema: v.null(), sceneOf: () => null, onChange() {} };

test('it loads in Node, where mountTable names what is missing', () => {
  expect(Object.keys(others)).toEqual(['runGame']);
  expect(() => mountTable(null, GAME)).toThrow(QuorumcastError);
  expect(() => mountTable(null, { ...GAME, seatsMin: 1, seatsMax: 1, watchers: WATCHERS })).toThrow(
    'needs a browser',
  );
});

test.each(['de', 'es', 'fr', 'ja'])('it accepts the language %s, and does not contain it', (tag) => {
  const language = require(`quorumcast/screens/${tag}`)[tag];
  expect(() => mountTable(null, { ...GAME, language })).toThrow('needs a browser');
  const localesIn = (entry) => textOf(entry).match(/(?<=locale: ")\w+/g);
  expect([localesIn('screens'), localesIn(`screens-${tag}`)]).toEqual([['en'], [tag]]);
});

test('it carries the licences of what it bundles, and imports none of that', () => {
  const text = textOf('screens');
  expect(text.match(/(?<=^## )\S+/gm)).toEqual(['quorumcast', 'preact', 'uqr', 'valibot']);
  const imported = new Set(text.match(/(?<=^(?:import .*|\}) from ")(?!@noble\/|\.\/screens-part-)[^"]+/gm));
  expect([...imported].sort()).toEqual(['./lobby-staged.mjs', 'quorumcast/group']);
});

test.each([
  [{ draw() {} }, 'mountTable has no option "draw"'],
  [{ version: undefined }, '`version` must be a text'],
  [{ version: 'x'.repeat(33) }, '`version` must be a text'],
  [{ play: undefined }, '`play` must be a function'],
  [{ onChange: 'draw' }, '`onChange` must be a function'],
  [{ language: 'de' }, '`language` must be one of the languages of quorumcast'],
  [{ language: null }, '`language` must be one of'],
  [{ language: require('quorumcast/screens/de') }, '`language` must be one of'],
  [{ seatsMax: 13 }, '`seatsMax` must be an integer from 2 to 12'],
  [{ seatsMax: 1 }, '`seatsMax` must be an integer from 2 to 12'],
  [{ seatsMin: 5, seatsMax: 4 }, '`seatsMin` must be an integer from 1 to 4'],
  [{ unanimousUpTo: 2 }, '`unanimousUpTo` must be an integer from 3 to 64'],
  [{ group: 5 }, '`group` of mountTable takes its options as one object'],
  [{ group: { quota: 1 } }, '`group` of mountTable has no option "quota"'],
  [{ relay: 'https://relay.example/' }, '`relay` must be a wss: or ws: URL'],
  [{ relays: 'wss://relay.example/' }, '`relays` must be a list'],
  [{ relays: ['wss://a.example/, wss://b.example/'] }, 'each of `relays` must be'],
  [{ watchers: { ...WATCHERS, draw() {} } }, '`watchers` of mountTable has no option "draw"'],
  [{ watchers: { ...WATCHERS, schema: {} } }, '`watchers.schema` must be a Standard Schema'],
  [{ watchers: { ...WATCHERS, sceneOf: undefined } }, '`watchers.sceneOf` must be a function'],
])('the options %j are refused', (options, message) => {
  expect(() => mountTable(null, { ...GAME, ...options })).toThrow(message);
});
