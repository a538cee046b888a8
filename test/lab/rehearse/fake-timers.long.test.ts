// Fake timers that are on before the import, as after a runner's set-up file.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

const REHEARSE = JSON.stringify(new URL('../../../dist/rehearse.js', import.meta.url));

test.each([
  ['timers do not stop a rehearsal', "require('node:test').mock.timers.enable()", 'it ends'],
  [
    'ticks are named by an error',
    'process.nextTick = () => {}',
    'fake timers have replaced `process.nextTick`',
  ],
])('early fake %s', async (_, fake, text) => {
  const program = `
    ${fake};
    async function rules(group) {
      await crypto.subtle.digest('SHA-256', new Uint8Array(20_000_000));
      await group.random('die');
    }
    import(${REHEARSE})
      .then(({ rehearse }) => rehearse(rules, { members: ['anna'] }))
      .then(() => console.log('it ends'), (error) => console.log(error.message));`;
  expect((await promisify(execFile)(process.execPath, ['-e', program])).stdout).toContain(text);
});
