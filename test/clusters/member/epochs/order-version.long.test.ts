import { expect, test } from 'vitest';
import { WIRE_VERSION_MIN } from '../../../../src/base/codec/frame.ts';
import { examineRunningEpoch } from '../../../../src/cli/doctor/epochs.ts';
import { nextCluster } from '../../../../src/clusters/host/membership/definition/next.ts';
import { signCluster } from '../../../../src/clusters/host/membership/definition/signatures.ts';
import { bankRules } from '../../../kit/deployment.ts';
import { withOrderVersion } from '../../../kit/node.ts';
import { VirtualEpochs } from '../../../kit/virtual-epochs.ts';
import { elect } from '../../../kit/votes.ts';

const allConnected = (stage) =>
  stage.until(() =>
    stage.names.every((name) => {
      const node = stage.node(name);
      return node?.state === 'ready' && node.peers().every(({ connected }) => connected);
    }),
  );

/** Runs a cluster with an earlier version of the order, in which p3 cannot read the newest. Virtual links refuse no version of the wire. */
async function mixedCluster({ orderVersion, changes = 'all' }) {
  const stage = new VirtualEpochs(4, { changes });
  const keys = stage.names.map((name) => stage.key(name));
  stage.definitions[0] = keys.reduce(signCluster, withOrderVersion(stage.cluster, orderVersion));
  stage.wireVersions.set('p3', WIRE_VERSION_MIN);
  await stage.run();
  await allConnected(stage);
  await stage.order('p0', ['before']);
  return stage;
}

test.each([
  { orderVersion: 5, changes: 'all' },
  { orderVersion: 7, changes: 'all' },
  { orderVersion: 7, changes: 'quorum' },
  { orderVersion: 8, changes: 'all' },
])(
  'a cluster takes up version 9 of the order by a vote, once all members are upgraded (from $orderVersion, changes: $changes)',
  async (options) => {
    const stage = await mixedCluster(options);
    const failures = () => {
      const node = stage.node('p0');
      return examineRunningEpoch(node.status(), node.epochs(), undefined).filter(
        ({ level, check }) => level === 'fail' || (level === 'warn' && check === 'order'),
      );
    };
    expect(failures()).toMatchObject([{ hint: expect.stringContaining('cluster propose --ordered') }]);
    await expect(stage.settle(stage.node('p0').propose({ ordered: true }))).rejects.toMatchObject({
      code: 'ERR_CLUSTER_MISMATCH',
      message: 'p3 runs an earlier release, which does not know version 9 of the order',
    });

    stage.kill('p3');
    stage.wireVersions.clear();
    stage.start('p3');
    await allConnected(stage);
    await elect(stage, { ordered: true });
    await stage.order('p3', ['after']);
    for (const name of stage.names) expect(stage.node(name).current.definition.orderVersion).toBe(9);
    expect(failures()).toEqual([]);
  },
);

test.each([5, 6])(
  'a cluster with version %i chooses changes with a quorum while a member does not know version 9',
  async (orderVersion) => {
    const stage = await mixedCluster({ orderVersion });
    await elect(stage, { changes: 'quorum' });
    expect(stage.node('p0').current.definition).toMatchObject({ orderVersion: 6, changes: 'quorum' });
  },
);

test('choosing changes with a quorum keeps version 9', () => {
  expect(nextCluster(new VirtualEpochs(4).cluster, { changes: 'quorum' }).orderVersion).toBe(9);
});

test('no other change adopts version 9', () => {
  const cluster = withOrderVersion(new VirtualEpochs(4).cluster, 7);
  const changes = [{}, { changes: 'quorum' }, { without: ['p3'] }, { rules: { state: bankRules() } }];
  expect(changes.map((change) => nextCluster(cluster, change).orderVersion)).toEqual([7, 7, 7, 7]);
});
