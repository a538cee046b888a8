// The least that a member can do for a command over HTTP: node:http without routes, checks, limits or timeouts. Its rate is the
// ceiling for the real server.
import { once } from 'node:events';
import { createServer } from 'node:http';

/** Submits the body of every request to the machine. Resolves to the address. */
export async function listenBare(machine) {
  const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    let body = '';
    request.on('data', (chunk) => {
      body += chunk;
    });
    request.on('end', async () => {
      response.end(JSON.stringify({ result: await machine.submit(JSON.parse(body)) }));
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `127.0.0.1:${server.address().port}`;
}
