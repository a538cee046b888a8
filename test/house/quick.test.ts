import { describe, expect, test } from 'vitest';
import { selectTests } from '../../scripts/check/quick/selection.mjs';
import { ROOT } from '../kit/tree.ts';
import { ROOMS } from './rules/layers.ts';

// What `npm run test:quick` selects. `quick.long.test.ts` runs the command.

const select = (...args: string[]) => selectTests(args, ROOT, ROOT);

test.each(Object.keys(ROOMS))('%s has quick tests, and gets no others', (room) => {
  const { files, problem } = select(room);
  expect(problem).toBeUndefined();
  expect(files.filter((file) => !file.startsWith(`${room}/`) || file.includes('.long.'))).toEqual([]);
});

test.each(['src/protocol', 'test/protocol', './src/protocol/', `${ROOT}test/protocol`])(
  '%s means the same as the name of the room',
  (argument) => expect(select(argument)).toEqual(select('protocol')),
);

test('a path may start in the folder in which npm was called', () => {
  expect(selectTests(['order'], ROOT, `${ROOT}src/protocol`)).toEqual(select('protocol/order'));
});

test('a test stands for itself, and a source for the nearest folder of tests', () => {
  expect(select('test/kit/search.test.ts').files).toEqual(['kit/search.test.ts']);
  expect(select('src/base/signal.ts').files).toEqual(expect.arrayContaining(select('base').files));
  expect(select('src/protocol/order/total-order.ts').files).toEqual(
    expect.arrayContaining(select('protocol/order').files),
  );
});

test.each([
  ['src/node/log/late-votes.ts', 'protocol/agreement/bracha87/late-phases.test.ts'],
  ['src/screens/game/moves.ts', 'screens/game/liars.test.ts'],
  ['src/screens/page/knocks.tsx', 'screens/checks.test.ts'],
  ['src/group/lobby/table/short-codes/exchange.ts', 'group/lobby/table/short-codes/liars.test.ts'],
  ['src/group/lobby/table/short-codes/chain.ts', 'group/lobby/table/short-codes/liars.test.ts'],
  ['src/node/log/decision-archive.ts', 'host/storage/archive.test.ts'],
  ['template-group', 'screens/page.test.ts'],
  ['template-group/game.ts', 'system/examples/dice-rules.test.ts'],
  ['examples/cards', 'system/examples/cards/page.test.ts'],
  ['examples/signing', 'system/examples/signing/sign.test.ts'],
])('%s also stands for %s, which loads it', (path, file) => {
  const { files } = select(path);
  expect(files).toContain(file);
  expect(files).not.toContain('base/signal.test.ts');
});

test('it says what it leaves out, and how to run that', () => {
  const { files, notes } = select('system');
  expect(files).not.toContain('system/process/main-jobs.test.ts');
  expect(notes.join('\n')).toMatch(
    /files for a browser: npm run test:browser\n.*long tier: npm run test:long -- test\/system\/\n.*--mode short .*main-jobs\.test\.ts/,
  );
});

describe('nothing runs', () => {
  test.each([
    ['protocl', 'There is no folder or file "protocl".'],
    ['protocol/ordre', 'There is no folder or file "protocol/ordre".'],
    ['docs', 'No folder of tests belongs to "docs".'],
    ['..', 'No folder of tests belongs to "..".'],
    ['test/house/quick.long.test.ts', 'No quick test is in test/house/quick.long.test.ts'],
  ])('for %s', (argument, problem) => expect(select(argument)).toMatchObject({ files: [], problem }));

  test('if one of several folders is unknown', () => {
    expect(select('base', 'protocl')).toMatchObject({
      files: [],
      notes: [expect.stringContaining('protocol')],
    });
  });
});
