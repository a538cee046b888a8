// The name and the type of every metric of a relay and of a member, also those of the process.
import { mkdirSync, writeFileSync } from 'node:fs';
import { startRelay } from 'quorumcast/relay';
import { background, has } from './kit.mjs';

const PORT = 26_990;
const ONLY_ON_LINUX = /^process_(open_fds|max_fds|virtual_memory_bytes|heap_bytes):/;

async function metricsAt(port) {
  const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  return [...text.matchAll(/^# TYPE (\S+) (\S+)/gm)].map(([, name, type]) => `${name}:${type}`).filter((one) => !ONLY_ON_LINUX.test(one));
}

const relay = await startRelay();
has('a relay', await metricsAt(new URL(relay.url).port));
await relay.close();

mkdirSync('metrics');
writeFileSync('metrics/rules.mjs', 'export default { clients: true, transact() {} };');
const dev = background(`dev rules.mjs --members 1 --dir dev --port ${PORT} --http ${PORT + 1} --public ${PORT + 2}`.split(' '), { cwd: 'metrics' });
await dev.event('ready');
has('a member', await metricsAt(PORT + 1));
await dev.stop();
