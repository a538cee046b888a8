import { expect, test } from 'vitest';
import { helpersAmong } from '../../../../scripts/build/rules-engine/helpers.mjs';
import { coveredStores, NEAR } from '../../../../scripts/build/rules-engine/marks.mjs';
import { OP } from '../../../../scripts/build/rules-engine/wasm.mjs';

const STORE = 'get:0 i32 store8';

test.each([
  ['through the same variable', `${STORE} call ${STORE}:${NEAR}`, 1],
  ['in and after a later branch', `${STORE} if ${STORE} else ${STORE} end ${STORE}`, 3],
  ['far from its base', `${STORE} ${STORE}:${NEAR + 1}`, 0],
  ['after one far from its base', `${STORE}:${NEAR + 1} ${STORE}`, 0],
  ['to a computed address', `${STORE} get:0 i32 add i32 store8`, 0],
  ['to the result of a call', `${STORE} get:0 call i32 store8`, 0],
  ['after an assignment in a branch', `${STORE} if i32 set:0 end ${STORE}`, 0],
  ['after one that assigns its own base', `get:0 i32 tee:0 store8 ${STORE}`, 0],
  ['after one that may be skipped', `if ${STORE} else ${STORE} end block branchIf ${STORE} end ${STORE}`, 0],
  ['in a loop that moves on', `${STORE} loop ${STORE} i32 set:0 branch end`, 0],
])('a store %s: in `%s`, %i need no mark', (_, code, count) => {
  const instructions = code.split(' ').map((word) => {
    const [name, detail = 0] = word.split(':');
    return { op: OP[name], detail: Number(detail) };
  });
  expect(coveredStores(instructions).size).toBe(count);
});

test.each([1, 2, 3, 4, 9])(
  'in a recursion through %i short functions at least every fourth pays',
  (length) => {
    const ring = Array.from({ length }, () => ({ instructions: [], callees: [] }));
    for (const [i, { callees }] of ring.entries()) callees.push(ring[(i + 1) % length]);
    expect(length - helpersAmong(ring).size).toBe(Math.ceil(length / 4));
  },
);
