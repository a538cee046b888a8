// What the rules for slow leaders and shared doubts gain: the median move under liars, with all rules and without one of them.
// It runs in virtual time on links of 25 ms, and takes several minutes. docs/design/waits.md has the results.
// npm run bench -- timing-rules [--only LIARS,...] [--json]
//   --only LIARS,...   lead, slight, accuse, frame or frame-long. Default: all
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { HONEST, TACTICS } from '../../dist/campaigns/groups/tactics.js';
import { mutate } from '../../dist/cli/sim/mutant.js';
import { importBuilt, ROOT } from '../kit/checkout.mjs';

const TIMED_RUN = 'campaigns/groups/timed-run.js';

/** For each rule: its file, a text in it, and the replacement that switches the rule off. */
const SWITCHES = {
  'skipping slow leaders': ['slow-leaders', 'this.#slow.includes(leader)', 'false'],
  'the earlier time for omissions': ['slow-leaders', 'OMISSION_BROADCASTS = 0.5', 'OMISSION_BROADCASTS = 1'],
  'the comparison with other leaders': ['slow-leaders', 'USUAL_FACTOR = 2', 'USUAL_FACTOR = 0'],
  'the comparison without f senders': ['slow-leaders', 'let ignored = f', 'let ignored = 0'],
  'staying slow': ['slow-leaders', 'of this.#slow)', 'of [])'],
  'sharing doubts': ['shared-doubts', 'suspect === undefined', 'true'],
  'the end of a doubt after misses': ['shared-doubts', 'credit >= 0', 'true'],
  'accusing only once': ['shared-doubts', 'before.includes(leader)', 'false'],
};

/** Liars that lead late, and make correct leaders late by withholding messages from them. */
const FRAMING = {
  ...TACTICS.withhold,
  responses: 'trickled',
  lengths: 'true',
  statuses: 'ahead',
  marks: 'late',
  lateMs: 68,
  victims: 'f',
  rotation: 'each-move',
  leadMs: 39,
  steeringMax: 10,
};
const ACCUSING = {
  ...HONEST,
  marks: 'accusing',
  votes: 'withheld',
  victims: 'all',
  senders: 'one',
  leadMs: -45,
};

/** Each game, with the rules that gain most in it. */
const GAMES = {
  lead: [{ n: 7, tactic: 'lead', moves: 14 }, ['skipping slow leaders']],
  slight: [
    { n: 7, tactic: { ...TACTICS.lead, lateMs: 35 }, moves: 21 },
    ['the earlier time for omissions', 'the comparison without f senders'],
  ],
  accuse: [
    { seed: 38, n: 7, tactic: ACCUSING, players: 1, moves: 15, pauseMs: 400 },
    ['the end of a doubt after misses', 'accusing only once'],
  ],
  frame: [{ n: 10, tactic: FRAMING, moves: 18, pauseMs: 60 }, ['staying slow', 'sharing doubts']],
  'frame-long': [{ n: 10, tactic: FRAMING, moves: 50, pauseMs: 60 }, ['the comparison with other leaders']],
};

/** Loads the timed run from a copy of the build that lacks this rule. */
async function loadWithout(name) {
  const [file, find, replace] = SWITCHES[name];
  const folder = mkdtempSync(join(tmpdir(), 'quorumcast-rule-'));
  try {
    for (const part of ['dist', 'package.json'])
      cpSync(join(ROOT, part), join(folder, part), { recursive: true });
    symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'), 'junction');
    const path = join(folder, `dist/node/engine/ordering/${file}.js`);
    writeFileSync(path, mutate(readFileSync(path, 'utf8'), { name, file, find, replace }));
    return await importBuilt(folder, TIMED_RUN);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

const { values: flags } = parseArgs({ options: { only: { type: 'string' }, json: { type: 'boolean' } } });
const chosen = flags.only?.split(',') ?? Object.keys(GAMES);
if (!chosen.every((liars) => Object.hasOwn(GAMES, liars))) {
  console.error(`--only takes ${Object.keys(GAMES).join(', ')}`);
  process.exit(64);
}
for (const liars of chosen) {
  const [game, rules] = GAMES[liars];
  for (const without of [undefined, ...rules]) {
    const { runTimed } = await (without === undefined ? importBuilt(ROOT, TIMED_RUN) : loadWithout(without));
    const { move } = await runTimed({
      seed: 1,
      draws: 0,
      longBytes: 0,
      pauseMs: 150,
      isLobby: false,
      ...game,
    });
    const title = `${liars}, ${without === undefined ? 'with all rules' : `without ${without}`}`;
    const text = `${title.padEnd(60)}median ${move.medianMs} ms, slowest ${move.slowestMs} ms`;
    console.log(flags.json ? JSON.stringify({ liars, without, ...move }) : text);
  }
}
process.exit();
