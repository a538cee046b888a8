import * as v from 'valibot';
import { TOPIC_BYTES_MAX, VALUE_BYTES_MAX } from '../../../base/codec/agreement-frame.ts';
import { ERROR_CODES } from '../../../host/platform/errors.ts';
import { PEER_LIMITS } from '../../../node/calls/limit-violations.ts';
import { FAULT_CODES } from '../../../protocol/protocol.ts';
import { HOST_RESOURCES } from '../../host/platform/host-limits.ts';
import { machineSchemas, machineStatus, refusalFields } from './machine-schemas.ts';
import { publicSchemas } from './public/schemas.ts';

/** Whether a text is canonical base64. A regular expression would fail for long texts. */
function isBase64(text: string): boolean {
  return Buffer.from(text, 'base64').toString('base64') === text;
}

function isWellFormed(text: string): boolean {
  return !/\p{Surrogate}/u.test(text);
}

function wellFormed(description: string) {
  return v.pipe(
    v.string('"text" must be a string'),
    v.check(isWellFormed, '"text" contains half a surrogate pair, which cannot be encoded'),
    v.description(description),
  );
}

/** Padded base64 whose unused bits are zero, as `isBase64` demands. */
const BASE64 = '^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/][AQgw]==|[A-Za-z0-9+/]{2}[AEIMQUYcgkosw048]=)?$';

const bytesInBase64 = v.pipe(
  v.string('"base64" must be a string'),
  v.check(isBase64, '"base64" must be padded base64'),
  v.description('the message in base64'),
  v.metadata({ pattern: BASE64 }),
);

const count = v.pipe(v.number(), v.integer(), v.minValue(0));
const milliseconds = v.pipe(v.number(), v.minValue(0));
const memberId = v.pipe(v.number(), v.integer(), v.minValue(0), v.description("a member's number, from 0"));
const seq = v.pipe(
  v.number(),
  v.integer(),
  v.minValue(1),
  v.description('the sequence number of the message'),
);
const memberName = v.pipe(v.string(), v.description("the member's name in the cluster definition"));
const digest = v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/), v.description('SHA-256, hexadecimal'));
const cursor = v.pipe(
  v.string(),
  v.description(
    'where to continue, as text to be stored unchanged. It names the cluster, and unless it is of the one order also the member',
  ),
);
const nodeState = v.picklist(['joining', 'ready', 'degraded', 'draining', 'closed']);

const cluster = v.object({
  name: v.string(),
  epoch: count,
  digest: v.string(),
  n: count,
  f: count,
  ordered: v.pipe(v.boolean(), v.description('whether it has one order of all messages')),
  form: v.picklist(['early', 'classic']),
  payloadBytes: v.pipe(count, v.description('longest message, bytes')),
  quorum: v.object({ echo: count, amplify: count, deliver: count }),
});

const heldChange = v.object({
  epoch: count,
  forMs: milliseconds,
  waitsFor: v.array(memberName),
  remedy: v.string(),
});
const blockedBy = v.optional(
  v.pipe(heldChange, v.description('present once a change of epoch has blocked commands for five seconds')),
);

const callSample = v.optional(
  v.pipe(
    v.object({
      accepted: v.number(),
      refused: v.number(),
      rejected: v.number(),
      latencyMs: v.optional(milliseconds),
    }),
    v.description('calls per second by outcome, and the mean latency of those that the rules have answered'),
  ),
);

const status = v.object({
  id: memberId,
  name: memberName,
  version: v.string(),
  state: nodeState,
  reasons: v.array(v.string()),
  cluster,
  address: v.string(),
  uptimeMs: milliseconds,
  margin: v.pipe(
    v.number(),
    v.integer(),
    v.description('members up minus those needed: below 0 nothing is delivered'),
  ),
  peers: v.object({ up: count, total: count, missing: v.array(v.string()) }),
  delivered: count,
  pending: v.object({ messages: count, bytes: count }),
  streams: v.array(
    v.object({
      sender: memberId,
      name: memberName,
      delivered: count,
      open: v.pipe(
        count,
        v.description('undelivered instances that the sender, or f+1 members, say it has begun'),
      ),
      behind: v.pipe(count, v.description('instances that f+1 members have delivered and this node has not')),
      beyond: v.pipe(
        v.boolean(),
        v.description(
          'peers no longer keep the next message: docs/reference/errors.md#symptom-meaning-action',
        ),
      ),
      canSkipTo: v.exactOptional(
        v.pipe(seq, v.description('the message with which it can resume if earlier ones are skipped')),
      ),
      waitingMs: milliseconds,
    }),
  ),
  stalled: count,
  skipped: count,
  evidence: count,
  refusals: v.record(v.string(), count),
  storage: v.object({
    durable: v.boolean(),
    bytes: count,
    position: count,
    syncMs: milliseconds,
    first: v.pipe(count, v.description('the oldest delivery that is kept')),
    boundBytes: v.pipe(count, v.description('ceiling on `bytes`; 0 in memory')),
    earlierBytes: v.pipe(count, v.description('additional bytes used by the logs of earlier epochs')),
    dropsEarlier: v.optional(
      v.pipe(
        v.boolean(),
        v.description('whether those logs fall under retention; absent if they are kept by default'),
      ),
    ),
  }),
  agreements: v.object({ underWay: count, undecided: count, decided: count, dropped: count }),
  consumers: v.object({ named: count, lag: count, lost: count }),
  codedReasons: v.optional(
    v.pipe(
      v.array(v.object({ code: v.string(), text: v.string(), member: v.optional(v.string()) })),
      v.description('those of `reasons` that have a code for programs'),
    ),
  ),
  behindMs: v.optional(v.pipe(milliseconds, v.description('how long the node has been behind the others'))),
  switching: v.optional(
    v.pipe(
      v.boolean(),
      v.description('present in the first seconds of a change of epoch, in which all links are renewed'),
    ),
  ),
  blockedBy,
  waitingChange: v.optional(
    v.pipe(
      heldChange,
      v.description('present once a change has waited for members for five seconds, while commands continue'),
    ),
  ),
  recoveries: v.optional(
    v.pipe(
      v.array(v.object({ epoch: count, index: count, id: v.string() })),
      v.description(
        'the recoveries of the cluster: the epoch that each began, and the last index that it kept',
      ),
    ),
  ),
  order: v.optional(
    v.pipe(
      v.object({
        round: count,
        decided: count,
        ordered: count,
        first: v.optional(count),
        waiting: count,
        waitingMs: milliseconds,
        reasons: v.array(v.string()),
        waitsFor: v.array(v.object({ code: v.string(), members: v.array(memberName), text: v.string() })),
        leader: memberName,
        leaders: v.array(
          v.object({ name: memberName, suspendedUntil: v.optional(count), suspensions: count }),
        ),
      }),
      v.description('the progress of the total order; absent if the cluster has none'),
    ),
  ),
  record: v.optional(
    v.pipe(
      v.object({
        origin: v.string(),
        firstIndex: v.optional(count),
        size: count,
        certified: count,
        missing: count,
        bytes: count,
      }),
      v.description('the record from which receipts are made; absent if the cluster has none'),
    ),
  ),
  machines: v.optional(v.pipe(v.array(machineStatus), v.description('absent if no state machine runs'))),
  memoryBoundBytes: count,
});

const peer = v.object({
  id: memberId,
  name: memberName,
  address: v.string(),
  connected: v.boolean(),
  sinceMs: milliseconds,
  reason: v.string(),
  reasonCode: v.exactOptional(
    v.pipe(v.string(), v.description('why the peer is disconnected, such as connection-refused')),
  ),
  reconnects: count,
  rttMs: v.optional(milliseconds),
  queuedBytes: count,
  sentBytes: count,
  receivedBytes: count,
  limited: v.pipe(count, v.description('how often it went over a limit that no correct member exceeds')),
  exceeded: v.pipe(v.array(v.picklist(PEER_LIMITS)), v.description('which limits those were')),
  bases: v.pipe(
    v.array(count),
    v.description('by sender, the lowest instance that the peer is not known to have delivered'),
  ),
});

const signature = v.pipe(v.string(), v.regex(/^[0-9a-f]{128}$/), v.description('Ed25519, hexadecimal'));
const statement = v.object({ batch: digest, signature });

const proof = v.pipe(
  v.object({
    quorumcast: v.literal('evidence'),
    version: v.literal(1),
    cluster: v.object({ name: v.string(), epoch: count, digest }),
    accused: v.object({ member: memberId, name: memberName, publicKey: digest }),
    instance: count,
    statements: v.tuple([statement, statement]),
    seen: v.string(),
    by: memberName,
  }),
  v.description('an evidence file: `quorumcast evidence verify` checks it'),
);

const fork = v.object({
  quorumcast: v.literal('fork'),
  version: v.literal(1),
  checkpoints: v.tuple([v.string(), v.string()]),
  prefix: v.optional(v.object({ root: v.string(), proof: v.array(v.string()) })),
});

const evidence = v.object({
  peer: memberId,
  name: memberName,
  code: v.picklist(FAULT_CODES),
  count,
  about: v.optional(v.object({ sender: memberId, instance: count })),
  first: v.string(),
  last: v.string(),
  proofs: v.array(proof),
  fork: v.optional(fork),
});

const trace = v.object({
  sender: memberId,
  seq,
  senderName: memberName,
  instance: count,
  phase: v.picklist(['init', 'echoed', 'readied', 'delivered']),
  sinceMs: milliseconds,
  waitingFor: v.array(memberId),
  explain: v.string(),
  values: v.array(
    v.object({
      digest,
      held: v.boolean(),
      echo: v.object({ have: v.array(memberId), need: count }),
      ready: v.object({ have: v.array(memberId), amplify: count, need: count }),
    }),
  ),
});

const bit = v.pipe(v.picklist([0, 1], 'it is 0 or 1'), v.description('0 or 1'));

const agreedBytes = v.object({
  base64: v.pipe(v.string(), v.description('the value in base64')),
  text: v.optional(v.pipe(v.string(), v.description('the value as text, if it is valid UTF-8'))),
});

const agreement = v.object({
  topic: v.string(),
  state: v.pipe(
    v.picklist(['heard', 'open', 'decided', 'settled']),
    v.description('heard: nothing proposed here; settled: n-f members decided'),
  ),
  kind: v.pipe(v.picklist(['bit', 'value']), v.description('whether it is on 0 or 1, or on bytes')),
  coin: v.pipe(v.picklist(['own', 'common']), v.description('which coin the agreement uses')),
  proposal: v.optional(
    v.pipe(v.union([bit, agreedBytes]), v.description('what this member proposed, while it is under way')),
  ),
  decision: v.optional(
    v.union([
      v.object({ topic: v.string(), value: bit, phase: count }),
      v.object({ topic: v.string(), ...agreedBytes.entries, phase: count }),
    ]),
  ),
  phase: v.pipe(
    count,
    v.description('where this member stands; 0 before it has begun and once it is settled'),
  ),
  step: v.pipe(v.picklist([1, 2, 3, 4]), v.description('4: the common coin is waited for')),
  waitingFor: v.array(memberId),
  proposals: v.pipe(
    v.array(v.object({ proposer: memberId, here: v.boolean(), decided: v.optional(bit) })),
    v.description('of a value under way: whose proposals are here, and in (1) or out (0)'),
  ),
  quietMs: v.pipe(milliseconds, v.description('the time since the last change')),
  explain: v.pipe(v.string(), v.description('what it waits for, and from whom')),
});

const delivery = v.object({
  sender: memberId,
  senderName: memberName,
  seq,
  digest,
  cursor,
  bytes: v.pipe(count, v.description('length of the message')),
  deliveredAt: v.optional(
    v.pipe(
      v.string(),
      v.description(
        'when this node delivered it, by its own clock, to the second; other members have other times',
      ),
    ),
  ),
  base64: v.pipe(v.string(), v.description('the message in base64')),
  text: v.optional(v.pipe(v.string(), v.description('the message as text, if it is valid UTF-8'))),
});

const index = v.pipe(count, v.description('its index in the one order of all messages'));

const newTopic = v.pipe(
  v.string('"topic" must be a string'),
  v.description('1 to 128 bytes of UTF-8: one question for as long as the epoch lasts'),
  v.metadata({ minLength: 1, maxLength: TOPIC_BYTES_MAX }),
);

const problem = v.object({
  type: v.string(),
  title: v.string(),
  status: count,
  detail: v.string(),
  code: v.picklist(ERROR_CODES),
  hint: v.string(),
  definite: v.boolean(),
  retryable: v.boolean(),
  reasonCode: v.exactOptional(
    v.pipe(v.string(), v.description('`invalid-body` if the body could not be read')),
  ),
  ...refusalFields,
});

/** All JSON values of the HTTP API, by their names in the OpenAPI document. */
export const SCHEMAS = {
  Index: v.object({
    name: v.literal('quorumcast'),
    version: v.string(),
    member: memberName,
    routes: v.array(v.object({ method: v.string(), path: v.string(), summary: v.string() })),
  }),
  Live: v.object({ live: v.literal(true) }),
  Readiness: v.object({
    ready: v.boolean(),
    state: nodeState,
    margin: v.pipe(v.number(), v.integer()),
    missing: v.array(v.object({ peer: memberName, reason: v.string(), for_s: count })),
    reasons: v.exactOptional(
      v.pipe(
        v.array(v.string()),
        v.description(
          'while it is `joining` or a state machine is not ready: what it waits for, one sentence each',
        ),
      ),
    ),
    blockedBy,
    machinesNeedOthers: v.exactOptional(
      v.pipe(
        v.boolean(),
        v.description('present if all is ready but state machines that wait for other members'),
      ),
    ),
  }),
  Status: status,
  Cluster: cluster,
  Peers: v.object({ peers: v.array(peer) }),
  Evidence: v.object({ evidence: v.array(evidence) }),
  Trace: trace,
  Delivery: delivery,
  DeliveryGap: v.object({
    gap: v.pipe(
      v.object({ sender: memberId, senderName: memberName, from: seq, to: seq }),
      v.description('messages that were skipped here and will never be delivered'),
    ),
  }),
  OrderedDelivery: v.object({ index, ...delivery.entries }),
  Broadcast: v.object({
    sender: memberId,
    senderName: memberName,
    seq,
    digest,
    duplicate: v.pipe(v.boolean(), v.description('the key was used before with the same bytes')),
    delivered: v.pipe(
      v.boolean(),
      v.description('whether this node has delivered it; false says nothing about later'),
    ),
    cursor: v.pipe(v.optional(cursor), v.description('absent if the message is no longer kept')),
    index: v.optional(index),
    certified: v.pipe(
      v.optional(v.boolean()),
      v.description('after wait=certified: whether a quorum has signed its place, so that it has a receipt'),
    ),
  }),
  Message: v.variant('delivered', [
    v.object({ delivered: v.literal(true), message: delivery }),
    v.object({ delivered: v.literal(false), trace }),
  ]),
  NewText: v.strictObject({
    text: wellFormed('the message, sent as UTF-8'),
  }),
  NewBytes: v.strictObject({
    base64: bytesInBase64,
  }),
  NewMessages: v.strictObject({
    messages: v.pipe(
      v.array(
        v.pipe(
          v.strictObject({
            text: v.optional(wellFormed('the message, sent as UTF-8')),
            base64: v.optional(bytesInBase64),
            key: v.optional(
              v.pipe(
                v.string(),
                v.description('an idempotency key; all have one, or none'),
                v.metadata({ minLength: 1, maxLength: 256 }),
              ),
            ),
          }),
          v.metadata({ oneOf: [{ required: ['text'] }, { required: ['base64'] }] }),
        ),
      ),
      v.minLength(1, 'there is no message'),
      v.metadata({ anyOf: [{ items: { required: ['key'] } }, { items: { not: { required: ['key'] } } }] }),
    ),
  }),
  Broadcasts: v.object({
    sender: memberId,
    senderName: memberName,
    messages: v.array(v.object({ seq, digest, duplicate: v.boolean() })),
    delivered: v.boolean(),
  }),
  Agreement: agreement,
  Agreements: v.object({ agreements: v.array(agreement) }),
  NewAgreement: v.strictObject({ topic: newTopic, value: bit }),
  NewTextAgreement: v.strictObject({
    topic: newTopic,
    text: v.pipe(
      v.string('"text" must be a string'),
      v.check(isWellFormed, '"text" contains half a surrogate pair, which cannot be encoded'),
      v.description('the value, proposed as UTF-8: 1 to 1,024 bytes'),
      v.metadata({ minLength: 1, maxLength: VALUE_BYTES_MAX }),
    ),
  }),
  NewBytesAgreement: v.strictObject({
    topic: newTopic,
    base64: v.pipe(
      v.string('"base64" must be a string'),
      v.check(isBase64, '"base64" must be padded base64'),
      v.description('the value in base64: 1 to 1,024 bytes'),
      v.metadata({ pattern: BASE64, minLength: 4, maxLength: 4 * Math.ceil(VALUE_BYTES_MAX / 3) }),
    ),
  }),
  Epochs: v.object({
    epoch: count,
    digest: v.pipe(v.string(), v.description('short form of the definition in force')),
    orderVersion: v.optional(v.pipe(count, v.description('the version of the total order, if there is one'))),
    left: v.optional(v.pipe(v.boolean(), v.description('this member has left, and can be stopped'))),
    dropped: v.optional(
      v.pipe(
        v.array(v.object({ epoch: count, from: count, to: count })),
        v.description('accepted messages of this member that are ordered nowhere, by sequence number'),
      ),
    ),
    next: v.optional(
      v.object({
        epoch: count,
        digest: v.string(),
        since: v.pipe(v.string(), v.description('since when this node is switching, ISO 8601')),
        givenUp: v.pipe(v.array(v.string()), v.description('members that the change does not wait for')),
        members: v.array(
          v.object({
            name: v.string(),
            ended: v.pipe(v.boolean(), v.description('its END is delivered here')),
            drained: v.pipe(v.boolean(), v.description('it has delivered all of the epoch')),
            givenUp: v.pipe(v.boolean(), v.description('the change does not wait for this member')),
          }),
        ),
        reasons: v.pipe(v.array(v.string()), v.description('what is waited for, one sentence each')),
      }),
    ),
  }),
  PresentEpoch: v.object({
    definition: v.pipe(v.string(), v.description('the text of the definition in force')),
    recordKeys: v.pipe(
      v.array(v.object({ name: v.string(), recordKey: v.string(), recordKeySignature: v.string() })),
      v.description('without a record: the record keys that members have told this node'),
    ),
    machines: v.object({
      names: v.pipe(
        v.array(v.string()),
        v.description('the state machines that the next definition should name'),
      ),
      unheard: v.pipe(
        v.array(v.string()),
        v.description('all peers if this member lacks a handover, so that `names` may be incomplete'),
      ),
      dropped: v.optional(
        v.pipe(v.array(v.string()), v.description('names that a vote has left out, and that no longer run')),
      ),
      unconfirmed: v.optional(
        v.pipe(
          v.array(v.string()),
          v.description('names that only up to f signers of a handover have given'),
        ),
      ),
    }),
    deployedRules: v.pipe(
      v.array(v.object({ machine: v.string(), digest: v.string() })),
      v.description('the agreed rules that have been in force in each machine, newest first'),
    ),
    formerMembers: v.pipe(
      v.array(v.object({ name: v.string(), lastSeq: v.optional(v.number()) })),
      v.description(
        'names that have left, each with the number after which it can continue if it is admitted again',
      ),
    ),
  }),
  ProposalEffects: v.object({
    effects: v.array(
      v.object({
        machine: v.string(),
        kind: v.picklist(['migrate', 'keep', 'refuse', 'new', 'unknown']),
        text: v.string(),
        hint: v.optional(v.string()),
        revision: v.optional(
          v.pipe(count, v.description('present if the machine adopts this revision with the rules')),
        ),
        makesPublic: v.optional(
          v.pipe(
            v.object({ values: v.array(v.string()), topics: v.array(v.string()) }),
            v.description('present if the rules declare more keys or topics as public than those in force'),
          ),
        ),
      }),
    ),
  }),
  Proposals: v.object({
    epoch: count,
    digest: v.pipe(v.string(), v.description('of the definition in force')),
    votesNeeded: count,
    serial: v.pipe(count, v.description('what the next ballot has to name')),
    proposals: v.array(
      v.object({
        digest,
        shortDigest: v.string(),
        isShortDigestAmbiguous: v.exactOptional(
          v.pipe(v.boolean(), v.description('present if another proposal may have had this short digest')),
        ),
        epoch: count,
        state: v.picklist(['open', 'won', 'switching']),
        proposers: v.array(v.string()),
        requestedAt: v.pipe(
          v.array(v.string()),
          v.description('members that were asked for it by somebody who claims to be a lost member'),
        ),
        changes: v.pipe(v.array(v.string()), v.description('one sentence each')),
        givenUp: v.array(v.string()),
        newKeys: v.array(v.object({ name: v.string(), publicKey: v.string() })),
        rules: v.exactOptional(
          v.pipe(
            v.array(v.object({ machine: v.string(), version: count, digest })),
            v.description('the rules that it gives to state machines'),
          ),
        ),
        votes: v.array(v.string()),
        reasons: v.pipe(v.array(v.string()), v.description('what it waits for, one sentence each')),
        reasonCode: v.optional(
          v.pipe(v.string(), v.description('`signing` or `switching` while it needs nobody to act')),
        ),
      }),
    ),
  }),
  Ballot: v.strictObject({
    action: v.picklist(['propose', 'vote', 'withdraw']),
    digest: v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/)),
    serial: count,
    signature: v.pipe(
      v.string(),
      v.regex(/^[0-9a-f]{128}$/),
      v.description(
        "by the member's key, over `quorumcast/ballot/1`, a zero byte, and `ACTION DIGEST SERIAL`",
      ),
    ),
    definition: v.optional(v.pipe(v.string(), v.description('with `propose`: the text of the definition'))),
  }),
  Definition: v.pipe(
    v.looseObject({
      quorumcast: v.literal('cluster'),
      version: v.literal(1),
      name: v.string(),
      epoch: count,
      previous: digest,
      faulty: count,
      members: v.pipe(
        v.array(v.object({ name: memberName, publicKey: v.string(), addresses: v.array(v.string()) })),
        v.minLength(1),
      ),
      signatures: v.record(v.string(), v.string()),
      approvals: v.record(v.string(), v.string()),
    }),
    v.description('a cluster definition: docs/clusters/formats/cluster.md#cluster-definition'),
  ),
  Acknowledged: v.object({ consumer: v.string(), cursor }),
  Resumed: v.object({ state: nodeState }),
  Consumers: v.object({
    consumers: v.array(
      v.object({
        name: v.string(),
        cursor,
        lag: v.pipe(count, v.description('deliveries that it has not acknowledged')),
        reading: v.pipe(v.boolean(), v.description('whether a reader uses this name now')),
      }),
    ),
  }),
  Samples: v.object({
    spanMs: v.pipe(milliseconds, v.description('how long a sample is kept')),
    samples: v.array(
      v.object({
        agoMs: v.pipe(milliseconds, v.description('the age of the sample')),
        margin: v.pipe(v.number(), v.integer()),
        rate: v.optional(
          v.pipe(v.number(), v.description('messages delivered per second since the previous sample')),
        ),
        latencyMs: v.optional(
          v.pipe(milliseconds, v.description('mean time from accepting an own message to delivering it')),
        ),
        commands: callSample,
        queries: callSample,
        readers: v.optional(v.pipe(count, v.description('requests and streams that wait for news'))),
      }),
    ),
  }),
  HostLimits: v.object({
    limits: v.array(
      v.object({
        resource: v.picklist(HOST_RESOURCES),
        used: v.pipe(count, v.description('in files or bytes')),
        max: count,
        needed: v.pipe(count, v.description('a member under load may fail with a lower `max`')),
      }),
    ),
  }),
  ConsumerDeleted: v.object({ consumer: v.string() }),
  KeyReleased: v.object({ id: v.string() }),
  UsedKey: v.object({ sender: memberId, senderName: memberName, seq, digest }),
  Skipped: v.object({ sender: memberId, senderName: memberName, from: seq, to: count }),
  Drained: v.object({
    drained: v.boolean(),
    state: nodeState,
    open: v.pipe(count, v.description('own instances begun and not delivered here')),
    pending: v.pipe(
      v.object({ messages: count, bytes: count }),
      v.description('own messages that wait for room in the window'),
    ),
  }),
  ...machineSchemas(problem),
  Problem: problem,
} as const;

/** The JSON values of the public listener. */
export const PUBLIC_SCHEMAS = { ...publicSchemas(problem), Problem: problem } as const;

type AllSchemas = typeof SCHEMAS & Omit<typeof PUBLIC_SCHEMAS, 'Problem'>;

/** The name of one of `SCHEMAS` or `PUBLIC_SCHEMAS`. */
export type SchemaName = keyof AllSchemas;

type Frozen<T> = T extends object ? { readonly [Key in keyof T]: Frozen<T[Key]> } : T;

/** The type that a schema describes, read-only. */
export type JsonOf<Name extends SchemaName> = Frozen<v.InferOutput<AllSchemas[Name]>>;
