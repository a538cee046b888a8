import { expect, onTestFinished, test, vi } from 'vitest';

/** Like that of jsdom, it does not inherit from Node's. */
function foreign(NativeTarget) {
  return class {
    #inner = new NativeTarget();
    addEventListener = (...given) => this.#inner.addEventListener(...given);
    removeEventListener = (...given) => this.#inner.removeEventListener(...given);
    dispatchEvent = (event) => this.#inner.dispatchEvent(event);
  };
}

test("a group runs where the global EventTarget is not Node's", async () => {
  vi.stubGlobal('EventTarget', foreign(EventTarget));
  onTestFinished(() => vi.unstubAllGlobals());
  const { createMemoryRelay, generateKey, joinGroup } = await import('../../src/group.ts');
  const key = generateKey();
  const members = { anna: key.publicKey };
  const group = await joinGroup({ name: 'one', members, f: 0, key, transport: createMemoryRelay() });
  onTestFinished(() => group.close());
  await group.broadcast('hello');
  expect((await group.ordered().next()).value.text()).toBe('hello');
});
