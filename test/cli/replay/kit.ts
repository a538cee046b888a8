import { join } from 'node:path';
import { vi } from 'vitest';
import { SandboxExecutor } from '../../../src/clusters/machine/executor/kinds/sandbox-executor.ts';
import { jsonLines, quorumcast, temporaryFolder } from '../../kit/cli.ts';

/** Makes the engine of every member in this process pay p3 ten times as much, until the result is called. */
export function patchEngine(): () => void {
  const { command } = SandboxExecutor.prototype;
  const spy = vi.spyOn(SandboxExecutor.prototype, 'command').mockImplementation(function (listed, rest) {
    const { to, amount } = listed.command;
    const json = to === 'p3' ? JSON.stringify({ to, amount: 10 * amount }) : listed.json;
    return command.call(this, { ...listed, json }, rest);
  });
  return () => spy.mockRestore();
}

/** Somebody outside, who has a folder of their own and the digest of one definition. */
export function auditor({ digest }) {
  const cwd = temporaryFolder();
  const argsFor = (source: string) => [
    'record',
    'audit',
    source,
    '--replay',
    '--digest',
    Buffer.from(digest).toString('hex'),
  ];
  const text = (source: string, ...more: string[]) => quorumcast([...argsFor(source), ...more], { cwd });
  /** The exit code, and what is printed after the audit itself. */
  const json = async (source: string, ...more: string[]) => {
    const { code, stdout, stderr } = await text(source, ...more, '--json');
    return { exit: code, lines: jsonLines(stdout + stderr).filter(({ event }) => event !== 'audited') };
  };
  return { cwd, argsFor, text, json, states: join(cwd, 'record-audit.replay') };
}
