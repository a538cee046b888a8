// Opens the data of the released version and says what is in it; then goes on with it. `data/make.mjs` tells what it is.
import { createHash } from 'node:crypto';
import { cpSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import {
  approveCluster, createNode, generateIdentity, loadClusterDefinition, loadIdentity, makeCard, nextCluster, replicate, requireSuccessor,
  signCluster, verifySignatures,
} from 'quorumcast';
import { bank, counter, tags } from '../data/machines.mjs';
import { payload } from '../data/payload.mjs';
import { alike, background, cli, closeAll, connected, ends, hashOf, say, take, until } from './kit.mjs';

const at = (name) => fileURLToPath(new URL(`../data/${name}`, import.meta.url));
const hex = (bytes) => Buffer.from(bytes).toString('hex');
const sha256 = (bytes) => createHash('sha256').update(bytes).digest('hex');
const NAMES = ['anna', 'ben', 'cleo', 'dan'];
const start = (folder, name, file, options) =>
  createNode({ cluster: at(`${folder}/${file}`), identity: at(`${folder}/${name}.key`), dataDir: at(`${folder}/${name}`), ...options });
/** A member on a copy of its directory while no other runs: all that it tells is from its own files. */
async function alone(folder, name, file, look) {
  const dataDir = at(`${folder}/${name}-alone`);
  cpSync(at(`${folder}/${name}`), dataDir, { recursive: true });
  const node = await start(folder, name, file, { dataDir });
  await look(node);
  await node.close({ timeoutMs: 100 });
}
const untagged = (cursor) => cursor.replace(/g.*/, '');
const line = ({ senderName, seq, digest, payload: bytes }) => `${senderName}#${seq} ${digest} ${sha256(bytes)}`;
/** The order up to the place `last`. */
async function orderOf(node, last, from = 'start') {
  const found = [];
  for await (const message of node.ordered({ from })) {
    found.push(`${message.index} ${untagged(message.cursor)} ${line(message)}`);
    if (message.index >= last) break;
  }
  return `${found[0].split(' ')[0]} to ${last}, ${found.length} messages, ${hashOf(found)}`;
}
const placeOf = ({ cursor, senderName, seq }) => `${untagged(cursor)} ${senderName}#${seq}`;
const next = async (reader) => placeOf((await take(reader, 1))[0]);
/** The consumers of the program; `replicate` may have its own. */
const consumers = (node) => node.consumers().filter(({ name }) => !name.startsWith('state')).map(({ name, cursor }) => `${name} ${untagged(cursor)}`).sort();
/** The definition that follows, with new members, signed and approved. */
async function joinedBy(folder, file, addresses) {
  const before = await loadClusterDefinition(at(`${folder}/${file}`));
  const present = await Promise.all(before.members.map(({ name }) => loadIdentity(at(`${folder}/${name}.key`))));
  const keys = Object.keys(addresses).map((name) => generateIdentity(name));
  const proposed = nextCluster(before, { cards: keys.map((key) => makeCard(key, [addresses[key.name]])), faulty: 1 });
  const signed = [...present, ...keys].reduce((definition, key) => signCluster(definition, key), proposed);
  const cluster = present.reduce((definition, key) => approveCluster(before, definition, key), signed);
  const join = (name, options) => createNode({ cluster, identity: keys.find((key) => key.name === name), dataDir: at(`${folder}/${name}`), ...options });
  return { cluster, join };
}

for (const file of ['shared/cluster.json', 'shared/next.json', 'trimmed/cluster.json']) {
  const definition = await loadClusterDefinition(at(file));
  say(file, [hex(definition.digest), definition.ordered, definition.orderVersion, verifySignatures(definition).signed]);
}
requireSuccessor(...(await Promise.all(['cluster', 'next'].map((name) => loadClusterDefinition(at(`shared/${name}.json`))))));

// An ordered cluster in its second epoch. anna saved her states at the end, ben in the first epoch, cleo was killed,
// dan has left, abe joined with the history and has no states, fay joined without it and has nothing but her states.
const LAST = 4352;
const LAST_COMMAND = { bank: 4348, tags: 4349, counter: 4350 };
const machines = async (node, options) =>
  ({ bank: await replicate(node, bank, options), tags: await replicate(node, tags, options), counter: await replicate(node, counter, options) });
const states = (own) => [own.bank.state, [...own.tags.state.byTag].map(([tag, names]) => [tag, ...names]), `${own.tags.state.weight}`, own.counter.state];
for (const name of ['anna', 'ben', 'abe', 'fay']) {
  await alone('shared', name, 'next.json', async (node) => {
    say(`${name} alone, order`, await orderOf(node, LAST, name === 'fay' ? 'o4264' : 'start'));
    say(`${name} alone, consumers`, consumers(node));
    const own = await machines(node, { signal: AbortSignal.timeout(120_000) });
    await until(`${name} has applied all`, () => Object.entries(own).every(([machine, { index, failed }]) => failed || index >= LAST_COMMAND[machine]));
    say(`${name} alone, states`, states(own));
    say(`${name} alone, failed`, Object.values(own).map(({ failed }) => failed?.code ?? 'no'));
    await closeAll(own);
  });
}
await alone('shared', 'dan', 'cluster.json', async (node) => {
  say('dan alone, has left', node.epochs().left);
  say('dan alone, order', await orderOf(node, 4264));
});
{
  cpSync(at('shared/abe'), at('shared/abe-run'), { recursive: true });
  const flags = '--cluster next.json --identity abe.key --data-dir abe-run --history --history-for none --retention all --http 127.0.0.1:24809';
  const { stop } = await background(['run', ...flags.split(' ')], 'listening', { cwd: at('shared') });
  const { code, json } = await cli('tail --ordered --last 2 --http 24809 --json'.split(' '), { cwd: at('shared') });
  say('abe by the command line', [code, json.map(({ index, text }) => [index, text]), await stop()]);
}

{
  // Those of the first epoch start with its file, as an operator would who never exchanged it.
  const names = ['abe', 'anna', 'ben', 'cleo', 'fay'];
  const nodes = await Promise.all(names.map((name) => start('shared', name, NAMES.includes(name) ? 'cluster.json' : 'next.json', { retention: { bytes: Infinity }, history: name === 'abe' })));
  const [abe, anna, ben, cleo, fay] = nodes;
  say('epochs', nodes.map(({ name, id, cluster }) => `${name} ${id} ${cluster.epoch} ${cluster.ordered}`));
  await connected(nodes);
  say('cleo, order', await orderOf(cleo, LAST));
  const long = (await take(abe.ordered({ from: 'start' }), 48)).find(({ senderName, seq }) => senderName === 'dan' && seq === 10);
  say('abe has of dan', Buffer.compare(long.payload, payload('dan', 10)) === 0 ? `${long.payload.length} bytes` : 'other bytes');
  say('abe delivered', hashOf((await take(abe.deliveries({ from: 'start' }), LAST)).map(line).sort()));
  const batches = [];
  for await (const { payloads } of ben.orderedBatches({ from: 'start' })) if (batches.push(...payloads.map(sha256)) >= LAST) break;
  say('ben, batches', hashOf(batches.slice(0, LAST)));

  for (const [node, consumer] of [[anna, 'early'], [anna, 'late'], [abe, 'audit']]) say(`consumer ${consumer} goes on with`, await next(node.ordered({ consumer })));
  say('consumer unordered goes on with', await next(anna.deliveries({ consumer: 'unordered' })));
  say('cursor o4300 goes on with', await Promise.all(nodes.map((node) => next(node.ordered({ from: 'o4300' })))));
  await ends('fay reads before her epoch', () => take(fay.ordered({ from: 'o5' }), 1));

  for (const [key, text] of Object.entries({ 'order-17': 'pay 5 to bob', 'order-18': 'pay 7 to eve' })) {
    const sent = await anna.broadcast(text, { idempotencyKey: key, waitFor: 'ordered' });
    say(`key ${key} again`, [sent.seq, sent.duplicate, (await sent.ordered()).index, anna.usedKey(key).seq, anna.usedKey(key).digest === sha256(text)]);
    await ends(`key ${key} with other bytes`, () => anna.broadcast('something else', { idempotencyKey: key }));
  }
  say('keys of a list again', (await ben.broadcastMany(['one', 'two', 'three'], { idempotencyKeys: ['k1', 'k2', 'k3'], waitFor: 'ordered' })).seqs);

  // anna had submitted one more command while nobody else was there.
  const all = await Promise.all(nodes.map((node) => machines(node)));
  const [, ofAnna, ofBen, ofCleo, ofFay] = all;
  const synced = async () => (await Promise.all(all.flatMap((own) => Object.values(own).map((each) => each.sync()))), all.map(states));
  await ofAnna.bank.sync();
  for (const [i, found] of (await synced()).entries()) say(`${names[i]} together, states`, found);
  say('the command that waited, again', await ofAnna.bank.submit({ to: 'ben', amount: 1, mint: true }, { idempotencyKey: 'alone' }));
  say('a command of anna again', await ofAnna.bank.submit({ to: 'dan', amount: 100, mint: true, note: 'first' }, { idempotencyKey: 'mint' }));
  say('a command of fay with the same key again', await ofFay.bank.submit({ to: 'abe', amount: 8, note: 'lunch' }, { idempotencyKey: 'mint' }));
  say('a tag again', await ofBen.tags.submit('red', { idempotencyKey: 'red' }));
  await ends('a refused command again', () => ofBen.bank.submit({ to: 'anna', amount: 1000 }, { idempotencyKey: 'too much' }));
  await ends('another command with a used key', () => ofAnna.bank.submit({ to: 'anna', amount: 1, mint: true }, { idempotencyKey: 'mint' }));
  say('new commands', [await ofBen.bank.submit({ to: 'cleo', amount: 11 }), await ofCleo.tags.submit('red'), await ofFay.counter.submit(9)]);

  // A third epoch: gus gets the stored history from the others, hal the states.
  const { cluster, join } = await joinedBy('shared', 'next.json', { gus: '127.0.0.1:24807', hal: '127.0.0.1:24808' });
  await anna.changeEpoch(cluster);
  const [gus, hal] = await Promise.all([join('gus', { history: true }), join('hal')]);
  nodes.push(gus, hal);
  await until('all are in the third epoch', () => nodes.every((node) => node.cluster.epoch === 3));
  await connected(nodes);
  say('gus, order', await orderOf(gus, LAST));
  all.push(await machines(gus));
  await synced();
  let progress;
  all.push(await machines(hal, { onProgress: (now) => (progress = now) }));
  say('hal was told of progress', progress.pieces >= 1 && progress.pieces <= progress.of);
  const found = await synced();
  say('third epoch, states', [alike(found), found.at(-1)]);
  say('third epoch, failed', all.flatMap(Object.values).flatMap(({ failed }) => failed?.code ?? []));
  await Promise.all(all.map(closeAll));
  say('closed', (await closeAll(nodes)).flatMap(({ error }) => error?.code ?? []));

  // Once more, from what this version wrote.
  await alone('shared', 'fay', 'next.json', async (node) => {
    const own = await machines(node, { signal: AbortSignal.timeout(120_000) });
    say('fay opened again', [node.cluster.epoch, alike([states(own), found[0]])]);
    await closeAll(own);
  });
}

// An ordered cluster with several segments, of which ben has deleted the first.
{
  const TOTAL = 39;
  for (const name of NAMES) await alone('trimmed', name, 'cluster.json', async (node) => say(`trimmed, ${name} alone`, await orderOf(node, TOTAL, name === 'ben' ? 'o28' : 'start')));
  const nodes = await Promise.all(NAMES.map((name) => start('trimmed', name, 'cluster.json', { historyFor: name === 'anna' ? ['somebody'] : 'none' })));
  const [anna, ben, , dan] = nodes;
  await ends('trimmed, ben reads what is deleted', () => take(ben.ordered({ from: 'o1' }), 1));
  say('trimmed, consumer books goes on with', await next(dan.ordered({ consumer: 'books' })));
  const { seq, duplicate } = await ben.broadcast('deleted, but its key is kept', { idempotencyKey: 'old' });
  say('trimmed, the key of a deleted message', { seq, duplicate });
  const sent = await (await ben.broadcast('ben is back')).ordered();
  say('trimmed, goes on', [sent.seq, sent.index > TOTAL, alike(await Promise.all(nodes.map((node) => next(node.ordered({ from: `o${TOTAL}` })))))]);

  const { cluster, join } = await joinedBy('trimmed', 'cluster.json', { gus: '127.0.0.1:24825' });
  await anna.changeEpoch(cluster);
  await ends('trimmed, history that nobody gives', async () => {
    const { error } = await (await join('gus', { history: true })).closed;
    throw error;
  });
  await closeAll(nodes);
}

// Without an order: a log of 0.1.0 that this release continued (formats 1 to 3; dan has skipped), and a second epoch (format 5).
{
  const SENT = { anna: 27, ben: 12, cleo: 12, dan: 17 };
  /** What a member has delivered, up to the last message of each sender. */
  async function streams(node) {
    const [found, gaps, times] = [[], [], []];
    const missing = new Set(NAMES);
    for await (const message of node.deliveries({ from: node.name === 'dan' ? 'start' : 'd34', onGap: ({ senderName, from, to }) => gaps.push(`${senderName}#${from}-${to}`) })) {
      found.push(`${untagged(message.cursor)} ${line(message)}`);
      times.push(message.deliveredAt?.toISOString().slice(0, 19));
      if (message.seq === SENT[message.senderName]) missing.delete(message.senderName);
      if (missing.size === 0) break;
    }
    // One time from the log of each epoch.
    return [found.length, hashOf(found), gaps.sort(), times.at(-21), times.at(-1)];
  }
  for (const name of NAMES) await alone('upgraded', name, 'cluster.json', async (node) => say(`upgraded, ${name} alone`, await streams(node)));
  const nodes = await Promise.all(NAMES.map((name) => start('upgraded', name, 'next.json')));
  const [anna, , cleo] = nodes;
  say('upgraded, consumer ledger goes on with', await next(anna.deliveries({ consumer: 'ledger' })));
  say('upgraded, key', cleo.usedKey('after the upgrade').seq);
  say('upgraded, goes on', await Promise.all(nodes.map(async (node) => (await node.broadcast('back', { waitFor: 'delivered' })).seq - SENT[node.name])));
  await closeAll(nodes);
}
