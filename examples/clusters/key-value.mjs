// A key-value store that four members share: node examples/clusters/key-value.mjs [FIRST_PORT]
import { defineRules, Refusal, replicate } from 'quorumcast';
import * as v from 'valibot';
import { fourMembers } from '../kit/four-members.mjs';

const nodes = await fourMembers(Number(process.argv[2] ?? 7450));

const text = v.pipe(v.string(), v.maxLength(100));
// Values are compared and set in the one order: of two members that set at once, one learns that it came second.
const store = defineRules({
  // A faulty member can send any JSON, of any length and as often as it likes.
  command: v.object({ key: text, value: text, expected: v.optional(text) }),
  transact(tx, { key, value, expected }, { from }) {
    const now = tx.get(['value', key]);
    if (expected !== undefined && now !== expected) return { set: false, now };
    if (now === undefined) {
      const created = Number(tx.get(['created', from]) ?? 0);
      if (created >= 1_000) throw new Refusal('full', `${from} has created 1,000 keys`);
      tx.put(['created', from], created + 1);
    }
    tx.put(['value', key], value);
    return { set: true, now: value };
  },
});
const stores = await Promise.all(nodes.map((node) => replicate(node, store)));

await stores[0]?.submit({ key: 'leader', value: 'nobody' });
await Promise.all(
  nodes.map(async ({ name }, i) => {
    const answer = await stores[i]?.submit({ key: 'leader', value: name, expected: 'nobody' });
    console.log(`${name}: ${answer?.set ? 'leads' : `follows ${answer?.now}`}`);
  }),
);
await Promise.all(nodes.map((node) => node.close()));
