// The suites into which all checks are divided, and the files that each suite reads. A change can break only the suites that read it.
//
// A suite reads every tracked file that it does not list as ignored, so a new folder is an input until somebody says otherwise.
// `test/house/suites.test.ts` fails if a suite imports a file that it ignores, and a release runs each suite in a copy without those files.
// A test that searches a folder would not miss them, so it belongs to the suite `repository`, which ignores nothing.
//
// A patch loads this file as the last release had it, so it must import nothing.

/**
 * @typedef {import('./ci/checks.mjs').Check} Check
 *
 * @typedef {object} Suite
 * @property {string} name
 * @property {RegExp} checks matches the names of its checks. A check belongs to the first suite that matches
 * @property {RegExp} [ignores] matches the paths, from the root, that cannot change its result
 */

/** Matches a text that begins with one of these patterns. @param {...string} sources */
const anyOf = (...sources) => new RegExp(`^(?:${sources.join('|')})`);

/** What only people and the checks of the repository read. */
const NOTES = [
  '(?:CHANGELOG|CONTRIBUTING|SECURITY)\\.md',
  '\\.github/',
  '\\.ci/costs\\.json',
  'README\\.md',
  'api/',
  'docs/(?:(?:clusters/)?(?:README|upgrading)|old-upgrades)\\.md',
  'docs/design/(?!(?:broadcast|laboratory)\\.md)',
  'docs/reference/(?!formats/signatures\\.md)',
  'docs/clusters/(?:formats/|reference/(?!(?:cli|deployment|http|limits)\\.md))',
  'scripts/(?:release/|generate/|check/(?:ci/|quick|suites\\.mjs))',
  'test/house/rules/',
  '(?:scripts|src|test)/(?:.*/)?README\\.md',
  'site/',
];

const LOBBIES = [
  'src/(?:lobby|screens|secrets)\\.tsx?',
  'src/(?:group/lobby|screens|secrets)/',
  'src/campaigns/(?:tables/|limits/lobby)',
  'template-(?:game|group)/',
  'test/(?:group/lobby|screens|secrets)/',
  'test/kit/(?:fake-seat|race|screens)\\.ts',
  'test/system/(?:browser|examples)/(?:dice|screens|secrets)',
  'test/released/0\\.(?![1-5]\\.)',
  'docs/guides/(?:cards-and-roles|game|game-recipes|lobby|online|players|table)\\.md',
];

/** `createBroadcaster` is also a name of `quorumcast/protocols`. */
const GROUPS = [
  'src/(?:group|rehearse)\\.ts',
  'src/group/(?!create-broadcaster\\.ts)',
  'src/(?:lab/rehearse|campaigns/groups)/',
  'test/group/',
  'examples/(?:cards|ceremony|sidecar|signing)/',
  'docs/guides/(?:groups|ask|rounds|relay|rehearse|secrets|signing|transports|unanimous)\\.md',
];

/** The command line shows the relay's limits in its help, and loads the rest only for `quorumcast relay`. */
const RELAY = [
  'src/(?:relay|cli/commands/relay)\\.ts',
  'src/relay/(?!limits\\.ts)',
  'test/relay/',
  '(?:bench|examples)/relay(?:-worker)?/',
  'deploy/relay-pools/',
];

const NOT_OF_CLUSTERS = [...NOTES, 'proofs/', ...LOBBIES, ...GROUPS, ...RELAY];

/** @type {readonly Suite[]} */
export const SUITES = [
  // In `.ci/run`, every release's data is checked with this suite.
  { name: 'short', checks: /^(?:short|demo)$/ },
  {
    name: 'repository',
    checks: anyOf(
      'docs$',
      'test/house/',
      'test/group/(?:install|package|types)\\.',
      'test/system/(?:browser/(?:game-guide|group-auction)|examples/hostile-commands)\\.',
      'test/cli/group-package\\.',
      'test/system/process/(?:samples|examples|deploy|program)\\.',
    ),
  },
  {
    name: 'proofs',
    checks: /^proofs$/,
    ignores: anyOf(...NOTES, ...LOBBIES, '(?:deploy|docs|examples|template|web)/'),
  },
  {
    name: 'groups',
    checks: anyOf(
      'test/(?:group|screens|secrets|relay|protocol/(?:ask|rounds)|lab/rehearse|system/released)/',
      'test/(?:cli/hints|base/codec/lab-fuzz|node/order-recovery)\\.',
      '(?:node24|newest)$',
      'test/campaigns/(?!epochs|latency|ledger|quorum)',
      'test/system/(?:deploy/relay|process/(?:full-pipe|services)|signed-statements)',
      'test/system/examples/(?:cards|ceremony|dice|game|relay|screens|secrets|sidecar|signing|sore|untimed)',
      'test/system/browser/(?:cards|ceremony|data-channels|dice|group|lobby|react|relay|screens|secrets|signing|table|websocket)',
      'test/released/(?:0\\.(?![1-5]\\.)|.*:data$)',
    ),
    ignores: anyOf(...NOTES, 'proofs/'),
  },
  {
    // The tests of clusters that run what a guide prints.
    name: 'guides',
    checks: anyOf(
      'test/.*by-the-guide\\.',
      'test/clusters/(?:client/bridges/(?:history|sink)|machine/sandbox/same-as-functions)\\.',
      'test/system/(?:process/(?:founding|procedures|public)|browser/tutorial)\\.',
    ),
    ignores: anyOf(...NOT_OF_CLUSTERS),
  },
  { name: 'clusters', checks: /^/, ignores: anyOf(...NOT_OF_CLUSTERS, 'docs/(?:clusters/)?guides/') },
];

/** @param {Check} check @returns {Suite} */
export const suiteOf = ({ name }) => /** @type {Suite} */ (SUITES.find(({ checks }) => checks.test(name)));

/** Whether a file is an input of a suite. @param {Suite} suite @param {string} path from the root */
export const reads = ({ ignores }, path) => ignores === undefined || !ignores.test(path);
