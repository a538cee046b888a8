import { visible } from '../../base/visible.ts';
import type { AgreementJson } from '../../clusters/host/options/agreement-json.ts';

/** A decision in one line: a bit, text, or base64 for other bytes. */
export function decidedText(decision: AgreementJson): string {
  if ('value' in decision) return String(decision.value);
  const { text, base64 } = decision;
  return text === undefined || /\p{Cc}/u.test(text) ? `base64:${base64}` : visible(text);
}
