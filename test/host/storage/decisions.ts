import { AGREEMENT_FORMS } from '../../../src/base/codec/agreement-frame.ts';

/** The decisions in one file. */
export const PAGE = 4_096;

/** The decision with this number. The forms take turns. */
export function decisionOf(at: number, prefix = 'topic') {
  const form = ['bit', 'value', 'common-bit', 'common-value'][at % AGREEMENT_FORMS.length];
  const value = form.endsWith('bit') ? (at >> 2) % 2 : new TextEncoder().encode(`value ${at}`);
  return { topic: `${prefix} ${at}`, form, decision: { value, round: at % 1_000 } };
}

export function settle(store, first: number, count: number, prefix?: string) {
  for (let at = first; at < first + count; at += 1)
    store.append({ kind: 'settled', ...decisionOf(at, prefix) });
}
