import { toHex } from '../../src/base/bytes.ts';
import { encodeUtf8 } from '../../src/base/utf8.ts';
import { approveCluster } from '../../src/clusters/host/membership/definition/approvals.ts';
import { nextCluster } from '../../src/clusters/host/membership/definition/next.ts';
import { signCluster } from '../../src/clusters/host/membership/definition/signatures.ts';
import { markingBy } from '../../src/clusters/lab/virtual/false-marks.ts';
import { VirtualEpochs } from '../kit/virtual-epochs.ts';
import type { Code } from './code.ts';
import { OrderRecorder } from './record-order.ts';

/** What goes wrong during a change: f members are down, f members name a false successor, or members crash one by one. */
export type Trouble = 'absence' | 'liars' | 'crashes';

/** A signed end of an epoch begins with this tag, and the digest of the successor follows. Both are in hex here. */
const END_TAG = toHex(encodeUtf8('quorumcast/epoch-end/2\0'));
const DIGEST_CHARS = 64;
/** It would win against every real digest. */
const FALSE_DIGEST = '0'.repeat(DIGEST_CHARS);

/**
 * Runs whole nodes under load through a change with a quorum, for which two rival definitions are approved. Records the
 * order of the first epoch, and each signature and switch of a correct member.
 */
export async function recordChange(code: Code, trouble: Trouble, n: number, seed: number) {
  const scene = new VirtualEpochs(n, { seed, changes: 'quorum' });
  const { prng, names } = scene;
  const { ids, f } = scene.cluster.committee;
  const faulty = trouble === 'liars' ? ids.slice(n - f) : [];
  const absent = trouble === 'absence' ? names.slice(n - f) : [];
  const recorder = new OrderRecorder(code);
  const hooksOf = observerOf(scene, code, recorder);
  for (const id of ids)
    scene.start(names[id], {}, faulty.includes(id) ? { marking: namingFalsely } : hooksOf(id));
  await scene.ready();

  scene.onStep = () => {
    if (!prng.chance(1, 8)) return;
    // A sender may crash before its message is accepted.
    scene
      .node(prng.pick(names))
      ?.broadcast('load')
      .catch(() => undefined);
  };
  await scene.pass(200);
  for (const name of absent) scene.kill(name);
  await scene.settle(
    Promise.allSettled(['p0', 'p1'].map((name) => scene.node(name).changeEpoch(moving(scene, name)))),
  );
  if (trouble === 'crashes')
    // A crash at the last cut is the most likely one to lose something.
    for (const id of [prng.pick(ids), prng.pick(ids)]) {
      await scene.until(() => ids.some((one) => recorder.successorAt(one) !== undefined));
      await scene.pass(prng.below(40));
      scene.kill(names[id]);
      scene.start(names[id]);
    }

  const haveSwitched = (some: readonly string[]) => () =>
    some.every((name) => scene.node(name)?.cluster.epoch === 2);
  await scene.until(haveSwitched(names.filter((name) => !absent.includes(name))));
  scene.onStep = () => undefined;
  for (const name of absent) scene.start(name);
  await scene.until(haveSwitched(names));
  for (const name of names) scene.kill(name);
  return recorder.recording(`${trouble}, n=${n}, seed ${seed}`, faulty);
}

/** Returns a function that watches a correct member's key, and makes the hooks for its node. */
function observerOf(scene: VirtualEpochs, code: Code, recorder: OrderRecorder) {
  /** By successor: the last end that was signed. */
  const signedEnds = new Map<string, string>();
  return (member: number) => {
    const key = scene.key(scene.names[member]);
    const sign = key.sign.bind(key);
    key.sign = (bytes) => {
      const content = toHex(bytes);
      if (content.startsWith(END_TAG)) {
        const successor = content.slice(END_TAG.length, END_TAG.length + DIGEST_CHARS);
        signedEnds.set(successor, content);
        recorder.recordAct({ member, isSwitch: false, successor, content });
      }
      return sign(bytes);
    };
    let epoch = 1;
    return {
      // A node calls this hook when it begins an epoch, before it makes the order.
      recorder: (participant, cluster) => {
        const successor = toHex(cluster.digest);
        if (cluster.epoch > epoch)
          recorder.recordAct({ member, isSwitch: true, successor, content: signedEnds.get(successor) ?? '' });
        epoch = cluster.epoch;
        return participant;
      },
      makeOrder: (options) => (epoch === 1 ? recorder.make(options) : new code.TotalOrder(options)),
    };
  };
}

function namingFalsely(member) {
  return markingBy(member, ({ expected: _, ...mark }) => member.mark({ ...mark, next: FALSE_DIGEST }));
}

/** A successor in which this member has another address, signed and approved by all. */
function moving(scene: VirtualEpochs, name: string) {
  const { cluster } = scene;
  const keys = scene.names.map((one) => scene.key(one));
  const unsigned = nextCluster(cluster, { addresses: new Map([[name, ['moved.invalid:7400']]]) });
  return keys.reduce((next, key) => approveCluster(cluster, next, key), keys.reduce(signCluster, unsigned));
}
