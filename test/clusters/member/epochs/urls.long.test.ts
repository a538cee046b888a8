import { expect, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { generateIdentity } from '../../../../src/clusters/host/membership/identity/identity.ts';
import { VirtualEpochs } from '../../../kit/virtual-epochs.ts';
import { inForce, knock, vote } from '../../../kit/votes.ts';

const urls = new Map([['p3', 'https://p3.example']]);

test('the first URL needs no word from a member that is away, and survives the loss of a disk', async () => {
  const stage = new VirtualEpochs(4, { changes: 'quorum' });
  await stage.run(['p0', 'p1', 'p2']);
  const { digest } = await stage.settle(stage.node('p0').propose({ urls }));
  await vote(stage, ['p1', 'p2'], digest);
  await inForce(stage, ['p0', 'p1', 'p2'], digest);

  const identity = generateIdentity('p3');
  const admitted = knock(stage, 'p0', { digest: toHex(stage.cluster.digest), identity, lost: true });
  await stage.until(() => stage.node('p1').proposals().proposals.length > 0);
  await vote(stage, ['p0', 'p1', 'p2'], stage.node('p1').proposals().proposals[0].digest);
  const next = await stage.settle(admitted);
  expect(next.memberWithKey(identity.publicKey).url).toBe('https://p3.example');
});
