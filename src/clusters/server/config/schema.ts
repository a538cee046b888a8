import * as v from 'valibot';
import { parseBytes, parseDurationMs } from '../../../base/text.ts';
import { KEEPING_RANGE } from '../../../node/engine/backlog/renewing-quota.ts';
import { SHOWN_TOPIC_PATTERN } from '../../../proof/events.ts';
import { LOG_FORMATS, LOG_LEVELS } from '../../host/logging/logger.ts';
import { nameField } from '../../host/membership/identity/identity.ts';
import { RETENTION_RANGE } from '../../host/options/store-notices.ts';
import { addressProblem } from '../../host/platform/address.ts';
import { COMMAND_BYTES_MAX, RATE_MAX } from '../http/public/settings.ts';
import { signInSchema } from '../sign-in/schema.ts';

const pathField = v.pipe(v.string(), v.minLength(1, 'must not be empty'));

/** The word "all", which stands for an unlimited retention. */
const everything = v.pipe(
  v.literal('all'),
  v.transform(() => RETENTION_RANGE.bytes[1]),
);

/** The schema of an address to listen on: HOST:PORT, an http URL, or a port alone, which is combined with `host`. */
function listenField(host: string) {
  return v.pipe(
    v.union([v.string(), v.number()]),
    v.transform((given) => listenText(String(given), host)),
    v.check(
      (text) => addressProblem(text) === undefined,
      ({ input }) =>
        `${addressProblem(input)}; write HOST:PORT, for example ${host}:7480, or a port; port 0 takes a free one`,
    ),
  );
}

function listenText(given: string, host: string): string {
  const text = given.trim();
  if (/^:?\d+$/.test(text)) return `${host}:${text.replace(':', '')}`;
  const named = /^http:\/\/([^/]+)\/?$/i.exec(text)?.[1];
  if (named === undefined) return text;
  return /:\d+$/.test(named) ? named : `${named}:80`;
}

const hostField = v.pipe(
  v.string(),
  v.regex(/^[a-z0-9._-]+$|^\[[0-9a-f:.]+\]$/i, 'must be a host name or address without port'),
);

/** The schema of `quorumcast.json`. All keys are optional, since flags and variables can set the same. */
export const configSchema = v.object({
  $schema: v.optional(v.string()),
  cluster: v.optional(v.pipe(pathField, v.description('The cluster definition. Default cluster.json.'))),
  identity: v.optional(v.pipe(pathField, v.description('The key file of this member. Required.'))),
  coin: v.optional(
    v.pipe(
      pathField,
      v.description('The file with the share of the common coin of this member, where one was dealt.'),
    ),
  ),
  dataDir: v.optional(
    v.pipe(
      v.union([v.literal(false), pathField]),
      v.description('Folder of the log; false keeps it in memory only. Default .quorumcast.'),
    ),
  ),
  supervised: v.optional(
    v.pipe(
      v.boolean(),
      v.description(
        'Whether a supervisor restarts this member. It then follows `quorumcast service`, keeps later keys and definitions in its data directory, and stays up where a restart would not help. Default false.',
      ),
    ),
  ),
  history: v.optional(
    v.pipe(
      v.union([v.boolean(), v.literal('available')]),
      v.description(
        'Whether a member that joins a running cluster downloads the epochs before its first one; "available" skips lost ones. Default false.',
      ),
    ),
  ),
  expiredHistory: v.optional(
    v.pipe(
      v.picklist(['keep', 'drop']),
      v.description(
        'Whether retention.ageSeconds deletes the history of state machines ("drop"). Default "keep" in a data directory of a release that limited it by size alone, else "drop".',
      ),
    ),
  ),
  pastEpochs: v.optional(
    v.pipe(
      v.picklist(['keep', 'drop']),
      v.description(
        'Whether the logs of past epochs fall under retention ("drop"). Default "keep" in a data directory of an earlier release or with a downloaded history, else "drop".',
      ),
    ),
  ),
  historyFor: v.optional(
    v.pipe(
      v.union([v.picklist(['all', 'none']), v.array(nameField)]),
      v.description(
        'Which new members may download the earlier epochs that this one keeps: "all", "none" or a list of names. Default "all".',
      ),
    ),
  ),
  fromBackup: v.optional(
    v.pipe(
      pathField,
      v.description(
        'A folder of `quorumcast backup`, from which this member takes the states and the record that it lacks.',
      ),
    ),
  ),
  archive: v.optional(
    v.pipe(
      pathField,
      v.description(
        'A folder of `quorumcast record export`, from which this member fills gaps in its record.',
      ),
    ),
  ),
  machines: v.optional(
    v.pipe(
      v.array(pathField),
      v.description('Modules whose default exports are the rules of state machines to run. Default none.'),
    ),
  ),
  listen: v.optional(
    v.pipe(
      listenField('[::]'),
      v.description('Where peers connect. Default: the first address of this member in the definition.'),
    ),
  ),
  http: v.optional(
    v.object({
      listen: v.optional(
        v.pipe(
          v.union([v.literal(false), listenField('127.0.0.1')]),
          v.description('Where the HTTP API listens; false turns it off. Default 127.0.0.1:7480.'),
        ),
      ),
      tokenFile: v.optional(
        v.pipe(
          pathField,
          v.description(
            'A file with a lasting token that callers must present. Default: on loopback, a new token at each start, in DATA_DIR/http/token.',
          ),
        ),
      ),
      allowedHosts: v.optional(
        v.pipe(
          v.array(hostField),
          v.description('Further names by which the HTTP API may be called, without port. Default none.'),
        ),
      ),
    }),
  ),
  public: v.optional(
    v.object({
      listen: v.optional(
        v.pipe(
          v.union([v.literal(false), listenField('127.0.0.1')]),
          v.description(
            'Where clients with their own keys are served, without a token. Default false: nowhere.',
          ),
        ),
      ),
      origins: v.optional(
        v.pipe(
          v.array(v.string()),
          v.description('The web pages that may use it, such as https://shop.example, or "*". Default none.'),
        ),
      ),
      values: v.optional(
        v.pipe(
          v.union([v.boolean(), v.array(v.string())]),
          v.description(
            'The keys that anybody may read, by their first part; true or "*" shows all. Default: what the rules declare, or none.',
          ),
        ),
      ),
      topics: v.optional(
        v.pipe(
          v.array(v.pipe(v.string(), v.regex(SHOWN_TOPIC_PATTERN, 'must be a topic, which may end with *'))),
          v.description(
            'The topics whose events anybody may follow, such as "paid", "user/*" or "*". Default: what the rules declare, or none.',
          ),
        ),
      ),
      record: v.optional(
        v.pipe(
          v.union([v.literal(false), v.picklist(['entries', 'payloads'])]),
          v.description(
            'What anybody may read of the order: "entries", or "payloads" too. Default false: neither.',
          ),
        ),
      ),
      proxies: v.optional(
        v.pipe(
          v.array(v.string()),
          v.description('Addresses or networks of proxies whose X-Forwarded-For is trusted. Default none.'),
        ),
      ),
      rate: v.optional(
        v.pipe(whole(1, RATE_MAX), v.description('Requests per second for each address. Default 50.')),
      ),
      keyRate: v.optional(
        v.pipe(whole(1, RATE_MAX), v.description('Commands per second for each key. Default 10.')),
      ),
      commandBytes: v.optional(
        v.pipe(
          whole(1, COMMAND_BYTES_MAX),
          v.description('Bytes of the longest command. Default: what the rules declare, or 8192.'),
        ),
      ),
    }),
  ),
  signIn: v.optional(signInSchema),
  limits: v.optional(
    v.object({
      bufferedBytesPerPeer: v.optional(
        v.pipe(
          size(65_536, 4_294_967_296),
          v.description('Bytes queued for one peer before its link is closed. Default 33554432.'),
        ),
      ),
      pendingBytes: v.optional(
        v.pipe(
          size(1, 4_294_967_296),
          v.description('Bytes of own messages that may wait for room in the window. Default 16777216.'),
        ),
      ),
      backlogMessages: v.optional(
        v.pipe(
          whole(1, 16_777_216),
          v.description('Deliveries a consumer of a memory-only node may lag behind. Default 65536.'),
        ),
      ),
    }),
  ),
  retention: v.optional(
    v.object({
      bytes: v.optional(
        v.pipe(
          v.union([everything, size(...RETENTION_RANGE.bytes)]),
          v.description(
            'Bytes of the log before the oldest deliveries are deleted; "all" keeps everything. Default 1073741824.',
          ),
        ),
      ),
      messages: v.optional(
        v.pipe(
          whole(...RETENTION_RANGE.messages),
          v.description('Delivered messages that are kept. Default: as many as there is room for.'),
        ),
      ),
      ageSeconds: v.optional(
        v.pipe(
          seconds(...RETENTION_RANGE.ageSeconds),
          v.description('How long a delivered message is kept. Default: forever.'),
        ),
      ),
      laggardBytes: v.optional(
        v.pipe(
          size(...RETENTION_RANGE.laggardBytes),
          v.description(
            'Additional bytes kept for consumers that have not acknowledged them. Default 1073741824.',
          ),
        ),
      ),
    }),
  ),
  keepMs: v.optional(
    v.pipe(
      whole(...KEEPING_RANGE.keepMs),
      v.description(
        'Milliseconds for which every message is kept, whatever others send. Needs quotaBytes. Default: none.',
      ),
    ),
  ),
  quotaBytes: v.optional(
    v.pipe(
      size(...KEEPING_RANGE.quotaBytes),
      v.description('Bytes that each member may add to the log within keepMs. Default: no limit.'),
    ),
  ),
  log: v.optional(
    v.object({
      level: v.optional(
        v.pipe(v.picklist(LOG_LEVELS), v.description('debug, info, warn, error or silent. Default info.')),
      ),
      format: v.optional(
        v.pipe(
          v.picklist(LOG_FORMATS),
          v.description('auto, json or pretty. Default auto: pretty on a terminal, else JSON.'),
        ),
      ),
    }),
  ),
});

/** The valid contents of a config file. */
export type ConfigFile = v.InferOutput<typeof configSchema>;

function whole(min: number, max: number) {
  return v.pipe(v.number(), within(min, max, `must be an integer from ${min} to ${max}`));
}

/** A number of bytes, or a size with a unit. */
function size(min: number, max: number) {
  return v.pipe(
    v.union([v.number(), v.string()]),
    v.transform((given) => (typeof given === 'number' ? given : (parseBytes(given) ?? Number.NaN))),
    within(
      min,
      max,
      `must be a size from ${min} to ${max} bytes, such as ${Math.max(min, 1_048_576)}, 64MiB or 1GiB`,
    ),
  );
}

/** A number of seconds, or a duration with a unit. */
function seconds(min: number, max: number) {
  return v.pipe(
    v.union([v.number(), v.string()]),
    v.transform((given) =>
      typeof given === 'number' ? given : (parseDurationMs(given) ?? Number.NaN) / 1_000,
    ),
    within(min, max, `must be a time from ${min} to ${max} seconds, such as 86400, 12h or 7d`),
  );
}

function within(min: number, max: number, message: string) {
  return v.check((value: number) => Number.isSafeInteger(value) && value >= min && value <= max, message);
}

/** The JSON Schema of `quorumcast.json`, for editors. The node checks further rules that JSON Schema cannot express. */
export async function configJsonSchema(): Promise<Readonly<Record<string, unknown>>> {
  const { toJsonSchema } = await import('@valibot/to-json-schema');
  const schema = toJsonSchema(configSchema, {
    errorMode: 'ignore',
    // The parser of the config file refuses unknown keys, so the JSON Schema must say so explicitly.
    overrideSchema: ({ jsonSchema }) =>
      jsonSchema.properties !== undefined ? { ...jsonSchema, additionalProperties: false } : undefined,
  });
  return { title: 'quorumcast.json', ...schema } as Readonly<Record<string, unknown>>;
}
