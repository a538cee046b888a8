import type { ExplorationSetup } from '../explore.ts';
import { CountModel } from './count-model.ts';
import { Cuts } from './cuts.ts';
import { type SkipRules, skipRulesOf, withRetention } from './skip-rules.ts';
import { standingsOf } from './standings.ts';

/** One instance of broadcast by counts of members. `skip`: other rules than those of a node, as negative controls. */
export function countModelOf(setting: ExplorationSetup, skip: Partial<SkipRules> = {}): CountModel {
  const { committee, correct, sender } = setting;
  const rules = { ...skipRulesOf(committee), ...skip };
  const member = correct.find((id) => id !== sender) ?? sender;
  const others = withRetention(setting, false, standingsOf(setting, member), rules);
  if (!correct.includes(sender))
    return new CountModel(setting, { others, sender: undefined, cuts: new Cuts(setting, others.labels) });
  const own = withRetention(setting, true, standingsOf(setting, sender), rules);
  return new CountModel(setting, { others, sender: own, cuts: undefined });
}
