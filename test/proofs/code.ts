import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { type Thresholds, UnanimousCommittee } from '../../src/base/committee/thresholds.ts';
import { mutate } from '../../src/cli/sim/mutant.ts';
import type { Mutant } from '../../src/simulator.ts';
import type { Recording } from './checker.ts';

/** The modules that the specification describes. */
export type Code = typeof import('../../src/base/committee/committee.ts') &
  typeof import('../../src/base/committee/thresholds.ts') &
  typeof import('../../src/protocol/broadcast/bracha.ts') &
  typeof import('../../src/protocol/broadcast/rules.ts') &
  typeof import('../../src/protocol/agreement/bracha87/consensus.ts') &
  typeof import('../../src/protocol/agreement/bracha87/step-validator.ts') &
  typeof import('../../src/protocol/order/total-order.ts');

export const ORDER = 'protocol/order/total-order.js';

const MODULES = [
  'base/committee/committee.js',
  'base/committee/thresholds.js',
  'protocol/broadcast/bracha.js',
  'protocol/broadcast/rules.js',
  'protocol/agreement/bracha87/consensus.js',
  'protocol/agreement/bracha87/step-validator.js',
  ORDER,
];

const ROOT = fileURLToPath(new URL('../../', import.meta.url));

/** Loads those modules from the built program, or from a copy of it. */
export async function loadCode(folder = join(ROOT, 'dist')): Promise<Code> {
  const modules = await Promise.all(MODULES.map((path) => import(pathToFileURL(join(folder, path)).href)));
  return Object.assign({}, ...modules);
}

/** Loads those modules with a planted bug. */
export async function loadMutant(mutant: Mutant): Promise<Code> {
  const folder = mkdtempSync(join(tmpdir(), 'quorumcast-proofs-'));
  try {
    if (mutant.file === ORDER) return await loadOrderMutant(mutant, folder);
    for (const part of ['base', 'protocol'])
      cpSync(join(ROOT, 'dist', part), join(folder, part), {
        recursive: true,
        filter: (path) => !/\.(ts|map)$/.test(path),
      });
    writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
    symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'), 'junction');
    const path = join(folder, mutant.file);
    writeFileSync(path, mutate(readFileSync(path, 'utf8'), mutant));
    return await loadCode(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** None of the other modules imports the order, so a copy of that one file is enough, and much faster. */
async function loadOrderMutant(mutant: Mutant, folder: string): Promise<Code> {
  const original = pathToFileURL(join(ROOT, 'dist', ORDER));
  const text = mutate(readFileSync(original, 'utf8'), mutant).replace(
    /(?<= from ['"])\.[^'"]+/g,
    (path) => new URL(path, original).href,
  );
  const copy = join(folder, 'total-order.mjs');
  writeFileSync(copy, text);
  return { ...(await loadCode()), ...(await import(pathToFileURL(copy).href)) };
}

/** The thresholds of every committee with at most `nMax` members. */
export function recordThresholds({ Committee, rulesOf, thresholdsOf }: Code, nMax: number): Recording[] {
  const recordings: Recording[] = [];
  for (let n = 1; n <= nMax; n += 1)
    for (let f = 0; 3 * f < n; f += 1) {
      const committee = new Committee(n, f);
      const { quorums } = committee;
      const [early, classic] = [rulesOf(committee, 'early'), rulesOf(committee, 'classic')];
      const thresholds = {
        n,
        f,
        early,
        classic,
        consensus: quorums,
        order: orderQuorumsOf(n, thresholdsOf(committee)),
        switch: quorums.approve,
      };
      recordings.push({ label: `n=${n}, f=${f}`, run: { thresholds } });
    }
  return recordings;
}

/** The entries that the order reads, under the names of the specification. No count reaches n+1. */
function orderQuorumsOf(n: number, table: Thresholds): object {
  const deliver = table.hasEarlyResults ? table.heardMarksToDecide : n + 1;
  return { correct: table.marksToEndRound, amplify: table.marksToDecide, deliver };
}

export type UnanimousMembers = ReturnType<typeof unanimousMembers>;

/** A unanimous committee whose first members lie. `weakened` replaces entries of its table. */
export function unanimousMembers(n: number, liars: number, weakened: Partial<Thresholds> = {}) {
  const committee = new UnanimousCommittee(n);
  Object.assign(committee.thresholds, weakened);
  return { committee, faulty: committee.ids.slice(0, liars), weakened };
}

export function recordUnanimousThresholds({ rulesOf }: Code, { committee }: UnanimousMembers): Recording {
  const { n, thresholds } = committee;
  const [broadcast, order] = [rulesOf(committee, 'early'), orderQuorumsOf(n, thresholds)];
  return { label: `n=${n}`, run: { unanimousThresholds: { n, broadcast, order } } };
}
