// What one member writes beside its log, which is only appended to, in virtual time. In each turn all give a sealed answer of 900 bytes.
// Each figure is the mean since the first turn, because the book is saved only now and then. The argument and the output are JSON.
import { importBuilt, ROOT } from '../kit/checkout.mjs';

const TURNS = [200, 1_000, 2_000];

const { n, seed } = JSON.parse(process.argv[2]);
const { ask } = await importBuilt(ROOT, 'group/ask/ask.js');
const { GroupWorld, NODE_CODE } = await importBuilt(ROOT, 'lab/virtual/group-world.js');

let fileBytes = 0;
function logStorage(options) {
  const storage = NODE_CODE.logStorage(options);
  function write(name, text) {
    fileBytes += text.length;
    return storage.files.write(name, text);
  }
  return { ...storage, files: { ...storage.files, write } };
}

const world = new GroupWorld(n, seed);
// A lobby's quota would end just before the last turn.
const settings = { quotaBytes: (n + 2) * 2 ** 22, shards: true, payloadBytes: 3_000 };
const members = [await world.start(0, { ...settings, code: { ...NODE_CODE, logStorage } })];
for (let id = 1; id < n; id += 1) members.push(await world.start(id, { ...settings, disk: 'memory' }));

const options = { sealed: true, timeoutMs: 30_000, onChange: ({ answer }) => answer?.('x'.repeat(900)) };
const figures = {};
for (let turn = 1; turn <= TURNS.at(-1); turn += 1) {
  await world.wait(Promise.all(members.map(({ group }) => ask(group, `turn ${turn}`, options))));
  const kb = fileBytes / turn / 1_000;
  if (turn % 100 === 0) console.error(`up to turn ${turn}: ${kb.toFixed(1)} kB a turn`);
  if (TURNS.includes(turn)) figures[`kB a turn, over ${turn} turns`] = kb;
}
console.log(JSON.stringify(figures));
process.exit();
