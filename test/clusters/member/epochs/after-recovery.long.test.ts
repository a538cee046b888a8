import { expect, test } from 'vitest';
import { FRAME_HEADER_BYTES, FRAME_KIND } from '../../../../src/base/codec/frame.ts';
import { checksummedJson } from '../../../../src/clusters/host/storage/json-checksum.ts';
import { ChainStore } from '../../../../src/clusters/member/sync/chain-store.ts';
import { cursorOf, positionOf } from '../../../../src/node/calls/cursors.ts';
import { Bank } from '../../../kit/recovery.ts';
import { counter } from '../../../kit/scene.ts';

const first = async (bank: Bank, reader) => (await bank.settle(reader.next())).value;
const send = (bank: Bank, text: string, waitFor = 'certified') =>
  bank.settle(bank.node('p0').broadcast(text, { waitFor }));

test('after a recovery all that was kept can be read, and cursors of what was lost are refused', async () => {
  const old = new Bank(4);
  old.rules = counter();
  await old.run();
  await old.running();
  await old.settle(old.machine('p0').submit(1));
  await send(old, 'kept');
  await old.pass(12_000);
  // No signatures reach p0 any more, so its backup ends with messages that the recovery makes void.
  for (const name of ['p1', 'p2', 'p3'])
    old.tamper.set(name, (bytes) =>
      bytes[FRAME_HEADER_BYTES - 1] === FRAME_KIND.channel ? undefined : bytes,
    );
  await old.settle(old.machine('p0').submit(10));
  const { next, result } = await old.recover(4, 2, { backups: [await old.backUp('p0')] });
  expect(result.source.index).toBeGreaterThan(result.index);
  const [lastKept, lost] = [`o${result.index}`, `o${result.index + 1}`];
  next.onStep = () => undefined;
  next.resume();
  await next.ready();
  for (const text of ['new', 'newer']) await send(next, text);
  await next.until(() => next.names.every((name) => next.node(name).status().record.missing === 0));

  for (const name of ['p0', 'p1']) {
    const node = next.node(name);
    const kept = await next.settle(node.recorded(1));
    expect(kept).toHaveLength(result.index);
    const refusal = { code: 'ERR_CURSOR', hint: expect.stringContaining(`read from "${lastKept}"`) };
    expect(() => node.ordered({ from: lost })).toThrow(expect.objectContaining(refusal));
    expect(() => node.deliveries({ from: `d1-${name}` })).toThrow('is void');
  }
  const [ordered, delivered] = [
    await first(next, next.node('p0').ordered({ from: lastKept })),
    await first(next, next.node('p0').deliveries()),
  ];
  expect([ordered.text(), delivered.text()]).toEqual(['new', 'new']);
  expect((await first(next, next.node('p0').deliveries({ from: delivered.cursor }))).text()).toBe('newer');

  // A named consumer has lost its position, and gets a new one only if it says where to begin.
  for (const read of ['ordered', 'deliveries']) {
    const open = (more = {}) => next.node('p0')[read]({ consumer: read, ...more });
    expect(open).toThrow(expect.objectContaining({ code: 'ERR_RETENTION' }));
    const placed = open({ from: 'start' });
    const message = await first(next, placed);
    await next.settle(message.ack());
    await placed.return();
    expect([message.text(), (await first(next, open())).text()]).toEqual(['new', 'newer']);
  }

  // A member that joins some epochs later gives and takes the same cursors from its beginning.
  for (const _ of ['third', 'fourth', 'fifth']) {
    await next.propose();
    await next.ready();
  }
  for (const name of next.names)
    next.tamper.set(name, (bytes, to, late) =>
      to === 'q' && bytes[FRAME_HEADER_BYTES - 1] === FRAME_KIND.channel
        ? void next.clock.after(500, () => late(bytes))
        : bytes,
    );
  await next.replace('p3', 'q');
  next.tamper.clear();
  expect(next.node('q').status().recoveries).toHaveLength(1);
  await send(next, 'newest');
  const { cursor } = await first(next, next.node('p1').ordered({ from: ordered.cursor }));
  expect((await first(next, next.node('q').ordered({ from: cursor }))).text()).toBe('newest');
  expect(() => next.node('q').ordered({ from: `o${result.index + 2}` })).toThrow('is void');

  // It has all its own deliveries, but not the beginning of the order.
  expect((await first(next, next.node('q').deliveries({ consumer: 'ledger' }))).text()).toBe('newest');
  expect(() => next.node('q').ordered({ consumer: 'books' })).toThrow('has no position');
});

test('a cursor is valid exactly if every later recovery has kept its message', () => {
  const mark = (epoch: number, index: number) => ({ epoch, index, id: String(epoch).repeat(8) });
  const recoveries = [mark(2, 5), mark(3, 9), mark(4, 7)];
  for (let known = 0; known <= recoveries.length; known += 1)
    for (let index = 0; index < 12; index += 1) {
      const read = () => positionOf(cursorOf(index, 'o', recoveries.slice(0, known)), 0, 'o', recoveries);
      if (recoveries.slice(known).every((later) => index <= later.index)) expect(read()).toBe(index);
      else expect(read).toThrow('is void');
    }
  expect(() => positionOf('o9r11111111', 0, 'o', recoveries)).toThrow('does not match');
});

test('a start knows of a recovery many epochs ago without reading them, also after an upgrade', async () => {
  const digest = (epoch: number) => new Uint8Array(32).fill(epoch);
  const definition = (epoch: number) => ({
    epoch,
    digest: digest(epoch),
    previous: epoch > 1 ? digest(epoch - 1) : undefined,
    record: {},
    recovered: epoch === 2 ? { ordered: 7 } : undefined,
  });
  const text = JSON.stringify({ epoch: 12, hasRecord: true });
  const stored = new Map([['complete.json', checksummedJson({ quorumcast: 'chain', version: 1, text })]]);
  const start = () => {
    const store = new ChainStore({
      files: {
        readNow: (name) => stored.get(name),
        write: async (name, text) => void stored.set(name, text),
      },
      recorded: (epoch) => [definition(epoch)],
      nowMs: () => 0,
      onDamage: (name) => expect.unreachable(name),
    });
    store.beginEpoch(definition(20));
    expect(store.recoveries).toEqual([{ epoch: 2, index: 7, id: '02020202' }]);
    return store;
  };
  await start().unloadOld();
  expect(start().isCut).toBe(true);
});
