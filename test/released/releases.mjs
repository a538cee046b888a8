// The releases, oldest first. Each has a folder of its number beside this file.

/**
 * @typedef {object} Release
 * @property {string} version
 * @property {string} commit in full, since a clone may have no tags
 * @property {readonly (readonly string[])[]} lanes The parts of a lane run in turn, and the lanes run at the same time.
 *   Each part has ports of its own, changes no file that a part of another lane reads, and needs no other part to have run.
 * @property {readonly string[]} [stored] The folders that `data/make-FOLDER.mjs` writes, or else `data/make.mjs FOLDER`.
 *   Each is kept as `data/FOLDER.tar.br`. Releases up to 0.6.0 also have `data/members.tar.br`, with several folders.
 * @property {Readonly<Record<string, readonly string[]>>} [borrows] By earlier release, the programs of its folder that this one uses unchanged.
 * @property {Library} [library] for programs that import `data/released/library.mjs`
 *
 * @typedef {object} Library What users of a release have bundled into their programs.
 * @property {string} entry a module in the root of the release's checkout
 * @property {readonly string[]} usedBy the parts that import it, or other code of the release. For the others nothing is built
 */

/** @type {readonly Release[]} */
export const RELEASES = [
  {
    version: '0.1.0',
    commit: '79d5a10f7d620a578e700de0591598bc4f539724',
    lanes: [['data', 'cli']],
  },
  {
    version: '0.2.0',
    commit: '7aa61302c2a329e9b9e3b6be2ee0f56cc7ed9b97',
    lanes: [['data'], ['traced']],
    stored: ['traced'],
  },
  {
    version: '0.3.0',
    commit: 'adae5a05d2ec4bc1f1199e287ea1d17995f49cd3',
    lanes: [
      ['data', 'upgraded', 'backup', 'postgres'],
      ['proofs', 'solo'],
    ],
    stored: ['solo'],
  },
  {
    version: '0.4.0',
    commit: '90d512d92307a0ef142a056f111e272858ff04ac',
    lanes: [
      ['data', 'resumed', 'solo'],
      ['cli', 'testing', 'postgres'],
      ['project', 'backup', 'proofs'],
    ],
    stored: ['solo'],
    borrows: { '0.3.0': ['programs/server.mjs'] },
  },
  {
    version: '0.5.0',
    commit: 'bd10f5b7008e27714a6665cd3b5a925f65ccbee1',
    lanes: [
      ['data', 'solo'],
      ['cli', 'resend'],
      ['testing', 'proofs'],
    ],
    stored: ['solo'],
    borrows: { '0.4.0': ['programs/kit.mjs'] },
  },
  {
    version: '0.6.0',
    commit: '1d43206abe63dfb998f3c709a41aa8fbcee7efaf',
    lanes: [
      ['data', 'solo'],
      ['cli', 'keys'],
      ['users', 'group'],
    ],
    stored: ['solo'],
    // It begins a login, whose stored state the checkout then reads.
    library: {
      entry: `export * from './dist/sign-in.js';`,
      usedBy: ['users'],
    },
  },
  {
    version: '0.7.0',
    commit: '9711ea046e022ff8c9df9168071dcb379eafa2e1',
    lanes: [['data', 'ceremony', 'topics'], ['export']],
    stored: ['playing', 'waiting', 'trimmed', 'quota', 'topics', 'project', 'ceremony', 'export'],
  },
  {
    version: '0.8.0',
    commit: 'd8d64eb5539e123fb590a363f45a1829350c08a4',
    lanes: [['data']],
    stored: ['asked', 'trimmed', 'project'],
    borrows: { '0.7.0': ['programs/kit.mjs', 'programs/page.mjs'] },
  },
  {
    version: '0.9.0',
    commit: '6f7a737a61487f098f7210b38fbd56dabad2fdd1',
    lanes: [['data', 'group', 'random', 'cards']],
    stored: ['ordinary', 'unanimous', 'seats', 'cards', 'project'],
    borrows: { '0.7.0': ['programs/kit.mjs', 'programs/page.mjs'] },
  },
  {
    version: '0.10.0',
    commit: '90fbfebda3a36a9630f30b3afd49524973d57ddc',
    lanes: [['data', 'signing', 'commit'], ['resumed']],
    stored: ['ordinary', 'unanimous', 'signing', 'commit', 'project', 'games'],
    borrows: {
      '0.7.0': ['programs/page.mjs'],
      '0.9.0': ['data/states.mjs'],
    },
  },
  {
    version: '0.11.0',
    commit: 'a506175951fc7b12c2c7da139f118580cdf0bd44',
    lanes: [['data', 'signing'], ['project']],
    stored: ['playing', 'pausing', 'late', 'receipts', 'project', 'game'],
    borrows: {
      '0.7.0': ['programs/page.mjs'],
      '0.9.0': ['data/states.mjs'],
      '0.10.0': ['data/views.mjs', 'programs/kit.mjs'],
    },
  },
  {
    version: '0.12.0',
    commit: '756b427ad3f493afbd1cf54a5160008480d5919b',
    lanes: [['data', 'decisions', 'secrets', 'screens'], ['project']],
    stored: ['decisions', 'knocks', 'secrets', 'screens', 'project', 'game'],
    borrows: {
      '0.7.0': ['programs/page.mjs'],
      '0.9.0': ['data/states.mjs'],
      '0.10.0': ['data/views.mjs', 'programs/kit.mjs'],
      '0.11.0': ['programs/people.mjs'],
    },
  },
  {
    version: '0.13.0',
    commit: '0e4c5e87689bfe1253a6d52a534ba887bc7ffa08',
    lanes: [
      ['data', 'screens', 'showdown'],
      ['watched', 'project'],
    ],
    stored: ['ordinary', 'unanimous', 'wolves', 'showdown', 'screens', 'project', 'game'],
    borrows: {
      '0.7.0': ['programs/page.mjs'],
      '0.10.0': ['data/views.mjs', 'programs/kit.mjs'],
      '0.12.0': ['data/make-game.mjs', 'data/make-project.mjs', 'programs/dice.mjs', 'programs/project.mjs'],
    },
  },
  {
    version: '0.14.0',
    commit: 'ec20d7fb9cb1bfbf0a038dbcac591f71914bd961',
    lanes: [['data', 'screens'], ['project']],
    stored: ['groups', 'cluster', 'wolves', 'screens', 'project', 'game'],
    borrows: {
      '0.7.0': ['programs/page.mjs'],
      '0.10.0': ['data/views.mjs', 'programs/kit.mjs'],
      '0.12.0': ['data/make-game.mjs', 'data/make-project.mjs', 'programs/dice.mjs', 'programs/project.mjs'],
      '0.13.0': [
        'data/make-wolves.mjs',
        'programs/liars.mjs',
        'programs/stored-wolves.mjs',
        'programs/tab.mjs',
        'programs/tabs.mjs',
      ],
    },
  },
  {
    version: '0.15.0',
    commit: 'f6e335af295e90aa9f4aa07df1d02171ed844070',
    lanes: [
      ['data', 'calls', 'screens', 'race', 'types'],
      ['mixed', 'project'],
    ],
    stored: ['services', 'table', 'cluster', 'carry', 'wolves', 'screens', 'project', 'game', 'race'],
    borrows: {
      '0.7.0': ['programs/page.mjs'],
      '0.9.0': ['data/states.mjs'],
      '0.10.0': ['data/views.mjs', 'programs/kit.mjs'],
      '0.12.0': ['data/make-game.mjs', 'data/make-project.mjs', 'programs/dice.mjs', 'programs/project.mjs'],
      '0.13.0': [
        'data/make-wolves.mjs',
        'programs/liars.mjs',
        'programs/stored-wolves.mjs',
        'programs/tab.mjs',
        'programs/tabs.mjs',
      ],
      '0.14.0': [
        'data/make-screens.mjs',
        'programs/copies.mjs',
        'programs/game.mjs',
        'programs/members.mjs',
        'programs/stored-game.mjs',
        'programs/wolves.mjs',
      ],
    },
    library: {
      entry: `export * from './dist/bundled/group.mjs';
        export * from './dist/bundled/lobby.mjs';
        export * from './dist/bundled/screens.mjs';
        export * from './dist/bundled/secrets.mjs';`,
      usedBy: ['mixed'],
    },
  },
];

/** The file, from the root, that a release has under this path. @param {Release} release @param {string} path */
export function fileOf({ version, borrows = {} }, path) {
  const lender = Object.keys(borrows).find((each) => borrows[each].includes(path));
  return `test/released/${lender ?? version}/${path}`;
}

/** @param {Release} release */
export const borrowedBy = ({ borrows = {} }) => Object.values(borrows).flat();

/** The minor release of a version, if its record is missing. A patch needs none: it adds no name and no format. @param {string} version */
export function unrecordedBy(version) {
  const minor = version.replace(/\.\d+$/, '.0');
  return RELEASES.some((release) => release.version === minor) ? undefined : minor;
}

/** The part that only the previous release has: `lab -- mixed` upgrades a started cluster from it. It passes by its exit code. */
export const UPGRADE = 'rolling-upgrade';

/** The release whose programs must run with this checkout, and whose members must work beside it. */
export const PREVIOUS = RELEASES[RELEASES.length - 1];

/** The lanes of a release, as a check of this checkout runs them. @param {Release} release @returns {readonly (readonly string[])[]} */
export const lanesOf = (release) => (release === PREVIOUS ? [...release.lanes, [UPGRADE]] : release.lanes);

/** All parts that a check of this checkout runs for a release. @param {Release} release */
export const partsOf = (release) => lanesOf(release).flat();
