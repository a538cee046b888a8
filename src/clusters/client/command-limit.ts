import type { Signal } from '../../base/signal.ts';
import { COMMAND_LIMIT } from '../../proof/signed-command.ts';
import { ClientError, commandTooLong, lengthOf } from './errors.ts';
import type { Members } from './members.ts';
import type { Settings } from './options.ts';
import { Miss, type Source } from './source.ts';

/**
 * Rejects an oversized command before the client signs it. Once a signed command is sent, no rejection is final,
 * because a faulty member can relay a command that it claims to have declined.
 */
export class CommandLimit {
  readonly #settings: Settings;
  readonly #members: Members;
  /** The last sufficient size limit that a member has reported, and the version of the rules that it applies to. */
  #known = { version: 0, bytes: 0 };

  constructor(settings: Settings, members: Members) {
    this.#settings = settings;
    this.#members = members;
  }

  /**
   * Asks the members for their limits, unless the command is known to fit. If too few respond, the command passes.
   * @throws ClientError ERR_PAYLOAD_TOO_LARGE, ERR_ABORTED
   */
  async check(command: unknown, version: number, signal: Signal | undefined): Promise<void> {
    const bytes = lengthOf(command);
    const fits = (): boolean => this.#known.version === version && bytes <= this.#known.bytes;
    if (bytes <= COMMAND_LIMIT.declaredMin || fits()) return;
    const members = this.#members;
    const lower: number[] = [];
    const attempt = async (source: Source): Promise<true | undefined> => {
      if (fits()) return true;
      const limit = limitIn(await source.offer(), this.#settings.machine);
      if (limit < bytes) lower.push(limit);
      else this.#known = { version, bytes: limit };
      return fits() || undefined;
    };
    // The command passes if any one member reports a limit that is high enough, so give all members time to respond.
    const question = { what: 'its limits', attempt, signal, timeoutMs: this.#settings.patienceMs };
    await members
      .search(question, () => members.count)
      .catch((error: unknown) => {
        if (signal?.aborted === true || !(error instanceof ClientError)) throw error;
      });
    if (fits() || lower.length < members.most) return;
    // At most f of these numbers are false, so a correct member allows at least this one.
    throw commandTooLong(bytes, lower.sort((a, b) => b - a)[members.f] ?? Math.min(...lower));
  }
}

/** Extracts the machine's maximum command size from a member's response. @throws Miss if the response has none */
function limitIn({ machines, access }: Readonly<Record<string, unknown>>, machine: string): number {
  const { commandBytes } = Object(Object(access)[machine]);
  if (Array.isArray(machines) && machines.includes(machine) && Number.isSafeInteger(commandBytes))
    return commandBytes;
  throw new Miss('withheld', 'it names no limit for this machine', true);
}
