import { NAME_PATTERN } from '../../../../base/name.ts';
import type { MachineStatus } from '../../../../node/calls/machines.ts';
import { encodeKey, type Key } from '../../../../proof/trie/key.ts';
import { restOf } from '../../../../proof/trie/store.ts';
import { VALUE_DEPTH_MAX } from '../../../../proof/trie/value.ts';
import { callOf } from '../../../client/query-call.ts';
import type { ClientService } from '../../../machine/api/client-service.ts';
import type { QueryService } from '../../../machine/api/query-service.ts';
import type { RangeOptions, StateEntry } from '../../../machine/executor/rules/rules.ts';
import { type AnyMachine, machinesOf } from '../../../member/replicate.ts';
import { parseJson } from '../body.ts';
import { flag, optional, required, text, whole } from '../fields.ts';
import { MACHINE, machineOf, problemOfRules, refusal, statusOf, TIMEOUT, within } from '../machine-access.ts';
import { HttpProblem } from '../problem.ts';
import { type Api, type HttpConnection, jsonResponse, respond, route } from '../route.ts';
import type { JsonOf, SchemaName } from '../schemas.ts';
import { sliced } from '../sliced.ts';
import { respondRead } from '../state-json.ts';

const ENTRIES_MAX = 1_000;
/** A page ends with the entry that reaches this many characters. */
const PAGE_CHARS = 1_048_576;
/** The number of entries read at a time, since each may have 64 KiB. */
const READ_ENTRIES = 32;

const LIST = /^\[/;
const PATH = { machine: MACHINE };
export const READING = {
  sync: flag('whether to wait until the state includes all that was ordered anywhere before the request'),
  timeout: TIMEOUT,
};
export const CLIENT = optional('the key of a client, in hexadecimal', /^[0-9a-f]{64}$/, '0'.repeat(64));
export const KEY = required('the key, as a JSON list', LIST, '["balance","p0"]');

const machines = route({
  method: 'GET',
  path: '/v1/machines',
  operationId: 'getMachines',
  summary: 'The state machines of this node',
  answers: { 200: jsonResponse('Machines', 'Includes machines that are starting or have stopped') },
  handle: ({ api }) =>
    respond('Machines', { machines: (api.node.status().machines ?? []).map((one) => machineView(api, one)) }),
});

const machine = route({
  method: 'GET',
  path: '/v1/machines/{machine}',
  operationId: 'getMachine',
  summary: 'The status of one state machine',
  parameters: { path: PATH },
  answers: { 200: jsonResponse('Machine', 'Its status') },
  problems: [404],
  handle: ({ api, path }) => respond('Machine', machineView(api, statusOf(api, path.machine))),
});

const query = route({
  method: 'GET',
  path: '/v1/machines/{machine}/queries/{query}',
  operationId: 'queryMachine',
  summary: 'Calls a query of the rules',
  description:
    'A query that throws gets 422, with the code of its `Refusal` or `exception` in `refused`. With `client`, or if `queries` lacks the name, a function of `clientQueries` runs, with at most one argument.',
  parameters: {
    path: { ...PATH, query: text('the name of the query', 256, 'balance') },
    query: { args: optional('its arguments, as a JSON list', LIST, '["p0"]'), client: CLIENT, ...READING },
  },
  answers: { 200: jsonResponse('QueryResult', 'The result of the query') },
  problems: [404, 422, 504],
  handle: (call) => {
    const args = listIn('args', call.query.args ?? '[]');
    const { query: name } = call.path;
    const { client } = call.query;
    return read(call, 'QueryResult', async (found, signal) => {
      requireForm(found, 'keys');
      try {
        if (client !== undefined || (!found.queries.includes(name) && queriesOf(found).names.includes(name)))
          return await askAsClient(found, { name, args, client }, signal);
        return { index: found.index, result: await found.queryAsync(name, ...args) };
      } catch (error) {
        throw problemOfRules(error);
      }
    });
  },
});

const value = route({
  method: 'GET',
  path: '/v1/machines/{machine}/value',
  operationId: 'getValue',
  summary: 'The value of one key',
  parameters: { path: PATH, query: { key: KEY, ...READING } },
  answers: { 200: jsonResponse('StateValue', 'Without `value` if the key has none') },
  problems: [404, 504],
  handle: (call) => {
    const key = keyIn('key', call.query.key);
    return read(call, 'StateValue', (found) => {
      requireForm(found, 'keys');
      return { index: found.index, key, value: found.get(key) };
    });
  },
});

const entries = route({
  method: 'GET',
  path: '/v1/machines/{machine}/entries',
  operationId: 'getEntries',
  summary: 'Keys and their values, in the order of the keys',
  parameters: {
    path: PATH,
    query: {
      prefix: optional('only keys that begin with these parts, as a JSON list', LIST, '["balance"]'),
      after: optional('only keys after this one, as a JSON list', LIST, '["balance","p0"]'),
      before: optional('only keys before this one, as a JSON list', LIST, '["balance","p3"]'),
      reverse: flag(
        'whether to begin with the greatest key; the next page then takes the last key as `before`',
      ),
      limit: whole('at most this many; a page also ends after about 1 MiB', 1, ENTRIES_MAX, 100),
      ...READING,
    },
  },
  answers: { 200: jsonResponse('StateEntries', 'One page') },
  problems: [404, 504],
  handle: (call) => {
    const { prefix = '[]', after, before, reverse, limit } = call.query;
    const range = {
      prefix: keyIn('prefix', prefix),
      after: after === undefined ? after : keyIn('after', after),
      before: before === undefined ? before : keyIn('before', before),
      reverse,
    };
    return read(call, 'StateEntries', (found) => {
      requireForm(found, 'keys');
      return { index: found.index, ...pageOf(found, range, limit) };
    });
  },
});

const object = route({
  method: 'GET',
  path: '/v1/machines/{machine}/object',
  operationId: 'getObject',
  summary: 'The whole state of a machine that is a plain object',
  parameters: { path: PATH, query: READING },
  answers: { 200: jsonResponse('StateObject', 'The state') },
  problems: [404, 422, 504],
  handle: (call) =>
    read(call, 'StateObject', (found) => {
      if (found.failed !== undefined) throw found.failed;
      requireForm(found, 'object');
      return { index: found.index, value: found.state };
    }),
});

const proof = route({
  method: 'GET',
  path: '/v1/machines/{machine}/proof',
  operationId: 'getValueProof',
  summary: 'The proof that a key has its value, or none, which anybody can check offline',
  description: 'Waits until a quorum has signed a state that includes all that is applied here.',
  parameters: { path: PATH, query: { key: KEY, ...READING } },
  answers: { 200: jsonResponse('ProvenValue', 'What `verifyValue` and `quorumcast state verify` take') },
  problems: [404, 504],
  handle: (call) => {
    const key = keyIn('key', call.query.key);
    return reading(call, async (found, signal) => {
      requireForm(found, 'keys');
      const proven = await found.prove(key, { signal });
      return respondRead(call, 'ProvenValue', () => ({ machine: found.name, ...proven }));
    });
  },
});

const outcomeReceipt = route({
  method: 'GET',
  path: '/v1/machines/{machine}/receipts/{index}',
  operationId: 'getOutcomeReceipt',
  summary: 'The receipt for the outcome of an earlier command, of any member',
  parameters: {
    path: { ...PATH, index: whole('the index of the command in the order', 1, Number.MAX_SAFE_INTEGER) },
    query: { position: whole('among the commands that share the index', 0, 255, 0), timeout: TIMEOUT },
  },
  answers: { 200: { description: 'The text that `verifyOutcome` takes', content: { 'text/plain': 'text' } } },
  problems: [404, 410, 504],
  handle: (call) =>
    reading(call, async (found, signal) => {
      const receipt = await found.receipt(call.path.index, { position: call.query.position, signal });
      return sliced(receipt, { headers: { 'Content-Type': 'text/plain; charset=utf-8' } });
    }),
});

const diff = route({
  method: 'GET',
  path: '/v1/machines/{machine}/diff/{member}',
  operationId: 'getDifference',
  summary: 'The keys whose values differ at another member',
  description: 'Both states are compared at one new seal. The response of the other member is not verified.',
  parameters: {
    path: { ...PATH, member: required('the name of the other member', NAME_PATTERN, 'p1') },
    query: { limit: whole('at most this many keys', 1, ENTRIES_MAX, 100), timeout: TIMEOUT },
  },
  answers: { 200: jsonResponse('StateDifference', 'No keys if the states are equal') },
  problems: [404, 504],
  handle: (call) =>
    reading(call, async (found, signal) => {
      const { index, keys, complete } = await found.diff(call.path.member, {
        limit: call.query.limit,
        signal,
      });
      const { page, more } = firstPage(keys, keys.length);
      return respondRead(call, 'StateDifference', () => ({ index, keys: page, complete: complete && !more }));
    }),
});

/** The routes that read state machines. */
export const MACHINE_READS = [machines, machine, query, value, entries, object, proof, outcomeReceipt, diff];

function machineView({ node }: Api, status: MachineStatus): JsonOf<'Machine'> {
  const found = machinesOf(node).get(status.name);
  const clientQueries = found === undefined ? [] : queriesOf(found).names;
  return { ...status, queries: found?.queries ?? [], ...(clientQueries.length > 0 && { clientQueries }) };
}

function queriesOf(found: AnyMachine): QueryService {
  return (found.clients as ClientService).queries;
}

/** Runs a client query without a signature: the operator may read the whole state anyway. @throws HttpProblem, QuorumcastError */
async function askAsClient(
  found: AnyMachine,
  {
    name,
    args,
    client,
  }: { readonly name: string; readonly args: readonly unknown[]; readonly client: string | undefined },
  signal: AbortSignal,
): Promise<JsonOf<'QueryResult'>> {
  const queries = queriesOf(found);
  if (!queries.names.includes(name))
    throw new HttpProblem(404, `the state machine "${found.name}" has no client query "${name}"`, {
      code: 'ERR_NOT_FOUND',
      hint: `its \`clientQueries\` are: ${queries.names.join(', ') || 'none'}`,
    });
  if (args.length > 1)
    throw new HttpProblem(400, 'a client query takes one argument', { hint: 'pass an object or a list' });
  const call = { ...callOf(name, args[0]), ...(client !== undefined && { client }) };
  const { answer, index, exception } = await queries.run(call, { index: found.index, signal });
  if (exception !== undefined) throw problemOfRules(exception);
  const { result, refused, message = refused } = JSON.parse(answer);
  if (refused !== undefined) throw refusal(refused, message);
  return { index, result };
}

interface ReadCall extends HttpConnection {
  readonly path: { readonly machine: string };
  readonly query: { readonly sync?: boolean; readonly timeout: number };
}

/** Runs `work` on the machine of a request, after a `sync` if that was asked for. */
export function reading(
  call: ReadCall,
  work: (machine: AnyMachine, signal: AbortSignal) => Promise<Response>,
): Promise<Response> {
  const found = machineOf(call.api, call.path.machine);
  return within(call, call.query.timeout, async (signal) => {
    if (call.query.sync === true) await found.sync({ signal });
    return work(found, signal);
  });
}

function read<Name extends SchemaName>(
  call: ReadCall,
  name: Name,
  answer: (
    machine: AnyMachine,
    signal: AbortSignal,
  ) => (JsonOf<Name> & object) | Promise<JsonOf<Name> & object>,
): Promise<Response> {
  return reading(call, (found, signal) => respondRead(call, name, () => answer(found, signal)));
}

/** @throws HttpProblem 400 */
function requireForm(found: AnyMachine, form: MachineStatus['form']): void {
  if (found.status().form === form) return;
  const [what, hint] =
    form === 'keys'
      ? ['is a plain object', 'read it whole: at /object, or with `quorumcast state get` without a key']
      : ['has keys', 'name a key, or list them: at /entries, or with `quorumcast state list`'];
  throw new HttpProblem(400, `the state of "${found.name}" ${what}`, { hint });
}

/** @throws HttpProblem 400 */
function listIn(name: string, json: string): unknown[] {
  const what = `"${name}"`;
  const hint = 'write a list in JSON, such as ["balance","p0"], and escape it for the URL';
  // The parameter's pattern requires a leading bracket, so the parsed value is a list.
  return parseJson(Buffer.from(json), { nestingMax: VALUE_DEPTH_MAX, what, hint }) as unknown[];
}

/** @throws HttpProblem 400; RangeError if the list is not a valid key */
export function keyIn(name: string, json: string): Key {
  const key = listIn(name, json) as Key;
  encodeKey(key);
  return key;
}

function pageOf(
  found: AnyMachine,
  range: RangeOptions,
  limit: number,
): { readonly entries: readonly StateEntry[]; readonly more: boolean } {
  function* all(): Generator<StateEntry> {
    for (let last: Key | undefined; ; ) {
      const part = found.list({ ...restOf(range, last), limit: READ_ENTRIES });
      yield* part;
      if (part.length < READ_ENTRIES) return;
      last = part.at(-1)?.key;
    }
  }
  const { page, more } = firstPage(all(), limit);
  return { entries: page, more };
}

/** Takes items until there are `limit`, or they fill a page. */
function firstPage<Item>(items: Iterable<Item>, limit: number): { page: Item[]; more: boolean } {
  const page: Item[] = [];
  let chars = 0;
  for (const item of items) {
    if (page.length === limit || chars >= PAGE_CHARS) return { page, more: true };
    page.push(item);
    chars += JSON.stringify(item).length;
  }
  return { page, more: false };
}
