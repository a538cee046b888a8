import { reasonOf } from '../../base/reason.ts';
import type { Node } from '../../node/node.ts';
import type { AgreedRules } from '../../proof/agreed-rules.ts';
import type { Applier } from '../applier.ts';
import type { MachineMessages } from '../executor/outgoing.ts';
import type { OrderAccess } from '../order-access.ts';
import { shelfOf } from './rules-shelf.ts';

/** Each member leaves this much time to each member before it, so that a file is usually ordered once. */
const TURN_MS = 1_000;
const RETRY_MS = 2_000;

export interface UploaderOptions {
  readonly node: Node;
  readonly order: OrderAccess;
  readonly applier: Applier;
  readonly messages: MachineMessages;
}

/**
 * Sends the file of agreed rules through the order, if the machine waits for it and this member has or gets it. Every
 * member does so in its turn until the file has arrived, so one correct holder is enough.
 *
 * Call `tick` regularly while the applier runs. An upload that a restart has interrupted begins anew.
 */
export class Uploader {
  readonly #options: UploaderOptions;
  /** The agreement that is awaited, the time of this member's turn, and the index that it applies before that. */
  #turn: { readonly agreement: number; readonly atMs: number; readonly index: number } | undefined;
  #isSending = false;

  constructor(options: UploaderOptions) {
    this.#options = options;
  }

  tick(): void {
    const { node, order, applier } = this.#options;
    const agreed = this.#awaited;
    if (agreed === undefined || this.#isSending) return;
    const { clock } = node.ports;
    const after = (ms: number): void => {
      this.#turn = { agreement: agreed.epoch, atMs: clock.nowMs() + ms, index: order.length };
    };
    if (this.#turn?.agreement !== agreed.epoch)
      after(TURN_MS * order.epoch.names.filter((name) => name < node.name).length);
    if (this.#turn === undefined || clock.nowMs() < this.#turn.atMs || applier.index < this.#turn.index)
      return;
    this.#isSending = true;
    void this.#send(agreed)
      .catch((cause: unknown) => this.#warn(agreed, cause))
      .then(() => {
        this.#isSending = false;
        after(RETRY_MS);
      });
  }

  get #awaited(): AgreedRules | undefined {
    const { applier, order } = this.#options;
    const standing = applier.isEnded ? undefined : applier.machine.standing(order.epoch);
    return standing?.kind === 'awaited' ? standing.agreed : undefined;
  }

  async #send({ digest, epoch }: AgreedRules): Promise<void> {
    const { node, order, messages } = this.#options;
    // A holder cannot send the file itself while it has no state of the machine.
    const file = await shelfOf(node).find(digest);
    if (file === undefined) return;
    for (const part of messages.binary.encodeRules(epoch, file, node.cluster.payloadBytes)) {
      if (this.#awaited?.epoch !== epoch) return;
      await order.say(part);
    }
  }

  #warn({ machine, version }: AgreedRules, cause: unknown): void {
    const { node } = this.#options;
    if (this.#awaited === undefined || node.state === 'closed' || node.state === 'draining') return;
    node.reporter.warn({
      code: 'machine-rules',
      message: `version ${version} of the rules of "${machine}" could not be put into the order: ${reasonOf(cause)}`,
      hint: 'this member tries again, and so do the others',
    });
  }
}
