import fc from 'fast-check';
import { expect, test } from 'vitest';
import { MACHINE_PLATFORM } from '../../../../src/clusters/host/platform/machine.ts';
import { describeMessage } from '../../../../src/clusters/machine/executor/describe.ts';
import { BinaryMessages } from '../../../../src/clusters/machine/executor/model/messages.ts';

const messages = new BinaryMessages('bank', MACHINE_PLATFORM);

test('messages of a machine are put into words, and others are left alone', () => {
  const commands = messages.encodeCommands('0'.repeat(32), 1, ['{"pay":1}', '{"pay":2}']);
  expect(describeMessage(commands)).toBe('[bank] {"pay":1} {"pay":2}');
  expect(describeMessage(messages.encode({ kind: 'tick', ms: 0 }))).toContain('1970-01-01');
  expect(describeMessage(new TextEncoder().encode('{"pay":1}'))).toBeUndefined();
});

test('no damaged message makes it throw', () => {
  const whole = messages.encode({ kind: 'tick', ms: 1 });
  fc.assert(
    fc.property(fc.nat(whole.length), fc.uint8Array(), (length, rest) => {
      expect(describeMessage(Uint8Array.of(...whole.subarray(0, length), ...rest)) ?? '[').toMatch(/^\[/);
    }),
  );
});
