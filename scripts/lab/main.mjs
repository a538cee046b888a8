// `npm run lab -- NAME`. scripts/lab/README.md explains the runs.
import { runSubcommand } from '../subcommands.mjs';

const RUNS = {
  campaigns: ['scripts/lab/campaigns.mjs', 'all simulated campaigns, explorations and mutants'],
  agreement: ['scripts/lab/agreement/main.mjs', 'the simulated campaigns of agreement'],
  stalls: [
    'scripts/lab/stalls.mjs',
    'a scheduler that sees the coins, against the agreements of whole members',
  ],
  'long-life': [
    'scripts/lab/long-life.mjs',
    'members that outlive their memory of decisions, with absences, crashes and a liar',
  ],
  periods: [
    'scripts/lab/periods.mjs',
    'hostile and timely periods in turn, after each of which the order must recover',
  ],
  ledger: ['scripts/lab/ledger.mjs', 'one simulated ledger run, or a fault at every write'],
  epochs: ['scripts/lab/epochs.mjs', 'hundreds of epoch changes in virtual time'],
  changes: ['scripts/lab/changes.mjs', 'one simulated run of changes with a quorum'],
  replay: ['scripts/lab/replay.mjs', 'a liar that knows no protocol, and replays what it has seen'],
  groups: [
    'scripts/lab/groups.mjs',
    'simulated groups with a hostile relay, crashes and liars, also slow ones',
  ],
  'group-limits': ['scripts/lab/group-limits.mjs', 'simulated groups beyond their limits, and at their end'],
  services: [
    'scripts/lab/services.mjs',
    'simulated services over ten times `keepMs`, with kills, absences and liars',
  ],
  'small-limits': [
    'scripts/lab/small-limits/main.mjs',
    'campaigns in a copy of the build whose fixed limits are small',
  ],
  tables: ['scripts/lab/tables.mjs', 'simulated evenings at a table, where people come, leave and lie'],
  attack: ['scripts/lab/attack.mjs', 'the attacker, seed by seed'],
  fuzz: ['scripts/lab/fuzz.mjs', 'malformed input for the decoders'],
  kills: ['scripts/lab/kills.mjs', "find a seed that kills each of the simulator's mutants"],
  mutation: [
    'scripts/lab/mutation/main.mjs',
    'mutation testing of broadcast and streams, or of a sample of any folder',
  ],
  nemesis: ['test/system/nemesis/main.mjs', 'real processes: crashes, network faults and disk faults'],
  membership: ['test/system/nemesis/epochs-main.mjs', 'real processes: members join and leave under load'],
  mixed: ['test/system/nemesis/mixed-main.mjs', 'real processes: a rolling upgrade from an earlier release'],
  retries: ['test/system/nemesis/retries-main.mjs', 'real processes: old idempotency keys across all losses'],
  flood: ['test/system/nemesis/flood-main.mjs', 'real processes: a member or a stranger floods the others'],
  late: ['test/system/nemesis/late-main.mjs', 'real processes: a member falls behind and catches up'],
};

await runSubcommand('lab', RUNS, 'campaigns');
