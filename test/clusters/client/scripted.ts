// Members that are functions behind the client's `fetch`. They sign whatever a test tells them, with the keys of any epoch.
import { toBase64 } from '../../../src/base/base64.ts';
import { toHex } from '../../../src/base/bytes.ts';
import { encodeSealEntry, sortedJson } from '../../../src/proof/outcome.ts';
import { statementBytes } from '../../../src/proof/query.ts';
import { hashBytesWith } from '../../../src/proof/trie/byte-string.ts';
import { encodeKey } from '../../../src/proof/trie/key.ts';
import { MemoryStates } from '../../../src/proof/trie/memory.ts';
import { notFound, user } from '../../kit/client.ts';
import { firstEpoch, identity, namesOf, SampleRecord, sha256 } from '../../kit/proof.ts';

export const first = firstEpoch();
export const KEY = ['price'];
export const NOW = 1_800_000_000_000;
const record = new SampleRecord(5);

/** What a member shows. */
export interface Shown {
  /** Its definitions, the oldest first. The last one signs. */
  readonly epochs?: readonly (typeof first)[];
  readonly value?: number;
  readonly index?: number;
  readonly now?: number;
  readonly version?: number;
  readonly beginning?: number;
  /** It has no seal after that of `now`. */
  readonly standsStill?: boolean;
  /** Replace or add fields of the answer to a command. */
  readonly outcome?: { readonly refused?: string; readonly message?: unknown };
  /** The epoch that its answers to queries name, if that is not its newest. */
  readonly queryEpoch?: number;
  /** The member that signs its answers to queries. Default: the hosts a to d are the members in their order. */
  readonly name?: string;
}

export type Scripted = (url: URL, init: RequestInit) => Response | Promise<Response>;

/** A member that is consistent in itself. */
export function member(shown: Shown = {}): Scripted {
  const { epochs = [first], value = 30, index = 9, now = NOW, version = 1, beginning = 0, outcome } = shown;
  const newest = epochs.at(-1);
  const handovers = epochs.slice(1).map((next, i) => record.handover(next, 5, namesOf(epochs[i])));
  const files = record.files(record.checkpoint(newest), epochs, handovers);
  const origin = `${newest.record.origin}/state/counter${beginning === 0 ? '' : `@${beginning}`}`;
  const receiptOf = (entry: Uint8Array): string => {
    const log = new SampleRecord(0);
    log.entries.push(entry);
    return log.receipt(0, log.checkpoint({ record: { origin } }, 1, namesOf(newest).slice(0, 3)));
  };
  return async ({ hostname, pathname, searchParams }, { body }) => {
    if (pathname === '/') return Response.json({ epoch: newest.epoch });
    const file = files.get(pathname.replace('/v1/record/', ''));
    if (!pathname.startsWith('/v1/machines/counter/')) return file ? new Response(file) : notFound();
    if (pathname.endsWith('/commands')) {
      const result = outcome?.refused === undefined ? value : undefined;
      const entry = commandEntry(
        JSON.parse(body),
        index,
        outcome?.refused ?? String(value),
        result !== undefined,
      );
      return Response.json({ result, ...outcome, receipt: receiptOf(entry) });
    }
    if (pathname.endsWith('/query')) {
      const [call, name] = [JSON.parse(body), shown.name ?? namesOf(newest)['abcd'.indexOf(hostname)]];
      const target = { record: newest.record.origin, machine: 'counter' };
      const epoch = shown.queryEpoch ?? newest.epoch;
      const statement = { epoch, beginning, index, version, answer: JSON.stringify({ result: value }) };
      const signature = identity(name).cosign(statementBytes(sha256, target, call, call.nonce, statement));
      return Response.json({ ...statement, member: name, signature: toHex(signature) });
    }
    const isLater = Number(searchParams.get('time')) > now;
    if (isLater && shown.standsStill) return Response.json({ code: 'ERR_TIMEOUT' }, { status: 504 });
    const store = await new MemoryStates(hashBytesWith(sha256)).open('counter', { owner: 'test' });
    const root = await store.commit(new Map([[encodeKey(KEY), String(value)]]), '');
    const receipt = receiptOf(encodeSealEntry({ index, root, version, now: now + Number(isLater) }));
    return Response.json({ value, proof: toBase64(store.prove(encodeKey(KEY))), receipt });
  };
}

function commandEntry({ client, id, expires, version, command }, index, output, isAccepted): Uint8Array {
  const hex = (number: number, bytes: number) => number.toString(16).padStart(2 * bytes, '0');
  const hashes = [sortedJson(command), output, ''].map((text) => toHex(sha256(text))).join('');
  const call = `06${hex(index, 8)}0000${hex(Number(isAccepted), 1)}${hashes}0161`;
  return Buffer.from(call + client + id + hex(expires, 8) + hex(version, 2), 'hex');
}

/** A client of the members a to d. Each answers as `members` has it under its name at the time, or else as `others`. */
export function clientOf(members: Record<string, Scripted>, options = {}) {
  const asked: URL[] = [];
  const fetch = async (text: string, init: RequestInit) => {
    const url = new URL(text);
    asked.push(url);
    return (members[url.hostname] ?? members.others)(url, init);
  };
  const urls = Object.fromEntries(['a', 'b', 'c', 'd'].map((name) => [name, `http://${name}`]));
  return { asked, ...user({ digest: toHex(first.digest), urls, fetch, clock: () => NOW, ...options }) };
}

/** Answers the routes whose paths end so in another way, and all others as `honest` does. */
export const except =
  (end: string, instead: Scripted, honest = member()): Scripted =>
  (url, init) =>
    (url.pathname.endsWith(end) ? instead : honest)(url, init);

/** Fails so many requests, and answers all later ones as `honest` does. */
export function atFirst(count: number, failing: Scripted, honest = member()): Scripted {
  let left = count;
  return (url, init) => {
    left -= 1;
    return (left >= 0 ? failing : honest)(url, init);
  };
}

export const down: Scripted = () => Promise.reject(new Error('down'));
