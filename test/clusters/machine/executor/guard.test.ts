import { execFileSync } from 'node:child_process';
import * as v from 'valibot';
import { expect, test } from 'vitest';
import { GUARD } from '../../../../src/clusters/host/platform/guard.ts';
import { alone, thrownBy } from '../../../kit/executor.ts';

const GUARD_URL = new URL('../../../../dist/clusters/host/platform/guard.js', import.meta.url).href;

const ODD = [
  () => Date.parse('0001-13-01'),
  () => Date.parse('2030-02-29'),
  () => Date.parse('1900-02-29'),
  () => Date.parse('2030-01-00'),
  () => Date.parse('2030-01-31T25:00Z'),
  () => Date.parse(['2030-01-31T12:00']),
  () => Date.parse(5),
  () => new Date(['2030-01-31T12:00']),
  () => new new Date(0).constructor(),
  () => new Date(0).getYear(),
  () => new URL('https://münchen.example'),
  () => new URL('https://XN--mnchen-3ya.example'),
  () => new URL('https:m%C3%BCnchen.example'),
  () => new URL('/a', 'https://münchen.example'),
  () => new URL('https://shop.example/a^b'),
  () => new URL('urn:/..'),
  () => URL.canParse(['https://münchen.example']),
  ...(URL.parse ? [() => URL.parse('https://münchen.example')] : []),
];

test.each(ODD)('%s is refused from the second revision on, and replays as it was before', (call) => {
  const { order } = alone({ transact: () => void call() });
  expect(order.submit(0).accepted).toBe(true);
  expect(order.revise().submit(0).error.cause).toMatchObject({ code: 'ERR_USAGE' });
});

test.each([
  () => Date.parse('2000-02-29'),
  () => Date.parse('2030'),
  () => Date.parse('2030-12-31T23:59:59.123456+05:30'),
  () => Date.parse('2030-12-31T24:00Z'),
  () => new Date(new Date(7)).getTime(),
  () => new Date({ valueOf: () => 7 }).getTime(),
  () => new Date(null).getTime(),
  () => new URL('https://anna@Shop.example:443/.well-known/a%20b?q=../%C3%BC#top').href,
  () => new URL('b', new URL('https://shop.example/a/')).href,
  () => new URL('mailto:anna@shop.example') instanceof URL,
  () => ['no URL', 'https://', 'https://[::1]/'].map((text) => URL.canParse(text)),
])('%s works under the guard as it does without', (call) => {
  expect(GUARD.during(call)).toEqual(call());
});

test('`URL.canParse` gives one answer however often it is called, and `v.url()` takes ordinary URLs', () => {
  const schema = v.pipe(v.string(), v.url());
  const answers = (isStrict) =>
    GUARD.during(
      () =>
        new Set(Array.from({ length: isStrict ? 1 : 20_000 }, () => URL.canParse('https://münchen.example'))),
      isStrict,
    );
  expect([...answers(false)]).toEqual([true]);
  expect(thrownBy(() => answers(true)).code).toBe('ERR_USAGE');
  const { order } = alone({ command: schema, transact: () => 0 });
  order.revise();
  expect([
    order.submit('https://shop.example').accepted,
    order.submit('https://münchen.example').code,
  ]).toEqual([true, 'invalid-command']);
});

test('the clock of Temporal is refused where Node has it', () => {
  const program = `
    globalThis.Temporal ??= { Now: { instant: () => 0 } };
    const { GUARD } = await import(${JSON.stringify(GUARD_URL)});
    try { GUARD.during(() => Temporal.Now.instant()); } catch (error) { console.log(error.code); }`;
  expect(execFileSync(process.execPath, ['--input-type=module', '--eval', program]).toString()).toBe(
    'ERR_USAGE\n',
  );
});

test('seconds do not depend on the zone of a member, not even when its clocks are put back', () => {
  const program = `
    const { GUARD } = await import(${JSON.stringify(GUARD_URL)});
    const autumn = () => new Date('2030-10-27T01:30:00Z');
    const moves = () => [autumn().setSeconds(0) - autumn(), autumn().setMilliseconds(0) - autumn(), new Date('1800').getSeconds()];
    console.log(moves().includes(0), GUARD.during(moves).join());`;
  const env = { ...process.env, TZ: 'Europe/Berlin' };
  expect(execFileSync(process.execPath, ['--input-type=module', '--eval', program], { env }).toString()).toBe(
    'false 0,0,0\n',
  );
});
