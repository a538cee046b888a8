import { visible } from '../../base/visible.ts';
import { pause } from '../../clusters/client/requests/pause.ts';
import type { MachineStatus } from '../../node/calls/machines.ts';
import type { AgreedRules } from '../../proof/agreed-rules.ts';
import { interrupted, type NodeClient } from '../http/http-client.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { interruptSignal } from '../shell/interrupt.ts';
import type { Terminal } from '../shell/terminal.ts';
import { listMachines } from '../state/client.ts';

/** The deployment result of agreed rules. The code is `unknown` while the rules may still take effect. */
export interface RulesProgress {
  readonly code: ExitCode;
  readonly text: string;
}

const POLL_MS = 100;

/** Waits until rules whose epoch has begun are in force at this node, have failed, or the timeout expires. */
export async function awaitRules(
  terminal: Terminal | undefined,
  node: NodeClient,
  rules: AgreedRules,
  untilMs: number,
): Promise<RulesProgress> {
  const signal = interruptSignal();
  for (let wasMigrating = false; ; ) {
    const status = (await listMachines(node)).find(({ name }) => name === rules.machine);
    const progress = progressOf(rules, status);
    if (progress.code !== EXIT.unknown || performance.now() >= untilMs) return progress;
    const isMigrating = status?.waitsFor.some(({ code }) => code === 'migration') === true;
    if (isMigrating && !wasMigrating) terminal?.talk(`${rules.machine} migrates to version ${rules.version}`);
    wasMigrating ||= isMigrating;
    await pause(POLL_MS, signal);
    if (signal.aborted) throw interrupted();
  }
}

function progressOf(
  { machine, version, digest }: AgreedRules,
  status: MachineStatus | undefined,
): RulesProgress {
  if (status?.rules?.digest === digest && status.version === version && status.ready)
    return { code: EXIT.ok, text: `${machine} runs version ${version} of its rules` };
  const hasFailed = status?.error !== undefined || status?.waitsFor.some(isRulesFailure) === true;
  const why = visible(status?.reasons.join('; ') || `it does not run version ${version} yet`);
  return { code: hasFailed ? EXIT.failed : EXIT.unknown, text: `${machine}: ${why}` };
}

/**
 * Whether this entry of a machine's `waitsFor` means that its new rules have failed. While the rules may still arrive,
 * the entry lists the members that could provide them; after a failure it lists none.
 */
export function isRulesFailure({ code, members }: MachineStatus['waitsFor'][number]): boolean {
  return code === 'rules' && members.length === 0;
}
