// Rules of `keepMs` that whole members rarely reach: src/node/least-age.ts and src/node/engine/backlog/renewing-quota.ts.
import { expect, test } from 'vitest';
import { Committee } from '../../src/base/committee/committee.ts';
import { LIMITS_DEFAULT } from '../../src/base/committee/limits.ts';
import { RenewingQuota } from '../../src/node/engine/backlog/renewing-quota.ts';
import { LeastAge } from '../../src/node/least-age.ts';

const KEEP_MS = 64_000;
const QUOTA_BYTES = 10_000;
const EPOCH = new Uint8Array(32);
const LOG = { deliveredCount: 5, position: 9 };

/** A member's starts, on one disk and one monotonic clock. */
function starts() {
  const texts = new Map();
  const clock = { nowMs: 0 };
  const files = {
    read: async (name) => texts.get(name),
    write: async (name, text) => void texts.set(name, text),
  };
  const open = () =>
    LeastAge.open({ keepMs: KEEP_MS, files, nowMs: () => clock.nowMs, onError: expect.unreachable });
  return { clock, open };
}

test('a night in which the machine sleeps makes nothing old', async () => {
  const { clock, open } = starts();
  const age = await open();
  await age.begin(EPOCH, LOG);
  clock.nowMs += 100 * KEEP_MS;
  age.tick(EPOCH, LOG, { saved: [] });
  expect(age.youngNumber).toBe(1);
});

test('starts alone make messages old, by the time that they take', async () => {
  const { clock, open } = starts();
  const young = [];
  for (let start = 0; start <= 64; start += 1) {
    const age = await open();
    clock.nowMs += 1_000;
    await age.begin(EPOCH, LOG);
    young.push(age.youngNumber);
    clock.nowMs += KEEP_MS;
  }
  expect(young.slice(-2)).toEqual([1, 6]);
});

/** The quota of member 0, whose log has `log.next - 1` instances of each sender, with 5,000 bytes each. */
function quotaAt(clock, log = { next: 1 }) {
  return new RenewingQuota({
    keepMs: KEEP_MS,
    quotaBytes: QUOTA_BYTES,
    cluster: { committee: new Committee(4, 1), limits: LIMITS_DEFAULT, ordered: false },
    self: 0,
    store: {
      nextInstance: () => log.next,
      firstInstance: () => 1,
      entry: () => ({ count: 1 }),
      payloadBytes: () => 5_000,
    },
    member: { askToRepeat: () => [], pending: { bytes: 0 } },
    roundMax: () => 0,
    nowMs: () => clock.nowMs,
    onNear() {},
  });
}

test('a short instance does not take the room for which an earlier one waits', () => {
  const quota = quotaAt({ nowMs: 0 });
  const admitted = [5_000, 5_000, 10].map((bytes, at) =>
    quota.admits(1, at + 1, { kind: 'initial', payload: new Uint8Array(bytes) }),
  );
  expect(admitted).toEqual([true, false, false]);
});

test('what a member catches up on fills a quota only once', () => {
  const [clock, log] = [{ nowMs: 0 }, { next: 1 }];
  const quota = quotaAt(clock, log);
  log.next = 100;
  expect(quota.leftBytes(1)).toBe(0);
  clock.nowMs += KEEP_MS;
  quota.tick();
  expect(quota.leftBytes(1)).toBe(QUOTA_BYTES);
});
