import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { expect, test } from 'vitest';
import type { ClusterNode } from '../../../../src/clusters/member/epochs/internals.ts';
import { EpochCluster, moved, NAMES } from '../../../kit/epochs.ts';
import { variants } from '../../../kit/runs.ts';
import { until } from '../../../kit/until.ts';

async function orderOf(node: ClusterNode, from: number, count: number): Promise<string[]> {
  const seen: string[] = [];
  for await (const { index, text } of node.ordered({ from: `o${from}` })) {
    if (seen.push(`${index} ${text()}`) === count) break;
  }
  return seen;
}

/** The header and each record of a file, as ranges of bytes. */
function rangesOf(file: Buffer): [number, number][] {
  const ranges: [number, number][] = [[0, 16]];
  for (let at = 16; at < file.length; at += 12 + file.readUInt32LE(at))
    ranges.push([at, at + 12 + file.readUInt32LE(at)]);
  return ranges;
}

test.each(variants([2, 1]))(
  'in epoch %i a member reads the order of its peers, whatever has happened to its file',
  async (epoch) => {
    const stage = await EpochCluster.make(NAMES, true);
    const nodes = await Promise.all(NAMES.map((name) => stage.start(name)));
    await until(() => nodes.every(({ state }) => state === 'ready'));
    const path = join(stage.folder, 'p0', 'order.qco');
    const say = async (word: string): Promise<void> => {
      for (const node of nodes) await node.broadcast(`${word} ${node.name}`, { waitFor: 'ordered' });
    };
    await say('one');
    const stale = readFileSync(path);
    const cluster = epoch === 1 ? stage.before : moved(stage);
    if (epoch === 2) await nodes[0].changeEpoch(cluster);
    await until(() => nodes.every((node) => node.cluster.epoch === epoch && node.state === 'ready'));
    await say('two');
    await orderOf(nodes[0], 0, 8);
    await nodes[0].close();
    const whole = readFileSync(path);

    // Indexes of an earlier epoch may be lost, but never wrong.
    const from = epoch === 1 ? 0 : 4;
    const expected = await orderOf(nodes[1], from, 8 - from);
    const ranges = rangesOf(whole);
    expect(ranges.length).toBeGreaterThan(10);
    const files = ranges.flatMap(([at, end]) => [
      Buffer.from(whole).fill(0, at, end),
      Buffer.from(whole).fill(whole[at + 4] ^ 1, at + 4, at + 5),
      Buffer.concat([whole.subarray(0, at), whole.subarray(end)]),
      whole.subarray(0, end - 1),
    ]);
    for (const file of [stale, ...files]) {
      writeFileSync(path, file);
      const node = await stage.start('p0', { cluster, logger: false });
      await until(() => node.status().order.ordered >= 8);
      expect(await orderOf(node, from, 8 - from)).toEqual(expected);
      expect(node.status().order.ordered).toBe(8);
      await node.close();
    }

    cpSync(join(stage.folder, 'p1', basename(path)), path);
    await expect(stage.start('p0', { cluster })).rejects.toMatchObject({
      code: 'ERR_DATA_DIR',
      message: `${path} belongs to member p1, not to p0`,
    });
  },
  120_000,
);

/** The file as version 1 has it. `renumber` gives the delivery numbers that another member may have had. */
function asVersion1(file: Buffer, renumber = (number: number) => number): Buffer {
  const records = rangesOf(file)
    .slice(2)
    .map(([at, end]) => {
      const [kind, content] = [file.readUInt32LE(at + 4), Buffer.from(file.subarray(at + 12, end))];
      for (let offset = 8; kind === 2 && offset < content.length; offset += 16)
        content.writeDoubleLE(renumber(content.readDoubleLE(offset)), offset);
      return Buffer.concat([
        Buffer.from(Uint32Array.of(content.length, kind, crc32(content)).buffer),
        content,
      ]);
    });
  return Buffer.concat(records);
}

test.each([1, 2])('in epoch %i a file of version 1 is checked against the log', async (epoch) => {
  const stage = await EpochCluster.make(NAMES, true);
  const nodes = await Promise.all(NAMES.map((name) => stage.start(name)));
  await until(() => nodes.every(({ state }) => state === 'ready'));
  await nodes[0].broadcast('first', { waitFor: 'ordered' });
  const cluster = epoch === 1 ? stage.before : moved(stage);
  if (epoch === 2) await nodes[0].changeEpoch(cluster);
  await until(() => nodes.every((node) => node.cluster.epoch === epoch && node.state === 'ready'));
  for (const [i, node] of [nodes[1], nodes[1], nodes[2]].entries()) {
    await node.broadcast(`message ${i}`);
    await until(() => nodes[0].status().order.ordered === i + 2);
  }
  const expected = await orderOf(nodes[0], 0, 4);
  await nodes[0].close();
  const path = join(stage.folder, 'p0', 'order.qco');
  const whole = readFileSync(path);
  const read = async (numbers: Record<number, number>): Promise<string[]> => {
    writeFileSync(
      path,
      asVersion1(whole, (number) => numbers[number] ?? number),
    );
    const node = await stage.start('p0', { cluster, logger: false });
    return orderOf(node, 0, 4).finally(() => node.close());
  };

  expect(await read({})).toEqual(expected);
  // One sender's messages are swapped; a message is named that never came.
  for (const numbers of [{ 2: 3, 3: 2 }, { 4: 5 }])
    await expect(read(numbers)).rejects.toMatchObject({
      code: 'ERR_DATA_DIR',
      message: expect.stringContaining(`${path} does not fit the log of p0`),
    });
  // Two senders' messages are swapped: that fits the log, and only deriving the order again corrects it.
  if (epoch === 1) expect(await read({ 3: 4, 4: 3 })).toEqual(expected);
});
