// The accounts of a bank in a store, without members, order or rules.
import { cp, mkdir } from 'node:fs/promises';
import { openDiskState } from '../../dist/clusters/host/lmdb/open.js';
import { ownerOfStates } from '../../dist/clusters/machine/seals/seal-store.js';
import { encodeKey } from '../../dist/proof/trie/key.js';
import { spread } from '../kit/numbers.mjs';
import { anyTransfer } from './calling.mjs';
import { BALANCE, keyOf } from './rules/bank.mjs';
import { whole } from './text.mjs';

/** One commit opens this many accounts. */
const OPENED = 20_000;
/** Under load a machine seals after about this many transfers. */
const SEALED = 50_000;
/** The last seal of a load has fewer, so most of the pages that the others have freed stay free. */
const EBBING = 1_000;
/** This many commits of a single transfer follow. */
const SINGLES = 15;

async function withStore(dir, work) {
  const store = await openDiskState({ dir, machine: 'bank', owner: ownerOfStates('dev') });
  return work(store).finally(() => store.close());
}

/** Writes the accounts into a store in a new folder, which members can copy. */
export async function storeAccounts(dir, accounts, signal) {
  await mkdir(dir, { mode: 0o700 });
  await withStore(dir, async (store) => {
    for (let from = 0; from < accounts; from += OPENED) {
      signal.throwIfAborted();
      if (from % 1e6 === 0 && from > 0) console.error(`${whole(from)} accounts are open`);
      const length = Math.min(OPENED, accounts - from);
      const writes = Array.from({ length }, (_, i) => [encodeKey(keyOf(from + i)), String(BALANCE)]);
      await store.commit(new Map(writes), '');
    }
  });
}

/**
 * Copies the store in the folder `state` to `dir`. Returns the microseconds of processor time that it spends on one of many
 * transfers, and on a transfer that is committed alone afterwards.
 */
export async function measureStore(dir, state, accounts) {
  await cp(state, dir, { recursive: true });
  return withStore(dir, async (store) => {
    const microsOfEach = async (transfers) => {
      const before = process.cpuUsage();
      await commitTransfers(store, accounts, transfers);
      const { user, system } = process.cpuUsage(before);
      return (user + system) / transfers;
    };
    // The first run compiles the code, and maps the file.
    await microsOfEach(SEALED);
    const storeMicros = await microsOfEach(SEALED);
    await microsOfEach(EBBING);
    const singles = [];
    while (singles.length < SINGLES) singles.push(await microsOfEach(1));
    return { storeMicros, singleMicros: spread(singles).median };
  });
}

function commitTransfers(store, accounts, transfers) {
  const writes = new Map();
  const add = (account, amount) => {
    const key = encodeKey(keyOf(account));
    writes.set(key, String(Number(writes.get(key) ?? store.get(key)) + amount));
  };
  for (let i = 0; i < transfers; i += 1) {
    const { from, to } = anyTransfer(accounts);
    add(from, -1);
    add(to, 1);
  }
  return store.commit(writes, '');
}
