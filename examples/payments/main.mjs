// A ledger of four members, one of whom lies, and a page that pays: node examples/payments/main.mjs [FIRST_PORT] [--postgres URL]

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { buildRules, openMachine, serveHttp, servePublic } from 'quorumcast';
import { fourMembers } from '../kit/four-members.mjs';
import { liarBefore } from './liar.mjs';
import { siteFor } from './site.mjs';

const SQL = `select key->>1 as account, value as balance from quorumcast.state where machine = 'ledger' and key->>0 = 'balance' order by 1`;

const PROGRAM = fileURLToPath(new URL('command/main.js', import.meta.resolve('quorumcast')));

/** @param {import('node:http').Server} server @param {number} port */
async function listen(server, port) {
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${port}`;
}

/** Copies the state into PostgreSQL. The sink is a process of the member's operator. @param {string} database @param {{ address: string, token: string }} operator */
function startSink(database, { address: member, token }) {
  const folder = mkdtempSync(join(tmpdir(), 'payments-'));
  process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
  const tokenFile = join(folder, 'token');
  writeFileSync(tokenFile, token, { mode: 0o600 });
  const args = [
    PROGRAM,
    'sink',
    'postgres',
    database,
    '--machine',
    'ledger',
    '--http',
    member,
    '--token-file',
    tokenFile,
  ];
  return spawn(process.execPath, args, { stdio: 'inherit' }).on('exit', (code) => {
    if (code)
      console.error(
        'The sink has ended, and the ledger goes on. Each run is a new cluster: `drop schema quorumcast cascade` clears an earlier one.',
      );
  });
}

async function main() {
  const { values, positionals } = parseArgs({
    options: { postgres: { type: 'string' } },
    allowPositionals: true,
  });
  const port = Number(positionals[0] ?? 7450);
  if (!Number.isInteger(port) || port < 1 || port > 65_520)
    throw new Error('the first port is a number up to 65520');

  // The rules are part of the definition that all sign, so a user who trusts its digest knows them too.
  const rules = await buildRules(new URL('ledger.mjs', import.meta.url));
  const nodes = await fourMembers(port + 1, { rules: { ledger: rules.file } });
  const ledgers = await Promise.all(nodes.map((node) => openMachine(node, 'ledger')));
  // Commands expire, so users can be served once the members have agreed on a time.
  await Promise.all(ledgers.map(({ clients }) => clients.seal({ time: 1 })));
  // Each member relays the commands of users on its public listener.
  const listeners = await Promise.all(
    nodes.map((node, i) =>
      servePublic(node, {
        listen: `127.0.0.1:${port + 5 + i}`,
        origins: ['*'],
        values: true,
        record: 'payloads',
      }),
    ),
  );
  const [acme, globex, initech, umbrella] = listeners.map(({ address }) => `http://${address}`);
  const [{ definition }] = nodes[0].chain();
  const digest = Buffer.from(definition.digest).toString('hex');
  // With this file a receipt can be checked, and the rules can be read, also when the members are gone.
  const clusterFile = resolve(`payments-${digest.slice(0, 8)}.cluster.json`);
  const rulesFiles = [new TextDecoder().decode(rules.file)];
  await writeFile(clusterFile, JSON.stringify({ ...definition.toJSON(), rulesFiles }, undefined, 2));

  // Users reach umbrella only through a proxy that lies.
  const liar = liarBefore(umbrella);
  const site = siteFor({ digest, urls: { umbrella: await listen(liar, port + 9), acme, globex, initech } });
  const page = await listen(site, port);

  const operator = values.postgres
    ? await serveHttp(nodes[0], { listen: `127.0.0.1:${port + 10}` })
    : undefined;
  const sink = operator && startSink(values.postgres, operator);

  console.log(`Four members keep a ledger, and umbrella lies to its users. Ctrl-C ends them.

  Pay in a browser   ${page}/
  Pay from Python    python3 ${fileURLToPath(new URL('pay.py', import.meta.url))} ${acme} bakery 5
  Trust this digest  ${digest}
  Read the rules     node ${PROGRAM} rules show ${clusterFile}
  Check a receipt    node ${PROGRAM} verify FILE --cluster ${clusterFile}

${sink ? 'The balances are in PostgreSQL:' : 'For the balances in SQL, start this with --postgres postgres://USER@HOST/DATABASE, and ask:'}

  ${SQL};
`);

  await Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')]);
  if (sink?.kill('SIGINT')) await once(sink, 'exit');
  for (const server of [site, liar]) server.close().closeAllConnections();
  await Promise.all([operator, ...listeners].map((server) => server?.close()));
  await Promise.all(nodes.map((node) => node.close()));
}

await main().catch((error) => {
  console.error(`${error.message}\nusage: node examples/payments/main.mjs [FIRST_PORT] [--postgres URL]`);
  console.error('It takes eleven ports, from 7450 on unless you name another.');
  process.exit(1);
});
