import { posix } from 'node:path';
import { isCore } from './layers.ts';
import { type Finding, report, type Source } from './source.ts';

interface Ban {
  readonly pattern: RegExp;
  readonly what: string;
}

const DETERMINISM: readonly Ban[] = [
  { pattern: /\bMath\s*\.\s*random\b/g, what: 'the core takes chance from a seed, not from Math.random' },
  {
    pattern: /(?<![.\w$])Date\s*\.\s*now\b|(?<![.\w$])Date\s*\(\s*\)|\bnew\s+Date\b(?!\s*\()/g,
    what: 'the core has no clock: Date',
  },
  { pattern: /(?<![.\w$])Intl\b|\.toLocale\w+/g, what: 'the core does not depend on the locale' },
  { pattern: /(?<![.\w$])performance\s*\./g, what: 'the core has no clock: performance' },
  { pattern: /(?<![.\w$])console\b/g, what: 'the core has no console' },
  { pattern: /(?<![.\w$])process\s*[.[]/g, what: 'the core has no process' },
  { pattern: /(?<![.\w$])(?:globalThis|fetch\s*\(|Buffer\b)/g, what: 'the core runs anywhere' },
  {
    pattern: /(?<![.\w$])(?:set|clear)(?:Timeout|Interval|Immediate)\b|(?<![.\w$])queueMicrotask\b/g,
    what: 'the core has no timers',
  },
];

/** The folders of the core whose calls programs await, or which wait for a disk. */
const MAY_WAIT = /^src\/(?:proof\/trie|node|clusters\/(?:machine|lab\/(?:testing|virtual-ports)))\//;

/** An audit waits for the files that it fetches. */
const FETCHES = /^src\/proof\/(?:audit|audit-receipt|reader|portable)\.ts$/;

const SYNCHRONY: Ban = {
  pattern: /(?<![.\w$])(?:async|await|Promise|PromiseLike)\b/g,
  what: 'the core is synchronous',
};

const ANY: Ban = { pattern: /(?<![.\w$])any\b(?!\s*[:(=])/g, what: 'the type any' };
/** Programs of three releases need that type there. */
const NEEDS_ANY = 'src/relay/stats.ts';

const EVERYWHERE: readonly Ban[] = [
  { pattern: /\benum\s+[A-Za-z_$]/g, what: 'an enum: use a union of literals' },
  { pattern: /\bexport\s*\*/g, what: 'export *: name what is exported' },
  {
    pattern: /\b(?:it|test|describe|suite)(?:\.\w+)*\.(?:only|skip|todo|fails)\b/g,
    what: 'a test that is switched off, or that switches off others',
  },
];

/** Jest and Vitest run programs in realms of their own, and put fake timers in the place of globals. */
const RUNS_IN_TESTS = /^src\/(?:node|host|relay|clusters\/(?:host|member|server|lab\/virtual-ports))\//;

const EMBEDDING: readonly Ban[] = [
  {
    pattern: /\binstanceof\s+(?:Error|Uint8Array|ArrayBuffer|Array|Date|Map|Set|Promise|AbortSignal)\b/g,
    what: 'what comes from another realm is no instance: use isError or isBytes',
  },
  { pattern: /(?<![.\w$])queueMicrotask\b/g, what: 'fake timers hold back queueMicrotask' },
];

/** The laboratory runs these folders in virtual time, beside the core. */
const RUNS_IN_VIRTUAL_TIME = /^src\/(?:host|lab\/virtual|clusters\/(?:host|member|lab\/virtual)|campaigns)\//;

/** The real ports and tools, which the laboratory replaces or does not use. */
const KNOWS_REAL_TIME = [
  'src/clusters/member/export/',
  'src/clusters/host/bundler/',
  'src/clusters/host/logging/log-pipe.ts',
  'src/clusters/host/logging/repeats.ts',
  'src/host/platform/clock.ts',
  'src/clusters/host/platform/guard.ts',
  'src/host/ports/process.ts',
  'src/clusters/host/rules/',
  'src/host/storage/lock.ts',
  'src/clusters/host/transport/',
];

const REAL_TIME: Ban = {
  pattern:
    /(?<![.\w$])(?:Date\s*\.\s*now\b|Date\s*\(\s*\)|performance\s*\.|process\s*\.\s*(?:hrtime|uptime)\b|set(?:Timeout|Interval)\b|AbortSignal\s*\.\s*timeout\b|Math\s*\.\s*random\b|monotonicMs\b)/g,
  what: 'this runs in virtual time: use the clock that is passed in',
};

/** These files give the real clock to callers who pass none. No other file may name it. */
const CHOOSES_REAL_CLOCK = [
  'src/clusters/member/create-node/create-node.ts',
  'src/clusters/member/epochs/epochs-on-disk.ts',
  'src/clusters/member/epochs/internals.ts',
  'src/clusters/member/backup/stopped-member.ts',
  'src/clusters/member/votes/admission.ts',
  'src/host/storage/file-store.ts',
];

const REAL_CLOCK: Ban = { pattern: /(?<![.\w$])(?:CLOCK|HOST)\b/g, what: REAL_TIME.what };

function virtualTimeBans(path: string): readonly Ban[] {
  if (!RUNS_IN_VIRTUAL_TIME.test(path) || KNOWS_REAL_TIME.some((real) => path.startsWith(real))) return [];
  return CHOOSES_REAL_CLOCK.includes(path) ? [REAL_TIME] : [REAL_TIME, REAL_CLOCK];
}

const SUPPRESSION: Ban = {
  pattern: /(?:@ts-(?:ignore|expect-error|nocheck)|biome-ignore(?:-\w+)?)(?![^\n]*:[ \t]*\S)/g,
  what: 'a silenced check without its reason after a colon',
};

/** What the language offers and this house does without. */
export function languageFindings(source: Source): Finding[] {
  const core = isCore(source.path);
  const bans = [
    ...(source.path === NEEDS_ANY ? [] : [ANY]),
    ...EVERYWHERE,
    ...(core ? DETERMINISM : []),
    ...(core && !MAY_WAIT.test(source.path) && !FETCHES.test(source.path) ? [SYNCHRONY] : []),
    ...virtualTimeBans(source.path),
    ...(RUNS_IN_TESTS.test(source.path) ? EMBEDDING : []),
  ];
  return [
    ...bans.flatMap(({ pattern, what }) => report(source, source.code, pattern, what)),
    ...report(source, source.comments, SUPPRESSION.pattern, SUPPRESSION.what),
  ];
}

/** Each branded type declared in `sources`, with the one folder whose functions may hand it out. */
export function brandsOf(sources: readonly Source[]): Map<string, string> {
  const brands = new Map<string, string>();
  for (const { path, code } of sources) {
    for (const match of code.matchAll(/\btype\s+(\w+)\s*=\s*Brand</g)) {
      brands.set(match[1] ?? '', posix.dirname(path));
    }
  }
  return brands;
}

/** Casts to a branded type outside the folder that checks it. */
export function brandFindings(source: Source, brands: ReadonlyMap<string, string>): Finding[] {
  return [...brands].flatMap(([name, folder]) => {
    if (source.path.startsWith(`${folder}/`)) return [];
    const cast = new RegExp(`\\bas\\s+(?:unknown\\s+as\\s+)?(?:readonly\\s+)?${name}\\b`, 'g');
    return report(source, source.code, cast, `a ${name} is earned from ${folder}, not cast`);
  });
}
