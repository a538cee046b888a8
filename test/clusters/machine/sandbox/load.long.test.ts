import { createHash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { RULES_BYTES_MAX } from '../../../../src/clusters/machine/executor/model/engine-version.ts';
import { checkLoadedFields } from '../../../../src/clusters/machine/sandbox/check-fields.ts';
import { loadRulesNow } from '../../../../src/clusters/machine/sandbox/load.ts';
import {
  DEFAULT_LIMITS,
  decodeRulesFile,
  encodeRulesFile,
  isRulesFile,
  rulesDigest,
} from '../../../../src/clusters/machine/sandbox/rules-file.ts';
import { alone, thrownBy } from '../../../kit/executor.ts';
import { fileOf, loaded, rulesIn } from '../../../kit/sandbox.ts';

const sha256 = (text: string | Uint8Array) => createHash('sha256').update(text).digest('hex');
const withBody = (body: string) => Buffer.from(`quorumcast-rules 1\n${sha256(body)}\n${body}`);
const header = (fields: object) =>
  JSON.stringify({ engine: 1, limits: DEFAULT_LIMITS, codeBytes: 0, ...fields });

describe('the file', () => {
  const parts = { code: '// é€😀\n\nvar a;\n', sourceMap: '{"version":3}', limits: { memoryMiB: 16 } };
  const bytes = encodeRulesFile(parts);
  const text = Buffer.from(bytes).toString();

  test('is read as it was written, and named by its SHA-256', () => {
    expect(decodeRulesFile(bytes)).toEqual({
      ...parts,
      engine: 1,
      limits: { ...DEFAULT_LIMITS, memoryMiB: 16 },
    });
    expect(rulesDigest(bytes)).toBe(sha256(bytes));
    expect([bytes, Buffer.from(parts.code)].map(isRulesFile)).toEqual([true, false]);
  });

  test.each([
    ['nothing', Buffer.alloc(0), 'does not begin with'],
    ['a source', Buffer.from('export default {}'), 'does not begin with'],
    ['a byte order mark', Buffer.from(`\ufeff${text}`), 'byte order mark'],
    ['UTF-16', Buffer.from(`\ufeff${text}`, 'utf16le'), 'UTF-16'],
    ['CRLF', Buffer.from(text.replaceAll('\n', '\r\n')), 'CRLF'],
    ['an edit', Buffer.from(text.replace('var a', 'var b')), 'edited'],
    ['a part', bytes.subarray(0, -1), 'cut short'],
    ['a header that is no JSON', withBody('{\n\n'), 'header'],
    ['a length beyond the end', withBody(`${header({ codeBytes: 9 })}\n\n`), 'header'],
    ['no limits', withBody(`${header({ limits: null })}\n\n`), 'commandFuel'],
    ['too much', Buffer.concat([bytes, Buffer.alloc(RULES_BYTES_MAX)]), 'the limit is 4194304'],
  ])('with %s does not load, at any member', (_, given, cause) => {
    expect(loadRulesNow(given).failure).toMatchObject({
      code: 'ERR_USAGE',
      message: expect.stringContaining(cause),
    });
  });

  test('of a later release gets no verdict', () => {
    for (const later of [
      Buffer.from(text.replace('rules 1', 'rules 2')),
      withBody(`${header({ engine: 2 })}\n\n`),
    ])
      expect(thrownBy(() => loadRulesNow(later)).hint).toBe('upgrade quorumcast');
  });

  test.each([{ fuel: 1e6 }, { commandFuel: 2 ** 31 }, { memoryMiB: 1 }, { tickFuel: '100000' }])(
    'is not written with the limits %j',
    (limits) => expect(thrownBy(() => encodeRulesFile({ code: '', limits })).code).toBe('ERR_USAGE'),
  );
});

test('the ranges of the limits are part of the verdict', () => {
  const refusalOf = (limits: object) => thrownBy(() => encodeRulesFile({ code: '', limits })).message;
  expect(refusalOf({ tickFuel: 0 })).toMatch(/from 10000 to 2000000000$/);
  expect(refusalOf({ memoryMiB: 0 })).toMatch(/from 8 to 256$/);
  expect(RULES_BYTES_MAX).toBe(4_194_304);
});

test('loaded rules tell their settings', () => {
  const rules = loaded(
    "{ name: 'bank', transact() {}, onTick() {}, clients: true, queries: { a() {}, b() {} } }",
  );
  expect(rules).toMatchObject({ name: 'bank', tickMs: 1000, clients: true, queries: ['a', 'b'] });
  expect(rules).toMatchObject({ hasTick: true, hasInitial: false, hasMigrate: false, resetTime: false });
});

test.each([
  ['{ transact( }', /agreed-rules\.js:3:\d+/],
  ["require('node:fs')", /'require' is not defined \(agreed-rules\.js:3:/],
  ['{ at: Date.now(), transact() {} }', /cannot use Date\.now/],
  ['(function f() { f(); })()', /stack/],
  ['new ArrayBuffer(1e8)', /memory/],
  ['(() => { for (;;) new ArrayBuffer(6e7); })()', /fuel of 500000000;/],
  ['undefined', /no default export/],
  ['{ versions: {} }', /one version/],
  ['{ initial() {}, apply() {} }', /need "transact"/],
  ['{ async transact() {} }', /"transact" is asynchronous/],
  ['{ transact() {}, queries: { a: 1 } }', /query "a" is not a function/],
  ['{ transact() {}, command: {} }', /Standard Schema/],
  ['{ transact() {}, tickMs: 1 }', /"tickMs"/],
  ['{ transact() {}, onTick() {}, tickMs: 0 }', /never called/],
  ["{ transact() {}, name: 'My Bank' }", /"name"/],
  ["(RegExp.prototype.test = () => true, { transact() {}, name: '../bank' })", /"name"/],
  ["{ transact() {}, queries: { ['a'.repeat(65537)]() {} } }", /more than 65536 characters/],
  ['{ transact() {}, initial: () => ({}) }', /`initial` returns a value/],
  ["{ transact() {}, initial: (tx) => tx.put(['a'], 0.5) }", /`initial`: value is no safe integer/],
])('%s does not load', (rules, why) => {
  expect(loadRulesNow(fileOf(rules)).failure).toMatchObject({
    code: 'ERR_USAGE',
    message: expect.stringMatching(why),
  });
});

test('a misspelt field is found as for functions, and a helper is not', () => {
  expect(thrownBy(() => checkLoadedFields(loaded('{ transact() {}, ontick() {} }'))).hint).toContain(
    '`onTick`',
  );
  expect(checkLoadedFields(loaded('{ transact() { this.pay(); }, pay() {}, migrate() {} }'))).toEqual([]);
  expect(checkLoadedFields(loaded('{ transact() {}, colour: 1 }'))[0].message).toContain('`colour`');
});

test('a schema that hangs on other values than commands still loads', () => {
  const validate = '(n) => { const f = () => n > 0 || f(); return { value: f() }; }';
  const rules = loaded(
    `{ command: { '~standard': { vendor: 'zod', validate: ${validate} } }, transact: (tx, is) => is }`,
  );
  expect(alone(rules).order.submit(1).result).toBe(true);
});

test('a broken source map only costs the lines', () => {
  const { code } = decodeRulesFile(fileOf('{ transact: () => null.a }'));
  for (const sourceMap of ['{', 'null', '{"sources":[],"mappings":"!;AAAA,gggggggggggD"}']) {
    const { order } = alone(rulesIn(loadRulesNow(encodeRulesFile({ code, sourceMap }))));
    expect(order.submit(null).error.message).toMatch(/\(agreed-rules\.js:3:\d+\)$/);
  }
});
