import { expect, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { createClient, generateKey } from '../../../../src/client.ts';
import { replicate, servePublic } from '../../../../src/index.ts';
import { quorumcast } from '../../../kit/cli.ts';
import { patientFetch } from '../../../kit/client.ts';
import { afterwards, ask, serve } from '../../../kit/http.ts';
import { JSON_TEXTS, JSON_VALUES, nested, REFUSED } from '../../../kit/json-inputs.ts';
import { TestCluster } from '../../../kit/node.ts';

const ECHO = {
  name: 'echo',
  clients: true,
  tickMs: 1_000,
  fractions: true,
  transact(tx, command) {
    tx.put(['last'], command);
    return command;
  },
  queries: { echo: (_view, argument) => argument },
};

/** The JSON of what a way in has returned, or REFUSED if it has called the input a mistake of the caller. */
const verdictOf = (call: () => Promise<unknown>) =>
  call().then(
    (value) => JSON.stringify(value),
    (error) => (['ERR_USAGE', 'ERR_PAYLOAD_TOO_LARGE'].includes(error.code) ? REFUSED : error),
  );

const resultOf = (answer) => (answer.code === undefined ? answer.result : Promise.reject(answer));

/** One member, and the operator's ways to a machine there. Each takes a text, and resolves to the result. */
async function member(rules) {
  const [node] = await new TestCluster({ members: 1, ordered: true }).startAll();
  const machine = await replicate(node, rules);
  const { port } = await serve(node);
  const path = `/v1/machines/${rules.name}`;
  const post = async (route, body) => {
    const headers = { 'content-type': 'application/json' };
    return (await ask(port, `${path}/${route}?timeout=60s`, { method: 'POST', headers, body })).json();
  };
  const cli = async (...args) => {
    const { stdout, stderr } = await quorumcast(['state', '--json', ...args, '--http', String(port)]);
    return JSON.parse(stdout || stderr);
  };
  const ways = {
    http: async (text) => resultOf(await post('commands', text)),
    async list(text) {
      const answer = await post('commands/list', inside('{"commands":[{"command":', text, '}]}'));
      const [outcome = answer] = answer.outcomes ?? [];
      return resultOf(outcome.problem ?? outcome);
    },
    cli: async (text) => resultOf(await cli('submit', text)),
  };
  const get = async (route) => (await ask(port, `${path}/${route}`)).json();
  return { node, machine, ways, cli, get };
}

/** Puts a text into a larger one. A byte order mark stays in front. */
function inside(before: string, text: string, after: string): string {
  return text.replace(/^\ufeff?/, (mark) => mark + before) + after;
}

test('library, HTTP, command line and client accept, refuse and read the same JSON alike', async () => {
  const { node, machine, ways, cli, get } = await member(ECHO);
  const limits = { rate: 100_000, keyRate: 100_000, commandBytes: 65_536 };
  const listener = await servePublic(node, { listen: '127.0.0.1:0', values: true, ...limits });
  afterwards(() => listener.close());
  const url = `http://${listener.address}`;
  const digest = toHex(node.current.definition.digest);
  const patience = { timeoutMs: 600_000, maxAgeMs: 600_000, lifetimeMs: 300_000, fetch: patientFetch };
  const client = createClient({ digest, urls: [url], machine: 'echo', key: generateKey(), ...patience });
  await client.submit(0);
  const programs = {
    library: (value) => machine.submit(value),
    client: async (value) => (await client.submit(value)).result,
  };
  const relay = async (text, read) => {
    const { command: _, ...signed } = await client.sign(read === REFUSED ? 0 : JSON.parse(read));
    const body = inside('{"command":', text, `,${JSON.stringify(signed).slice(1)}`);
    const response = await patientFetch(`${url}/v1/machines/echo/commands`, { method: 'POST', body });
    const answer = await response.json();
    expect(answer.detail ?? '').not.toContain('the signature does not match');
    return resultOf(answer);
  };
  const readers = {
    library: async () => machine.get(['last']),
    http: async () => (await get('value?key=["last"]')).value,
    cli: async () => (await cli('get', 'last')).value,
    client: async () => (await client.get(['last'])).value,
  };
  const expectAll = async (name, calls, read, ...given) => {
    for (const [way, call] of Object.entries(calls))
      expect(await verdictOf(() => call(...given)), `${name}, by ${way}`).toBe(read);
  };

  for (const [name, text, read = text] of JSON_TEXTS) {
    await expectAll(name, { ...ways, relay }, read, text, read);
    if (read === REFUSED) continue;
    await expectAll(name, programs, read, JSON.parse(text.replace(/^\ufeff/, '')));
    await expectAll(`${name}, read back`, readers, read);
  }
  for (const [name, value, read] of JSON_VALUES) await expectAll(name, programs, read, value);

  const queries = {
    http: async (text) => resultOf(await get(`queries/echo?args=${encodeURIComponent(`[${text}]`)}`)),
    cli: async (text) => resultOf(await cli('query', 'echo', text)),
  };
  for (const [name, text, read = text] of JSON_TEXTS)
    if (/^[[{]/.test(text) && !name.includes('levels')) await expectAll(name, queries, read, text);
});

test('every way takes the 1,000 levels of a plain object, and no more', async () => {
  const { machine, ways } = await member({ name: 'plain', initial: () => ({}), apply: () => 'applied' });
  const library = (text) => machine.submit(JSON.parse(text));
  for (const [way, call] of Object.entries({ ...ways, library })) {
    expect(await verdictOf(() => call(nested(1_000))), way).toBe('"applied"');
    expect(await verdictOf(() => call(nested(1_001))), way).toBe(REFUSED);
  }
});
