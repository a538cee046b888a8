// The process that makes the payments. Each round starts a new one, so that no round profits from code that another has warmed up.
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { COMMANDS, newWallets, signTransfer } from '../clients/wallets.mjs';
import { serve } from '../cluster/calls.mjs';
import { importBuilt } from '../kit/checkout.mjs';
import { Connection } from '../kit/connection.mjs';
import { keepCalling } from '../state/calling.mjs';
import { newPayer } from './payer.mjs';
import { REQUESTS, sealAt } from './requests.mjs';

const LIST_LENGTH = 64;
/** The default of `quorumcast/client`. A member remembers a command's id until some time after its expiry. */
const LIFETIME_MS = 60_000;
const SEAL_AGE_MS = 5_000;
const PAUSE_AFTER_REJECTION_MS = 100;

let payer;
let knownUsers;
let prepared;

const anyOf = (users) => users[randomInt(users.length)];

/** Resolves to connections that the servers have accepted, spread evenly over the addresses. */
function connectAll(count, addresses, probe) {
  const connectOne = async (_, at) => {
    const connection = new Connection(addresses[at % addresses.length]);
    await connection.get(probe);
    return connection;
  };
  return Promise.all(Array.from({ length: count }, connectOne));
}

/** Returns a function that resolves to a recent seal, with its time advanced to the present as `quorumcast/client` does. */
function recentSeals(address) {
  let [asked, askedMs] = [undefined, Number.NEGATIVE_INFINITY];
  return async () => {
    if (performance.now() - askedMs > SEAL_AGE_MS) [asked, askedMs] = [sealAt(address), performance.now()];
    const ageMs = Math.floor(performance.now() - askedMs);
    const seal = await asked;
    return { ...seal, now: seal.now + ageMs };
  };
}

serve({
  async openClient({ checkout, access }) {
    payer = newPayer(await importBuilt(checkout, 'client.js'), access);
    return payer.accounts;
  },

  pay: (load) => payer.pay(load),

  makeUsers(count) {
    knownUsers = newWallets(count);
  },

  /** Signs the payments of the next `send` and opens its connections. Resolves to the sender and the recipient of each payment. */
  async prepare({ kind, addresses, count, callers, areUsersNew }) {
    const users = areUsersNew ? newWallets(count) : knownUsers;
    const sign = await REQUESTS[kind].signer(addresses[0]);
    const pairs = Array.from({ length: count }, (_, at) => [users[at % users.length], anyOf(users)]);
    const bodies = pairs.map(([from, to]) => JSON.stringify(sign(from, to)));
    const connections = await connectAll(callers, addresses, REQUESTS[kind].probe);
    prepared = { ...REQUESTS[kind], bodies, connections };
    return pairs.map(([from, to]) => [from.client, to.client]);
  },

  /** Resolves to the milliseconds that each payment took. */
  async send() {
    const { path, isAccepted, bodies, connections } = prepared;
    const sendOne = async (caller) => {
      const response = await connections[caller].post(path, bodies.pop());
      if (!isAccepted(response)) throw new Error(`a payment has failed: ${response.slice(0, 600)}`);
    };
    const took = await keepCalling(connections.length, () => bodies.length > 0, sendOne);
    for (const connection of connections) connection.close();
    return took;
  },

  /** Keeps about `callers` freshly signed payments under way at one member, in lists, and begins at most `rate` a second. */
  async sustain({ address, callers, ms, rate }) {
    const connections = await connectAll(Math.ceil(callers / LIST_LENGTH), [address], '/readyz');
    const recentSeal = recentSeals(address);
    const found = { accepted: [], rejected: 0, problem: undefined };
    let dueMs = performance.now();
    const sendList = async (caller) => {
      if (rate !== undefined) {
        dueMs += (1_000 * LIST_LENGTH) / rate;
        await sleep(Math.max(0, dueMs - performance.now()));
      }
      const seal = await recentSeal();
      const signOne = () => signTransfer(anyOf(knownUsers), anyOf(knownUsers), seal, LIFETIME_MS);
      const commands = Array.from({ length: LIST_LENGTH }, signOne);
      if (!connections[caller].isOpen) connections[caller] = new Connection(address);
      const outcomes = await connections[caller]
        .post(`${COMMANDS}/list?timeout=60s`, JSON.stringify({ commands }))
        .then(
          (response) => JSON.parse(response).outcomes,
          ({ message }) => commands.map(() => ({ problem: message })),
        );
      const accepted = commands.filter((_, at) => outcomes[at].result !== undefined);
      found.accepted.push(...accepted.map(({ client, command }) => [client, command.to]));
      if (accepted.length === commands.length) return;
      found.rejected += commands.length - accepted.length;
      const { problem, refused } = outcomes.find(({ result }) => result === undefined);
      found.problem ??= problem ?? refused;
      await sleep(PAUSE_AFTER_REJECTION_MS);
    };
    const endMs = performance.now() + ms;
    await keepCalling(connections.length, (nowMs) => nowMs < endMs, sendList);
    for (const connection of connections) connection.close();
    return found;
  },
});
