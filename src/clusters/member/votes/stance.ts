import * as v from 'valibot';
import { decodeUtf8, encodeUtf8 } from '../../../base/utf8.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import { requireFollows } from '../../host/membership/definition/approvals.ts';
import {
  type ClusterDefinition,
  parseClusterDefinition,
} from '../../host/membership/definition/definition.ts';
import { digestField, nameField, signatureField } from '../../host/membership/identity/identity.ts';

// The limits below ensure that a stance fits into one channel message.
/** The longest proposal as quoted JSON: about eighty members. */
const DEFINITION_LENGTH_MAX = 22_000;
export const VOTES_MAX = 16;
export const READY_MAX = 8;
const SIGNATURES_MAX = 48;

/** A signature of a proposed definition. It is not verified. */
export interface Signed {
  readonly digest: string;
  readonly name: string;
  readonly signature: string;
}

/**
 * A stance is the whole voting state of one member, as it is sent to peers. Each new stance replaces the previous one.
 * Digests are lower-case hex.
 */
export interface Stance {
  /** The proposal of the member's operator. */
  readonly proposal?: ClusterDefinition | undefined;
  /** A proposal to readmit a member that has lost its disk. This member relays it on behalf of that member. */
  readonly request?: ClusterDefinition | undefined;
  readonly votes: readonly string[];
  /**
   * The member's signature of each of `votes`, at the same position. Present only if the cluster changes epochs with a
   * quorum (`changes: 'quorum'`).
   */
  readonly ballots?: readonly string[] | undefined;
  /**
   * The proposals that the member has seen with enough votes. It watches the total order for the broadcast that makes
   * one of them the winner.
   */
  readonly ready: readonly string[];
  /** The member's own signatures, followed by those of new members. */
  readonly signatures: readonly Signed[];
  readonly winner?:
    | {
        readonly digest: string;
        /**
         * Whether the member has itself read the deciding broadcast in the total order, and not just followed its
         * peers.
         */
        readonly isOrdered: boolean;
        /** The member's approval; present only if its operator has voted for the winner. */
        readonly approval?: string | undefined;
      }
    | undefined;
}

const definitionField = v.optional(v.pipe(v.string(), v.maxLength(DEFINITION_LENGTH_MAX)));

const stanceJson = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    version: v.literal(1),
    epoch: digestField,
    proposal: definitionField,
    request: definitionField,
    votes: v.pipe(v.array(digestField), v.maxLength(VOTES_MAX)),
    ballots: v.optional(v.pipe(v.array(signatureField), v.maxLength(VOTES_MAX))),
    ready: v.pipe(v.array(digestField), v.maxLength(READY_MAX)),
    signatures: v.pipe(
      v.array(v.object({ digest: digestField, name: nameField, signature: signatureField })),
      v.maxLength(SIGNATURES_MAX),
    ),
    winner: v.optional(
      v.object({ digest: digestField, isOrdered: v.boolean(), approval: v.optional(signatureField) }),
    ),
  }),
);

/** `epoch` is the digest of the definition in force. */
export function encodeStance(stance: Stance, epoch: string): Uint8Array {
  const { proposal, request, signatures } = stance;
  return encodeUtf8(
    JSON.stringify({
      version: 1,
      epoch,
      ...stance,
      proposal: proposal && proposalText(proposal),
      request: request && proposalText(request),
      signatures: signatures.slice(0, SIGNATURES_MAX),
    }),
  );
}

/** Returns undefined for a stance of another epoch. @throws QuorumcastError for one that no correct member sends */
export function decodeStance(
  body: Uint8Array,
  present: ClusterDefinition,
  epoch: string,
): Stance | undefined {
  const read = v.safeParse(stanceJson, decodeUtf8(body), { abortEarly: true });
  if (!read.success) throw new QuorumcastError('ERR_CLUSTER_INVALID', 'its votes are malformed');
  const { proposal, request, votes, ballots, ready, signatures, winner } = read.output;
  if (read.output.epoch !== epoch) return undefined;
  const definitionIn = (text: string | undefined): ClusterDefinition | undefined =>
    text === undefined ? undefined : parseProposal(text, present);
  return {
    proposal: definitionIn(proposal),
    request: definitionIn(request),
    votes,
    ...(ballots && { ballots }),
    ready,
    signatures,
    winner,
  };
}

/** The text of a definition as members pass it on. */
export function proposalText(definition: ClusterDefinition): string {
  return JSON.stringify({
    ...definition.toJSON(),
    signatures: undefined,
    approvals: undefined,
    rulesFiles: undefined,
  });
}

/** @throws QuorumcastError ERR_CLUSTER_INVALID, ERR_CLUSTER_MISMATCH unless the text is a possible successor */
export function parseProposal(text: string, present: ClusterDefinition): ClusterDefinition {
  const definition = parseClusterDefinition(text, 'the proposal').withoutRulesFiles().unsigned();
  requireFollows(present, definition);
  const { length } = JSON.stringify(proposalText(definition));
  if (length <= DEFINITION_LENGTH_MAX) return definition;
  throw new QuorumcastError(
    'ERR_CLUSTER_INVALID',
    `a proposal of ${length} characters exceeds the limit of ${DEFINITION_LENGTH_MAX}`,
    { hint: 'make the change with files: `quorumcast cluster next`' },
  );
}
