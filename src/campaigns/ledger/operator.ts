import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import type { Agenda } from './agreed/agenda.ts';
import { MEMO } from './customer.ts';
import { namesMachine } from './plan.ts';
import type { MemberView, Stage } from './stage.ts';

/** Long messages that are broadcast at each check, so that absent members fall behind the retained log. */
const FILLER = [MEMO, MEMO, MEMO, MEMO, MEMO, MEMO, MEMO, MEMO];

type OperatorStage = Stage & { readonly agenda: Agenda | undefined };

/** The steps of a run in which p1 and then p2 are absent for longer than the logs retain messages. */
type Rota = 'not begun' | 'p1 away' | 'p1 back' | 'p2 away' | 'over';

/**
 * Decides when members are absent and when the epoch changes. If a plan leaves the state with only a few correct
 * members, it acts like a careful operator: it waits until those are healthy, and they suffer no faults until the
 * others have the state too.
 */
export class Operator {
  readonly #stage: OperatorStage;
  /** The definition that changes the members. Undefined in runs with agreed rules, where `Agenda` builds it. */
  readonly #next: ClusterDefinition | undefined;
  #rota: Rota;
  /** The highest ordered index at the time when the absent member left. */
  #leftAt = 0;
  #isHandedOver = false;
  /** The time from which members are given the next definition, in milliseconds since they could start the machine. */
  changeMs: number | undefined;

  constructor(stage: OperatorStage) {
    this.#stage = stage;
    this.#rota = stage.plan.awayInTurn ? 'not begun' : 'over';
    if (stage.agenda !== undefined) return;
    this.#next = stage.cast.changeOf(stage.cast.first);
    if (!namesMachine(stage.plan)) this.changeMs = stage.plan.changeMs;
  }

  /**
   * The next cluster definition, which changes the membership. It is defined at the latest when `changeMs` is reached.
   */
  get next(): ClusterDefinition | undefined {
    return this.#next ?? this.#stage.agenda?.next;
  }

  /** The definitions that an outside verifier may trust. */
  get definitions(): readonly ClusterDefinition[] {
    return this.#stage.agenda?.definitions ?? [this.#next as ClusterDefinition, this.#stage.cast.first];
  }

  /** Whether this epoch and this version of the rules are the final ones that the run is planned to reach. */
  isLast(epoch: number, version: number): boolean {
    const { agenda, plan } = this.#stage;
    if (agenda === undefined) return epoch === 2 && version === (plan.upgrade === 'none' ? 1 : 2);
    return agenda.isOver && epoch === agenda.newest.epoch && version === agenda.plan.lastVersion;
  }

  /** Whether this member must not run now. */
  isAway({ name, role }: MemberView): boolean {
    const { plan, planMs } = this.#stage;
    const { next } = this;
    const hasChanged = next && this.#staying.every(({ node }) => (node?.cluster.epoch ?? 0) >= next.epoch);
    if (role.leaves && hasChanged) return true;
    if (this.#rota === `${name} away`) return true;
    const { fromMs, ms } = plan.absence;
    return name === 'p1' && !this.#isCareful && planMs() >= fromMs && planMs() < fromMs + ms;
  }

  /** Whether this member is exempt from crashes and disk faults now, because few correct members hold the state. */
  isSpared({ name, role }: MemberView): boolean {
    return this.#isCareful && !role.joins && (name !== 'p1' || this.#rota === 'over');
  }

  get #isCareful(): boolean {
    const isRota = this.#rota !== 'not begun' && this.#rota !== 'over';
    const isFew = this.#stage.plan.change === 'half' || this.#stage.plan.change === 'grow';
    return isRota || (isFew && this.changeMs !== undefined && !this.#isHandedOver);
  }

  get #staying(): readonly MemberView[] {
    return this.#stage.correct().filter(({ role }) => !role.joins && !role.leaves);
  }

  #member(name: string): MemberView {
    return this.#stage.correct().find((member) => member.name === name) as MemberView;
  }

  /**
   * Whether all correct members of the first epoch run the machine, and each has a seal and outcomes
   * that a quorum has signed.
   */
  get #isWell(): boolean {
    return this.#stage.correct().every(({ role, ledger }) => {
      const { ready, seal, outcomes } = ledger?.status() ?? {};
      return role.joins || (ready === true && seal !== undefined && (outcomes?.certified ?? 0) > 0);
    });
  }

  look(): void {
    const { plan, planMs, correct, agenda } = this.#stage;
    if (agenda !== undefined) {
      if (agenda.next !== undefined) this.changeMs ??= planMs();
      return;
    }
    if (this.#rota === 'not begun' && this.#isWell) this.#send('p1');
    else if (this.#rota === 'p1 away' && this.#hasLeftBehind()) this.#rota = 'p1 back';
    // Keep p2 away until p1 has the state again, so that p0 is the only correct member that can serve it.
    else if (this.#rota === 'p2 away' && this.#member('p1').ledger?.status().ready && this.#hasLeftBehind()) {
      this.#rota = 'over';
      this.#stage.auditor.note('away in turn');
    }
    if (this.#rota === 'over' && planMs() >= plan.changeMs && this.changeMs === undefined && this.#isWell)
      this.changeMs = planMs();
    this.#isHandedOver ||=
      correct().filter(({ role, ledger }) => role.joins && ledger !== undefined).length > 1;
  }

  /** Takes p2 down at the very moment when p1 begins to fetch a state. */
  step(): void {
    if (this.#rota === 'p1 back' && this.#member('p1').isFetching) this.#send('p2');
  }

  #send(name: 'p1' | 'p2'): void {
    this.#rota = `${name} away`;
    this.#leftAt = this.#member('p0').node?.status().order?.ordered ?? 0;
    this.#member(name).server.kill('before', false);
  }

  /**
   * Whether the remaining members have trimmed the messages that the absent member needs next. If not, broadcasts more
   * messages to fill their logs.
   */
  #hasLeftBehind(): boolean {
    const present = this.#staying.filter((member) => !this.isAway(member));
    // Add a margin, because the absent member may have been slightly ahead of p0 when it left.
    const isDropped = present.every(
      ({ node }) => (node?.status().order?.first ?? 0) > this.#leftAt + FILLER.length,
    );
    if (!isDropped)
      this.#member('p0')
        .node?.broadcastMany(FILLER)
        .catch(() => undefined);
    return isDropped;
  }
}
