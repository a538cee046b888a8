// The texts of the screens in each language. The compiler checks that none is missing.
import { tokenizer, tokTypes } from 'acorn';
import { transformSync } from 'esbuild';
import { describe, expect, test } from 'vitest';
import { parseInvitation } from '../../src/group/lobby/invitation.ts';
import { de } from '../../src/screens/de.ts';
import { es } from '../../src/screens/es.ts';
import { fr } from '../../src/screens/fr.ts';
import { ja } from '../../src/screens/ja.ts';
import { explain } from '../../src/screens/page/explain.ts';
import { isolated } from '../../src/screens/page/words.ts';
import { ENGLISH } from '../../src/screens/texts/english.ts';
import { YOU } from '../../src/screens/texts/grammar.ts';
import { TEXTS } from '../../src/screens/texts/language.ts';
import { read, tree } from '../kit/tree.ts';

const LANGUAGES = { de: de[TEXTS], es: es[TEXTS], fr: fr[TEXTS], ja: ja[TEXTS] };
const people = (...names) => names.map((name) => (name === YOU ? YOU : isolated(name)));
const plain = (text) => text.replace(/[\u2068\u2069]/g, '').replaceAll('\u00a0', ' ');

/** Arguments for a text, by the names of the English parameters. Each can be found again in the result. */
function partsFor(name: string) {
  const parameters = /\(([^)]*)\)/.exec(String(ENGLISH[name]))[1].split(', ');
  return parameters.map((parameter, at) => {
    if (/^(?:people|senders|witnesses|outsiders|items)$/.test(parameter)) return people(`Q${at}a`, `Q${at}b`);
    if (/^(?:isLong|needsOldDevice)$/.test(parameter)) return true;
    return /^(?:name|owner|digits)$/.test(parameter) ? `Q${at}` : 71 + 2 * at;
  });
}

function sampleOf(texts, name: string): string {
  const text = texts[name];
  return plain(typeof text === 'function' ? text(...partsFor(name)) : Object.values(text).join(''));
}

describe.each(Object.entries(LANGUAGES))('%s', (_, texts) => {
  const names = Object.keys(ENGLISH);

  test('leaves no sentence in English', () => {
    const untranslated = names.filter((name) => sampleOf(texts, name) === sampleOf(ENGLISH, name));
    expect(untranslated.filter((name) => !['space', 'comma', 'winsOf', 'no'].includes(name))).toEqual([]);
  });

  test('has every name, code and number that the English has', () => {
    const partsIn = (all, name) => [
      name,
      sampleOf(all, name)
        .match(/Q\d[ab]?|7\d|\b(?:16|20|32)\b/g)
        ?.sort(),
    ];
    for (const name of names) expect(partsIn(texts, name)).toEqual(partsIn(ENGLISH, name));
  });

  test.each([
    [/“Try again”/, 'tryAgain'],
    [/[Tt]ap Leave/, 'leave'],
    [/“Leave anyway”/, 'leaveAnyway'],
    [/“Open a new table”/, 'newTable'],
    [/tap No/, 'no'],
  ])('calls the button of %s by its label', (pattern, button) => {
    const mentions = names.filter((name) => pattern.test(sampleOf(ENGLISH, name)));
    expect(mentions).not.toEqual([]);
    for (const name of mentions) expect(sampleOf(texts, name)).toContain(plain(texts[button]));
  });

  test.each([
    ['“same”', 'answerSame'],
    ['“I have none”', 'sayNone'],
  ])('has one word for %s', (word, source) => {
    const [quoted] = /[„«「].*?[“»」]/.exec(sampleOf(texts, source));
    for (const name of names.filter((one) => sampleOf(ENGLISH, one).includes(word)))
      expect(sampleOf(texts, name)).toContain(quoted);
  });
});

test.each([
  ['de', 'gaveUp', [people(YOU)], 'Du hast aufgegeben.'],
  ['de', 'gaveUp', [people('Ben', YOU)], 'Ben und du habt aufgegeben.'],
  ['de', 'waitingFor', [people(YOU, 'Ben', 'Cleo')], 'Warten auf dich, Ben und Cleo.'],
  ['de', 'waitingFor', [people('A', 'B', 'C', 'D')], 'Warten auf 4 Personen.'],
  ['de', 'winCount', [1], '1 Sieg'],
  ['es', 'winners', [people('Ana', 'Isabel')], 'Ganan Ana e Isabel'],
  ['es', 'waitingFor', [people(YOU)], 'Faltas tú.'],
  ['es', 'winCount', [2], '2 victorias'],
  ['fr', 'tooManyLetIn', [2, 0], 'On a laissé entrer 2 personnes, mais la table a 0 place libre.'],
  ['fr', 'deviceAsks', people('Émile'), 'Un autre appareil demande la place d’Émile.'],
  ['fr', 'gaveUp', [people('Ben', YOU)], 'Ben et vous avez abandonné.'],
  ['ja', 'gaveUp', [people('Ben', YOU)], 'Ben、あなたが降参しました。'],
])('%s inflects %s for %j', (tag, name, parts, text) => {
  expect(plain(LANGUAGES[tag][name](...parts))).toBe(text);
});

test('a list keeps the marks of its names, so that nobody can pose as the reader', () => {
  expect(LANGUAGES.de.waitingFor([isolated('you'), YOU])).toBe('Warten auf \u2068you\u2069 und dich.');
});

test.each([
  ['https://game.example/#abc', 'linkDamaged'],
  [`https://game.example/%23${'a'.repeat(30)}`, 'linkExposed'],
])('the link %s is explained by a text of the screens', async (link, phrase) => {
  expect(await (async () => parseInvitation(link))().catch(explain)).toBe(phrase);
});

test('the pages have no words of their own', () => {
  const paths = tree('src/screens/page').filter((path) => !/(?:style|shadow|numerals)\.ts$/.test(path));
  const found = paths.flatMap((path) =>
    [...tokenizer(transformSync(read(path), { loader: 'tsx' }).code, { ecmaVersion: 'latest' })]
      .filter(({ type }) => type === tokTypes.string || type === tokTypes.template)
      .map(({ value }) => value)
      .filter((text) => /^\s*[A-Z][a-z]+\b|[a-z] [a-z]|^ [a-z]/.test(text)),
  );
  // Classes, selectors, keys and relations.
  expect([...new Set(found)].sort()).toEqual([
    ' is ',
    ' of ',
    'Escape',
    'Tab',
    'felt brief',
    'h2, form input, #board',
    'noopener external',
  ]);
});
