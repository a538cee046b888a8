import { expect, test } from 'vitest';
import { FRAME_HEADER_BYTES } from '../../src/base/codec/frame.ts';
import { decodeMessages } from '../../src/base/codec/frame-cursor.ts';
import type { MemberMessage } from '../../src/base/codec/message.ts';
import { encodeFrame } from '../../src/base/codec/message-codec.ts';
import { Committee, type NodeId } from '../../src/base/committee/committee.ts';
import { LIMITS_DEFAULT } from '../../src/base/committee/limits.ts';
import { PayloadHasher } from '../../src/base/crypto/digest.ts';
import { CLOCK } from '../../src/host/platform/clock.ts';
import { nativeSha256 } from '../../src/host/platform/sha256.ts';
import type { Disk } from '../../src/host/storage/disk.ts';
import { DISK } from '../../src/host/storage/disk.ts';
import { FileStore } from '../../src/host/storage/file-store.ts';
import { Driver, WRITTEN_BYTES_MAX } from '../../src/node/engine/driver.ts';
import { OwnStream } from '../../src/node/engine/own-stream.ts';
import { PeerLogs } from '../../src/node/engine/peer-logs.ts';
import { storedOf } from '../../src/protocol/member/coding.ts';
import { Member } from '../../src/protocol/member/member.ts';
import { afterwards, temporaryFolder } from '../kit/node.ts';

// What a member says and tells while its disk takes its time. Each sync ends when the test says so.

const EPOCH = 1;
const CLUSTER = new Uint8Array(32).fill(0x5a);
const HASHER = new PayloadHasher(nativeSha256, CLUSTER);
const committee = new Committee(4, 1);
const [self, peer] = committee.ids as [NodeId, NodeId];

/** A disk whose syncs wait once `slow` is set. */
class SlowDisk {
  slow = false;
  readonly #waiting: ((error?: Error) => void)[] = [];
  readonly disk: Disk = {
    ...DISK,
    sync: (fd) =>
      this.slow
        ? new Promise((resolve, reject) => {
            this.#waiting.push((error) => (error === undefined ? resolve() : reject(error)));
          })
        : DISK.sync(fd),
  };

  /** Syncs that wait. */
  get waiting(): number {
    return this.#waiting.length;
  }

  /** The oldest one ends, or fails. */
  end(error?: Error): void {
    this.#waiting.shift()?.(error);
  }
}

/** A member at work on a log, with links that take everything. */
async function start() {
  const slow = new SlowDisk();
  const store = await FileStore.open({
    dir: temporaryFolder(),
    cluster: CLUSTER,
    committee,
    self,
    disk: slow.disk,
  });
  const about = { committee, self, form: 'early', limits: LIMITS_DEFAULT, hasher: HASHER } as const;
  const memory = store.restored();
  const member = new Member(about, memory);
  const sent: string[] = [];
  const accepted: number[] = [];
  const failures: unknown[] = [];
  const ignore = (): undefined => undefined;
  const driver = new Driver(
    {
      self,
      own: new OwnStream(self, memory),
      member,
      store,
      clock: CLOCK,
      peerLogs: new PeerLogs(store, CLOCK),
      hasher: HASHER,
      bounds: { committee, limits: LIMITS_DEFAULT, epoch: EPOCH },
      stored: storedOf(about),
      keyRecords: () => [],
      links: {
        send: (to, frames) => {
          if (to === peer) sent.push(...messagesIn(frames).map(nameOf));
          return true;
        },
        queuedBytes: () => 0,
        isReceiving: () => false,
        drop: ignore,
        pause: ignore,
      },
      observer: {
        accepted: (firstSeq) => accepted.push(firstSeq),
        fatal: (error) => failures.push(error),
        delivered: ignore,
        skipped: ignore,
        fault: ignore,
        exceeded: ignore,
        beyond: ignore,
        denied: ignore,
      },
    },
    [],
  );
  afterwards(async () => {
    slow.slow = false;
    while (slow.waiting > 0) slow.end();
    await driver.stop();
    await store.close();
  });
  driver.linkUp(peer);
  const status = { kind: 'status', resync: false, bases: [1, 1, 1, 1] } as const;
  driver.frame(peer, encodeFrame(EPOCH, status).subarray(FRAME_HEADER_BYTES));
  await turned(() => driver.counters.messagesIn > 0 && sent.length > 0);
  slow.slow = true;
  sent.length = 0;
  /** Says something, and lets the turn for it be computed. */
  const say = async (text: string): Promise<void> => {
    const { turns } = driver.counters;
    driver.submit(Buffer.from(text));
    await turned(() => driver.counters.turns > turns);
  };
  return { slow, store, member, driver, sent, accepted, failures, say };
}

function messagesIn(frames: Uint8Array): readonly MemberMessage[] {
  const messages: MemberMessage[] = [];
  const view = new DataView(frames.buffer, frames.byteOffset, frames.length);
  for (let at = 0; at < frames.length; at += 4 + view.getUint32(at)) {
    const body = frames.slice(at + FRAME_HEADER_BYTES, at + 4 + view.getUint32(at));
    const decoded = decodeMessages(body, { committee, limits: LIMITS_DEFAULT, epoch: EPOCH });
    if (!decoded.ok) throw new Error(decoded.error);
    messages.push(...decoded.value);
  }
  return messages;
}

function nameOf(message: MemberMessage): string {
  return message.kind === 'instance' ? `${message.body.kind} ${message.instance}` : message.kind;
}

/** Lets the event loop turn until it is so. */
async function turned(condition: () => boolean): Promise<void> {
  for (let turn = 0; !condition(); turn += 1) {
    if (turn > 200_000) expect.fail('it stands still');
    await new Promise((resolve) => setImmediate(resolve));
  }
}

/** Long enough for anything that is free to leave. */
async function someTurns(): Promise<void> {
  for (let turn = 0; turn < 50; turn += 1) await new Promise((resolve) => setImmediate(resolve));
}

test('turns are computed during a sync, and the messages of each leave after its own sync', async () => {
  const { slow, sent, accepted, say } = await start();
  await say('first');
  await turned(() => slow.waiting === 1);
  await say('second');
  await say('third');
  await someTurns();
  expect([slow.waiting, sent, accepted]).toEqual([1, [], []]);
  slow.end();
  await turned(() => slow.waiting === 1);
  await someTurns();
  expect([sent, accepted]).toEqual([['initial 1', 'echo 1'], [1]]);
  slow.end();
  await turned(() => accepted.length === 3);
  expect(sent.slice(2).sort()).toEqual(['echo 2', 'echo 3', 'initial 2', 'initial 3']);
  expect(accepted).toEqual([1, 2, 3]);
});

test('messages that need no sync do not overtake earlier ones', async () => {
  const { slow, driver, sent, say } = await start();
  await say('first');
  await turned(() => slow.waiting === 1);
  driver.call(() => [
    { kind: 'send', to: peer, message: { kind: 'status', resync: false, bases: [2, 1, 1, 1] } },
  ]);
  await someTurns();
  expect(sent).toEqual([]);
  slow.end();
  await turned(() => sent.length === 3);
  expect(sent).toEqual(['initial 1', 'echo 1', 'status']);
});

test('after a failed sync no message of its turn or of later ones is sent', async () => {
  const { slow, driver, store, sent, accepted, failures, say } = await start();
  await say('first');
  await turned(() => slow.waiting === 1);
  await say('second');
  slow.end(new Error('EIO: i/o error, fdatasync'));
  await turned(() => failures.length > 0);
  await driver.stop();
  await someTurns();
  expect([sent, accepted, slow.waiting]).toEqual([[], [], 0]);
  expect(failures).toEqual([store.failed]);
  expect(store.failed?.code).toBe('ERR_STORAGE_FAILED');
});

test('messages that become durable while a member stops are accepted, but not sent', async () => {
  const { slow, driver, sent, accepted, say } = await start();
  await say('first');
  await turned(() => slow.waiting === 1);
  await say('second');
  const stopped = driver.stop();
  slow.end();
  await turned(() => slow.waiting === 1);
  slow.end();
  await stopped;
  expect([sent, accepted]).toEqual([[], [1, 2]]);
});

test('messages for a link that has ended are not sent over the next one', async () => {
  const { slow, driver, sent, say } = await start();
  await say('first');
  await turned(() => slow.waiting === 1);
  driver.linkDown(peer);
  driver.linkUp(peer);
  await someTurns();
  slow.end();
  await turned(() => sent.length > 0);
  expect(sent[0]).toBe('status');
});

test('a blocked disk limits how many turns are computed, and all messages leave once it continues', async () => {
  const { slow, driver, member, accepted, say } = await start();
  const payload = new Uint8Array(1_000_000);
  await say('first');
  await turned(() => slow.waiting === 1);
  for (let count = 0; count < 40; count += 1) driver.submit(payload);
  await someTurns();
  const { turns } = driver.counters;
  driver.submit(payload);
  await someTurns();
  expect(driver.counters.turns).toBe(turns);
  expect(member.pending.messages).toBeGreaterThan(20);
  slow.end();
  await turned(() => slow.waiting === 1);
  slow.end();
  await turned(() => driver.counters.turns > turns && accepted.length > 10);
});

test('no HORIZON claims instances that were skipped while a request waited for its answer', async () => {
  const { slow, driver, sent, say } = await start();
  const sender = committee.member(2);
  await say('first');
  await turned(() => slow.waiting === 1);
  driver.call(() => [{ kind: 'recall-count', to: peer, sender, instance: 1 }]);
  await someTurns();
  driver.call(() => [{ kind: 'skip', sender, instance: 9, nextSeq: 9, fromSeq: 1 }]);
  await someTurns();
  slow.end();
  await turned(() => slow.waiting === 1);
  slow.end();
  await someTurns();
  expect(sent).toEqual(['initial 1', 'echo 1']);
});

test.each(['late-initial', 'fault'] as const)(
  'the payloads of a %s count as memory that waits for the disk',
  async (kind) => {
    const { slow, driver, say } = await start();
    await say('first');
    await turned(() => slow.waiting === 1);
    const payload = new Uint8Array(WRITTEN_BYTES_MAX / 4);
    const { turns } = driver.counters;
    for (let i = 0; i < 10; i += 1) {
      driver.call(() => [
        kind === 'fault'
          ? { kind, accused: peer, code: 'equivocation', payloads: [payload, new Uint8Array(1)] }
          : { kind, sender: peer, instance: 1, payload },
      ]);
      await someTurns();
    }
    expect(driver.counters.turns - turns).toBe(4);
  },
);
