import { describe, expect, test } from 'vitest';
import { type NodesOptions, runNodes } from '../../../../src/clusters/lab/virtual/run.ts';
import { nodesScenario } from '../../../../src/clusters/lab/virtual/scenario.ts';
import { TamperingParticipant } from '../../../../src/lab/simulator/adversary/adversary.ts';
import {
  type AttackerFactory,
  CAMPAIGNS,
  type Scenario,
  ScriptedAttacker,
  scenario,
  type TraceEvent,
} from '../../../../src/laboratory.ts';
import { findSeed } from '../../../kit/search.mjs';

// Each test asserts that its rare path was taken, so none goes stale when schedules change.

/** Runs whole nodes, expects that every promise is kept, and returns what happened. */
async function eventsOf(options: NodesOptions): Promise<TraceEvent[]> {
  const events: TraceEvent[] = [];
  const { verdicts } = await runNodes({ ...options, observe: (event) => events.push(event) });
  const found = verdicts.filter(({ finding }) => finding !== 'holds');
  expect(found, JSON.stringify(options.scenario)).toEqual([]);
  return events;
}

/** Long messages fill the files of a log, and logs keep as little as they may. */
function forgetful(given: Partial<Scenario>, ordered = false): Scenario {
  const { limits } = scenario();
  const long = { ...limits, payloadBytes: 20_000, bytesPerSender: 65_536, messagesPerInstance: 1 };
  return nodesScenario(scenario({ keeps: 1, limits: long, messageBytes: 20_000, ...given }), ordered);
}

/** Everything that can move among these members does, and then a tick passes. */
function round(ids: readonly number[]) {
  const moves = ids.flatMap((id) => [['turn', id], ['disk', id], ...ids.map((to) => ['arrive', id, to])]);
  return [...Array.from({ length: 20 }, () => moves).flat(), ['pass']];
}

describe.each([
  ['without', false],
  ['with', true],
])('%s one order', (_, ordered) => {
  test('logs drop what is old, and a member that was away skips it', async () => {
    const present = [0, 1, 2];
    const links = [
      ['up', 0, 1],
      ['up', 0, 2],
      ['up', 1, 2],
    ];
    const talk = Array.from({ length: 40 }, () => [['submit', 0], ...round(present)]).flat();
    const told = forgetful({ broadcasts: 40, senders: [0] }, ordered);
    const events = await eventsOf({ scenario: told, replay: [...links, ...talk] });
    const nodesWith = (kind: string) => new Set(events.filter(({ e }) => e === kind).map(({ node }) => node));
    expect([...nodesWith('drop')]).toEqual(expect.arrayContaining(present));
    expect([...nodesWith('skip')]).toEqual([3]);
  });
});

test('a member that may not skip by itself continues by the word of its operator', async () => {
  const seed = await findSeed({ hint: 75, budget: 2_000 }, async (seed) => {
    const events = await eventsOf({ scenario: nodesScenario(CAMPAIGNS.away.draw(seed)) });
    return events.some(({ e }) => e === 'word');
  });
  expect(seed, 'a run in which an operator is needed').toBeDefined();
});

test('a log opens again after its member delivered what it did not echo, and dropped that file', async () => {
  // Member 3 tells member 0 one thing, and the others another, which all deliver.
  const attacker: AttackerFactory = (context) =>
    new ScriptedAttacker(context, (liar) => {
      const place = { sender: liar.me, instance: 1 };
      for (const to of context.correct) {
        const payload = liar.story(liar.me, 1, to === 0 ? 0 : 1);
        liar.say(liar.me, [to], liar.me, 1, { kind: 'initial', payload });
      }
      liar.vote(
        ['echo', 'ready'],
        context.correct,
        place,
        liar.digestOf(liar.me, 1, liar.story(liar.me, 1, 1)),
      );
    });
  const chaos = { crashes: true, disks: false, cuts: false, partition: false };
  const seed = await findSeed({ hint: 1, budget: 300 }, async (seed) => {
    const events = await eventsOf({
      scenario: forgetful({ seed, faulty: [3], broadcasts: 12, chaos }),
      attacker,
    });
    const ofLie = events.filter(({ node, sender }) => node === 0 && sender === 3);
    const echo = ofLie.find(({ statement }) => statement === 'echo');
    const delivery = ofLie.find(({ e }) => e === 'deliver');
    const drop = ofLie.find(({ e }) => e === 'drop');
    if (echo === undefined || delivery === undefined || drop === undefined) return false;
    const restarts = events.slice(events.indexOf(drop)).some(({ e, node }) => e === 'restart' && node === 0);
    return echo.digest !== delivery.digest && restarts;
  });
  expect(seed, 'a run in which member 0 restarts after the drop').toBeDefined();
});

test('a run is judged although a liar never rests', async () => {
  // The liar broadcasts another message whenever none of its own waits.
  const attacker: AttackerFactory = () => ({
    participant: (honest) =>
      new TamperingParticipant(honest, (_, message) => {
        if (honest.pending.messages === 0) honest.submit(Uint8Array.of(1));
        return [message];
      }),
  });
  const { violated, quiescent, steps } = await runNodes({ scenario: scenario({ faulty: [3] }), attacker });
  expect(steps, 'the steps after which liars are silenced').toBeGreaterThan(50_000);
  expect({ violated, quiescent }).toEqual({ violated: undefined, quiescent: true });
});
