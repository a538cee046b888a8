import { codeOf } from '../../base/realm.ts';
import type { MemberProcess } from '../local/cluster-processes.ts';
import { awaitRules } from '../rules/await-rules.ts';
import { type RulesInput, readAllRules } from '../rules/input.ts';
import type { Cli } from '../shell/cli.ts';
import { describeError } from '../shell/command-error.ts';
import { EXIT } from '../shell/exit.ts';
import { listMachines } from '../state/client.ts';
import { SourceWatch } from './source-watch.ts';
import { awaitEarlierVotes, voteFor } from './vote.ts';
import { askEach, VoteWait } from './vote-wait.ts';

/** How long to wait for a migration, and for an earlier vote. */
const DEPLOY_MS = 120_000;
/** The error codes of a vote that lost to another one, or whose proposer has exited. Such a vote is retried. */
const OVERTAKEN: readonly string[] = ['ERR_CLUSTER_MISMATCH', 'ERR_CLOSED', 'ERR_UNREACHABLE'];
const TRIES_MAX = 3;
/**
 * A failed build is retried after this time, or after its own duration if that is longer. Polling is needed because a
 * missing import may appear anywhere.
 */
const REBUILD_MS = 2_000;

const BUILD_FAILED = 'rules not reloaded: the earlier rules go on, with their state';
const VOTE_FAILED = 'rules not reloaded: the earlier rules go on, unless a vote that is still open succeeds';

type Deployment = 'unchanged' | 'reloaded' | 'failed';

/**
 * Keeps the rules of a development cluster equal to their sources. New rules take the same way as in production: a vote,
 * the next version, and `migrate` over the state that is there.
 *
 * `dev` calls `build` before it starts the members, `deployFirst` once they are ready, and then `follow`. One reload runs at a
 * time, and a save during it causes another. Rules that do not build or migrate change nothing.
 */
export class RulesReloader {
  readonly #cli: Cli;
  readonly #files: readonly string[];
  #watch = new SourceWatch();
  /** The message of the last build if it has failed, and when to repeat that build. */
  #failure: { readonly message: string; readonly retryMs: number } | undefined;
  #isIdle = false;

  constructor(cli: Cli, files: readonly string[]) {
    this.#cli = cli;
    this.#files = files;
  }

  /** Whether the reloader is waiting for a save. Otherwise the members may be loading rules. */
  get isIdle(): boolean {
    return this.#isIdle;
  }

  /** @throws CommandError, QuorumcastError for a mistake in the rules */
  build(): Promise<readonly RulesInput[]> {
    this.#watch = new SourceWatch();
    return readAllRules(this.#cli, this.#files, this.#watch.add);
  }

  /**
   * Deploys the rules that were built at startup, and returns whether they are in force. A failure is printed, and the
   * next save of a source file tries again. `members` must be the members that are not faulty.
   */
  async deployFirst(
    members: readonly MemberProcess[],
    rules: readonly RulesInput[],
    signal: AbortSignal,
  ): Promise<boolean> {
    try {
      return (await this.#deploy(members, rules, signal)) !== 'failed';
    } catch (error) {
      if (!signal.aborted) this.#tellFailure(error, voteFailed(members));
      return false;
    }
  }

  /** Deploys the rules that are not in force yet. */
  async #deploy(
    members: readonly MemberProcess[],
    rules: readonly RulesInput[],
    signal: AbortSignal,
  ): Promise<Deployment> {
    if (rules.length === 0) return 'unchanged';
    for (let tries = 1; ; tries += 1) {
      try {
        return await this.#deployOnce(members, rules, signal);
      } catch (error) {
        if (tries === TRIES_MAX || !OVERTAKEN.includes(codeOf(error))) throw error;
      }
    }
  }

  async #deployOnce(
    members: readonly MemberProcess[],
    rules: readonly RulesInput[],
    signal: AbortSignal,
  ): Promise<Deployment> {
    const { terminal } = this.#cli;
    const newWait = (): VoteWait => new VoteWait(terminal, members, this.#watch, signal);
    await awaitEarlierVotes(members, rules, newWait(), performance.now() + DEPLOY_MS);
    const changed = await this.#changedAmong(members, rules);
    if (changed.length === 0) return 'unchanged';
    let deployment: Deployment = 'reloaded';
    terminal.talk(`the members vote on new rules for ${changed.map(({ machine }) => machine).join(', ')}`);
    for (const agreed of await voteFor(this.#cli, members, changed, newWait())) {
      const untilMs = performance.now() + DEPLOY_MS;
      const { machine, version, digest } = agreed;
      // Wait until every member runs this version, because a member refuses to vote on the next one before that.
      const progress = await askEach(members, (node) => awaitRules(undefined, node, agreed, untilMs));
      const trouble = progress.find(({ code }) => code !== EXIT.ok);
      if (trouble !== undefined) {
        terminal.emit(
          { event: 'not-reloaded', machine, reason: trouble.text },
          terminal.style('red', trouble.text),
        );
        deployment = 'failed';
        continue;
      }
      const [statuses = []] = await askEach(members, listMachines);
      const { migrated = changed.some((one) => one.machine === machine && one.hasMigrate) } =
        statuses.find(({ name }) => name === machine)?.rules ?? {};
      const state = version === 1 ? 'new' : migrated ? 'migrated' : 'kept';
      terminal.emit(
        { event: 'reloaded', machine, version, digest, state },
        terminal.style('green', `${machine} runs version ${version} of its rules; ${STATE_TEXT[state]}`),
      );
    }
    return deployment;
  }

  /** Returns the rules that need a vote. */
  async #changedAmong(
    members: readonly MemberProcess[],
    rules: readonly RulesInput[],
  ): Promise<RulesInput[]> {
    const [machines = []] = await askEach(members, listMachines);
    return rules.filter(
      ({ machine, digest }) => machines.find(({ name }) => name === machine)?.rules?.digest !== digest,
    );
  }

  /** Reloads after every save, until the signal fires. */
  async follow(members: readonly MemberProcess[], signal: AbortSignal): Promise<void> {
    const { terminal } = this.#cli;
    this.#isIdle = true;
    while (this.#files.length > 0) {
      const isSaved = await this.#watch.changed(signal, this.#failure?.retryMs);
      if (signal.aborted) return;
      try {
        const rules = await this.#rebuild(isSaved);
        this.#isIdle = rules === undefined;
        if (
          rules !== undefined &&
          !signal.aborted &&
          (await this.#deploy(members, rules, signal)) === 'unchanged'
        )
          terminal.emit({ event: 'unchanged' }, 'the saved rules are those in force');
      } catch (error) {
        if (!signal.aborted) this.#tellFailure(error, voteFailed(members));
      }
      this.#isIdle = true;
    }
  }

  /**
   * Builds the rules again, and returns undefined if that fails. The error is printed after every save, but after a
   * periodic retry only if it has changed.
   */
  async #rebuild(isSaved: boolean): Promise<readonly RulesInput[] | undefined> {
    const before = this.#failure?.message;
    const startMs = performance.now();
    this.#failure = undefined;
    try {
      return await this.build();
    } catch (error) {
      const { message } = describeError(error);
      this.#failure = { message, retryMs: Math.max(REBUILD_MS, performance.now() - startMs) };
      if (isSaved || message !== before) this.#tellFailure(error, BUILD_FAILED);
      return undefined;
    }
  }

  #tellFailure(error: unknown, text: string): void {
    const { terminal } = this.#cli;
    const { message: reason } = terminal.error(error);
    terminal.emit({ event: 'not-reloaded', reason }, text);
  }
}

function voteFailed(members: readonly MemberProcess[]): string {
  return members.some(({ running }) => running) ? VOTE_FAILED : 'rules not reloaded: the members have ended';
}

const STATE_TEXT = {
  new: 'it is a new machine, with a new state',
  kept: 'the state is kept',
  migrated: '`migrate` has converted the state',
} as const;
