import type { AgreementForm } from '../../../base/codec/agreement-frame.ts';
import { decodeAgreement } from '../../../base/codec/agreement-message.ts';
import type { Committee } from '../../../base/committee/committee.ts';
import { decodeWideAfter } from '../../agreement/bracha87/codec.ts';
import { CHAINED_PHASES } from '../../agreement/bracha87/late-phases.ts';
import { votedProposerOf } from '../../subset/codec.ts';
import { announcedValue } from './forms.ts';

/**
 * Whether a member's logged statements in an open agreement go beyond the exchange of proposals. If any correct member has
 * decided, that is true at more than f correct members: `docs/design/agreement.md#earlier-epochs`.
 */
export function mayBeDecided(
  form: AgreementForm,
  stated: readonly Uint8Array[],
  committee: Committee,
): boolean {
  if (stated.some((statement) => announcedValue(form, statement) !== undefined)) return true;
  if (form === 'bit')
    return stated.some((statement) => {
      const read = decodeWideAfter(CHAINED_PHASES, statement, committee);
      return !read.ok || read.value.kind !== 'step' || read.value.phase > 1 || read.value.step > 1;
    });
  if (form === 'common-bit')
    return stated.some((statement) => {
      const read = decodeAgreement(statement);
      return !read.ok || read.value.kind === 'conf' || read.value.round > 1;
    });
  const proposers = new Set(stated.flatMap((statement) => votedProposerOf(statement) ?? []));
  return proposers.size >= Math.min(2, committee.n);
}
