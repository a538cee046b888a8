import type { BinaryAgreementView } from '../agreement/mmr/binary-agreement.ts';

// The former name, for existing programs.

/** @deprecated Use `BinaryAgreementView`. */
export type AgreementView = BinaryAgreementView;
