import { spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { freePorts } from '../../../../src/cli/member/ports.ts';
import { startCluster, user } from '../../../kit/client.ts';
import { afterwards, ask, openEvents, stand, until } from '../../../kit/http.ts';

/** Starts nginx with these locations, and returns its port. */
async function startNginx(locations: string): Promise<number> {
  const [front = 0] = await freePorts(1);
  const dir = mkdtempSync(join(tmpdir(), 'quorumcast-nginx-'));
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'];
  writeFileSync(
    join(dir, 'nginx.conf'),
    `daemon off; pid ${dir}/pid; events {}
      http {
        access_log off;
        ${temporary.map((name) => `${name}_temp_path ${dir}/${name};`).join(' ')}
        server { listen 127.0.0.1:${front}; ${locations} }
      }`,
  );
  const nginx = spawn('nginx', ['-e', join(dir, 'log'), '-c', join(dir, 'nginx.conf')], {
    stdio: 'ignore',
  });
  const ended = new Promise((resolve) => nginx.once('close', resolve));
  afterwards(async () => {
    nginx.kill('SIGTERM');
    await ended;
    rmSync(dir, { recursive: true, force: true });
  });
  await until(() =>
    ask(front, '/').then(
      () => true,
      () => false,
    ),
  );
  return front;
}

// Where nginx is installed (`apt-get install nginx-light`); elsewhere the headers alone are tested, in streams.test.ts.
const withNginx = test.runIf(spawnSync('nginx', ['-v']).status === 0);

withNginx('events arrive at once behind nginx with its defaults', async () => {
  const { node, port } = await stand();
  const front = await startNginx(`location / { proxy_pass http://127.0.0.1:${port}; }`);
  const events = await openEvents(front, '/v1/deliveries/stream', { Accept: 'text/event-stream' });
  await node.broadcast('hello');
  expect((await events.next())?.data).toMatchObject({ text: 'hello' });
  events.close();
});

withNginx("a watch works behind nginx with the guide's settings", async () => {
  const stage = await startCluster();
  afterwards(() => stage.close());
  const guide = readFileSync(new URL('../../../../docs/clusters/guides/clients.md', import.meta.url), 'utf8');
  const [, location] = /```nginx\n([^`]*)```/.exec(guide);
  const members = Object.entries(stage.urls);
  const locations = members.map(([name, url]) =>
    location.replace('bank', name).replace('http://127.0.0.1:7580', url),
  );
  const front = await startNginx(locations.join(''));
  const { client } = user({
    digest: stage.digest,
    urls: members.map(([name]) => `http://127.0.0.1:${front}/${name}`),
  });
  const watch = client.watch('mine');
  expect((await watch.next()).value.result).toBe(0);
  const [changed] = await Promise.all([watch.next(), client.submit({ add: 2 })]);
  await watch.return();
  expect(changed.value.result).toBe(2);
});
