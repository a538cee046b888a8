// Groups with encrypted links. Figures are medians [least..most] of interleaved rounds, until the last member has a message.
// docs/reference/performance.md says what they mean.
// npm run bench -- group [--rounds N] [--only PART,...] [--members N,...] [--lines LINE,...] [--calls CALL,...] [--apart MS,...] [--beside FOLDER] [--checkout FOLDER] [--json]
//   --rounds N          default: 3
//   --only PART,...     default: all
//                       games      at a table: from a click to its move, die or sealed move, and the time to the next game, in virtual time with the cost of writes
//                       waits      what a player of the dice template waits for in a lobby, likewise
//                       history    what a reload reads and writes after 48 and 504 turns of a duel, likewise. It takes minutes
//                       table      what a player at a table stores, and what its reload reads, after 10 and 100 games, likewise
//                       die        from a click to its die in Chromium over a delayed relay, beside a trusted server
//                       moves      one move, and a move of everybody, on wide and narrow lines and with f absent, in virtual time
//                       computing  the processor time of one move, with the cipher and the hash of browsers, in virtual time
//                       rounds     gather, random and agree on bytes, likewise
//                       ask        open and sealed questions, with answers 300 ms apart and at once, in virtual time
//                       same       a turn of the dice game with and without assertSame, in virtual time
//                       unanimous  the delays of unanimous groups of two and three beside f: 0, in virtual time
//                       modes      bursts among four, unanimous beside ordinary, and the memory of each
//                       lossy      40 MiB among three with loss, reordering and ten reloads, unanimous beside f: 0, in virtual time
//                       sealing    what a member computes in a sealed round, in Chromium with native and with portable X25519
//                       life       how many moves or draws a lobby's quota holds, in virtual time
//                       writes     the bytes written for each of 2,000 sealed questions, in virtual time. It takes minutes
//                       liars      a move, a draw and a question while f liars try to slow them down, in virtual time
//                       relays     a turn through two relays, of which one may cheat or die, beside one relay, in virtual time
//                       long       1 MiB, whole and in shards, in virtual time
//                       downlink   1 MiB, where one member has a downlink of 1 Mbit/s and all other lines are wide, in virtual time
//                       sockets    moves and 1 MiB among 16 members, over WebSockets behind a throttle
//                       relay      rates of processes, beside a trusted server and js-libp2p's gossipsub, which is installed at the first run
//                       single     single moves of the same systems, in cold and in warm processes
//                       processor  bursts in one process, per second of processor time, beside createBroadcaster of bd10f5b7
//                       delays     the time to delivery on links of 25 ms, also with loss
//                       members    bursts among 4, 7, 10 and 16 members
//                       ordered    ordered bursts among four, with a relay in their process, per second of processor time
//                       storage    in memory, and in a directory
//                       browser    Chromium, in memory and in IndexedDB
//                       reload     Chromium, after 1,000 and 10,000 single moves. Playing them takes minutes
//                       outages    Chromium: how soon a game goes on after two of four pages were frozen, or the relay was down
//                       rehearse   a test of a time-out beside real time, ten times the turns, and games of dice
//   --members N,...     only these sizes in games, waits, die, moves, computing, rounds, ask, same, sealing, life, writes, liars, relays, long, downlink and members
//   --lines LINE,...    the lines in moves, rounds and ask: wide, an uplink in kbit/s such as 1000, or with f members absent: absent, absent-1000
//   --calls CALL,...    the calls in rounds and ask: gather, random, agree, open, sealed, open-at-once or sealed-at-once. With --only moves: one or everybody
//   --apart MS,...      the one-way delays in relay and single. Default: 0,25
//   --beside FOLDER     a built checkout of 0.9.0 or later, which also runs moves, computing, long and downlink without shards, members and ordered
//                       For games it must be 0.12.0 or later
//   --checkout FOLDER   a built checkout of bd10f5b7. Default: builds one
// npm run bench -- group --minutes N
//   Prints the memory of four members after each minute of load.
import { execFile } from 'node:child_process';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs, promisify } from 'node:util';
import { withCheckout } from '../kit/checkout.mjs';
import { machine, machineLine } from '../kit/machine.mjs';
import { show, size, spread } from '../kit/numbers.mjs';
import { installGossipsub, measureProcesses, SYSTEMS } from './processes.mjs';
import { reloadRows } from './reload.mjs';

const RELEASE = 'bd10f5b7';
/** The parts that play games. They also take two or three members. */
const GAME_PARTS = ['games', 'waits', 'history', 'die'];
const THINK_MS = 1_500;
const ROUND_CALLS = ['gather', 'random', 'agree'];
const ASK_CALLS = ['open', 'sealed', 'open-at-once', 'sealed-at-once'];
const TIMES = { warmUpMs: 5_000, measureMs: 3_000 };

const { values: flags } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    only: { type: 'string' },
    members: { type: 'string' },
    lines: { type: 'string' },
    calls: { type: 'string' },
    apart: { type: 'string', default: '0,25' },
    beside: { type: 'string' },
    checkout: { type: 'string' },
    minutes: { type: 'string' },
    json: { type: 'boolean' },
  },
});

async function inProcess(trial, file = 'trial.mjs') {
  const script = fileURLToPath(new URL(file, import.meta.url));
  const running = promisify(execFile)(process.execPath, [
    '--expose-gc',
    script,
    JSON.stringify({ ...TIMES, ...trial }),
  ]);
  running.child.stderr.pipe(process.stderr);
  return JSON.parse((await running).stdout);
}

const inChromium = async (trial) => (await import('./browser.mjs')).rateInChromium({ ...TIMES, ...trial });
const forSizes = (row) => [32, 1_024].map(row);

const forMembers = (usual, rows) => (flags.members?.split(',').map(Number) ?? usual).flatMap(rows);
const beside = flags.beside && resolve(flags.beside);
const lineOf = (kbits) => (kbits === undefined ? 'a wide line' : `${kbits} kbit/s`);

/** The round is the seed. */
function inVirtualTime(trial) {
  const run = (checkout) => (seed) => inProcess({ ...trial, checkout, seed }, 'virtual.mjs');
  return { group: run(undefined), ...(beside && !trial.shards && { beside: run(beside) }) };
}

function besideZeroF(trial, n) {
  const run = (mode) => (seed) => inProcess({ trial, n, seed, mode }, 'unanimous.mjs');
  return { unanimous: run({ unanimous: true }), 'f: 0': run({ f: 0 }) };
}

function waitsOf(trial, file = 'waits/virtual.mjs') {
  const run = (checkout) => (seed) => inProcess({ thinkMs: THINK_MS, ...trial, checkout, seed }, file);
  return { group: run(undefined), ...(beside && { beside: run(beside) }) };
}

function processRows(isSingle) {
  installGossipsub();
  const delaysMs = flags.apart.split(',').map(Number);
  return delaysMs.map((delayMs) => [
    `processes, ${delayMs} ms apart`,
    Object.fromEntries(
      Object.keys(SYSTEMS).map((role) => [role, () => measureProcesses(role, { delayMs, isSingle })]),
    ),
  ]);
}

/** The row for a value of `--lines`. */
function onLine(n, line, trialsOf) {
  const [isFAbsent, kbits] = [line.startsWith('absent'), Number(line.replace('absent-', '')) || undefined];
  return [
    `${n} members${isFAbsent ? ', f absent' : ''}, ${lineOf(kbits)}`,
    trialsOf({ n, isFAbsent, kbits }),
  ];
}

function roundRows(usualCalls, usualLines) {
  const calls = flags.calls?.split(',') ?? usualCalls;
  return forMembers([4, 16, 31], (n) =>
    (flags.lines?.split(',') ?? usualLines).map((line) =>
      onLine(n, line, (trial) => ({ group: (seed) => inProcess({ ...trial, seed, calls }, 'rounds.mjs') })),
    ),
  );
}

/**
 * Each row has a title, and the measurements that are compared. Each gives a number, or numbers by name. With two, the ratio of
 * the first to the second is shown.
 */
const PARTS = {
  games: () => forMembers([2, 3, 4, 7], (n) => [[`${n} players, ms`, waitsOf({ n }, 'waits/games.mjs')]]),
  waits: () =>
    forMembers([2, 4], (n) =>
      [0, 0.05].map((loss) => [`${n} players, ${100 * loss} % loss, ms`, waitsOf({ n, loss })]),
    ),
  history: () => [48, 504].map((turns) => [`a reload after ${turns} turns`, waitsOf({ n: 2, turns })]),
  table: () => [['a reload in a duel', { table: (seed) => inProcess({ n: 2, seed }, 'waits/table.mjs') }]],
  die() {
    const run = (name, trial) => async () =>
      (await import('./waits/chromium.mjs'))[name]({ ...trial, thinkMs: THINK_MS });
    return [
      ...forMembers([2, 4], (n) => [
        [
          `click to die, ${n} pages, ms`,
          {
            group: run('dieOfGroup', { n }),
            ...(beside && { beside: run('dieOfGroup', { n, checkout: beside }) }),
          },
        ],
      ]),
      ['click to die, ms', { 'trusted server': run('dieOfTrustedServer') }],
    ];
  },
  moves: () =>
    forMembers([4, 10, 16, 31, 64], (n) =>
      (flags.lines?.split(',') ?? ['wide', '1000', 'absent-1000']).map((line) =>
        onLine(n, line, (trial) =>
          inVirtualTime({ ...trial, calls: flags.only === 'moves' ? flags.calls?.split(',') : undefined }),
        ),
      ),
    ),
  computing: () =>
    forMembers([16], (n) => [
      [
        `one move among ${n}, a member's processor time`,
        { group: (seed) => inProcess({ n, seed, beside }, 'move-time.mjs') },
      ],
    ]),
  rounds: () => roundRows(ROUND_CALLS, ['wide', 'absent', '1000']),
  ask: () => roundRows(ASK_CALLS, ['wide', '1000']),
  same: () =>
    forMembers([2, 3, 4], (n) => {
      const trial = (isChecked) => (seed) => inProcess({ n, seed, isChecked }, 'same.mjs');
      return [[`a turn of dice among ${n}`, { checked: trial(true), unchecked: trial(false) }]];
    }),
  unanimous: () => [2, 3].map((n) => [`${n} members, one-way delays`, besideZeroF('delays', n)]),
  modes() {
    const memory = (unanimous) => () => inProcess({ unanimous, bytes: 1_024, bursts: 200 });
    return [
      ...forSizes((bytes) => [
        `${size(bytes)}, 4 members, per second of processor time`,
        { unanimous: () => inProcess({ bytes, unanimous: true }) },
      ]),
      ['100,000 messages of 1 KiB, 4 members, MiB', { unanimous: memory(true), ordinary: memory(false) }],
    ];
  },
  lossy: () => [['40 MiB, 3 members', besideZeroF('burst', 3)]],
  sealing: () =>
    forMembers([16], (n) => [
      [
        `a sealed round of ${n}, Chromium`,
        { group: async () => (await import('./browser.mjs')).sealingInChromium({ n }) },
      ],
    ]),
  life: () =>
    forMembers([4, 7, 12, 16, 31], (n) => [
      [`a lobby of ${n}`, { group: (seed) => inProcess({ n, seed }, 'life.mjs') }],
    ]),
  writes: () =>
    forMembers([4], (n) => [
      [`sealed answers of ${n}`, { group: (seed) => inProcess({ n, seed }, 'writes.mjs') }],
    ]),
  liars: () =>
    forMembers([4, 7, 10], (n) => [
      [`${n} members, f liars`, { group: (seed) => inProcess({ n, seed }, 'liars.mjs') }],
    ]),
  relays: () =>
    forMembers([4, 12], (n) => [
      [`${n} members, 1000 kbit/s`, { group: (seed) => inProcess({ n, seed }, 'relays.mjs') }],
    ]),
  long: () =>
    forMembers([4, 7, 16], (n) =>
      [
        { roundTripMs: 100 },
        { roundTripMs: 300, kbits: 128 },
        { roundTripMs: 300, kbits: 1_000 },
        { roundTripMs: 300, kbits: 1_000, queueBytes: 65_536 },
      ].flatMap((line) =>
        (n < 7 ? [false] : [false, true]).map((shards) => [
          `1 MiB${shards ? ' in shards' : ''}, ${n} members, ${lineOf(line.kbits)}${line.queueBytes ? ' that drops' : ''}`,
          inVirtualTime({ n, shards, ...line }),
        ]),
      ),
    ),
  downlink: () =>
    forMembers([4, 10], (n) =>
      (n < 7 ? [false] : [false, true]).map((shards) => [
        `1 MiB${shards ? ' in shards' : ''}, ${n} members, one narrow downlink`,
        inVirtualTime({ n, shards, roundTripMs: 50, downKbits: 1_000 }),
      ]),
    ),
  sockets: () => [
    ['16 members, sockets, 1000 kbit/s', { group: () => inProcess({ n: 16, kbits: 1_000 }, 'sockets.mjs') }],
    [
      'the same, 8 times slower',
      { group: () => inProcess({ n: 16, kbits: 1_000, slowdown: 8 }, 'sockets.mjs') },
    ],
  ],
  relay: () => processRows(false),
  single: () => processRows(true),
  // A group sends 500 messages in one instance and then waits, so only the longer bursts keep it busy.
  processor: ({ checkout }) =>
    [500, 4_000].flatMap((burst) =>
      forSizes((bytes) => [
        `${size(bytes)}, bursts of ${burst}, per second of processor time`,
        {
          group: () => inProcess({ bytes, burst }),
          createBroadcaster: () => inProcess({ bytes, burst, checkout }),
        },
      ]),
    ),
  delays: () =>
    [0, 0.05].map((loss) => [
      `one-way delays until delivery, ${100 * loss} % loss`,
      { group: () => inProcess({ delayMs: 25, loss, messages: 61 }) },
    ]),
  members: () =>
    forMembers([4, 7, 10, 16], (n) =>
      forSizes((bytes) => [
        `${size(bytes)}, ${n} members, per second of processor time`,
        { group: () => inProcess({ n, bytes, release: beside }) },
      ]),
    ),
  ordered: () =>
    forSizes((bytes) => [
      `${size(bytes)}, ordered, through a relay, per second of processor time`,
      { group: () => inProcess({ bytes, beside }, 'ordered.mjs') },
    ]),
  storage: () =>
    forSizes((bytes) => [
      `${size(bytes)}, per second`,
      {
        directory: () => inProcess({ bytes, clock: 'elapsed', storage: 'directory' }),
        memory: () => inProcess({ bytes, clock: 'elapsed' }),
      },
    ]),
  rehearse() {
    const run = (trial, turns) => (seed) => inProcess({ trial, turns, seed }, 'rehearse.mjs');
    return [
      ['a test with a time-out of 60 s, seconds', { real: run('real'), rehearsed: run('rehearsed') }],
      [
        'rehearsed turns, seconds of processor time',
        { '500 turns': run('turns', 500), '50 turns': run('turns', 50) },
      ],
      ['rehearsed games of dice, per second of processor time', { games: run('dice') }],
    ];
  },
  outages: () => [['four pages', { group: async () => (await import('./outages.mjs')).outagesInChromium() }]],
  reload: () => reloadRows(rounds),
  browser: () =>
    forSizes((bytes) => [
      `${size(bytes)}, Chromium, per second`,
      { indexeddb: () => inChromium({ bytes, storage: 'indexeddb' }), memory: () => inChromium({ bytes }) },
    ]),
};

async function measure(title, trials) {
  const values = Object.fromEntries(Object.keys(trials).map((name) => [name, []]));
  for (let round = 0; round < rounds; round += 1) {
    console.error(`${title}: round ${round + 1} of ${rounds}`);
    const names = Object.keys(trials);
    for (const name of round % 2 === 0 ? names : names.toReversed())
      values[name].push(await trials[name](round + 1));
  }
  const [[sample]] = Object.values(values);
  if (typeof sample === 'number') return print(title, values);
  for (const figure of Object.keys(sample)) {
    const picked = Object.entries(values).map(([name, all]) => [name, all.map((each) => each[figure])]);
    print(`${title}: ${figure}`, Object.fromEntries(picked));
  }
}

function print(title, values) {
  const [first, second, third] = Object.values(values);
  if (second !== undefined && third === undefined)
    values.ratio = first.map((value, round) => value / second[round]);
  const figures = Object.entries(values).map(([name, all]) => [name, spread(all)]);
  if (flags.json) console.log(JSON.stringify({ title, ...Object.fromEntries(figures) }));
  else
    console.log(
      `${title.padEnd(72)}${figures.map(([name, figure]) => `${name} ${show(figure)}`).join('   ')}`,
    );
}

async function run(folders) {
  for (const part of parts) for (const [title, trials] of PARTS[part](folders)) await measure(title, trials);
}

/** Calls `work` with the given folder, or else with a build of `commit` if one of the parts in `neededBy` runs. */
function withFolder(given, commit, neededBy, work) {
  const isNeeded = parts.some((part) => neededBy.includes(part));
  return given === undefined && isNeeded ? withCheckout(commit, work) : work(resolve(given ?? '.'));
}

const parts = flags.only?.split(',') ?? Object.keys(PARTS);
const rounds = Number(flags.rounds);
const membersMin = parts.every((part) => GAME_PARTS.includes(part)) ? 2 : 4;
const isCount = (text) => /^[1-9]\d{0,3}$/.test(text);
if (
  !parts.every((part) => Object.hasOwn(PARTS, part)) ||
  !isCount(flags.rounds) ||
  !isCount(flags.minutes ?? '1') ||
  !(flags.members ?? '4').split(',').every((n) => isCount(n) && n >= membersMin && n <= 64)
) {
  console.error(
    `--rounds and --minutes take a positive integer, --members sizes from ${membersMin} to 64, and --only takes ${Object.keys(PARTS).join(', ')}`,
  );
  process.exit(64);
}
if (!/^\d{1,3}(,\d{1,3})*$/.test(flags.apart)) {
  console.error('--apart takes milliseconds from 0 to 999');
  process.exit(64);
}
const knownCalls = flags.only === 'moves' ? ['one', 'everybody'] : [...ROUND_CALLS, ...ASK_CALLS];
if (
  flags.lines?.split(',').some((line) => !/^(wide|absent|(absent-)?[1-9]\d*)$/.test(line)) ||
  flags.calls?.split(',').some((call, at, all) => !knownCalls.includes(call) || all.indexOf(call) < at)
) {
  console.error(
    `--lines takes wide, absent, KBITS and absent-KBITS, and --calls takes ${knownCalls.join(', ')}, each once`,
  );
  process.exit(64);
}
console.log(flags.json ? JSON.stringify(machine()) : machineLine(machine()));
if (flags.minutes !== undefined)
  console.log(JSON.stringify(await inProcess({ minutes: Number(flags.minutes) })));
else await withFolder(flags.checkout, RELEASE, ['processor'], (checkout) => run({ checkout }));
