import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { fromByteString, toByteString } from '../../../../dist/base/bytes.js';
import { partsOf } from '../../../../dist/clusters/machine/transfer/messages.js';
import { nativeHashBytes } from '../../../../dist/host/platform/sha256.js';
import { u16, u32 } from '../../../../dist/proof/trie/byte-string.js';
import { encodeKey } from '../../../../dist/proof/trie/key.js';
import { PIECE_BYTES_MAX } from '../../../../dist/proof/trie/piece.js';
import { runs } from '../../../kit/runs.ts';
import { applyTo, expectContents, histories } from '../../../kit/state-model.ts';
import { account, accounts, stateOf, TransferWorld } from './transfer-kit.ts';

const contentsOf = (history) =>
  applyTo(
    new Map(),
    history.flatMap(({ runs, single }) => [...runs.flat(), ...single]),
  );

/** Few keys, and enough bytes for many pieces. */
const large = (count, letter = 'x') => accounts(count, letter.repeat(20_000));

describe('a fetch', () => {
  it('turns any state into any other, and a comparison lists exactly the keys that it changes', async () => {
    await fc.assert(
      fc.asyncProperty(histories, histories, async (common, more) => {
        const [ours, theirs] = [contentsOf([...common, ...more.slice(1)]), contentsOf([...more, ...common])];
        for (const key of [...theirs.keys()].filter((k) => k.startsWith('a'))) theirs.delete(key);
        const world = new TransferWorld();
        const [server, client] = [await world.add('server', theirs), await world.add('client', ours)];
        const { root } = server.store;
        const listed = await world.finish(
          client.transfer.diff({ root, peers: ['server'], base: client.store, limit: 1e4 }),
        );
        const keys = [...new Set([...ours.keys(), ...theirs.keys()])]
          .sort()
          .map((key) => ({ key, ours: ours.get(key), theirs: theirs.get(key) }))
          .filter((difference) => difference.ours !== difference.theirs);
        expect(listed).toEqual({ keys, complete: true });
        expectContents(client.store, ours);
        await world.finish(client.transfer.fetch(stateOf(server)));
        expectContents(client.store, theirs);
        expect([client.store.meta, client.store.partial]).toEqual(['the seal', false]);
      }),
      { numRuns: runs(100) },
    );
  });

  it('takes all from one peer, shows progress, and then repairs a few keys with a few pieces', async () => {
    const world = new TransferWorld();
    const contents = accounts(5_000);
    const [a] = [await world.add('a', contents), await world.add('b', contents)];
    const client = await world.add('client');
    const progress = [];
    await world.finish(
      client.transfer.fetch({ ...stateOf(a, ['a', 'b']), onProgress: (p) => progress.push(p) }),
    );
    expect(progress.length).toBeGreaterThan(3);
    expect(progress.at(-1)).toMatchObject({ keys: 5_000, keysTotal: 5_000, peer: 'a' });
    expect(world.given('b')).toBe(0);

    const surplus = Array.from({ length: 4_500 }, (_, i) => [encodeKey(['other', i]), '1']);
    await client.store.commit(new Map([[account(7), '99'], [account(4_000), undefined], ...surplus]), '');
    const listing = client.transfer.diff({ root: a.store.root, peers: ['a'], base: client.store, limit: 3 });
    expect(await world.finish(listing)).toMatchObject({ keys: { length: 3 }, complete: false });
    await world.finish(client.transfer.fetch(stateOf(a, ['b'])));
    expect(client.store.root).toEqual(a.store.root);
    expect(world.given('b')).toBeLessThan(world.given('a') / 2);
  });

  it('carries a bucket of the longest values', async () => {
    const world = new TransferWorld();
    const server = await world.add('server', accounts(32, 'é'.repeat(32_768)));
    const client = await world.add('client');
    await world.finish(client.transfer.fetch(stateOf(server)));
    expect(client.store.root).toEqual(server.store.root);
  });

  it('marks a half-fetched store, and goes on with it in the next process', async () => {
    const world = new TransferWorld();
    const server = await world.add('server', large(250));
    const client = await world.add('client');
    const abort = new AbortController();
    const onProgress = () => client.store.size > 0 && abort.abort();
    const first = client.transfer.fetch({ ...stateOf(server), signal: abort.signal, onProgress });
    await expect(world.finish(first)).rejects.toMatchObject({ code: 'ERR_ABORTED' });
    expect(client.store.partial).toBe(true);
    const lacking = 250 - client.store.size;
    client.restart();
    let bytes = 0;
    await world.finish(client.transfer.fetch({ ...stateOf(server), onProgress: (p) => ({ bytes } = p) }));
    expect([client.store.root, client.store.partial]).toEqual([server.store.root, false]);
    expect(Math.floor(bytes / 20_000)).toBe(lacking);
    expect(world.faults).toEqual([]);
  });

  it('asks again over a new link, without waiting', async () => {
    const world = new TransferWorld();
    const [server, client] = [await world.add('server', large(40)), await world.add('client')];
    server.isCut = true;
    const fetching = client.transfer.fetch(stateOf(server));
    await world.advance(100);
    server.isCut = false;
    world.link(server, client);
    await world.finish(fetching, 1_000);
  });

  it('follows on to a newer seal when the old one is gone', async () => {
    const world = new TransferWorld();
    const [server, client] = [await world.add('server', large(100)), await world.add('client')];
    const onProgress = ({ keys }) => {
      if (keys < 40 || server.store.size > 100) return;
      server.restart();
      world.link(server, client);
      void server.seal(new Map([[account(100), '1']]));
    };
    const reached = await world.finish(client.transfer.fetch({ ...stateOf(server), onProgress }));
    expect([client.store.size, reached.root]).toEqual([101, server.store.root]);
    expect(world.sent.some(({ kind }) => kind === 'gone')).toBe(true);
    expect(world.given('server')).toBeLessThan(1.5 * 100 * 20_000);
  });

  it('ends although every key changes many times meanwhile, and although the only link is slow', async () => {
    const world = new TransferWorld();
    let freeMs = 0;
    const atFiftyKilobytesASecond = (message, send) => {
      freeMs = Math.max(freeMs, world.nowMs) + (message.bytes?.length ?? 0) / 50;
      world.clock.after(freeMs - world.nowMs, () => send(message));
    };
    const server = await world.add('server', accounts(200, 'x'.repeat(5_000)), atFiftyKilobytesASecond);
    const client = await world.add('client');
    let seals = 0;
    const load = () => {
      seals += 1;
      void server.seal(accounts(200, `${seals}`.padEnd(5_000)));
      world.clock.after(4_000, load);
    };
    load();
    const reached = await world.finish(client.transfer.fetch(stateOf(server)), 300_000);
    expect(client.store.root).toEqual(reached.root);
    expect(seals - Number(client.store.get(account(0)))).toBeGreaterThan(3);
  });

  it('waits for a seal and a peer, and ends when the transfer is closed', async () => {
    const world = new TransferWorld();
    const client = await world.add('client');
    const fetching = client.transfer.fetch({ target: () => undefined }).catch((error) => error.code);
    await world.advance(1_000);
    client.transfer.close();
    expect(await fetching).toBe('ERR_CLOSED');
  });
});

describe('a lying server', () => {
  const whole = (message, bytes) => ({ ...message, offset: 0, length: bytes.length, bytes });
  const isEntries = ({ bytes }) => bytes?.startsWith('\x03');
  const lies = {
    'changes a value': [
      'false-piece',
      () => (m, send) => send(isEntries(m) ? { ...m, bytes: `${m.bytes.slice(0, -1)}y` } : m),
    ],
    'changes a branch': ['false-piece', () => (m, send) => send({ ...m, bytes: `${m.bytes.slice(0, -1)}y` })],
    'sends no entries': ['false-piece', () => (m, send) => send(whole(m, '\x03'))],
    'repeats one key': [
      'false-piece',
      () => (m, send) => send(whole(m, `\x03${'\0\x01\0\0\0\0a'.repeat(99)}`)),
    ],
    'sends empty parts': ['malformed-transfer', () => (m, send) => send(whole(m, ''))],
    'announces too much': [
      'malformed-transfer',
      () => (m, send) => send({ ...m, length: PIECE_BYTES_MAX + 1 }),
    ],
    'is silent': [undefined, () => () => true],
    'has nothing': [undefined, () => (m, send) => send({ kind: 'gone', id: m.id })],
    'trickles without end': [
      undefined,
      ({ clock }) =>
        (m, send) => {
          const drip = (offset) => {
            send({ ...m, offset, length: PIECE_BYTES_MAX, bytes: 'x'.repeat(1_000) });
            clock.after(100, () => drip(offset + 1_000));
          };
          drip(0);
        },
    ],
    'begins a piece again and again': [
      undefined,
      ({ clock }) =>
        (m, send) => {
          const again = () => {
            send({ ...m, offset: 0, length: 60_001, bytes: 'x'.repeat(60_000) });
            clock.after(200, again);
          };
          again();
        },
    ],
    'answers rightly but late': [
      undefined,
      ({ clock }) =>
        (m, send) =>
          clock.after(2_500, () => send(m)),
    ],
  };

  it.each(Object.keys(lies))('that %s is left for another within seconds', async (name) => {
    const [fault, lie] = lies[name];
    const world = new TransferWorld();
    const contents = accounts(70, 'x'.repeat(2_000));
    await world.add('liar', contents, lie(world));
    const [honest, client] = [await world.add('honest', contents), await world.add('client')];
    await world.finish(client.transfer.fetch(stateOf(honest, ['liar', 'honest'])), 5_000);
    expectContents(client.store, contents);
    expect(world.given('honest')).toBeGreaterThan(0);
    expect([...new Set(world.faults)]).toEqual(fault === undefined ? [] : [`liar: ${fault}`]);
  });

  it('that drops each seal half way does not get the next one', async () => {
    const world = new TransferWorld();
    let [parts, version] = [0, 0];
    const honest = await world.add('honest', large(70));
    const liar = await world.add('liar', large(70), (message, send) => {
      if (message.offset !== 0) return send(message);
      parts += 1;
      if (parts % 3 > 0) return send(message);
      version += 1;
      for (const member of [honest, liar]) {
        member.restart();
        void member.seal(large(70, String.fromCharCode(64 + version)));
      }
      return send({ kind: 'gone', id: message.id });
    });
    const client = await world.add('client');
    await world.finish(client.transfer.fetch(stateOf(honest, ['liar', 'honest'])), 10_000);
    expect([version, client.store.root]).toEqual([1, honest.store.root]);
  });

  it('that keeps the client waiting until the others have dropped a seal is not the first for the next', async () => {
    const world = new TransferWorld();
    const honest = await world.add('honest', accounts(10));
    await world.add('liar', accounts(10), ({ id }, send) =>
      world.clock.after(2_900, () => send({ kind: 'gone', id })),
    );
    let seals = 0;
    const seal = () => {
      void honest.seal(new Map([[account(0), String(++seals)]]));
      world.clock.after(150, seal);
    };
    seal();
    const client = await world.add('client');
    await world.finish(client.transfer.fetch(stateOf(honest, ['liar', 'honest'])), 10_000);
    const asked = world.sent.filter(({ kind }) => kind === 'ask').map(({ to }) => to);
    expect([client.store.size, asked]).toEqual([10, ['liar', 'honest']]);
  });
});

describe('a correct server', () => {
  it('that was slow once is asked again, although a liar stays just fast enough and brings about new seals', async () => {
    const world = new TransferWorld();
    const honest = await world.add(
      'honest',
      accounts(10),
      (message, send) => world.nowMs > 7_000 && send(message),
    );
    await world.add('liar', accounts(10), ({ id }, send) =>
      world.clock.after(2_500, () => send({ kind: 'gone', id })),
    );
    const seal = () => {
      void honest.seal(new Map([[account(0), String(world.nowMs)]]));
      world.clock.after(200, seal);
    };
    seal();
    const client = await world.add('client');
    await world.finish(client.transfer.fetch(stateOf(honest, ['honest', 'liar'])), 20_000);
    expect(client.store.size).toBe(10);
  });

  it('keeps its turn in a deep trie, where each level takes a round trip', async () => {
    const world = new TransferWorld();
    const levels = Array.from({ length: 200 }, (_, i) => [
      encodeKey(['a'.repeat(i >> 1) + 'bq'[i % 2]]),
      'x'.repeat(4_000),
    ]);
    const server = await world.add('server', new Map(levels), (message, send) =>
      world.clock.after(120, () => send(message)),
    );
    const client = await world.add('client');
    await world.finish(client.transfer.fetch(stateOf(server)));
    expect([world.nowMs > 10_000, world.sent.filter(({ kind }) => kind === 'done').length]).toEqual([
      true,
      1,
    ]);
  });

  it('that has sent one false piece is reported, and asked again', async () => {
    const world = new TransferWorld();
    let parts = 0;
    const server = await world.add('server', accounts(10), (m, send) =>
      send(parts++ === 0 ? { ...m, bytes: `${m.bytes.slice(0, -1)}y` } : m),
    );
    const client = await world.add('client');
    await world.finish(client.transfer.fetch(stateOf(server)), 1_000);
    expect([client.store.size, world.faults]).toEqual([10, ['server: false-piece']]);
  });

  it('that loses its link loses its turn, however much patience it has earned', async () => {
    const world = new TransferWorld();
    await world.add('silent', accounts(10), () => undefined);
    const [other, client] = [await world.add('other', accounts(10)), await world.add('client')];
    const peers = ['silent'];
    const fetching = client.transfer.fetch(stateOf(other, peers));
    await world.advance(50_000);
    peers.push('other');
    client.channels.linkDown('silent');
    await world.finish(fetching, 4_000);
  });
});

describe('a comparison with a root that a liar has chosen', () => {
  const child = (digit, count = 20) => `${digit}${u32(count)}${'h'.repeat(32)}`;
  const branch = (prefix, ...children) => `\x02${u16(prefix.length)}${prefix}${children.join('')}`;
  const hashOf = (piece) => (piece === '\x03' ? nativeHashBytes('\x01') : nativeHashBytes(piece));
  /** The root has this piece at the path "01". */
  const below = (piece, hash = hashOf(piece)) => [branch('0', `1${u32(20)}${hash}`, child('2')), piece];
  const entry = (key, value) => [
    `\x03${u16(key.length)}${u32(value.length)}${key}${value}`,
    nativeHashBytes(`\x01${nativeHashBytes(`\x00${nativeHashBytes(value)}${key}`)}`),
  ];
  const pieces = {
    'too many children': [branch('', ...Array(3_000).fill(child('1')))],
    'one child': [branch('', child('1', 40))],
    'children out of order': [branch('', child('2'), child('1'))],
    'a child that is no digit': [branch('', child('1'), child('x'))],
    'a key that ends within a byte': [branch('0', child('.'), child('1'))],
    'an empty child': [branch('', child('1', 0), child('2', 40))],
    'too few keys for a branch': [branch('', child('1', 1), child('2', 1))],
    'half a child': [branch('', child('1'), child('2'), '3')],
    'a prefix that is no path': [branch('xy', child('1'), child('2'))],
    'a prefix longer than any key': [branch('0'.repeat(1_024), child('1'), child('2'))],
    'a branch that leads back up': below(branch('', child('1'), child('2'))),
    'an empty bucket below a branch': below('\x03'),
    'a key outside its subtree': below(...entry('k', '1')),
    'a value that is too long': below(...entry('\x01', 'x'.repeat(65_537))),
  };

  it.each(Object.keys(pieces))('refuses %s', async (name) => {
    const [top, lower] = pieces[name];
    const world = new TransferWorld();
    const told = [top, lower];
    await world.add('liar', undefined, ({ id }, send) => {
      for (const part of partsOf(id, told.shift() ?? '', 60_000)) send(part);
    });
    const client = await world.add('client', accounts(3));
    const root = fromByteString(hashOf(top));
    const listing = client.transfer.diff({ root, peers: ['liar'], base: client.store, limit: 10 });
    expect(await world.finish(listing)).toMatchObject({ complete: false });
    const asked = world.sent.filter(({ kind }) => kind === 'ask').length;
    expect([world.faults, asked]).toEqual([['liar: false-piece'], lower === undefined ? 1 : 3]);
  });
});

describe('a server', () => {
  /** Asks for the whole state, `count` times every `everyMs`. */
  function pester(world, asker, root, count, everyMs) {
    for (let i = 0; i < count; i += 1)
      asker.send('server', { kind: 'ask', root: toByteString(root), path: '' });
    world.clock.after(everyMs, () => pester(world, asker, root, count, everyMs));
  }

  it('does not read long values again at each level that chosen keys put above them', async () => {
    const world = new TransferWorld();
    const key = (length, end) => encodeKey(['a'.repeat(length) + end]);
    const levels = Array.from({ length: 200 }, (_, i) => [key(i >> 1, 'bq'[i % 2]), '1']);
    const long = [0, 1, 2].map((end) => [key(100, end), JSON.stringify('x'.repeat(60_000))]);
    const server = await world.add('server', new Map([...levels, ...long]));
    const client = await world.add('client');
    await world.finish(client.transfer.fetch(stateOf(server)), 2_000);
    expect(client.store.root).toEqual(server.store.root);
  });

  it('gives a greedy asker its allowance and then little, and serves another meanwhile', async () => {
    const world = new TransferWorld();
    const server = await world.add('server', large(20));
    const [greedy, client] = [await world.add('greedy'), await world.add('client')];
    pester(world, greedy, server.store.root, 50, 1_000);
    await world.advance(1_000);
    expect(world.given('server')).toBeLessThan(5e6);
    await world.finish(client.transfer.fetch(stateOf(server)), 300);
    await world.advance(5_000);
    const before = world.given('server', 'greedy');
    await world.advance(10_000);
    expect(world.given('server', 'greedy') - before).toBeLessThan(3e6);
  });

  it('spends at most a quarter of its time on short answers that take long', async () => {
    const world = new TransferWorld();
    let workedMs = 0;
    const server = await world.add('server', accounts(3), (message, send) => {
      world.nowMs += 10;
      workedMs += 10;
      send(message);
    });
    pester(world, await world.add('asker'), server.store.root, 30, 100);
    await world.advance(1_000);
    expect(workedMs).toBeGreaterThan(100);
    expect(workedMs).toBeLessThan(280);
  });

  it('sends nothing into a full link, and keeps few questions meanwhile', async () => {
    const world = new TransferWorld();
    const [server, asker] = [await world.add('server', accounts(3)), await world.add('asker')];
    server.queuedBytes = 1e6;
    pester(world, asker, server.store.root, 200, 1e6);
    await world.advance(100);
    expect(world.given('server')).toBe(0);
    server.queuedBytes = 0;
    await world.advance(1_000);
    expect(world.sent.filter(({ kind }) => kind === 'part')).toHaveLength(32);
  });

  it('keeps few views, for a bounded time, and one for each asker', async () => {
    const world = new TransferWorld();
    const [server, asker] = [await world.add('server'), await world.add('asker')];
    const roots = [];
    const held = () => roots.flatMap((root, i) => (server.transfer.offered(root) === undefined ? [] : [i]));
    for (let i = 0; i < 20; i += 1) roots.push(await server.seal(accounts(1, `${i}`)));
    expect(held()).toHaveLength(16);
    const view = server.transfer.offered(roots[4]);
    for (const i of [5, 6, 7]) pester(world, asker, roots[i], 1, 20_000);
    await world.advance(7_000);
    expect(held()).toEqual([7, 17, 18, 19]);
    expect(() => view.get(account(0))).toThrow(expect.objectContaining({ code: 'ERR_CLOSED' }));
    await world.advance(60_000);
    expect(held()).toEqual([7, 19]);
    await world.advance(30 * 60_000);
    expect(held()).toEqual([19]);
  });

  it('holds the seal that it keeps for any time, until it keeps another', async () => {
    const world = new TransferWorld();
    const server = await world.add('server');
    const kept = await server.seal(accounts(1, 'kept'));
    server.transfer.keep(kept);
    for (let i = 0; i < 20; i += 1) await server.seal(accounts(1, `${i}`));
    await world.advance(3_600_000);
    expect(server.transfer.offered(kept).get(account(0))).toBe('kept');
    server.transfer.keep(server.store.root);
    expect(server.transfer.offered(kept)).toBeUndefined();
  });

  it('survives any bytes', async () => {
    const world = new TransferWorld();
    const [server, asker] = [await world.add('server', accounts(100)), await world.add('asker')];
    const root = toByteString(server.store.root);
    for (const path of ['', '.', '0', '01.', '0130', 'f'.repeat(1_024)])
      asker.send('server', { kind: 'ask', root, path });
    await world.advance(100);
    expect([world.faults, world.sent.filter(({ kind }) => kind === 'part').length]).toEqual([[], 6]);
    for (const path of ['..', 'g', '0'.repeat(1_025)]) asker.send('server', { kind: 'ask', root, path });
    for (const bytes of [[1], [1, 1], [1, 9], [2, 1]]) asker.send('server', Uint8Array.from(bytes));
    await world.advance(100);
    expect(world.faults).toEqual(Array(6).fill('asker: malformed-transfer'));
  });
});
