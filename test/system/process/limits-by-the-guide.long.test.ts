import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createNode } from '../../../src/clusters/member/create-node/create-node.ts';
import { serveHttp } from '../../../src/clusters/server/serve.ts';
import { begin, jsonLines, quorumcast, until } from '../../kit/cli.ts';
import { freePorts } from '../../kit/epochs.ts';
import { TestCluster } from '../../kit/node.ts';
import { bearerOf } from '../../kit/own-token.ts';

const NAMES = ['p0', 'p1'];

/** The command lines under this heading, without the name of the program. */
function recipe(heading: string, page = 'operations'): string[] {
  const guide = readFileSync(new URL(`../../../docs/clusters/guides/${page}.md`, import.meta.url), 'utf8');
  const block = /```sh\n([^`]*)```/.exec(guide.slice(guide.indexOf(`## ${heading}\n`)))?.[1] ?? '';
  return block
    .trim()
    .split('\n')
    .map((line) => line.replace(/^quorumcast | +#.*/g, ''));
}

test('a cluster takes up the order, raises a limit and lets past epochs go, as the guide says', async () => {
  const cwd = new TestCluster({ members: 1 }).folder;
  const ports = await freePorts(4);
  const envOf = (at: number) => ({
    QUORUMCAST_HTTP: String(ports[2 + at]),
    QUORUMCAST_HTTP_LISTEN: `127.0.0.1:${ports[2 + at]}`,
    QUORUMCAST_DATA_DIR: `data-p${at}`,
    QUORUMCAST_IDENTITY: `p${at}.key`,
  });
  const typed = (line: string, at = 0) => quorumcast(line.split(' '), { cwd, env: envOf(at) });
  const done = async (line: string, at = 0) => {
    const { code, stdout, stderr } = await typed(line, at);
    expect(code, `${line}\n${stdout}${stderr}`).toBe(0);
    return stdout;
  };
  for (const [at, name] of NAMES.entries()) await done(`keygen ${name} --address 127.0.0.1:${ports[at]}`);
  await done('cluster init p0.card.json p1.card.json --name shop --out cluster.json');
  for (const name of NAMES) await done(`cluster sign --key ${name}.key`);
  const members = [];
  for (const [at, name] of NAMES.entries()) {
    const [cluster, identity, dataDir] = ['cluster.json', `${name}.key`, `data-${name}`].map((path) =>
      join(cwd, path),
    );
    const node = await createNode({ cluster, identity, dataDir });
    onTestFinished(() => node.close());
    const server = await serveHttp(node, { listen: envOf(at).QUORUMCAST_HTTP_LISTEN });
    members.push({ node, server });
  }
  await done('send before');

  const [next, sign, change] = recipe('Take up the one order', 'every-member');
  await until(async () => (await typed(next)).code === 0);
  for (const name of NAMES) await done(sign.replace('p0', name));
  await done(change);
  await done('send first --wait certified');
  writeFileSync(join(cwd, 'first.receipt'), await done('record receipt 1'));

  const post = async () =>
    (
      await fetch(`http://127.0.0.1:${ports[3]}/v1/broadcasts`, {
        method: 'POST',
        headers: { ...bearerOf(join(cwd, 'data-p1')), 'content-type': 'application/octet-stream' },
        body: new Uint8Array(1_048_577),
      })
    ).ok;
  const [propose, vote] = recipe('Change limits');
  const { digest } = jsonLines(await done(`${propose} --json`))[0];
  const words = '(payloadBytes) rises from 1 MiB to 8 MiB';
  await until(async () => (await done('cluster proposals', 1)).includes(words));
  await done(vote.replace('DIGEST', digest), 1);
  expect(await post()).toBe(true);

  // An earlier release has written no such file.
  await members[0].server.close();
  await members[0].node.close();
  rmSync(join(cwd, 'data-p0/past.json'));
  const [doctor, run] = recipe('Let past epochs go');
  expect((await typed(doctor)).stdout).toMatch(/logs of earlier epochs take[\s\S]*--past-epochs drop/);
  const env = { ...envOf(0), QUORUMCAST_RETENTION_MESSAGES: '1' };
  const { child, result } = begin(run.split(' '), { cwd, env });
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await result;
  });
  const logs = ['', 'epoch-2'].map((folder) => join(cwd, 'data-p0', folder, 'log-0000000000000001.qcl'));
  await until(() => !logs.some(existsSync), 200_000);
  expect(await done('record receipt 1')).toContain('index 0\n');
  await done('record verify first.receipt --cluster next.json');
});
