// A key-value store that four members share: node examples/key-value.mjs [FIRST_PORT]
import { replicate } from 'quorumcast';
import { fourMembers } from './four-members.mjs';

const nodes = await fourMembers(Number(process.argv[2] ?? 7450));

/** @typedef {{ key: string, value: string, expected?: string }} Put */
// Values are compared and set in the one order: of two members that set at once, one learns that it came second.
/** @type {import('quorumcast').StateMachine<Record<string, string>, Put, { set: boolean, now: string | undefined }>} */
const store = {
  initial: () => ({}),
  apply(values, { key, value, expected }) {
    // A faulty member can send any JSON, of any length and as often as it likes.
    if (![key, value].every((text) => typeof text === 'string' && text.length <= 200))
      throw new Error('keys and values are texts of up to 200 characters');
    const now = Object.hasOwn(values, key) ? values[key] : undefined;
    if (now === undefined && Object.keys(values).length >= 1_000) throw new Error('the store is full');
    if (expected !== undefined && now !== expected) return { set: false, now };
    Object.defineProperty(values, key, { value, enumerable: true, configurable: true, writable: true });
    return { set: true, now: value };
  },
};
const stores = await Promise.all(nodes.map((node) => replicate(node, store)));

await stores[0]?.submit({ key: 'leader', value: 'nobody' });
await Promise.all(
  nodes.map(async ({ name }, i) => {
    const answer = await stores[i]?.submit({ key: 'leader', value: name, expected: 'nobody' });
    console.log(`${name}: ${answer?.set ? 'leads' : `follows ${answer?.now}`}`);
  }),
);
await Promise.all(nodes.map((node) => node.close()));
