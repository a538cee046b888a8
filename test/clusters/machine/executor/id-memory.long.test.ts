import { expect, test } from 'vitest';
import { Prng } from '../../../../src/base/prng.ts';
import { MACHINE_PLATFORM } from '../../../../src/clusters/host/platform/machine.ts';
import { createFingerprinter, IdIndex } from '../../../../src/clusters/machine/executor/clients/id-index.ts';
import { IdMemory } from '../../../../src/clusters/machine/executor/clients/id-memory.ts';
import { ownKey } from '../../../../src/clusters/machine/executor/state/own-keys.ts';
import { PendingState } from '../../../../src/clusters/machine/executor/state/pending.ts';
import { nativeHashBytes } from '../../../../src/host/platform/sha256.ts';
import { COMMAND_GRACE_MS } from '../../../../src/proof/signed-command.ts';
import { MemoryStates } from '../../../../src/proof/trie/memory.ts';

const SPAN_MS = 16_000;
const RELAYS = ['p0', 'a-member-with-a-long-name'];
const { hexDigest, guard } = MACHINE_PLATFORM;
const slotOf = (name) => hexDigest(`${name}`).slice(0, 32);
const newStore = () => new MemoryStates(nativeHashBytes).open('state', { owner: 'test' });

const idOf = (slot, output, { span = 1, relay = 'p0', accepted = true } = {}) => ({
  slot,
  span,
  relay,
  known: { command: hexDigest(slot).slice(0, 48), accepted, output },
});

const lineOf = ({ slot, relay, known }) =>
  `${slot}${known.command}${known.accepted ? '+' : '-'}${relay} ${known.output}`;

/** The keys and values in which every release stores these ids. */
function layoutOf(ids) {
  const texts = new Map();
  for (const id of ids) texts.set(id.span, `${texts.get(id.span) ?? ''}${lineOf(id)}\n`);
  const piecesOf = ([span, text]) =>
    Array.from({ length: Math.ceil(text.length / 4_096) }, (_, piece) => [
      ownKey('client-ids', span, piece),
      JSON.stringify(text.slice(piece * 4_096, (piece + 1) * 4_096)),
    ]);
  return [...texts].sort(([a], [b]) => a - b).flatMap(piecesOf);
}

/** Opens a store that holds these ids. `onRead` is called whenever a single key is read after that. */
async function opened(ids, onRead = () => undefined) {
  const store = newStore();
  await store.commit(new Map(layoutOf(ids)), '');
  let isOpen = false;
  const get = (key) => {
    if (isOpen) onRead();
    return store.get(key);
  };
  const state = new PendingState({ get, range: (range) => store.range(range) });
  const memory = new IdMemory(state, { ...MACHINE_PLATFORM, secret: 'fixed' });
  isOpen = true;
  return memory;
}

test.each([1, 2])('ids behave like a map through commits, restarts and expiry (seed %i)', async (seed) => {
  const prng = new Prng(seed);
  const store = newStore();
  let state = new PendingState(store);
  let memory = new IdMemory(state, MACHINE_PLATFORM);
  const model = new Map();
  // Slots that agree in their first half have the same fingerprint under every secret.
  const slots = Array.from({ length: 200 }, (_, at) =>
    at % 20 === 0 ? slotOf(at).slice(16).padStart(32, '0') : slotOf(at),
  );
  const outputs = ['', '7', '"a b"', `"${'é'.repeat(300)}"`, `"${'😀'.repeat(2_500)}"`];
  let oldest = 1;
  for (let step = 1; step <= 500; step += 1) {
    const slot = prng.pick(slots);
    const { known } = model.get(slot) ?? {};
    expect([memory.get(slot), memory.commandOf(slot)]).toEqual([known, known?.command]);
    if (known === undefined) {
      const fields = { span: oldest + prng.below(3), relay: prng.pick(RELAYS), accepted: prng.chance(1, 2) };
      const id = idOf(slot, prng.pick(outputs), fields);
      const expires = id.span * SPAN_MS + prng.below(SPAN_MS);
      expect(memory.add(slot, expires, id.relay, id.known)).toBe(lineOf(id).length);
      model.set(slot, id);
    }
    if (step % 150 === 0) {
      oldest += 1;
      memory.forget(oldest * SPAN_MS + COMMAND_GRACE_MS);
      for (const id of model.values()) if (id.span < oldest) model.delete(id.slot);
    }
    if (step % 50 !== 0) continue;
    memory.save();
    const batch = state.freeze();
    await store.commit(batch.writes, '');
    state.committed(batch);
    const ids = [...model.values()];
    expect(state.range({ prefix: ownKey('client-ids') })).toEqual(layoutOf(ids));
    if (step % 100 === 0) {
      state = new PendingState(store);
      memory = new IdMemory(state, { ...MACHINE_PLATFORM, secret: `${step}` });
    }
    for (const relay of RELAYS) {
      const relayed = ids.filter((id) => id.relay === relay);
      expect(memory.bytesOf(relay)).toBe(relayed.reduce((sum, id) => sum + 100 + lineOf(id).length, 0));
    }
  }
});

test('a stored state opens with all its ids, wherever its pieces cut the lines', async () => {
  // The first line ends just before, at, or just after the end of a piece, so the cut moves through the second line.
  const ids = Array.from({ length: 140 }, (_, span) => [
    idOf(slotOf(`first ${span}`), 'x'.repeat(3_915 + span), { span }),
    ...(span === 96 ? [] : [idOf(slotOf(`second ${span}`), '"😀😀"', { span })]),
  ]).flat();
  const long = idOf(slotOf('long'), 'x'.repeat(60_000), { span: 200 });
  ids.push(long);
  expect(layoutOf(ids).length).toBeGreaterThan(256);
  const memory = await opened(ids);
  expect(ids.map(({ slot }) => memory.get(slot))).toEqual(ids.map(({ known }) => known));

  const afterFullPiece = idOf(slotOf('next'), '1');
  expect(lineOf(ids.find(({ span }) => span === 96))).toHaveLength(4_095);
  memory.add(afterFullPiece.slot, 96 * SPAN_MS, 'p0', afterFullPiece.known);
  expect(memory.get(afterFullPiece.slot)).toEqual(afterFullPiece.known);
});

test('the state is read only for known ids, and only as far as needed', async () => {
  const ids = Array.from({ length: 10 }, (_, at) => idOf(slotOf(at), 'x'.repeat(40_000)));
  let reads = 0;
  const memory = await opened(ids, () => {
    reads += 1;
  });
  for (let at = 10; at < 1_000; at += 1) expect(memory.commandOf(slotOf(at))).toBeUndefined();
  expect(reads).toBe(0);
  expect([memory.commandOf(ids[0].slot), reads]).toEqual([ids[0].known.command, 1]);
});

test('the store may read the clock while the determinism guard is active', async () => {
  const id = idOf(slotOf(0), 'x'.repeat(5_000));
  const memory = await opened([id], () => void Date.now());
  expect(guard.during(() => [memory.get(id.slot), guard.lifted])).toEqual([id.known, false]);
});

test('fingerprints depend on the secret, and spread slots that share their leading digits', () => {
  const slots = Array.from({ length: 1_000 }, (_, at) => slotOf(at).slice(10).padStart(32, '0'));
  const [ours, theirs] = ['one', 'another'].map((secret) =>
    slots.map(createFingerprinter({ secret, hexDigest })),
  );
  expect(ours.filter((fingerprint, at) => fingerprint === theirs[at])).toEqual([]);
  expect(new Set(ours.map((fingerprint) => fingerprint & 0xffff)).size).toBeGreaterThan(950);
});

test('an index finds every offset of a fingerprint, also beyond its largest table', () => {
  const index = new IdIndex();
  const count = 300_000;
  const fingerprintOf = (offset) => Math.imul(offset, 0x9e37_79b1);
  for (let offset = 0; offset < count; offset += 1) index.add(fingerprintOf(offset), offset);
  index.add(fingerprintOf(7), 2 ** 31 + 5);
  let found = 0;
  for (let offset = 0; offset < count; offset += 1)
    if (index.find(fingerprintOf(offset)) === offset) found += 1;
  expect(found).toBe(count);
  expect([7, 2 ** 31 + 5].map((after) => index.find(fingerprintOf(7), after))).toEqual([2 ** 31 + 5, -1]);
  expect(index.find(fingerprintOf(count))).toBe(-1);
});
