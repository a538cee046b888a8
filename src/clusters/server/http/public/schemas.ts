import * as v from 'valibot';
import { utf8Bytes } from '../../../../base/utf8.ts';
import { TOPIC_PATTERN } from '../../../../proof/events.ts';
import {
  QUERY_ARGS_BYTES_MAX,
  QUERY_NAME_PATTERN,
  TOPICS_MAX,
  WATCHES_MAX,
} from '../../../../proof/query.ts';
import { TOKEN_LENGTH_MAX } from '../../../../proof/sign-in.ts';
import { FROM_PATTERN } from '../../../../proof/trie/topic.ts';
import { dryRunAnswer, eventPage, outcomeEvents } from '../machine-schemas.ts';

/** The maximum number of commands per request, which equals the capacity of one machine message. */
const COMMANDS_MAX = 256;

const described = <Schema extends v.GenericSchema>(schema: Schema, text: string) =>
  v.pipe(schema, v.description(text));
const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const hex = (digits: number, text: string) =>
  v.pipe(
    v.string(),
    v.regex(new RegExp(`^[0-9a-f]{${digits}}$`), `must have ${digits} hexadecimal digits, in lower case`),
    v.description(text),
  );

const log = described(v.string(), 'the origin of the outcome log, which names the cluster and the machine');
const version = described(count, 'the version of the rules');
const receipt = described(v.string(), 'in the format c2sp.org/tlog-proof');

const unsigned = {
  log,
  client: hex(64, 'the Ed25519 key of the client'),
  id: hex(32, 'random, and used once'),
  expires: described(count, 'the last agreed time at which it may take effect, in milliseconds since 1970'),
  version,
  command: described(v.unknown(), 'JSON of up to 64 levels'),
};

const signed = v.strictObject({
  ...unsigned,
  signature: hex(128, 'over the bytes that docs/clusters/reference/http.md#signing-a-command describes'),
});

const outcome = v.object({
  machine: v.string(),
  index: described(count, 'the index in the order of this copy of the command'),
  ...unsigned,
  result: v.optional(described(v.unknown(), 'absent if there is none')),
  refused: v.optional(described(v.string(), 'the code of the refusal')),
  message: v.optional(
    described(v.string(), 'a description of the refusal, which the receipt does not prove'),
  ),
  receipt,
  ...outcomeEvents,
});

const seal = {
  machine: v.string(),
  log,
  index: described(count, 'the state includes the order up to this index'),
  now: described(count, 'the agreed time, in milliseconds since 1970'),
  version,
  receipt,
};

const query = {
  name: v.pipe(v.string(), v.regex(QUERY_NAME_PATTERN, 'is not a valid name of a query')),
  args: v.pipe(
    v.string(),
    v.maxLength(QUERY_ARGS_BYTES_MAX, `must have at most ${QUERY_ARGS_BYTES_MAX} characters`),
    v.check(
      (args) => utf8Bytes(args) <= QUERY_ARGS_BYTES_MAX,
      `must have at most ${QUERY_ARGS_BYTES_MAX} bytes`,
    ),
    // Half a surrogate pair has the same signed bytes as U+FFFD.
    v.check((args) => !/\p{Surrogate}/u.test(args), 'must not contain half a surrogate pair'),
    v.description('the arguments as JSON text; empty if there are none'),
  ),
  client: v.optional(unsigned.client),
  expires: v.optional(described(count, "with `client`: at most five minutes ahead of the member's clock")),
  signature: v.optional(hex(128, 'with `client`: see docs/clusters/reference/http.md#queries-and-watches')),
};

/** The JSON values of the public listener. `problem`: the schema of every error. */
export function publicSchemas<Problem extends v.GenericSchema>(problem: Problem) {
  return {
    Offer: v.object({
      cluster: v.string(),
      member: v.string(),
      epoch: count,
      machines: described(v.array(v.string()), 'those that take the commands of clients'),
      values: described(
        v.union([v.boolean(), v.array(v.string())]),
        'which keys can be read, by their first part, unless `access` differs',
      ),
      topics: described(
        v.array(v.string()),
        'the topics whose events can be followed, unless `access` differs',
      ),
      record: described(
        v.union([v.literal(false), v.picklist(['entries', 'payloads'])]),
        'how much of the order can be read',
      ),
      limits: v.object({ rate: count, keyRate: count, commandBytes: count }),
      access: described(
        v.record(
          v.string(),
          v.object({ values: v.array(v.string()), topics: v.array(v.string()), commandBytes: count }),
        ),
        'by machine: what applies to it, from the settings of this member and the declaration of the rules',
      ),
    }),
    Serving: v.object({ ready: v.boolean() }),
    SignedCommand: signed,
    SignedCommands: v.strictObject({
      commands: v.pipe(
        v.array(signed),
        v.minLength(1, 'must not be empty'),
        v.maxLength(COMMANDS_MAX, `must be at most ${COMMANDS_MAX}`),
      ),
    }),
    SignedOutcome: outcome,
    SignedOutcomes: v.object({
      outcomes: described(
        v.array(v.union([outcome, v.object({ problem })])),
        'one for each command, as a single request would have returned it',
      ),
    }),
    DryCommand: v.strictObject({ client: unsigned.client, command: unsigned.command }),
    DryRun: dryRunAnswer,
    OutcomeRequest: v.pick(signed, ['client', 'id', 'signature']),
    FoundOutcome: v.object({ outcome: described(v.nullable(outcome), 'null if this member finds none') }),
    QueryRequest: v.strictObject({
      ...query,
      nonce: hex(32, 'random, and the same at all members that are asked'),
      index: described(count, 'the lowest index that the client accepts'),
      exact: v.optional(described(v.boolean(), 'answer for exactly that index')),
    }),
    QueryStatement: v.union([
      v.object({
        epoch: count,
        beginning: described(count, 'the index after which the machine started'),
        index: seal.index,
        version,
        answer: described(v.string(), 'JSON text: an object with `result`, or with `refused` and `message`'),
        member: v.string(),
        signature: hex(128, 'by the record key of the member'),
      }),
      v.object({ time: described(count, "the member's clock, by which `expires` is not acceptable") }),
    ]),
    Subscriptions: v.strictObject({
      watches: v.pipe(
        v.array(
          v.strictObject({
            ...query,
            index: described(count, 'the index of the last accepted answer'),
            digest: hex(64, 'the SHA-256 of that answer'),
          }),
        ),
        v.maxLength(WATCHES_MAX, `must be at most ${WATCHES_MAX}`),
      ),
      topics: v.pipe(
        v.array(
          v.strictObject({
            topic: v.pipe(v.string(), v.regex(TOPIC_PATTERN, 'is not a valid topic')),
            from: v.pipe(v.string(), v.regex(FROM_PATTERN, 'is not a valid cursor')),
          }),
        ),
        v.maxLength(TOPICS_MAX, `must be at most ${TOPICS_MAX}`),
      ),
    }),
    Changes: v.object({
      index: described(count, 'an index at which the listed watches differ; 0 if there is none'),
      watches: v.array(count),
      topics: v.array(count),
    }),
    Provider: v.object({
      member: v.string(),
      issuer: v.string(),
      audience: described(v.string(), 'the client id'),
      scopes: described(v.array(v.string()), 'those to request besides `openid`'),
      clientSecret: v.optional(described(v.string(), 'for a provider that demands one even of pages')),
      maxAuthAgeSeconds: v.optional(described(count, 'to request as `max_age`')),
    }),
    SignInRequest: v.strictObject({
      token: v.pipe(
        v.string(),
        v.maxLength(TOKEN_LENGTH_MAX, `must have at most ${TOKEN_LENGTH_MAX} characters`),
        v.description('the ID token'),
      ),
      client: unsigned.client,
      salt: hex(32, 'the random part of the nonce'),
      signature: hex(128, 'of the token: see docs/clusters/formats/users.md#signing-in'),
    }),
    Vouched: v.object({ user: hex(32, "the user's id without the member's name") }),
    Seal: v.object(seal),
    SealedEvents: v.object({
      ...v.partial(v.object(seal)).entries,
      topic: v.string(),
      ...eventPage,
      proof: v.optional(described(v.unknown(), 'absent, like the seal, if there is nothing new')),
    }),
    SealedValue: v.object({
      ...seal,
      key: v.array(v.union([v.string(), v.number(), v.boolean()])),
      value: v.optional(described(v.unknown(), 'absent if the key has none')),
      proof: described(
        v.string(),
        'the Merkle path from the key to the state root, in base64; empty for an unproven absence',
      ),
    }),
  } as const;
}
