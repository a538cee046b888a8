// The routes behind `--as` and `--seed`. Anybody can compute the key of a name, so only the members of `dev` serve them. They
// are not part of the HTTP API: `dev` and the commands that call them are the same program.
import { readFile } from 'node:fs/promises';
import * as v from 'valibot';
import { toHex } from '../../../../base/bytes.ts';
import { nativeSha256 } from '../../../../host/platform/sha256.ts';
import { type ClientKey, keyNamed, randomBytes } from '../../../../keys/key.ts';
import { signWith } from '../../../../keys/sign.ts';
import { commandBytes } from '../../../../proof/signed-command.ts';
import { commandTooLong, lengthOf, unlessAborted } from '../../../client/errors.ts';
import { argument, copyOf, DEFAULT_MS } from '../../../client/options.ts';
import type { ClientService } from '../../../machine/api/client-service.ts';
import { PLAIN_DEPTH_MAX } from '../../../machine/executor/model/messages.ts';
import type { SignedOutcome } from '../../../machine/types.ts';
import { signInNamed } from '../../../machine/users/named-user.ts';
import { ME_QUERY, type User } from '../../../machine/users/terms.ts';
import type { AnyMachine } from '../../../member/replicate.ts';
import { parseJson, readJson } from '../body.ts';
import { MACHINE, problemOfRules, refusal, TIMEOUT } from '../machine-access.ts';
import { HttpProblem } from '../problem.ts';
import { type Route, route } from '../route.ts';
import { respondText } from '../state-json.ts';
import { reading } from './machines.ts';

const BODY_BYTES_MAX = 1_048_576;
const ANSWERS = { 200: { description: 'JSON', content: { 'application/json': 'object' } } } as const;

const Submission = v.strictObject({ user: v.string(), command: v.unknown() });
const SignIn = v.strictObject({ name: v.string(), roles: v.array(v.string()) });
/** A session that ends sooner is renewed. */
const LEFT_MS_MIN = 600_000;

interface Caller {
  readonly member: string;
  readonly signal: AbortSignal;
}

/** `nodesFile` has the HTTP addresses of all members. */
export function namedUserRoutes(nodesFile: string): Route[] {
  const members = route({
    method: 'GET',
    path: '/dev/members',
    operationId: 'getDevMembers',
    summary: 'The members of this development cluster',
    answers: ANSWERS,
    handle: async (call) => respondText(call, await readFile(nodesFile, 'utf8')),
  });
  const submit = userRoute(
    'commands',
    'Submits a command of a named user',
    Submission,
    async (machine, { user, command }, { signal }) => ({
      machine: machine.name,
      ...(await submitAs(machine, keyNamed(user), command, signal)),
    }),
  );
  return [members, submit, userRoute('sessions', 'Signs in a named user at this member', SignIn, signIn)];
}

function userRoute<Body>(
  name: string,
  summary: string,
  schema: v.GenericSchema<unknown, Body>,
  answer: (machine: AnyMachine, body: Body, caller: Caller) => Promise<object>,
): Route {
  return route({
    method: 'POST',
    path: `/dev/machines/{machine}/${name}`,
    operationId: `dev-${name}`,
    summary,
    parameters: { path: { machine: MACHINE }, query: { timeout: TIMEOUT } },
    takes: { 'application/json': 'text' },
    answers: ANSWERS,
    handle: (call) =>
      readJson(call, BODY_BYTES_MAX, (bytes) => {
        const body = v.safeParse(
          schema,
          parseJson(bytes, { nestingMax: PLAIN_DEPTH_MAX, hint: 'send JSON' }),
        );
        if (!body.success) throw new HttpProblem(400, body.issues[0].message.slice(0, 256));
        return reading(call, async (machine, signal) =>
          respondText(
            call,
            JSON.stringify(await answer(machine, body.output, { member: call.api.node.name, signal })),
          ),
        );
      }),
  });
}

/** Gives the key of NAME@MEMBER a session with these roles, unless it has one. */
async function signIn(
  machine: AnyMachine,
  { name, roles }: v.InferOutput<typeof SignIn>,
  { member, signal }: Caller,
): Promise<User> {
  const key = keyNamed(`${name}@${member}`);
  const { queries } = machine.clients as ClientService;
  const { answer } = await queries.run(
    { name: ME_QUERY, args: '', client: key.publicKey },
    { index: machine.index, signal },
  );
  const known: User | undefined = JSON.parse(answer).result ?? undefined;
  if (known?.roles.join() === roles.join() && known.endsAt > Date.now() + LEFT_MS_MIN) return known;
  const vouching = {
    name: machine.name,
    queries: machine.queries,
    submit: (command: unknown) => machine.submit(command, { signal }),
  };
  return signInNamed(
    vouching,
    { name, member, key: key.publicKey, issuedAt: Date.now(), roles },
    async (command) => {
      const outcome = await submitAs(machine, key, command, signal);
      if (outcome.refused !== undefined) throw refusal(outcome.refused, outcome.message ?? outcome.refused);
      return outcome;
    },
  ).catch((error: unknown) => {
    throw problemOfRules(error);
  });
}

/** Signs and relays a command, within the limit that the rules declare for real clients. */
async function submitAs(
  machine: AnyMachine,
  key: ClientKey,
  given: unknown,
  signal: AbortSignal,
): Promise<SignedOutcome> {
  const clients = machine.clients as ClientService;
  if (!clients.accepted)
    throw new HttpProblem(400, `the rules of "${machine.name}" do not accept the commands of users`, {
      hint: 'give them `clients: true`',
    });
  const command = argument('command', () => copyOf(given));
  const limit = clients.declared?.commandBytes ?? Number.POSITIVE_INFINITY;
  if (lengthOf(command) > limit) throw commandTooLong(lengthOf(command), limit);
  const { log, now } = await clients.seal({ time: Date.now() - DEFAULT_MS.maxAgeMs, signal });
  const unsigned = {
    log,
    client: key.publicKey,
    id: toHex(randomBytes(16)),
    expires: now + DEFAULT_MS.maxAgeMs + DEFAULT_MS.lifetimeMs,
    version: machine.status().version,
    command,
  };
  const signature = await unlessAborted(signal, () => signWith(key, commandBytes(nativeSha256, unsigned)));
  return clients.relay({ ...unsigned, signature }, { signal, topics: clients.declared?.topics ?? ['*'] });
}
