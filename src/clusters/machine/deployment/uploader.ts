import { reasonOf } from '../../../base/reason.ts';
import type { Node } from '../../../node/node.ts';
import type { AgreedRules } from '../../../proof/agreed-rules.ts';
import type { Applier } from '../apply/applier.ts';
import { LaterRulesError } from '../executor/model/engine-version.ts';
import { revisionFor } from '../executor/model/revision.ts';
import type { MachineMessages } from '../executor/outgoing.ts';
import type { OrderAccess } from '../messaging/order-access.ts';
import { EARLIER_REVISION, type Objection, objectionTo } from './objections.ts';
import { rulesStoreOf } from './rules-store.ts';

/**
 * Members upload in turn. Each waits this long for every member before it, so that a file is usually ordered only once.
 */
const TURN_MS = 1_000;
/**
 * A member also postpones its upload while parts of the file from others keep being ordered, but no longer than this,
 * since a faulty member may send parts for ever.
 */
const PATIENCE_MS = 30_000;
const RETRY_MS = 2_000;
/** The most parts that are in flight at once. */
const WINDOW = 8;

/** This member's turn to upload the file for one version of the agreed rules. */
interface Turn {
  readonly agreement: number;
  readonly sinceMs: number;
  atMs: number;
  /** The member first applies the order up to this index, because the file may already be in that part. */
  index: number;
  /**
   * How many parts of rules files the machine had accepted at the last tick. A change shows that another member is
   * uploading.
   */
  partsTaken: number;
}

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
 * It withholds a file whose migration would run twice, or be skipped. Every way of agreeing on rules ends here, also a change
 * with files, whose signers need not have the state.
 *
 * Call `tick` regularly while the applier runs. An upload that a restart has interrupted begins anew.
 */
export class Uploader {
  readonly #options: UploaderOptions;
  #turn: Turn | undefined;
  #isSending = false;
  #withheld: { readonly epoch: number; readonly objection: Objection } | undefined;

  constructor(options: UploaderOptions) {
    this.#options = options;
  }

  /** Why this member does not send the file that the machine waits for; undefined if it does. */
  get withheld(): Objection | undefined {
    const withheld = this.#withheld;
    return withheld !== undefined && withheld.epoch === this.#awaited?.epoch ? withheld.objection : undefined;
  }

  tick(): void {
    const { node, order, applier } = this.#options;
    const agreed = this.#awaited;
    if (agreed === undefined || this.#isSending) return;
    if (this.withheld !== undefined) return;
    const { clock } = node.ports;
    const nowMs = clock.nowMs();
    const { partsTaken } = applier.machine;
    const waitMs = TURN_MS * order.epoch.names.filter((name) => name < node.name).length;
    if (this.#turn?.agreement !== agreed.epoch)
      this.#turn = {
        agreement: agreed.epoch,
        sinceMs: nowMs,
        atMs: nowMs + waitMs,
        index: order.length,
        partsTaken,
      };
    const turn = this.#turn;
    if (partsTaken !== turn.partsTaken && nowMs - turn.sinceMs < PATIENCE_MS)
      turn.atMs = Math.max(turn.atMs, nowMs + TURN_MS + waitMs);
    turn.partsTaken = partsTaken;
    if (nowMs < turn.atMs || applier.index < turn.index) return;
    // Wait for a connected peer. A member that is catching up on missed epochs has no links, so it could neither
    // download the file nor get it ordered.
    if (node.cluster.n > 1 && !node.peers().some(({ connected }) => connected)) return;
    this.#isSending = true;
    void this.#send(agreed)
      .catch((cause: unknown) => this.#warn(agreed, cause))
      .then(() => {
        this.#isSending = false;
        turn.atMs = clock.nowMs() + RETRY_MS;
        turn.index = order.length;
      });
  }

  get #awaited(): AgreedRules | undefined {
    const { applier, order } = this.#options;
    const status = applier.isEnded ? undefined : applier.machine.deploymentStatus(order.epoch);
    return status?.kind === 'awaited' ? status.agreed : undefined;
  }

  async #send(agreed: AgreedRules): Promise<void> {
    const { digest, epoch } = agreed;
    const { node, order, messages } = this.#options;
    // Download the file from peers if it is missing here. A peer that has the file cannot upload it itself while it has
    // no state of the machine.
    const file = await rulesStoreOf(node).find(digest);
    if (file === undefined) throw new Error(`no member provides the rules file ${digest}`);
    const objection = await this.#objectionTo(agreed, file);
    if (objection !== undefined) return this.#withhold(agreed, objection);
    this.#withheld = undefined;
    const parts = messages.binary.encodeRules(epoch, file, node.cluster.payloadBytes);
    for (const [at, part] of parts.entries()) {
      if (this.#awaited?.epoch !== epoch) return;
      const isAwaited = (at + 1) % WINDOW === 0 || at === parts.length - 1;
      await (isAwaited ? order.say(part) : order.send([part]));
    }
  }

  #withhold({ machine, version, epoch }: AgreedRules, objection: Objection): void {
    const { text, hint } = objection;
    this.#withheld = { epoch, objection };
    if (this.#awaited?.epoch !== epoch) return;
    this.#options.node.reporter.warn({
      code: 'machine-rules',
      message: `version ${version} of the rules of "${machine}" does not take effect: ${text}`,
      hint: `the present rules go on, and the next ones need version ${version} again; ${hint}`,
    });
  }

  async #objectionTo(
    { machine: name, version }: AgreedRules,
    file: Uint8Array,
  ): Promise<Objection | undefined> {
    const { node, order, applier } = this.#options;
    if (version === 1) return undefined;
    // A file that does not load is sent, so that the machine records the failure.
    const loading = await node.ports.platform.loadRules(file).catch((error: unknown) => {
      if (error instanceof LaterRulesError) return undefined;
      throw error;
    });
    const rules = loading?.rules;
    if (rules === undefined || this.#awaited === undefined) return undefined;
    const { machine } = applier;
    // Before revision 3 a machine follows no plan, and runs every `migrate`.
    const isUnplanned = rules.hasMigrate && revisionFor(order.epoch) === undefined;
    if (isUnplanned && machine.planMigration(rules).kind !== 'migrate') return EARLIER_REVISION;
    return objectionTo(node, name, machine, { file, rules });
  }

  #warn({ machine, version }: AgreedRules, cause: unknown): void {
    const { node } = this.#options;
    if (this.#awaited === undefined || node.state === 'closed' || node.state === 'draining') return;
    node.reporter.warn({
      code: 'machine-rules',
      message: `version ${version} of the rules of "${machine}" could not be put into the order (the replicated log): ${reasonOf(cause)}`,
      hint: 'all members try again; if the problem persists, start a member that has voted for the rules, or propose the file again',
    });
  }
}
