// The worker and the page's cache, on stand-ins for the browser's Worker and localStorage.
import { afterEach, expect, test, vi } from 'vitest';
import { onceWith } from '../../../../examples/cards/lib/cache.ts';
import { computeInWorker } from '../../../../examples/cards/lib/in-worker.ts';
import { localCache } from '../../../../examples/cards/page/cache.ts';

afterEach(() => vi.unstubAllGlobals());

function startWorker() {
  const worker = Object.assign(new EventTarget(), { postMessage: vi.fn() });
  vi.stubGlobal('Worker', new Proxy(EventTarget, { construct: () => worker }));
  return { worker, compute: computeInWorker() };
}

test.each(['error', 'messageerror'])("a worker's %s fails open and later jobs", async (type) => {
  const { worker, compute } = startWorker();
  const open = compute('faceUp', [1]);
  worker.dispatchEvent(new Event(type));
  for (const job of [open, compute('faceUp', [2])].map((job) => Promise.race([job, 'waits']).catch(String)))
    expect(await job).toMatch(/reload the page/);
});

test('a job that throws in the worker fails alone, and a false check stays false', async () => {
  const { worker, compute } = startWorker();
  vi.stubGlobal('addEventListener', (_, listen) =>
    worker.postMessage.mockImplementation((data) => listen({ data })),
  );
  vi.stubGlobal('postMessage', (data) => worker.dispatchEvent(new MessageEvent('message', { data })));
  await import('../../../../examples/cards/lib/worker.ts');
  await expect(compute('checkKey', null, null)).rejects.toThrow(/this device could not compute/);
  expect(await compute('checkKey', new Uint8Array(1), new Uint8Array(96))).toBe(false);
});

test('a full localStorage loses only the entries of other tables, and then only time', async () => {
  const storage = Object.create({
    getItem: (key) => storage[key] ?? null,
    removeItem: (key) => delete storage[key],
    setItem(key, text) {
      if (Object.keys(storage).length === 3) throw new DOMException('full', 'QuotaExceededError');
      storage[key] = text;
    },
  });
  vi.stubGlobal('localStorage', Object.assign(storage, { theme: 'dark', 'thirty-one earlier': '' }));
  const computed = [];
  for (const once of [onceWith(localCache), onceWith(localCache)])
    for (const step of [1, 2, 3]) {
      const id = Uint8Array.of(step);
      expect(await once(id, async () => computed.push(step) && id)).toEqual(id);
    }
  expect(computed).toEqual([1, 2, 3, 3]);
  expect(storage.theme).toBe('dark');
});
