import { bytesEqual, fromHex, toHex } from '../../../base/bytes.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import { verifyBytes } from '../../../host/signatures/signature.ts';
import { follows, signedBytes } from '../../../proof/definition.ts';
import { formatHandover } from '../../../proof/handover.ts';
import { namesDigest } from '../../host/membership/definition/ballot.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import { nextCluster } from '../../host/membership/definition/next.ts';
import { parseCard } from '../../host/membership/identity/card.ts';
import { FairRate } from '../epochs/fair-rate.ts';
import type { ClusterNode } from '../epochs/internals.ts';
import { Claims } from './claims.ts';
import { rivalWonError, unknownProposal } from './explain.ts';
import { parseProposal, proposalText, type Signed } from './stance.ts';
import { type Answer, decodeQuestion, encodeVisit, type Question } from './visit.ts';
import type { VisitorInput, Voting } from './voting.ts';

/**
 * The rate limit for joining nodes that know the digest of a cluster definition, divided among their IP networks. Nodes
 * whose keys a member has proposed or voted for have a second limit of the same size, divided among their keys.
 */
const VISITS_PER_SECOND = 20;
const SIGNATURES_MAX = 32;

/** Options of `JoinRequests`. */
export interface JoinRequestsOptions {
  readonly node: ClusterNode;
  readonly voting: () => Voting | undefined;
}

/**
 * Answers visitors during one epoch. A visitor is a node that wants to become a member (see `awaitAdmission`).
 *
 * `answer` gives it the proposal that contains its key, collects its signature, and finally gives it the complete
 * definition. `Voting` reads the collected input through `visits` and `claims`. A visitor has proved that it owns its
 * key, and learns nothing unless it knows a digest. Nothing here is durable, because visitors repeat their requests.
 */
export class JoinRequests {
  readonly #options: JoinRequestsOptions;
  readonly #rate = new FairRate(VISITS_PER_SECOND);
  readonly #expectedRate = new FairRate(VISITS_PER_SECOND);
  readonly #claims = new Claims();
  #signatures: readonly Signed[] = [];

  constructor(options: JoinRequestsOptions) {
    this.#options = options;
  }

  get #nowMs(): number {
    return this.#options.node.ports.clock.nowMs();
  }

  get claims(): readonly ClusterDefinition[] {
    return this.#claims.all;
  }

  get visits(): VisitorInput {
    const voting = this.#options.voting();
    const nowMs = this.#nowMs;
    if (voting !== undefined) this.#claims.review(nowMs, (definition) => voting.supportOf(definition));
    return {
      request: this.#claims.passedOn,
      signatures: this.#signatures,
      lapsesInMs: this.#claims.lapsesInMs(nowMs),
    };
  }

  /**
   * Answers the request of a node that wants to join and has proved that it owns `key`. Returns undefined for a
   * malformed request.
   */
  answer(key: Uint8Array, body: Uint8Array, network: string): Uint8Array | undefined {
    const question = decodeQuestion(body);
    if (question === undefined) return undefined;
    try {
      return encodeVisit(this.#answer(key, question, network));
    } catch (error) {
      if (!(error instanceof QuorumcastError)) throw error;
      const { code, message, hint } = error;
      const isKnown = code === 'ERR_NOT_FOUND' || code === 'ERR_NOT_A_MEMBER' || code === 'ERR_NOT_READY';
      const refusal = { message: message.slice(0, 500), hint: hint.slice(0, 500) };
      return encodeVisit({ refusal: { code: isKnown ? code : 'ERR_CLUSTER_MISMATCH', ...refusal } });
    }
  }

  #answer(key: Uint8Array, question: Question, network: string): Answer {
    const { node } = this.#options;
    const voting = this.#options.voting();
    if (voting === undefined) throw notReady('it takes no part in votes at present');
    const { cluster: present } = voting;
    const isMeant = (next: ClusterDefinition | undefined): next is ClusterDefinition => {
      const named = question.isLost ? next?.previous : next?.digest;
      return named !== undefined && namesDigest(question.digest, named);
    };
    // If a quorum is enough to change epochs, the cluster does not wait for a new member. The epoch that admitted the
    // joining node may then be over by now, so search the earlier definitions too.
    const isLate = present.newKeys !== undefined && present.memberWithKey(key) !== undefined;
    const earlier = isLate ? node.chain().map(({ definition }) => definition) : [];
    const complete = [present, voting.accepted, ...earlier]
      .filter(isMeant)
      .find((next) => next.memberWithKey(key) !== undefined);
    if (complete !== undefined) {
      this.#admit(network, key);
      const before = node.chain().find(({ definition }) => follows(definition, complete))?.definition;
      if (before === undefined) throw notReady('it lacks the previous definition');
      const answer = { before: proposalText(before), next: JSON.stringify(complete) };
      if (complete.newKeys === undefined) return answer;
      const handover = voting.handoverTo(complete);
      if (handover === undefined) throw notReady('it waits for the handover to that epoch');
      return { ...answer, handover: formatHandover(handover) };
    }
    if (question.isLost && !namesDigest(question.digest, present.digest)) {
      throw new QuorumcastError('ERR_NOT_FOUND', 'that is not the digest of the definition in force', {
        hint: 'ask a member for the digest that its `quorumcast cluster proposals` shows',
      });
    }
    const named = question.isLost ? undefined : voting.sharedDefinitions.find(isMeant);
    if (!question.isLost && named === undefined) throw unknownProposal('with that digest', present.epoch);
    this.#admit(network, voting.expectsKey(key) ? key : undefined);
    const before = proposalText(present);
    const next =
      named ?? (question.card === undefined ? undefined : this.#requested(voting, key, question.card));
    if (next === undefined) return { before };
    const rival = voting.rivalOf(next);
    if (rival !== undefined) throw rivalWonError(next, rival);
    // Keep the signature only if peers know this proposal, so that a flood of claims to be a lost member cannot evict
    // the signatures that matter. A joining node repeats its signature anyway.
    const isShared = voting.sharedDefinitions.some(({ digest }) => bytesEqual(digest, next.digest));
    this.#keepSignature(next, key, isShared ? question.signature : undefined);
    // A node asks without a signature before it has checked that it can start.
    if (question.signature !== undefined && voting.expectsKey(key)) voting.hear(key);
    voting.scheduleStep();
    const tally = voting.find(toHex(next.digest));
    const reasons = tally === undefined ? [] : voting.viewOf(tally).reasons;
    return {
      before,
      next: proposalText(next),
      reasons: reasons.slice(0, 16).map((one) => one.slice(0, 500)),
    };
  }

  #admit(network: string, expectedKey: Uint8Array | undefined): void {
    if (expectedKey !== undefined && this.#expectedRate.admits(toHex(expectedKey), this.#nowMs)) return;
    if (!this.#rate.admits(network, this.#nowMs)) throw notReady('it has too many visitors');
  }

  /**
   * Builds the proposal that readmits a lost member under the new key in its card, and
   * remembers it so that members can vote on it.
   */
  #requested(voting: Voting, key: Uint8Array, text: string): ClusterDefinition {
    const { node } = this.#options;
    const { cluster: present } = voting;
    const card = parseCard(text, 'the card');
    if (card.publicKey !== toHex(key))
      throw mismatch('the key in the card is not the key of the node that sent it', '');
    if (
      card.name === node.name ||
      node.peers().some(({ name, connected }) => connected && name === card.name)
    )
      throw mismatch(`${card.name} is running`, 'make sure that the old member is stopped permanently');
    const givenUp = [...voting.givenUp, card.name];
    const definition = parseProposal(proposalText(nextCluster(present, { cards: [card], givenUp })), present);
    if (voting.rivalOf(definition) === undefined) this.#claims.add(definition, this.#nowMs);
    return definition;
  }

  #keepSignature(next: ClusterDefinition, key: Uint8Array, signature: string | undefined): void {
    const name = next.memberWithKey(key)?.name;
    if (name === undefined) {
      throw new QuorumcastError(
        'ERR_NOT_A_MEMBER',
        `proposal ${next.shortDigest} does not contain this key`,
        {
          hint: 'use the key whose card was proposed; if it is that one, somebody has changed the card: tell the members',
        },
      );
    }
    const digest = toHex(next.digest);
    if (signature === undefined || this.#signatures.some((one) => one.digest === digest && one.name === name))
      return;
    if (verifyBytes(key, signedBytes(next), fromHex(signature) ?? new Uint8Array(0)))
      this.#signatures = [{ digest, name, signature }, ...this.#signatures].slice(0, SIGNATURES_MAX);
  }
}

function mismatch(message: string, hint: string): QuorumcastError {
  return new QuorumcastError('ERR_CLUSTER_MISMATCH', message, { hint });
}

function notReady(why: string): QuorumcastError {
  return new QuorumcastError('ERR_NOT_READY', why, {
    hint: 'ask another member of a cluster with a total order',
  });
}
