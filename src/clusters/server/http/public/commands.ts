// The routes that relay client commands, dry-run them, and look up their outcomes.
import * as v from 'valibot';
import { CLOCK, monotonicMs } from '../../../../host/platform/clock.ts';
import { noRecord } from '../../../../node/calls/record.ts';
import {
  COMMAND_GRACE_MS,
  hexField,
  outcomeRequestBytes,
  type SignedCommand,
} from '../../../../proof/signed-command.ts';
import { VALUE_DEPTH_MAX } from '../../../../proof/trie/value.ts';
import type { ClientService } from '../../../machine/api/client-service.ts';
import { shownKeys } from '../../../machine/executor/rules/public-access.ts';
import type { ClusterNode } from '../../../member/epochs/internals.ts';
import type { AnyMachine } from '../../../member/replicate.ts';
import { parseJson } from '../body.ts';
import { MACHINE, TIMEOUT, within } from '../machine-access.ts';
import { HttpProblem, problemOf } from '../problem.ts';
import { type HttpConnection, jsonResponse, type Route, route } from '../route.ts';
import { PUBLIC_SCHEMAS } from '../schemas.ts';
import { respondText, STATE_ANSWER_BYTES_MAX } from '../state-json.ts';
import { BODY_BYTES_MAX, type HeldRequest } from './held-request.ts';
import { forbidden, offeredMachine, type PublicParts, publicProblem, withAccess } from './offer.ts';
import { atOnce } from './settings.ts';

const PRICE_MAX = 32;
/** How long `idPrice` caches its result, because computing a machine's status costs more than relaying a command. */
const KEPT_MS = 1_000;

const prices = new WeakMap<object, { readonly price: number; readonly atMs: number }>();

/**
 * Returns the multiplier of a command's cost in rate-limit tokens. It rises once this member has used half of its quota
 * of command ids, which the machine remembers to detect duplicates; otherwise twenty addresses within their rate limit
 * could exhaust the quota and lock all others out.
 */
export function idPrice(machine: Pick<AnyMachine, 'status'>): number {
  const known = prices.get(machine);
  if (known !== undefined && monotonicMs() - known.atMs < KEPT_MS) return known.price;
  const used = Math.min(1, machine.status().clients?.idsUsed ?? 0);
  const price = 1 + Math.max(0, 2 * used - 1) * (PRICE_MAX - 1);
  prices.set(machine, { price, atMs: monotonicMs() });
  return price;
}

/** The bytes of a request body in addition to its command. */
const FIELDS_BYTES = 1_024;
/** Parsed JSON takes about this much memory for each byte, and for each value. `[{},{}]` grows twentyfold. */
const PARSED_BYTES_PER_BYTE = 2;
const PARSED_BYTES_PER_VALUE = 64;
/** A list adds three levels of JSON nesting around each command. */
const LIST_LEVELS = 3;
/** A command costs one rate-limit token for each period of this length during which members must remember its id. */
const REMEMBERED_MS_PER_TOKEN = 180_000;
/** A command costs one more token per this many bytes of its text, and per this many bytes of its result, which members store too. */
const COMMAND_BYTES_PER_TOKEN = 1_024;
const RESULT_BYTES_PER_TOKEN = 256;
const REMEMBERED_TOKENS_MAX = 4;
/**
 * A dry run costs one more rate-limit token per this many units of work by the rules, about the work of ten account
 * transfers.
 */
const WORK_PER_TOKEN = 8_192;
/** The cost in rate-limit tokens of an outcome lookup, which verifies a signature and may read a history file. */
const OUTCOME_TOKENS = 4;
const TIMEOUT_MS_MIN = 10_000;

const PARAMETERS = { path: { machine: MACHINE }, query: { timeout: TIMEOUT } };

export function commandRoutes(parts: PublicParts): Route[] {
  const listMax = atOnce(parts.settings);
  const one = route({
    method: 'POST',
    path: '/v1/machines/{machine}/commands',
    operationId: 'relayCommand',
    summary: 'Relays a command that a client has signed, and returns its outcome',
    description:
      'A response with a receipt is final, even a refusal. An error response proves nothing: retry the same command, here or at another member.',
    parameters: PARAMETERS,
    // Browsers send text/plain without a CORS preflight.
    takes: { 'application/json': 'SignedCommand', 'text/plain': 'SignedCommand' },
    answers: { 200: jsonResponse('SignedOutcome', 'Its result, or the code of its refusal') },
    problems: [404, 409, 410, 413, 504],
    handle: (call) => {
      const machine = offeredMachine(call.api, call.path.machine);
      const { commandBytes } = parts.exposure.of(machine);
      return withBody(
        parts.gate.held(call.incoming),
        { commandBytes },
        PUBLIC_SCHEMAS.SignedCommand,
        (signed) => {
          parts.gate.spend(call.incoming, costOf(signed, commandBytes) - 1);
          return untilOutcome(parts, call, call.query.timeout, async (signal) =>
            respondText(call, await relay(parts, call, machine, signed, signal)),
          );
        },
      );
    },
  });
  const many = route({
    method: 'POST',
    path: '/v1/machines/{machine}/commands/list',
    operationId: 'relayCommands',
    summary: 'Relays a list of signed commands',
    description:
      'This member relays them in this order, each on its own. Check each outcome for a `problem`.',
    parameters: PARAMETERS,
    takes: { 'application/json': 'SignedCommands', 'text/plain': 'SignedCommands' },
    answers: { 200: jsonResponse('SignedOutcomes', 'The outcome of each command') },
    problems: [404, 413],
    handle: (call) =>
      withBody(
        parts.gate.held(call.incoming),
        BODY_BYTES_MAX,
        PUBLIC_SCHEMAS.SignedCommands,
        ({ commands }) => {
          if (commands.length > listMax)
            throw new HttpProblem(413, `this member takes at most ${listMax} commands in a list`, {
              code: 'ERR_PAYLOAD_TOO_LARGE',
              hint: 'send shorter lists',
            });
          const machine = offeredMachine(call.api, call.path.machine);
          const { commandBytes } = parts.exposure.of(machine);
          parts.gate.spend(
            call.incoming,
            commands.reduce((sum, signed) => sum + costOf(signed, commandBytes), -1),
          );
          return untilOutcome(parts, call, call.query.timeout, async (signal) => {
            let room = STATE_ANSWER_BYTES_MAX;
            const outcomes = commands.map(async (signed) => {
              try {
                const text = await relay(parts, call, machine, signed, signal);
                room -= text.length;
                if (room < 0) throw noRoom();
                parts.gate.held(call.incoming).hold(text.length);
                return text;
              } catch (error) {
                return JSON.stringify({ problem: publicProblem(error) });
              }
            });
            return respondText(call, `{"outcomes":[${(await Promise.all(outcomes)).join()}]}`);
          });
        },
      ),
  });
  return [one, many, dryRunRoute(parts), outcomeRoute(parts)];
}

function dryRunRoute(parts: PublicParts): Route {
  const { gate, exposure } = parts;
  return route({
    method: 'POST',
    path: '/v1/machines/{machine}/dry-run',
    operationId: 'tryCommand',
    summary: 'A dry run of a client command, which has no effect and needs no signature',
    description: 'Answers 403 if the rules read a key that is not public. The response carries no proof.',
    parameters: PARAMETERS,
    takes: { 'application/json': 'DryCommand', 'text/plain': 'DryCommand' },
    answers: { 200: jsonResponse('DryRun', 'The unsigned result from this member') },
    problems: [404, 413],
    handle: (call) => {
      const { api, path, incoming } = call;
      const machine = offeredMachine(api, path.machine);
      const { commandBytes, values } = exposure.of(machine);
      return withBody(
        gate.held(incoming),
        { commandBytes },
        PUBLIC_SCHEMAS.DryCommand,
        ({ client, command }) => {
          const clients = machine.clients as ClientService;
          if (values.length === 0)
            throw forbidden('any key, and so makes no dry runs', '--public-values', 'values');
          // The cost is known only afterwards, so an address gets one dry run at a time, and none while its bucket is in debt.
          return gate.inTurn(incoming, async () => {
            gate.spend(incoming, costOf({ command, expires: 0 }, commandBytes));
            const onWork = (work: number): void => gate.charge(incoming, Math.floor(work / WORK_PER_TOKEN));
            return respondText(
              call,
              JSON.stringify(
                await withAccess(parts, machine, (access) =>
                  clients.dryRun(command, { client, topics: access.topics, ...shownKeys(access) }, onWork),
                ),
              ),
            );
          });
        },
      );
    },
  });
}

function outcomeRoute(parts: PublicParts): Route {
  const { gate } = parts;
  return route({
    method: 'POST',
    path: '/v1/machines/{machine}/outcome',
    operationId: 'findOutcome',
    summary: 'The outcome of a recent command, for the client that has signed it',
    description: 'A response without an outcome proves nothing.',
    parameters: PARAMETERS,
    takes: { 'application/json': 'OutcomeRequest', 'text/plain': 'OutcomeRequest' },
    answers: { 200: jsonResponse('FoundOutcome', 'The outcome with its receipt, if there is one') },
    problems: [404, 410, 413, 504],
    handle: (call) =>
      withBody(gate.held(call.incoming), FIELDS_BYTES, PUBLIC_SCHEMAS.OutcomeRequest, (request) => {
        const offered = offeredMachine(call.api, call.path.machine);
        const { name: machine, clients } = offered;
        gate.spend(call.incoming, OUTCOME_TOKENS);
        return within(call, call.query.timeout, async (signal) => {
          await requireAsker(call.api.node as ClusterNode, machine, request);
          const found = await withAccess(parts, offered, ({ topics }) =>
            clients.outcome(request.id, { client: request.client, topics, signal }),
          );
          return respondText(call, JSON.stringify({ outcome: found ? { machine, ...found } : null }));
        });
      }),
  });
}

/**
 * Verifies that a request for a command's outcome is signed by the client that it names.
 * @throws HttpProblem 400 if it is not
 */
async function requireAsker(
  { ports, current }: ClusterNode,
  machine: string,
  { client, id, signature }: Pick<SignedCommand, 'client' | 'id' | 'signature'>,
): Promise<void> {
  const { sha256, crypto, verifyInPool = crypto.verify } = ports.platform;
  const { record } = current.definition;
  if (record === undefined) throw noRecord();
  const bytes = outcomeRequestBytes(sha256, record.origin, machine, id);
  if (await verifyInPool(hexField('client', client, 32), bytes, hexField('signature', signature, 64))) return;
  throw new HttpProblem(400, 'the signature does not match this client and this id', {
    hint: 'sign the bytes that docs/clusters/reference/http.md gives under "Signing a command"',
  });
}

/**
 * Parses the body as JSON regardless of its Content-Type, and passes it to `use`. `limit` is the maximum size in bytes,
 * either of the whole body or of the single command in the body.
 */
export async function withBody<Body>(
  request: HeldRequest,
  limit: number | { readonly commandBytes: number },
  schema: v.GenericSchema<unknown, Body> & { readonly entries: object },
  use: (body: Body) => Promise<Response>,
): Promise<Response> {
  const hint = `the body has "${Object.keys(schema.entries).join('", "')}": see GET /openapi.json`;
  const bytesMax = typeof limit === 'number' ? limit : limit.commandBytes + FIELDS_BYTES;
  const refusal = (): HttpProblem =>
    typeof limit === 'number' ? tooLong('the body', limit) : tooLong('a command', limit.commandBytes);
  const bytes = await request.body().catch((error: unknown) => {
    throw error instanceof HttpProblem && error.status === 413 ? refusal() : error;
  });
  if (bytes.length > bytesMax) throw refusal();
  request.hold(parsedBytes(bytes));
  const body = parseJson(bytes, { nestingMax: VALUE_DEPTH_MAX + LIST_LEVELS, hint });
  const parsed = v.safeParse(schema, body, { abortEarly: true });
  if (parsed.success) return use(parsed.output);
  const [issue] = parsed.issues;
  throw new HttpProblem(400, `${v.getDotPath(issue) ?? 'the body'}: ${issue.message}`.slice(0, 256), {
    hint,
  });
}

/** Estimates the memory of a JSON text once it is parsed. Each value but the first follows a comma, a colon or a bracket. */
function parsedBytes(json: Buffer): number {
  let values = 1;
  for (let at = 0; at < json.length; at += 1) {
    const byte = json[at];
    if (byte === 0x2c || byte === 0x3a || byte === 0x5b) values += 1;
  }
  return PARSED_BYTES_PER_BYTE * json.length + PARSED_BYTES_PER_VALUE * values;
}

/**
 * Runs `work`, which waits for a command's outcome. The client is charged for the size of the result, so the wait
 * continues after a disconnect and lasts at least `TIMEOUT_MS_MIN`; otherwise a client could avoid the charge.
 */
function untilOutcome(
  { gate }: PublicParts,
  { api, incoming }: HttpConnection,
  timeoutMs: number,
  work: (signal: AbortSignal) => Promise<Response>,
): Promise<Response> {
  return within({ api, gone: gate.held(incoming).evicted }, Math.max(timeoutMs, TIMEOUT_MS_MIN), work);
}

/** The rate-limit tokens that a command costs its client's address. @throws HttpProblem 413 */
function costOf({ command, expires }: Pick<SignedCommand, 'command' | 'expires'>, bytesMax: number): number {
  const bytes = Buffer.byteLength(JSON.stringify(command) ?? '');
  if (bytes > bytesMax) throw tooLong('a command', bytesMax);
  const remembered = (expires + COMMAND_GRACE_MS - CLOCK.wallMs()) / REMEMBERED_MS_PER_TOKEN;
  return (
    Math.min(REMEMBERED_TOKENS_MAX, Math.max(1, remembered)) + Math.floor(bytes / COMMAND_BYTES_PER_TOKEN)
  );
}

/** Relays a signed command to the machine, charges for it, and resolves to the JSON of its outcome. */
async function relay(
  parts: PublicParts,
  { api, incoming }: HttpConnection,
  machine: AnyMachine,
  signed: SignedCommand,
  signal: AbortSignal,
): Promise<string> {
  const { gate, counts } = parts;
  const price = idPrice(machine);
  if (price > 1) gate.charge(incoming, costOf(signed, Number.POSITIVE_INFINITY) * (price - 1));
  const onVerified = (): void => gate.spendForKey(signed);
  try {
    const outcome = await withAccess(parts, machine, ({ topics }) =>
      (machine.clients as ClientService).relay(
        signed,
        { signal, reuseReceipt: true, onVerified, topics },
        gate.callerOf(incoming, signed),
      ),
    );
    const resultTokens = Math.floor((JSON.stringify(outcome.result)?.length ?? 0) / RESULT_BYTES_PER_TOKEN);
    gate.charge(incoming, resultTokens * price);
    const verdict = outcome.refused === undefined ? 'accepted' : 'refused';
    counts.commands[verdict] += 1;
    api.metrics.traffic.count(incoming, verdict);
    return JSON.stringify({ machine: machine.name, ...outcome });
  } catch (error) {
    counts.commands.failed += 1;
    api.metrics.traffic.count(incoming, problemOf(error));
    throw error;
  }
}

function tooLong(what: string, bytesMax: number): HttpProblem {
  return new HttpProblem(413, `${what} is longer than ${bytesMax} bytes`, {
    code: 'ERR_PAYLOAD_TOO_LARGE',
    hint: 'GET / has the limits of this member',
  });
}

function noRoom(): HttpProblem {
  return new HttpProblem(422, 'the command has an outcome, but it does not fit into the response', {
    code: 'ERR_PAYLOAD_TOO_LARGE',
    hint: 'retry the command in its own request',
    definite: false,
    retryable: true,
  });
}
