import { fromHex, toHex } from '../../base/bytes.ts';
import type { Signal } from '../../base/signal.ts';
import { type ClientKey, randomBytes } from '../../keys/key.ts';
import { verifySignature } from '../../keys/platform-crypto.ts';
import { signWith } from '../../keys/sign.ts';
import { newestEpoch } from '../../proof/epochs.ts';
import { hexDigestWith } from '../../proof/events.ts';
import {
  type QueryCall,
  type QueryRequest,
  type QueryStatement,
  type QueryTarget,
  queryBytes,
  statementBytes,
} from '../../proof/query.ts';
import { isCount } from '../../proof/tree.ts';
import type { ChangeListener } from './changes.ts';
import { ClientError, otherVersion } from './errors.ts';
import type { Members } from './members.ts';
import type { Settings } from './options.ts';
import { resultOf } from './query-call.ts';
import type { Recency } from './recency.ts';
import { HttpError } from './requests/endpoint.ts';
import { pause, within } from './requests/pause.ts';
import { SharedTask } from './shared-task.ts';
import { foreign, Miss, posting, type Source } from './source.ts';
import type { Trust } from './trust.ts';
import type { QueryAnswer } from './types.ts';
import type { Vote } from './voting.ts';

/** A signed query is valid for this long, and is reused for half of that time. */
const LIFE_MS = 120_000;
const SIGNED_MAX = 256;
/** How often a watch asks again if members cannot tell it of changes. */
const POLL_MS = 1_000;

interface Parts {
  readonly settings: Settings;
  readonly members: Members;
  readonly trust: Trust;
  readonly recency: Recency;
  readonly changes: ChangeListener;
  readonly key: ClientKey | undefined;
}

/** The signing of one request. If all callers give up on it, the next one asks the key again. */
interface Signing {
  readonly expires: number;
  readonly task: SharedTask<QueryRequest>;
  request?: QueryRequest;
}

type Agreed = QueryStatement & { readonly members: readonly string[] };

/** Asks and watches queries. An answer counts once f+1 members of the newest epoch have signed the same statement. */
export class QueryReader {
  readonly #parts: Parts;
  /** The signed requests, by name and arguments. */
  readonly #signed = new Map<string, Signing>();
  /** By URL: how far a member's clock was ahead of this device's when it rejected an expiry. */
  readonly #offsets = new Map<string, number>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  async query(call: QueryCall, signal: Signal | undefined): Promise<QueryAnswer> {
    return resultOf(call, await this.#agree(call, signal));
  }

  async *watch(call: QueryCall, signal: Signal): AsyncGenerator<QueryAnswer, void> {
    const { changes, trust, recency } = this.#parts;
    let last: { readonly index: number; readonly digest: string } | undefined;
    let target: QueryTarget;
    const entry = async (): Promise<object> => ({ ...(await this.#request(target, call, signal)), ...last });
    const answers = changes.follow({
      kind: 'watches',
      signal,
      entry: () => last && entry,
      fetch: async (hint) => {
        if (last !== undefined && hint === undefined) await pause(POLL_MS, signal);
        target = await this.#target(signal);
        const agreed = await this.#agree(
          call,
          signal,
          hint && hint.index >= recency.index ? hint.index : undefined,
        );
        const digest = hexDigestWith(trust.crypto.sha256)(agreed.answer);
        const isNews = digest !== last?.digest;
        last = { index: agreed.index, digest };
        return isNews ? agreed : undefined;
      },
    });
    for await (const agreed of answers) yield resultOf(call, agreed);
  }

  /**
   * Gets an answer that f+1 members have signed, from a state at least as new as any that the client has seen.
   * `suggested` is the index in the total order to try first.
   */
  async #agree(call: QueryCall, signal: Signal | undefined, suggested?: number): Promise<Agreed> {
    const { settings, members, trust, recency } = this.#parts;
    const least = recency.index;
    const epochs = await trust.current(signal);
    const target = await this.#target(signal);
    const nonce = toHex(randomBytes(16));
    // Sign before any member is asked, so that a failure of the key is not blamed on the members. A new call does not
    // wait for an earlier signing that hangs, as when the user has closed a wallet's window.
    await this.#request(target, call, signal, suggested === undefined ? settings.patienceMs : undefined);
    if (members.count <= members.fSigners)
      throw new ClientError(
        'ERR_UNVERIFIED',
        `a query needs the answers of ${members.fSigners + 1} members`,
        {
          hint: `give the option urls at least ${2 * members.fSigners + 1} members${members.learnsUrls ? ', or name their URLs in the definition' : ''}`,
        },
      );
    const attempt = async (source: Source, exact: number | undefined): Promise<Vote<QueryStatement>> => {
      const request = await this.#request(target, call, source.signal);
      const body = { ...request, nonce, index: exact ?? least, exact: exact !== undefined };
      const response = await source
        .held(`/v1/machines/${settings.machine}/query`, {}, posting(body))
        .catch(explain);
      const { time, member, signature } = response;
      if (typeof time === 'number') {
        this.#offsets.set(source.endpoint.url, time - settings.clock());
        throw new Miss('stale', "its clock differs from this device's by minutes");
      }
      const statement = statementIn(response);
      const { policy } = await trust.named(source, statement.epoch);
      const signer = policy.members.find(({ name }) => name === member);
      const bytes = statementBytes(trust.crypto.sha256, target, request, nonce, statement);
      const signed = typeof signature === 'string' ? fromHex(signature) : undefined;
      if (
        signer === undefined ||
        signed === undefined ||
        !(await verifySignature(signer.publicKey, bytes, signed))
      )
        throw new Miss('lied', 'its answer has no valid signature of a member', true);
      if (statement.index !== (exact ?? statement.index))
        throw new Miss('lied', 'it has answered for another index', true);
      if (statement.epoch < epochs.newest.epoch)
        throw new Miss('stale', 'its response is from an earlier epoch');
      recency.requireNotBefore(statement, least);
      const { epoch, beginning, index, version } = statement;
      const state = [epoch, beginning, index, version].join();
      return { value: statement, signer: signer.name, index, state, claim: statement.answer };
    };
    const question = { what: `the answer to "${call.name}"`, signal, isMachineKnown: recency.isMachineKnown };
    const { value, signers } = await members.vote(question, attempt, suggested);
    recency.accept(value);
    const { version = value.version } = settings;
    if (version !== value.version) throw otherVersion(version, value.version);
    return { ...value, members: signers };
  }

  async #target(signal: Signal | undefined): Promise<QueryTarget> {
    const { trust, settings } = this.#parts;
    return { record: newestEpoch(await trust.current(signal)).policy.origin, machine: settings.machine };
  }

  /** Returns the request for a call, signed if the client has a key. A signing under way is shared for `shareMs`. */
  #request(
    target: QueryTarget,
    call: QueryCall,
    signal: Signal | undefined,
    shareMs = LIFE_MS / 2,
  ): QueryRequest | Promise<QueryRequest> {
    const { key, trust, members, settings } = this.#parts;
    if (key === undefined) return call;
    // Correct the clock by the (f+1)-th largest offset that members have reported. A correct member has reported at
    // least that much, so faulty members cannot make the client sign a request that expires far in the future.
    const offsetMs = [...this.#offsets.values()].sort((a, b) => b - a)[members.f] ?? 0;
    const expires = Math.max(0, Math.floor(settings.clock() + offsetMs + LIFE_MS));
    const name = `${call.name} ${call.args}`;
    const kept = this.#signed.get(name);
    if (
      kept !== undefined &&
      Math.abs(expires - kept.expires) < (kept.request ? LIFE_MS / 2 : Math.min(shareMs, LIFE_MS / 2))
    )
      return kept.request ?? kept.task.join(signal);
    const unsigned = { ...call, client: key.publicKey, expires };
    const task = new SharedTask(async (wanted): Promise<QueryRequest> => {
      const bytes = queryBytes(trust.crypto.sha256, target, unsigned);
      // A later signature would be of no use, since the request has expired by then.
      const signature = await within(signWith(key, bytes), LIFE_MS, wanted);
      if (signature === undefined)
        throw new ClientError('ERR_TIMEOUT', 'the key has not signed the query', { retryable: true });
      signing.request = { ...unsigned, signature };
      return signing.request;
    });
    const signing: Signing = { expires, task };
    if (this.#signed.size >= SIGNED_MAX) this.#signed.clear();
    this.#signed.set(name, signing);
    return task.join(signal);
  }
}

/** @throws Miss */
function statementIn({
  epoch,
  beginning,
  index,
  version,
  answer,
}: Readonly<Record<string, unknown>>): QueryStatement {
  if (
    typeof answer !== 'string' ||
    ![epoch, beginning, index, version].every((one) => isCount(one as number))
  )
    throw foreign('it is not the answer to a query');
  return { epoch, beginning, index, version, answer } as QueryStatement;
}

/**
 * Translates a member's HTTP error. 410 means that the requested index is too old, which is transient. A 404 or 405
 * that is not retryable means that the member's release has no route for queries. Rethrows any other error.
 */
function explain(error: unknown): never {
  if (!(error instanceof HttpError) || error.problem === undefined) throw error;
  const status = error.response?.status;
  if (status === 410) throw new Miss('stale', error.message);
  if ((status === 404 || status === 405) && !error.problem.retryable)
    throw new Miss('withheld', 'it answers no queries: its operator must upgrade quorumcast', true);
  throw error;
}
