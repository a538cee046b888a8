import { expect, onTestFinished, test, vi } from 'vitest';
import { keyOf, newDevice } from '../../../src/clusters/client/sign-in/device.ts';

test("the signatures of a session's key end in the order of their calls, although those of WebCrypto need not", async () => {
  const key = keyOf(await newDevice(), Date.now);
  const pending = [];
  const sign = vi
    .spyOn(crypto.subtle, 'sign')
    .mockImplementation(() => new Promise((end) => pending.push(end)));
  onTestFinished(() => sign.mockRestore());
  const ended = [];
  const calls = [1, 2, 3].map(async (item) => {
    await key.sign(Uint8Array.of(item));
    ended.push(item);
  });
  for (const end of pending.reverse()) end(new ArrayBuffer(64));
  await Promise.all(calls);
  expect(ended).toEqual([1, 2, 3]);
});
