// Copies of this build, or of 0.11.0, whose members keep eight decisions. Like mutants, they stay loaded.
import { afterAll, onTestFinished } from 'vitest';
import { patchedCopy } from '../../scripts/lab/patched-copy.mjs';
import { buildOf } from '../released/checkout.mjs';
import { RELEASES } from '../released/releases.mjs';

export const KEPT = 8;

const SMALL = [
  {
    file: 'protocol/member/agreements/agreements.js',
    find: 'const SETTLED_TOPICS_MAX = 4_096;',
    replace: `const SETTLED_TOPICS_MAX = ${KEPT};`,
  },
  {
    file: 'group/policy/used-names.js',
    find: 'const NAMES_PER_FILE = 1_024;',
    replace: `const NAMES_PER_FILE = ${KEPT / 4};`,
  },
];

async function modulesOf(copy, names) {
  afterAll(copy.remove);
  return Object.assign({}, ...(await Promise.all(names.map((name) => copy.load(`${name}.js`)))));
}

/** Call it while the test file loads. `open` starts a `Life`. */
export async function shortMemory(patches = []) {
  const names = ['campaigns/long-life/life', 'campaigns/long-life/liars', 'host/storage/file-store'];
  const { Life, ...rest } = await modulesOf(patchedCopy([...SMALL, ...patches]), names);
  const open = async (options) => {
    const life = await Life.open(options);
    onTestFinished(() => {
      for (const id of life.scene.committee.ids) if (life.scene.isRunning(id)) life.scene.kill(id);
    });
    return life;
  };
  return { open, ...rest };
}

/** The last release without an archive, as a build for `Life`. */
export async function releaseWithoutArchive() {
  const folder = await buildOf(RELEASES.find(({ version }) => version === '0.11.0').commit);
  const names = [
    'lab/campaigns/stalls/cluster-members',
    'lab/virtual/group-world',
    'host/storage/file-store',
  ];
  const { CLUSTER_CODE, NODE_CODE, FileStore } = await modulesOf(patchedCopy(SMALL, folder), names);
  return { ...CLUSTER_CODE, ...NODE_CODE, FileStore };
}

export const range = (count, first = 0) => Array.from({ length: count }, (_, at) => first + at);

/** The names of a member's files that contain this text. */
export const filesOf = (life, id, text) =>
  [...life.world.disks[id].names.keys()].filter((path) => path.includes(text)).sort();

/** Agrees on further topics until these members have dropped the segments of their logs that they have now. */
export async function outlastLog(life, ids) {
  const present = ids.map((id) => filesOf(life, id, '/log-').at(-1));
  const isKept = () => ids.some((id, at) => filesOf(life, id, '/log-').includes(present[at]));
  for (let round = 0; isKept(); round += 1) {
    if (round > 40) throw new Error('the logs are never trimmed');
    await life.agreeOnMany(ids, `filler ${life.world.nowMs}`, KEPT, 'x'.repeat(1_024));
    await life.world.pass(11_000);
  }
}
