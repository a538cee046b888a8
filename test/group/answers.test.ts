import { expect, onTestFinished, test } from 'vitest';
import * as z from 'zod';
import { encodeUtf8 } from '../../src/base/utf8.ts';
import { readAnswer, writeAnswer } from '../../src/group/ask/answers.ts';

const fail = () => {
  throw new Error('the refinement failed');
};

test.each([
  ['throws', z.number().refine(fail)],
  ['rejects', { '~standard': { validate: async () => fail() } }],
])(
  'a schema that %s gives no answer, and no unhandled rejection that would end the process',
  async (_, schema) => {
    const unhandled = [];
    const listener = (error) => unhandled.push(error);
    process.on('unhandledRejection', listener);
    onTestFinished(() => void process.off('unhandledRejection', listener));
    expect(readAnswer(encodeUtf8('1'), schema)).toHaveProperty('reason');
    // Node reports rejections once the promise callbacks of this turn have run.
    await new Promise(setImmediate);
    expect(unhandled).toEqual([]);
  },
);

test("a liar's deep answer does not reach the schema, whose stack might suffice only at some members", () => {
  const nested = (depth) => `${'['.repeat(depth - 1)}{"a":"[["}${']'.repeat(depth - 1)}`;
  const counts = (depth) => 'value' in readAnswer(encodeUtf8(nested(depth)), z.json());
  expect([32, 33, 500].map(counts)).toEqual([true, false, false]);
  expect(() => writeAnswer(JSON.parse(nested(33)), undefined)).toThrow('at most 32 levels');
});
