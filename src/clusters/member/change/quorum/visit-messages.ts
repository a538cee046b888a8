// The messages of visits, with which a member that missed an epoch change
// catches up. See docs/reference/formats/wire.md#visits-of-absent-members.
import * as v from 'valibot';
import { decodeUtf8, encodeUtf8 } from '../../../../base/utf8.ts';
import type { Handover } from '../../../../proof/handover.ts';
import type { ClusterDefinition } from '../../../host/membership/definition/definition.ts';
import { digestField } from '../../../host/membership/identity/identity.ts';

/** A definition, and the complete handover that leads to it. */
export interface Link {
  readonly definition: ClusterDefinition;
  readonly handover: Handover;
}

/** The most bytes of definitions, entries or messages in one answer, unless a single definition is longer. */
export const VISIT_PART_BYTES = 393_216;

const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const recordRequest = v.variant('ask', [
  v.object({ ask: v.literal('entries'), from: count, until: count, size: count }),
  v.object({ ask: v.literal('messages'), from: count, count }),
]);

const question = v.union([
  /**
   * Asks for the definitions that follow the one with this digest, each with its handover (see `Link`). With `isNew`,
   * the answer also contains the definition with this digest, in `before`.
   */
  v.object({ after: digestField, isNew: v.optional(v.boolean()) }),
  /** Asks for a part of the record. `at` is the offset in the whole answer. */
  v.object({ record: recordRequest, at: count }),
]);

const answer = v.object({
  /** The newest epoch that has begun at the answering member. */
  epoch: count,
  before: v.optional(v.string()),
  links: v.optional(v.array(v.object({ definition: v.string(), handover: v.string() }))),
  /** Absent if the member lacks that part of the record. */
  part: v.optional(v.object({ total: count, bytes: v.string() })),
});

export type RecordRequest = v.InferOutput<typeof recordRequest>;
export type VisitQuestion = v.InferOutput<typeof question>;
export type VisitAnswer = v.InferOutput<typeof answer>;

export function encodeChangeVisit(change: VisitQuestion | VisitAnswer): Uint8Array {
  return encodeUtf8(JSON.stringify({ version: 1, change }));
}

function decoder<Schema extends v.GenericSchema>(
  schema: Schema,
): (bytes: Uint8Array) => v.InferOutput<Schema> | undefined {
  const envelope = v.pipe(
    v.string(),
    v.parseJson(),
    v.object({ version: v.literal(1), change: v.unknown() }),
  );
  return (bytes) => {
    const outer = v.safeParse(envelope, decodeUtf8(bytes));
    const read = outer.success ? v.safeParse(schema, outer.output.change, { abortEarly: true }) : undefined;
    return read?.success ? read.output : undefined;
  };
}

/** Returns undefined for a malformed request, or one of another kind. */
export const visitQuestionIn = decoder(question);
/** Returns undefined for a malformed response. */
export const visitAnswerIn = decoder(answer);
