import { checkCall, SIGNAL_ONLY, type Signal, toHex } from '../base/index.ts';
import {
  COMMAND_GRACE_MS,
  COMMAND_LIFE_MS_MAX,
  commandBytes,
  type EpochChain,
  formatReceipt,
  hexField,
  parseReceipt,
  type SignedCommand,
  type VerifiedSeal,
  verifyOutcomeWith,
  verifySealWith,
} from '../proof/index.ts';
import { encodeKey, encodeValue, type Key, type ProvenValue, verifyValueWith } from '../state/index.ts';
import { aborted, ClientError, RefusedError, undecided } from './errors.ts';
import { Miss, type Source } from './inquiry.ts';
import { type ClientKey, randomBytes } from './key.ts';
import { Members } from './members.ts';
import { formatMemory, parseMemory } from './memory.ts';
import { duration, type Settings, settingsOf, TIMER_MS_MAX, usage } from './options.ts';
import { OrderReader } from './order.ts';
import { Shared } from './shared.ts';
import { Trust } from './trust.ts';
import type {
  CallOptions,
  Client,
  ClientOptions,
  OrderedMessage,
  OrderedOptions,
  Outcome,
  ReadValue,
} from './types.ts';

/** For this long a seal tells how to sign, so that most commands take one request. */
const SEAL_KEPT_MS = 30_000;

/**
 * Makes a client that believes only what a quorum of the cluster has signed. It asks nobody before its first call. `Rules` is the
 * type of the machine's rules, and gives commands and results theirs.
 * @throws QuorumcastError ERR_USAGE
 */
export function createClient<Rules = unknown>(options: ClientOptions): Client<Rules> {
  return new VerifyingClient(options) as Client as Client<Rules>;
}

class VerifyingClient implements Client {
  readonly #settings: Settings;
  readonly #key: ClientKey | undefined;
  readonly #members: Members;
  readonly #trust: Trust;
  readonly #fetchSeal = new Shared((signal) => this.#askForSeal(signal));
  /** The highest index of a verified outcome or state. No older state is accepted. */
  #index: number;
  /** The newest seal, and the client's clock when it came. */
  #seal: { readonly seal: VerifiedSeal; readonly at: number } | undefined;

  constructor(options: ClientOptions) {
    this.#settings = settingsOf(options);
    const { digest, machine, clock } = this.#settings;
    const given =
      (options.memory ?? undefined) === undefined ? undefined : parseMemory(options.memory as string);
    // After a recovery the user gives a new digest, and what was seen under the old one may be void.
    const memory = given?.digest === digest && given.machine === machine ? given : undefined;
    this.#key = options.key;
    this.#members = new Members(this.#settings);
    this.#trust = new Trust(this.#members, digest, memory?.epoch, clock);
    this.#index = memory?.index ?? 0;
  }

  async submit(command: unknown, options: CallOptions = {}): Promise<Outcome> {
    checkCall('submit', options, SIGNAL_ONLY);
    const { signal } = options;
    const signed = await this.sign(command, options);
    const epochs = await this.#trust.current(signal);
    if (signal?.aborted === true) throw aborted(signal.reason);
    return this.#send(signed, epochs, signal);
  }

  async sign(given: unknown, options: CallOptions = {}): Promise<SignedCommand> {
    checkCall('sign', options, SIGNAL_ONLY);
    const { clock, lifetimeMs } = this.#settings;
    const key = this.#key;
    if (key === undefined) throw usage('a command needs a key', 'give `createClient` the option key');
    const command = argument('command', () => copyOf(given));
    const kept =
      this.#seal !== undefined && Math.abs(clock() - this.#seal.at) < SEAL_KEPT_MS ? this.#seal : undefined;
    const { seal, at } = kept ?? (await this.#fetchSeal.join(options.signal));
    // Only the time since the seal is taken from this device's clock. The agreed time advances in steps, so it may lag that guess.
    const aheadMs = Math.min(Math.max(0, clock() - at) + lifetimeMs, COMMAND_LIFE_MS_MAX);
    const unsigned = {
      log: seal.log,
      client: key.publicKey,
      id: toHex(randomBytes(16)),
      expires: seal.now + Math.floor(aheadMs),
      version: seal.version,
      command,
    };
    return {
      ...unsigned,
      signature: toHex(await key.sign(commandBytes(this.#trust.crypto.sha256, unsigned))),
    };
  }

  async send(given: SignedCommand, options: CallOptions = {}): Promise<Outcome> {
    checkCall('send', options, SIGNAL_ONLY);
    const { signal } = options;
    const signed = argument('signed command', () => this.#checked(given));
    const epochs = await this.#trust.current(signal).catch((error: unknown) => {
      // The caller may have sent it before.
      if (!(error instanceof ClientError)) throw error;
      const { code, message, faults, retryable, cause } = error;
      throw new ClientError(code, message, {
        faults,
        retryable,
        cause,
        signed,
        hint: undecided(error.hint),
      });
    });
    return this.#send(signed, epochs, signal);
  }

  async #send(signed: SignedCommand, epochs: EpochChain, signal: Signal | undefined): Promise<Outcome> {
    const { machine, lifetimeMs } = this.#settings;
    const since = epochs.newest.epoch;
    // As plain text a browser sends it without asking the member first.
    const request = {
      method: 'POST',
      body: JSON.stringify(signed),
      headers: { 'content-type': 'text/plain' },
    } as const;
    const attempt = async (source: Source): Promise<Omit<Outcome, 'member'>> => {
      const answer = await source.json(`/v1/machines/${machine}/commands`, request);
      const { receipt, refused } = answer;
      if (typeof receipt !== 'string' || (refused !== undefined && typeof refused !== 'string'))
        throw new Miss('lied', 'its answer is no outcome with a receipt', true);
      const claim = {
        result: answer['result'] === undefined ? undefined : copyOf(answer['result']),
        ...(refused !== undefined && { refused }),
      };
      const check = (): ReturnType<typeof verifyOutcomeWith> =>
        verifyOutcomeWith(this.#trust.crypto, receipt, { ...signed, ...claim, epochs, machine });
      const { index, epoch, signers } = await this.#trust.verify(source, epochs, since, check, epochOf);
      return { machine, ...signed, ...claim, index, epoch, signers, receipt: exact(receipt) };
    };
    // Members prove even that it has expired, so it pays to ask for as long as they remember it.
    const timeoutMs = lifetimeMs + COMMAND_GRACE_MS;
    const { value, member } = await this.#members.ask({
      what: 'the outcome',
      attempt,
      signal,
      signed,
      timeoutMs,
    });
    this.#index = Math.max(this.#index, value.index);
    if (value.refused === undefined) return { ...value, member };
    const refusal = new RefusedError(value.refused, { ...value, result: undefined, member });
    if (refusal.retryable) this.#seal = undefined;
    throw refusal;
  }

  async get<Value>(given: Key, options: CallOptions = {}): Promise<ReadValue<Value>> {
    checkCall('get', options, SIGNAL_ONLY);
    const { signal } = options;
    const { machine } = this.#settings;
    argument('key', () => encodeKey(given));
    const [key, least] = [[...given], this.#index];
    const epochs = await this.#trust.current(signal);
    const since = epochs.newest.epoch;
    const path = `/v1/machines/${machine}/proof?key=${encodeURIComponent(JSON.stringify(key))}&index=${least}`;
    const attempt = async (source: Source): Promise<Omit<ReadValue<Value>, 'member'>> => {
      const { value, proof, receipt } = (await source.json(path)) as unknown as ProvenValue;
      // The key is the one that was asked for, whatever the answer says.
      const check = (): VerifiedSeal =>
        verifyValueWith(this.#trust.crypto, { key, value, proof, receipt }, { epochs, machine });
      const { index, now, epoch, signers } = await this.#recentSeal(source, epochs, since, least, check);
      const copy = (value === undefined ? undefined : copyOf(value)) as Value | undefined;
      return { machine, key, value: copy, index, now, epoch, signers, proof, receipt: exact(receipt) };
    };
    const { value, member } = await this.#members.ask({ what: 'the value', attempt, signal });
    this.#index = Math.max(this.#index, value.index);
    return { ...value, member };
  }

  ordered(options: OrderedOptions = {}): AsyncGenerator<OrderedMessage, void> {
    checkCall('ordered', options, ['from', 'payloads', 'pollMs', 'signal']);
    const { from = 'now', pollMs = 1 } = options;
    if (from !== 'now' && !(Number.isSafeInteger(from) && from >= 1))
      throw usage('the option from is an index, which counts from 1, or "now"');
    duration('pollMs', pollMs, TIMER_MS_MAX);
    return new OrderReader(this.#members, this.#trust, options).messages();
  }

  memory(): string {
    const { digest, machine } = this.#settings;
    return formatMemory({ digest, machine, epoch: this.#trust.known, index: this.#index });
  }

  async #askForSeal(signal: Signal): Promise<{ readonly seal: VerifiedSeal; readonly at: number }> {
    const { machine, clock, maxAgeMs } = this.#settings;
    const epochs = await this.#trust.current(signal);
    const [since, least] = [epochs.newest.epoch, this.#index];
    const seals: VerifiedSeal[] = [];
    const attempt = async (source: Source): Promise<void> => {
      const { receipt } = await source.json(`/v1/machines/${machine}/seal?index=${least}`);
      const check = (): VerifiedSeal =>
        verifySealWith(this.#trust.crypto, String(receipt), { epochs, machine });
      seals.push(await this.#recentSeal(source, epochs, since, least, check));
    };
    const question = { what: 'the agreed time', attempt, signal };
    // Without a limit of age one member could give so old a time that every command is forgotten before it is sent.
    if (maxAgeMs < Number.POSITIVE_INFINITY || !(await this.#members.askAll(question)))
      await this.#members.ask(question);
    this.#seal = { seal: seals.reduce((a, b) => (b.index > a.index ? b : a)), at: clock() };
    return this.#seal;
  }

  /** Every old state has true proofs for ever, so a true proof is not enough. */
  async #recentSeal(
    source: Source,
    epochs: EpochChain,
    since: number,
    least: number,
    check: () => VerifiedSeal,
  ): Promise<VerifiedSeal> {
    const seal = await this.#trust.verify(source, epochs, since, check, epochOf);
    if (seal.index < least)
      throw new Miss('stale', `its state ends at index ${seal.index}, and this client has seen ${least}`);
    const ageMs = this.#settings.clock() - seal.now;
    if (ageMs <= this.#settings.maxAgeMs) return seal;
    const age =
      seal.now === 0 ? 'has no agreed time' : `is ${Math.round(ageMs / 1_000)} s old by this device's clock`;
    throw new Miss('stale', `its state ${age}`);
  }

  /** A mistake of the caller must not count against the members. */
  #checked({ log, client, id, expires, version, command, signature }: SignedCommand): SignedCommand {
    const signed = { log, client, id, expires, version, command: copyOf(command), signature };
    commandBytes(this.#trust.crypto.sha256, signed);
    hexField('signature', signature, 64);
    return signed;
  }
}

function epochOf({ epoch }: { readonly epoch: number }): number {
  return epoch;
}

/** Copies a value as members hash it. That also refuses `1e999`, which parses as Infinity and would pass for null. */
function copyOf(value: unknown): unknown {
  return JSON.parse(encodeValue(value));
}

/** Drops whatever a member has written around a receipt, which would verify with it. */
function exact(receipt: string): string {
  return formatReceipt(parseReceipt(receipt));
}

function argument<Value>(name: string, check: () => Value): Value {
  try {
    return check();
  } catch (error) {
    throw usage(`the ${name} is invalid: ${(error as Error).message}`);
  }
}
