// The longest pause of commands during a deployment of new rules, at four durable members, each a process: with all of them up, with one
// killed, and with one that hangs. docs/clusters/reference/scaling.md says what the figures mean.
// npm run bench -- deploy [--quick] [--json] [--rounds N] [--dir FOLDER] [--keep]
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs, promisify } from 'node:util';
import { makeClusterFolder } from '../../dist/cli/local/cluster-folder.js';
import { ClusterProcesses } from '../../dist/cli/local/cluster-processes.js';
import { freePorts } from '../../dist/cli/member/ports.js';
import { createClient, generateKey, RefusedError } from '../../dist/client.js';
import { buildRules } from '../../dist/index.js';
import { machine, machineLine } from '../kit/machine.mjs';
import { percentile, short, show, spread } from '../kit/numbers.mjs';

const { values: flags } = parseArgs({
  options: {
    quick: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
    rounds: { type: 'string' },
    dir: { type: 'string', default: tmpdir() },
    keep: { type: 'boolean', default: false },
  },
});
const ROUNDS = Number(flags.rounds ?? (flags.quick ? 1 : 8));
if (!(Number.isInteger(ROUNDS) && ROUNDS >= 1)) {
  console.error(`--rounds must be a positive integer, not "${flags.rounds}"`);
  process.exit(2);
}
const MAIN = fileURLToPath(new URL('../../dist/command/main.js', import.meta.url));
const CASES = { up: 'all up', down: 'one down', hung: 'one hangs' };
const THINK_MS = 10;
/** The callers run for this long before the proposal, and after both have had an answer from the new rules. */
const MARGIN_MS = 1_500;
const LIMIT_MS = 120_000;

const interrupt = new AbortController();
const { signal } = interrupt;
process.once('SIGINT', () => interrupt.abort());
const say = (text, line) => console.log(flags.json ? JSON.stringify(line) : text);
const dir = await mkdtemp(join(flags.dir, 'quorumcast-bench-'));
let version = 1;

async function buildVersion() {
  const source = join(dir, 'counter.mjs');
  const transact = `tx.put(['count'], (tx.get(['count']) ?? 0) + 1); return ${version};`;
  await writeFile(source, `export default { name: 'counter', clients: true, transact(tx) { ${transact} } };`);
  return (await buildRules(source)).file;
}

async function until(what, condition) {
  for (const endMs = performance.now() + LIMIT_MS; !(await condition()); await sleep(100, null, { signal }))
    if (performance.now() > endMs) throw new Error(`not within ${LIMIT_MS / 1_000} s: ${what}`);
}

async function ask(member, path, body) {
  const post = body && { method: 'POST', headers: { 'content-type': 'application/json' }, body };
  return (await fetch(`http://${member.folder.httpListen}${path}`, { ...post, signal })).json();
}

async function awaitVersion(members) {
  for (const member of members)
    await until(`${member.name} runs version ${version}`, async () => {
      const status = await ask(member, '/v1/machines/counter').catch(() => ({}));
      return status.ready && status.version === version;
    });
}

/** Proposes the file at the first of three members, and votes at the others. */
async function vote([proposer, ...voters], file) {
  const quorumcast = ({ folder }, ...args) =>
    promisify(execFile)(process.execPath, [MAIN, ...args, '--key', folder.keyFile, '--json'], {
      cwd: folder.dir,
      signal,
    });
  const { digest } = JSON.parse((await quorumcast(proposer, 'rules', 'propose', file)).stdout);
  for (const voter of voters) {
    await until('the proposal arrives', async () => (await ask(voter, '/v1/proposals')).proposals.length > 0);
    await quorumcast(voter, 'cluster', 'vote', digest);
  }
}

/** Submits one command after another, and notes when each took effect. `submit` returns the version of the rules, or nothing if refused. */
function startCaller(submit) {
  const caller = { timesMs: [], version: 0, isStopped: false, error: undefined };
  const loop = async () => {
    while (!caller.isStopped) {
      const answered = await submit();
      if (answered === undefined) continue;
      caller.version = answered;
      caller.timesMs.push(performance.now());
      await sleep(THINK_MS);
    }
  };
  caller.done = loop().catch((error) => {
    caller.error = error;
  });
  return caller;
}

/** Deploys the next version with the votes of these members. Returns the longest time between two commands of each caller. */
async function deploy(voters, digest) {
  version += 1;
  const file = join(dir, 'next.rules');
  await writeFile(file, await buildVersion());
  const [member] = voters;
  const client = createClient({ digest, urls: [member.public], machine: 'counter', key: generateKey() });
  const callers = [
    async () => {
      const answer = await ask(member, '/v1/machines/counter/commands?timeout=60s', '{}');
      if (answer.result !== undefined || answer.refused === 'other-version') return answer.result;
      throw new Error(`a command has failed: ${JSON.stringify(answer)}`);
    },
    () =>
      client.submit({}, { signal }).then(
        ({ result }) => result,
        (error) => {
          if (!(error instanceof RefusedError && error.retryable)) throw error;
        },
      ),
  ].map(startCaller);
  const answeredBy = async (wanted) => {
    await until(`commands are answered by version ${wanted}`, () => {
      for (const { error } of callers) if (error !== undefined) throw error;
      return callers.every((caller) => caller.version === wanted);
    });
    await sleep(MARGIN_MS, null, { signal });
  };
  try {
    await answeredBy(version - 1);
    for (const { timesMs } of callers) timesMs.splice(0, timesMs.length - 1);
    await vote(voters, file);
    await answeredBy(version);
  } finally {
    for (const caller of callers) caller.isStopped = true;
  }
  await Promise.all(callers.map(({ done }) => done));
  const [memberMs, clientMs] = callers.map(({ timesMs, error }) => {
    if (error !== undefined) throw error;
    return Math.max(...timesMs.slice(1).map((atMs, before) => atMs - timesMs[before]));
  });
  return { memberMs, clientMs };
}

async function startCluster() {
  const ports = await freePorts(12);
  const folder = await makeClusterFolder(join(dir, 'cluster'), {
    members: 4,
    ordered: true,
    rules: { counter: await buildVersion() },
    ports: ports.slice(0, 4),
    httpPorts: ports.slice(4, 8),
  });
  for (const { configFile } of folder.members) {
    const settings = JSON.parse(await readFile(configFile, 'utf8'));
    await writeFile(configFile, JSON.stringify({ ...settings, public: { rate: 1_000, keyRate: 1_000 } }));
  }
  const publicPorts = new Map(folder.members.map(({ name }, at) => [name, ports[8 + at]]));
  return ClusterProcesses.start(folder, { publicPorts, logLevel: 'info' });
}

/** One deployment. The absent member does not vote, also in the case in which it stays up. */
async function measure(cluster, kind, absent) {
  const { name, pid } = cluster.members[absent];
  const voters = cluster.members.filter((member) => member.name !== name);
  if (kind === 'down') await cluster.kill9(name);
  if (kind === 'hung') process.kill(pid, 'SIGSTOP');
  let pauses;
  try {
    pauses = await deploy(voters, Buffer.from(cluster.folder.definition.digest).toString('hex'));
  } finally {
    if (kind === 'hung') process.kill(pid, 'SIGCONT');
  }
  if (kind === 'down') await cluster.start(name).listening;
  await awaitVersion(cluster.members);
  return pauses;
}

function report(rounds) {
  for (const [kind, label] of Object.entries(CASES)) {
    const [member, client] = ['memberMs', 'clientMs'].map((caller) => ({
      pauseMs: spread(rounds.map((round) => round[kind][caller])),
      ratio: percentile(
        rounds.map((round) => round[kind][caller] / round.up[caller]),
        50,
      ),
    }));
    const words = ({ pauseMs, ratio }) => `${show(pauseMs)} ms, ratio ${short(ratio)}`;
    say(`${label.padEnd(10)} a member's commands: ${words(member)}; a client's: ${words(client)}`, {
      case: kind,
      member,
      client,
    });
  }
}

let cluster;
try {
  const about = machine();
  say(machineLine(about), about);
  cluster = await startCluster();
  await awaitVersion(cluster.members);
  // The first deployment compiles the code of a change.
  await measure(cluster, 'up', 0);
  const rounds = [];
  for (let at = 0; at < ROUNDS; at += 1) {
    const round = {};
    for (const [kind, label] of Object.entries(CASES)) {
      // Each member is absent in turn, since one of them leads the first round of an epoch.
      round[kind] = await measure(cluster, kind, at % 4);
      const { memberMs, clientMs } = round[kind];
      console.error(`round ${at + 1} of ${ROUNDS}, ${label}: ${short(memberMs)} and ${short(clientMs)} ms`);
    }
    rounds.push(round);
  }
  report(rounds);
} catch (error) {
  if (!signal.aborted) throw error;
  process.exitCode = 130;
} finally {
  interrupt.abort();
  await cluster?.stopAll();
  if (flags.keep) console.error(`the members' logs are in ${dir}`);
  else await rm(dir, { recursive: true, force: true });
}
