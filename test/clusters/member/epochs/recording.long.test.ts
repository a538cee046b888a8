import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { expect, test } from 'vitest';
import { runCli } from '../../../../src/cli/program.ts';
import { recordNode } from '../../../../src/cli/sim/recorder.ts';
import type { ClusterNode } from '../../../../src/clusters/member/epochs/internals.ts';
import { EpochCluster, moved, NAMES } from '../../../kit/epochs.ts';
import { until } from '../../../kit/node.ts';

class Sink extends Writable {
  text = '';

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.text += chunk.toString();
    done();
  }
}

/** Four members that record what passes. */
class Recorded {
  readonly stage: EpochCluster;
  readonly #running = new Map<string, { node: ClusterNode; recording: ReturnType<typeof recordNode> }>();

  constructor(stage: EpochCluster) {
    this.stage = stage;
  }

  path(name: string): string {
    return join(this.stage.folder, `${name}.trace`);
  }

  node(name: string): ClusterNode {
    const running = this.#running.get(name);
    if (running === undefined) throw new Error(`${name} does not run`);
    return running.node;
  }

  async start(name: string): Promise<void> {
    const recording = recordNode(this.path(name));
    this.#running.set(name, { node: await this.stage.start(name, {}, recording), recording });
  }

  async stop(name: string): Promise<void> {
    await this.node(name).close();
    this.#running.get(name)?.recording.close();
  }

  /** `sim check --json` of these members' traces: how it ends, and what is violated. */
  async check(...names: readonly string[]): Promise<unknown> {
    const [stdout, stderr] = [new Sink(), new Sink()];
    const args = ['sim', 'check', '--json', ...names.map((name) => this.path(name))];
    const exit = await runCli(args, { stdout, stderr, env: {}, cwd: this.stage.folder });
    const verdicts = stdout.text.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]));
    return {
      exit,
      epochs: [...new Set(verdicts.map(({ epoch }) => epoch))],
      found: verdicts.filter(isFound),
    };
  }
}

const isFound = ({ finding }: { readonly finding: string }): boolean => finding !== 'holds';

test('traces across a change of epoch contain no false violation, and a forged one is detected', async () => {
  const here = new Recorded(await EpochCluster.make(NAMES));
  await Promise.all(NAMES.map((name) => here.start(name)));
  const nodes = NAMES.map((name) => here.node(name));
  await until(() => nodes.every((node) => node.state === 'ready'));
  for (const node of nodes) await node.broadcast(`${node.name} in epoch 1`);
  await nodes[0]?.changeEpoch(moved(here.stage));
  await until(() => nodes.every((node) => node.cluster.epoch === 2 && node.state === 'ready'));
  for (const node of nodes) await node.broadcast(`${node.name} in epoch 2`);
  const counts = (): number[] => NAMES.map((name) => here.node(name).status().delivered);
  await until(() => counts().every((count) => count === 8));

  // It starts again with the definition of epoch 1, and continues its trace in epoch 2.
  await here.stop('p3');
  await here.start('p3');
  await here.node('p3').broadcast('p3 again');
  await until(() => counts().every((count) => count === 9));
  for (const name of NAMES) await here.stop(name);

  expect(await here.check(...NAMES)).toEqual({ exit: 0, epochs: [1, 2], found: [] });
  const alone = await here.check('p1');
  expect(alone).toMatchObject({ exit: 2, epochs: [1, 2] });
  expect(JSON.stringify(alone)).not.toContain('violated');

  const [before, after] = readFileSync(here.path('p1'), 'utf8').split(/(?<=\n)(?=\{"v")/);
  const forged = (after ?? '').replace(/("e":"deliver".*"digest":")..../, '$1ffff');
  writeFileSync(here.path('p1'), `${before}${forged}`);
  expect(await here.check(...NAMES)).toMatchObject({
    exit: 1,
    found: expect.arrayContaining([expect.objectContaining({ epoch: 2, property: 'agreement' })]),
  });
});
