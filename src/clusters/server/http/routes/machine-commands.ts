import * as v from 'valibot';
import { TEMPORARY_KEY_PREFIX } from '../../../../base/temporary-key.ts';
import { PLAIN_DEPTH_MAX } from '../../../machine/executor/model/messages.ts';
import { type AnyMachine, releaseKeyOf } from '../../../member/replicate.ts';
import { parseJson, readJson } from '../body.ts';
import { flag, headerText, text } from '../fields.ts';
import { MACHINE, machineOf, problemOfRules, refusal, TIMEOUT, within } from '../machine-access.ts';
import { HttpProblem } from '../problem.ts';
import { type HttpConnection, jsonResponse, respond, route } from '../route.ts';
import { SCHEMAS } from '../schemas.ts';
import { boundedJson, respondText, STATE_ANSWER_BYTES_MAX } from '../state-json.ts';
import { CLIENT, READING, reading } from './machines.ts';

const BODY_BYTES_MAX = 1_048_576;
/** A list adds three levels of JSON nesting around each command. */
const LIST_LEVELS = 3;

const WAITING = {
  receipt: flag('whether to wait until a quorum has signed the outcome, and return the proof of it'),
  timeout: TIMEOUT,
};

export const submit = route({
  method: 'POST',
  path: '/v1/machines/{machine}/commands',
  operationId: 'submitCommand',
  summary: 'Submits a command to a state machine, and returns its result',
  description:
    'A command that the rules refuse gets 422, with their code in `refused`. After 504 repeat it with its key.',
  parameters: {
    path: { machine: MACHINE },
    query: WAITING,
    header: {
      'Idempotency-Key': headerText(
        'the same key with the same command is applied once; UTF-8',
        256,
        'order-17',
      ),
    },
  },
  takes: { 'application/json': 'Command' },
  answers: { 200: jsonResponse('Outcome', 'The rules have accepted it') },
  problems: [404, 409, 410, 413, 415, 422, 429, 504],
  handle: (call) =>
    readJson(call, BODY_BYTES_MAX, (bytes) => {
      const { api, path, query, header } = call;
      const command = parseJson(bytes, { nestingMax: PLAIN_DEPTH_MAX, hint: 'the body is the command' });
      const machine = machineOf(api, path.machine);
      return within(call, query.timeout, async (signal) => {
        const outcome = await countedOutcome(
          call,
          outcomeOf(machine, { command, key: header['Idempotency-Key'] }, query, signal),
        );
        return respondText(call, appliedJson(outcome, STATE_ANSWER_BYTES_MAX));
      });
    }),
});

export const submitMany = route({
  method: 'POST',
  path: '/v1/machines/{machine}/commands/list',
  operationId: 'submitCommands',
  summary: 'Submits a list of commands',
  description:
    'They are applied in this order, each on its own: one that is refused does not stop the others. Check each outcome for a `problem`.',
  parameters: { path: { machine: MACHINE }, query: WAITING },
  takes: { 'application/json': 'NewCommands' },
  answers: { 200: jsonResponse('Outcomes', 'The outcome of each command') },
  problems: [404, 413, 415, 429],
  handle: (call) =>
    readJson(call, BODY_BYTES_MAX, (bytes) => {
      const commands = commandsIn(bytes);
      const machine = machineOf(call.api, call.path.machine);
      return within(call, call.query.timeout, async (signal) => {
        let room = STATE_ANSWER_BYTES_MAX;
        const outcomes = commands.map(async (submitted) => {
          try {
            const text = appliedJson(
              await countedOutcome(call, outcomeOf(machine, submitted, call.query, signal)),
              room,
            );
            room -= Buffer.byteLength(text);
            return text;
          } catch (error) {
            return JSON.stringify({ problem: problemOfRules(error) });
          }
        });
        return respondText(call, `{"outcomes":[${(await Promise.all(outcomes)).join()}]}`);
      });
    }),
});

export const dryRun = route({
  method: 'POST',
  path: '/v1/machines/{machine}/dry-run',
  operationId: 'tryCommand',
  summary: 'A dry run of a command, which has no effect',
  description: 'It runs as a command of this member, or of `client`. A refusal gets 200 too.',
  parameters: { path: { machine: MACHINE }, query: { client: CLIENT, ...READING } },
  takes: { 'application/json': 'Command' },
  answers: { 200: jsonResponse('DryRun', 'The unsigned result from this member') },
  problems: [404, 413, 415, 422, 429, 504],
  handle: (call) =>
    readJson(call, BODY_BYTES_MAX, (bytes) => {
      const command = parseJson(bytes, { nestingMax: PLAIN_DEPTH_MAX, hint: 'the body is the command' });
      return reading(call, async (machine) =>
        respondText(call, boundedJson(await machine.dryRun(command, { client: call.query.client }))),
      );
    }),
});

export const earlierOutcome = route({
  method: 'GET',
  path: '/v1/machines/{machine}/outcome',
  operationId: 'getOutcome',
  summary: 'The outcome of an earlier command, by its id',
  description:
    'The outcome of a client command includes the signed fields and the receipt. A refusal gets 200 too.',
  parameters: {
    path: { machine: MACHINE },
    query: {
      id: text('an idempotency key of this member, or with `client` the id of its command', 256, 'order-17'),
      client: CLIENT,
      ...READING,
    },
  },
  answers: { 200: jsonResponse('Outcome', 'Its result, or the code of its refusal') },
  problems: [404, 410, 422, 504],
  handle: (call) =>
    reading(call, async (machine, signal) => {
      const { id, client } = call.query;
      const found =
        client === undefined
          ? machine.outcome(id)
          : await machine.clients.outcome(id, { client, topics: ['*'], signal });
      if (found !== undefined) return respondText(call, boundedJson({ machine: machine.name, ...found }));
      throw new HttpProblem(404, 'this member knows no outcome with this id', {
        code: 'ERR_NOT_FOUND',
        hint: 'the command may still be pending, or be old and have changed nothing; an idempotency key is known only at the member that it was given to',
      });
    }),
});

export const releaseKey = route({
  method: 'DELETE',
  path: '/v1/machines/{machine}/outcome',
  operationId: 'releaseKey',
  summary: 'Gives up a temporary idempotency key, whose command will never be repeated',
  description: 'The key then takes no room for good, and counts as unused once it is old.',
  parameters: {
    path: { machine: MACHINE },
    query: {
      id: text(
        `a key of this member that begins with \`${TEMPORARY_KEY_PREFIX}\``,
        256,
        `${TEMPORARY_KEY_PREFIX}17`,
      ),
    },
  },
  answers: { 200: jsonResponse('KeyReleased', 'The request is durable at this member') },
  problems: [404, 429],
  handle: async ({ api, path, query: { id } }) => {
    await releaseKeyOf(machineOf(api, path.machine), id);
    return respond('KeyReleased', { id });
  },
});

interface Submitted {
  readonly command: unknown;
  readonly key?: string | undefined;
}

function commandsIn(bytes: Buffer): readonly Submitted[] {
  const hint = 'send {"commands":[{"command":...,"key":"..."}]}';
  const body = parseJson(bytes, { nestingMax: PLAIN_DEPTH_MAX + LIST_LEVELS, hint });
  const parsed = v.safeParse(SCHEMAS.NewCommands, body, { abortEarly: true });
  if (parsed.success) return parsed.output.commands;
  const [issue] = parsed.issues;
  const detail = `${v.getDotPath(issue) ?? 'the body'}: ${issue.message}`;
  throw new HttpProblem(400, detail.slice(0, 256), { hint });
}

/** Counts the outcome of a command in the metrics, and passes it on. */
async function countedOutcome({ api, incoming }: HttpConnection, pending: Promise<object>): Promise<object> {
  try {
    const outcome = await pending;
    api.metrics.traffic.count(incoming, 'accepted');
    return outcome;
  } catch (error) {
    api.metrics.traffic.count(incoming, problemOfRules(error));
    throw error;
  }
}

/** Resolves to the answer for a command that was accepted. @throws HttpProblem */
async function outcomeOf(
  machine: AnyMachine,
  { command, key }: Submitted,
  wanted: { readonly receipt: boolean },
  signal: AbortSignal,
): Promise<object> {
  const options = key === undefined ? { signal } : { signal, idempotencyKey: key };
  try {
    if (!wanted.receipt) return { result: await machine.submit(command, options) };
    const outcome = { machine: machine.name, ...(await machine.submitWithReceipt(command, options)) };
    if (outcome.refused === undefined) return outcome;
    // `no-time` is retryable only if quorumcast refused the command for lack of an agreed time, but the application's
    // rules can use the same code. Rules do not run while the machine waits for the time, so check for that wait.
    const retryable =
      outcome.refused === 'no-time' && machine.status().waitsFor.some(({ code }) => code === 'time');
    throw refusal(outcome.refused, `the command was refused: ${outcome.refused}`, { outcome, retryable });
  } catch (error) {
    throw problemOfRules(error);
  }
}

/**
 * Returns the JSON of an applied command's outcome. If the result cannot be sent, the error says that the command was
 * applied, so that the client does not assume that it had no effect.
 */
function appliedJson(outcome: object, bytesMax: number): string {
  try {
    return boundedJson(outcome, bytesMax);
  } catch (cause) {
    if (!(cause instanceof HttpProblem)) throw cause;
    throw new HttpProblem(cause.status, `the command was applied, but ${cause.message}`, {
      code: cause.code,
      hint: `${cause.hint}; repeating it with its idempotency key has no further effect`,
      definite: false,
      cause,
    });
  }
}
