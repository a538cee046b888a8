/**
 * Responds with the ordinary DECIDE to requests about agreements that only the archive has.
 *
 * Limits: at most `READS_MAX` values are read for one peer at a time. A peer repeats a request that gets no response.
 */

import type { NodeId } from '../../base/committee/committee.ts';
import { codeOf, isError } from '../../base/realm.ts';
import type { AgreementEffect, Subject } from '../../protocol/member/agreements/effect.ts';
import { decideMessage } from '../../protocol/member/agreements/forms.ts';
import type { DecisionArchive } from '../log/decision-archive.ts';
import { type Coroutine, run, wait } from './coroutine.ts';

const READS_MAX = 8;

export interface ArchiveResponderOptions {
  readonly archive: DecisionArchive;
  /** Sends a response with the next turn. */
  readonly send: (effect: AgreementEffect) => void;
  readonly fatal: (error: unknown) => void;
}

export class ArchiveResponder {
  readonly #options: ArchiveResponderOptions;
  readonly #reads = new Map<NodeId, number>();

  constructor(options: ArchiveResponderOptions) {
    this.#options = options;
  }

  respond(peer: NodeId, subject: Subject): void {
    if ((this.#reads.get(peer) ?? 0) >= READS_MAX) return;
    const failed = (error: unknown): void => {
      if (!isPassing(error)) this.#options.fatal(error);
    };
    run(this.#respond(peer, subject), () => undefined, failed);
  }

  *#respond(to: NodeId, { topic, form }: Subject): Coroutine<void> {
    const { archive, send } = this.#options;
    this.#reads.set(to, (this.#reads.get(to) ?? 0) + 1);
    try {
      const decision = yield* wait(archive.read({ topic, form }));
      if (decision !== undefined)
        send({ kind: 'send', to, topic, form, body: decideMessage(form, decision) });
    } finally {
      this.#reads.set(to, (this.#reads.get(to) ?? 1) - 1);
    }
  }
}

/** Whether a read has failed because the log has closed, or for lack of file descriptors. */
function isPassing(error: unknown): boolean {
  const cause = isError(error) ? codeOf(error.cause) : '';
  return codeOf(error) === 'ERR_CLOSED' || cause === 'EMFILE' || cause === 'ENFILE';
}
