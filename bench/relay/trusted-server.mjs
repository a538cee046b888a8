// A trusted WebSocket server that plays the benchmark's turn: it collects every bid and announces them, and then draws once all have
// asked. Like the relay it prints its URL, and serves the metrics that the benchmark reads.
import { randomBytes } from 'node:crypto';
import { createServer } from 'node:http';
import { WebSocketServer } from 'ws';

const tables = new Map();
const counts = { received: 0, sent: 0 };

const server = createServer((_, response) => {
  const { user, system } = process.cpuUsage();
  const lines = [
    `process_cpu_seconds_total ${(user + system) / 1e6}`,
    `process_resident_memory_bytes ${process.memoryUsage.rss()}`,
    `quorumcast_relay_received_messages_total ${counts.received}`,
    `quorumcast_relay_packets_total ${counts.sent}`,
  ];
  response.end(lines.join('\n'));
});

new WebSocketServer({ server }).on('connection', (socket, { url }) => {
  const table = tables.get(url) ?? { seats: [], bids: [], draws: [] };
  tables.set(url, table);
  table.seats.push(socket);
  socket.on('message', (text) => {
    counts.received += 1;
    const { bid } = JSON.parse(text);
    const said = bid === undefined ? table.draws : table.bids;
    if (said.push(bid) < table.seats.length) return;
    const bids = said.splice(0);
    const result = JSON.stringify(bid === undefined ? { draw: randomBytes(32).toString('hex') } : { bids });
    for (const seat of table.seats) seat.send(result);
    counts.sent += table.seats.length;
  });
});

server.listen(0, '127.0.0.1', () =>
  console.log(JSON.stringify({ url: `ws://127.0.0.1:${server.address().port}` })),
);
