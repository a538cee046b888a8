import { type Finding, lineOf, type Source } from './source.ts';

/** The files that may match sentences, each with whose sentences those are. */
const MAY_MATCH: Readonly<Record<string, string>> = {
  'src/base/memory-hint.ts': 'V8 and the kernel',
  'src/cli/dev/vote-wait.ts': 'our own, to cut advice from what is printed. Nothing is decided',
  'src/cli/http/node-health.ts': 'command lines, to add flags to them',
  'src/cli/postgres/postgres-pool.ts': 'PostgreSQL',
  'src/cli/command-line.ts': 'commander',
  'src/cli/sim/commands/sweep.ts': 'a command line',
  'src/clusters/client/bridges/database-errors.ts': 'PostgreSQL and its poolers',
  'src/clusters/host/bundler/': 'esbuild, and the frozen engine',
  'src/campaigns/': 'our own, which they check as tests do',
  'src/clusters/machine/executor/time/agreed-time.ts': 'engines of JavaScript',
  'src/clusters/machine/executor/transactions/transaction.ts': 'engines of JavaScript',
};

/** Regular expressions, and the texts that a search in a string is given. */
const PATTERNS =
  /\/ +\/|(?<=\.(?:startsWith|endsWith|includes|indexOf|replace|replaceAll|split)\(\s*)(['"`]) +\1/g;

/** Finds code that looks for two or more words in a text. It should decide by a code, since texts get reworded. */
export function sentenceFindings({ path, text, code }: Source): Finding[] {
  if (Object.keys(MAY_MATCH).some((allowed) => path.startsWith(allowed))) return [];
  return [...code.matchAll(PATTERNS)].flatMap(({ 0: blanked, index }) => {
    const literal = text.slice(index, index + blanked.length);
    if (!/[a-z]{2} [a-z]{2}/.test(literal)) return [];
    return [`${path}:${lineOf(text, index)}: decide by a code, and not by the words ${literal}`];
  });
}
