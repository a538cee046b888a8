import { CommandError, usage } from './command-error.ts';
import { interruptSignal } from './interrupt.ts';
import type { Terminal } from './terminal.ts';

/** The option of commands that may ask for confirmation. */
export interface ConfirmOptions {
  readonly yes?: boolean;
}

/**
 * Asks a person at a terminal before a step that cannot be undone. Where nobody can be asked, it takes `--yes`.
 * @throws CommandError ERR_ABORTED, with `hint`, unless the answer is yes; ERR_USAGE if nobody can answer
 */
export async function confirm(
  terminal: Terminal,
  { yes }: ConfirmOptions,
  consequence: string,
  hint: string,
): Promise<void> {
  if (yes === true) return;
  const answer = await terminal.ask(`${consequence}. Continue? [y/N] `, interruptSignal());
  if (answer === undefined)
    throw usage(
      `${consequence}, and nobody can confirm that here`,
      `${hint}; or add --yes to accept the loss`,
    );
  if (/^y(?:es)?$/i.test(answer)) return;
  throw new CommandError('ERR_ABORTED', 'cancelled', { hint });
}
