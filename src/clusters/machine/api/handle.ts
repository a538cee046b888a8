import { aborter } from '../../../base/abort.ts';
import { assert } from '../../../base/assert.ts';
import { toBase64 } from '../../../base/base64.ts';
import { checkCall, SIGNAL_ONLY } from '../../../base/call-options.ts';
import { parseJson } from '../../../base/parse-json.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { onAbort, type Signal } from '../../../base/signal.ts';
import { TEMPORARY_KEY_PREFIX } from '../../../base/temporary-key.ts';
import type { HistoryPage, StateChanges } from '../../../node/calls/feed.ts';
import type { MachineStatus } from '../../../node/calls/machines.ts';
import { noRecord } from '../../../node/calls/record.ts';
import { stoppable } from '../../../node/calls/stoppable.ts';
import { abortError, ignoreUnhandledClose } from '../../../node/calls/wait.ts';
import { discloseEvents } from '../../../proof/events.ts';
import { isCount } from '../../../proof/tree.ts';
import { encodeKey, type Key, USER_SPACE } from '../../../proof/trie/key.ts';
import type { ProvenValue } from '../../../proof/trie/proven-value.ts';
import type { EventsOptions, TopicEvent } from '../../../proof/trie/topic.ts';
import type { Applier } from '../apply/applier.ts';
import { type Answer, withEffect } from '../apply/calls.ts';
import { misspeltError } from '../beginning/misspelt.ts';
import { differingKeys } from '../divergence/divergence.ts';
import { readText } from '../executor/json/flat-json.ts';
import type { Machine } from '../executor/machine.ts';
import { textOf } from '../executor/model/refusal.ts';
import type { DryRun, RangeOptions, StateEntry } from '../executor/rules/rules.ts';
import { OrderAccess } from '../messaging/order-access.ts';
import type { SealOffer } from '../messaging/peer-messages.ts';
import type { OutcomeLog } from '../outcomes/outcome-log.ts';
import type { Replica } from '../replica/replica.ts';
import type { OutcomeReceipt, ReplicatedKeys, StateDifference, SubmitOptions } from '../types.ts';
import { ClientService } from './client-service.ts';
import { type HistoryRequest, readHistory } from './history-feed.ts';
import { Subscription } from './subscription.ts';
import { tryCommand } from './try-command.ts';

const DIFF_KEYS = 100;
const DIFF_KEYS_MAX = 1_000;
/** A comparison of keys gives up after this time: the other member may not answer at all. */
const DIFF_MS = 30_000;

type WithSignal = { readonly signal?: Signal };

/**
 * The object that `replicate` returns. It validates a program's calls, and answers them from a `Replica`.
 *
 * Create it only after `Replica.whenStarted` has resolved. The handle always reads through the replica, so it stays
 * valid when the replica replaces its state.
 */
export class MachineHandle
  implements ReplicatedKeys<unknown, unknown, Record<string, (view: never, ...args: unknown[]) => unknown>>
{
  readonly name: string;
  readonly clients: ClientService;
  readonly #replica: Replica;

  /** Aborting `signal` closes the replica. */
  constructor(replica: Replica, signal: Signal | undefined) {
    this.name = replica.name;
    this.clients = new ClientService(replica);
    this.#replica = replica;
    // Close the replica on abort. A failure to close can be ignored, because the node reports a state that cannot be
    // saved.
    if (signal !== undefined)
      onAbort(
        replica.signal,
        onAbort(signal, () => void replica.close().catch(() => undefined)),
      );
  }

  get #served(): Applier {
    const { served } = this.#replica;
    assert(served !== undefined, 'a handle must be created only after its replica has started');
    return served;
  }

  get state(): unknown {
    return this.#served.machine.lendState();
  }

  get index(): number {
    return this.#served.index;
  }

  get failed(): QuorumcastError | undefined {
    return this.#replica.failed;
  }

  get queries(): readonly string[] {
    return this.#served.machine.queries;
  }

  status(): MachineStatus {
    return this.#replica.status();
  }

  submit(command: unknown, options: SubmitOptions = {}): Promise<unknown> {
    return ignoreUnhandledClose(this.#submit(command, options, 'submit').then(resultOf));
  }

  #submit(command: unknown, options: SubmitOptions, call: string): Promise<Answer> {
    try {
      checkCall(call, options, ['idempotencyKey', 'signal']);
      const { idempotencyKey: key, signal } = options;
      if (key !== undefined) requireKey(key);
      const prepared = this.#served.machine.prepare(command, key);
      this.#requireWorking();
      const { node, calls } = this.#replica;
      const misspelt = misspeltError(node, this.name);
      if (misspelt !== undefined) throw misspelt;
      // A member that has just started learns what its peers run only before the command is ordered.
      return calls.add(prepared, signal).then((answer) => {
        const late = misspeltError(node, this.name);
        if (late !== undefined) throw withEffect(late, 'unknown');
        return answer;
      });
    } catch (error) {
      return Promise.reject(error);
    }
  }

  sync(options: WithSignal = {}): Promise<void> {
    return ignoreUnhandledClose(this.#sync(options));
  }

  async #sync({ signal }: WithSignal): Promise<void> {
    this.#requireWorking();
    await this.#replica.calls.add(undefined, signal);
    // After a state was fetched from peers, reads show the old state until the new one has caught up. Wait for that.
    while (!this.#replica.isCurrent) await this.#replica.nextChange(signal, 'the sync');
  }

  submitWithReceipt(command: unknown, options: SubmitOptions = {}): Promise<OutcomeReceipt> {
    return this.#driven(this.#submitWithReceipt(command, options), 'the receipt');
  }

  async #submitWithReceipt(command: unknown, options: SubmitOptions): Promise<OutcomeReceipt> {
    const log = this.#signedLog();
    const answering = this.#submit(command, options, 'submitWithReceipt');
    log.hurry();
    let sent: unknown;
    try {
      sent = copyOf(command);
    } catch {
      // Ignore a command that cannot be copied: `answering` rejects with the reason.
    }
    const { index, outcome, entry } = await answering;
    assert(outcome !== undefined, 'an applied command must have an outcome');
    if (entry === undefined && !outcome.accepted) throw outcome.error;
    if (outcome.accepted && outcome.resultGone) throw alreadyApplied(index);
    try {
      if (entry === undefined) throw this.#notReady('had no outcome log when it applied the command');
      const claim = outcome.accepted
        ? { result: copyOf(outcome.result), ...discloseEvents(outcome.events) }
        : { refused: outcome.code };
      return {
        index,
        command: sent,
        ...claim,
        receipt: await log.receipt(entry.base, entry.leaf, options.signal),
      };
    } catch (error) {
      throw error instanceof QuorumcastError ? withEffect(error, 'unknown') : error;
    }
  }

  receipt(index: number, options: WithSignal & { readonly position?: number } = {}): Promise<string> {
    return this.#driven(this.#receipt(index, options), 'the receipt');
  }

  async #receipt(index: number, options: WithSignal & { readonly position?: number }): Promise<string> {
    checkCall('receipt', options, ['position', 'signal']);
    const { position = 0, signal } = options;
    if (!isCount(index) || !isCount(position))
      throw usage('an index and a position must be whole numbers', 'for example receipt(17)');
    const log = this.#signedLog();
    const served = this.#served;
    const { base = 0 } = served;
    await this.#replica.whenLogged(served, signal);
    const leaf = await log.leafOf(index, position);
    if (leaf !== undefined) return log.receipt(base, leaf, signal);
    throw new QuorumcastError(
      'ERR_NOT_FOUND',
      `"${this.name}" has applied no command at index ${index}, position ${position}`,
      {
        hint: `this member has applied the order up to index ${served.index}`,
        retryable: index > served.index,
      },
    );
  }

  query(name: string, ...args: unknown[]): unknown {
    return this.#readable().query(name, args);
  }

  async queryAsync(name: string, ...args: unknown[]): Promise<unknown> {
    return this.#readable().queryAsync(name, args);
  }

  async dryRun(command: unknown, options: { readonly client?: string | undefined } = {}): Promise<DryRun> {
    checkCall('dryRun', options, ['client']);
    this.#readable();
    return tryCommand(this.#replica, this.#served, command, {
      client: options.client,
      shown: undefined,
      topics: ['*'],
      messageOf: (error) => ({ message: textOf(error) }),
    });
  }

  outcome(idempotencyKey: string): Pick<OutcomeReceipt, 'result' | 'refused'> | undefined {
    requireKey(idempotencyKey);
    const known = this.#readable().remembered(idempotencyKey);
    if (known === undefined) return undefined;
    if (known.output === undefined) throw alreadyApplied();
    return known.accepted ? { result: readText(known.output) } : { refused: known.output };
  }

  /** Tells the machine that the command with this key will not be repeated. Resolves once the message is durable. */
  async release(idempotencyKey: string): Promise<void> {
    requireKey(idempotencyKey);
    if (!idempotencyKey.startsWith(TEMPORARY_KEY_PREFIX))
      throw usage(
        `only a key that begins with "${TEMPORARY_KEY_PREFIX}" can be released`,
        'all others protect their commands for good',
      );
    this.#requireWorking();
    const order = new OrderAccess(this.#replica.node, this.name);
    const message = this.#served.machine.releaseMessage(idempotencyKey, order.epoch);
    if (message !== undefined) await order.send([message]);
  }

  get<Value>(key: Key): Value | undefined {
    return this.#readable().read((view) => view.get<Value>(key));
  }

  list<Value>(options?: RangeOptions): StateEntry<Value>[] {
    return this.#readable().read((view) => view.range<Value>(options));
  }

  events<Value>(topic: string, options: EventsOptions = {}): AsyncGenerator<TopicEvent<Value>, void> {
    checkCall('events', options, ['from', 'signal']);
    const events = stoppable(options.signal, (signal) =>
      this.subscribe(topic, { ...options, signal }).events(),
    );
    return events as AsyncGenerator<TopicEvent<Value>, void>;
  }

  /** The form of `events` that the HTTP routes use, which read whole pages. */
  subscribe(topic: string, options: EventsOptions): Subscription {
    checkCall('events', options, ['from', 'signal']);
    this.#requireWorking();
    return new Subscription(this.#replica, topic, options.from ?? 'start', options.signal);
  }

  prove(key: Key, options: WithSignal = {}): Promise<ProvenValue> {
    return this.#driven(this.#prove(key, options), 'the proof');
  }

  async #prove(key: Key, options: WithSignal): Promise<ProvenValue> {
    checkCall('prove', options, SIGNAL_ONLY);
    const { signal } = options;
    const replica = this.#replica;
    const log = this.#signedLog();
    // Called only for its checks: `get` throws if the state is a plain object, or if the key is invalid.
    this.get(key);
    const encoded = encodeKey(key, USER_SPACE);
    const { base = 0, outcomes } = this.#served;
    const isRecent = (offer: SealOffer): boolean => offer.base > base || offer.size + 1 >= outcomes;
    const read = () => {
      const sealStore = replica.sources?.sealStore;
      const offer = sealStore?.offers.find(isRecent);
      const state = offer && sealStore?.stateAt(offer);
      return offer && state && { offer, text: state.get(encoded), path: toBase64(state.prove(encoded)) };
    };
    const { offer, text, path } =
      read() ??
      (await replica.sealing(async () => {
        for (let found = read(); ; found = read()) {
          if (found !== undefined) return found;
          await replica.nextChange(signal, 'the proof');
        }
      }));
    const receipt = await log.receipt(offer.base, offer.size, signal);
    return { key: [...key], ...(text !== undefined && { value: parseJson(text) }), proof: path, receipt };
  }

  diff(member: string, options: WithSignal & { readonly limit?: number } = {}): Promise<StateDifference> {
    return this.#driven(this.#diff(member, options), 'the comparison');
  }

  /**
   * Lists the keys in which this member's state differs from another member's. Unlike other calls, this also works at a
   * member that has diverged.
   */
  async #diff(member: string, options: WithSignal & { readonly limit?: number }): Promise<StateDifference> {
    checkCall('diff', options, ['limit', 'signal']);
    const { limit = DIFF_KEYS, signal } = options;
    const replica = this.#replica;
    const { node, sources } = replica;
    if (!isCount(limit) || limit < 1 || limit > DIFF_KEYS_MAX)
      throw usage(`\`limit\` must be 1 to ${DIFF_KEYS_MAX}`, `the default is ${DIFF_KEYS}`);
    const others = node.peers().map(({ name }) => name);
    if (!others.includes(member))
      throw usage(`"${member}" is not another member`, `the other members are ${others.join(', ')}`);
    if (replica.signal.aborted) this.#requireWorking();
    if (sources === undefined || !replica.isCurrent || this.#served.base === undefined)
      throw this.#notReady('has no seals (state checkpoints) at present');
    const ending = aborter(replica.signal);
    const forget = signal && onAbort(signal, () => ending.abort());
    const cancel = node.ports.clock.after(DIFF_MS, () => ending.abort());
    if (signal?.aborted === true) ending.abort();
    try {
      const recent = sources.sealStore.offers.findLast(({ size }) => size + 1 >= this.#served.outcomes);
      const wanted = { members: [member], indexMin: recent?.index ?? this.index, limit };
      return await replica.sealing(() => differingKeys(sources, wanted, ending.signal));
    } catch (error) {
      if (!ending.signal.aborted) throw error;
      if (signal?.aborted === true) throw abortError(signal, 'the comparison');
      if (replica.signal.aborted) this.#requireWorking();
      throw new QuorumcastError(
        'ERR_TIMEOUT',
        `found no seal in common with ${member} (a seal is a state checkpoint)`,
        {
          hint: 'that member must be connected and run this machine, and at least f+1 members must run it',
          retryable: true,
        },
      );
    } finally {
      forget?.();
      cancel();
      ending.abort();
    }
  }

  /**
   * Returns the changes after `cursor`, or the whole state if it is a plain object. If nothing has changed, it waits
   * until `patience` is aborted. With `current`, the page includes everything that is applied now.
   * @throws QuorumcastError as `get`; ERR_ABORTED, ERR_TIMEOUT
   */
  async changes(
    cursor: string | undefined,
    {
      current,
      signal,
      patience,
    }: { readonly current: boolean; readonly signal: Signal; readonly patience: Signal },
  ): Promise<StateChanges | { readonly index: number; readonly object: unknown }> {
    const replica = this.#replica;
    const indexMin = current ? this.index : 0;
    const forget = onAbort(patience, () => replica.changed.notify());
    try {
      for (;;) {
        const machine = this.#readable();
        const served = this.#served;
        const { index, committed } = served;
        if (machine.next.kind === 'migrate') throw this.#notReady('is migrating to another version');
        if (machine.isPlain) {
          const isKnown = committed <= Number(cursor) && Number(cursor) <= index;
          if (patience.aborted || !isKnown) return { index, object: machine.state };
        } else if (committed < indexMin || !machine.hasStoredKeys) served.saveSoon();
        else if (served.feed.cursor !== undefined && (patience.aborted || served.feed.cursor !== cursor))
          return served.feed.page(cursor);
        await replica.nextChange(signal, 'the changes');
      }
    } finally {
      forget();
    }
  }

  history(request: HistoryRequest): Promise<HistoryPage> {
    return readHistory(this.#replica, request);
  }

  close(): Promise<void> {
    return this.#replica.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #requireWorking(): void {
    const { refusal } = this.#replica;
    if (refusal !== undefined) throw withEffect(refusal, 'none');
  }

  #readable(): Machine {
    this.#requireWorking();
    if (!this.#replica.isCurrent) throw this.#notReady('is fetching its state from the other members');
    return this.#served.machine;
  }

  #signedLog(): OutcomeLog {
    const { node, log } = this.#replica;
    this.#requireWorking();
    if (node.current.definition.record === undefined) throw noRecord();
    if (log?.base === undefined) throw this.#notReady('has no outcome log at present');
    return log;
  }

  #notReady(why: string): QuorumcastError {
    return new QuorumcastError('ERR_NOT_READY', `the state machine "${this.name}" ${why}`, {
      // Clients see this hint, so it must not be a damage report, which names files and keys.
      hint: this.status().waitsFor.find(({ code }) => code !== 'damage')?.text ?? 'try again',
      retryable: true,
    });
  }

  /** In a test cluster, advances virtual time until the work settles, and explains the failure if it never does. */
  #driven<Value>(work: Promise<Value>, what: string): Promise<Value> {
    const why = (): string => 'A quorum of members must run this state machine.';
    return this.#replica.node.ports.clock.driven?.call(work, what, why) ?? ignoreUnhandledClose(work);
  }
}

/**
 * A handle to a state machine that the node itself runs for all callers. `close` does nothing, so that one caller
 * cannot stop the machine for the others.
 */
export class SharedHandle extends MachineHandle {
  override close(): Promise<void> {
    return Promise.resolve();
  }
}

function requireKey(key: unknown): void {
  if (typeof key !== 'string' || key === '')
    throw usage(
      'an idempotency key must be a non-empty string',
      'use the same one when you repeat the command',
    );
}

function resultOf({ outcome, index }: Answer): unknown {
  assert(outcome !== undefined, 'an applied command must have an outcome');
  if (!outcome.accepted) throw outcome.error;
  if (outcome.resultGone) throw alreadyApplied(index);
  return outcome.result;
}

/** `index` is that of the retry, if there was one. */
function alreadyApplied(index?: number): QuorumcastError {
  const retry = index === undefined ? '' : `; this retry, at index ${index}, has changed nothing`;
  return new QuorumcastError(
    'ERR_ALREADY_APPLIED',
    `the command with this key was applied earlier, and its result is no longer kept${retry}`,
    { hint: 'do not submit it under another key: read the state for what it has done', definite: false },
  );
}

/** Returns a copy of the value after a round trip through JSON. */
function copyOf(value: unknown): unknown {
  const text = JSON.stringify(value);
  return text === undefined ? undefined : parseJson(text);
}

function usage(message: string, hint: string): QuorumcastError {
  return new QuorumcastError('ERR_USAGE', message, { hint });
}
