import { expect, test } from 'vitest';
import { nextCluster } from '../../../../src/clusters/host/membership/definition/next.ts';
import { hasSameWitnesses } from '../../../../src/clusters/machine/beginning/first-start.ts';
import { VirtualEpochs } from '../../../kit/virtual-epochs.ts';

/** The definitions of seven members after these changes. A change with `replace` replaces that member. */
function chainAfter(changes, options = {}) {
  const stage = new VirtualEpochs(7, options);
  const chain = [stage.cluster];
  for (const { replace, ...change } of changes) {
    const members = replace && { cards: [stage.card(`new-${replace}`)], without: [replace] };
    chain.push(nextCluster(chain.at(-1), { ...change, ...members }));
  }
  return chain;
}

const isSame = (chain) => hasSameWitnesses(chain.at(-1), chain);

test.each([
  ['nothing has changed', [{}, {}], true],
  ['a member was replaced', [{ replace: 'p1' }, {}], false],
  ['f has changed', [{ faulty: 1 }], false],
  ['a complete list came with the replacement', [{ replace: 'p1', machines: [] }, {}], true],
  ['a complete list came after it', [{ replace: 'p1' }, { machines: [] }, {}], true],
  ['a complete list came before it', [{ machines: [] }, { replace: 'p1' }], false],
])('whether n−f votes speak for all earlier states if %s', (_, changes, expected) => {
  expect(isSame(chainAfter(changes))).toBe(expected);
});

test('members from before the order or a recovery do not count, and missing definitions may hide others', () => {
  expect(isSame(chainAfter([{ replace: 'p1', ordered: true }], { ordered: false }))).toBe(true);
  const [first, replaced, last] = chainAfter([{ replace: 'p1' }, {}]);
  expect(isSame([first, { ...replaced, recovered: {} }, last])).toBe(true);
  expect(isSame(chainAfter([{}, {}]).slice(1))).toBe(false);
});
