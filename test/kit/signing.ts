import { randomBytes } from 'node:crypto';
import { fromHex, toHex } from '../../src/base/bytes.ts';
import { MACHINE_PLATFORM } from '../../src/clusters/host/platform/machine.ts';
import { NODE_PLATFORM } from '../../src/clusters/host/ports/platform.ts';
import { BinaryMessages } from '../../src/clusters/machine/executor/model/messages.ts';
import { Refusal } from '../../src/clusters/machine/executor/model/refusal.ts';
import { encodeSignedPart } from '../../src/clusters/machine/executor/model/signed-list.ts';
import { sortedJson } from '../../src/proof/outcome.ts';
import { commandBytes, signedFields } from '../../src/proof/signed-command.ts';

const { keyPair, sha256 } = NODE_PLATFORM.crypto;

/** Every account begins with 100. The result tells what the rules knew of the payer. */
export const ledger = (more = {}) => ({
  clients: true,
  tickMs: 1_000,
  transact(tx, { to, amount }, { from, client, via }) {
    const left = (tx.get(['balance', from]) ?? 100) - amount;
    if (left < 0) throw new Refusal('no-funds', 'there is not enough');
    tx.put(['balance', from], left);
    tx.put(['balance', to], (tx.get(['balance', to]) ?? 100) + amount);
    return { left, client, via };
  },
  ...more,
});

/** A client with a key of its own. */
export function newClient() {
  const keys = keyPair(randomBytes(32));
  const client = toHex(keys.publicKey);
  return {
    key: client,
    /** Signs for the log, time and version of a seal. `fields` replace what it would sign. */
    sign({ log, now, version }, command, fields = {}) {
      const id = toHex(randomBytes(16));
      const unsigned = { log, client, id, expires: now + 60_000, version, command, ...fields };
      return { ...unsigned, signature: toHex(keys.sign(commandBytes(sha256, unsigned))) };
    },
  };
}

/** The message of a relay that checks nothing. */
export function relayed(commands, machine = 'state') {
  const parts = commands.map((signed) =>
    encodeSignedPart({
      bytes: signedFields(signed, sortedJson(signed.command)),
      signature: fromHex(signed.signature),
    }),
  );
  return new BinaryMessages(machine, MACHINE_PLATFORM).encodeSigned('ab'.repeat(16), parts);
}
