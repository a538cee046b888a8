// Services as real processes on loopback: a group beside a stream of NATS JetStream with three replicas in files.
// Each service publishes 200 bytes under a key, and reads everything. Processor time is that of all processes, servers included.
// It needs Linux, and `nats-server` for the comparison.
// npm run bench -- services [--members 4,7] [--only unordered,ordered,jetstream] [--seconds 8]
import { fork, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { freePorts } from '../../dist/cli/member/ports.js';
import { generateKey } from '../../dist/group.js';
import { stopAll } from '../kit/children.mjs';
import { short } from '../kit/numbers.mjs';

const SYSTEMS = ['unordered', 'ordered', 'jetstream'];
const RATE = 50;
// One collection of garbage costs as much as seconds of idling, so idling is measured for longer than a load.
const IDLE_FACTOR = 5;
const FIGURES = {
  rate: 'messages a second at full load',
  loadedMs: 'processor ms of a message at full load',
  pacedMs: `processor ms of a message at ${RATE} a second`,
  idleMs: 'processor ms of an idle second',
};

const { values: flags } = parseArgs({
  options: {
    members: { type: 'string', default: '4,7' },
    only: { type: 'string', default: 'unordered,jetstream' },
    seconds: { type: 'string', default: '8' },
  },
});
const [sizes, systems, ms] = [
  flags.members.split(',').map(Number),
  flags.only.split(','),
  1_000 * flags.seconds,
];
if (
  !sizes.every((n) => Number.isInteger(n) && n >= 4) ||
  !systems.every((one) => SYSTEMS.includes(one)) ||
  !(ms > 0)
) {
  console.error(
    `--members takes numbers from 4 on, --only some of ${SYSTEMS}, and --seconds a positive number`,
  );
  process.exit(2);
}

/** Sums the threads, since the total of a process has steps of 10 ms. */
function processorMs(children) {
  const threads = children.flatMap(({ pid }) =>
    readdirSync(`/proc/${pid}/task`).map((task) => `/proc/${pid}/task/${task}`),
  );
  return threads.reduce(
    (sum, thread) => sum + Number.parseInt(readFileSync(`${thread}/schedstat`, 'utf8'), 10) / 1e6,
    0,
  );
}

function startServers(folder, ports) {
  const routes = ports.slice(3, 6).map((port) => `nats://127.0.0.1:${port}`);
  const env = { PATH: `${process.env.PATH}:/usr/sbin` };
  return routes.map((route, at) => {
    const own = ['-js', '-sd', `${folder}/s${at}`, '-n', `s${at}`, '-a', '127.0.0.1', '-p', `${ports[at]}`];
    const cluster = ['--cluster_name', 'bench', '--cluster', route, '--routes', routes.join(',')];
    return spawn('nats-server', [...own, ...cluster], { stdio: 'ignore', env });
  });
}

async function measure(system, n) {
  const folder = mkdtempSync(`${tmpdir()}/quorumcast-bench-`);
  const ports = await freePorts(Math.max(n, 6));
  const keys = Array.from({ length: n }, () => generateKey());
  writeFileSync(`${folder}/members`, JSON.stringify({ ...keys.map(({ publicKey }) => publicKey) }));
  for (const [id, key] of keys.entries()) writeFileSync(`${folder}/${id}.key`, key.save());
  const services = keys.map((_, id) =>
    fork(new URL('service.mjs', import.meta.url), [JSON.stringify({ folder, system, id, ports })]),
  );
  const all = [...services, ...(system === 'jetstream' ? startServers(folder, ports) : [])];
  const failure = Promise.race(all.map((child) => once(child, 'exit'))).then(() => {
    throw new Error('a process has ended');
  });
  failure.catch(() => {});

  /** Resolves to how many reports all have sent so far. */
  async function tell(message) {
    if (message !== undefined) for (const child of services) child.send(message);
    const answers = await Promise.race([
      failure,
      Promise.all(services.map((child) => once(child, 'message'))),
    ]);
    return answers.reduce((sum, [sent]) => sum + sent, 0);
  }

  let total = 0;
  async function phase(message) {
    const [startMs, spentMs, before] = [performance.now(), processorMs(all), total];
    total = await tell(message);
    await tell({ command: 'readAll', total });
    const count = total - before;
    return {
      rate: (1_000 * count) / (performance.now() - startMs),
      eachMs: (processorMs(all) - spentMs) / count,
    };
  }

  try {
    await tell();
    await phase({ command: 'flood', inFlight: 256, ms });
    const loaded = await phase({ command: 'flood', inFlight: 1_024, ms });
    await phase({ command: 'flood', inFlight: 2, ms });
    // Timers hardly run under load, so their code is compiled only now.
    await phase({ command: 'pace', rate: RATE, n, ms });
    const paced = await phase({ command: 'pace', rate: RATE, n, ms });
    await sleep(2_000);
    const spentMs = processorMs(all);
    await sleep(IDLE_FACTOR * ms);
    return {
      rate: loaded.rate,
      loadedMs: loaded.eachMs,
      pacedMs: paced.eachMs,
      idleMs: (1_000 * (processorMs(all) - spentMs)) / (IDLE_FACTOR * ms),
    };
  } finally {
    await stopAll(
      all.filter(({ pid }) => pid !== undefined),
      'SIGKILL',
    );
    rmSync(folder, { recursive: true, force: true });
  }
}

for (const n of sizes) {
  const results = {};
  for (const system of systems) results[system] = await measure(system, n);
  console.log(`${n} services`);
  for (const [figure, label] of Object.entries(FIGURES)) {
    const cells = systems.map((system) => {
      const [value, peer] = [results[system][figure], results.jetstream?.[figure]];
      const text = value < 1 ? value.toFixed(3) : short(value);
      return `${system} ${text}${peer === undefined || system === 'jetstream' ? '' : ` (${(value / peer).toFixed(2)} ×)`}`;
    });
    console.log(`  ${label}: ${cells.join(', ')}`);
  }
}
