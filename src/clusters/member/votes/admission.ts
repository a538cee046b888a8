import { bytesEqual, toHex } from '../../../base/bytes.ts';
import { checkCall } from '../../../base/call-options.ts';
import { visible } from '../../../base/visible.ts';
import { CLOCK } from '../../../host/platform/clock.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import { verifyBytes } from '../../../host/signatures/signature.ts';
import { abortError } from '../../../node/calls/wait.ts';
import { type NodeClock, pause } from '../../../node/clock.ts';
import { follows } from '../../../proof/definition.ts';
import { handoverCounts } from '../../../proof/handover.ts';
import { requireSuccessor, withValidApprovals } from '../../host/membership/definition/approvals.ts';
import { isShortDigest, namesDigest, plainDigest } from '../../host/membership/definition/ballot.ts';
import {
  type ClusterDefinition,
  parseClusterDefinition,
} from '../../host/membership/definition/definition.ts';
import { nextCluster } from '../../host/membership/definition/next.ts';
import { signCluster } from '../../host/membership/definition/signatures.ts';
import { type Card, makeCard, serializeCard } from '../../host/membership/identity/card.ts';
import type { Identity } from '../../host/membership/identity/identity.ts';
import { visit } from '../../host/transport/visit.ts';
import { handoverIn } from '../sync/chain-download.ts';
import { type Answer, decodeAnswer, encodeVisit } from './visit.ts';

const ASK_MS = 500;
/**
 * How long a joining node tolerates errors from the member that it asks. A member that has just started, or has just
 * been told of the proposal, may not know the proposal yet.
 */
const PATIENCE_MS = 3_000;

/** Options of `awaitAdmission`. */
export interface AdmissionOptions {
  /** `host:port` of any member, as in the definition. It need not be trusted. */
  readonly member: string;
  /**
   * The full digest of the proposal that admits this node. If `lost` is set, it is instead the digest of the cluster
   * definition in force.
   */
  readonly digest: string;
  /** The key of the new member; a new one for a lost member. */
  readonly identity: Identity;
  /**
   * Set it if this node replaces a lost member of the same name: the members are asked to evict the old key and admit
   * the new one. `addresses` defaults to those of the lost member.
   */
  readonly lost?: boolean | { readonly addresses: readonly string[] };
  /** Called before a proposal is signed. An exception refuses it. */
  readonly onProposal?: (next: ClusterDefinition, before: ClusterDefinition) => void;
  /** Called when the reasons for waiting have changed. */
  readonly onWaiting?: (reasons: readonly string[]) => void;
  readonly signal?: AbortSignal;
}

/** The clock and the connection to the member. Simulations replace them. */
export interface AdmissionPorts {
  readonly clock: NodeClock;
  readonly visit: (question: Uint8Array, member: string) => Promise<Uint8Array>;
}

/**
 * Signs the proposal that makes this key a member, and waits until it has won. Resolves to the complete definition: save it, and
 * start with it and an empty data directory. The members count on this one from its signature on, so first make sure that its
 * port is free and its data directory can be written.
 * @throws QuorumcastError ERR_UNREACHABLE if the member never answers, ERR_NOT_FOUND or ERR_CLUSTER_MISMATCH if the proposal is
 * unknown or has lost, ERR_NOT_A_MEMBER, ERR_UNVERIFIED if the member lies, ERR_USAGE for a short digest, ERR_ABORTED
 */
export async function awaitAdmission(options: AdmissionOptions): Promise<ClusterDefinition> {
  checkCall('awaitAdmission', options, [
    'member',
    'digest',
    'identity',
    'lost',
    'onProposal',
    'onWaiting',
    'signal',
  ]);
  const { identity, signal } = options;
  return admit(options, {
    clock: CLOCK,
    visit: (question, member) => visit(member, identity, question, signal),
  });
}

/** Implements `awaitAdmission` with the given clock and connection. */
export async function admit(options: AdmissionOptions, ports: AdmissionPorts): Promise<ClusterDefinition> {
  const { signal, onWaiting } = options;
  const { clock } = ports;
  const client = new AdmissionClient(options);
  const others = new OtherMembers(client, ports);
  let told = '';
  let answeredMs = clock.nowMs();
  let wasAnswered = false;
  for (;;) {
    const answer = await others.askWith(options.member);
    if ('admitted' in answer) return answer.admitted;
    if (signal?.aborted === true) throw abortError(signal, 'waiting for the votes');
    let reasons: readonly string[];
    if (answer instanceof QuorumcastError) {
      // After its first answer the member may be unreachable for any length of time, for example to restart or to
      // change epochs.
      if (wasAnswered && answer.retryable) answeredMs = clock.nowMs();
      if (clock.nowMs() - answeredMs >= PATIENCE_MS) throw answer;
      reasons = wasAnswered ? [answer.message] : [];
    } else {
      [wasAnswered, answeredMs] = [true, clock.nowMs()];
      const news = client.handleAnswer(answer);
      if (typeof news === 'object') return news;
      reasons = news === 'signed' ? [] : (answer.reasons ?? []).map((reason) => visible(reason));
    }
    // Ignore durations such as "away for 12 s" when checking whether the reasons have changed.
    const gist = reasons.join('\n').replaceAll(/\d+ s\b/g, '');
    if (reasons.length > 0 && gist !== told) onWaiting?.(reasons);
    if (reasons.length > 0) told = gist;
    await pause(clock, ASK_MS);
  }
}

/**
 * Contacts all current members for a joining node, if the cluster has `changes: 'quorum'`. Such a change does not wait
 * for the member that the operator named, and each member must see for itself that the joining node is running. Their
 * answers are ignored unless they contain the winning definition.
 */
class OtherMembers {
  readonly #client: AdmissionClient;
  readonly #ports: AdmissionPorts;
  /** The addresses with an open request. */
  readonly #asked = new Set<string>();
  /** Resolves to the definition that has won, or rejects if the caller has refused it. */
  #outcome: Promise<Admitted> | undefined;
  #onOutcome: (outcome: Promise<Admitted>) => void = () => undefined;

  constructor(client: AdmissionClient, ports: AdmissionPorts) {
    this.#client = client;
    this.#ports = ports;
  }

  /**
   * Asks all members. Resolves to the answer of the member at the address `named`, unless another member has already
   * sent the winning definition.
   */
  askWith(named: string): Promise<Answer | QuorumcastError | Admitted> {
    if (this.#outcome !== undefined) return this.#outcome;
    for (const member of this.#client.members)
      if (member !== named && !this.#asked.has(member)) void this.#visit(member);
    return new Promise((resolve, reject) => {
      this.#onOutcome = resolve;
      ask(named, this.#ports, this.#client.question()).then(resolve, reject);
    });
  }

  async #visit(member: string): Promise<void> {
    this.#asked.add(member);
    const answer = await ask(member, this.#ports, this.#client.question()).catch(() => undefined);
    this.#asked.delete(member);
    if (this.#outcome || answer instanceof QuorumcastError || answer?.handover === undefined) return;
    try {
      const admitted = this.#client.handleAnswer(answer);
      if (typeof admitted !== 'object') return;
      this.#outcome = Promise.resolve({ admitted });
    } catch (error) {
      if (error instanceof QuorumcastError && error.code === 'ERR_UNVERIFIED') return;
      this.#outcome = Promise.reject(error);
      this.#outcome.catch(() => undefined);
    }
    this.#onOutcome(this.#outcome);
  }
}

interface Admitted {
  readonly admitted: ClusterDefinition;
}

async function ask(
  member: string,
  ports: AdmissionPorts,
  question: Uint8Array,
): Promise<Answer | QuorumcastError> {
  let answer: Answer | undefined;
  try {
    answer = decodeAnswer(await ports.visit(question, member));
  } catch (error) {
    if (error instanceof QuorumcastError && error.code === 'ERR_UNREACHABLE') return error;
    throw error;
  }
  if (answer === undefined) return lie(member, 'its response is malformed');
  if (answer.refusal === undefined) return answer;
  const { code, message, hint } = answer.refusal;
  const details = { hint: visible(hint), retryable: code === 'ERR_NOT_READY' };
  return new QuorumcastError(code, `the member at ${member} refuses: ${visible(message)}`, details);
}

/**
 * The joining side of an admission: `question` builds each request, and `handleAnswer` handles its answer. The member is not
 * trusted, so every answer is checked against the digest that the operator gave before anything is signed.
 */
class AdmissionClient {
  /** The addresses of the current members if the cluster has `changes: 'quorum'`; otherwise empty. */
  members: readonly string[] = [];
  readonly #options: AdmissionOptions;
  readonly #digest: string;
  readonly #isLost: boolean;
  #card: Card | undefined;
  #signed: ClusterDefinition | undefined;

  constructor(options: AdmissionOptions) {
    this.#options = options;
    this.#digest = plainDigest(options.digest);
    this.#isLost = (options.lost ?? false) !== false;
    requireWholeDigest(options.digest);
  }

  question(): Uint8Array {
    const signature = this.#signed?.signatures.get(this.#options.identity.name);
    return encodeVisit({
      digest: this.#digest,
      isLost: this.#isLost,
      card: this.#card && serializeCard(this.#card),
      signature: signature && toHex(signature),
    });
  }

  /**
   * Verifies the member's response, and signs the proposal in it if that is new. Returns the definition once it has its
   * approvals.
   */
  handleAnswer(answer: Answer): ClusterDefinition | 'signed' | 'waiting' {
    const { member, identity, onProposal } = this.#options;
    const before = this.#checked(() => parseClusterDefinition(answer.before ?? '', 'its answer'));
    const { next: text } = answer;
    const next =
      text === undefined ? undefined : this.#checked(() => parseClusterDefinition(text, 'its answer'));
    const named = this.#isLost ? before : next;
    if (named === undefined || !namesDigest(this.#digest, named.digest) || (next && !follows(before, next)))
      throw lie(member, 'it has sent a definition with a different digest');
    if (before.changes === 'quorum') this.members = before.members.flatMap(({ addresses }) => addresses);
    if (this.#isLost) this.#card ??= this.#cardIn(before);
    if (next === undefined) return 'waiting';
    if (this.#card !== undefined) {
      const asked = { cards: [this.#card], givenUp: [...next.givenUp, identity.name] };
      // Sign only the proposal that this node requested. A definition that members have already approved is accepted
      // even if it differs, because it can only be complete if this key has signed it before.
      const isAsked =
        next.approvals.size > 0 ||
        bytesEqual(this.#checked(() => nextCluster(before, asked)).digest, next.digest);
      if (!isAsked) throw lie(member, 'its proposal is not the one that was requested');
    }
    if (next.approvals.size > 0) this.#checked(() => requireSuccessor(before, next));
    // With `changes: 'quorum'`, two competing definitions may both have enough votes. Only the handover
    // proves which one has won.
    if (before.changes === 'quorum' && (next.approvals.size > 0 || answer.handover !== undefined)) {
      const handover = handoverIn(answer.handover ?? '');
      if (next.approvals.size === 0 || !(handover && handoverCounts(verifyBytes, handover, before, next)))
        throw lie(member, 'it has not proved that the proposal has won');
    }
    const isNew = this.#signed === undefined || !bytesEqual(this.#signed.digest, next.digest);
    if (isNew) onProposal?.(next, before);
    if (isNew) this.#signed = signCluster(next, identity);
    if (next.approvals.size > 0) return withValidApprovals(before, next);
    return isNew ? 'signed' : 'waiting';
  }

  #cardIn(before: ClusterDefinition): Card {
    const { identity, lost } = this.#options;
    const old = before.memberNamed(identity.name);
    if (old !== undefined)
      return makeCard(identity, typeof lost === 'object' ? lost.addresses : old.addresses);
    throw new QuorumcastError(
      'ERR_NOT_A_MEMBER',
      `"${identity.name}" is not a member of cluster "${before.name}"`,
      {
        hint: `its members are ${before.members.map(({ name }) => name).join(', ')}; a new one sends its card to one of them`,
      },
    );
  }

  #checked<Value>(check: () => Value): Value {
    try {
      return check();
    } catch (error) {
      if (!(error instanceof QuorumcastError)) throw error;
      throw lie(this.#options.member, visible(error.message.slice(0, 200)));
    }
  }
}

/**
 * A short digest is unsafe for joining: the author of the definition could craft a second one with the same short
 * digest, in which it controls all other members.
 */
function requireWholeDigest(digest: string): void {
  if (!isShortDigest(digest)) return;
  throw new QuorumcastError('ERR_USAGE', 'joining needs the whole digest, not the short one', {
    hint: 'ask a member for the 64 digits that its `quorumcast cluster proposals` shows',
  });
}

function lie(member: string, why: string): QuorumcastError {
  return new QuorumcastError('ERR_UNVERIFIED', `the member at ${member} cannot be trusted: ${why}`, {
    hint: 'ask another member',
  });
}
