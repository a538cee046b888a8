// What `npm run check -- runtimes` runs on each runtime. Its argument is the page of the example of payments. It has to end by itself.
import { deepStrictEqual } from 'node:assert';
import process from 'node:process';
import { createClient, generateKey, loadKey } from 'quorumcast/client';

const script = await (await fetch(`${process.argv[2]}/cluster.js`)).text();
const { digest, urls } = JSON.parse(script.slice('export default '.length, -1));

for (const [lie, kind] of Object.entries({
  forge: 'lied',
  drop: 'withheld',
  old: 'stale',
  flood: 'flooded',
})) {
  const key = loadKey(generateKey().save());
  const name = `user-${key.publicKey.slice(0, 8)}`;
  const faults = [];
  const client = createClient({
    digest,
    urls: { ...urls, umbrella: `${urls.umbrella}/${lie}` },
    machine: 'ledger',
    key,
    onFault: (fault) => faults.push(`${fault.member} ${fault.kind}`),
  });
  deepStrictEqual((await client.get(['balance', name])).value, undefined);
  deepStrictEqual((await client.submit({ type: 'open', name })).result, { balance: 100 });
  const refusal = await client.submit({ type: 'pay', to: 'cinema', amount: 101 }).catch((error) => error);
  deepStrictEqual(refusal.refused, 'no-funds');
  deepStrictEqual((await client.get(['balance', name])).value, 100);
  deepStrictEqual(faults.includes(`umbrella ${kind}`), true, `${lie}: ${faults}`);
  const { value: message } = await client.ordered({ from: refusal.outcome.index }).next();
  deepStrictEqual(new TextDecoder().decode(message.payload).includes('cinema'), true);
}
