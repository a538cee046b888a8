// A web service that four members run together: node examples/clusters/web-service.mjs [FIRST_PORT]
// It prints an address for each. Whoever posts to one of them, all browsers see the same lines in the same order.
import { createServer } from 'node:http';
import { fourMembers } from '../kit/four-members.mjs';

const firstPort = Number(process.argv[2] ?? 7450);
const nodes = await fourMembers(firstPort);

const PAGE = `<!doctype html><meta charset="utf-8"><title>one order</title>
<form method="post"><input name="text" autofocus><button>send</button></form><ol></ol><script>
new EventSource('/order').onmessage = ({ data }) => {
  document.querySelector('ol').append(Object.assign(document.createElement('li'), { textContent: data }));
};</script>`;

/** @param {import('quorumcast').QuorumcastNode} node @param {import('node:http').IncomingMessage} request @param {import('node:http').ServerResponse} response */
async function answer(node, request, response) {
  if (request.method === 'POST') {
    let body = '';
    for await (const chunk of request) {
      body += chunk;
      if (body.length > 10_000) throw new Error('this is too long');
    }
    await node.broadcast(new URLSearchParams(body).get('text') ?? '', { waitFor: 'ordered' });
    response.writeHead(303, { Location: '/' }).end();
  } else if (request.url === '/order') {
    const gone = new AbortController();
    response.on('close', () => gone.abort());
    // A browser that lost its member continues here or at another one: places are the same everywhere.
    const from = String(request.headers['last-event-id'] ?? 'start');
    const messages = node.ordered({ from, signal: gone.signal });
    response.writeHead(200, { 'Content-Type': 'text/event-stream' });
    for await (const message of messages) {
      const line = `${message.index} ${message.senderName}: ${message.text()}`;
      response.write(`id: ${message.cursor}\ndata: ${line.replaceAll(/[\r\n]+/g, ' ')}\n\n`);
    }
    response.end();
  } else response.writeHead(200, { 'Content-Type': 'text/html' }).end(PAGE);
}

const servers = nodes.map((node, index) =>
  createServer((request, response) => {
    answer(node, request, response).catch((error) => {
      if (response.headersSent) response.destroy();
      else
        response
          .writeHead(400, { 'Content-Type': 'text/plain', Connection: 'close' })
          .end(`${error.message}\n`);
    });
  }).listen(firstPort + 4 + index, '127.0.0.1'),
);
await Promise.all(servers.map((server) => new Promise((resolve) => server.once('listening', resolve))));
console.log(nodes.map(({ name }, i) => `${name}  http://127.0.0.1:${firstPort + 4 + i}/`).join('\n'));

process.once('SIGINT', async () => {
  for (const server of servers) server.close().closeAllConnections();
  await Promise.all(nodes.map((node) => node.close()));
});
