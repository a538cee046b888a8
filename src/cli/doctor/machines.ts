import { visible } from '../../base/visible.ts';
import type { MachineStatus } from '../../clusters/host/options/api.ts';
import { THIRD_REVISION } from '../../clusters/machine/executor/model/revision.ts';
import { CLOCK_HINT } from '../../node/calls/machines.ts';
import { isRulesFailure } from '../rules/await-rules.ts';
import { machineText } from '../text/machine-text.ts';
import { type DoctorFinding, fail, ok, warn } from './finding.ts';

/** Returns the finding for a state machine of a running node. */
export function machineFinding(machine: MachineStatus): DoctorFinding {
  const { name, state, ready, reasons, waitsFor, repairs } = machine;
  const message = [`state machine, ${machineText(machine)}`, ...reasons.map(visible)].join('\n');
  const members = [...new Set(waitsFor.flatMap((wait) => wait.members))];
  if (state === 'stopped') return fail('machine', message, 'remove the cause, and restart the node', name);
  if (state === 'diverged')
    return fail(
      'machine',
      message,
      `\`quorumcast state diff ${members[0] ?? 'MEMBER'}\` shows the keys`,
      name,
    );
  if (waitsFor.some(({ code }) => code === 'damage'))
    return warn(
      'machine',
      message,
      'follow the advice above; while the node is stopped, `doctor` reads all its files',
      name,
    );
  const [urgent] = waitsFor;
  if (urgent?.code === 'clock' || urgent?.code === 'standstill')
    return warn('machine', message, CLOCK_HINT, name);
  if (urgent?.code === 'tick')
    return warn(
      'machine',
      message,
      'repair the data with a command, or fix the rules in a new version',
      name,
    );
  if (urgent?.code === 'rules') {
    const remedy = isRulesFailure(urgent)
      ? 'fix the rules'
      : 'if this persists, start a member that has voted for the rules, or use the same file';
    return warn('machine', message, `${remedy}, and run \`quorumcast rules propose FILE\``, name);
  }
  if (members.length > 0) return warn('machine', message, `look at ${members.join(', ')}`, name);
  if (!ready || waitsFor.length > 0)
    return warn('machine', message, '`quorumcast state` shows whether the machine makes progress', name);
  if (repairs > 0)
    return warn('machine', message, 'it had diverged: compare its rules with those of the others', name);
  if ((machine.revision ?? THIRD_REVISION.number) < THIRD_REVISION.number)
    return warn(
      'machine',
      `${message}\nit lacks the protections of revision ${THIRD_REVISION.number} against faulty members and repeated migrations`,
      'the members adopt that revision with a new version of the rules: docs/clusters/upgrading.md, "Revisions"',
      name,
    );
  return ok('machine', message, name);
}
