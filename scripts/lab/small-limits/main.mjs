// Runs campaigns in a copy of the build whose limits are small: scripts/lab/README.md.
// npm run lab -- small-limits [CAMPAIGN [FIRST_SEED [RUNS]]]
// Exit code 1 if a promise is broken, or a campaign does not cross one of its limits.
import { refuse } from '../run.mjs';
import { printCampaigns } from './print.mjs';
import { CAMPAIGNS } from './table.mjs';

const [chosen, ...counts] = process.argv.slice(2);
const names = Object.keys(CAMPAIGNS).filter((name) => name === (chosen ?? name));
if (names.length === 0 || counts.length > 2 || !counts.every((text) => /^\d{1,9}$/.test(text)))
  refuse(`usage: npm run lab -- small-limits [${Object.keys(CAMPAIGNS).join('|')} [FIRST_SEED [RUNS]]]`);
await printCampaigns(names, ...counts.map(Number));
