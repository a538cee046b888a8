// Runs a relay for groups: node examples/relay/main.mjs [--host ADDRESS] [--port NUMBER] [--limit NAME=NUMBER]...
import { parseArgs } from 'node:util';
import { LIMITS, startRelay } from './relay.mjs';

const USAGE = `usage: node examples/relay/main.mjs [--host 127.0.0.1] [--port 7480] [--limit NAME=NUMBER]...

The limits and their defaults:
${Object.entries(LIMITS)
  .map(([name, value]) => `  ${name}=${value}`)
  .join('\n')}`;

try {
  const { values } = parseArgs({
    options: {
      host: { type: 'string', default: '127.0.0.1' },
      port: { type: 'string', default: '7480' },
      limit: { type: 'string', multiple: true, default: [] },
      help: { type: 'boolean', short: 'h' },
    },
  });
  if (values.help) console.log(USAGE);
  else {
    const pairs = values.limit.map((text) => text.split('='));
    const limits = Object.fromEntries(pairs.map(([name, value]) => [name, Number(value)]));
    const relay = await startRelay({ host: values.host, port: Number(values.port), limits });
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => relay.close());
    console.log(
      `The relay listens. Give the members of a group ${relay.url}/ROOM, with a room of your choice.`,
    );
  }
} catch (error) {
  console.error(`${error.message}\n\n${USAGE}`);
  process.exitCode = error.syscall === undefined ? 64 : 1;
}
