import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, onTestFinished, test } from 'vitest';
import {
  HardenedResponse,
  SECURITY_HEADERS,
  writeJson,
} from '../../../../src/clusters/server/http/hardened-response.ts';

const JSON_HEADERS = { 'Content-Type': 'application/json', 'Content-Length': '2' };

test.each([
  ['implicit headers', (outgoing) => outgoing.end('{}'), {}],
  [
    'a header of its own',
    (outgoing) => outgoing.writeHead(200, { 'cache-control': 'immutable' }).end('{}'),
    { 'Cache-Control': 'immutable' },
  ],
  ['JSON', (outgoing) => writeJson(outgoing, '{}', 2), JSON_HEADERS],
  [
    'JSON after a header of its own',
    (outgoing) => writeJson(outgoing.setHeader('Cache-Control', 'immutable'), '{}', 2),
    { ...JSON_HEADERS, 'Cache-Control': 'immutable' },
  ],
])('a response with %s has each security header once', async (_, answer, own) => {
  const server = createServer({ ServerResponse: HardenedResponse }, (_incoming, outgoing) =>
    answer(outgoing),
  );
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const response = await fetch(`http://127.0.0.1:${server.address().port}/`);
  expect(await response.text()).toBe('{}');
  for (const [name, value] of Object.entries({ ...SECURITY_HEADERS, ...own }))
    expect(response.headers.get(name), name).toBe(value);
});
