import { follows } from '../../../../proof/definition.ts';
import { isRemovedBy } from '../../../host/membership/definition/approvals.ts';
import type { ClusterDefinition, ClusterMember } from '../../../host/membership/definition/definition.ts';
import type { Identity } from '../../../host/membership/identity/identity.ts';
import { Alarm } from '../../epochs/alarm.ts';
import { isSameDefinition } from '../../epochs/start-point.ts';
import type { ChangeContext } from '../epoch-change.ts';
import type { Link } from './visit-messages.ts';
import type { Visitor } from './visitor.ts';

/** A peer without a link is first visited after this time. The pause doubles with each visit that brings nothing. */
const PAUSE_MS_MIN = 250;
const PAUSE_MS_MAX = 4_000;

/** Options of `Lookout`. */
export interface LookoutOptions extends Pick<ChangeContext, 'node' | 'keys' | 'cluster' | 'logger'> {
  readonly visitor: Visitor;
  /** The definition that the operator gave at the start. */
  readonly given: ClusterDefinition;
  /** Called when this member has learned of later epochs: `Lookout.links` or `Lookout.begunIn` has changed. */
  readonly onNews: () => void;
}

/**
 * Finds out whether the cluster has moved on to a later epoch without this member. It visits (briefly connects to and
 * asks) each member to which this one has no regular connection.
 */
export class Lookout {
  /**
   * The verified chain of epochs after the present one, oldest first. Each `Link` is a cluster definition together with
   * the handover that leads to it.
   */
  links: readonly Link[] = [];
  /** By member name: the newest epoch that it has reported as begun. */
  readonly begunIn = new Map<string, number>();
  readonly #options: LookoutOptions;
  readonly #alarm: Alarm;
  /** By name and addresses of a member: when it may be visited next, and the pause after that visit. */
  readonly #turns = new Map<string, { atMs: number; pauseMs: number }>();
  #isStopped = false;

  constructor(options: LookoutOptions) {
    this.#options = options;
    this.#alarm = new Alarm(options.node.ports.clock, () => this.#visitDue());
  }

  /** The newest definition that is known to have taken effect. */
  get newest(): ClusterDefinition {
    return this.links.at(-1)?.definition ?? this.#options.cluster();
  }

  /**
   * The operator's definition, while it is more than one epoch ahead. Only a chain that leads there counts then, since the
   * keys of earlier epochs may have been stolen.
   */
  get anchor(): ClusterDefinition | undefined {
    const { given } = this.#options;
    return given.epoch > this.newest.epoch + 1 ? given : undefined;
  }

  /** The other members of the present epoch, of the known later ones, and of the operator's definition, with their newest keys. */
  get members(): readonly ClusterMember[] {
    const { node, cluster, given } = this.#options;
    const present = cluster();
    const definitions = [
      this.newest,
      this.links[0]?.definition ?? present,
      present,
      ...(given.epoch > present.epoch ? [given] : []),
    ];
    const all = definitions.flatMap(({ members }) => members).filter(({ name }) => name !== node.name);
    const byPlace = new Map<string, ClusterMember>();
    for (const member of all) if (!byPlace.has(placeOf(member))) byPlace.set(placeOf(member), member);
    return [...byPlace.values()];
  }

  /** This member's newest key. */
  async identity(): Promise<Identity> {
    const { keys, cluster } = this.#options;
    return (await keys.of(this.newest)) ?? keys.require(cluster());
  }

  /** Schedules a check for disconnected members that are due to be asked about later epochs. */
  wake(): void {
    this.#alarm.within(PAUSE_MS_MIN);
  }

  /** Called when this member has entered a later epoch. Drops the entries of `links` up to that epoch. */
  advance(): void {
    const { epoch } = this.#options.cluster();
    this.links = this.links.filter(({ definition }) => definition.epoch > epoch);
    this.#turns.clear();
    this.wake();
  }

  stop(): void {
    this.#isStopped = true;
    this.#alarm.stop();
  }

  #visitDue(): void {
    const { node, logger } = this.#options;
    const nowMs = node.ports.clock.nowMs();
    const connected = node.peers().flatMap(({ name, connected }) => (connected ? [name] : []));
    for (const member of this.members) {
      const place = placeOf(member);
      if (connected.includes(member.name) && this.anchor === undefined) {
        this.#turns.delete(place);
        continue;
      }
      const turn = this.#turns.get(place) ?? { atMs: nowMs, pauseMs: PAUSE_MS_MIN };
      this.#turns.set(place, turn);
      this.wake();
      if (nowMs < turn.atMs) continue;
      turn.atMs = Number.POSITIVE_INFINITY;
      void this.#visit(member)
        .catch((cause: unknown) =>
          logger?.error('epoch.trouble', { message: `${member.name} cannot be visited`, cause }),
        )
        .then(() => {
          turn.atMs = node.ports.clock.nowMs() + turn.pauseMs;
          turn.pauseMs = Math.min(PAUSE_MS_MAX, 2 * turn.pauseMs);
        });
    }
  }

  /** Asks one member for the chain of later epochs, up to its end or to the epoch that removes this member. */
  async #visit(member: ClusterMember): Promise<void> {
    const { node, cluster, visitor, onNews } = this.#options;
    const identity = await this.identity();
    let found: readonly Link[] = [];
    // A removed member needs to learn when the next epoch is over, but peers give its key only the chain after its own epoch.
    const first = isRemovedBy(this.newest, node.name) ? cluster() : this.newest;
    for (let last = first; !this.#isStopped; ) {
      const answer = await visitor.linksAfter(last, member, identity);
      if (answer === undefined) return;
      if (answer.epoch !== undefined) this.begunIn.set(member.name, answer.epoch);
      found = [...found, ...answer.links];
      last = found.at(-1)?.definition ?? last;
      const isRemoved = found.some(({ definition }) => isRemovedBy(definition, node.name));
      this.#adopt(found);
      onNews();
      // Stolen keys can sign an endless chain of epochs, so stop at the epoch of the operator's definition (`anchor`).
      const isAstray = last.epoch >= (this.anchor?.epoch ?? Number.POSITIVE_INFINITY);
      if (answer.links.length === 0 || isRemoved || isAstray) return;
    }
  }

  #adopt(found: readonly Link[]): void {
    const { newest, anchor } = this;
    const later = found.filter(({ definition }) => definition.epoch > newest.epoch);
    if (later[0] === undefined || !follows(newest, later[0].definition)) return;
    if (anchor === undefined || later.some(({ definition }) => isSameDefinition(definition, anchor)))
      this.links = [...this.links, ...later];
  }
}

function placeOf({ name, addresses }: ClusterMember): string {
  return `${name} ${addresses.join()}`;
}
