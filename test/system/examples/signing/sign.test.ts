import { expect, onTestFinished, test } from 'vitest';
import { roomOf, sign } from '../../../../examples/signing/sign.ts';
import { webSocketTransport } from '../../../../src/group.ts';
import { startRelay } from '../../../../src/relay.ts';
import { until } from '../../../kit/until.ts';
import { attemptOf, dealtShares, outcomeOf } from './parties.ts';

const shares = dealtShares();

test('an attempt with the name of another group does not bring the signer into that group', async () => {
  const { optionsOf, join, stop } = attemptOf(shares, ['anna', 'ben']);
  const generation = await join('ben', { name: 'wallet 1' });
  const signing = outcomeOf(sign({ ...optionsOf('anna'), attempt: 'wallet 1' }));
  const stateOfAnna = () => generation.status().peers[0].state;
  await until(() => ['connected', 'other-settings'].includes(stateOfAnna()));
  expect(stateOfAnna()).toBe('other-settings');
  stop.abort();
  await signing;
});

test('the room of an attempt is the beginning of its SHA-256', () => {
  expect(roomOf('abc')).toBe('sign-ba7816bf8f01cfea414140de5dae2223');
});

test("if the relay refuses the room, the error gives the relay's reason, and names no signer", async () => {
  const relay = await startRelay();
  onTestFinished(relay.close);
  const { optionsOf, stop } = attemptOf(shares, ['anna', 'ben']);
  const transport = webSocketTransport(`${relay.url}/invoice%207`);
  const signing = outcomeOf(sign({ ...optionsOf('anna'), transport }));
  await until(() => transport.status().reason.includes('1002'));
  stop.abort();
  const { message } = await signing;
  expect(message).toContain('a room has up to 128 letters');
  expect(message).not.toContain('ben');
});
