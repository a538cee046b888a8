// What a table costs its relay. A table plays a sealed question and a draw every 5 s.
// npm run bench -- relay [--only PART,...] [--beside FOLDER] [--rooms 200,2000] [--seconds 10] [--runs 3] [--json]
//   --only PART,...  default: all
//                    messages  what pages send for a lobby, a turn, a die, a move and while they idle, among 2, 4 and 7, in virtual time
//                    lines     a turn and a die among 4 with loss, at 128 kbit/s and through two relays, likewise
//                    tables    the playing tables that a core carries, beside a trusted server that plays the same turn
//                    rooms     the memory of a relay with idle rooms
//   --beside FOLDER  another built checkout, with which all parts but `rooms` compare
//
// For `tables`, pages in virtual time show how many packets and bundles a turn takes. Bare transports then send those of many tables,
// and the relay's processor time for them is scaled to a whole core.
// For `rooms`, each has four members, and each of them a second connection to the lobby. So 2,000 rooms need `ulimit -n 17000`.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { WebSocket } from 'ws';
import { fromHex } from '../../dist/base/bytes.js';
import { cardMaker } from '../../dist/group/transports/card.js';
import { generateKey } from '../../dist/group.js';
import { openFilesMax } from '../../dist/host/platform/open-files.js';
import { importBuilt, ROOT } from '../kit/checkout.mjs';
import { stopAll, waitUntil } from '../kit/children.mjs';
import { machine, machineLine } from '../kit/machine.mjs';
import { reportVirtual, trafficOf, VIRTUAL_PARTS } from './messages.mjs';

const TRUSTED = fileURLToPath(new URL('trusted-server.mjs', import.meta.url));
const PARTS = [...Object.keys(VIRTUAL_PARTS), 'tables', 'rooms'];
const TURN_MS = 5_000;
/** The load under which processor time is measured. */
const PACKETS_PER_SECOND = 10_000;
/** A trusted server has too little to do for a measurement unless each table plays this often. */
const TRUSTED_LOAD = { tables: 50, turnMs: 100 };
const TABLES_CONNECTING_MAX = 40;

const { values: flags } = parseArgs({
  options: {
    only: { type: 'string', default: PARTS.join() },
    beside: { type: 'string' },
    rooms: { type: 'string', default: '200,2000' },
    seconds: { type: 'string', default: '10' },
    runs: { type: 'string', default: '3' },
    json: { type: 'boolean' },
  },
});
const roomCounts = flags.rooms.split(',').map(Number);
if (![...roomCounts, flags.seconds, flags.runs].every((value) => Number(value) > 0)) {
  console.error('--rooms, --seconds and --runs take positive numbers');
  process.exit(64);
}

const parts = flags.only.split(',');
if (!parts.every((part) => PARTS.includes(part))) {
  console.error(`--only takes ${PARTS.join(', ')}`);
  process.exit(64);
}

/** Runs a server that prints its URL. */
async function serve(...args) {
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'ignore'] });
  process.on('exit', () => child.kill());
  return { child, url: JSON.parse(`${(await once(child.stdout, 'data'))[0]}`).url };
}

/** Starts a relay in a process of its own. `stop` also ends the transports of `connect`. */
async function startRelay(checkout) {
  const { webSocketTransport } = await importBuilt(checkout, 'group.js');
  const keys = Array.from({ length: 7 }, () => generateKey());
  const limits = ['connections', 'connectionsPerAddress'].flatMap((name) => ['--limit', `${name}=1000000`]);
  const { child, url } = await serve(
    join(checkout, 'dist/command/main.js'),
    'relay',
    '--port',
    '0',
    '--json',
    ...limits,
  );
  const stops = [];
  let packets = 0;
  const onPacket = () => {
    packets += 1;
  };
  /** The cards are signed first, so that a transport is connected only once the relay has checked its card. */
  async function enter(room, size) {
    const senders = keys.slice(0, size).map(({ publicKey }) => fromHex(publicKey));
    const cards = await Promise.all(
      keys.slice(0, size).map((key) => cardMaker(senders, key)(`${url}/${room}`)),
    );
    return cards.map((card, seat) => {
      const transport = webSocketTransport(`${url}/${room}`);
      stops.push(transport.listen(onPacket, `p${seat}`, async () => card));
      return transport;
    });
  }
  return {
    url,
    countPackets: () => packets,
    /** Returns, for each table, its members' transports. */
    async connect(count, size) {
      const [tables, connecting] = [[], []];
      while (tables.length < count) {
        const all = [...(await enter(tables.length, size)), ...(await enter(`${tables.length}-lobby`, size))];
        tables.push(all.slice(0, size));
        connecting.push(...all);
        if (tables.length % TABLES_CONNECTING_MAX > 0 && tables.length < count) continue;
        const batch = connecting.splice(0);
        await waitUntil([child], 'all have connected', () => batch.every((one) => one.status().connected));
      }
      return tables;
    },
    async stop() {
      await stopAll([child], 'SIGKILL');
      for (const stop of stops) stop();
    },
  };
}

/** The relay's own count includes its markers, so a comparison counts what the transports have got. */
async function reading(url, countPackets) {
  const response = await fetch(`${url.replace('ws', 'http')}/metrics`, { headers: { connection: 'close' } });
  const text = await response.text();
  const value = (name) => Number(new RegExp(`^${name} (.+)`, 'm').exec(text)?.[1]);
  return {
    atMs: performance.now(),
    processorMs: 1_000 * value('process_cpu_seconds_total'),
    memoryBytes: value('process_resident_memory_bytes'),
    packets: countPackets?.() ?? value('quorumcast_relay_packets_total'),
  };
}

/** Runs `action` several times. Returns the relay's figures for the run with the median of `figure`. */
async function measure({ url, countPackets }, figure, action = () => sleep(1_000 * Number(flags.seconds))) {
  const runs = [];
  for (let run = 0; run < Number(flags.runs); run += 1) {
    const before = await reading(url, countPackets);
    await action();
    const after = await reading(url, countPackets);
    const spent = (name) => after[name] - before[name];
    runs.push({
      megabytes: Math.round(after.memoryBytes / 1e6),
      percentOfCore: Number(((100 * spent('processorMs')) / spent('atMs')).toFixed(1)),
      packetsPerSecond: Math.round((1_000 * spent('packets')) / spent('atMs')),
      packetMs: spent('processorMs') / spent('packets'),
    });
  }
  return runs.sort((a, b) => a[figure] - b[figure])[runs.length >> 1];
}

function print(load, { megabytes, percentOfCore, packetsPerSecond }, capacity) {
  const line = `${load}: ${megabytes} MB, ${percentOfCore}% of a core, ${packetsPerSecond} packets/s`;
  const more = capacity
    ? `; ${capacity.packetsPerTurn} packets in ${capacity.messagesPerTurn} messages a turn, so ${capacity.tablesPerCore} tables a core`
    : '';
  console.log(
    flags.json
      ? JSON.stringify({ load, megabytes, percentOfCore, packetsPerSecond, ...capacity })
      : line + more,
  );
}

async function reportIdle(count) {
  const files = 8 * count + 100;
  if (files > openFilesMax()) {
    console.error(`${count} idle rooms: not measured. Run \`ulimit -n ${files}\` first.`);
    process.exitCode = 1;
    return;
  }
  // Idle rooms have only probes, which the relay alone counts.
  const relay = { ...(await startRelay(ROOT)), countPackets: undefined };
  await relay.connect(count, 4);
  if (count === 0) print('empty', await measure(relay, 'megabytes', () => sleep(1_000)));
  else print(`${count} idle rooms`, await measure(relay, 'megabytes'));
  await relay.stop();
}

/** Connects many tables, with the relay and the transports of a checkout. `play` has them send the traffic of `turn`. */
async function seat(size, turn, checkout) {
  const relay = await startRelay(checkout);
  const count = Math.ceil((PACKETS_PER_SECOND * TURN_MS) / 1_000 / turn.packets);
  const tables = await relay.connect(count, size);
  const packet = new Uint8Array(Math.round(turn.bytes / turn.packets));
  // In each step, every member sends one bundle. It has as many packets as those of pages have on average.
  const stepMs = (TURN_MS * size) / turn.messages;
  async function play() {
    const timers = [];
    for (const members of tables) {
      let [steps, sent] = [0, 0];
      const step = () => {
        steps += 1;
        for (; sent < (steps * turn.packets) / turn.messages; sent += 1)
          for (const [own, member] of members.entries())
            member.send(`p${(own + 1 + (sent % (size - 1))) % size}`, packet);
      };
      timers.push(setInterval(step, stepMs));
      await sleep(stepMs / count);
    }
    const load = await measure(relay, 'packetMs');
    for (const timer of timers) clearInterval(timer);
    return load;
  }
  return { count, play, stop: relay.stop };
}

/** Relays that are compared run at the same time, so that other work on the machine slows them alike. */
async function playTogether(size, ...casts) {
  const seated = [];
  for (const [turn, checkout] of casts) seated.push(await seat(size, turn, checkout));
  const loads = await Promise.all(seated.map(async ({ count, play }) => ({ count, ...(await play()) })));
  for (const { stop } of seated) await stop();
  return loads;
}

async function reportPlaying(size) {
  const turn = trafficOf(size, Number(flags.runs));
  const beside = flags.beside && resolve(flags.beside);
  const otherTurn = beside && trafficOf(size, Number(flags.runs), beside);
  const others = beside ? [turn, otherTurn].map((one) => [one, beside]) : [];
  const [load, samePackets, ownPackets] = await playTogether(size, [turn, ROOT], ...others);
  const turnMs = turn.packets * load.packetMs;
  print(`${load.count} playing tables of ${size}`, load, {
    packetsPerTurn: Math.round(turn.packets),
    messagesPerTurn: Math.round(turn.messages),
    tablesPerCore: Math.round(TURN_MS / turnMs),
  });
  if (beside === undefined) return;
  for (const [unit, exact] of [
    ['packet', load.packetMs / samePackets.packetMs],
    ['turn', turnMs / (otherTurn.packets * ownPackets.packetMs)],
  ]) {
    const [figure, ratio] = [`the relay's processor time for a ${unit}`, Number(exact.toFixed(3))];
    console.log(
      flags.json
        ? JSON.stringify({ load: `tables of ${size}`, figure, ratio })
        : `tables of ${size}: ${figure} is ${ratio} times the other checkout's`,
    );
  }
}

/** Seats a table at the trusted server. Returns a function that plays a turn: all bid, and ask for the draw when they see the bids. */
async function trustedTable(url, size) {
  const seats = Array.from({ length: size }, () => new WebSocket(url).on('error', () => {}));
  await Promise.all(seats.map((seat) => once(seat, 'open')));
  for (const seat of seats) seat.on('message', (text) => JSON.parse(text).bids && seat.send('{}'));
  return () => {
    for (const seat of seats) seat.send(JSON.stringify({ bid: 'a sealed bid' }));
  };
}

async function reportTrusted(size) {
  const server = await serve(TRUSTED);
  const { tables, turnMs } = TRUSTED_LOAD;
  const turns = [];
  while (turns.length < tables) turns.push(await trustedTable(`${server.url}/${turns.length}`, size));
  const timers = [];
  for (const playTurn of turns) {
    timers.push(setInterval(playTurn, turnMs));
    await sleep(turnMs / tables);
  }
  const load = await measure(server, 'packetMs');
  const perTurn = 2 * size;
  const tablesPerCore = Math.round(TURN_MS / (perTurn * load.packetMs));
  print(`a trusted server, tables of ${size}`, load, {
    packetsPerTurn: perTurn,
    messagesPerTurn: perTurn,
    tablesPerCore,
  });
  for (const timer of timers) clearInterval(timer);
  await stopAll([server.child], 'SIGKILL');
}

if (!flags.json) console.log(machineLine(machine()));
const virtual = { runs: Number(flags.runs), beside: flags.beside && resolve(flags.beside), json: flags.json };
for (const [part, tables] of Object.entries(VIRTUAL_PARTS))
  if (parts.includes(part)) reportVirtual(tables, virtual);
for (const size of parts.includes('tables') ? [4, 7] : []) {
  await reportPlaying(size);
  await reportTrusted(size);
}
for (const count of parts.includes('rooms') ? [0, ...roomCounts] : []) await reportIdle(count);
