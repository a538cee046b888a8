// Replaces the vote on new rules, which a test cluster cannot hold because it has only one epoch.

import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { MachineStatus } from '../../../node/calls/machines.ts';
import { type AgreedRules, agreedRulesOf } from '../../../proof/agreed-rules.ts';
import { givenRules, type RulesFiles } from '../../machine/deployment/rules-option.ts';
import { EPOCH } from './options.ts';
import { runningNodes } from './replicas.ts';
import type { VirtualWorld } from './world.ts';

/** How long new rules may take to come into force: a minute of virtual time. */
const PATIENCE_TICKS = 1_200;

/** Adds rules to the definition of a test cluster, and returns them. @throws QuorumcastError ERR_USAGE */
export async function agree(world: VirtualWorld, rules: RulesFiles): Promise<readonly AgreedRules[]> {
  const { agreed, members, committee } = world.plan;
  const { platform } = world.node(committee.member(0)).ports;
  const given = givenRules(rules, platform.sha256);
  if (!members.ordered) throw usage('rules need a total order of messages', 'add `ordered: true`');
  for (const { machine, bytes } of given) {
    const { rules: loaded, failure } = await platform.loadRules(bytes);
    if (failure !== undefined) throw failure;
    // Real members refuse to vote for a rules file that names another machine, so the test cluster refuses it too.
    if ((loaded.name ?? machine) !== machine)
      throw usage(
        `the rules file is for the machine "${loaded.name}", and is given for "${machine}"`,
        'give it under the `name` that the rules have',
      );
  }
  const count = agreed.agreedRules.length;
  for (const { machine, engine, version: wanted, digest, bytes } of given) {
    const statuses = statusesOf(world, machine);
    if (statuses.some(({ form }) => form === 'object'))
      throw usage(
        `the machine "${machine}" is a plain object, so it cannot get agreed rules`,
        'first change it to a version with `transact`',
      );
    const before = agreedRulesOf(agreed, machine);
    const known = statuses.length > 0 ? statuses.map((one) => one.version) : [before?.version ?? 0];
    const version = wanted ?? Math.max(...known) + 1;
    const since = before === undefined && version === 1 ? EPOCH : before?.since;
    agreed.agreedRules.push({
      machine,
      since,
      version,
      digest,
      engine,
      epoch: agreed.agreedRules.length + 1,
    });
    agreed.rulesFiles.set(digest, bytes);
  }
  for (const node of runningNodes(world)) node.machines.onChange?.();
  return agreed.agreedRules.slice(count);
}

/** Runs until these rules are in force wherever their machines run. @throws QuorumcastError ERR_USAGE, ERR_TIMEOUT */
export async function awaitAgreed(world: VirtualWorld, all: readonly AgreedRules[]): Promise<void> {
  for (const { machine, version } of all)
    for (let ticks = 0; ; ticks += 1) {
      const late = statusesOf(world, machine).find((one) => one.version < version || !one.ready);
      if (late === undefined) break;
      const failure = late.waitsFor.find(({ code, members }) => code === 'rules' && members.length === 0);
      if (failure !== undefined)
        throw usage(`the state machine "${machine}": ${failure.text}`, 'the previous rules stay in force');
      if (ticks === PATIENCE_TICKS)
        throw new QuorumcastError(
          'ERR_TIMEOUT',
          `the state machine "${machine}" has not reached version ${version}`,
          {
            hint: late.reasons.join('; '),
          },
        );
      await world.pass(1);
    }
}

function statusesOf(world: VirtualWorld, machine: string): MachineStatus[] {
  return runningNodes(world).flatMap(({ machines }) => machines.get(machine)?.status() ?? []);
}

function usage(message: string, hint: string): QuorumcastError {
  return new QuorumcastError('ERR_USAGE', message, { hint });
}
