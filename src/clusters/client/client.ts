import { toHex } from '../../base/bytes.ts';
import { checkCall, SIGNAL_ONLY } from '../../base/call-options.ts';
import type { ProofCrypto } from '../../base/crypto/ed25519.ts';
import type { ErrorDetails } from '../../base/quorumcast-error.ts';
import type { Signal } from '../../base/signal.ts';
import { visible } from '../../base/visible.ts';
import { type ClientKey, randomBytes } from '../../keys/key.ts';
import { signWith } from '../../keys/sign.ts';
import { stoppable } from '../../node/calls/stoppable.ts';
import { type EpochChain, newestEpoch } from '../../proof/epochs.ts';
import { checkTopic, type OutcomeEvents } from '../../proof/events.ts';
import { parseOutcomeOrigin } from '../../proof/outcome.ts';
import {
  COMMAND_GRACE_MS,
  COMMAND_LIFE_MS_MAX,
  commandBytes,
  hexField,
  outcomeRequestBytes,
  type SignedCommand,
} from '../../proof/signed-command.ts';
import { encodeKey, type Key } from '../../proof/trie/key.ts';
import { checkFrom, type EventsOptions, type TopicEvent } from '../../proof/trie/topic.ts';
import { type VerifiedOutcome, type VerifiedSeal, verifyOutcomeWith } from '../../proof/verify-outcome.ts';
import type { DryRun } from '../machine/executor/rules/rules.ts';
import { ChangeListener } from './changes.ts';
import { CommandLimit } from './command-limit.ts';
import { CommandLists } from './command-lists.ts';
import {
  aborted,
  afterSending,
  ClientError,
  otherVersion,
  privateDryRun,
  RefusedError,
  UPDATE_HINT,
  unlessAborted,
} from './errors.ts';
import { EventReader } from './events.ts';
import { Members } from './members.ts';
import { formatMemory, parseMemory } from './memory.ts';
import { argument, copyOf, duration, type Settings, settingsOf, TIMER_MS_MAX, usage } from './options.ts';
import { OrderReader } from './order.ts';
import { QueryReader } from './queries.ts';
import { callOf } from './query-call.ts';
import { Recency } from './recency.ts';
import type { Endpoint, HttpError } from './requests/endpoint.ts';
import { within } from './requests/pause.ts';
import { SigningQueue } from './signing-queue.ts';
import { claimed, foreign, Miss, posting, type Source } from './source.ts';
import { ANY_EPOCH, Trust } from './trust.ts';
import type {
  CallOptions,
  Client,
  ClientOptions,
  FoundOutcome,
  OrderedMessage,
  OrderedOptions,
  Outcome,
  QueryAnswer,
  ReadValue,
} from './types.ts';
import { readValue } from './values.ts';

/** The maximum length of the message that members send with a refusal. */
const MESSAGE_LENGTH_MAX = 1_024;

/** One member's response to a command. Everything except `message` is verified. */
interface ProvenOutcome {
  readonly proven: VerifiedOutcome;
  readonly outcome: Omit<Outcome, 'member'>;
  readonly message: unknown;
}

/**
 * Creates a client that trusts only what a quorum of the cluster has signed. The client sends no request before its
 * first call. `Rules` is the type of the machine's rules, from which the types of commands and results are inferred.
 * @throws QuorumcastError ERR_USAGE
 * @example
 * Submit a signed command. `digest` is that of the cluster definition, `urls` are the public listeners of the members, and
 * `key` comes from `generateKey` or `loadKey`.
 * ```ts
 * import { type ClientKey, createClient, RefusedError } from 'quorumcast/client';
 *
 * export async function reserve(digest: string, urls: string[], key: ClientKey, seat: number) {
 *   const client = createClient({ digest, urls, key, machine: 'seats' });
 *   try {
 *     const { receipt } = await client.submit({ seat });
 *     return receipt;
 *   } catch (error) {
 *     if (error instanceof RefusedError) return undefined;
 *     // After any other error the command may still take effect.
 *     throw error;
 *   }
 * }
 * ```
 */
export function createClient<Rules = unknown>(options: ClientOptions): Client<Rules> {
  return new VerifyingClient(options) as Client as Client<Rules>;
}

/**
 * Implements `Client` with three parts: `Members` chooses which member to ask, `Trust` decides whose signatures count,
 * and `Recency` rejects states that are too old.
 *
 * A read or a command first gets the current epochs from `Trust`, and then asks members until an answer verifies. One
 * member's word is never enough: every returned outcome or value has a proof that a quorum has signed. There are two
 * exceptions, which are marked as unproven: a dry run, and the absence of a key whose proof would reveal a hidden key.
 */
class VerifyingClient implements Client {
  readonly #settings: Settings;
  readonly #key: ClientKey | undefined;
  readonly #members: Members;
  readonly #trust: Trust;
  readonly #recency: Recency;
  readonly #limit: CommandLimit;
  readonly #changes: ChangeListener;
  readonly #queries: QueryReader;
  readonly #lists: CommandLists;
  readonly #signing: SigningQueue;
  /** One promise for each loop over events that has yet to learn where `now` is. */
  readonly #starting = new Set<Promise<void>>();

  constructor(options: ClientOptions) {
    this.#settings = settingsOf(options);
    const { digest, machine, clock } = this.#settings;
    const given =
      (options.memory ?? undefined) === undefined ? undefined : parseMemory(options.memory as string);
    // Ignore a saved memory that was made for another trusted digest. After a disaster recovery the user passes a new
    // digest, and what the client saw before may be void.
    const memory = given?.digest === digest && given.machine === machine ? given : undefined;
    this.#key = options.key;
    this.#members = new Members(this.#settings, memory?.urls);
    this.#limit = new CommandLimit(this.#settings, this.#members);
    this.#trust = new Trust(this.#members, digest, memory?.epoch, clock);
    this.#recency = new Recency(this.#settings, this.#members, this.#trust, memory);
    this.#lists = new CommandLists(`/v1/machines/${machine}/commands`, () => this.#members.listsMax);
    this.#signing = new SigningQueue(this.#settings.patienceMs);
    this.#changes = new ChangeListener(this.#settings, this.#members);
    this.#queries = new QueryReader({
      settings: this.#settings,
      members: this.#members,
      trust: this.#trust,
      recency: this.#recency,
      changes: this.#changes,
      key: this.#key,
    });
  }

  async submit(command: unknown, options: CallOptions = {}): Promise<Outcome> {
    checkCall('submit', options, SIGNAL_ONLY);
    const { signal } = options;
    return this.#lists.during(async () => {
      const { signed, epochs } = await this.#signing.inTurn(this.#prepare(command, options), signal);
      if (signal?.aborted === true) throw aborted(signal.reason);
      return this.#send(signed, epochs, signal);
    });
  }

  /** Signs a command, and waits for all else that must precede its first request. */
  async #prepare(
    command: unknown,
    options: CallOptions,
  ): Promise<{ signed: SignedCommand; epochs: EpochChain }> {
    const [signed] = await Promise.all([this.sign(command, options), this.#loopsStarted(options.signal)]);
    return { signed, epochs: await this.#trust.current(options.signal) };
  }

  async sign(given: unknown, options: CallOptions = {}): Promise<SignedCommand> {
    checkCall('sign', options, SIGNAL_ONLY);
    const { clock, lifetimeMs, version } = this.#settings;
    const key = this.#requireKey();
    const command = argument('command', () => copyOf(given));
    const fits = (kept: VerifiedSeal): boolean =>
      this.#recency.fitsCommand(kept) && kept.version >= (version ?? 0);
    const { seal, at } = await this.#recency.latest(options.signal, fits);
    // Only a version of the rules that is not yet in force is rejected here. A command for an outdated version is still
    // signed, so that the caller gets the same refusal from the members no matter when the version changed.
    if (version !== undefined && version > seal.version) throw otherVersion(version, seal.version);
    await this.#limit.check(command, seal.version, options.signal);
    // The expiry is based on the agreed time of the latest seal. This device's clock may be wrong,
    // so it supplies only the time elapsed since. The agreed time advances in steps, and may lag this estimate.
    const aheadMs = Math.min(Math.max(0, clock() - at) + lifetimeMs, COMMAND_LIFE_MS_MAX);
    const unsigned = {
      log: seal.log,
      client: key.publicKey,
      id: toHex(randomBytes(16)),
      expires: seal.now + Math.floor(aheadMs),
      version: version ?? seal.version,
      command,
    };
    return {
      ...unsigned,
      signature: await unlessAborted(options.signal, () =>
        signWith(key, commandBytes(this.#trust.crypto.sha256, unsigned)),
      ),
    };
  }

  async send(given: SignedCommand, options: CallOptions = {}): Promise<Outcome> {
    checkCall('send', options, SIGNAL_ONLY);
    const { signal } = options;
    const signed = argument('signed command', () => this.#checked(given));
    return this.#lists.during(async () => {
      await this.#loopsStarted(signal);
      const epochs = await this.#trust.current(signal).catch((error: unknown) => {
        // The caller may have sent this command before, so its outcome is unknown.
        throw error instanceof ClientError ? afterSending(error, signed) : error;
      });
      return this.#send(signed, epochs, signal);
    });
  }

  /**
   * Waits until the running loops over events know where `now` is, which could otherwise lie after the events of the next
   * command. The wait ends without an error when the signal fires, and at each loop's deadline.
   */
  async #loopsStarted(signal: Signal | undefined): Promise<void> {
    if (this.#starting.size > 0) await within(Promise.all(this.#starting), TIMER_MS_MAX, signal);
  }

  async #send(signed: SignedCommand, epochs: EpochChain, signal: Signal | undefined): Promise<Outcome> {
    const { machine, lifetimeMs } = this.#settings;
    const [trust, recency] = [this.#trust, this.#recency];
    const log = parseOutcomeOrigin(signed.log);
    const json = JSON.stringify(signed);
    const attempt = async (source: Source): Promise<ProvenOutcome> => {
      const answer = await this.#lists.post(source, json);
      const claim = { ...claimOf(answer), ...eventsOf(answer) };
      const check = (crypto: ProofCrypto): VerifiedOutcome =>
        verifyOutcomeWith(crypto, answer.receipt, { ...signed, ...claim, epochs, machine, ...ANY_EPOCH });
      const proven = await trust.verify(source, check, epochOf);
      recency.requireNotBefore(proven, 0);
      const { index, epoch, signers } = proven;
      const receipt = trust.cleanReceipt(answer.receipt, epoch);
      const outcome = { machine, ...signed, ...claim, index, epoch, signers, receipt };
      return { proven, outcome, message: answer['message'] };
    };
    const isMachineKnown = log?.machine === machine;
    // Members can prove even that a command has expired, so the client keeps asking for as long as they remember the
    // command.
    const timeoutMs = lifetimeMs + COMMAND_GRACE_MS;
    const question = { what: 'the outcome', attempt, signal, signed, timeoutMs, isMachineKnown };
    forCommand(signed, () => recency.requireSameMachine(isMachineKnown ? log.beginning : 0));
    const { value, member } = await this.#members.ask(question).catch((error: unknown) => {
      recency.doubtTime();
      throw error;
    });
    forCommand(signed, () => recency.accept(value.proven));
    const outcome = { ...value.outcome, member };
    const { refused } = outcome;
    if (refused === undefined) return outcome;
    const { message } = value;
    throw new RefusedError(
      refused,
      { ...outcome, result: undefined },
      {
        ...(await this.#adviceFor(outcome, signal)),
        unsignedMessage: wordsOf(message),
      },
    );
  }

  /**
   * Returns the hint for a refusal. The rules may use the built-in codes `expired` and `other-version` too, and a
   * receipt does not show who refused. A later seal can tell: if the command has not expired even at
   * that seal, or its version is still in force, then the code came from the rules.
   */
  async #adviceFor(
    { refused, index, expires, version }: Outcome,
    signal: Signal | undefined,
  ): Promise<Pick<ErrorDetails, 'hint' | 'retryable'>> {
    if (refused !== 'expired' && refused !== 'other-version') return {};
    // The refusal is already proven, so a failure of this request only loses the hint.
    const seal = await this.#recency.including(index, signal).catch(() => undefined);
    if (seal === undefined || (refused === 'expired' ? seal.now <= expires : seal.version <= version))
      return {};
    if (seal.version > (this.#settings.version ?? seal.version)) return { hint: UPDATE_HINT };
    const hint =
      seal.version === version
        ? 'it is safe to submit it again'
        : 'the rules have changed: submit it again if it means the same under the new ones';
    return { hint, retryable: true };
  }

  async dryRun(given: unknown, options: CallOptions = {}): Promise<DryRun> {
    checkCall('dryRun', options, SIGNAL_ONLY);
    const { machine, version: own } = this.#settings;
    const request = posting({
      client: this.#requireKey().publicKey,
      command: argument('command', () => copyOf(given)),
    });
    const least = this.#recency.index;
    const forbidding = new Set<Endpoint>();
    const attempt = async (source: Source): Promise<Omit<DryRun, 'member'>> => {
      const answer = await source
        .held(`/v1/machines/${machine}/dry-run`, {}, request)
        .catch((error: HttpError) => {
          if (error.problem?.code === 'ERR_FORBIDDEN') forbidding.add(source.endpoint);
          throw error;
        });
      const tried = dryRunOf(answer);
      if (tried.index < least)
        throw new Miss('stale', `its state ends before index ${least}, which this client has seen`);
      if (own !== undefined && own !== tried.version)
        throw new Miss('withheld', otherVersion(own, tried.version).message, true);
      return tried;
    };
    const question = { what: 'the dry run', attempt, signal: options.signal, isUnproven: true };
    const { value, member } = await this.#members.ask(question).catch((error: unknown) => {
      const isDeclined = error instanceof ClientError && error.code === 'ERR_UNVERIFIED';
      throw isDeclined && forbidding.size >= this.#members.most ? privateDryRun(error.faults) : error;
    });
    return { ...value, member };
  }

  async outcome(id: string, options: CallOptions = {}): Promise<FoundOutcome | undefined> {
    checkCall('outcome', options, SIGNAL_ONLY);
    const { signal } = options;
    const { machine } = this.#settings;
    const [key, trust, recency] = [this.#requireKey(), this.#trust, this.#recency];
    argument('id', () => hexField('id', id, 16));
    const epochs = await trust.current(signal);
    const asked = { client: key.publicKey, id };
    const bytes = outcomeRequestBytes(trust.crypto.sha256, newestEpoch(epochs).policy.origin, machine, id);
    const request = posting({ ...asked, signature: await unlessAborted(signal, () => signWith(key, bytes)) });
    const attempt = async (source: Source) => {
      const { outcome } = await source.held(`/v1/machines/${machine}/outcome`, {}, request);
      if (outcome === null) return undefined;
      const answer = Object(outcome);
      if (typeof answer.receipt !== 'string') throw foreign('it has no receipt');
      const claim = { ...asked, command: claimed(answer.command), ...claimOf(answer), ...eventsOf(answer) };
      const check = (crypto: ProofCrypto): VerifiedOutcome =>
        verifyOutcomeWith(crypto, answer.receipt, { ...claim, epochs, machine, ...ANY_EPOCH });
      const proven = await trust.verify(source, check, epochOf);
      recency.requireNotBefore(proven, 0);
      const { log, index, epoch, signers, signed: { expires = 0, version = 0 } = {} } = proven;
      const receipt = trust.cleanReceipt(answer.receipt, epoch);
      return {
        proven,
        outcome: { machine, log, expires, version, ...claim, index, epoch, signers, receipt },
      };
    };
    const found = await this.#members.search({ what: 'the outcome', attempt, signal });
    if (found === undefined) return undefined;
    recency.accept(found.value.proven);
    return { ...found.value.outcome, member: found.member };
  }

  async get<Value>(given: Key, options: CallOptions = {}): Promise<ReadValue<Value>> {
    checkCall('get', options, SIGNAL_ONLY);
    const { version } = this.#settings;
    argument('key', () => encodeKey(given));
    const parts = {
      settings: this.#settings,
      members: this.#members,
      trust: this.#trust,
      recency: this.#recency,
    };
    const { read, seal } = await readValue(parts, [...given], options.signal);
    this.#recency.accept(seal);
    if (version !== undefined && version !== seal.version) throw otherVersion(version, seal.version);
    return read as ReadValue<Value>;
  }

  async query(name: string, args?: unknown, options: CallOptions = {}): Promise<QueryAnswer> {
    checkCall('query', options, SIGNAL_ONLY);
    return this.#queries.query(callOf(name, args), options.signal);
  }

  watch(name: string, args?: unknown, options: CallOptions = {}): AsyncGenerator<QueryAnswer, void> {
    checkCall('watch', options, SIGNAL_ONLY);
    const call = callOf(name, args);
    return stoppable(options.signal, (signal) => this.#queries.watch(call, signal));
  }

  events<Value>(topic: string, options: EventsOptions = {}): AsyncGenerator<TopicEvent<Value>, void> {
    checkCall('events', options, ['from', 'signal']);
    const from = options.from ?? 'start';
    checkTopic(topic);
    checkFrom(from);
    const [settings, recency] = [this.#settings, this.#recency];
    const accept = (seal: VerifiedSeal): void => {
      const { version = seal.version } = settings;
      recency.accept(seal);
      if (version < seal.version) throw otherVersion(version, seal.version);
    };
    const parts = {
      settings,
      members: this.#members,
      trust: this.#trust,
      recency,
      changes: this.#changes,
      accept,
      starting: this.#starting,
    };
    const events = stoppable(options.signal, (signal) => new EventReader(parts, topic, signal).events(from));
    return events as AsyncGenerator<TopicEvent<Value>, void>;
  }

  ordered(options: OrderedOptions = {}): AsyncGenerator<OrderedMessage, void> {
    checkCall('ordered', options, ['from', 'payloads', 'pollMs', 'signal']);
    const { from = 'now', pollMs = 1 } = options;
    if (from !== 'now' && !(Number.isSafeInteger(from) && from >= 1))
      throw usage('the option from must be an index, which counts from 1, or "now"');
    duration('pollMs', pollMs, TIMER_MS_MAX);
    return stoppable(options.signal, (signal) =>
      new OrderReader(this.#members, this.#trust, options, signal).messages(),
    );
  }

  memory(): string {
    const { digest, machine } = this.#settings;
    const { known, isForked } = this.#trust;
    // After a fork, the states seen so far may belong to the forged branch.
    const { index, beginning } = isForked ? { index: 0, beginning: undefined } : this.#recency;
    const urls = this.#members.all.map(({ name, endpoint }) => [name, endpoint.url] as const);
    const learned = this.#members.learnsUrls && !isForked && { urls };
    return formatMemory({ digest, machine, epoch: known, index, beginning, ...learned });
  }

  #requireKey(): ClientKey {
    if (this.#key === undefined) throw usage('a command needs a key', 'give `createClient` the option key');
    return this.#key;
  }

  /** Validates and copies a signed command, so that a caller's mistake is not blamed on the members. */
  #checked({ log, client, id, expires, version, command, signature }: SignedCommand): SignedCommand {
    const signed = { log, client, id, expires, version, command: copyOf(command), signature };
    commandBytes(this.#trust.crypto.sha256, signed);
    hexField('signature', signature, 64);
    return signed;
  }
}

/** Makes a text from a member safe to print. */
function wordsOf(text: unknown): string | undefined {
  return typeof text === 'string' ? visible(text.slice(0, MESSAGE_LENGTH_MAX)) : undefined;
}

/** Copies the response to a dry run. It has no proof, so only its shape can be checked. @throws Miss */
function dryRunOf(answer: Readonly<Record<string, unknown>>): Omit<DryRun, 'member'> {
  const { dryRun, index, version, events } = answer;
  if (dryRun !== true || typeof index !== 'number' || typeof version !== 'number')
    throw foreign('it is not a dry-run result');
  const head = { dryRun, index, version } as const;
  const { result, refused: code } = claimOf(answer);
  const [refused, message] = [wordsOf(code), wordsOf(answer['message'])];
  if (refused !== undefined) return { ...head, refused, ...(message !== undefined && { message }) };
  if (!Array.isArray(events)) return { ...head, result };
  const copies = events.map(Object).map(({ topic, value }) => {
    checkTopic(topic);
    return { topic, value: claimed(value) };
  });
  return { ...head, result, events: copies };
}

function epochOf({ epoch }: { readonly epoch: number }): number {
  return epoch;
}

function claimOf({
  result,
  refused,
}: Readonly<Record<string, unknown>>): Pick<Outcome, 'result' | 'refused'> {
  if (refused === undefined) return { result: claimed(result) };
  if (typeof refused === 'string' && result === undefined) return { result, refused };
  throw new Miss('lied', 'its response is neither a result nor a refusal', true);
}

/** Picks the events from a response without validating them; `verifyOutcomeWith` does that. */
function eventsOf({ events, eventProof }: Readonly<Record<string, unknown>>): OutcomeEvents {
  return events === undefined ? {} : ({ events, eventProof } as OutcomeEvents);
}

/** Runs a check, and marks its error as one that leaves the command's outcome unknown. */
function forCommand(signed: SignedCommand, check: () => void): void {
  try {
    check();
  } catch (error) {
    throw afterSending(error as ClientError, signed);
  }
}
