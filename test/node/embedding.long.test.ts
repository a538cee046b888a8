import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createContext, runInContext } from 'node:vm';
import { describe, expect, test, vi } from 'vitest';
import { serveHttp } from '../../src/clusters/server/serve.ts';
import { cursorAt } from '../kit/cursors.ts';
import { alone, errorOf, TestCluster, temporaryFolder, until } from '../kit/node.ts';
import { ROOT } from '../kit/tree.ts';

describe('a node inside a program', () => {
  test('accepts typed arrays of another realm', async () => {
    const node = await alone();
    const bytes: Uint8Array = runInContext('new Uint8Array([1, 2, 3])', createContext());
    expect(bytes).not.toBeInstanceOf(Uint8Array);
    const sent = await node.broadcast(bytes);
    expect([...(await sent.delivered()).payload]).toEqual([1, 2, 3]);
    expect(await errorOf(() => node.broadcast({ length: 3 } as never))).toMatchObject({ code: 'ERR_USAGE' });
  });

  test('works with fake timers', async () => {
    // As Jest does: Vitest leaves microtasks alone by default.
    vi.useFakeTimers({
      toFake: ['setTimeout', 'setInterval', 'setImmediate', 'Date', 'performance', 'queueMicrotask'],
    });
    try {
      const stage = new TestCluster();
      const nodes = await Promise.all([3, 2, 1, 0].map((index) => stage.start(index)));
      await Promise.all(nodes.map((node) => node.whenReady()));
      const sent = await nodes[0]?.broadcast('hello');
      expect((await sent?.delivered())?.text()).toBe('hello');
    } finally {
      vi.useRealTimers();
    }
  });

  test('serves HTTP for the command line and for Prometheus, until it closes', async () => {
    const node = await alone();
    const { address } = await serveHttp(node, { listen: '127.0.0.1:0' });
    expect((await fetch(`http://${address}/readyz`)).status).toBe(200);
    expect(await (await fetch(`http://${address}/metrics`)).text()).toContain('quorumcast_quorum_margin 0');
    await node.close();
    await expect(fetch(`http://${address}/readyz`)).rejects.toThrow('fetch failed');
    // It would serve at the default address, with another token.
    expect(await errorOf(() => serveHttp(node, { tokn: 'x'.repeat(16) } as never))).toMatchObject({
      message: 'serveHttp has no option "tokn"',
    });
  });

  test('does not crash a program that awaited a delivery when it closed', () => {
    const folder = temporaryFolder();
    const program = join(folder, 'program.mjs');
    writeFileSync(
      program,
      `import { createNode, generateIdentity, initCluster, makeCard, signCluster } from ${JSON.stringify(`${ROOT}/dist/index.js`)};
      const keys = ['a', 'b', 'c', 'd'].map((name) => generateIdentity(name));
      const cards = keys.map((key, i) => makeCard(key, ['127.0.0.1:' + (9 + i)]));
      const cluster = keys.reduce(signCluster, initCluster(cards, { name: 'x' }));
      const node = await createNode({ cluster, identity: keys[0], listen: '127.0.0.1:0', dataDir: false });
      async function trade() {
        const sent = await node.broadcast('pay 5');
        process.emit('sent');
        await sent.delivered();
      }
      process.once('sent', () => void node.close());
      trade();
      await node.closed;
      await new Promise((done) => setImmediate(done));
      console.log('goes on');
      if (process.argv[2] === 'other') Promise.reject(new Error('something else'));`,
    );
    const closed = spawnSync(process.execPath, [program], { encoding: 'utf8' });
    expect(closed).toMatchObject({ status: 0, stdout: 'goes on\n', stderr: '' });
    // What has nothing to do with it ends the program as ever.
    const other = spawnSync(process.execPath, [program, 'other'], { encoding: 'utf8' });
    expect(other.status).toBe(1);
    expect(other.stderr).toContain('something else');
  });
});

describe('events', () => {
  test('an exception of a listener is logged and has no other effect', async () => {
    const logged: unknown[] = [];
    const logger = {
      debug() {},
      info() {},
      warn() {},
      error: (...line: unknown[]) => void logged.push(line),
    };
    const node = await alone({ logger });
    const heard: string[] = [];
    node.addEventListener('state', () => {
      throw new Error('mine');
    });
    node.addEventListener('state', async () => Promise.reject(new Error('later')));
    node.addEventListener('state', ({ detail }) => heard.push(detail.to));
    await node.close();
    expect(heard).toEqual(['closed']);
    const fields = (message: string) => expect.objectContaining({ event: 'state', message });
    expect(logged).toEqual([
      ['listener.threw', fields('a listener of the event "state" threw: mine')],
      ['listener.threw', fields('a listener of the event "state" threw: later')],
    ]);
  });

  test('a listener is called once, however often it is added, and not after it was removed', async () => {
    const node = await alone();
    const listener = vi.fn();
    node.addEventListener('state', listener);
    node.addEventListener('state', listener);
    void node.drain();
    expect(listener).toHaveBeenCalledTimes(1);
    node.removeEventListener('state', listener);
    node.resume();
    expect(listener).toHaveBeenCalledTimes(1);
  });

  test('an unknown event is refused', async () => {
    const node = await alone();
    const error = await errorOf(async () => node.addEventListener('peer:conect' as never, () => undefined));
    expect(error).toMatchObject({ code: 'ERR_USAGE', hint: 'did you mean "peer:connect"?' });
    const always = await errorOf(() =>
      node.addEventListener('state', () => undefined, { onec: true } as never),
    );
    expect(always.message).toBe('addEventListener has no option "onec"');
  });
});

describe('broadcasting', () => {
  test('an error about a message that can never fit is not retryable', async () => {
    const node = await alone({ limits: { pendingBytes: 10_000 } });
    const list = Array.from({ length: 20 }, () => new Uint8Array(1_000));
    const error = await errorOf(() => node.broadcastMany(list));
    expect(error).toMatchObject({ code: 'ERR_PAYLOAD_TOO_LARGE', definite: true, retryable: false });
    expect(error.message).toContain('20 messages');
    expect((await node.broadcastMany(list.slice(0, 5))).count).toBe(5);
  });

  test('a text that is too long is refused without encoding it', async () => {
    const node = await alone();
    const text = 'x'.repeat(2 ** 27);
    const before = process.cpuUsage();
    for (const call of [() => node.broadcast(text), () => node.agree('topic', text)])
      expect(await errorOf(call)).toMatchObject({ code: 'ERR_PAYLOAD_TOO_LARGE' });
    for (const call of [() => node.agree(text, 1), () => node.deliveries({ consumer: text })])
      expect(await errorOf(call)).toMatchObject({ code: 'ERR_USAGE' });
    const { user } = process.cpuUsage(before);
    // To encode it takes a second.
    expect(user / 1_000).toBeLessThan(300);
  });

  test('an idempotency key can be looked up', async () => {
    const node = await alone();
    expect(node.usedKey('order-1')).toBeUndefined();
    const { seq, digest } = await node.broadcast('pay 5', { idempotencyKey: 'order-1' });
    expect(node.usedKey('order-1')).toEqual({ sender: 0, seq, digest });
  });

  test('draining can be undone, and does not start with a signal that has fired', async () => {
    const node = await alone();
    expect(await errorOf(() => node.drain({ signal: AbortSignal.abort() }))).toMatchObject({
      code: 'ERR_ABORTED',
    });
    await node.broadcast('one');
    await node.drain();
    expect(await errorOf(() => node.broadcast('two'))).toMatchObject({ code: 'ERR_CLOSED' });
    node.resume();
    expect(node.state).toBe('ready');
    expect((await node.broadcast('two')).seq).toBe(2);
  });

  test('closing reports as lost only messages that the others will never get', async () => {
    const stage = new TestCluster();
    const dataDir = join(stage.folder, 'p0');
    const [node, ...others] = await stage.startAll((index) => (index === 0 ? { dataDir } : {}));
    const calls = Array.from({ length: 100 }, (_, i) => node.broadcast(`pay ${i}`));
    const { abandoned } = await node.close();
    const settled = await Promise.allSettled(calls);
    const rejected = settled.filter(({ status }) => status === 'rejected');
    expect(rejected).toHaveLength(abandoned);
    for (const { reason } of rejected as PromiseRejectedResult[])
      expect(reason).toMatchObject({ code: 'ERR_CLOSED', definite: true, retryable: true });
    const again = await stage.start(0, { dataDir });
    const last = await again.broadcast('last', { waitFor: 'delivered' });
    expect(last.seq).toBe(100 - abandoned + 1);
    await until(() => others.every((one) => one.status().streams[0]?.delivered === last.seq));
  });
});

test('deliveries contain the time of their delivery here, also after a restart', async () => {
  const stage = new TestCluster({ members: 1 });
  const options = { dataDir: join(stage.folder, 'p0') };
  const node = await stage.start(0, options);
  const from = Date.now() - 1_000;
  const { seq, delivered } = await node.broadcast('x');
  const { deliveredAt, text } = await delivered();
  expect(text()).toBe('x');
  expect(deliveredAt?.getTime()).toBeGreaterThanOrEqual(from);
  expect(deliveredAt?.getTime()).toBeLessThanOrEqual(Date.now());
  await node.close();
  const again = await stage.start(0, options);
  expect((await again.delivery({ sender: again.id, seq }))?.deliveredAt).toEqual(deliveredAt);
});

test('the first member to start reports which members it waits for', async () => {
  const logged: unknown[] = [];
  const ignore = (): void => undefined;
  const logger = {
    debug: ignore,
    warn: ignore,
    error: ignore,
    info: (...line: unknown[]) => void logged.push(line),
  };
  await new TestCluster().start(0, { logger });
  const away = [1, 2, 3].map((i) => expect.stringMatching(`^p${i}: `));
  await until(() => logged.some((line) => (line as string[])[0] === 'node.waiting'));
  expect(logged).toContainEqual(['node.waiting', expect.objectContaining({ away })]);
});

test('consumers can be listed and deleted', async () => {
  const node = await alone();
  await node.broadcastMany(['a', 'b', 'c'], { waitFor: 'delivered' });
  const reader = node.deliveries({ consumer: 'ledger' });
  await (await reader.next()).value.ack();
  expect(node.consumers()).toEqual([{ name: 'ledger', cursor: cursorAt('d1'), lag: 2, reading: true }]);
  expect(await errorOf(() => node.deleteConsumer('ledger'))).toMatchObject({ code: 'ERR_CONSUMER_BUSY' });
  await reader.return?.();
  expect(await node.deleteConsumer('ledger')).toBe(true);
  expect(await node.deleteConsumer('ledger')).toBe(false);
  expect(node.consumers()).toEqual([]);
});

test('a member that proposes another type of value than the others learns why its agreement waits', async () => {
  const [odd, ...others] = await new TestCluster().startAll();
  // Too few for a decision.
  const early = others.slice(0, 2).map((node) => node.agree('k', 1));
  await until(() => odd.agreement('k') !== undefined);
  const error = await errorOf(() => odd.agree('k', '1', { signal: AbortSignal.timeout(100) }));
  expect(error).toMatchObject({ code: 'ERR_TIMEOUT' });
  const why =
    'other members propose 0 or 1 for "k", but this member proposes text or bytes: all members must propose the same kind of value';
  expect(error.hint).toBe(why);
  const waiting = errorOf(() => odd.agree('k', '1'));
  await Promise.all([...early, others[2]?.agree('k', 1)]);
  expect(await waiting).toMatchObject({ code: 'ERR_IDEMPOTENCY_CONFLICT', hint: why });
});
