import * as v from 'valibot';
import { decodeUtf8, encodeUtf8 } from '../../../base/utf8.ts';
import { signatureField } from '../../host/membership/identity/identity.ts';

const text = (length: number) => v.pipe(v.string(), v.maxLength(length));

const questionSchema = v.object({
  version: v.literal(1),
  /** The digest of a proposal or, if the visitor is a lost member, of the definition in force. */
  digest: text(80),
  isLost: v.boolean(),
  /**
   * The card of a lost member that wants to return. It is sent once the visitor knows
   * its addresses.
   */
  card: v.optional(text(4_096)),
  /** The visitor's signature of the proposal, once it has seen it. */
  signature: v.optional(signatureField),
});

const answerSchema = v.object({
  version: v.literal(1),
  refusal: v.optional(
    v.object({
      code: v.picklist(['ERR_NOT_FOUND', 'ERR_NOT_A_MEMBER', 'ERR_CLUSTER_MISMATCH', 'ERR_NOT_READY']),
      message: text(500),
      hint: text(500),
    }),
  ),
  /** The cluster definition of the epoch before the proposed one (`next`). */
  before: v.optional(v.string()),
  /** The proposal; once it has won, with all signatures and approvals. */
  next: v.optional(v.string()),
  /**
   * The handover that proves that the proposal has won. Present only if the
   * cluster changes epochs with a quorum.
   */
  handover: v.optional(v.string()),
  /** What the proposal waits for. */
  reasons: v.optional(v.pipe(v.array(text(500)), v.maxLength(16))),
});

/** The request of a visitor: a node that wants to become a member. */
export type Question = Omit<v.InferOutput<typeof questionSchema>, 'version'>;
export type Answer = Omit<v.InferOutput<typeof answerSchema>, 'version'>;

export function encodeVisit(message: Question | Answer): Uint8Array {
  return encodeUtf8(JSON.stringify({ version: 1, ...message }));
}

/** Returns undefined if the bytes are malformed. */
export function decodeQuestion(bytes: Uint8Array): Question | undefined {
  const read = v.safeParse(v.pipe(v.string(), v.parseJson(), questionSchema), decodeUtf8(bytes));
  return read.success ? read.output : undefined;
}

/** Returns undefined if the bytes are malformed. */
export function decodeAnswer(bytes: Uint8Array): Answer | undefined {
  const read = v.safeParse(v.pipe(v.string(), v.parseJson(), answerSchema), decodeUtf8(bytes), {
    abortEarly: true,
  });
  return read.success ? read.output : undefined;
}
