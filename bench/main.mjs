// `npm run bench -- NAME`. docs/reference/performance.md and scaling.md explain the figures.
import { runSubcommand } from '../scripts/subcommands.mjs';

const BENCHMARKS = {
  broadcast: ['bench/cluster/main.mjs', 'broadcast rate and latency of real members'],
  group: ['bench/group/main.mjs', 'groups on wide and narrow lines, beside gossipsub and a trusted server'],
  services: ['bench/services/main.mjs', 'rate and processor time of services, beside NATS JetStream'],
  broadcaster: ['bench/broadcaster/main.mjs', 'processor time of createBroadcaster, also beside hbbft'],
  features: ['bench/features/main.mjs', 'each feature of groups and games, at a small and a large input'],
  page: [
    'bench/page/main.mjs',
    "the size of a game's page, and the time to a seat on a narrow and a fast line",
  ],
  cards: ['bench/cards/main.mjs', 'processor time and delay of hidden cards and roles, in Chromium'],
  signing: ['bench/signing/main.mjs', 'delays of one round of a protocol on a group, in virtual time'],
  'timing-rules': [
    'bench/group/timing-rules.mjs',
    'what each rule against slow liars gains, in virtual time',
  ],
  relay: [
    'bench/relay/main.mjs',
    'the messages that a table sends, the tables that a relay carries, and its memory',
  ],
  order: ['bench/order/main.mjs', 'the cost of the total order and of its record'],
  state: ['bench/state/main.mjs', 'transactions by state size, and beside etcd and CometBFT'],
  submit: ['bench/state/submit.mjs', 'commands of a plain-object machine'],
  keys: ['bench/state/keys.mjs', 'what idempotency keys cost, by their number'],
  clients: ['bench/clients/main.mjs', 'signed commands, proven reads and a flooding client'],
  payments: ['bench/payments/main.mjs', 'signed payments under agreed rules, also beside CometBFT'],
  users: ['bench/users/main.mjs', "a signed-in user's payment, beside a plain key's"],
  queries: ['bench/queries/main.mjs', "payments, queries and watches of the tutorial's application"],
  deploy: [
    'bench/state/deploy.mjs',
    'the longest pause of commands during a deployment, also with a member away',
  ],
  sink: ['bench/order/sink.mjs', 'the cost of the PostgreSQL sink'],
  soak: ['bench/cluster/soak.mjs', 'memory under sustained load'],
  core: ['bench/micro/core.mjs', 'processor time of one vote'],
  curves: ['bench/micro/curves.mjs', 'messages, bytes and processor time of a broadcast, by committee size'],
  coded: ['bench/micro/coded.mjs', 'speed of the erasure code'],
  agreement: [
    'bench/micro/agreement.mjs',
    'delays and processor time of an agreement, and the cost of old decisions',
  ],
  rules: ['bench/micro/rules.mjs', 'processor time of a transfer, with functions and with agreed rules'],
  fuel: ['bench/micro/fuel.mjs', 'processor time for a unit of fuel, for each operation of the host'],
  costs: ['bench/counts/costs.mjs', 'what a command costs, counted in virtual time'],
  delays: ['bench/counts/delays.mjs', 'message delays until delivery, counted in virtual time'],
  uplink: ['bench/counts/uplink.mjs', 'bytes that each member sends for a broadcast'],
};

await runSubcommand('bench', BENCHMARKS, 'broadcast');
