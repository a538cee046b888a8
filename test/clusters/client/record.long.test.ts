// Members that are only files, so that their records and epochs can be wrong in every way.
import { expect, test } from 'vitest';
import { toHex } from '../../../src/base/bytes.ts';
import { ForkError, type OrderedMessage } from '../../../src/client.ts';
import { notFound, rejection, user } from '../../kit/client.ts';
import { firstEpoch, flipped, namesOf, nextEpoch, SampleRecord, textOf } from '../../kit/proof.ts';

const NAMES = ['a', 'b', 'c', 'd'];
const first = firstEpoch();
const second = nextEpoch(first, { add: ['vandelay', 'wayne'], without: ['acme', 'globex'] });
const record = new SampleRecord(300, (leaf) => (leaf === 280 ? 'long'.repeat(5_000) : `message ${leaf + 1}`));
const handover = record.handover(second, 5, namesOf(first));

const inFirst = (size: number, sample = record) => sample.files(sample.checkpoint(first, size), [first]);
const inSecond = (size: number) => record.files(record.checkpoint(second, size), [first, second], [handover]);

/** A client of four members, each of which serves what `files` has under its name at the time. */
function clientOf(files: Record<string, Map<string, Uint8Array>>, options = {}) {
  const serve = async (text: string) => {
    const { hostname, pathname } = new URL(text);
    const own = files[hostname] ?? files.others;
    if (pathname === '/') return Response.json({ epoch: own.has('epochs/2/cluster.json') ? 2 : 1 });
    const file = own.get(pathname.replace('/v1/record/', ''));
    return file === undefined ? notFound() : new Response(file);
  };
  const urls = Object.fromEntries(NAMES.map((name) => [name, `http://${name}`]));
  return user({ digest: toHex(first.digest), urls, fetch: serve, ...options });
}

async function take(messages: AsyncIterator<OrderedMessage>, count: number): Promise<string[]> {
  const taken = [];
  while (taken.length < count) {
    const { index, payload } = (await messages.next()).value;
    taken.push(`${index} ${Buffer.from(payload)}`);
  }
  return taken;
}

const expected = (from: number, to: number): string[] =>
  record.payloads.slice(from - 1, to).map((payload, i) => `${from + i} ${payload}`);

test('the order comes without gaps, across bundles and with long payloads, and ends at the signal', async () => {
  const files = { others: inFirst(3) };
  const end = new AbortController();
  const { client, faults } = clientOf(files);
  const messages = client.ordered({ from: 2, pollMs: 1, signal: end.signal });
  expect(await take(messages, 2)).toEqual(expected(2, 3));
  files.others = inFirst(300);
  expect(await take(messages, 297)).toEqual(expected(4, 300));
  const next = messages.next();
  end.abort();
  expect([await next, faults]).toEqual([{ done: true, value: undefined }, []]);
});

test.each([
  ['changes an entry', 'tile/entries/000', 'lied'],
  ['changes a payload', 'payloads/000', 'lied'],
  ['changes a long payload', 'payloads/long/280', 'lied'],
  ['changes the checkpoint', 'checkpoint', 'lied'],
  ['hides payloads', 'payloads/000', 'withheld'],
  ['hides a long payload', 'payloads/long/280', 'withheld'],
])('a member that %s is passed over', async (_, path, kind) => {
  const a = inFirst(300);
  if (kind === 'withheld') a.delete(path);
  // A flipped bit could also leave the alphabet of base64, so the checkpoint gets another size.
  else if (path === 'checkpoint')
    a.set(path, Buffer.from(`${Buffer.from(a.get(path))}`.replace('\n300\n', '\n299\n')));
  else a.set(path, flipped(a.get(path), a.get(path).length - 9));
  const { client, named } = clientOf({ a, others: inFirst(300) });
  expect(await take(client.ordered({ pollMs: 1 }), 300)).toEqual(expected(1, 300));
  expect(named()).toEqual([`a ${kind}`]);
});

test('a member cannot hide the end of the order, and is named while the client knows more', async () => {
  const { client, named } = clientOf({ a: inFirst(2), others: inFirst(5) });
  expect(await take(client.ordered({ pollMs: 1 }), 5)).toEqual(expected(1, 5));
  const files = { a: inFirst(2), others: inFirst(300) };
  const reader = clientOf(files);
  const messages = reader.client.ordered({ pollMs: 1 });
  await take(messages, 256);
  files.b = inFirst(2);
  expect(await take(messages, 44)).toEqual(expected(257, 300));
  expect([named(), reader.named()]).toEqual([[], ['a stale', 'b stale']]);
});

test('"now" is not where the first member says', async () => {
  const files = { a: inFirst(2), others: inFirst(5) };
  let clockReads = 0;
  // The client looks at its clock before each question, so this lets the record grow once it has begun to poll.
  const clock = () => {
    clockReads += 1;
    if (clockReads > 10) files.others = inFirst(6);
    return 0;
  };
  const { client } = clientOf(files, { clock });
  expect(await take(client.ordered({ from: 'now', pollMs: 1 }), 1)).toEqual(expected(6, 6));
});

test('a record that contradicts the one before ends the reading, with evidence', async () => {
  const files = { others: inFirst(3) };
  const messages = clientOf(files).client.ordered({ pollMs: 1 });
  await take(messages, 3);
  files.others = inFirst(4, new SampleRecord(4, () => 'another'));
  const error = await rejection(messages.next());
  expect(error).toBeInstanceOf(ForkError);
  expect(error.accused).toEqual(['acme', 'globex', 'initech']);
});

test('it follows a change of epoch from the first signatures that it does not know', async () => {
  const files = { others: inFirst(4) };
  const { client, faults } = clientOf(files, { clock: () => 0 });
  const messages = client.ordered({ pollMs: 1 });
  await take(messages, 4);
  files.others = inSecond(8);
  expect([await take(messages, 4), faults]).toEqual([expected(5, 8), []]);
});

test('a member that hides the next epoch cannot use the keys of the old one, nor later against a client with memory', async () => {
  const forged = new SampleRecord(8, (leaf) => (leaf < 5 ? `message ${leaf + 1}` : 'forged'));
  const { client, named } = clientOf({ a: inFirst(8, forged), others: inSecond(8) });
  expect(await take(client.ordered({ pollMs: 1 }), 8)).toEqual(expected(1, 8));
  expect(named()).toEqual(['a lied']);
  const later = clientOf({ others: inFirst(8, forged) }, { memory: client.memory(), timeoutMs: 20 });
  expect((await rejection(later.client.ordered().next())).code).toBe('ERR_TIMEOUT');
});

test('a definition without approvals is not followed', async () => {
  const coup = nextEpoch(first, {
    add: ['vandelay', 'wayne'],
    without: ['acme', 'globex'],
    approvers: ['umbrella'],
  });
  const a = record.files(
    record.checkpoint(coup, 8),
    [first, coup],
    [record.handover(coup, 5, namesOf(coup))],
  );
  const { client, named } = clientOf({ a, others: inFirst(3) });
  await take(client.ordered({ pollMs: 1 }), 3);
  expect(named()).toEqual(['a lied']);
  expect(client.memory()).toContain(`"number":1,"digest":"${toHex(first.digest)}"`);
});

test("a recovery is not followed: one member's claim stops nothing, and more than f make the client ask for the new digest", async () => {
  const recovered = { ...JSON.parse(textOf(second)), recovered: { size: 0, ordered: 0, edge: '' } };
  const claim = inFirst(3).set('epochs/2/cluster.json', Buffer.from(JSON.stringify(recovered)));
  expect(await take(clientOf({ a: claim, others: inFirst(3) }).client.ordered(), 3)).toEqual(expected(1, 3));
  const error = await rejection(
    clientOf({ a: inFirst(3), others: claim })
      .client.ordered()
      .next(),
  );
  expect(error).toMatchObject({ code: 'ERR_UNVERIFIED', retryable: false, cause: { reason: 'recovered' } });
  expect(error.hint).toContain('new digest');
});
