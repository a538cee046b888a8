import { hash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { MACHINE_PLATFORM } from '../../../../src/clusters/host/platform/machine.ts';
import { EventLog } from '../../../../src/clusters/machine/executor/state/event-log.ts';
import { PendingState } from '../../../../src/clusters/machine/executor/state/pending.ts';
import { Topic } from '../../../../src/proof/trie/topic.ts';
import { valuesOf } from '../../../kit/events.ts';
import { alone, thrownBy } from '../../../kit/executor.ts';
import { EVALUATING, loaded, NO_STATE } from '../../../kit/sandbox.ts';

const topic = new Topic('t', MACHINE_PLATFORM.hexDigest);
const asFunctions = (source: string) => new Function(`return ${source}`)();

describe.each([
  ['functions', asFunctions],
  ['agreed rules', loaded],
])('with %s', (_, rulesOf) => {
  const evaluating = rulesOf(EVALUATING);
  const open = () => {
    const { member, order } = alone(evaluating);
    order.revise();
    return { order, emitted: () => valuesOf(topic.page(member.machine.events.state, 0).events) };
  };

  test('only accepted commands emit, once, and values are copied at the call', () => {
    const { order, emitted } = open();
    order.submit("tx.emit('t', 0); throw new Error('no')");
    for (let i = 0; i < 2; i += 1)
      order.submit("const list = [1]; tx.emit('t', list); list.push(2); tx.emit('t', null)", 'key');
    expect(emitted()).toEqual([[1], null]);
    expect(order.submit('tx.range().length').result).toBe(0);
  });

  test.each([
    ["tx.emit('a b', 1)", 'a topic has'],
    ["tx.emit('t'.repeat(129), 1)", 'a topic has'],
    ["tx.emit(['t'], 1)", 'a topic has'],
    ["tx.emit('t')", 'is undefined'],
    ["tx.emit('t', 0.5)", 'no safe integer'],
    ["tx.emit('t', 'é'.repeat(8192))", '16384 bytes'],
    ["for (let i = 0; i < 1001; i++) tx.emit('t', i)", 'at most 1000 events'],
    ["for (let i = 0; i < 16; i++) tx.emit('t', 'x'.repeat(16382))", '262144 bytes'],
  ])('%s is refused', (source, complaint) => {
    const { order, emitted } = open();
    expect(order.submit(source).error.message).toContain(complaint);
    expect(emitted()).toEqual([]);
  });

  test('`initial` cannot emit', () => {
    expect(() => alone(rulesOf("{ initial: (tx) => tx.emit('t', 1), transact() {} }"))).toThrow(
      'cannot emit',
    );
  });

  // Members of different releases must store and sign exactly this.
  test('events give the pinned entry and root', async () => {
    const { order } = open();
    order.submit("tx.put(['a'], 1); tx.emit('t', { b: 'é', a: 1 }); tx.emit('u', 2); tx.emit('t', 3)");
    const [log] = await order.seal();
    expect(hash('sha256', log.join())).toBe(
      '9c085b3a182fbab721deb827c1ab1ec0e7c6a15b58f25688338a59f31036175e',
    );
  });
});

test('a topic deletes its oldest events, and says so to a cursor before them', () => {
  const state = new PendingState(NO_STATE);
  const log = new EventLog(state, MACHINE_PLATFORM, 200);
  const cursors = [1, 2, 3, 4].map((number) => {
    log.append({ index: number, position: 0, now: 0 }, [{ topic: 't', json: `${number}` }], '');
    return topic.eventAt(state, number).cursor;
  });
  for (const from of ['start', cursors[1]])
    expect(valuesOf(topic.page(state, topic.seek(state, from)).events)).toEqual([3, 4]);
  expect(thrownBy(() => topic.seek(state, cursors[0])).code).toBe('ERR_RETENTION');
  expect(state.get(topic.keyOf(2))).toBeUndefined();
});
