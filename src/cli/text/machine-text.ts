import { visible } from '../../base/visible.ts';
import type { MachineStatus } from '../../clusters/host/options/api.ts';
import { count } from '../shell/terminal.ts';

/** Says in one line how a state machine is doing, without its name and its reasons. */
export function machineText({ state, index, lag, version, revision, rules, repairs }: MachineStatus): string {
  const behind = lag === 0 ? '' : `, ${count(lag, 'message')} behind`;
  const repaired = repairs === 0 ? '' : `, ${count(repairs, 'repair')} lately`;
  const digest = rules === undefined ? '' : ` (${rules.digest.slice(0, 16)})`;
  const inForce = version === 0 ? 'no rules yet' : `rules version ${version}${digest}`;
  const revised = revision === undefined ? '' : `, revision ${revision}`;
  return `${state} at index ${index}${behind}${revised}, ${inForce}${repaired}`;
}

/** The reasons in a machine's status, one per line. They may quote keys and exceptions, which are untrusted text. */
export function reasonLines({ reasons }: Pick<MachineStatus, 'reasons'>, indent: string): string[] {
  return reasons.map((reason) => indent + visible(reason));
}
