import { assert } from '../../../base/assert.ts';
import { toBase64 } from '../../../base/base64.ts';
import { toByteString } from '../../../base/bytes.ts';
import { checkCall } from '../../../base/call-options.ts';
import { SIGNATURE_BYTES } from '../../../base/crypto/digest.ts';
import { parseJson } from '../../../base/parse-json.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../base/reason.ts';
import type { Signal } from '../../../base/signal.ts';
import { noRecord } from '../../../node/calls/record.ts';
import { abortError, ignoreUnhandledClose, withSignal } from '../../../node/calls/wait.ts';
import { discloseEvents } from '../../../proof/events.ts';
import { hexField, type SignedCommand, signedFields } from '../../../proof/signed-command.ts';
import { isCount } from '../../../proof/tree.ts';
import { encodeKey, type Key, MACHINE_SPACE, USER_SPACE } from '../../../proof/trie/key.ts';
import { proofStaysWithin } from '../../../proof/trie/proof.ts';
import { type ProvenEvents, proveEvents } from '../../../proof/trie/proven-events.ts';
import type { ProvenValue } from '../../../proof/trie/proven-value.ts';
import type { StateReader } from '../../../proof/trie/store.ts';
import { encodeValue } from '../../../proof/trie/value.ts';
import type { Applier } from '../apply/applier.ts';
import { withEffect } from '../apply/calls.ts';
import type { Caller } from '../apply/fair-shares.ts';
import { obstacleError, SEAL_MS, untimelyAt } from '../executor/clients/client-commands.ts';
import { readText } from '../executor/json/flat-json.ts';
import { isRefusal, REFUSED } from '../executor/model/refusal.ts';
import type { SignedPart } from '../executor/model/signed-list.ts';
import { prepareSigned } from '../executor/outgoing.ts';
import { ON_DEMAND } from '../executor/rules/check-rules.ts';
import type { Access } from '../executor/rules/public-access.ts';
import type { DryRun } from '../executor/rules/rules.ts';
import type { SealOffer } from '../messaging/peer-messages.ts';
import { SignedIndex } from '../outcomes/signed-index.ts';
import type { Replica } from '../replica/replica.ts';
import type { ClientAccess, ProvenSeal, RelayOptions, SealOptions, SignedOutcome } from '../types.ts';
import { QueryService } from './query-service.ts';
import { type Logged, RelayedCommands, type Verdict } from './relayed-commands.ts';
import { SealDemand } from './seal-demand.ts';
import { Subscription } from './subscription.ts';
import { requireHex, tryCommand } from './try-command.ts';

/** The rules choose the text of a refusal, so its length must be limited here. */
const MESSAGE_LENGTH_MAX = 1_024;
const WAIT_MS_MAX = 60_000;
/**
 * How long a read waits for the agreed time to advance. After that the read uses the last seal, and
 * the client decides whether that is recent enough.
 */
const WAKING_MS = 5_000;

type PageOptions = NonNullable<Parameters<ClientAccess['events']>[1]>;
type OutcomeOptions = Parameters<ClientAccess['outcome']>[1];
type DryRunOptions = Parameters<ClientAccess['dryRun']>[1];
type ProveOptions = NonNullable<Parameters<ClientAccess['prove']>[1]>;

/**
 * Serves external clients, which trust no single member: it relays their signed commands, and proves seals and values.
 *
 * `relay` verifies the signature, has the command ordered unless its verdict is cached, and waits for the receipt.
 * Every answer but that of a dry run carries a receipt that a quorum has signed.
 */
export class ClientService implements ClientAccess {
  readonly #replica: Replica;
  /** Caches the receipt of each seal for all readers, until the epoch of its signatures ends. */
  readonly #receipts = new WeakMap<
    SealOffer,
    { readonly epoch: number; readonly receipt: Promise<string> }
  >();
  readonly #relayed = new RelayedCommands();
  /**
   * The `Applier` objects (which apply ordered commands to the state) that relayed commands have used so far. A new one
   * means that the state was replaced, which invalidates the cached outcomes.
   */
  readonly #appliers = new WeakSet<Applier>();
  /** By applier: the lookup table from client commands to entries of its outcome log, and the name of that log. */
  readonly #indexes = new WeakMap<Applier, { readonly name: string; readonly index: SignedIndex }>();
  readonly #demand: SealDemand;
  /** The signature checks that began in this turn, and a promise that resolves when all have settled. */
  #turn: { readonly checks: Promise<boolean>[]; readonly done: Promise<unknown> } | undefined;

  constructor(replica: Replica) {
    this.#replica = replica;
    this.#demand = new SealDemand(replica);
  }

  get accepted(): boolean {
    return this.#replica.served?.machine.hasClients === true;
  }

  get queries(): QueryService {
    return QueryService.of(this.#replica);
  }

  /** What the rules in force declare as public; undefined if they declare nothing. */
  get declared(): Access | undefined {
    return this.#replica.publicAccess;
  }

  /**
   * Runs `work` with the declaration of the rules in force, and again if other rules have replaced those meanwhile. So a
   * request that waits during a vote discloses nothing that the new rules hide.
   * @throws QuorumcastError ERR_NOT_READY while this member catches up, and may still have earlier rules
   */
  async withDeclared<Value>(work: (declared: Access | undefined) => Promise<Value>): Promise<Value> {
    for (;;) {
      const { refusal, isCurrent, publicAccess } = this.#replica;
      if (refusal === undefined && !isCurrent) throw this.#notReady();
      const value = await work(publicAccess);
      if (publicAccess === undefined || publicAccess === this.declared) return value;
    }
  }

  /** Relays a client's command. Without `caller`, fair sharing treats each client key as a separate address. */
  relay(signed: SignedCommand, options: RelayOptions = {}, caller?: Caller): Promise<SignedOutcome> {
    return this.#driven(this.#relay(signed, options, caller), 'the receipt');
  }

  seal(options: SealOptions = {}): Promise<ProvenSeal> {
    return this.#driven(
      this.#atSeal('seal', options, () => ({})),
      'the seal',
    );
  }

  prove(key: Key, options: ProveOptions = {}): Promise<ProvenValue & ProvenSeal> {
    return this.#driven(this.#prove(key, options), 'the proof');
  }

  events(topic: string, options: PageOptions = {}): Promise<ProvenEvents> {
    return this.#driven(this.#events(topic, options), 'the events');
  }

  outcome(id: string, options: OutcomeOptions): Promise<SignedOutcome | undefined> {
    return this.#driven(this.#outcome(id, options), 'the receipt');
  }

  /** Runs a client's command without effect. `onWork` is called with the cost of the run. */
  dryRun(command: unknown, options: DryRunOptions, onWork?: (work: number) => void): Promise<DryRun> {
    const run = async (): Promise<DryRun> => {
      checkCall('dryRun', options, ['client', 'shown', 'topics']);
      // Default to an empty key, which is rejected: an undefined client would run the command as this member's own.
      const { client = '', shown } = options;
      return tryCommand(this.#replica, this.#served(), command, {
        client,
        shown: prefixesOf(shown),
        topics: topicsIn(options),
        onWork,
        messageOf,
      });
    };
    return this.#driven(run(), 'the dry run');
  }

  async #outcome(id: string, options: OutcomeOptions): Promise<SignedOutcome | undefined> {
    checkCall('outcome', options, ['client', 'topics', 'signal']);
    const topics = topicsIn(options);
    const { client, signal } = options;
    requireHex('client', client, 32);
    requireHex('id', id, 16);
    const replica = this.#replica;
    const [served, name, { log }] = [this.#served(), this.logName(), replica];
    const { base, machine } = served;
    if (log === undefined || base === undefined) throw this.#notReady();
    const isApplied = machine.clients?.remembers(client, id) === true;
    await replica.whenLogged(served, signal);
    let known = this.#indexes.get(served);
    if (known?.name !== name) known = { name, index: new SignedIndex(log, replica.node.ports.clock) };
    this.#indexes.set(served, known);
    const leaf = await known.index.leafOf(client, id);
    if (leaf === undefined && !isApplied) return undefined;
    const [entry] = leaf === undefined ? [] : await log.decoded(leaf, leaf + 1);
    if (
      leaf === undefined ||
      entry?.kind !== 'command' ||
      entry.signed?.id !== id ||
      entry.signed.client !== client
    )
      throw unprovable();
    const texts = await log.textsOf(leaf, entry);
    if (texts === undefined) throw unprovable();
    return {
      index: entry.index,
      log: name,
      ...entry.signed,
      command: parseJson(texts.input),
      ...(entry.accepted ? { result: readText(texts.output) } : { refused: texts.output }),
      ...discloseEvents(texts.committed, topics),
      receipt: await log.receipt(base, leaf, signal),
    };
  }

  async #relay(signed: SignedCommand, options: RelayOptions, given?: Caller): Promise<SignedOutcome> {
    checkCall('relay', options, ['signal', 'onVerified', 'reuseReceipt', 'topics']);
    const { signal, reuseReceipt = false } = options;
    const topics = topicsIn(options);
    const replica = this.#replica;
    const { part, json } = partOf(signed);
    const { log, client, id, expires, version } = signed;
    const { machine } = this.#served();
    this.#requireLog(log);
    if (machine.clients === undefined) throw obstacleError('closed');
    const { isFresh } = replica.time;
    if (isFresh) this.#requireTimely(signed);
    if (!(await this.#together(replica.signatures.verifyOwn(log, part))))
      throw withEffect(obstacleError('forged'), 'none');
    options.onVerified?.();
    if (!isFresh) {
      await replica.time.during(() => this.#awaitTime(Number.POSITIVE_INFINITY, signal));
      this.#requireTimely(signed);
    }
    const digest = toByteString(replica.node.ports.platform.sha256(part.bytes));
    const caller = given ?? { key: client, address: client };
    for (let isRepetition = false; ; isRepetition = true) {
      const verdict = await this.#verdict(digest, part, caller, isRepetition, signal);
      if ('error' in verdict) throw verdict.error;
      const receipt = await this.#commandReceipt(digest, verdict, signal);
      // A caller already has the receipt of this entry, so order the command again. Programs recognise a repeated
      // command by its receipt, and only a second log entry can be marked as a repetition.
      if (verdict.isAnswered && !verdict.isRepetition && !reuseReceipt) {
        this.#relayed.forget(digest, verdict);
        continue;
      }
      verdict.isAnswered = true;
      const command = parseJson(json);
      return {
        index: verdict.index,
        log,
        client,
        id,
        expires,
        version,
        command,
        ...JSON.parse(verdict.claim),
        ...discloseEvents(verdict.events, topics),
        receipt,
      };
    }
  }

  #requireTimely(signed: SignedCommand): void {
    const obstacle = untimelyAt(signed, this.#served().machine.now);
    if (obstacle !== undefined) throw obstacleError(obstacle);
  }

  /** Waits until the agreed time is fresh, or `patienceMs` have passed. */
  async #awaitTime(patienceMs: number, signal: Signal | undefined): Promise<void> {
    const { time, node } = this.#replica;
    const untilMs = node.ports.clock.nowMs() + patienceMs;
    while (!time.isFresh && node.ports.clock.nowMs() < untilMs) await time.nextChange(signal);
  }

  /**
   * Submits a command to the total order, unless its verdict (its entry in the outcome log, or its rejection) is
   * already known or pending. Aborting does not withdraw the command, so a retry finds its verdict.
   */
  #verdict(
    digest: string,
    part: SignedPart,
    caller: Caller,
    isRepetition: boolean,
    signal?: Signal,
  ): Promise<Verdict> {
    const served = this.#served();
    // A state that was fetched or repaired may have different entries at the same positions, so the cached verdicts are
    // invalid.
    if (!this.#appliers.has(served)) {
      this.#appliers.add(served);
      this.#relayed.clear();
    }
    if (signal?.aborted === true) throw withEffect(abortError(signal, 'the command'), 'none');
    const verdict =
      this.#relayed.find(digest, served.machine.now) ??
      this.#relayed.add(digest, part.bytes.length, () => this.#order(part, caller, isRepetition));
    return withSignal(verdict, signal, 'the command');
  }

  async #order(part: SignedPart, caller: Caller, isRepetition: boolean): Promise<Verdict> {
    const replica = this.#replica;
    const { index, outcome, entry } = await replica.calls
      .add(prepareSigned(part), undefined, caller)
      .catch(this.#unknown);
    assert(outcome !== undefined, 'an applied command must have an outcome');
    if (entry === undefined) {
      if (outcome.accepted) throw this.#notReady();
      return { error: outcome.error, now: replica.served?.machine.now ?? 0 };
    }
    const claim = outcome.accepted
      ? { result: outcome.result }
      : { refused: outcome.code, ...messageOf(outcome.error) };
    const events = outcome.accepted ? outcome.events : undefined;
    return { index, ...entry, claim: JSON.stringify(claim), events, isRepetition, isAnswered: false };
  }

  /** Builds the signed proof of a command's outcome, anew for each response: clients accept only the newest epoch's signatures. */
  async #commandReceipt(digest: string, logged: Logged, signal?: Signal): Promise<string> {
    const { log } = this.#replica;
    try {
      if (log === undefined) throw this.#notReady();
      return await log.receipt(logged.base, logged.leaf, signal).catch(this.#unknown);
    } catch (error) {
      if (signal?.aborted !== true) this.#relayed.forget(digest, logged);
      throw error instanceof QuorumcastError ? withEffect(error, 'unknown') : error;
    }
  }

  /**
   * To a client, ERR_RETENTION means that every member has forgotten its command. If only this member has missed the
   * outcome, a retry will find it, so the error becomes ERR_NOT_READY.
   */
  readonly #unknown = (error: unknown): never => {
    throw error instanceof QuorumcastError && error.code === 'ERR_RETENTION' ? this.#notReady(error) : error;
  };

  /**
   * Waits for all signature checks that began in the same synchronous run as `check`, so that their commands keep their
   * order and are sent in one message.
   */
  async #together(check: Promise<boolean>): Promise<boolean> {
    if (this.#turn === undefined) {
      const checks: Promise<boolean>[] = [];
      const done = Promise.resolve().then(() => {
        this.#turn = undefined;
        return Promise.allSettled(checks);
      });
      this.#turn = { checks, done };
    }
    this.#turn.checks.push(check);
    await this.#turn.done;
    return check;
  }

  async #prove(key: Key, options: ProveOptions): Promise<ProvenValue & ProvenSeal> {
    checkCall('prove', options, ['index', 'time', 'signal', 'shown', 'unproven']);
    const { shown, unproven, ...recent } = options;
    const encoded = encodeKey(key, USER_SPACE);
    const prefixes = prefixesOf(shown);
    if (prefixes?.some((prefix) => encoded.startsWith(prefix)) === false)
      throw new QuorumcastError('ERR_FORBIDDEN', 'this member does not show this key to clients');
    return this.#atSeal('prove', recent, (state) => {
      const text = state.get(encoded);
      // A proof of absence discloses a neighbouring key, so that key must be one that clients may see. The machine's
      // internal keys are allowed: they hold only counters and the names of members.
      if (
        text === undefined &&
        prefixes &&
        !proofStaysWithin(state.trie, encoded, [MACHINE_SPACE, ...prefixes])
      ) {
        if (unproven !== true) throw hiddenNeighbour();
        return { key: [...key], proof: '' };
      }
      return {
        key: [...key],
        ...(text !== undefined && { value: parseJson(text) }),
        proof: toBase64(state.prove(encoded)),
      };
    });
  }

  /**
   * Proves a page of events. A seal is requested only once an event exists, so subscribers cause no traffic in an idle
   * cluster.
   */
  async #events(name: string, options: PageOptions): Promise<ProvenEvents> {
    checkCall('events', options, ['from', 'waitMs', 'signal']);
    const { from = 'start', waitMs = 0, signal } = options;
    if (!isCount(waitMs) || waitMs > WAIT_MS_MAX)
      throw new QuorumcastError('ERR_USAGE', `\`waitMs\` must be a whole number up to ${WAIT_MS_MAX}`);
    this.#served();
    const subscription = new Subscription(this.#replica, name, from, signal);
    const { topic } = subscription;
    if (from !== 'now') await subscription.wait(waitMs);
    const applied = subscription.state();
    const [after, { last }] = [topic.seek(applied, from), topic.head(applied)];
    if (last === 0 || (after === last && from !== 'now'))
      return { topic: name, ...topic.page(applied, last) };
    const { index } = topic.eventAt(applied, Math.min(after + 1, last));
    return this.#readSeal(index, 0, signal, (state) => proveEvents(state, topic, from));
  }

  /** Like `#readSeal`, but first brings the agreed time up to date if the machine is idle. */
  async #atSeal<Read>(
    call: string,
    options: SealOptions,
    read: (state: StateReader) => Read,
  ): Promise<Read & ProvenSeal> {
    checkCall(call, options, ['index', 'time', 'signal']);
    const { index = 0, time = 0, signal } = options;
    if (!isCount(index) || !isCount(time))
      throw new QuorumcastError('ERR_USAGE', '`index` and `time` must be whole numbers');
    const { machine } = this.#served();
    if (machine.tickMs !== ON_DEMAND || !machine.hasClients) return this.#readSeal(index, time, signal, read);
    return this.#replica.time.during(async () => {
      await this.#awaitTime(time === 0 ? WAKING_MS : Number.POSITIVE_INFINITY, signal);
      // Require a seal at most `SEAL_MS` older than the agreed time. The machine has already made
      // one, though it may not be committed yet.
      const sealed = this.#served().machine.now - SEAL_MS;
      return this.#readSeal(index, Math.max(time, sealed), signal, read);
    });
  }

  /** Reads the newest seal that a quorum has signed, or waits for the first that is recent enough. */
  async #readSeal<Read>(
    index: number,
    time: number,
    signal: Signal | undefined,
    read: (state: StateReader) => Read,
  ): Promise<Read & ProvenSeal> {
    const replica = this.#replica;
    for (;;) {
      const { machine } = this.#served();
      // `publicAccess` applies only to the state of the rules that declare it, so use no seal of an earlier version.
      // Before the migration to these rules, the same keys may have held secrets.
      const version = machine.publicAccess === undefined ? 0 : machine.version;
      const name = this.logName();
      const { log, sources } = replica;
      const offers = sources?.sealStore.offers ?? [];
      const recent = offers.filter(
        (offer) => offer.index >= index && offer.now >= time && offer.version >= version,
      );
      const isSigned = (offer: SealOffer): boolean =>
        this.#receipts.has(offer) || offer.size < (log?.certified ?? 0);
      const offer = recent.find(isSigned) ?? recent.at(-1);
      const state = offer && sources?.sealStore.stateAt(offer);
      if (offer !== undefined && state !== undefined) {
        const found = read(state);
        const receipt = await withSignal(this.#receiptOf(offer), signal, 'the proof');
        return { log: name, index: offer.index, now: offer.now, version: offer.version, ...found, receipt };
      }
      await this.#demand.nextChange(index, signal);
    }
  }

  #receiptOf(offer: SealOffer): Promise<string> {
    const { log, signal, node } = this.#replica;
    const { epoch } = node.current.definition;
    const known = this.#receipts.get(offer);
    if (known?.epoch === epoch) return known.receipt;
    if (log === undefined) throw this.#notReady();
    const receipt = log.receipt(offer.base, offer.size, signal);
    this.#receipts.set(offer, { epoch, receipt });
    receipt.catch(() => this.#receipts.delete(offer));
    return receipt;
  }

  /** @throws QuorumcastError why this member serves no client at present */
  #served(): Applier {
    const { refusal, served, isCurrent } = this.#replica;
    if (refusal !== undefined) throw refusal;
    if (served === undefined || !isCurrent) throw this.#notReady();
    return served;
  }

  /** The name of the outcome log, for which clients sign their commands. */
  logName(): string {
    const { node, signatures } = this.#replica;
    const { record } = node.current.definition;
    if (record === undefined) throw noRecord();
    const name = signatures.logIn({ record: record.origin });
    if (name === undefined) throw this.#notReady();
    return name;
  }

  #requireLog(log: string): void {
    const name = this.logName();
    if (log !== name)
      throw new QuorumcastError(
        'ERR_CLUSTER_MISMATCH',
        'the command is signed for another cluster or machine',
        {
          hint: `the "log" of this one is ${name}`,
        },
      );
  }

  #notReady(cause?: unknown): QuorumcastError {
    return new QuorumcastError(
      'ERR_NOT_READY',
      `the state machine "${this.#replica.name}" has no current state here`,
      {
        hint: 'try again, or ask another member',
        retryable: true,
        ...(cause !== undefined && { cause, definite: false }),
      },
    );
  }

  /** In a test cluster, advances virtual time until the call settles, and explains the failure if it never does. */
  #driven<Value>(call: Promise<Value>, what: string): Promise<Value> {
    const work = call.catch((error: unknown) => {
      // The error that stopped the machine may quote an exception of the rules, and is not the client's fault. So it is
      // hidden.
      const isFailure = error instanceof QuorumcastError && error.code === this.#replica.failed?.code;
      throw isFailure && error.code !== 'ERR_CLOSED' ? this.#notReady(error) : error;
    });
    const why = (): string => 'A quorum of members must run this state machine.';
    return this.#replica.node.ports.clock.driven?.call(work, what, why) ?? ignoreUnhandledClose(work);
  }
}

/** @throws QuorumcastError ERR_USAGE */
function partOf(signed: SignedCommand): { readonly part: SignedPart; readonly json: string } {
  try {
    // `encodeValue` enforces the limits of a command, and returns the same text as `sortedJson`.
    const json = encodeValue(signed.command);
    const signature = hexField('signature', signed.signature, SIGNATURE_BYTES);
    return { part: { bytes: signedFields(signed, json), signature }, json };
  } catch (cause) {
    throw new QuorumcastError('ERR_USAGE', `this is not a signed command: ${reasonOf(cause)}`, {
      hint: 'a signed command has "log", "client", "id", "expires", "version", "command" and "signature"',
      cause,
    });
  }
}

function topicsIn({ topics = [] }: Pick<RelayOptions, 'topics'>): readonly string[] {
  if (Array.isArray(topics)) return topics;
  throw new QuorumcastError('ERR_USAGE', '`topics` must be a list of topics');
}

function prefixesOf(shown: readonly string[] | undefined): string[] | undefined {
  if (shown === undefined || Array.isArray(shown)) return shown?.map((part) => encodeKey([part], USER_SPACE));
  throw new QuorumcastError('ERR_USAGE', '`shown` must be a list of the first parts of keys');
}

function unprovable(): QuorumcastError {
  return new QuorumcastError('ERR_RETENTION', 'the command has an outcome, but this member cannot prove it', {
    hint: 'ask a member that has applied the command itself, or send the signed command again',
    definite: false,
  });
}

function hiddenNeighbour(): QuorumcastError {
  return new QuorumcastError(
    'ERR_FORBIDDEN',
    'the key has no value, but the proof of that would disclose a key that this member does not show',
    {
      hint: 'ask f+1 members with `unproven`, or let the rules store a key on each side of the shown ones: see "Proofs of absence" in docs/clusters/reference/http.md',
    },
  );
}

/**
 * Returns the message of a deliberate refusal. The text of an exception is for the operator, and is never shown to
 * clients.
 */
function messageOf(error: unknown): { readonly message?: string } {
  const isMeant = isRefusal(error) && error.code !== REFUSED.exception && error.message !== error.code;
  return isMeant ? { message: error.message.slice(0, MESSAGE_LENGTH_MAX) } : {};
}
