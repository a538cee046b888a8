import { toHex } from '../../base/bytes.ts';
import { faultyMax } from '../../base/committee/quorum.ts';
import type { Agreement } from '../../clusters/host/options/api.ts';
import { QuorumcastError } from '../../host/platform/errors.ts';
import { inTemporaryFolder } from '../../host/platform/temporary-folder.ts';
import { FileStore } from '../../host/storage/file-store.ts';
import { AGREEMENT_LIARS, type AgreementLiarName } from '../../lab/simulator/adversary/agreement-liars.ts';
import { type ClusterFolder, makeClusterFolder } from '../local/cluster-folder.ts';
import type { Cli } from '../shell/cli.ts';
import { usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { interruptSignal, unlessAborted } from '../shell/interrupt.ts';
import { COLUMNS, fold } from '../shell/terminal.ts';
import type { PhaseStory } from './agreement-story.ts';
import { MemberHandle } from './members.ts';

const TOPIC = 'demo';
const LIARS_PROPOSAL = 1;
/** How long members may take to connect, and to decide. */
const READY_MS_MAX = 60_000;
const DECIDE_MS_MAX = 60_000;

/**
 * `quorumcast demo agree`: processes agree on a bit despite faulty ones. The result is checked in the logs of the correct
 * ones.
 */
export async function run(cli: Cli, _args: readonly string[], options: DemoAgreeOptions): Promise<ExitCode> {
  const plan = planDemoAgree(options);
  // Install the signal handler first, so that Ctrl-C stops the members and removes the temporary folder.
  interruptSignal();
  return inTemporaryFolder('demo', async (dir) => {
    const cluster = await makeClusterFolder(dir, { name: 'demo', members: plan.n });
    return new DemoAgree(cli, plan).run(cluster);
  });
}

class DemoAgree {
  readonly #cli: Cli;
  readonly #plan: DemoAgreePlan;
  #members: MemberHandle[] = [];

  constructor(cli: Cli, plan: DemoAgreePlan) {
    this.#cli = cli;
    this.#plan = plan;
  }

  async run(cluster: ClusterFolder): Promise<ExitCode> {
    const { terminal } = this.#cli;
    const { liars, proposals } = this.#plan;
    const interrupted = interruptSignal();
    this.#introduce(cluster);
    let decisions: readonly (Agreement | undefined)[] = [];
    let stories: readonly (readonly PhaseStory[])[] = [];
    try {
      this.#members = cluster.members.map(
        (_, id) =>
          new MemberHandle(cluster, id, {
            demo: 'agree',
            liar: liars.get(id),
            slowSenders: this.#slowSendersFor(id),
          }),
      );
      await this.#allReady(AbortSignal.any([interrupted, AbortSignal.timeout(READY_MS_MAX)]));
      if (interrupted.aborted) return this.#giveUp();
      decisions = (await unlessAborted(this.#decide(), interrupted)) ?? [];
      stories = await Promise.all(this.#members.map((member) => member.call('story')));
    } finally {
      await Promise.all(this.#members.map((member) => member.stop()));
    }
    this.#tell(decisions, stories);
    const correct = [...proposals.keys()];
    const logs = await Promise.all(correct.map((id) => readAgreementLog(cluster, id, TOPIC)));
    const verdict = judgeAgreement(logs, [...proposals.values()]);
    const { agreement, validity, termination } = verdict;
    const value = logs.find(({ decided }) => decided !== undefined)?.decided;
    terminal.emit(
      { event: 'verdict', ...verdict, value },
      `\nverdict, from the logs of the correct members\n  agreement ${agreement}, validity ${validity}, termination ${termination}`,
    );
    return exitCodeOf(verdict, interrupted.aborted);
  }

  /** Interrupted before the first message: there is nothing to check. */
  #giveUp(): ExitCode {
    const { terminal } = this.#cli;
    const findings = { agreement: 'undecided', validity: 'undecided', termination: 'undecided' };
    if (terminal.json) terminal.emit({ event: 'verdict', ...findings }, '');
    terminal.talk('interrupted before anything was proposed: there is nothing to judge');
    return EXIT.interrupted;
  }

  #introduce({ definition }: ClusterFolder): void {
    const { terminal } = this.#cli;
    const { n, f } = definition.committee;
    terminal.talk(
      `quorumcast demo agree  ${n} members, of which ${f} may be faulty\n` +
        '  Bracha 1987 with local coins; a process each, mutual TLS 1.3, durable logs',
    );
    for (const [id, kind] of this.#plan.liars)
      terminal.talk(fold(`  p${id} is Byzantine: it ${AGREEMENT_LIARS[kind].summary}`, COLUMNS));
    if (this.#isContested && f > 0)
      terminal.talk('  the network delays the first votes, so that members see different majorities');
    terminal.talk(`  ${n - f} proposals are needed; each step waits for ${n - f} valid values`);
  }

  /** The members whose proposals reach member `id` late: up to f correct ones that propose the other value. */
  #slowSendersFor(id: number): readonly number[] {
    const { n, proposals } = this.#plan;
    const own = proposals.get(id) ?? LIARS_PROPOSAL;
    const others = [...proposals].flatMap(([sender, value]) => (value === own ? [] : [sender]));
    return this.#isContested ? others.slice(0, faultyMax(n)) : [];
  }

  /**
   * Whether correct members can see different majorities among the n-f proposals that they wait for. They cannot if a
   * faulty member is silent, because every member then waits for all correct proposals.
   */
  get #isContested(): boolean {
    const { proposals, liars } = this.#plan;
    return new Set(proposals.values()).size > 1 && ![...liars.values()].includes('silent');
  }

  /** Waits until all members are connected, up to a limit. */
  async #allReady(signal: AbortSignal): Promise<void> {
    const late = new Set(this.#members.map(({ name }) => name));
    const ready = this.#members.map(async (member) => {
      await member.ready;
      late.delete(member.name);
    });
    await unlessAborted(Promise.all(ready), signal);
    if (late.size === 0 || signal.reason?.name !== 'TimeoutError') return;
    throw new QuorumcastError(
      'ERR_TIMEOUT',
      `the demo timed out; these members are not ready: ${[...late].join(', ')}`,
      {
        hint: 'check whether the machine is overloaded, or whether connections to 127.0.0.1 are blocked',
        retryable: true,
      },
    );
  }

  /** The decisions of the correct members; undefined for those without one in time. */
  async #decide(): Promise<readonly (Agreement | undefined)[]> {
    const { liars, proposals } = this.#plan;
    const agree = async (id: number, value: 0 | 1): Promise<Agreement | undefined> =>
      this.#members[id]?.call('agree', TOPIC, value, DECIDE_MS_MAX);
    // Faulty members propose, too, but no member waits for them.
    for (const id of liars.keys()) agree(id, LIARS_PROPOSAL).catch(() => undefined);
    return Promise.all([...proposals].map(([id, value]) => agree(id, value)));
  }

  #tell(decisions: readonly (Agreement | undefined)[], stories: readonly (readonly PhaseStory[])[]): void {
    const { terminal } = this.#cli;
    const { liars, proposals } = this.#plan;
    const decided = new Map([...proposals.keys()].map((id, index) => [id, decisions[index]]));
    const phases = Math.max(0, ...stories.map(({ length }) => length));
    const heads = Array.from({ length: phases }, (_, index) => `phase ${index + 1}`);
    const rows = stories.map((story, id) => {
      const proposal = proposals.get(id);
      const decision = decided.get(id);
      if (terminal.json)
        terminal.emit(
          {
            event: 'member',
            name: `p${id}`,
            is: liars.get(id) ?? 'correct',
            proposal,
            phases: story,
            decision,
          },
          '',
        );
      const cells = heads.map((_, index) => {
        const { said = [], coin } = story[index] ?? {};
        return `${said.join(' ')}${coin === undefined ? '' : ` coin ${coin}`}`;
      });
      const outcome = decision === undefined ? '-' : `${decision.value} in phase ${decision.phase}`;
      return [`p${id}`, liars.get(id) ?? 'correct', String(proposal ?? '-'), ...cells, outcome];
    });
    if (!terminal.json) {
      terminal.raw('\n');
      terminal.table([['member', 'role', 'proposes', ...heads, 'decides'], ...rows]);
    }
    terminal.talk('\n  each phase lists the values of steps 1, 2 and 3; (d,1): more than half said 1');
  }
}

function exitCodeOf(verdict: AgreementVerdict, interrupted: boolean): ExitCode {
  const findings = Object.values(verdict);
  if (findings.includes('violated')) return EXIT.failed;
  if (interrupted) return EXIT.interrupted;
  return findings.includes('undecided') ? EXIT.unknown : EXIT.ok;
}

/** The options of `quorumcast demo agree`, as on the command line. */
export interface DemoAgreeOptions {
  readonly members?: string;
  /** `NAME=KIND`, repeated or separated by commas. */
  readonly byzantine?: readonly string[];
  /** The proposals of the correct members, in their order, separated by commas. */
  readonly propose?: string;
}

/** The parsed options. */
export interface DemoAgreePlan {
  readonly n: number;
  /** By member number: how that faulty member lies. */
  readonly liars: ReadonlyMap<number, AgreementLiarName>;
  /** By member number: the bit that each correct member proposes. */
  readonly proposals: ReadonlyMap<number, 0 | 1>;
}

/** The maximum number of members, since each is a process. */
const MEMBERS_MAX = 16;

/** @throws CommandError ERR_USAGE that says what is possible */
export function planDemoAgree(options: DemoAgreeOptions): DemoAgreePlan {
  const n = Number(options.members ?? '4');
  if (!Number.isInteger(n) || n < 1 || n > MEMBERS_MAX)
    throw usage(`--members ${options.members} is not possible`, `use 1 to ${MEMBERS_MAX} members`);
  const f = faultyMax(n);
  const liars = liarsOf(options.byzantine ?? (f > 0 ? [`p${n - 1}=equivocate`] : []), n);
  if (liars.size > f)
    throw usage(
      `${liars.size} of ${n} members lie, and the guarantees hold only for at most ${f}`,
      'n >= 3f+1',
    );
  const correct = Array.from({ length: n }, (_, id) => id).filter((id) => !liars.has(id));
  const values = options.propose?.split(',') ?? correct.map((_, index) => String(index % 2));
  if (values.length !== correct.length)
    throw usage(
      `--propose has ${values.length} values for ${correct.length} correct members`,
      `for example --propose ${correct.map((_, index) => index % 2).join()}`,
    );
  const wrong = values.find((value) => value !== '0' && value !== '1');
  if (wrong !== undefined) throw usage(`--propose: "${wrong}" is neither 0 nor 1`);
  return { n, liars, proposals: new Map(correct.map((id, index) => [id, values[index] === '1' ? 1 : 0])) };
}

function liarsOf(given: readonly string[], n: number): Map<number, AgreementLiarName> {
  const liars = new Map<number, AgreementLiarName>();
  for (const item of given.flatMap((list) => list.split(','))) {
    const [name = '', kind = ''] = item.split('=');
    const id = Number(/^p(\d+)$/.exec(name)?.[1] ?? Number.NaN);
    if (!(id < n))
      throw usage(`--byzantine ${item}: there is no member "${name}"`, `the members are p0 to p${n - 1}`);
    if (!isLiar(kind)) {
      const known = Object.entries(AGREEMENT_LIARS).map(([word, { summary }]) => `${word} (${summary})`);
      throw usage(`--byzantine ${item}: unknown kind "${kind}"`, `kinds are ${known.join(', ')}`);
    }
    if (liars.has(id)) throw usage(`--byzantine names ${name} twice`);
    liars.set(id, kind);
  }
  return liars;
}

function isLiar(name: string): name is AgreementLiarName {
  return Object.hasOwn(AGREEMENT_LIARS, name);
}

/** The log of one agreement at a member whose process has ended. */
export interface AgreementLog {
  readonly id: number;
  readonly decided: 0 | 1 | undefined;
}

/** The result of checking a property. */
export type AgreementFinding = 'holds' | 'violated' | 'undecided';

/** The verdict on one agreement. */
export interface AgreementVerdict {
  readonly agreement: AgreementFinding;
  readonly validity: AgreementFinding;
  readonly termination: AgreementFinding;
}

/** Matches a logged DECIDE message in hexadecimal, and captures its bit. See `docs/reference/formats/wire.md`. */
const DECIDE = /^04(00|01)$/;

/** Reads what a member decided from its log on disk. */
export async function readAgreementLog(
  { definition, members }: ClusterFolder,
  id: number,
  topic: string,
): Promise<AgreementLog> {
  const { committee, digest: cluster } = definition;
  const dir = members[id]?.dataDir ?? '';
  const store = await FileStore.open({ dir, cluster, committee, self: committee.member(id) });
  try {
    const { open, settled } = store.agreements();
    const value = settled.find((each) => each.topic === topic)?.decision.value;
    const known = typeof value === 'number' ? value : undefined;
    const stated = open.find((each) => each.topic === topic)?.stated ?? [];
    const said = stated.map((bytes) => DECIDE.exec(toHex(bytes))?.[1]).find((value) => value !== undefined);
    return { id, decided: known ?? (said === undefined ? undefined : said === '01' ? 1 : 0) };
  } finally {
    await store.close();
  }
}

/** Checks the logs of the correct members against their proposals. */
export function judgeAgreement(
  logs: readonly AgreementLog[],
  proposals: readonly (0 | 1)[],
): AgreementVerdict {
  const decided = logs.flatMap(({ decided }) => (decided === undefined ? [] : [decided]));
  return {
    agreement: new Set(decided).size > 1 ? 'violated' : decided.length === 0 ? 'undecided' : 'holds',
    validity: decided.some((value) => !proposals.includes(value))
      ? 'violated'
      : decided.length === 0
        ? 'undecided'
        : 'holds',
    termination: decided.length === logs.length ? 'holds' : 'undecided',
  };
}
