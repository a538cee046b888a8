import { bytesEqual } from '../../../base/bytes.ts';
import { visit } from '../../host/transport/visit.ts';
import type { NodeInternals, VisitPort } from '../epochs/internals.ts';

/** Visits a member over TLS, at each of its addresses in turn. */
export function tlsVisits({ addressOverrides }: NodeInternals): VisitPort {
  return {
    async ask({ name, addresses, publicKey }, identity, question, signal) {
      const askAt = async (address: string): ReturnType<VisitPort['ask']> => {
        let isProven = false;
        const answer = await visit(address, identity, question, signal, (key) => {
          isProven = typeof key === 'object' && bytesEqual(key, publicKey);
        });
        return isProven ? answer : { unproven: answer };
      };
      const [first = '', ...further] = addressOverrides?.get(name) ?? addresses;
      let answer = askAt(first);
      for (const address of further)
        answer = answer.catch((error: unknown) => (signal.aborted ? Promise.reject(error) : askAt(address)));
      return answer;
    },
  };
}
