import { assert } from '../../../../base/assert.ts';
import { type AgreedRules, agreedRulesOf } from '../../../../proof/agreed-rules.ts';
import type { ByteString } from '../../../../proof/trie/byte-string.ts';
import type { RulesPart } from '../model/messages.ts';
import type { MachinePlatform } from '../model/platform.ts';
import type { EpochMembers, OrderedMessage } from '../model/steps.ts';
import { deletePieces, ownKey, readPieces, writePieces } from '../state/own-keys.ts';
import type { PendingState } from '../state/pending.ts';
import type { FormerRules } from './migration-plan.ts';
import { UndoLog } from './undo-log.ts';
import { Uploads } from './uploads.ts';

/** A migration to agreed rules fails if it has not ended after this many steps. */
export const MIGRATION_STEPS_MAX = 10_000;
/**
 * A migration fails once its steps have cost this much in total. That is about 25 million small writes, or 64 billion
 * units of fuel.
 */
const MIGRATION_COST_MAX = 8_589_934_592;
/**
 * The work charged for restoring one key, or removing one record of the undo log. It counts towards the next seal.
 */
const UNDO_WORK = 256;
const DEPLOYMENT = ownKey('deployment');
const FORMER_RULES = 'former-rules';

/** Agreed rules whose file is stored in the state. */
export interface DeployedRules {
  readonly version: number;
  readonly digest: string;
  readonly engine: number;
  /** The index at which the last part of the file was ordered. The rules apply to all later commands. */
  readonly index: number;
}

/**
 * Why a deployment failed: the file did not load (`load`), a step of the migration threw (`migration`), the migration
 * did not terminate (`endless`), or the rules were not written for the current state (`misfit`).
 */
export type DeploymentFailure = 'load' | 'migration' | 'endless' | 'misfit';

/**
 * `arrived`: the file is complete but not loaded. `migrating`: the steps of `migrate` run. `ending`: the undo log is
 * being deleted, and after a failure its values are restored.
 */
type Phase = 'arrived' | 'migrating' | 'ending';

/** The deployment record in the state. It has codes instead of messages, since messages may change between releases. */
interface Stored {
  readonly inForce: DeployedRules | null;
  /** The epoch that agreed on the last rules whose deployment was attempted; 0 if there are none. */
  readonly tried: number;
  readonly failure: DeploymentFailure | null;
  readonly attempt: {
    readonly rules: DeployedRules;
    readonly phase: Phase;
    /** The number of records in the undo log. */
    readonly undo: number;
    /** What the steps of the migration have cost so far. */
    readonly cost: number;
  } | null;
}

/** Why the most recently agreed rules of a machine are neither active nor being deployed. */
export type DeploymentStatus =
  /** The file of the agreed rules has not been ordered yet. */
  | { readonly kind: 'awaited'; readonly agreed: AgreedRules }
  /** The version of the agreed rules is not the successor of the current version. */
  | { readonly kind: 'misplaced'; readonly agreed: AgreedRules }
  /** The machine is a plain object, which cannot change to agreed rules directly. */
  | { readonly kind: 'object'; readonly agreed: AgreedRules }
  | { readonly kind: DeploymentFailure; readonly agreed: AgreedRules };

/**
 * The persistent record of a machine's agreed rules: the current file, and the attempt to deploy the next file. See
 * src/clusters/machine/deployment/README.md, "Deployment".
 *
 * `Deployer` passes each part of a file to `addPart`. Once the file is complete and loaded, it calls `begin`, passes
 * the values that each migration step has overwritten to `remember`, and calls `end` with the result. It then calls
 * `tidy` until nothing is left, and finally `conclude`. Rules that do not load go straight to `end`.
 *
 * A machine applies no message during an attempt. After a failed attempt, the application's keys have their previous
 * values. Nothing is written to the state of a machine for which no cluster definition has named rules.
 */
export class Deployment {
  readonly #machine: string;
  readonly #state: PendingState;
  readonly #uploads: Uploads;
  readonly #undo: UndoLog;
  #stored: Stored;
  /**
   * The list behind `history`. The constructor loads the list, because a machine's `status()` still shows it after the
   * store has closed.
   */
  #history: readonly FormerRules[];

  constructor(machine: string, state: PendingState, platform: MachinePlatform) {
    const saved = state.get(DEPLOYMENT);
    this.#machine = machine;
    this.#state = state;
    this.#uploads = new Uploads(state, platform);
    this.#undo = new UndoLog(state);
    this.#history = JSON.parse(readPieces(state, ownKey(FORMER_RULES)) || '[]');
    this.#stored =
      saved === undefined ? { inForce: null, tried: 0, failure: null, attempt: null } : JSON.parse(saved);
  }

  get inForce(): DeployedRules | undefined {
    return this.#stored.inForce ?? undefined;
  }

  /** The phase of the attempt to deploy new rules; undefined if none is under way. */
  get phase(): Phase | undefined {
    return this.#stored.attempt?.phase;
  }

  /** The rules that the machine must have loaded: the rules being deployed, or else the current rules. */
  get needed(): DeployedRules | undefined {
    return this.#stored.attempt?.rules ?? this.inForce;
  }

  /** Returns the text of a rules file that is stored in the state. */
  fileOf({ version }: DeployedRules): string {
    return readPieces(this.#state, ownKey('rules', version));
  }

  /** All agreed rules that have taken effect, oldest first. Empty before revision 3. */
  get history(): readonly FormerRules[] {
    return this.#history;
  }

  addToHistory(rules: FormerRules): void {
    this.#history = [...this.history, rules];
    // The JSON is stored in pieces under several keys. The JSON only grows, so no old piece is left to delete.
    writePieces(this.#state, [FORMER_RULES], JSON.stringify(this.#history));
  }

  /**
   * Returns why the rules agreed for this epoch are not active; undefined if they are active or being deployed.
   * `version` is the current version of the rules.
   */
  status(epoch: EpochMembers, version: number): DeploymentStatus | undefined {
    const { tried, failure, attempt } = this.#stored;
    const agreed = agreedRulesOf(epoch, this.#machine);
    if (agreed === undefined || attempt !== null) return undefined;
    if (agreed.epoch > tried)
      return { kind: agreed.version === version + 1 ? 'awaited' : 'misplaced', agreed };
    return failure === null ? undefined : { kind: failure, agreed };
  }

  /**
   * Stores a part of a rules file, and returns whether the part was expected. It is expected if the definition of the
   * message's epoch names the rules, and their version is the successor of the current `version`.
   */
  addPart(part: RulesPart, { from, index, epoch }: OrderedMessage, version: number): boolean {
    const agreed = epoch.agreedRules?.find(
      (one) => one.machine === this.#machine && one.epoch === part.agreement,
    );
    if (agreed?.version !== version + 1 || agreed.epoch <= this.#stored.tried) return false;
    const text = this.#uploads.addPart(part, from, agreed);
    if (text === undefined) return true;
    const rules = { version: agreed.version, digest: agreed.digest, engine: agreed.engine, index };
    writePieces(this.#state, ['rules', rules.version], text);
    this.#store({
      tried: agreed.epoch,
      failure: null,
      attempt: { rules, phase: 'arrived', undo: 0, cost: 0 },
    });
    return true;
  }

  /** Records that the rules have loaded and that their migration begins. */
  begin(): void {
    this.#store({ attempt: { ...this.#attempt, phase: 'migrating' } });
  }

  /**
   * Adds the values that a migration step has overwritten to the undo log, and adds the step's `cost` to the total of
   * the migration. Returns the length written to the undo log, which counts as work (execution cost).
   */
  remember(former: ReadonlyMap<ByteString, string | undefined>, cost: number): number {
    const { count, length } = this.#undo.append(this.#attempt.undo, former);
    this.#store({ attempt: { ...this.#attempt, undo: count, cost: this.#attempt.cost + cost } });
    return length;
  }

  /** Whether the migration has exceeded its cost limit. */
  get isExhausted(): boolean {
    return this.#attempt.cost > MIGRATION_COST_MAX;
  }

  /** Records the result of the attempt. */
  end(failure: DeploymentFailure | undefined): void {
    this.#store({ failure: failure ?? null, attempt: { ...this.#attempt, phase: 'ending' } });
  }

  /**
   * Deletes the last record of the undo log, and after a failure restores its values. Returns the work done, or
   * undefined if no record is left.
   */
  tidy(): number | undefined {
    const undo = this.#attempt.undo - 1;
    if (undo < 0) return undefined;
    const restored = this.#stored.failure === null ? 0 : this.#undo.restore(undo);
    this.#undo.remove(undo);
    this.#store({ attempt: { ...this.#attempt, undo } });
    return (restored + 1) * UNDO_WORK;
  }

  /** Ends the attempt, and deletes the file that is no longer needed. */
  conclude(): { readonly rules: DeployedRules; readonly failure: DeploymentFailure | undefined } {
    const { rules } = this.#attempt;
    const { inForce, failure } = this.#stored;
    const dropped = failure === null ? inForce : rules;
    if (dropped !== null) deletePieces(this.#state, ownKey('rules', dropped.version));
    this.#store({ inForce: failure === null ? rules : inForce, attempt: null });
    return { rules, failure: failure ?? undefined };
  }

  get #attempt(): NonNullable<Stored['attempt']> {
    const { attempt } = this.#stored;
    assert(attempt !== null, 'a deployment must be in progress');
    return attempt;
  }

  #store(changes: Partial<Stored>): void {
    this.#stored = { ...this.#stored, ...changes };
    this.#state.set(DEPLOYMENT, JSON.stringify(this.#stored));
  }
}

/** Explains to an operator why a deployment failed. `cause` is the text of the error, if it is still known. */
export function failureText(
  { version, digest }: Pick<DeployedRules, 'version' | 'digest'>,
  failure: DeploymentFailure,
  cause: string | undefined,
): string {
  const why = {
    load: 'it does not load',
    migration: 'its migration failed, and was undone',
    endless: 'its migration did not end, and was undone',
    misfit: 'it does not fit the state',
  }[failure];
  return `version ${version} of the rules (${digest.slice(0, 16)}) has not taken effect: ${why}${cause ? `: ${cause}` : ''}`;
}
