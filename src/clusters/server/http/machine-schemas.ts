import * as v from 'valibot';
import { MACHINE_STATES } from '../../../node/calls/machines.ts';

/** The maximum number of commands per request, which equals the capacity of one machine message. */
const COMMANDS_MAX = 256;

const count = v.pipe(v.number(), v.integer(), v.minValue(0));
const names = v.array(v.string());
const anyJson = (description: string) => v.pipe(v.unknown(), v.description(description));
const key = v.pipe(v.array(v.union([v.string(), v.number(), v.boolean()])), v.description('a key, in parts'));
const applied = v.pipe(count, v.description('the state includes the order up to this index'));
const receipt = v.pipe(v.string(), v.description('in the format c2sp.org/tlog-proof'));
const state = v.picklist(MACHINE_STATES);

const waitsFor = v.pipe(
  v.array(v.object({ code: v.string(), members: names, text: v.string() })),
  v.description('what it waits for and what is wrong, the most urgent first, with the members concerned'),
);

/** A state machine in the status of its node. */
export const machineStatus = v.object({
  name: v.string(),
  form: v.pipe(v.picklist(['object', 'keys']), v.description('a plain object, or rules with `transact`')),
  state,
  ready: v.pipe(v.boolean(), v.description('whether the machine serves a current state')),
  reasons: v.array(v.string()),
  waitsFor,
  error: v.optional(v.pipe(v.string(), v.description('the code of the error that calls get'))),
  index: applied,
  lag: v.pipe(count, v.description('ordered messages that the machine has not applied')),
  saved: v.pipe(count, v.description('the index from which it continues after a restart')),
  seal: v.optional(v.object({ index: count, root: v.string() })),
  version: v.pipe(count, v.description('the version of the rules in force')),
  revision: v.optional(
    v.pipe(count, v.description("of the machine's own behaviour; absent for a plain object")),
  ),
  rules: v.optional(
    v.pipe(
      v.object({ digest: v.string(), engine: count, index: count, migrated: v.optional(v.boolean()) }),
      v.description(
        'of agreed rules: the digest of their file, their engine, the index after which they apply, and whether their `migrate` has run',
      ),
    ),
  ),
  now: v.optional(v.pipe(v.number(), v.description('the agreed time in milliseconds since 1970'))),
  outcomes: v.optional(v.object({ base: count, size: count, certified: count })),
  clients: v.optional(
    v.object({
      idsUsed: v.pipe(
        v.number(),
        v.description(
          'the used fraction of the quota of this member for command ids; at 1 it stops relaying',
        ),
      ),
    }),
  ),
  pending: v.pipe(count, v.description('pending calls')),
  progress: v.optional(
    v.pipe(v.object({ pieces: count, of: count }), v.description('of a download; `of` is an estimate')),
  ),
  divergence: v.optional(
    v.object({
      members: names,
      index: v.optional(count),
      at: v.optional(v.picklist(['command', 'seal'])),
      keys: v.array(v.string()),
    }),
  ),
  repairs: v.pipe(
    count,
    v.description('how often the machine has recently replaced its state with that of the majority'),
  ),
  members: v.array(v.object({ name: v.string(), runtime: v.string() })),
});

const machine = v.object({
  ...machineStatus.entries,
  queries: v.pipe(names, v.description('of the rules in force; empty until the machine has started')),
  clientQueries: v.optional(v.pipe(names, v.description('absent if the rules in force have none'))),
});

/** The fields that the outcome of a command with events has. */
export const outcomeEvents = {
  events: v.optional(v.array(v.object({ topic: v.string(), value: anyJson('what the rules emitted') }))),
  eventProof: v.optional(v.pipe(v.string(), v.description('ties `events` to the receipt'))),
};

const cursor = v.pipe(v.string(), v.description('pass it as `from` to continue after this'));

/** The fields of a page of events. */
export const eventPage = {
  events: v.array(
    v.object({
      topic: v.string(),
      number: v.pipe(count, v.description('counts the events of the topic from 1')),
      index: count,
      position: count,
      now: v.pipe(count, v.description('the agreed time; 0 if the rules have none')),
      value: anyJson('what the rules emitted'),
      cursor,
    }),
  ),
  cursor,
  more: v.pipe(v.boolean(), v.description('whether the next event exists already')),
};

/** An outcome with all that `quorumcast state verify` needs. */
const provenOutcome = v.object({
  machine: v.string(),
  index: v.pipe(count, v.description('the index of the command in the order')),
  command: anyJson('the command'),
  result: v.optional(anyJson('absent if there is none')),
  refused: v.optional(v.pipe(v.string(), v.description('the code of the refusal'))),
  receipt,
  ...outcomeEvents,
});

/** The response to a dry run of a command, on both the operator's and the public listener. */
export const dryRunAnswer = v.object({
  dryRun: v.literal(true),
  member: v.pipe(v.string(), v.description('the member that computed this result, which is unsigned')),
  index: applied,
  version: machineStatus.entries.version,
  ...v.pick(provenOutcome, ['result', 'events', 'refused']).entries,
  message: v.optional(v.pipe(v.string(), v.description('a description of the refusal'))),
});

/** The additional fields of an error response if the rules have refused a command or a query. */
export const refusalFields = {
  refused: v.optional(v.pipe(v.string(), v.description('with ERR_REFUSED: the code that the rules gave'))),
  outcome: v.optional(
    v.pipe(provenOutcome, v.description('the refused command, if a receipt was asked for')),
  ),
};

/** The JSON values of the routes of state machines. `problem`: the schema of every error. */
export function machineSchemas<Problem extends v.GenericSchema>(problem: Problem) {
  const outcome = v.partial(provenOutcome);
  return {
    Machine: machine,
    EventPage: v.object(eventPage),
    Machines: v.object({ machines: v.array(machine) }),
    Command: anyJson('a command: JSON of up to 64 levels'),
    Outcome: v.pipe(outcome, v.description('only `result`, unless a receipt was asked for')),
    NewCommands: v.strictObject({
      commands: v.pipe(
        v.array(
          v.strictObject({
            command: anyJson('the command'),
            key: v.optional(
              v.pipe(
                v.string(),
                v.minLength(1, 'must not be empty'),
                v.maxLength(256, 'must have at most 256 characters'),
                v.description('an idempotency key'),
              ),
            ),
          }),
        ),
        v.minLength(1, 'must not be empty'),
        v.maxLength(COMMANDS_MAX, `must be at most ${COMMANDS_MAX}`),
      ),
    }),
    Outcomes: v.object({
      outcomes: v.pipe(
        v.array(v.object({ ...outcome.entries, problem: v.optional(problem) })),
        v.description(
          'one for each command; `problem` is the error that a single request would have returned',
        ),
      ),
    }),
    DryRun: dryRunAnswer,
    QueryResult: v.object({ index: applied, result: v.optional(anyJson('absent if there is none')) }),
    StateValue: v.object({ index: applied, key, value: v.optional(anyJson('absent if the key has none')) }),
    StateEntries: v.object({
      index: applied,
      entries: v.array(v.object({ key, value: anyJson('its value') })),
      more: v.pipe(v.boolean(), v.description('whether entries follow: give the last key as `after`')),
    }),
    StateObject: v.object({ index: applied, value: v.optional(anyJson('the whole state')) }),
    ProvenValue: v.object({
      machine: v.string(),
      key,
      value: v.optional(anyJson('absent if the key has none')),
      proof: v.pipe(v.string(), v.description('the Merkle path from the key to the state root, in base64')),
      receipt,
    }),
    Snapshot: v.object({
      index: applied,
      root: v.string(),
      keys: count,
      log: v.pipe(
        v.object({ base: count, size: count, edge: v.string() }),
        v.description('the outcome log before the entry of the seal'),
      ),
      seal: v.optional(v.object({ version: count, now: count })),
      receipt: v.optional(receipt),
    }),
    StateDifference: v.object({
      index: v.pipe(count, v.description('the index of the seal that was compared')),
      keys: v.pipe(
        v.array(v.object({ key: v.string(), ours: v.optional(v.string()), theirs: v.optional(v.string()) })),
        v.description('keys and values as text; a value is absent where the key has none'),
      ),
      complete: v.pipe(v.boolean(), v.description('false if more keys differ')),
    }),
  } as const;
}
