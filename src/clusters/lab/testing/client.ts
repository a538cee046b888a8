import { aborter } from '../../../base/abort.ts';
import { assert } from '../../../base/assert.ts';
import { toHex } from '../../../base/bytes.ts';
import { checkCall, SIGNAL_ONLY } from '../../../base/call-options.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import { portableCrypto } from '../../../base/crypto/ed25519.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { Signal } from '../../../base/signal.ts';
import { type ClientKey, keyNamed } from '../../../keys/key.ts';
import { stoppable } from '../../../node/calls/stoppable.ts';
import { verifyCheckpoint } from '../../../proof/checkpoint.ts';
import { hexDigestWith, isShown } from '../../../proof/events.ts';
import type { QueryCall } from '../../../proof/query.ts';
import { parseReceipt } from '../../../proof/receipt.ts';
import { COMMAND_LIFE_MS_MAX, commandBytes, type SignedCommand } from '../../../proof/signed-command.ts';
import { encodeKey, type Key } from '../../../proof/trie/key.ts';
import type { EventsOptions, TopicEvent } from '../../../proof/trie/topic.ts';
import {
  ClientError,
  commandTooLong,
  lengthOf,
  privateDryRun,
  RefusedError,
  unlessAborted,
} from '../../client/errors.ts';
import { argument, copyOf, DEFAULT_MS, duration, isKey, usage } from '../../client/options.ts';
import { callOf, resultOf } from '../../client/query-call.ts';
import type {
  CallOptions,
  Client,
  ClientOptions,
  FoundOutcome,
  Outcome,
  QueryAnswer,
  ReadValue,
} from '../../client/types.ts';
import { ClientService } from '../../machine/api/client-service.ts';
import { QueryService } from '../../machine/api/query-service.ts';
import { Subscription } from '../../machine/api/subscription.ts';
import { type Access, OPEN, shownKeys } from '../../machine/executor/rules/public-access.ts';
import type { DryRun } from '../../machine/executor/rules/rules.ts';
import type { Replica } from '../../machine/replica/replica.ts';
import { EPOCH } from './options.ts';
import { runningReplicas } from './replicas.ts';
import type { VirtualWorld } from './world.ts';

/** Options of `TestCluster.client`. */
export interface TestClientOptions extends Pick<ClientOptions, 'lifetimeMs'> {
  /** The name of the state machine. Default: the only one that runs. */
  readonly machine?: string;
}

/** A user of a test cluster. Its calls, results and refusals are those of `createClient`, within the rules' `publicAccess`. */
export interface TestClient<Rules = unknown>
  extends Pick<
    Client<Rules>,
    'submit' | 'sign' | 'send' | 'dryRun' | 'outcome' | 'get' | 'query' | 'watch' | 'events'
  > {
  /** The client's public key, which the rules see as `context.client`. */
  readonly publicKey: string;
}

/** How long a call waits for a member that can serve it: ten seconds of virtual time. */
const PATIENCE_TICKS = 200;

/** Implements `TestClient` by calling the `ClientService` of a correct member directly, in virtual time. */
export class VirtualClient implements TestClient {
  readonly publicKey: string;
  readonly #world: VirtualWorld;
  readonly #key: ClientKey;
  readonly #machine: string | undefined;
  readonly #lifetimeMs: number;
  /** The lowest index that the next query accepts. */
  #index = 0;

  /** @throws QuorumcastError ERR_USAGE */
  constructor(world: VirtualWorld, key: ClientKey | string, options: TestClientOptions) {
    checkCall('client', options, ['machine', 'lifetimeMs']);
    if (typeof key !== 'string' && !isKey(key))
      throw usage('a client needs a name or a signing key', "for example cluster.client('alice')");
    this.#world = world;
    this.#key = typeof key === 'string' ? keyNamed(key) : key;
    this.publicKey = this.#key.publicKey;
    this.#machine = options.machine;
    this.#lifetimeMs = duration(
      'lifetimeMs',
      options.lifetimeMs ?? DEFAULT_MS.lifetimeMs,
      COMMAND_LIFE_MS_MAX,
    );
  }

  async submit(command: unknown, options: CallOptions = {}): Promise<Outcome> {
    checkCall('submit', options, SIGNAL_ONLY);
    return this.send(await this.sign(command, options), options);
  }

  async sign(given: unknown, options: CallOptions = {}): Promise<SignedCommand> {
    checkCall('sign', options, SIGNAL_ONLY);
    const command = argument('command', () => copyOf(given));
    const replica = await this.#replica();
    requireLength(replica, command);
    const { platform } = replica.node.ports;
    const unsigned = {
      log: new ClientService(replica).logName(),
      client: this.publicKey,
      id: toHex(platform.random(16)),
      expires: Math.floor(replica.time.estimate + this.#lifetimeMs),
      version: replica.status().version,
      command,
    };
    const bytes = commandBytes(platform.sha256, unsigned);
    return {
      ...unsigned,
      signature: toHex(await unlessAborted(options.signal, () => this.#key.sign(bytes))),
    };
  }

  async send(signed: SignedCommand, options: CallOptions = {}): Promise<Outcome> {
    checkCall('send', options, SIGNAL_ONLY);
    const replica = await this.#replica();
    requireLength(replica, signed.command);
    const { message, ...answer } = await new ClientService(replica).relay(signed, {
      ...signalIn(options),
      topics: accessAt(replica).topics,
    });
    const outcome = { ...signed, result: undefined, ...answer, ...vouchedBy(replica, answer.receipt) };
    const { refused } = outcome;
    if (refused === undefined) return outcome;
    const { now = 0, version } = replica.status();
    const retryable =
      refused === 'expired' ? now > signed.expires : refused === 'other-version' && version > signed.version;
    throw new RefusedError(
      refused,
      { ...outcome, result: undefined },
      { retryable, unsignedMessage: message },
    );
  }

  async dryRun(command: unknown, options: CallOptions = {}): Promise<DryRun> {
    checkCall('dryRun', options, SIGNAL_ONLY);
    const replica = await this.#replica();
    const access = accessAt(replica);
    requireLength(replica, command);
    if (access.values.length === 0) throw privateDryRun();
    const asked = { client: this.publicKey, topics: access.topics, ...shownKeys(access) };
    return new ClientService(replica).dryRun(command, asked).catch((error: unknown) => {
      const isHidden = error instanceof QuorumcastError && error.code === 'ERR_FORBIDDEN';
      throw isHidden ? privateDryRun() : error;
    });
  }

  async outcome(id: string, options: CallOptions = {}): Promise<FoundOutcome | undefined> {
    checkCall('outcome', options, SIGNAL_ONLY);
    const replica = await this.#replica();
    const asked = { client: this.publicKey, topics: accessAt(replica).topics, ...signalIn(options) };
    const found = await new ClientService(replica).outcome(id, asked);
    return found && { result: undefined, ...found, ...vouchedBy(replica, found.receipt) };
  }

  /**
   * Reads a value with its proof. Unlike a real client's read, this one reflects every command that the member has
   * applied, whoever submitted it.
   */
  async get<Value>(key: Key, options: CallOptions = {}): Promise<ReadValue<Value>> {
    checkCall('get', options, SIGNAL_ONLY);
    argument('key', () => encodeKey(key));
    const replica = await this.#replica();
    const { index: applied, seal } = replica.status();
    const least = replica.served?.machine.unsealedWork === 0 ? (seal?.index ?? applied) : applied;
    const only = shownKeys(accessAt(replica));
    if (only.shown?.every((part) => part !== key[0])) throw hidden('this key', 'values');
    const asked = { ...signalIn(options), ...only, index: least, unproven: true };
    const proven = await new ClientService(replica).prove(key, asked);
    const { index, now, proof, receipt } = proven;
    const value = proven.value as Value | undefined;
    const read = { key: proven.key, value, index, now, proof, receipt, ...vouchedBy(replica, receipt) };
    return proof === '' ? { ...read, unproven: true } : read;
  }

  /** Asks one correct member. Unlike a real client's query, this one reflects every command that any member has applied. */
  async query(name: string, args?: unknown, options: CallOptions = {}): Promise<QueryAnswer> {
    checkCall('query', options, SIGNAL_ONLY);
    const call = { ...callOf(name, args), client: this.publicKey };
    return resultOf(call, await this.#ask(call, options.signal));
  }

  watch(name: string, args?: unknown, options: CallOptions = {}): AsyncGenerator<QueryAnswer, void> {
    checkCall('watch', options, SIGNAL_ONLY);
    const call = { ...callOf(name, args), client: this.publicKey };
    return stoppable(options.signal, (signal) => this.#watch(call, signal));
  }

  /** Continues at another member if the current one fails, and ends when the cluster is closed. */
  async *#watch(call: QueryCall, signal: Signal | undefined): AsyncGenerator<QueryAnswer, void> {
    const isOver = (): boolean => this.#world.closed || signal?.aborted === true;
    let last: string | undefined;
    while (!isOver()) {
      try {
        const { replica, ...stated } = await this.#ask(call, signal);
        const digest = hexDigestWith(replica.node.ports.platform.sha256)(stated.answer);
        if (digest !== last) yield resultOf(call, stated);
        last = digest;
        const watches = [{ ...call, index: stated.index, digest }];
        // Like a real client, wait at all members, because the one that has answered may be cut off later.
        const round = aborter(signal);
        const waits = this.#replicas().map((one) =>
          QueryService.of(one).changes({ watches, topics: [] }, { signal: round.signal }),
        );
        await Promise.any(waits).catch(() => undefined);
        round.abort();
      } catch (error) {
        if (!isOver() && !isPassing(error)) throw error;
      }
    }
  }

  async #ask(call: QueryCall, signal: Signal | undefined) {
    for (let ticks = 0; ; ticks += 1) {
      const replica = await this.#replica();
      const applied = this.#replicas().map(({ served }) => served?.index ?? 0);
      this.#index = Math.max(this.#index, ...applied);
      try {
        const run = await QueryService.of(replica).run(call, { index: this.#index, signal });
        return { ...run, epoch: EPOCH, members: [replica.node.name], replica };
      } catch (error) {
        if (ticks >= PATIENCE_TICKS || !isPassing(error)) throw error;
        await this.#world.pass(1);
      }
    }
  }

  events<Value>(topic: string, options: EventsOptions = {}): AsyncGenerator<TopicEvent<Value>, void> {
    return stoppable(options?.signal, (signal) => this.#events<Value>(topic, options, signal));
  }

  /** Switches to another member if the current one goes down, and ends when the cluster is closed. */
  async *#events<Value>(
    topic: string,
    options: EventsOptions,
    signal: Signal,
  ): AsyncGenerator<TopicEvent<Value>, void> {
    checkCall('events', options, ['from', 'signal']);
    let { from = 'start' } = options;
    while (!this.#world.closed && !signal.aborted) {
      const replica = await this.#replica();
      const subscription = new Subscription(replica, topic, from, signal);
      requireTopic(replica, topic);
      for await (const event of subscription.events()) {
        requireTopic(replica, topic);
        yield event as TopicEvent<Value>;
      }
      from = subscription.cursor;
    }
  }

  /** Runs the cluster until it serves clients, and returns this member's replica of the client's machine. */
  async replicaAt(id: NodeId): Promise<Replica> {
    await this.#replica();
    const replica = this.#replicas().find(({ node, served }) => node.id === id && served !== undefined);
    if (replica !== undefined) return replica;
    throw usage(`member ${id} is down or faulty, or does not run the state machine`, 'name another member');
  }

  /** Runs the cluster until a correct member serves clients and reaches a quorum that runs the machine. */
  async #replica(): Promise<Replica> {
    const world = this.#world;
    const { n, f } = world.plan.committee;
    if (world.closed) throw new QuorumcastError('ERR_CLOSED', 'this cluster is closed');
    for (let ticks = 0; ticks < PATIENCE_TICKS; ticks += 1) {
      await world.pass(Math.min(ticks, 1));
      const replicas = this.#replicas();
      const serving = replicas.find(({ node, served, isCurrent, refusal }) => {
        const reached = replicas.filter((other) => world.isLinked(node.id, other.node.id)).length + 1;
        const isOpen = served?.machine.clients !== undefined && served.machine.now > 0;
        return isOpen && isCurrent && refusal === undefined && 2 * reached > n + f;
      });
      if (serving !== undefined) return serving;
    }
    throw new QuorumcastError('ERR_TIMEOUT', 'no member of this cluster can serve a client', {
      hint: 'the rules need `clients: true`, and a quorum of correct members must be connected and run them',
      retryable: true,
    });
  }

  #replicas(): Replica[] {
    const replicas = runningReplicas(this.#world).filter(({ name }) => name === (this.#machine ?? name));
    const names = [...new Set(replicas.map(({ name }) => name))];
    if (names.length === 1) return replicas;
    if (names.length > 1)
      throw usage(`this cluster runs ${names.join(' and ')}`, 'name one in the option machine');
    throw usage(
      `no member runs ${this.#machine === undefined ? 'a state machine' : `the state machine "${this.#machine}"`}`,
      'call `replicate` or `openMachine` for each of `cluster.nodes` first',
    );
  }
}

/** Whether a member's error is one after which another member, or the same one later, can answer. */
function isPassing(error: unknown): boolean {
  return error instanceof QuorumcastError && (error.code === 'ERR_NOT_READY' || error.code === 'ERR_CLOSED');
}

function accessAt({ publicAccess }: Replica): Access {
  return publicAccess ?? OPEN;
}

/** Without a declaration the limit is a setting of the operators, which a test cluster does not know. */
function requireLength({ publicAccess }: Replica, command: unknown): void {
  const bytes = lengthOf(argument('command', () => copyOf(command)));
  const limit = publicAccess?.commandBytes ?? Number.POSITIVE_INFINITY;
  if (bytes > limit) throw commandTooLong(bytes, limit);
}

function requireTopic(replica: Replica, topic: string): void {
  if (!isShown(accessAt(replica).topics, topic)) throw hidden('this topic', 'topics');
}

/** Has the code that a real client reports when the members decline a request. */
function hidden(what: string, field: 'values' | 'topics'): ClientError {
  return new ClientError('ERR_UNVERIFIED', `this cluster does not show ${what}`, {
    hint: `the rules declare that in \`publicAccess.${field}\``,
  });
}

function vouchedBy(
  { node, name }: Replica,
  receipt: string,
): Pick<Outcome, 'machine' | 'member' | 'epoch' | 'signers'> {
  const policy = node.record?.cosigning.policy;
  assert(policy !== undefined, 'an ordered test cluster must have a record (transparency log)');
  const { checkpoint } = parseReceipt(receipt);
  const signers = verifyCheckpoint(portableCrypto, checkpoint, { ...policy, origin: checkpoint.origin });
  return { machine: name, member: node.name, epoch: EPOCH, signers };
}

function signalIn({ signal }: CallOptions): { readonly signal?: Signal } {
  return signal === undefined ? {} : { signal };
}
