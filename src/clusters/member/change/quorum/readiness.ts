import { toHex } from '../../../../base/bytes.ts';
import { isRemovedBy } from '../../../host/membership/definition/approvals.ts';
import type { ClusterDefinition } from '../../../host/membership/definition/definition.ts';

/**
 * A member's report to its peers on the candidates for the next cluster definition that a quorum has voted for. It
 * lists, as hexadecimal digests, the candidates that the member has stored, supports, and is ready to switch to.
 */
export interface Statement {
  readonly known: readonly string[];
  readonly supports: readonly string[];
  readonly ready: readonly string[];
  /** The candidates that contain a ballot which the member has withdrawn. Absent if there are none. */
  readonly withdrawn?: readonly string[] | undefined;
}

/**
 * Decides from the reports of connected peers when this member supports a next cluster definition, prepares for it, and
 * votes to end the epoch with it: steps 2 to 5 of `src/clusters/member/change/README.md`. Safety does not depend on the timing of
 * these steps, so nothing here needs to be durable.
 */
export class Readiness {
  readonly #cluster: ClusterDefinition;
  readonly #self: string;
  /** By connected peer: its last statement, if it has made one. */
  readonly #peers: ReadonlyMap<string, Statement | undefined>;
  readonly #heard: readonly string[];

  /**
   * `heard` has the public keys of the joining members that have recently contacted this member. Only direct contact
   * counts, because a peer's report would not prove that they are running.
   */
  constructor(
    cluster: ClusterDefinition,
    self: string,
    peers: ReadonlyMap<string, Statement | undefined>,
    heard: readonly string[],
  ) {
    this.#cluster = cluster;
    this.#self = self;
    this.#peers = peers;
    this.#heard = heard;
  }

  /**
   * Returns the members of `next` that are not running, if there are more than its f; otherwise none. A present member
   * counts as running once it has reported that it knows `next`, or, if `proof` is `connected`, once it has a link.
   */
  awaited(next: ClusterDefinition, proof: 'reported' | 'connected' = 'reported'): readonly string[] {
    const reporting = proof === 'reported' ? this.#stating('known', next) : [...this.#peers.keys()];
    const away = next.members.filter(({ name, publicKey }) => {
      const stays = this.#cluster.memberNamed(name) !== undefined && !next.givenUp.includes(name);
      return stays
        ? name !== this.#self && !reporting.includes(name)
        : !this.#heard.includes(toHex(publicKey));
    });
    return away.length > next.committee.f ? away.map(({ name }) => name) : [];
  }

  /**
   * Whether n-f members have reported the definition, and so have said whether their ballots in it stand. Each of `voters` that is
   * connected must be among them.
   */
  isKnown(next: ClusterDefinition, voters: readonly string[]): boolean {
    const reporting = this.#stating('known', next);
    const isSilent = (name: string): boolean => this.#peers.has(name) && !reporting.includes(name);
    return reporting.length + 1 >= this.#cluster.committee.quorums.correct && !voters.some(isSilent);
  }

  /** Whether f+1 peers support the definition, so that this member does too. */
  isSupported(next: ClusterDefinition): boolean {
    return this.#stating('supports', next).length >= this.#cluster.committee.quorums.amplify;
  }

  /**
   * Whether 2f+1 members support the definition, so that all correct members will. Call it only for a definition that
   * this member supports, because this member is counted.
   */
  isDue(next: ClusterDefinition): boolean {
    return this.#stating('supports', next).length + 1 >= this.#cluster.committee.quorums.deliver;
  }

  /**
   * Whether the change could drop messages of the named member that are still unordered when the epoch ends: `next`
   * removes that member, or lowers the payload limit.
   */
  isAtRisk(name: string, next: ClusterDefinition): boolean {
    return isRemovedBy(next, name) || next.limits.payloadBytes < this.#cluster.limits.payloadBytes;
  }

  /**
   * Returns the members that must get ready before this member votes to end the epoch with `next`. That takes n-f ready
   * members and, while `isPatient` is true, every connected member that could lose messages (`isAtRisk`).
   */
  unready(next: ClusterDefinition, isSelfReady: boolean, isPatient: boolean): readonly string[] {
    const ready = [...this.#stating('ready', next), ...(isSelfReady ? [this.#self] : [])];
    const others = this.#cluster.members.map(({ name }) => name).filter((name) => !ready.includes(name));
    if (ready.length < this.#cluster.committee.quorums.correct) return others;
    const isHere = (name: string): boolean => name === this.#self || this.#peers.has(name);
    return others.filter(
      (name) => isPatient && isHere(name) && this.isAtRisk(name, next) && !next.givenUp.includes(name),
    );
  }

  #stating(list: keyof Statement, { digest }: ClusterDefinition): readonly string[] {
    const hex = toHex(digest);
    return [...this.#peers].flatMap(([name, statement]) => (statement?.[list]?.includes(hex) ? [name] : []));
  }
}
