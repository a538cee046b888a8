import { expect, test } from 'vitest';
import { Prng } from '../../../../src/base/prng.ts';
import { CRASH_WAYS } from '../../../../src/lab/virtual/disk.ts';
import { Member } from '../../../../src/protocol/member/member.ts';
import { hearClosing } from '../../../kit/closing-lies.ts';
import { FULL_SIZE, runs } from '../../../kit/runs.ts';
import { Servers } from '../../../kit/virtual-servers.ts';

const nothing = () => undefined;
/** One step of so many in which a correct member writes ends in a fault: more often once it has sent its END. */
const WRITES_PER_FAULT = { closing: 60, ending: 8 };

/**
 * A change of epoch that gives up nobody. The liars go on broadcasting, then tell single members at odd times that they have
 * closed, and end last. Meanwhile processes and disks of correct members fail. Returns the phases in which they did.
 */
async function change(n, seed) {
  const [scene, prng] = [new Servers({ n, seed }), new Prng(seed)];
  const { correct, liars, servers } = scene;
  const next = scene.next();
  const [struck, errors] = [new Set(), []];
  const accepted = correct.map(() => 0);
  await scene.start([...correct, ...liars]);
  const ends = liars.map((id) => {
    const { member } = scene.node(id).current;
    member.end = () => [];
    return () => scene.node(id).current.driver.call(() => Member.prototype.end.call(member, next.digest));
  });

  const watched = new WeakSet();
  const operate = (id) => {
    const server = servers[id];
    const node = scene.node(id);
    if (!server.isRunning && prng.chance(1, 10)) {
      const started = scene.launch(id);
      started.catch((error) => ended(id, error));
    }
    if (node === undefined || watched.has(node)) return;
    watched.add(node);
    void node.closed.then(({ error }) => scene.node(id) === node && ended(id, error));
    if (node.cluster.epoch > 1) return;
    const sent = node.broadcast(new Uint8Array(3_000), { waitFor: 'accepted' });
    sent.then(({ seq }) => (accepted[id] = Math.max(accepted[id], seq)), nothing);
    node.changeEpoch(next).catch(nothing);
  };
  const ended = (id, error) => {
    if (!['ERR_STORAGE_FAILED', 'ERR_DATA_DIR'].includes(error?.code)) errors.push(error);
    servers[id].kill('before', false);
  };
  const strike = (id) => {
    const node = scene.node(id);
    const phase = node?.current.member.isEnding ? 'ending' : 'closing';
    if (node === undefined || !servers[id].isWriting || !prng.chance(1, WRITES_PER_FAULT[phase])) return;
    struck.add(phase);
    const how = prng.pick([...CRASH_WAYS, 'EIO', 'ENOSPC']);
    if (how === 'EIO' || how === 'ENOSPC') servers[id].failWrite(how);
    else servers[id].kill(how, prng.chance(1, 2));
  };
  const during = (ms, lie) => {
    scene.onStep = () => {
      for (const id of correct) strike(id);
      for (const id of correct) operate(id);
      lie();
    };
    return scene.pass(ms);
  };

  await during(1_500, () => scene.offer(prng.pick(liars), 8_000));
  expect(correct.some((id) => scene.node(id)?.current.member.isEnding)).toBe(false);
  scene.onStep = () => correct.forEach(operate);
  await scene.until(() =>
    liars.every(
      (id) => scene.node(id).current.member.lastSeq === scene.node(id).current.store.messageCount(id),
    ),
  );
  await during(2_500, () => {
    const node = scene.node(prng.pick(correct));
    if (node !== undefined && prng.chance(1, 8))
      hearClosing(node, prng.pick(['closed', 'all-closed']), liars);
  });
  for (const end of ends) end();
  await during(1_000, nothing);
  scene.onStep = () => correct.forEach(operate);
  await scene.until(() =>
    correct.every((id) => scene.node(id)?.cluster.epoch === 2 && scene.node(id).state === 'ready'),
  );

  expect(errors).toEqual([]);
  const totals = () => correct.map((id) => scene.node(id).status().order.ordered);
  const counts = (id) =>
    scene.cluster.committee.ids.map((sender) => scene.node(id).current.store.messageCount(sender));
  const isEven = () => totals().every((total) => total === counts(0).reduce((sum, count) => sum + count));
  // Messages that waited for the change are accepted in the new epoch.
  const isComplete = () => correct.every((id) => counts(0)[id] >= accepted[id]);
  await scene.until(
    () => isComplete() && isEven() && correct.every((id) => `${counts(id)}` === `${counts(0)}`),
    10_000,
  );
  return struck;
}

test.each([
  [4, 3],
  [5, 1],
  [6, 1],
  [7, 1],
])(
  'n = %i: members close an epoch with liars that are not given up, while their disks fail',
  async (n, count) => {
    const struck = new Set();
    for (let seed = 1; seed <= runs(count); seed += 1) {
      const fail = (cause) => Promise.reject(new Error(`seed ${seed}`, { cause }));
      for (const phase of await change(n, seed).catch(fail)) struck.add(phase);
    }
    if (FULL_SIZE && count > 1) expect([...struck].sort()).toEqual(['closing', 'ending']);
  },
);
