// One user with a `quorumcast/client`. This file runs in Node and in the browser.
import { keepCalling } from '../state/calling.mjs';

const PAYEE = 'bakery';

/** `library` is the module `quorumcast/client` of some checkout. */
export function newPayer({ createClient, generateKey }, access) {
  const key = generateKey();
  const client = createClient({ ...access, key });
  return {
    /** The sender and the recipient of each payment. */
    accounts: [key.publicKey, PAYEE],
    /** Resolves to the milliseconds that each payment took. The client throws unless a payment is accepted. */
    pay({ count, callers }) {
      let begun = 0;
      return keepCalling(
        callers,
        () => begun++ < count,
        () => client.submit({ to: PAYEE, amount: 1 }),
      );
    },
  };
}
