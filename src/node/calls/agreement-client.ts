import { checkCall } from '../../base/call-options.ts';
import { VALUE_BYTES_MAX } from '../../base/codec/agreement-frame.ts';
import { QuorumcastError, UsageError } from '../../base/quorumcast-error.ts';
import { isBytes } from '../../base/realm.ts';
import {
  type AgreementMemory,
  type Agreements,
  checkTopic,
  keyOf,
  OWN_TOPICS_MAX,
  OWN_VALUES_MAX,
  SETTLED_TOPICS_MAX,
  sameValue,
} from '../../protocol/member/agreements/agreements.ts';
import type { AgreementEffect, Subject, TopicValue } from '../../protocol/member/agreements/effect.ts';
import { LOCAL_VALUE_MEMBERS_MAX } from '../../protocol/member/agreements/forms.ts';
import type {
  AgreeingNode,
  AgreementContext,
  AgreementCounts,
  AgreementValue,
  AgreementView,
  AgreeOptions,
  AnyAgreement,
} from './agreement.ts';
import { agreementOf, agreementView, shownValue } from './explain.ts';
import { bytesOfText } from './text.ts';
import { abortError, ignoreUnhandledClose, withSignal } from './wait.ts';

/** Options of `AgreementClient`. */
export interface AgreementClientOptions extends AgreementContext {
  readonly agreements: Agreements;
  /** Decisions made before the start. */
  readonly settled: AgreementMemory['settled'];
  /** Passes a proposal to the member; its messages leave with the next turn. @throws UsageError */
  readonly propose: (topic: string, value: TopicValue) => void;
  /** Whether this member accepts a value. */
  readonly validValue: (topic: string, value: Uint8Array) => boolean;
  /** Why no new proposals are accepted; undefined if they are. */
  readonly refusal: () => QuorumcastError | undefined;
  /** Called once for each decision since the start. */
  readonly onDecided: (agreement: AnyAgreement) => void;
}

/** Larger than the number of decisions that the state machine remembers, so that none of those is missing here. */
const DECIDED_MAX = 2 * SETTLED_TOPICS_MAX;

/** A decision that calls wait for. */
interface Awaited {
  readonly topic: string;
  readonly decided: Promise<AnyAgreement>;
  readonly resolve: (agreement: AnyAgreement) => void;
  readonly reject: (error: QuorumcastError) => void;
}

/** Agreements as the callers of a node see them. */
export class AgreementClient {
  readonly #options: AgreementClientOptions;
  /** By agreement. All its calls wait for the same promise, so those that were aborted leave nothing. */
  readonly #awaited = new Map<string, Awaited>();
  /** Durable decisions: callers get no others. */
  readonly #durable = new Map<string, AnyAgreement>();
  #decided = 0;
  #closed = false;

  constructor(options: AgreementClientOptions) {
    this.#options = options;
    for (const each of options.settled) this.#remember(each, agreementOf(each.topic, each.decision));
  }

  /** See `QuorumcastNode.agree`. The decision has the same type as the proposal. */
  readonly agree = ((
    topic: string,
    value: AgreementValue | boolean | Uint8Array | string,
    options: AgreeOptions = {},
  ): Promise<AnyAgreement> =>
    ignoreUnhandledClose(this.#agree(topic, value, options))) as AgreeingNode['agree'];

  /** See `QuorumcastNode.agreement`. */
  readonly agreement = (topic: string): AgreementView | undefined => {
    const [subject] = this.#options.agreements.named(topic);
    return subject && this.#view(subject);
  };

  /** See `QuorumcastNode.agreements`. */
  readonly list = (limit?: number): readonly AgreementView[] =>
    this.#options.agreements
      .list()
      .slice(0, limit)
      .flatMap((subject) => this.#view(subject) ?? []);

  /** The decision is durable. */
  decided(effect: Extract<AgreementEffect, { readonly kind: 'decided' }>): void {
    const agreement = agreementOf(effect.topic, effect.decision);
    this.#remember(effect, agreement);
    this.#awaited.get(keyOf(effect))?.resolve(agreement);
    this.#awaited.delete(keyOf(effect));
    this.#refuseOtherKind(effect, effect.decision.value);
    if (effect.again) return;
    this.#decided += 1;
    this.#options.onDecided(agreement);
  }

  /** Too few members are left for a decision of the other kind: its callers would wait forever. */
  #refuseOtherKind(decided: Subject, value: TopicValue): void {
    for (const subject of this.#options.agreements.named(decided.topic)) {
      if (isValue(subject) === isValue(decided)) continue;
      this.#awaited.get(keyOf(subject))?.reject(conflictError(otherQuestion(decided.topic, value)));
      this.#awaited.delete(keyOf(subject));
    }
  }

  counts(): AgreementCounts {
    const { size, undecided, dropped } = this.#options.agreements;
    return { underWay: size, undecided, decided: this.#decided, dropped };
  }

  /** Rejects all waiting calls. */
  close(): void {
    this.#end(closedError);
  }

  /** The same at the end of an epoch. */
  retire(): void {
    this.#end(retiredError);
  }

  #end(errorOf: (topic: string) => QuorumcastError): void {
    this.#closed = true;
    for (const { topic, reject } of this.#awaited.values()) reject(errorOf(topic));
    this.#awaited.clear();
  }

  #view(subject: Subject): AgreementView | undefined {
    const found = this.#options.agreements.inspect(subject);
    if (found === undefined) return undefined;
    const view = agreementView(found, this.#durable.get(keyOf(subject)), this.#options);
    const otherwise = view.decision === undefined ? this.#otherwise(subject) : undefined;
    if (otherwise === undefined) return view;
    return { ...view, explain: `${view.explain} Mind that ${otherwise}.` };
  }

  #remember(subject: Subject, agreement: AnyAgreement): void {
    this.#durable.set(keyOf(subject), agreement);
    const [oldest] = this.#durable.keys();
    if (this.#durable.size > DECIDED_MAX && oldest !== undefined) this.#durable.delete(oldest);
  }

  async #agree(
    topic: string,
    given: AgreementValue | boolean | Uint8Array | string,
    options: AgreeOptions,
  ): Promise<AnyAgreement> {
    checkCall('agree', options, ['signal']);
    const refusal = this.#options.refusal();
    if (refusal !== undefined) throw refusal;
    const { signal } = options;
    if (signal?.aborted === true) throw abortError(signal, `agreeing on "${topic}"`);
    const value = proposedValue(given);
    const subject = this.#check(topic, value);
    const known = this.#durable.get(keyOf(subject));
    if (known !== undefined) return known;
    const pending = this.#wait(subject);
    this.#options.propose(topic, value);
    try {
      return await withSignal(pending, signal, `agreeing on "${topic}"`);
    } catch (error) {
      const otherwise = this.#otherwise(subject);
      if (otherwise === undefined || !(error instanceof QuorumcastError)) throw error;
      const { code, message, cause, definite, retryable } = error;
      throw new QuorumcastError(code, message, { cause, definite, retryable, hint: otherwise });
    }
  }

  /** Explains why a topic cannot be decided if other members use it for another kind of agreement. */
  #otherwise(subject: Subject): string | undefined {
    const others = this.#options.agreements.named(subject.topic);
    if (others.every((other) => isValue(other) === isValue(subject))) return undefined;
    const [here, there] = isValue(subject) ? ['text or bytes', '0 or 1'] : ['0 or 1', 'text or bytes'];
    return `others answer "${subject.topic}" with ${there}, this member with ${here}: all have to answer with the same kind`;
  }

  /** Identifies the agreement by form and topic. @throws QuorumcastError */
  #check(topic: string, value: TopicValue): Subject {
    try {
      checkTopic(topic);
    } catch (error) {
      throw asUsage(error);
    }
    const { agreements, validValue } = this.#options;
    const subject = { topic, form: agreements.formOf(topic, typeof value === 'number') };
    for (const known of agreements.named(topic)) this.#checkConflict(known, subject, value);
    if (this.#durable.has(keyOf(subject))) return subject;
    if (!agreements.canRun(subject.form))
      throw new QuorumcastError(
        'ERR_USAGE',
        `more than ${LOCAL_VALUE_MEMBERS_MAX} members agree on bytes with a common coin only, and this node has none`,
        { hint: 'deal one with `quorumcast cluster deal`, or broadcast the value and agree on yes or no' },
      );
    if (typeof value !== 'number' && !validValue(topic, value))
      throw new QuorumcastError(
        'ERR_USAGE',
        `this node's own \`validateValue\` refuses ${shownValue(value)}: no member would vouch for it`,
      );
    if (agreements.hasRoom(subject)) return subject;
    const [max, what] = typeof value === 'number' ? [OWN_TOPICS_MAX, ''] : [OWN_VALUES_MAX, ' on values'];
    throw new QuorumcastError(
      'ERR_BACKLOG_FULL',
      `${max} agreements${what} of this member are under way already`,
      {
        hint: 'wait for one to be decided; `quorumcast agreements` shows what each waits for',
        retryable: true,
      },
    );
  }

  #checkConflict(known: Subject, subject: Subject, value: TopicValue): void {
    const { agreements } = this.#options;
    const proposal = agreements.inspect(known)?.proposal;
    const decision = agreements.decision(known);
    const isSame = keyOf(known) === keyOf(subject);
    if (proposal === undefined && (decision === undefined || isSame)) return;
    if (isSame && (decision !== undefined || proposal === undefined || sameValue(proposal, value))) return;
    throw conflictError(
      proposal === undefined
        ? otherQuestion(known.topic, decision?.value ?? 0)
        : `this member proposed ${shownValue(proposal)} in "${known.topic}", and a proposal cannot be changed`,
    );
  }

  #wait(subject: Subject): Promise<AnyAgreement> {
    if (this.#closed) return Promise.reject(closedError(subject.topic));
    const known = this.#awaited.get(keyOf(subject));
    if (known !== undefined) return known.decided;
    let settle: Pick<Awaited, 'resolve' | 'reject'> | undefined;
    const decided = new Promise<AnyAgreement>((resolve, reject) => {
      settle = { resolve, reject };
    });
    // All calls may have been aborted.
    decided.catch(() => undefined);
    if (settle !== undefined) this.#awaited.set(keyOf(subject), { topic: subject.topic, decided, ...settle });
    return decided;
  }
}

/** A copy. @throws QuorumcastError ERR_USAGE, ERR_PAYLOAD_TOO_LARGE */
function proposedValue(given: AgreementValue | boolean | Uint8Array | string): TopicValue {
  if (given === true || given === 1) return 1;
  if (given === false || given === 0) return 0;
  const hint = 'broadcast what is longer, and agree on its digest, or on whether to do it';
  if (typeof given === 'string' || isBytes(given)) refuseLong(given.length, hint);
  const bytes =
    typeof given === 'string' ? bytesOfText(given) : isBytes(given) ? new Uint8Array(given) : undefined;
  if (bytes === undefined)
    throw new QuorumcastError(
      'ERR_USAGE',
      `members agree on 0 or 1, or on bytes or text, not on ${String(given)}`,
      {
        hint,
      },
    );
  if (bytes.length === 0)
    throw new QuorumcastError('ERR_USAGE', 'members agree on at least one byte', {
      hint: 'say "none" in a word',
    });
  refuseLong(bytes.length, hint);
  return bytes;
}

/** `length`: in bytes, or in characters, which take at least one each. @throws QuorumcastError ERR_PAYLOAD_TOO_LARGE */
function refuseLong(length: number, hint: string): void {
  if (length <= VALUE_BYTES_MAX) return;
  throw new QuorumcastError(
    'ERR_PAYLOAD_TOO_LARGE',
    `members agree on at most ${VALUE_BYTES_MAX} bytes, not ${length}`,
    { hint },
  );
}

function isValue({ form }: Subject): boolean {
  return form === 'value' || form === 'common-value';
}

function otherQuestion(topic: string, decision: TopicValue): string {
  return `the members decided ${shownValue(decision)} in "${topic}", which was another kind of question`;
}

function conflictError(message: string): QuorumcastError {
  return new QuorumcastError('ERR_IDEMPOTENCY_CONFLICT', message, {
    hint: 'wait for the decision, or use a new topic for a new question',
  });
}

function asUsage(error: unknown): unknown {
  return error instanceof UsageError
    ? new QuorumcastError('ERR_USAGE', error.message, { cause: error })
    : error;
}

function retiredError(topic: string): QuorumcastError {
  return new QuorumcastError('ERR_CLOSED', `the epoch ended before "${topic}" was decided here`, {
    hint: 'ask again: it is a new agreement in the next epoch, even if some members have decided in this one',
    definite: false,
    retryable: true,
  });
}

function closedError(topic: string): QuorumcastError {
  return new QuorumcastError('ERR_CLOSED', `the node closed before "${topic}" was decided here`, {
    hint: 'the agreement resumes after the next start; ask again then',
    definite: false,
    retryable: true,
  });
}
