import { assert } from '../../../../base/assert.ts';
import { QuorumcastError } from '../../../../base/quorumcast-error.ts';
import type { LoadedRules, Loading, MigrationPlan } from '../../../../node/loaded-rules.ts';
import type { ByteString } from '../../../../proof/trie/byte-string.ts';
import { SandboxExecutor } from '../kinds/sandbox-executor.ts';
import { ENGINE_VERSION, LaterRulesError } from '../model/engine-version.ts';
import type { Call, Verdict } from '../model/leaves.ts';
import type { RulesPart } from '../model/messages.ts';
import { textOf } from '../model/refusal.ts';
import {
  FIRST_REVISION,
  FOURTH_REVISION,
  type Revision,
  revisionAfter,
  revisionFor,
  revisionNumbered,
  SECOND_REVISION,
  SKIPS_LEFTOVER_MARK,
} from '../model/revision.ts';
import type { Deployed, EpochMembers, OrderedMessage } from '../model/steps.ts';
import type { Head } from '../state/head.ts';
import { COMMAND_WORK, type Parts } from '../transactions/applied.ts';
import type { Executor } from '../transactions/executor.ts';
import { Transactor } from '../transactions/transactor.ts';
import {
  type DeployedRules,
  Deployment,
  type DeploymentFailure,
  type DeploymentStatus,
  failureText,
  MIGRATION_STEPS_MAX,
} from './deployment.ts';
import { type FormerRules, factsOf, planMigration } from './migration-plan.ts';

/** What a `Deployer` needs from its `Machine`. */
export interface DeployerOptions {
  readonly parts: Parts;
  readonly head: Head;
  readonly origin: string;
  readonly loadRules: ((file: Uint8Array) => Loading | Promise<Loading>) | undefined;
  /** Returns the executor of the current rules, whether or not they are agreed rules. */
  readonly executor: () => Executor | undefined;
  /** Switches the machine to another revision. */
  readonly revise: (revision: Revision) => void;
  /** Adds an entry for a call of the rules to the outcome log. */
  readonly writeEntry: (call: Call, input: string, verdict: Verdict) => void;
}

/**
 * Deploys agreed rules: collects their file from the order, loads the file into the sandbox, runs the migration, and
 * rolls the migration back if it fails. `Deployment` stores the progress in the state, so a restart continues it.
 *
 * `Machine` passes each part of a file to `addPart`, and calls `loadFile` and `install` whenever `needsLoad` is true.
 * While `isDeploying` is true, it calls `step` until no work is left, and then `conclude`.
 *
 * The version changes only in `conclude`. All members reach the same result, because a migration is limited by steps
 * and by metered cost, never by time.
 */
export class Deployer {
  readonly #options: DeployerOptions;
  readonly #deployment: Deployment;
  /** The loaded agreed rules by digest: the current rules, and the rules that are being deployed. */
  readonly #loaded = new Map<string, Transactor>();
  #error: string | undefined;
  #partsAccepted = 0;

  constructor(options: DeployerOptions) {
    const { name, state, platform } = options.parts;
    this.#options = options;
    this.#deployment = new Deployment(name, state, platform);
  }

  /** The current rules, if they are agreed rules. */
  get inForce(): DeployedRules | undefined {
    return this.#deployment.inForce;
  }

  /** The transactor of the current agreed rules, once they are loaded. */
  get transactor(): Transactor | undefined {
    return this.#loaded.get(this.inForce?.digest ?? '');
  }

  get needsLoad(): boolean {
    const { needed, phase } = this.#deployment;
    return phase === 'arrived' || (needed !== undefined && !this.#loaded.has(needed.digest));
  }

  /** True from the arrival of a complete file until `conclude`. */
  get isDeploying(): boolean {
    return this.#deployment.phase !== undefined;
  }

  /** Whether the state may contain writes of a migration that has not concluded. */
  get isPartlyMigrated(): boolean {
    const { phase } = this.#deployment;
    return phase === 'migrating' || phase === 'ending';
  }

  /**
   * Whether `migrate` of the current agreed rules ran when they were deployed. Undefined before revision (protocol
   * version) 3, which is the first to record that.
   */
  get hasMigrated(): boolean | undefined {
    return this.#plansMigrations ? this.#deployment.history.at(-1)?.migrated : undefined;
  }

  /** The number of file parts accepted since the machine was opened. */
  get partsAccepted(): number {
    return this.#partsAccepted;
  }

  /** The error text of the last deployment that failed since the machine was opened. */
  get error(): string | undefined {
    return this.#error;
  }

  status(epoch: EpochMembers): DeploymentStatus | undefined {
    const { version, hasObject } = this.#options.head;
    const status = this.#deployment.status(epoch, version);
    return status && hasObject ? { kind: 'object', agreed: status.agreed } : status;
  }

  planMigration(rules: LoadedRules): MigrationPlan {
    const { platform, revision } = this.#options.parts;
    const facts = factsOf(rules, platform);
    const plan = planMigration(this.history, facts, revision().skipsLeftovers);
    if (plan.kind !== 'refuse' || !rules.hasText(SKIPS_LEFTOVER_MARK)) return plan;
    const lenient = planMigration(this.history, facts, FOURTH_REVISION.skipsLeftovers);
    return lenient.kind === 'refuse' ? plan : { ...lenient, revision: FOURTH_REVISION.number };
  }

  fileOf(rules: DeployedRules): Uint8Array {
    return this.#options.parts.platform.bytesOf(this.#deployment.fileOf(rules));
  }

  /** Stores one part of a rules file. The part that completes the file starts the deployment. */
  addPart(part: RulesPart, message: OrderedMessage): void {
    const { head, parts, revise } = this.#options;
    if (!this.#deployment.addPart(part, message, head.version)) return;
    this.#partsAccepted += 1;
    head.work += COMMAND_WORK + part.bytes.length;
    if (revisionFor(message.epoch) === undefined || this.#deployment.phase !== 'arrived') return;
    head.formatBefore = head.format;
    revise(revisionAfter(parts.revision(), message.epoch));
    // If the history of rules is still empty, add the current rules now. After a restart during the deployment they
    // would not be loaded, and so could not be described.
    const [inForce] = this.#deployment.history.length === 0 ? this.history : [];
    if (inForce !== undefined) this.#deployment.addToHistory(inForce);
  }

  /**
   * Loads the rules that are being deployed, or else the current rules, without changing the machine. A file for another
   * engine than the agreed one fails to load, whichever engines this release supports.
   * @throws what `loadRules` throws, which is a fault of this host
   */
  async loadFile(): Promise<Loading> {
    const { needed } = this.#deployment;
    assert(needed !== undefined, 'the machine must have agreed rules to load');
    const { loadRules } = this.#options;
    assert(loadRules !== undefined, 'a machine with agreed rules must be given `loadRules`');
    try {
      const loading = await loadRules(this.fileOf(needed));
      if ((loading.rules?.engine ?? needed.engine) === needed.engine) return loading;
    } catch (error) {
      if (!(error instanceof LaterRulesError) || needed.engine > ENGINE_VERSION) throw error;
    }
    return {
      failure: new QuorumcastError('ERR_USAGE', `its file was not built for engine ${needed.engine}`),
    };
  }

  /**
   * Installs the result of `loadFile`. Returns false if a new file did not load: call `conclude` then.
   * @throws the failure of a file that has loaded before, which is a fault of this host
   */
  install({ rules, failure }: Loading): boolean {
    const { parts, head, origin, revise } = this.#options;
    const deployment = this.#deployment;
    const { needed, phase } = deployment;
    assert(needed !== undefined, 'the machine must have agreed rules to install');
    if (rules !== undefined)
      this.#loaded.set(needed.digest, new Transactor(new SandboxExecutor(rules, parts), parts, origin));
    else if (phase !== 'arrived') throw failure;
    if (phase !== 'arrived') return true;
    if (failure !== undefined) {
      this.#fail('load', textOf(failure));
      return false;
    }
    const plan = this.#plansMigrations && head.version > 0 ? this.planMigration(rules) : undefined;
    if (plan?.revision === FOURTH_REVISION.number) revise(FOURTH_REVISION);
    if (plan?.kind === 'refuse') this.#fail('misfit', `${plan.text}; ${plan.hint}`);
    else if (plan?.kind === 'keep' && rules.hasMigrate) deployment.end(undefined);
    else deployment.begin();
    if (parts.revision() === FIRST_REVISION) revise(SECOND_REVISION);
    head.migration = { cursor: '', steps: 0 };
    return true;
  }

  /**
   * Runs one step of the migration, or of the cleanup after it. Returns the work of the step, or undefined if nothing is
   * left to do. @throws Deferred
   */
  step(index: number): number | undefined {
    return this.#deployment.phase === 'migrating' ? this.#migrate(index) : this.#deployment.tidy();
  }

  /** Ends the deployment: switches to the new version or, after a failure, restores the previous revision. */
  conclude(): Deployed {
    const { head, revise } = this.#options;
    const { rules, failure } = this.#deployment.conclude();
    const { version, digest } = rules;
    head.migration = null;
    if (failure !== undefined) revise(revisionNumbered(head.formatBefore ?? head.format) as Revision);
    delete head.formatBefore;
    for (const loaded of this.#loaded.keys())
      if (loaded !== this.inForce?.digest) this.#loaded.delete(loaded);
    if (failure !== undefined)
      return { kind: 'deployed', version, digest, failure: failureText(rules, failure, this.#error) };
    if (this.#plansMigrations) this.#addToHistory();
    head.version = version;
    return { kind: 'deployed', version, digest };
  }

  get #plansMigrations(): boolean {
    return this.#options.parts.revision().plansMigrations;
  }

  /** All agreed rules that have taken effect, oldest first. Before revision 3, only the current rules are known. */
  get history(): readonly FormerRules[] {
    const { head, parts } = this.#options;
    const { history } = this.#deployment;
    const executor = this.#options.executor();
    if (history.length > 0 || !(executor instanceof SandboxExecutor)) return history;
    const { settings } = executor;
    return [{ ...factsOf(settings, parts.platform), migrated: settings.hasMigrate && head.version > 1 }];
  }

  /** Appends the newly deployed rules to the history. Call it while `head.version` is still the previous version. */
  #addToHistory(): void {
    const { head, parts } = this.#options;
    const executor = this.transactor?.executor;
    assert(executor instanceof SandboxExecutor, 'agreed rules must run in the sandbox');
    const facts = factsOf(executor.settings, parts.platform);
    const migrated = head.version > 0 && planMigration(this.#deployment.history, facts).kind === 'migrate';
    this.#deployment.addToHistory({ ...facts, migrated });
  }

  /**
   * Calls `migrate` of the new rules once, or `initial` if they are the first rules, and saves the overwritten values in
   * the undo log. Returns the work of the step.
   */
  #migrate(index: number): number {
    const { head, parts, writeEntry } = this.#options;
    const deployment = this.#deployment;
    const { migration, version } = head;
    const next = this.#loaded.get(deployment.needed?.digest ?? '')?.executor;
    assert(migration !== null && next !== undefined, 'a migration must have begun, with its rules loaded');
    const { cursor, steps } = migration;
    const former = new Map<ByteString, string | undefined>();
    const done = parts.state.noting(former, () =>
      version === 0 ? next.initial() : next.migrate(cursor, undefined),
    );
    if (version > 0) writeEntry({ kind: 'migration', index, position: 0, from: '' }, cursor, done);
    if (!done.accepted) {
      this.#fail(version === 0 ? 'load' : 'migration', textOf(done.thrown));
      return COMMAND_WORK;
    }
    const work = COMMAND_WORK + done.work + deployment.remember(former, done.work + done.readWork);
    head.migration = { cursor: done.output, steps: steps + 1 };
    if (done.output === '' || done.output === 'null') deployment.end(undefined);
    else if (done.output === cursor && done.writes === '')
      this.#fail('endless', 'a step wrote nothing and returned its own cursor');
    else if (steps + 1 === MIGRATION_STEPS_MAX)
      this.#fail('endless', `it may take ${MIGRATION_STEPS_MAX} steps, so do more in each`);
    else if (deployment.isExhausted)
      this.#fail('endless', 'its steps have exceeded the total limit on reads, writes and fuel');
    return work;
  }

  #fail(failure: DeploymentFailure, text: string): void {
    this.#error = text;
    this.#deployment.end(failure);
  }
}
