// Concurrent commands share requests, and each still gets the response that it would have got alone.
import { expect, test } from 'vitest';
import { InquiryQueue } from '../../../src/clusters/client/inquiry-queue.ts';
import { rejection } from '../../kit/client.ts';
import { nextEpoch } from '../../kit/proof.ts';
import { until } from '../../kit/until.ts';
import { clientOf, down, except, first, member, type Scripted } from './scripted.ts';

const honest = member();
const NUMBERS = [0, 1, 2, 3, 4];

/** A member whose lists have the outcomes of `single`, unless `instead` returns another one for a command. */
function listing(instead = (_signed, _outcome) => undefined, single = honest) {
  const requests: number[][] = [];
  const answer: Scripted = async (url, init) => {
    if (!url.pathname.includes('/commands')) return single(url, init);
    const body = JSON.parse(init.body);
    requests.push((body.commands ?? [body]).map(({ command }) => command.add));
    if (body.commands === undefined) return single(url, init);
    const outcomes = [];
    for (const signed of body.commands) {
      const alone = new URL(url.href.replace('/list', ''));
      const outcome = await (await single(alone, { body: JSON.stringify(signed) })).json();
      outcomes.push(instead(signed, outcome) ?? outcome);
    }
    return Response.json({ outcomes });
  };
  return { answer, requests };
}

const submitAll = (client, numbers = NUMBERS) => Promise.all(numbers.map((add) => client.submit({ add })));
const membersOf = (outcomes) => outcomes.map((outcome) => outcome.member).join('');

test('concurrent commands go in one list, in their order, and a single command goes alone', async () => {
  const { answer, requests } = listing();
  const { client, faults } = clientOf({ others: answer });
  await client.submit({ add: 9 });
  const outcomes = await submitAll(client);
  expect(outcomes.map(({ command }) => command.add)).toEqual(NUMBERS);
  expect([requests, faults]).toEqual([[[9], NUMBERS], []]);
});

test.each([
  ['a proxy does not know the route', () => new Response('no', { status: 404 })],
  ['the list is too long', () => Response.json({ code: 'ERR_PAYLOAD_TOO_LARGE' }, { status: 413 })],
  ['the response is no list', () => Response.json({})],
])('if %s, each command is sent alone', async (_, instead) => {
  const { answer, requests } = listing();
  const { client, faults } = clientOf({ others: except('/list', instead, answer) });
  expect(membersOf(await submitAll(client))).toBe('aaaaa');
  expect([requests, faults]).toEqual([NUMBERS.map((add) => [add]), []]);
});

test('an outcome that does not fit into the response is fetched alone', async () => {
  const { answer, requests } = listing(({ command }) =>
    command.add === 3 ? { problem: { status: 422 } } : undefined,
  );
  const { client, faults } = clientOf({ others: answer });
  expect(membersOf(await submitAll(client))).toBe('aaaaa');
  expect([requests, faults]).toEqual([[NUMBERS, [3]], []]);
});

test.each([
  ['busy', () => ({ problem: { status: 429, detail: 'too many' } })],
  ['withheld', () => ({ problem: { status: 504, detail: 'too late' } })],
  ['lied', (outcome) => ({ ...outcome, result: 31 })],
])('a member that is %s about one command of a list loses only that one', async (kind, wrong) => {
  const a = listing(({ command }, outcome) => (command.add === 2 ? wrong(outcome) : undefined));
  const { client, named } = clientOf({ a: a.answer, others: listing().answer });
  const outcomes = await submitAll(client);
  expect([membersOf(outcomes), outcomes[2].result, named()]).toEqual(['aabaa', 30, [`a ${kind}`]]);
});

test('outcomes that are swapped within a list are lies', async () => {
  const swapping: Scripted = async (url, init) => {
    const { outcomes } = await (await listing().answer(url, init)).json();
    return Response.json({ outcomes: outcomes.toReversed() });
  };
  const { client, named } = clientOf({ a: except('/list', swapping), others: listing().answer });
  expect([membersOf(await submitAll(client)), named()]).toEqual(['bbabb', ['a lied']]);
});

test('the commands of a list that fails go to the next member', async () => {
  const { client, named } = clientOf({ a: except('/list', down), others: listing().answer });
  expect([membersOf(await submitAll(client)), named()]).toEqual(['bbbbb', ['a unreachable']]);
});

test('if a list is answered with the keys of a new epoch, that epoch is fetched only once', async () => {
  const second = nextEpoch(first, { add: ['vandelay', 'wayne'], without: ['acme', 'globex'] });
  const members = { others: member() };
  const { client, asked, faults } = clientOf(members);
  await client.submit({ add: 9 });
  asked.length = 0;
  members.others = listing(undefined, member({ epochs: [first, second] })).answer;
  const outcomes = await submitAll(client);
  const handovers = asked.filter(({ pathname }) => pathname.endsWith('handover.json'));
  expect([outcomes.map(({ epoch }) => epoch), handovers.length, faults]).toEqual([[2, 2, 2, 2, 2], 1, []]);
});

test('a list is cancelled only once all of its calls are', async () => {
  let request: AbortSignal | undefined;
  const hanging: Scripted = (_, { signal }) => {
    request = signal;
    return new Promise(() => undefined);
  };
  const { client } = clientOf({ others: except('/list', hanging) });
  const ends = [new AbortController(), new AbortController()];
  const errors = ends.map(({ signal }, add) => rejection(client.submit({ add }, { signal })));
  await until(() => request !== undefined);
  for (const [at, end] of ends.entries()) {
    end.abort();
    expect([(await errors[at]).code, request.aborted]).toEqual(['ERR_ABORTED', at === 1]);
  }
});

test.each([
  [undefined, 16],
  [20, 20],
  [1_000, 32],
])('at a member with the rate %s a list has at most %i commands', async (rate, most) => {
  // Refusing each list spares the test its receipts.
  const lengths = [];
  const refusing: Scripted = (_, { body }) => {
    lengths.push(JSON.parse(body).commands.length);
    return new Response('no', { status: 404 });
  };
  const offering = except(
    '/',
    () => Response.json({ epoch: 1, limits: { rate } }),
    except('/list', refusing),
  );
  const { client } = clientOf({ others: offering });
  // Calls that have to wait raise the limit on concurrent commands above `most`.
  await submitAll(client, Array(2 * most).fill(0));
  await submitAll(client, Array(most + 1).fill(0));
  expect(Math.max(...lengths)).toBe(most);
});

test('long commands are spread over lists that fit into a body', async () => {
  const { answer, requests } = listing();
  const offer = { epoch: 1, machines: ['counter'], limits: { commandBytes: 65_536 } };
  const { client } = clientOf({ others: except('/', () => Response.json(offer), answer) });
  await client.submit({ add: 9, text: 'x'.repeat(30_000) });
  await Promise.all(NUMBERS.map((add) => client.submit({ add, text: 'x'.repeat(30_000) })));
  expect(requests).toEqual([[9], [0, 1], [2, 3], [4]]);
});

test('more commands run at once after prompt responses, and few again after a late one', async () => {
  const queue = new InquiryQueue();
  const running = new Set();
  const enter = async (count, question) => {
    for (const inquiry of Array.from({ length: count }, () => ({ question })))
      void queue.admit(inquiry).then(() => running.add(inquiry));
    await Promise.resolve();
  };
  const finish = async (count, isPrompt) => {
    for (const inquiry of [...running].slice(0, count)) {
      queue.adapt(isPrompt);
      running.delete(inquiry);
      queue.leave(inquiry);
    }
    await Promise.resolve();
    return running.size;
  };
  await enter(1_000, { signed: {} });
  const sizes = [running.size];
  for (const count of [16, 32, 64, 128, 256]) sizes.push(await finish(count, true));
  sizes.push(await finish(256, false));
  expect(sizes).toEqual([16, 32, 64, 128, 256, 256, 16]);
});

test('prompt responses to single commands do not enlarge the next burst', async () => {
  const queue = new InquiryQueue();
  for (let count = 0; count < 100; count += 1) queue.adapt(true);
  let running = 0;
  for (let count = 0; count < 100; count += 1)
    void queue.admit({ question: { signed: {} } }).then(() => (running += 1));
  await Promise.resolve();
  expect(running).toBe(16);
});

test('commands may use all requests that reads leave, and at least eight', () => {
  const queue = new InquiryQueue();
  const admit = (count, question) => {
    for (let at = 0; at < count; at += 1) void queue.admit({ question });
    return queue.listsMax;
  };
  expect([admit(12, { signed: {} }), admit(3, {}), admit(100, {})]).toEqual([16, 13, 8]);
});

test('16 commands that come one after another do not wait for a slow member', async () => {
  let open = 0;
  const hanging: Scripted = () => new Promise(() => (open += 1));
  const { client } = clientOf({ others: except('/commands', hanging) });
  const end = new AbortController();
  const errors = [];
  for (let add = 0; add < 16; add += 1) {
    errors.push(rejection(client.submit({ add }, { signal: end.signal })));
    await until(() => open > add);
  }
  end.abort();
  expect(await Promise.all(errors)).toMatchObject(Array(16).fill({ code: 'ERR_ABORTED' }));
});
