import { CommandError } from './command-error.ts';
import { interruptSignal } from './interrupt.ts';
import type { Terminal } from './terminal.ts';

/** The option of commands that may ask for confirmation. */
export interface ConfirmOptions {
  readonly yes?: boolean;
}

/**
 * Asks a person at a terminal before a step that cannot be undone. Without a terminal it returns at once.
 * @throws CommandError ERR_ABORTED, with `hint`, unless the answer is yes
 */
export async function confirm(
  terminal: Terminal,
  { yes }: ConfirmOptions,
  question: string,
  hint: string,
): Promise<void> {
  if (yes === true || !terminal.watched) return;
  const answer = await terminal.ask(`${question} [y/N] `, interruptSignal());
  if (answer === undefined || /^y(?:es)?$/i.test(answer)) return;
  throw new CommandError('ERR_ABORTED', 'cancelled', { hint });
}
