// The releases, oldest first. Each has a folder of its number beside this file.
import { hasSourcesOf } from './checkout.mjs';

/**
 * @typedef {object} Release
 * @property {string} version
 * @property {string} commit in full, since a clone may have no tags
 * @property {readonly (readonly string[])[]} lanes The parts of a lane run in turn, and the lanes run at the same time.
 *   Each part has ports of its own, changes no file that a part of another lane reads, and needs no other part to have run.
 * @property {readonly string[]} [stored] The folders that `data/make-FOLDER.mjs` writes, or else `data/make.mjs FOLDER`.
 *   Each is kept as `data/FOLDER.tar.br`. Releases up to 0.6.0 also have `data/members.tar.br`, with several folders.
 * @property {Library} [library] for programs that import `data/released/library.mjs`
 *
 * @typedef {object} Library What users of a release have bundled into their programs.
 * @property {string} entry a module in the root of the release's checkout
 * @property {'browser' | 'neutral'} platform
 * @property {boolean} needsBuild whether `entry` imports from `dist/`
 * @property {readonly string[]} usedBy the parts that import it, or other code of the release. For the others nothing is built
 */

/** @type {readonly Release[]} */
export const RELEASES = [
  {
    version: '0.1.0',
    commit: '79d5a10f7d620a578e700de0591598bc4f539724',
    lanes: [['data', 'node', 'testing', 'protocols', 'cli', 'http', 'types']],
  },
  {
    version: '0.2.0',
    commit: '7aa61302c2a329e9b9e3b6be2ee0f56cc7ed9b97',
    lanes: [
      ['data', 'node', 'testing', 'http', 'types'],
      ['cli', 'traced'],
    ],
    stored: ['traced'],
  },
  {
    version: '0.3.0',
    commit: 'adae5a05d2ec4bc1f1199e287ea1d17995f49cd3',
    lanes: [
      ['data', 'upgraded', 'backup', 'postgres', 'node', 'http'],
      ['proofs', 'testing', 'cli', 'types', 'solo'],
    ],
    stored: ['solo'],
  },
  {
    version: '0.4.0',
    commit: '90d512d92307a0ef142a056f111e272858ff04ac',
    lanes: [
      ['data', 'resumed', 'types', 'solo'],
      ['cli', 'testing', 'postgres'],
      ['project', 'backup', 'proofs'],
    ],
    stored: ['solo'],
  },
  {
    version: '0.5.0',
    commit: 'bd10f5b7008e27714a6665cd3b5a925f65ccbee1',
    lanes: [
      ['data', 'solo'],
      ['cli', 'resend', 'types'],
      ['testing', 'broadcaster', 'proofs'],
    ],
    stored: ['solo'],
    library: {
      entry: `export { Committee, createBroadcaster } from './src/protocols.ts';
        export { createClient, loadKey } from './src/client.ts';`,
      platform: 'neutral',
      needsBuild: false,
      usedBy: ['data', 'broadcaster'],
    },
  },
  {
    version: '0.6.0',
    commit: '1d43206abe63dfb998f3c709a41aa8fbcee7efaf',
    lanes: [
      ['data', 'solo'],
      ['cli', 'keys', 'testing', 'types'],
      ['users', 'group', 'mixed'],
    ],
    stored: ['solo'],
    library: {
      entry: `export * from './dist/bundled/group.mjs';
        export { createClient } from './dist/client.js';
        export * from './dist/sign-in.js';`,
      platform: 'browser',
      needsBuild: true,
      usedBy: ['data', 'keys', 'users', 'group', 'mixed'],
    },
  },
  {
    version: '0.7.0',
    commit: '9711ea046e022ff8c9df9168071dcb379eafa2e1',
    lanes: [
      ['data', 'lobby', 'relay', 'ceremony', 'topics', 'types'],
      ['mixed', 'project', 'export', 'metrics'],
    ],
    stored: ['playing', 'waiting', 'trimmed', 'quota', 'topics', 'project', 'ceremony', 'export'],
    library: {
      entry: `export * from './dist/bundled/group.mjs';
        export * from './dist/bundled/lobby.mjs';`,
      platform: 'browser',
      needsBuild: true,
      usedBy: ['mixed', 'export'],
    },
  },
  {
    version: '0.8.0',
    commit: 'd8d64eb5539e123fb590a363f45a1829350c08a4',
    lanes: [
      ['data', 'ask', 'cli', 'types'],
      ['mixed', 'project'],
    ],
    stored: ['asked', 'trimmed', 'project'],
    library: {
      entry: `export * from './dist/bundled/group.mjs';
        export * from './dist/bundled/lobby.mjs';`,
      platform: 'browser',
      needsBuild: true,
      usedBy: ['mixed'],
    },
  },
  {
    version: '0.9.0',
    commit: '6f7a737a61487f098f7210b38fbd56dabad2fdd1',
    lanes: [
      ['data', 'group', 'random', 'rehearse', 'cards', 'types'],
      ['mixed', 'project', 'cli'],
    ],
    stored: ['ordinary', 'unanimous', 'seats', 'cards', 'project'],
    library: {
      entry: `export * from './dist/bundled/group.mjs';
        export * from './dist/bundled/lobby.mjs';`,
      platform: 'browser',
      needsBuild: true,
      usedBy: ['mixed'],
    },
  },
  {
    version: '0.10.0',
    commit: '90fbfebda3a36a9630f30b3afd49524973d57ddc',
    lanes: [
      ['data', 'relays', 'signing', 'commit', 'rehearse', 'types'],
      ['mixed', 'project', 'resumed', 'cli'],
    ],
    stored: ['ordinary', 'unanimous', 'signing', 'commit', 'project', 'games'],
    library: {
      entry: `export * from './dist/bundled/group.mjs';
        export * from './dist/bundled/lobby.mjs';`,
      platform: 'browser',
      needsBuild: true,
      usedBy: ['mixed'],
    },
  },
  {
    version: '0.11.0',
    commit: 'a506175951fc7b12c2c7da139f118580cdf0bd44',
    lanes: [
      ['data', 'table', 'calls', 'relay', 'signing', 'types'],
      ['mixed', 'project'],
    ],
    stored: ['playing', 'pausing', 'late', 'receipts', 'project', 'game'],
    library: {
      entry: `export * from './dist/bundled/group.mjs';
        export * from './dist/bundled/lobby.mjs';`,
      platform: 'browser',
      needsBuild: true,
      usedBy: ['mixed'],
    },
  },
  {
    version: '0.12.0',
    commit: '756b427ad3f493afbd1cf54a5160008480d5919b',
    lanes: [
      ['data', 'decisions', 'farewells', 'secrets', 'screens', 'types'],
      ['mixed', 'project'],
    ],
    stored: ['decisions', 'knocks', 'secrets', 'screens', 'project', 'game'],
    library: {
      entry: `export * from './dist/bundled/group.mjs';
        export * from './dist/bundled/lobby.mjs';
        export * from './dist/bundled/screens.mjs';`,
      platform: 'browser',
      needsBuild: true,
      usedBy: ['mixed'],
    },
  },
  {
    version: '0.13.0',
    commit: '0e4c5e87689bfe1253a6d52a534ba887bc7ffa08',
    lanes: [
      ['data', 'secrets', 'rehearse', 'screens', 'showdown', 'types'],
      ['mixed', 'project'],
    ],
    stored: ['ordinary', 'unanimous', 'wolves', 'showdown', 'screens', 'project', 'game'],
    library: {
      entry: `export * from './dist/bundled/group.mjs';
        export * from './dist/bundled/lobby.mjs';
        export * from './dist/bundled/screens.mjs';
        export * from './dist/bundled/secrets.mjs';`,
      platform: 'browser',
      needsBuild: true,
      usedBy: ['mixed'],
    },
  },
];

/** The minor release of a version, if its record is missing. A patch needs none: it adds no name and no format. @param {string} version */
export function unrecordedBy(version) {
  const minor = version.replace(/\.\d+$/, '.0');
  return RELEASES.some((release) => release.version === minor) ? undefined : minor;
}

/** The part that only the previous release has: `lab -- mixed` upgrades a started cluster from it. */
export const UPGRADE = 'rolling-upgrade';

/** The part of the last release without unanimous groups: it must neither join one, nor open its seats. */
const KEPT_APART = { part: 'kept-apart', version: '0.8.0' };

/** The parts without recorded results. Each is a program that gets the built release, and passes by its exit code. */
export const UNRECORDED = {
  [UPGRADE]: 'test/system/nemesis/mixed-main.mjs',
  [KEPT_APART.part]: 'test/released/kept-apart.mjs',
};

const NEWEST = RELEASES[RELEASES.length - 1];

/**
 * The release that is mixed with this checkout: the newest, or the one before it while the checkout still has the newest one's sources.
 */
export const PREVIOUS = hasSourcesOf(NEWEST.commit) ? RELEASES[RELEASES.length - 2] : NEWEST;

/**
 * The lanes of a release, as a check of this checkout runs them. No release is mixed with itself.
 * @param {Release} release @param {Release} [previous] @returns {readonly (readonly string[])[]}
 */
export function lanesOf(release, previous = PREVIOUS) {
  const isCheckout = RELEASES.indexOf(release) > RELEASES.indexOf(previous);
  if (isCheckout) return release.lanes.map((lane) => lane.filter((part) => part !== 'mixed'));
  // They share a lane, since the first of them may have to build the release.
  const unrecorded = [
    ...(release.version === KEPT_APART.version ? [KEPT_APART.part] : []),
    ...(release === previous ? [UPGRADE] : []),
  ];
  return unrecorded.length === 0 ? release.lanes : [...release.lanes, unrecorded];
}

/** All parts that a check of this checkout runs for a release. @param {Release} release @param {Release} [previous] */
export const partsOf = (release, previous = PREVIOUS) => lanesOf(release, previous).flat();
