// Runs services as real processes over TCP, and lets you break them: node examples/services/main.mjs [4 to 13, default 7]
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { generateKey } from 'quorumcast/group';
import { readDatabase } from './database.mjs';

const HELP = `Commands:
  status       what each service has processed, and what it says
  wait         until each running service has processed two more reports of each other one
  kill NAME    end it with SIGKILL
  start NAME   start it again
  deploy NAME  stop it with SIGTERM, and start it again
  lie NAME     let it tell two stories, and flood
  wipe NAME    kill it, and delete its storage of the group, but not its database
  move         move all to a successor group, with a newcomer in the place of each liar
  quit         start all, and check that each has processed each report once`;
const PATIENCE_MS = 120_000;

const count = Number(process.argv[2] ?? 7);
if (!Number.isInteger(count) || count < 4 || count > 13) {
  console.error('usage: node examples/services/main.mjs [4 to 13]');
  process.exit(2);
}
const folder = mkdtempSync(join(tmpdir(), 'quorumcast-services-'));
/** The public keys, by name. */
const members = new Map();
const running = new Map();
const liars = new Set();
let [groups, services] = [0, 0];

const correct = () => [...members.keys()].filter((name) => !liars.has(name));
const present = () => correct().filter((name) => running.has(name));
const databaseOf = (name) => readDatabase(join(folder, name, 'database'));
const lastOf = ({ processed }, sender) => processed.get(sender)?.at(-1).number ?? 0;

const forgetPort = (name) => writeFileSync(join(folder, name, 'port'), '0');

function addService() {
  services += 1;
  const [name, key] = [`s${services}`, generateKey()];
  mkdirSync(join(folder, name));
  writeFileSync(join(folder, name, 'key'), key.save(), { mode: 0o600 });
  forgetPort(name);
  members.set(name, key.publicKey);
}

/** Resolves to the next message of a process, or to nothing if it ends first. */
function answerOf(child) {
  return new Promise((resolve) => {
    const settle = (answer) => {
      child.off('message', settle).off('exit', settle);
      resolve(Array.isArray(answer) ? answer : []);
    };
    child.on('message', settle).on('exit', settle);
  });
}

function tell(name, command) {
  const child = running.get(name);
  child?.send(command, () => {});
  return child === undefined ? [] : answerOf(child);
}

async function start(name) {
  if (running.has(name)) return;
  const child = fork(new URL(liars.has(name) ? 'liar.mjs' : 'service.mjs', import.meta.url), [folder, name], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
  running.set(name, child);
  child.on('exit', () => {
    running.delete(name);
    forgetPort(name);
  });
  await answerOf(child);
}

async function stop(name, signal) {
  const child = running.get(name);
  if (child?.kill(signal)) await once(child, 'exit');
}

async function until(isDone) {
  for (const endMs = Date.now() + PATIENCE_MS; !isDone(); await sleep(200))
    if (Date.now() > endMs) return false;
  return true;
}

async function beginGroup() {
  groups += 1;
  writeFileSync(
    join(folder, 'group.json'),
    JSON.stringify({ name: `prices ${groups}`, members: Object.fromEntries(members) }),
  );
  await Promise.all(correct().map(start));
  console.log(`The group "prices ${groups}" has ${[...members.keys()].join(', ')}.`);
}

/** The pairs of correct services of which the first has not processed exactly the outbox of the second. */
function differences() {
  const databases = correct().map((name) => [name, databaseOf(name)]);
  return databases.flatMap(([reader, { processed }]) =>
    databases
      .filter(
        ([sender, { outbox }]) => JSON.stringify(processed.get(sender) ?? []) !== JSON.stringify(outbox),
      )
      .map(([sender]) => `${reader} differs from the outbox of ${sender}`),
  );
}

const FOR_ONE = {
  start,
  kill: (name) => stop(name, 'SIGKILL'),
  deploy: (name) => stop(name, 'SIGTERM').then(() => start(name)),
  async lie(name) {
    await stop(name, 'SIGKILL');
    liars.add(name);
    await start(name);
  },
  async wipe(name) {
    await stop(name, 'SIGKILL');
    rmSync(join(folder, name, 'group'), { recursive: true, force: true });
  },
};

const FOR_ALL = {
  async status() {
    for (const name of correct()) {
      const db = databaseOf(name);
      const counts = [...members.keys()].map((sender) => `${sender}: ${lastOf(db, sender)}`).join(', ');
      console.log(`${name} ${running.has(name) ? 'runs' : 'is down'}, and has ${counts}`);
      for (const reason of await tell(name, 'status')) console.log(`  ${reason}`);
    }
  },
  async wait() {
    const goals = present().map((name) => [name, databaseOf(name).outbox.length + 2]);
    const hasAll = (db) => goals.every(([sender, goal]) => lastOf(db, sender) >= goal);
    if (!(await until(() => present().map(databaseOf).every(hasAll)))) console.log('The group stands still.');
  },
  async move() {
    await Promise.all([...running.keys()].map((name) => stop(name, 'SIGTERM')));
    for (const liar of liars) if (members.delete(liar)) addService();
    await beginGroup();
  },
};

async function quit() {
  await Promise.all(correct().map(start));
  await Promise.all(correct().map((name) => tell(name, 'finish')));
  const isRight = await until(() => differences().length === 0);
  const reports = correct().reduce((sum, name) => sum + databaseOf(name).outbox.length, 0);
  console.log(
    isRight
      ? `Each correct service has processed all ${reports} reports once, in order.`
      : differences().join('\n'),
  );
  await Promise.all([...running.keys()].map((name) => stop(name, 'SIGKILL')));
  process.exit(isRight ? 0 : 1);
}

process.on('SIGINT', () => process.exit(130)).on('SIGTERM', () => process.exit(143));
process.on('exit', () => {
  for (const child of running.values()) child.kill('SIGKILL');
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
});

while (members.size < count) addService();
await beginGroup();
console.log(
  `It goes on while at most ${Math.floor((count - 1) / 3)} are down or lie. Their files are in ${folder}.\n${HELP}`,
);
for await (const line of createInterface({ input: process.stdin })) {
  const [command, name] = line.trim().split(/\s+/);
  if (command === 'quit') break;
  if (Object.hasOwn(FOR_ALL, command)) await FOR_ALL[command]();
  else if (Object.hasOwn(FOR_ONE, command) && members.has(name)) await FOR_ONE[command](name);
  else console.log(HELP);
}
await quit();
