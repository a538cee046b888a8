import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../base/reason.ts';
import type { ClusterDefinition } from '../../../clusters/host/membership/definition/definition.ts';
import type { Node } from '../../../node/node.ts';
import { agreedRulesOf } from '../../../proof/agreed-rules.ts';
import type { MemberView, Stage } from '../stage.ts';
import { type Edition, editionOf } from './editions.ts';
import { History } from './history.ts';
import type { AgreedPlan } from './plan.ts';
import { recover } from './recovery.ts';

/** How long payments run before the next deployment begins. */
const PAUSE_MS = 1_000;
/** If no member can be backed up yet, the loss of the cluster is postponed by this time. */
const LOSS_RETRY_MS = 1_000;

/**
 * One deployment of a version of the rules. `own` is the file that correct operators propose, and `rival` a competing
 * file from a Byzantine member. The simulated operators vote for either.
 */
export interface Item {
  readonly own: Edition;
  readonly rival: Edition;
}

/**
 * The simulated operators of a run with agreed rules. They work through a list of deployments, and change the
 * membership once along the way. They start the next deployment as soon as one member has the result of the previous
 * one, and also vote for whatever a liar proposes.
 *
 * Await `look` regularly. Each deployment is voted on only once, unless a recovery has lost the members that held its
 * file. So a run ends only if agreed rules take effect, or fail, without further help.
 */
export class Agenda {
  readonly history: History;
  readonly plan: AgreedPlan;
  /** The definition that changes the members; undefined until it is made. */
  next: ClusterDefinition | undefined;
  readonly #stage: Stage;
  readonly #items: readonly Item[];
  /** All definitions that have been in force at a correct member, the newest last. */
  #definitions: ClusterDefinition[];
  /** By node: the proposals for which its operator has a call in progress, or has been refused permanently. */
  readonly #calls = new WeakMap<Node, Set<string>>();
  #at = 0;
  #sinceMs = 0;
  /** The earliest time at which the loss of all founding members may be simulated. */
  #lossMs = 0;

  constructor(stage: Stage, plan: AgreedPlan) {
    const { cast, auditor } = stage;
    const accounts = cast.roles.map(({ identity }) => identity.name);
    const rules = { ...plan, accounts, isLarge: stage.plan.isLarge };
    const item = (version: number, flaw?: Edition['flaw']): Item => ({
      own: editionOf(rules, version, flaw),
      rival: editionOf(rules, version, 'rival'),
    });
    this.plan = plan;
    this.#stage = stage;
    this.#definitions = [cast.first];
    this.#items = [
      ...(plan.beginning === 'functions' ? [] : [item(1)]),
      ...(plan.flaw === 'none' ? [] : [item(2, plan.flaw)]),
      item(2),
      ...(plan.lastVersion === 3 ? [item(3)] : []),
    ];
    this.history = new History(auditor, (version, digest) => {
      const isNamed = this.definitions.some((one) => agreedRulesOf(one, 'state')?.digest === digest);
      return isNamed && this.#editionOf(version, digest)?.flaw === 'none';
    });
  }

  get definitions(): readonly ClusterDefinition[] {
    for (const { node } of this.#stage.correct()) {
      const definition = node?.current.definition as ClusterDefinition | undefined;
      if (definition !== undefined && definition.epoch > (this.#definitions.at(-1)?.epoch ?? 0))
        this.#definitions.push(definition);
    }
    return this.#definitions;
  }

  get newest(): ClusterDefinition {
    return this.definitions.at(-1) as ClusterDefinition;
  }

  /** The deployment that is under way or comes next. */
  get item(): Item | undefined {
    return this.#items[this.#at];
  }

  /** Whether the members are to vote on `item` now. */
  get isVoting(): boolean {
    return this.#isDue && this.item !== undefined && !this.#isAgreed && !this.#isByFiles;
  }

  get isOver(): boolean {
    return this.item === undefined && this.next !== undefined && this.newest.epoch >= this.next.epoch;
  }

  /** Whether an application that starts now must supply version 1 of the rules as local functions, not as a file. */
  get needsFunctions(): boolean {
    return this.plan.beginning === 'functions' && this.history.version === 0;
  }

  /** Whether all founding members have been lost, and the cluster was recovered from a backup. */
  get isRecovered(): boolean {
    return this.next?.recovered !== undefined;
  }

  async look(): Promise<void> {
    for (const { name, replica } of this.#stage.correct())
      if (replica !== undefined) this.history.look(name, replica);
    this.#advance();
    if (this.next === undefined && this.#isChangeDue) await this.#change();
    if (this.isVoting) for (const member of this.#present) this.#vote(member, this.item as Item);
  }

  /** The correct members that run in the newest epoch. */
  get #present(): readonly MemberView[] {
    const { epoch } = this.newest;
    return this.#stage.correct().filter(({ node }) => node?.cluster.epoch === epoch);
  }

  get #changeAt(): number {
    return this.#items.findIndex(({ own }) => own.version === this.plan.changeVersion);
  }

  get #isChangeDue(): boolean {
    const { prng, planMs } = this.#stage;
    const { change } = this.plan;
    if (planMs() < this.#lossMs) return false;
    if (this.#at !== this.#changeAt || change === 'after') return this.#at > this.#changeAt && this.#isDue;
    if (!this.#isAgreed) return this.#isByFiles && this.#isDue;
    return change !== 'recovery' || prng.chance(1, 2);
  }

  get #isByFiles(): boolean {
    return this.plan.change === 'with' && this.#at === this.#changeAt && this.next === undefined;
  }

  /**
   * Whether the newest definition names a rules file of the current deployment. Rules agreed before a recovery do not
   * count, because no member has their file any more.
   */
  get #isAgreed(): boolean {
    const { digest, epoch = 0 } = agreedRulesOf(this.newest, 'state') ?? {};
    const isHeld = !this.isRecovered || epoch > (this.next?.epoch ?? 0);
    return (
      isHeld && digest !== undefined && [this.item?.own.digest, this.item?.rival.digest].includes(digest)
    );
  }

  /** Whether the pause is over, no change of members is under way, and some member can say which version is in force. */
  get #isDue(): boolean {
    const knowsVersion = ({ replica }: MemberView): boolean => {
      const status = replica?.status();
      if (status === undefined) return this.plan.beginning !== 'functions';
      return status.ready || (status.version === 0 && status.lag === 0);
    };
    return (
      this.#stage.planMs() >= this.#sinceMs + PAUSE_MS &&
      this.newest.epoch >= (this.next?.epoch ?? 0) &&
      this.#present.some(knowsVersion)
    );
  }

  #advance(): void {
    const { auditor, planMs } = this.#stage;
    for (let { item } = this; item !== undefined; { item } = this) {
      const { version, flaw, digest } = item.own;
      if (this.history.version >= version) {
        if (agreedRulesOf(this.newest, 'state')?.digest === item.rival.digest) auditor.note('rival has won');
        if (flaw === 'none' && version === 2 && this.plan.beginning === 'functions')
          auditor.note('moved over');
      } else if (flaw !== 'none' && this.#isAgreed && this.#hasFailed(digest)) auditor.note(`flaw: ${flaw}`);
      else return;
      this.#at += 1;
      this.#sinceMs = planMs();
    }
  }

  #hasFailed(digest: string): boolean {
    return this.#present.some(({ replica }) =>
      replica
        ?.status()
        .waitsFor.some(
          ({ code, text }) =>
            code === 'rules' && text.includes(`(${digest.slice(0, 16)}) has not taken effect`),
        ),
    );
  }

  async #change(): Promise<void> {
    const { cast, auditor, record, planMs } = this.#stage;
    const isMidway = this.#at === this.#changeAt && this.#isAgreed;
    if (this.plan.change !== 'recovery') {
      const rules = this.#isByFiles && !isMidway ? this.item?.own : undefined;
      if (isMidway || rules) auditor.note(isMidway ? 'change during a deployment' : 'change with rules');
      this.next = cast.changeOf(
        this.newest,
        rules && { state: { file: rules.file, version: rules.version } },
      );
      return;
    }
    const recovered = await recover(this.#stage, this.newest);
    this.#lossMs = planMs() + LOSS_RETRY_MS;
    if (recovered === undefined) return;
    const { definition, index } = recovered;
    if (isMidway) auditor.note('recovery during a deployment');
    for (const checker of [auditor, record, this.history]) checker.forgetAfter(index);
    this.#definitions = [...this.#definitions.filter(({ epoch }) => epoch < definition.epoch), definition];
    this.next = definition;
    this.#at = 0;
  }

  /** Votes on the pending proposals of rules as this member's operator. The correct members take turns to propose. */
  #vote({ name, node: given }: MemberView, { own, rival }: Item): void {
    const node = given as Node;
    const { correct, auditor } = this.#stage;
    const { proposals } = node.proposals();
    for (const { digest, votes, rules: [rules] = [] } of proposals) {
      if (rules === undefined || votes.includes(name)) continue;
      const edition = this.#editionOf(rules.version, rules.digest);
      if (edition === undefined)
        this.#call(node, digest, async () => {
          await node.vote(digest);
          auditor.report(`votes: ${name} votes for rules that it cannot have or run`);
        });
      else if (edition.digest === own.digest || edition.digest === rival.digest)
        this.#call(node, digest, () => node.vote(digest), true);
    }
    const members = correct().filter((member) => this.newest.memberNamed(member.name) !== undefined);
    const isProposed = proposals.some(({ rules }) => rules?.[0]?.digest === own.digest);
    const { file, version } = own;
    if (!isProposed && members[this.#at % members.length]?.name === name)
      this.#call(node, own.digest, () => node.propose({ rules: { state: { file, version } } }), true);
  }

  #call(node: Node, key: string, call: () => Promise<unknown>, isRepeated = false): void {
    const { auditor, log, nowMs } = this.#stage;
    const calls = this.#calls.get(node) ?? new Set();
    if (calls.has(key)) return;
    this.#calls.set(node, calls.add(key));
    void call()
      .catch((error: unknown) => {
        log?.(`${nowMs()} ${node.name} cannot vote: ${reasonOf(error)}`);
        if (!(error instanceof QuorumcastError))
          auditor.report(`votes: ${node.name} fails: ${reasonOf(error)}`);
        else if (!isRepeated) auditor.note(`bad rules refused: ${error.code}`);
      })
      .then(() => isRepeated && calls.delete(key));
  }

  #editionOf(version: number, digest: string): Edition | undefined {
    const editions = this.#items.flatMap(({ own, rival }) => [own, rival]);
    return editions.find((edition) => edition.version === version && edition.digest === digest);
  }
}
