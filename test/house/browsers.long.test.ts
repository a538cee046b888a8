// The oldest browsers that the manual names follow from the features that the bundles use.
import { expect, test } from 'vitest';
import { STYLE } from '../../src/screens/page/style.ts';
import {
  bundleOf,
  isLaterThan,
  oldestWith,
  scriptFeatures,
  statedBrowsers,
  styleFeatures,
} from '../kit/browser-features.ts';
import { read } from '../kit/tree.ts';

/** Later features without which a table works, and what happens then. */
const OPTIONAL = {
  'api.AbortSignal.reason': 'an error has no `cause`',
  'api.CSSStyleSheet.CSSStyleSheet': 'a style element',
  'api.CSSStyleSheet.replaceSync': 'a style element',
  'api.Document.adoptedStyleSheets': 'a style element',
  'api.Document.moveBefore': 'Preact tests for it',
  'api.Navigation.currentEntry': 'no router uses the Navigation API',
  'api.Navigation.transition': 'no router uses the Navigation API',
  'api.Navigation.updateCurrentEntry': 'no router uses the Navigation API',
  'api.Navigator.wakeLock': 'the screen can lock',
  'api.WakeLockSentinel.release': 'the screen can lock',
  'api.WakeLockSentinel.released': 'the screen can lock',
  'api.Window.navigation': 'the address is checked each second',
  'css.properties.cursor.default': 'a phone has no pointer',
  'css.properties.cursor.pointer': 'a phone has no pointer',
  'css.properties.text-wrap': 'lines are uneven',
  'css.properties.text-wrap.balance': 'lines are uneven',
  'css.selectors.has': 'an open list of knocks sticks to the window',
  'css.types.color.light-dark': 'system colours',
  'javascript.builtins.ArrayBuffer.detached': '@exodus/bytes tests for it',
  'javascript.builtins.Symbol.asyncDispose': 'only `await using` calls these methods',
  'javascript.builtins.Uint8Array.fromHex': '@noble/hashes tests for it',
  'javascript.builtins.Uint8Array.toHex': '@noble/hashes tests for it',
};

/** Members of the bundles' own objects that have the name of a later feature. */
const NAMESAKES =
  `adopt bytes difference drop estimate getPublicKey memory move pause read restore role serial share take windows`.split(
    ' ',
  );

const script = await bundleOf(['quorumcast/screens', 'quorumcast/group', 'quorumcast/lobby']);
const used = [...scriptFeatures(script), ...styleFeatures(STYLE)];
const needed = used.filter((one) => !(one in OPTIONAL) && !NAMESAKES.includes(one.split('.').at(-1)));

test('the manual names the oldest browsers that have all that a table needs', () => {
  const stated = statedBrowsers();
  expect(
    needed.filter((feature) => isLaterThan(stated, feature)),
    'do without these features, list them in this file, or change docs/guides/embedding.md',
  ).toEqual([]);
  expect(oldestWith(needed)).toEqual(stated);
});

test('the screens test for the features that these browsers gained last', () => {
  expect(oldestWith(['javascript.builtins.Array.findLast', 'api.Navigator.locks'])).toEqual(statedBrowsers());
});

test.each(['template-group/vite.config.ts', 'examples/cards/server/site.mjs'])(
  '%s builds for these browsers',
  (path) => {
    const { Chrome, Firefox, Safari } = statedBrowsers();
    expect(read(path)).toContain(`cssTarget: ['chrome${Chrome}', 'firefox${Firefox}', 'safari${Safari}']`);
  },
);

test('each optional feature is in use', () => {
  expect(Object.keys(OPTIONAL).filter((feature) => !used.includes(feature))).toEqual([]);
});

test.each([
  ['list.toSorted()', 'javascript.builtins.Array.toSorted'],
  ['Promise.withResolvers()', 'javascript.builtins.Promise.withResolvers'],
  ['AbortSignal.any([])', 'api.AbortSignal.any_static'],
  ['structuredClone(1)', 'api.structuredClone'],
  ['new globalThis.CompressionStream()', 'api.CompressionStream'],
  ['form.requestSubmit()', 'api.HTMLFormElement.requestSubmit'],
  ['/(?<!a)b/', 'javascript.regular_expressions.lookbehind_assertion'],
  // biome-ignore lint/suspicious/noTemplateCurlyInString: this is a script's text
  ['new RegExp(`(?<=${a})`)', 'javascript.regular_expressions.lookbehind_assertion'],
  ['class A { static {} }', 'javascript.classes.static.initialization_blocks'],
])('the script %s is found to be too new', (text, feature) => {
  expect(scriptFeatures(text).filter((one) => isLaterThan(statedBrowsers(), one))).toContain(feature);
});

test.each([
  'p { color: color-mix(in srgb, red, blue); }',
  'p { height: 100dvh; }',
  'p { grid-template-rows: subgrid; }',
  'p:dir(rtl) { margin: 0; }',
  'p { margin: 0; b { margin: 0; } }',
  '@container (width > 1em) { p { margin: 0; } }',
])('the style %s is found to be too new', (text) => {
  expect(styleFeatures(text).some((one) => isLaterThan(statedBrowsers(), one))).toBe(true);
});
