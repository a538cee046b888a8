// A process that sends the messages of one ordered command over TLS and syncs before it speaks, and does nothing else: it
// checks, hashes, signs and looks up nothing. The command, the leader's mark and every other mark are a reliable broadcast each.
import { once } from 'node:events';
import { fdatasyncSync, openSync, writeSync } from 'node:fs';
import { connect, createServer } from 'node:tls';
import { tlsOptions } from '../../dist/clusters/host/transport/tls.js';
import { generateIdentity } from '../../dist/index.js';
import { Bell, serve } from '../cluster/calls.mjs';
import { keepCalling } from './calling.mjs';

const KINDS = ['initial', 'echo', 'ready'];
const MESSAGE_BYTES = 64;
/** Late votes still find the state of this many rounds. */
const ROUNDS_KEPT = 1_024;

const credentials = tlsOptions(generateIdentity('floor'));
const sockets = [];
const rounds = new Map();
const linked = new Bell();
const decided = new Bell();
const unsent = [];
let [self, n, f, log] = [];
let lastRound = 0;
let isFlushDue = false;

/** Instance j of a round is the mark of member j, and instance n is the command. */
function stateOf(round) {
  if (!rounds.has(round)) {
    const instances = Array.from({ length: n + 1 }, () => ({ initial: 0, echo: 0, ready: 0 }));
    rounds.set(round, { instances, marks: 0, hasMarked: false, isDecided: false });
    rounds.delete(round - ROUNDS_KEPT);
  }
  return rounds.get(round);
}

function isDelivered({ initial, echo, ready }) {
  return initial > 0 && (2 * echo >= n + 3 * f - 3 || ready > 2 * f);
}

function broadcast(kind, round, instance) {
  const message = Buffer.alloc(MESSAGE_BYTES);
  message.set([KINDS.indexOf(kind), instance]);
  message.writeUInt32LE(round, 4);
  unsent.push(message);
  // Nobody waits for the READYs of the last marks, so they leave with a later message.
  const canWait = kind === 'ready' && instance !== n && instance !== round % n;
  if (!canWait && !isFlushDue) {
    isFlushDue = true;
    setImmediate(flush);
  }
  count(kind, round, instance);
}

function flush() {
  isFlushDue = false;
  const bytes = Buffer.concat(unsent.splice(0));
  writeSync(log, bytes);
  fdatasyncSync(log);
  for (const socket of sockets) socket.write(bytes);
}

function count(kind, round, instance) {
  const state = stateOf(round);
  const [votes, command, proposal] = [instance, n, round % n].map((at) => state.instances[at]);
  votes[kind] += 1;
  if (kind === 'initial' && instance < n) state.marks += 1;
  // The INITIAL counts as the sender's ECHO.
  if (kind === 'echo' && votes.echo === Math.floor((n + f) / 2)) broadcast('ready', round, instance);
  const hasCut = isDelivered(command) && isDelivered(proposal);
  if (!state.hasMarked && (self === round % n ? command.initial > 0 : hasCut)) {
    state.hasMarked = true;
    broadcast('initial', round, self);
  }
  if (state.isDecided || !hasCut || state.marks <= 2 * f) return;
  state.isDecided = true;
  decided.notify();
}

function attach(socket) {
  socket.setNoDelay(true);
  socket.on('error', () => undefined);
  // TLS records end at multiples of a message's length.
  socket.on('data', (bytes) => {
    for (let at = 0; at < bytes.length; at += MESSAGE_BYTES) {
      const [kind, instance, round] = [KINDS[bytes[at]], bytes[at + 1], bytes.readUInt32LE(at + 4)];
      count(kind, round, instance);
      if (kind === 'initial') broadcast('echo', round, instance);
    }
  });
  sockets.push(socket);
  linked.notify();
}

serve({
  /** Connects to the members that listen at `ports`, and resolves to its own port. */
  async start({ members, ports, logFile }) {
    [self, n, f, log] = [ports.length, members, Math.floor((members - 1) / 3), openSync(logFile, 'w')];
    for (const port of ports) attach(connect({ ...credentials, host: '127.0.0.1', port }));
    const server = createServer(credentials, attach).listen(0, '127.0.0.1');
    await once(server, 'listening');
    return server.address().port;
  },
  async whenLinked() {
    while (sockets.length < n - 1) await linked.wait();
  },
  load(ms) {
    const untilMs = performance.now() + ms;
    const submit = () => {
      const decision = decided.wait();
      lastRound += 1;
      broadcast('initial', lastRound, n);
      return decision;
    };
    return keepCalling(1, (nowMs) => nowMs < untilMs, submit);
  },
});
