// What signing in adds to a command: the processor time of a member for a payment of a signed-in user under `withUsers`,
// beside that for a plain key under the same rules without it. Both clusters have four `quorumcast run` members and take
// turns. Payments are presigned and sent in lists, which makes them cheapest, and so the difference largest. Needs Linux.
// npm run bench -- users [--rounds N]      default: 7 rounds of 1,024 payments
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { createClient, generateKey } from '../../dist/client.js';
import { signInNamed } from '../../dist/clusters/machine/users/named-user.js';
import { STATUS_QUERY } from '../../dist/clusters/machine/users/terms.js';
import { Cluster } from '../kit/cluster.mjs';
import { machine, machineLine } from '../kit/machine.mjs';
import { show, spread } from '../kit/numbers.mjs';
import { mean } from '../state/text.mjs';
import { usageOf } from '../state/usage.mjs';

const [USERS, LIST_LENGTH, LISTS_EACH, WARM_UP_ROUNDS] = [8, 32, 4, 3];
const rounds = Number(parseArgs({ options: { rounds: { type: 'string', default: '7' } } }).values.rounds);
if (!(Number.isInteger(rounds) && rounds >= 1)) {
  console.error('--rounds takes a whole number, at least 1');
  process.exit(2);
}

async function post(url, value, bearer) {
  const request = {
    method: 'POST',
    // A connection that stays idle while the other cluster has its turn may expire just as it is used again.
    headers: { ...bearer, 'content-type': 'application/json', connection: 'close' },
    body: JSON.stringify(value),
  };
  const response = await fetch(`${url}?timeout=60s`, request);
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

/** Starts a cluster, and resolves to its clients. */
async function start(cluster, dir, rules, hasUsers) {
  await cluster.start(dir, { rules: fileURLToPath(new URL(rules, import.meta.url)) });
  const submit = (command) =>
    post(`${cluster.operatorUrl(0)}/v1/machines/ledger/commands`, command, cluster.bearer);
  const clientOf = async (_, i) => {
    const key = generateKey();
    const client = createClient({ ...cluster.access, key, lifetimeMs: 300_000 });
    const user = {
      name: `user ${i}`,
      member: 'p0',
      key: key.publicKey,
      issuedAt: 1,
      roles: ['payer', 'staff'],
    };
    const ledger = { name: 'ledger', queries: [STATUS_QUERY], submit };
    if (hasUsers) await signInNamed(ledger, user, (command) => client.submit(command));
    return client;
  };
  return { cluster, clients: await Promise.all(Array.from({ length: USERS }, clientOf)), micros: [] };
}

/** Resolves to a member's processor time for one payment, in microseconds. */
async function pay({ cluster, clients }) {
  const many = (length, make) => Promise.all(Array.from({ length }, make));
  const listsOf = (client) =>
    many(LISTS_EACH, () => many(LIST_LENGTH, () => client.sign({ to: 'shop', amount: 1 })));
  const signed = await Promise.all(clients.map(listsOf));
  const usedMs = () => mean(cluster.pids.map((pid) => usageOf(pid).cpuMs));
  const beforeMs = usedMs();
  const send = async (lists, i) => {
    for (const commands of lists) {
      const { outcomes } = await post(`${cluster.access.urls[i % 4]}/v1/machines/ledger/commands/list`, {
        commands,
      });
      const failed = outcomes.find(({ result }) => result === undefined);
      if (failed !== undefined) throw new Error(`a payment has failed: ${JSON.stringify(failed)}`);
    }
  };
  await Promise.all(signed.map(send));
  return (1_000 * (usedMs() - beforeMs)) / (USERS * LISTS_EACH * LIST_LENGTH);
}

const dir = await mkdtemp(join(tmpdir(), 'quorumcast-bench-'));
const clusters = [new Cluster(), new Cluster()];
async function stop() {
  await Promise.all(clusters.map((cluster) => cluster.stop()));
  await rm(dir, { recursive: true, force: true, maxRetries: 5 });
}
for (const [signal, code] of Object.entries({ SIGINT: 130, SIGTERM: 143 }))
  process.on(signal, () => stop().then(() => process.exit(code)));

try {
  console.log(machineLine(machine()));
  const plain = await start(clusters[0], join(dir, 'plain'), '../payments/rules.mjs', false);
  const users = await start(clusters[1], join(dir, 'users'), 'rules.mjs', true);
  for (let round = 1 - WARM_UP_ROUNDS; round <= rounds; round += 1) {
    console.error(round < 1 ? '… warming up' : `… round ${round} of ${rounds}`);
    // Every other round has the reverse order, so that a drift of the machine's speed favours neither.
    for (const side of round % 2 === 0 ? [plain, users] : [users, plain]) {
      const micros = await pay(side);
      if (round >= 1) side.micros.push(micros);
    }
  }
  console.log(`plain key       ${show(spread(plain.micros))} µs a payment at each member`);
  console.log(`signed-in user  ${show(spread(users.micros))} µs`);
  console.log(`ratio           ${show(spread(users.micros.map((micros, i) => micros / plain.micros[i])))}`);
} finally {
  await stop();
}
