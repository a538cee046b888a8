import { expect, test } from 'vitest';
import { startStudio } from '../../../../src/clusters/server/http/studio-server.ts';
import { afterwards, ask, expectProblem } from '../../../kit/http.ts';

test('serves the studio and traces only to this machine, and to no page of another origin', async () => {
  const { url, close } = await startStudio([() => Promise.resolve('first'), () => Promise.resolve('second')]);
  afterwards(close);
  expect(url).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/#files=2$/);
  const port = Number(new URL(url).port);
  const page = await ask(port, '/');
  expect(page.text).toContain('<title>quorumcast studio</title>');
  const [, script = ''] = /src="\.(\/assets\/[^"]+)"/.exec(page.text) ?? [];
  expect((await ask(port, script)).headers['content-type']).toContain('text/javascript');
  expect((await ask(port, '/traces/1')).text).toBe('second');
  for (const path of ['/traces/2', '/traces/x', '/v1/status']) {
    expectProblem(await ask(port, path), 404, 'ERR_NOT_FOUND');
  }
  const foreign = { Origin: 'https://evil.example' };
  expectProblem(await ask(port, '/traces/0', { headers: foreign }), 403, 'ERR_FORBIDDEN');
  expectProblem(await ask(port, '/traces/0', { headers: { Host: 'evil.example' } }), 421, 'ERR_FORBIDDEN');
});
