import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { FRAME_HEADER_BYTES, FRAME_KIND } from '../../../../src/base/codec/frame.ts';
import { FolderArchive } from '../../../../src/clusters/member/backup/folder-archive.ts';
import { decodePayloads, encodePayloads } from '../../../../src/proof/layout.ts';
import { begin, jsonLines, quorumcast, temporaryFolder } from '../../../kit/cli.ts';
import { serve } from '../../../kit/http.ts';
import { Bank } from '../../../kit/recovery.ts';

const KEPT = 24;
const isChannel = (frame) => frame[FRAME_HEADER_BYTES - 1] === FRAME_KIND.channel;

/** A recovered cluster in which only p0 has the first payloads, or those of them that `isKept` selects. */
async function recovered(isKept = (_leaf: number) => true) {
  const old = new Bank(4);
  old.onStep = () => undefined;
  await old.run();
  const texts = Array.from({ length: KEPT }, (_, at) => `payment ${at + 1}`);
  await old.settle(old.node('p0').broadcastMany(texts, { waitFor: 'certified' }));
  const backup = await old.backUp('p0');
  const path = join(backup, `payloads/000.p/${KEPT}`);
  const payloads = decodePayloads(readFileSync(path), KEPT).value;
  writeFileSync(path, encodePayloads(payloads.map((payload, leaf) => (isKept(leaf) ? payload : 'absent'))));
  const { next } = await old.recover(4, 2, { backups: [backup] });
  next.onStep = () => undefined;
  next.resume();
  await next.ready();
  await next.until(() => next.names.every((name) => next.node(name).status().record.missing === 0));
  const read = (index: number, signal = undefined) =>
    next
      .node('p1')
      .recorded(index, { limit: 1, signal })
      .then(
        ([{ payload }]) => Buffer.from(payload).toString(),
        ({ code }) => code,
      );
  const readAll = () => next.settle(Promise.all(texts.map((_, at) => read(at + 1))), 600_000);
  return { cluster: next, texts, read, readAll };
}

/** Lets p0 take this long for each frame on its channels to p1, one after another. */
function slowDown(cluster: Bank, ms: number) {
  let freeMs = 0;
  cluster.tamper.set('p0', (frame, to, late) => {
    if (to !== 'p1' || !isChannel(frame) || !Buffer.from(frame).includes('payment')) return frame;
    freeMs = Math.max(freeMs, cluster.nowMs) + ms;
    return void cluster.clock.after(freeMs - cluster.nowMs, () => late(frame));
  });
}

test('the only holder of payloads is waited for while it is busy, slow or reconnecting', async () => {
  const { cluster, texts, read, readAll } = await recovered();
  expect.soft(await readAll(), 'busy').toEqual(texts);

  slowDown(cluster, 4_000);
  const some = [1, 2, 3, 4, 5, 6];
  const queued = await cluster.settle(Promise.all(some.map((index) => read(index))), 600_000);
  expect.soft(queued, 'answers queue up').toEqual(texts.slice(0, 6));
  slowDown(cluster, 12_000);
  expect.soft(await cluster.settle(read(1), 600_000), 'slower than the timeout').toBe(texts[0]);
  cluster.tamper.clear();

  await cluster.settle(cluster.node('p0').close());
  await cluster.until(() => !cluster.server('p0').isRunning);
  const early = read(2);
  await cluster.pass(500);
  cluster.resume(['p0']);
  expect.soft(await cluster.settle(early), 'reconnecting').toBe(texts[1]);
});

test('a peer that never answers is waited for once, and a member that closes reports no absence', async () => {
  const { cluster, read } = await recovered();
  cluster.tamper.set('p0', (frame) => (isChannel(frame) ? undefined : frame));
  const timed = async () => {
    const beganMs = cluster.nowMs;
    expect(await cluster.settle(read(1), 600_000)).toBe('ERR_RETENTION');
    return cluster.nowMs - beganMs;
  };
  expect(await timed()).toBeLessThan(45_000);
  expect(await timed()).toBeLessThan(11_000);

  await cluster.pass(60_000);
  const open = read(1);
  await cluster.pass(1_000);
  await cluster.settle(cluster.node('p1').close());
  expect(await cluster.settle(open)).toBe('ERR_CLOSED');
});

/** Returns a function that runs a command at this member, while virtual time passes. */
async function commandsAt(cluster: Bank, name: string) {
  const [{ url }, cwd] = [await serve(cluster.node(name)), temporaryFolder()];
  const run = async (line: string) => {
    let isOver = false;
    const result = quorumcast([...line.split(' '), '--http', url, '--json'], { cwd }).finally(() => {
      isOver = true;
    });
    for (; !isOver; await sleep(5)) await cluster.pass(100);
    const { code, stdout } = await result;
    return { code, ...jsonLines(stdout)[0] };
  };
  const heldIn = (dir: string) =>
    decodePayloads(readFileSync(join(cwd, dir, `payloads/000.p/${KEPT}`)), KEPT).value.flatMap(
      (payload, leaf) => (payload === 'absent' ? [] : leaf),
    );
  return { cwd, url, run, heldIn };
}

async function stop(cluster: Bank, name: string) {
  await cluster.settle(cluster.node(name).close());
  await cluster.until(() => !cluster.server(name).isRunning);
}

test('a backup or an export fails for as long as it lacks payloads that a member which is down may have', async () => {
  const { cluster } = await recovered();
  const { cwd, run, heldIn } = await commandsAt(cluster, 'p1');
  expect(await run('backup whole')).toMatchObject({ code: 0 });

  await stop(cluster, 'p0');
  const failure = { code: 1, unanswered: ['p0'] };
  expect(await run('backup later')).toMatchObject(failure);
  expect(await run('backup later'), 'repeated').toMatchObject(failure);
  expect(await run('record export copy')).toMatchObject(failure);
  expect(await run('backup whole --repair'), 'complete').toMatchObject({ code: 0 });

  cluster.resume(['p0']);
  await cluster.ready();
  await stop(cluster, 'p3');
  expect(await run('backup later')).toMatchObject({ code: 0 });
  expect(await run('record export copy')).toMatchObject({ code: 0 });
  expect([heldIn('later').length, heldIn('copy').length]).toEqual([KEPT, KEPT]);
  expect(existsSync(join(cwd, 'later/unanswered.json'))).toBe(false);
});

test('a backup has the runs between gaps, and succeeds without payloads that all members deny having', async () => {
  const kept = [3, 4, 9, 20];
  const { cluster } = await recovered((leaf) => kept.includes(leaf));
  for (const name of ['p0', 'p1']) {
    const { run, heldIn } = await commandsAt(cluster, name);
    expect(await run('backup backup')).toMatchObject({ code: 0 });
    expect(heldIn('backup'), name).toEqual(kept);
  }
});

test('a member that keeps claiming the next payload is not asked for each, and is named', async () => {
  const { cluster } = await recovered(() => false);
  const claim = vi.spyOn(FolderArchive.prototype, 'skip').mockResolvedValue(1);
  const asked = vi.spyOn(FolderArchive.prototype, 'messages');
  onTestFinished(() => void [claim.mockRestore(), asked.mockRestore()]);
  const { run } = await commandsAt(cluster, 'p1');
  const result = await run('backup backup');
  expect(asked.mock.calls.length).toBeLessThan(9);
  expect(result).toMatchObject({ code: 1, unanswered: ['p0'] });
});

test('a run that asks again in vain says so, and deleting `unanswered.json` gives the payloads up', async () => {
  const { cluster } = await recovered((leaf) => leaf >= 4);
  const { cwd, run } = await commandsAt(cluster, 'p1');
  const lines = ['backup backup', 'record export copy'];
  await stop(cluster, 'p3');
  for (const line of [...lines, 'backup other']) expect(await run(line)).toMatchObject({ code: 1 });
  rmSync(join(cwd, 'other/unanswered.json'));
  expect(await run('backup other')).toMatchObject({ code: 0 });

  writeFileSync(join(cwd, 'copy/unanswered.json'), 'damaged');
  cluster.resume(['p3']);
  await cluster.ready();
  for (const line of lines) expect(await run(line)).toMatchObject({ code: 0, abandoned: 4 });
  expect(await run('backup backup')).not.toHaveProperty('abandoned');
});

test('an export that follows gets the payloads once their holder is back, and says why it fails before that', async () => {
  const { cluster } = await recovered();
  const { cwd, url, heldIn } = await commandsAt(cluster, 'p1');
  const passUntil = async (isDone) => {
    for (; !isDone(); await sleep(5)) await cluster.pass(100);
  };
  const follow = async (dir: string) => {
    const running = begin(['record', 'export', dir, '--follow', '--http', url], { cwd });
    onTestFinished(() => void running.child.kill('SIGKILL'));
    await passUntil(
      () => running.output.stdout.includes('entries copied') && running.output.stderr.includes('->'),
    );
    expect(running.output.stderr).toMatch(/p0 may still have.*keeps asking/s);
    return running;
  };
  await stop(cluster, 'p0');
  const early = await follow('early');
  early.child.kill('SIGINT');
  expect(await early.result).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('run this command again'),
  });

  const patient = await follow('copy');
  cluster.resume(['p0']);
  await passUntil(() => patient.output.stderr.includes('no payloads are awaited'));
  patient.child.kill('SIGINT');
  expect([(await patient.result).code, heldIn('copy').length]).toEqual([0, KEPT]);
});
