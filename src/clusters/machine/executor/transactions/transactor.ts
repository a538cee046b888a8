import { readText } from '../json/flat-json.ts';
import type { Call } from '../model/leaves.ts';
import { ID_DIGITS, type ListedCommand } from '../model/messages.ts';
import { isRefusal, NoTimeRefusal, REFUSED, Refusal, textOf } from '../model/refusal.ts';
import { type Applied, COMMAND_WORK, type Parts, refused, releasedJson, repetitionOf } from './applied.ts';
import type { Executor } from './executor.ts';

/** A member's oldest idempotency keys leave its window once their results exceed this total length. */
const KEYS_LENGTH_MAX = 4_194_304;

/**
 * Determines the outcome of each command under one version of rules with `transact`. A repeated idempotency key gets
 * its remembered outcome. A command for another version, or one that arrives before there is an agreed time, is
 * refused. All other commands go to the executor.
 *
 * `apply` changes nothing before the executor has returned, so it can be called again after `Deferred`.
 */
export class Transactor {
  readonly executor: Executor;
  readonly #parts: Parts;
  readonly #origin: string;

  constructor(executor: Executor, parts: Parts, origin: string) {
    this.executor = executor;
    this.#parts = parts;
    this.#origin = origin;
  }

  /**
   * Applies one command. `isCurrent` is true if the command was submitted for the version of the rules that is in
   * force. A command that is refused without calling the rules does not consume its idempotency key. `forgetsKeys`
   * is that quirk of the order.
   */
  apply(
    listed: ListedCommand,
    call: Call,
    now: number,
    isCurrent: boolean,
    isOwn: boolean,
    forgetsKeys = false,
  ): Applied {
    const { json, command, key } = listed;
    const { name, keys, platform } = this.#parts;
    const { tickMs } = this.executor.settings;
    const slot = key === undefined ? undefined : keys.slotOf(key);
    const digest = key === undefined ? '' : platform.hexDigest(json).slice(0, ID_DIGITS);
    const known = slot === undefined ? undefined : keys.get(call.from, slot);
    if (known !== undefined) {
      // The idempotency key may date from when the machine was a plain object, which hashes the fields of some commands
      // in another order. If the digests differ, try that older digest too.
      const compared =
        known.command === digest
          ? digest
          : platform.hexDigest(releasedJson(command, json)).slice(0, ID_DIGITS);
      return this.#repeat(repetitionOf(known, compared, json, isOwn));
    }
    if (!isCurrent) return refused(json, REFUSED.version, isOwn && otherVersion);
    if (tickMs !== undefined && now === 0) return refused(json, REFUSED.noTime, isOwn && noTime);
    const done = this.executor.command(listed, {
      call,
      now: tickMs === undefined ? undefined : now,
      idPrefix: () => `quorumcast/id/1\0${this.#origin}\0${name}\0${call.index}.${call.position}.`,
    });
    if ('refusal' in done) {
      const { refusal, mayBeLocal, readWork, fuel } = done;
      return { ...refused(json, REFUSED.invalid, isOwn && refusal), mayBeLocal, readWork, fuel };
    }
    const { accepted, output, writes, writesDigest, events, readWork, fuel } = done;
    let work = COMMAND_WORK + json.length + done.work;
    if (slot !== undefined)
      work += keys.add(
        call.from,
        slot,
        { command: digest, accepted, output, length: output.length },
        KEYS_LENGTH_MAX,
        forgetsKeys
          ? 'forgetful'
          : accepted && (writes !== '' || events !== undefined)
            ? 'lasting'
            : 'passing',
      );
    const mayBeLocal = done.mayBeLocal === true;
    if (!isOwn)
      return {
        input: json,
        accepted,
        output,
        writes,
        writesDigest,
        events,
        work,
        readWork,
        fuel,
        mayBeLocal,
        outcome: undefined,
      };
    const outcome = accepted
      ? { accepted, result: readText(output) }
      : { accepted, code: output, error: refusalOf(done.thrown) };
    return {
      input: json,
      accepted,
      output,
      writes,
      writesDigest,
      events,
      work,
      readWork,
      fuel,
      mayBeLocal,
      outcome,
    };
  }

  /** Gives the repetition of a refused command a `Refusal` with the original code. */
  #repeat(applied: Applied): Applied {
    if (applied.outcome?.accepted !== false || applied.repeated !== true) return applied;
    const { code } = applied.outcome;
    const error = new Refusal(
      code,
      `the command with this key was refused when it was first submitted: ${code}`,
    );
    // A repeated `exception` refusal may be specific to this member: the stored key does not record whether the
    // determinism guard or a stack overflow caused the original one.
    const mayBeLocal = code === REFUSED.exception && this.executor.needsGuard;
    return { ...applied, mayBeLocal, outcome: { accepted: false, code, error } };
  }
}

/** Converts what the rules threw to the `Refusal` with which `submit` rejects. */
function refusalOf(thrown: unknown): Refusal {
  if (thrown instanceof Refusal) return thrown;
  if (isRefusal(thrown)) return new Refusal(thrown.code, thrown.message, { cause: thrown });
  return new Refusal(REFUSED.exception, textOf(thrown), { cause: thrown });
}

export function otherVersion(): Refusal {
  return new Refusal(
    REFUSED.version,
    'the rules changed before the command was ordered: submit it for the new ones',
  );
}

function noTime(): Refusal {
  return new NoTimeRefusal();
}
