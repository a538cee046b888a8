// Goes on with a stored export that lacks payloads. `data/make.mjs` tells who has which. ben lacks the first
// payloads, and says how far away his next one is.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import * as library from 'quorumcast';
import { cli, copyOf, has, say, until } from './kit.mjs';

const dir = copyOf('export', 'export');
const start = (name) => library.createNode({ cluster: `${dir}/${name}.json`, identity: `${dir}/${name}.key`, dataDir: `${dir}/${name}`, historyFor: ['ben', 'cleo'] });
const cleo = await start('cleo');
await library.serveHttp(cleo, { listen: '127.0.0.1:26969' });
has('a coded reason', cleo.status().codedReasons.map(({ code, text }) => ({ code, text }))[0]);

async function run(label, peers) {
  await until('the peers are connected', () => cleo.status().peers.up === peers);
  const { code, json } = await cli(['record', 'export', `${dir}/copy`, '--http', '26969', '--json'], { env: { QUORUMCAST_DATA_DIR: `${dir}/cleo` } });
  const payloads = readdirSync(`${dir}/copy/payloads/000.p`).map((name) => readFileSync(`${dir}/copy/payloads/000.p/${name}`, 'latin1')).join();
  const epochs = [1, 2, 3].filter((epoch) => payloads.includes(`in epoch ${epoch}`));
  say(label, { code, unanswered: json.at(-1).unanswered ?? [], epochs, asksAgain: existsSync(`${dir}/copy/unanswered.json`) });
}
await start('ben');
await run('with ben', 1);
await start('anna');
await run('with all', 2);
process.exit();
