import { join } from 'node:path';
import { expect, test } from 'vitest';
import { alone, errorOf, temporaryFolder } from '../kit/node.ts';

const MIB = 2 ** 20;
const KEEPING = { keepMs: 30 * 86_400_000, quotaBytes: 15.5 * MIB };

test('with `keepMs` a node keeps more than its retention, and delays a sender at its quota', async () => {
  const options = {
    dataDir: join(temporaryFolder(), 'data'),
    retention: { bytes: 8 * MIB, messages: 2 },
    ...KEEPING,
  };
  const node = await alone(options);
  const send = () => node.broadcast(Buffer.alloc(MIB, node.status().delivered), { waitFor: 'delivered' });
  for (let sent = 0; sent < 15; sent += 1) await send();
  expect(await errorOf(send)).toMatchObject({ code: 'ERR_BACKLOG_FULL', retryable: true });
  await node.current.trim();
  expect(node.status().storage).toMatchObject({ first: 1 });
});

test.each([
  { keepMs: 60_000 },
  { quotaBytes: MIB },
  { ...KEEPING, dataDir: false },
  { ...KEEPING, keepMs: 60 },
])('%o is refused', async (options) => {
  const dataDir = join(temporaryFolder(), 'data');
  expect(await errorOf(() => alone({ dataDir, ...options }))).toMatchObject({ code: 'ERR_CONFIG' });
});
