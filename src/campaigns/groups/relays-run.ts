/**
 * One seeded game through an honest relay and a faster, dishonest one, while f members lie and the others reload. Unlike with one
 * hostile relay, every timely answer of a correct member must count, and the bad relay never mends its ways.
 */

import { at } from '../../base/assert.ts';
import { toHex } from '../../base/bytes.ts';
import { ask } from '../../group/ask/ask.ts';
import type { AskOptions } from '../../group/ask/types.ts';
import { planOf } from '../../group/member/definition.ts';
import { type GroupProcess, GroupWorld, type ProcessOptions } from '../../lab/virtual/group-world.ts';
import { AskJudge, type Findings } from './ask-judge.ts';
import { AskLiar } from './ask-liar.ts';
import { demand, NUMBER } from './ask-run.ts';
import { SecondRelay, TRICKS } from './second-relay.ts';
import { SlowLiars } from './slow-liars.ts';
import { drawTactic } from './tactics.ts';

const TURNS = 4;
const TIMEOUT_MS = 10_000;
const ignore = (): void => undefined;

/** What decides a run. The seed draws what is not given. */
export interface RelaysScenario {
  readonly seed: number;
  /** Below four the group is unanimous. It then has no liars, since one could stop it. */
  readonly n: number;
  /** Default: another one in each turn. */
  readonly trick?: keyof typeof TRICKS;
  /** Whether liars break the rules of `ask`, or slow the broadcast and the order down. */
  readonly liars?: 'cheat' | 'slow';
}

/** What a run has drawn, found and reached. */
export interface RelaysRun {
  readonly liars: 'cheat' | 'slow' | 'none';
  readonly violations: readonly string[];
  readonly reached: readonly string[];
}

export async function runRelays(scenario: RelaysScenario): Promise<RelaysRun> {
  const { seed, n } = scenario;
  const world = new GroupWorld(n, seed);
  const { prng, names, members } = world;
  const honestMs = prng.pick([25, 50, 150]);
  world.relay = ({ to, packet }) => world.deliver(to, packet, honestMs);
  const bad = new SecondRelay(world, 5);
  const options = { unanimous: n < 4, shards: true, quotaBytes: 2 ** 25 } satisfies ProcessOptions;
  const { cluster } = planOf('runRelays', { name: 'virtual', members, key: at(world.keys, 0), ...options });
  const { ids, f } = cluster.committee;
  const first = prng.below(n);
  const correct = ids.filter((id) => (id + first) % n >= f);
  const liars = f === 0 ? 'none' : (scenario.liars ?? prng.pick(['cheat', 'slow'] as const));
  const findings: Findings = { violations: [], reached: new Set() };
  const honest = correct.map((id) => at(names, id));
  const judges = Array.from({ length: TURNS }, (_, count) => {
    const terms = { from: prng.pick([ids, correct]), sealed: prng.chance(2, 3) };
    const turn = { topic: `turn ${count}`, terms, timeoutMs: TIMEOUT_MS, hasDraw: true };
    return new AskJudge(turn, names, honest, findings, f);
  });

  function changeTrick(): void {
    const trick = scenario.trick ?? prng.pick(Object.keys(TRICKS) as (keyof typeof TRICKS)[]);
    findings.reached.add(`a relay that ${trick}`);
    bad.trick = TRICKS[trick];
    bad.victim = prng.pick(honest);
  }

  changeTrick();
  const slow = new SlowLiars(world, cluster, correct);
  const lives = new Map<number, GroupProcess>();
  for (const id of ids) {
    if (correct.includes(id)) lives.set(id, await bad.start(id, options));
    else if (liars === 'slow')
      await slow.start(id, { ...options, disk: 'memory', moreTransports: [bad.transport()] });
    else {
      const { parts } = await bad.start(id, { ...options, disk: 'memory' });
      void new AskLiar(world, parts).play(judges.map(({ turn }) => turn));
    }
  }
  await world.pass(2_000);
  if (liars === 'slow') slow.begin(drawTactic(prng));

  for (const judge of judges) {
    if (liars === 'slow') {
      await slow.steer();
      slow.beforeMove();
    }
    const done = new Set<GroupProcess>();
    const begin = (life: GroupProcess): void =>
      void playTurn(life, judge, honest).then(
        () => done.add(life),
        (error: Error) =>
          findings.violations.push(`${life.name} fails in ${judge.turn.topic}: ${error.message}`),
      );
    lives.forEach(begin);
    await world.pass(prng.below(500));
    changeTrick();
    if (prng.chance(1, 2)) {
      const id = prng.pick(correct);
      lives.get(id)?.kill();
      const reloaded = await bad.start(id, options);
      lives.set(id, reloaded);
      begin(reloaded);
      findings.reached.add('reload');
    }
    const lacking = (): GroupProcess[] => [...lives.values()].filter((life) => !done.has(life));
    if (!(await demand(world, findings, `finish ${judge.turn.topic}`, lacking))) break;
  }
  return { liars, violations: [...findings.violations], reached: [...findings.reached] };
}

/** Answers at once, and then draws. Rejects unless the answers of all `honest` members count. */
async function playTurn(
  { name, group, parts }: GroupProcess,
  judge: AskJudge,
  honest: readonly string[],
): Promise<void> {
  const { topic, terms, timeoutMs } = judge.turn;
  const { wallMs } = parts.node.ports.clock;
  // The answers of liars cause warnings, which would otherwise be printed.
  group.addEventListener('warning', ignore);
  const value = 1 + honest.indexOf(name);
  judge.answered(name, value, wallMs());
  const onChange: AskOptions<number>['onChange'] = (question) => {
    judge.shown(name, question);
    void question.answer?.(value);
  };
  const result = await ask<number>(group, topic, {
    from: judge.from,
    sealed: terms.sealed,
    timeoutMs,
    schema: NUMBER,
    onChange,
  });
  const missing = honest.filter((one) => !result.answers.has(one));
  if (missing.length > 0) throw new Error(`the answers of ${missing} are left out`);
  judge.result(name, result, wallMs());
  judge.compare('draw', name, toHex(await group.random(topic)));
}
