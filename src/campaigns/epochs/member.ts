import type { Prng } from '../../base/prng.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { reasonOf } from '../../base/reason.ts';
import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { Identity } from '../../clusters/host/membership/identity/identity.ts';
import type { Logger, NodeOptions } from '../../clusters/host/options/api.ts';
import { falseMarks, markingBy } from '../../clusters/lab/virtual/false-marks.ts';
import type { TransactRules } from '../../clusters/machine/executor/rules/rules.ts';
import type { ClusterNode, NodeInternals } from '../../clusters/member/epochs/internals.ts';
import { type AnyMachine, replicate } from '../../clusters/member/replicate.ts';
import { Node } from '../../node/node.ts';
import type { VirtualCluster } from '../cluster.ts';
import type { Auditor } from '../ledger/auditor.ts';
import type { Strike } from '../ledger/plan.ts';
import { DISK_ERRORS, type ServerProcess, type VirtualServer } from '../server.ts';

const ALL = Number.POSITIVE_INFINITY;
/** Logs keep eight messages. */
export const SIZES = {
  segmentBytes: 65_536,
  retention: { bytes: ALL, messages: 8, ageMs: ALL, laggardBytes: 0 },
};

/** What all members of a run share. */
export interface World {
  readonly prng: Prng;
  readonly cluster: VirtualCluster;
  readonly auditor: Auditor;
  readonly log: ((line: string) => void) | undefined;
}

/**
 * One member key with its disk, for the whole run. A simulated operator restarts the member whenever its process ends.
 */
export class EpochMember {
  readonly name: string;
  readonly identity: Identity;
  readonly server: VirtualServer;
  readonly lies: boolean;
  /** The only definition that the operator ever passes to this member. Undefined until the member is admitted. */
  file: ClusterDefinition | undefined;
  /** Whether the simulated operator keeps this member switched off instead of restarting it. */
  isOff = false;
  /** Whether the member was evicted or has left the cluster. Its behaviour is no longer checked then. */
  isOut = false;
  /** Whether the process keeps its links, but does not run. */
  isHung = false;
  /** The first epoch in which this member runs the state machine. */
  machineFrom = 0;
  /** The epoch in which this member, if it is a liar, sends false marks. */
  falseMarksIn = 0;
  /** The idempotency key of this member's unanswered command. */
  owes: string | undefined;
  /** The number of files read during the last startup. */
  startReads = 0;
  readonly #world: World;
  #process: ServerProcess | undefined;
  #machine: AnyMachine | 'starting' | undefined;
  #isSubmitting = false;

  constructor(world: World, name: string, lies: boolean) {
    this.#world = world;
    this.name = name;
    this.lies = lies;
    this.identity = new Identity(name, world.prng.bytes(32));
    this.server = world.cluster.addServer(name);
  }

  /** The running node. Undefined until that node has begun an epoch, and once it has closed. */
  get node(): ClusterNode | undefined {
    const { node } = this.server;
    return node instanceof Node && node.hasBegun && node.state !== 'closed' ? node : undefined;
  }

  get machine(): AnyMachine | undefined {
    return this.node === undefined || this.#machine === 'starting' ? undefined : this.#machine;
  }

  /** Restarts whatever is not running, and retries the unanswered command. */
  look(): void {
    if (!this.server.isRunning && !this.isOff && this.file !== undefined) this.#start(this.file);
    const [{ node, machine }, process] = [this, this.#process];
    if (node === undefined || process === undefined || this.isOut) return;
    if (this.#machine === undefined && node.cluster.epoch >= this.machineFrom) this.#replicate(node, process);
    if (machine?.status().state === 'stopped') this.#ended(process, machine.failed);
    else if (machine !== undefined) this.#submit(machine, process);
  }

  stop(): void {
    if (this.server.isRunning) this.server.kill('before', this.#world.prng.chance(1, 2));
  }

  /** Injects a fault into the write with this number, counted from now. */
  strike({ write, fault }: Omit<Strike, 'member'>, onStruck: () => void): void {
    const { server } = this;
    let writes = 0;
    server.onWrite = (path) => {
      if (++writes !== write) return false;
      this.say(`fault at ${path}: ${fault}`);
      onStruck();
      server.fail(fault);
      return true;
    };
  }

  describe(): string {
    const status = this.node?.status();
    if (status === undefined) return `${this.name} has no node`;
    const proposals =
      this.node?.proposals().proposals.flatMap(({ state, reasons }) => [state, ...reasons]) ?? [];
    const { state, reasons = [] } = status.machines?.[0] ?? {};
    const facts = [status.state, ...status.reasons, ...proposals, `machine ${state}`, ...reasons];
    return `${this.name} in epoch ${this.node?.cluster.epoch}, owes ${this.owes}: ${facts.join('; ')}`;
  }

  /** The options and hooks with which each process creates its node. */
  protected settings(): { readonly options?: Partial<NodeOptions>; readonly internals: NodeInternals } {
    return { internals: { sizes: SIZES, marking: this.lies ? this.#marking : undefined } };
  }

  /** Whether the commands of this member must each be applied only once. */
  protected isCorrect(_name: string): boolean {
    return true;
  }

  /** Called for each event that the node logs. */
  protected onLogged(_event: string): void {}

  /** Whether a process of a correct member may end with this error code. */
  protected mayEndWith(code: string | undefined): boolean {
    return DISK_ERRORS.includes(code);
  }

  #start(cluster: ClusterDefinition): void {
    const process = this.server.start();
    this.#process = process;
    this.#machine = undefined;
    this.#isSubmitting = false;
    const note = (event: string, fields?: unknown): void => {
      if (!process.isAlive()) return;
      this.#world.auditor.note(event);
      this.onLogged(event);
      this.say(`${event} ${JSON.stringify(fields)}`);
    };
    const logger: Logger = { debug: () => undefined, info: note, warn: note, error: note };
    const { options, internals } = this.settings();
    process
      .createNode(
        { cluster, identity: this.identity, dataDir: `/${this.name}`, logger, ...options },
        internals,
      )
      .then(async (node) => {
        this.startReads = this.server.files.reads;
        this.#ended(process, (await node.closed).error);
      })
      .catch((error: unknown) => this.#ended(process, error));
  }

  readonly #marking: NodeInternals['marking'] = (honest) => {
    const lying = falseMarks(honest, this.#world.prng);
    return markingBy(honest, (mark) => {
      const isFalse = this.node?.cluster.epoch === this.falseMarksIn;
      if (isFalse) this.#world.auditor.note('false mark');
      (isFalse ? lying : honest).mark(mark);
    });
  };

  #replicate(node: ClusterNode, process: ServerProcess): void {
    this.#machine = 'starting';
    replicate(node, this.#rules()).then(
      (machine) => {
        if (process.isAlive()) this.#machine = machine as unknown as AnyMachine;
      },
      (error: unknown) => this.#ended(process, error),
    );
  }

  /** Each command takes the next number, so a lost or duplicated command changes all later results. */
  #rules(): TransactRules<string, number> {
    return {
      transact: (tx, command, { index, from }) => {
        const count = (tx.get<number>(['count']) ?? 0) + 1;
        tx.put(['count'], count);
        if (!this.isOut && this.isCorrect(from))
          this.#world.auditor.computed(this.name, command, { index, isMade: true, times: 1 });
        return count;
      },
    };
  }

  #submit(machine: AnyMachine, process: ServerProcess): void {
    const key = this.owes;
    if (key === undefined || this.#isSubmitting) return;
    this.#isSubmitting = true;
    const settle = (isAnswered: boolean): void => {
      if (!process.isAlive()) return;
      this.#isSubmitting = false;
      if (isAnswered) this.owes = undefined;
    };
    machine.submit(key, { idempotencyKey: key }).then(
      () => settle(true),
      () => settle(false),
    );
  }

  #ended(process: ServerProcess, error: unknown): void {
    if (!process.isAlive()) return;
    const code = error instanceof QuorumcastError ? error.code : undefined;
    // ERR_CLOSED is only a symptom here: `node.closed` is about to report the error that closed the node.
    if (code === 'ERR_CLOSED' && this.server.node?.state === 'closed') return;
    if (error !== undefined && !this.isOut && !this.mayEndWith(code))
      this.#world.auditor.report(`errors: ${this.name} ends with ${code ?? 'an error'}: ${reasonOf(error)}`);
    this.say(`ends: ${reasonOf(error)}`);
    this.server.kill('before', false);
  }

  protected say(text: string): void {
    this.#world.log?.(`${this.#world.cluster.nowMs} ${this.name} ${text}`);
  }
}
