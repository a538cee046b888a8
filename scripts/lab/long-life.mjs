// Lives of whole members that outlast their memory of decisions, in a copy of the build with small limits: scripts/lab/README.md.
// npm run lab -- long-life [cluster|group] [FIRST_SEED [RUNS]]
// Exit code 1 if a promise is broken, or a limit is never crossed.
import { refuse } from './run.mjs';
import { printCampaigns } from './small-limits/print.mjs';

const KINDS = ['cluster', 'group'];
const counts = process.argv.slice(2);
const kinds = KINDS.includes(counts[0]) ? [counts.shift()] : KINDS;
if (counts.length > 2 || !counts.every((text) => /^\d{1,9}$/.test(text)))
  refuse('usage: npm run lab -- long-life [cluster|group] [FIRST_SEED [RUNS]]');
await printCampaigns(
  kinds.map((kind) => `long-life-${kind}`),
  ...counts.map(Number),
);
