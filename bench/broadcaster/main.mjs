// npm run bench -- broadcaster [--beside hbbft,0.14.0] [--copies] [--portable] [--rounds N] [--json]
//
// The processor time of one broadcast of `createBroadcaster`, for all members together.
//
//   --beside NAMES  measures these in turn with ours: `hbbft` is the `Broadcast` of hbbft 0.1.1, which needs Linux and Cargo, and builds
//                   for some minutes; `0.14.0` is that release, which is built from git
//   --copies        the transport copies each packet, as a socket would
//   --portable      computes as a browser does, without Node's SHA-256 and CRC-32
//   --rounds N      the runs of which the median is shown. Default 3
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { ROOT, withCheckout } from '../kit/checkout.mjs';
import { machine, machineLine } from '../kit/machine.mjs';
import { show, spread } from '../kit/numbers.mjs';

const MEMBERS = [4, 16];
const PAYLOADS = { '32 B': 32, '1 KiB': 1_024, '60 kB': 60_000 };
const SECONDS = 1.5;
const RELEASE = { name: '0.14.0', commit: 'ec20d7fb' };
const FOLDER = join(ROOT, 'bench/broadcaster');

/** @param {number} code @param {string} message @returns {never} */
function stop(code, message) {
  console.error(message);
  process.exit(code);
}

/** Returns the path of the program. */
function buildHbbft() {
  const target = join(ROOT, 'node_modules/.cache/quorumcast/hbbft');
  console.error('building hbbft');
  const options = ['--release', '--locked', '--target-dir', target];
  const { status } = spawnSync('cargo', ['build', ...options], {
    cwd: join(FOLDER, 'hbbft'),
    stdio: ['ignore', 2, 2],
  });
  if (status !== 0) stop(1, 'hbbft could not be built. It needs Cargo, a C compiler and crates.io.');
  return join(target, 'release/hbbft-cost');
}

/** @param {string} program @param {readonly (string | number)[]} args */
function run(program, args) {
  // hbbft's erasure code would otherwise spend processor time on idle threads.
  const env = { ...process.env, RAYON_NUM_THREADS: '1' };
  return JSON.parse(execFileSync(program, args.map(String), { env, encoding: 'utf8' }));
}

/** @param {number[]} args @param {string} [checkout] */
function ours(args, checkout = '') {
  const first = flags.portable ? ['--import', new URL('portable.mjs', import.meta.url).href] : [];
  return run(process.execPath, [
    ...first,
    join(FOLDER, 'trial.mjs'),
    ...args,
    flags.copies ? 'copies' : '',
    checkout,
  ]);
}

const { values: flags } = parseArgs({
  options: {
    beside: { type: 'string' },
    copies: { type: 'boolean' },
    portable: { type: 'boolean' },
    rounds: { type: 'string', default: '3' },
    json: { type: 'boolean' },
  },
});
const names = flags.beside?.split(',') ?? [];
if (names.some((name) => !['hbbft', RELEASE.name].includes(name)))
  stop(64, `--beside takes hbbft, ${RELEASE.name} or both, not "${flags.beside}"`);
if (!/^[1-9]\d?$/.test(flags.rounds)) stop(64, `--rounds takes a number from 1 to 99, not "${flags.rounds}"`);
const hbbft = names.includes('hbbft') ? buildHbbft() : '';
const about = machine();
console.error(machineLine(about));

/** @param {string} [checkout] */
async function measure(checkout) {
  return MEMBERS.flatMap((members) =>
    Object.entries(PAYLOADS).map(([payload, bytes]) => {
      console.error(`${members} members, ${payload}`);
      const args = [members, bytes, SECONDS];
      const rounds = Array.from({ length: Number(flags.rounds) }, () => ({
        own: ours(args),
        others: names.map((name) => (name === 'hbbft' ? run(hbbft, args) : ours(args, checkout))),
      }));
      const beside = names.map((name, at) => ({
        name,
        micros: spread(rounds.map(({ others }) => others[at])),
        ratio: spread(rounds.map(({ own, others }) => own / others[at])),
      }));
      return { members, payload, micros: spread(rounds.map(({ own }) => own)), beside };
    }),
  );
}
const rows = await (names.includes(RELEASE.name) ? withCheckout(RELEASE.commit, measure) : measure());

if (flags.json) console.log(JSON.stringify({ machine: about, rows }));
else
  console.table(
    rows.map(({ members, payload, micros, beside }) => ({
      members,
      payload,
      'µs of processor time': show(micros),
      ...Object.fromEntries(
        beside.flatMap((other) => [
          [other.name, show(other.micros)],
          [`÷ ${other.name}`, show(other.ratio)],
        ]),
      ),
    })),
  );
