import { setTimeout as sleep } from 'node:timers/promises';
import { codeOf } from '../../base/realm.ts';
import { visible } from '../../base/visible.ts';
import { pause } from '../../clusters/client/requests/pause.ts';
import type { ProposalsView, ProposalView } from '../../clusters/member/epochs/changing-node.ts';
import { interrupted, NodeClient } from '../http/http-client.ts';
import type { MemberProcess } from '../local/cluster-processes.ts';
import { CommandError } from '../shell/command-error.ts';
import type { Terminal } from '../shell/terminal.ts';
import { POLL_MS } from '../votes/ballots.ts';
import type { SourceWatch } from './source-watch.ts';

/** After this time `dev` says what a vote waits for, and then again at the longer interval. */
const PATIENCE_MS = 5_000;
const REMINDER_MS = 60_000;

/** What one member says that a vote or a machine waits for. */
type Waiting = Pick<ProposalView, 'reasons' | 'reasonCode'>;

/**
 * Matches a node's advice to evict a member with `--give-up`. It is removed from the output, because `dev` has no such
 * flag.
 */
const GIVE_UP_ADVICE =
  /(?:(?:, or|; if that takes long,) propose \w+ again with|\. Instead|^if .* will not come back:).* --give-up .*$/;
/** The short timeout for a member that missed the last poll, so that a hung member does not delay every poll. */
const PROBE_MS = 2_000;
/** How long members are asked again while none of them answers, although a process of theirs is running. */
const BUSY_MS = 120_000;

/** The members that did not answer last time. */
const silent = new WeakSet<MemberProcess>();

/** Resolves to undefined if the member is offline. */
export async function unlessAway<Answer>(request: Promise<Answer>): Promise<Answer | undefined> {
  try {
    return await request;
  } catch (error) {
    if (codeOf(error) !== 'ERR_UNREACHABLE') throw error;
    return undefined;
  }
}

/**
 * Returns the responses of the members that are online. A member whose process has exited may have been restarted by hand.
 * @throws CommandError ERR_NOT_READY if all are away
 */
export async function askEach<Answer>(
  members: readonly MemberProcess[],
  ask: (node: NodeClient, member: MemberProcess) => Promise<Answer>,
): Promise<Answer[]> {
  const askOne = async (member: MemberProcess): Promise<Answer> => {
    const node = new NodeClient(member.http);
    if (silent.has(member)) await node.json('/v1/status', { timeoutMs: PROBE_MS });
    return ask(node, member);
  };
  const untilMs = performance.now() + BUSY_MS;
  for (;;) {
    const all = await Promise.all(members.map((member) => unlessAway(askOne(member))));
    const answers = all.filter((answer) => answer !== undefined);
    for (const [i, member] of members.entries())
      if (all[i] === undefined && answers.length > 0) silent.add(member);
      else silent.delete(member);
    if (answers.length > 0) return answers;
    if (!members.some(({ running }) => running) || performance.now() >= untilMs)
      throw new CommandError('ERR_NOT_READY', 'no member answers', { hint: 'start `quorumcast dev` again' });
    await sleep(POLL_MS);
  }
}

/** Polls the members during one reload, and says what it waits for if that takes long. */
export class VoteWait {
  readonly #terminal: Terminal;
  readonly #members: readonly MemberProcess[];
  readonly #sources: SourceWatch;
  readonly #signal: AbortSignal;
  #sinceMs = performance.now();
  #answering = 0;
  /**
   * The state of the source files, and the number of responding members, when the reasons for the wait were last
   * printed.
   */
  #told: { readonly stamp: string; readonly answering: number } | undefined;

  constructor(
    terminal: Terminal,
    members: readonly MemberProcess[],
    sources: SourceWatch,
    signal: AbortSignal,
  ) {
    this.#terminal = terminal;
    this.#members = members;
    this.#sources = sources;
    this.#signal = signal;
  }

  /** The proposals at each member that answers. @throws CommandError */
  async views(): Promise<readonly ProposalsView[]> {
    const signal = this.#signal;
    const views = await askEach(this.#members, (node) =>
      node.json<ProposalsView>('/v1/proposals', { signal }),
    );
    this.#answering = views.length;
    return views;
  }

  /** Waits for the next poll. @throws CommandError ERR_ABORTED */
  async pause(waits: readonly Waiting[]): Promise<void> {
    this.#tell(waits);
    await pause(POLL_MS, this.#signal);
    if (this.#signal.aborted) throw interrupted();
  }

  #tell(waits: readonly Waiting[]): void {
    const waitedMs = performance.now() - this.#sinceMs;
    const told = this.#told;
    if (told === undefined && waitedMs < PATIENCE_MS) return;
    const now = { stamp: this.#sources.stamp, answering: this.#answering };
    const isSaved = told !== undefined && told.stamp !== now.stamp;
    const isOverdue = waitedMs >= REMINDER_MS;
    const isNews = told?.answering !== now.answering && waitedMs >= PATIENCE_MS;
    if (!isSaved && !isOverdue && !isNews) return;
    const obstacles = waits.find(
      ({ reasons, reasonCode }) => reasons.length > (reasonCode === undefined ? 0 : 1),
    );
    const shown = obstacles ?? (isOverdue ? waits.find(({ reasons }) => reasons.length > 0) : undefined);
    if (shown === undefined) return;
    const what = isSaved ? 'this save follows the rules before it, which wait' : 'the new rules wait';
    const text = shown.reasons
      .map((reason) => reason.replace(GIVE_UP_ADVICE, ''))
      .filter((reason) => reason !== '')
      .join('; ');
    this.#terminal.talk(`${what}: ${visible(text)}`);
    this.#told = now;
    this.#sinceMs = performance.now();
  }
}
