// What the listeners take of the files that a process may open.
import { execFileSync } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { Agent, request } from 'node:http';
import { expect, onTestFinished, test } from 'vitest';
import { examineLimits } from '../../../../src/cli/doctor/host.ts';
import { FairPool } from '../../../../src/clusters/server/http/fair-pool.ts';
import { Connections } from '../../../../src/clusters/server/http/public/connections.ts';
import { startPublic } from '../../../../src/clusters/server/http/public/server.ts';
import { createMetrics } from '../../../../src/clusters/server/metrics/metrics.ts';
import { publicCountsOf } from '../../../../src/clusters/server/metrics/public.ts';
import { cannotWrite } from '../../../../src/host/platform/durable-file.ts';
import { serve } from '../../../kit/http.ts';
import { until } from '../../../kit/node.ts';
import { COMMANDS, members, PAY } from '../../../kit/public-http.ts';
import { newClient } from '../../../kit/signing.ts';
import { ROOT } from '../../../kit/tree.ts';

function socket() {
  const made = Object.assign(new EventEmitter(), { destroyed: false });
  return Object.assign(made, { destroy: () => Object.assign(made, { destroyed: true }) });
}

test.runIf(process.platform === 'linux')(
  'the shares follow the limit of the process, and whether a public listener is open',
  () => {
    const program = `const { descriptorsOf, reservePublicShare } = await import('./dist/clusters/server/http/descriptors.js');
    const show = () => console.log(descriptorsOf('public').max, descriptorsOf('operator').max);
    const listener = new (await import('node:events')).EventEmitter();
    show();
    reservePublicShare(listener);
    show();
    listener.emit('close');
    show();`;
    const line = [
      '-c',
      'ulimit -n 600; exec "$@"',
      'sh',
      process.execPath,
      '--input-type=module',
      '-e',
      program,
    ];
    expect(execFileSync('sh', line, { cwd: ROOT, encoding: 'utf8', env: {} })).toBe(
      '300 450\n300 150\n300 450\n',
    );
  },
);

test('listeners share the descriptors, and strangers leave a proxy three quarters of them', () => {
  const descriptors = new FairPool(16);
  const [one, other] = [1, 2].map(() => new Connections(4_096, 50, descriptors, true));
  const count = (times, open) => Array.from({ length: times }, (_, i) => open(i)).filter(Boolean).length;
  const proxied = Array.from({ length: 20 }, socket);
  expect(count(20, (i) => (i % 2 === 0 ? one : other).addProxy('proxy', proxied[i]))).toBe(16);
  expect(count(20, (i) => one.add(`stranger${i}`, socket()))).toBe(4);
  expect(proxied.filter(({ destroyed }) => destroyed)).toHaveLength(4);
});

test.each([[[]], [['127.0.0.1']]])(
  'more waiting pages than descriptors keep no command out, with the proxies %j',
  async (proxies) => {
    const {
      nodes: [node],
      seal,
    } = await members();
    const ignore = () => undefined;
    const { address, close } = await startPublic({
      node,
      proxies,
      topics: ['quiet'],
      listen: '127.0.0.1:0',
      metrics: createMetrics(node),
      logger: { debug: ignore, info: ignore, warn: ignore, error: ignore },
      limits: { descriptors: new FairPool(16) },
    });
    onTestFinished(close);
    // Each caller has a connection of its own, and keeps it after a refusal.
    const post = (path, client, json) => {
      const agent = new Agent({ keepAlive: true });
      onTestFinished(() => agent.destroy());
      const asked = request(`http://${address}${path}`, {
        method: 'POST',
        headers: { 'x-forwarded-for': client },
        agent,
      });
      return asked.on('error', ignore).end(JSON.stringify(json));
    };
    const body = { watches: [], topics: [{ topic: 'quiet', from: 'start' }] };
    const statuses = [];
    for (let page = 0; page < 24; page += 1) {
      const asked = post('/v1/machines/state/changes?wait=30s', `192.0.2.${page}`, body);
      asked.on('response', (response) => statuses.push(response.resume().statusCode));
      if (page >= 8) await until('a page is refused', () => statuses.length > page - 8);
    }
    expect(statuses).toContain(429);
    await until('the closed connections are gone', () => publicCountsOf(node).connections <= 16);
    const [response] = await once(post(COMMANDS, '192.0.2.99', newClient().sign(seal, PAY)), 'response');
    expect(response.statusCode).toBe(200);
  },
);

test('a pool that shrinks closes what no longer fits', () => {
  const descriptors = new FairPool(8);
  const connections = new Connections(100, 100, descriptors, false);
  const sockets = Array.from({ length: 8 }, socket);
  for (const one of sockets) connections.add('program', one);
  descriptors.resize(3);
  expect(sockets.filter(({ destroyed }) => !destroyed)).toEqual(sockets.slice(5));
});

test("idle connections to the operator's listener keep no probe out", async () => {
  const { nodes } = await members();
  const { url } = await serve(nodes[0], { limits: { connections: 3 } });
  for (let program = 0; program < 5; program += 1) {
    const agent = new Agent({ keepAlive: true });
    onTestFinished(() => agent.destroy());
    const [response] = await once(request(`${url}/livez`, { agent }).end(), 'response');
    await once(response.resume(), 'end');
    expect(response.statusCode).toBe(200);
  }
});

test("doctor's advice on files leaves its exit code alone, also in a shell with a low limit", () => {
  const program = `const { examineLimits } = await import('./dist/cli/doctor/host.js');
    console.log(examineLimits([{ resource: 'files', max: 1024, used: 30 }], true)[0].level);`;
  const line = [
    '-c',
    'ulimit -n 1024; exec "$@"',
    'sh',
    process.execPath,
    '--input-type=module',
    '-e',
    program,
  ];
  expect(execFileSync('sh', line, { cwd: ROOT, encoding: 'utf8', env: {} })).toBe('ok\n');
});

test('too many open files are not blamed on the disk', () => {
  const hintFor = (code) => cannotWrite('log', Object.assign(new Error(code), { code })).hint;
  expect(hintFor('EMFILE')).toContain('LimitNOFILE');
  expect(hintFor('ENFILE')).toContain('fs.file-max');
  expect(hintFor('ENOSPC')).toContain('free space');
});

test('doctor reports a limit that leaves few connections to pages', () => {
  const under = (max: number) => examineLimits([{ resource: 'files', max, used: 30 }], true);
  expect(under(1_024)).toMatchObject([
    { message: expect.stringContaining('512'), hint: expect.stringContaining('ulimit') },
  ]);
  expect(under(65_536)).toMatchObject([{ level: 'ok', hint: '' }]);
});
