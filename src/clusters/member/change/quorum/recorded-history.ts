// Downloads the messages of past epochs for a new member, in a cluster whose epoch changes need only a quorum. See
// src/clusters/member/change/README.md#absent-new-and-removed-members.
import { bytesEqual } from '../../../../base/bytes.ts';
import { type NodeClock, pause } from '../../../../node/clock.ts';
import type { Store } from '../../../../node/log/store.ts';
import type { ClusterDefinition } from '../../../host/membership/definition/definition.ts';
import type { Identity } from '../../../host/membership/identity/identity.ts';
import type { EndedEpoch, RecordedEpochs } from '../../sync/history-download.ts';
import { fetchEntries, fetchPayloads, logAll } from './missed-messages.ts';
import { RecordSource } from './record-source.ts';
import type { Visitor } from './visitor.ts';

const RETRY_MS = 500;

/**
 * Downloads past epochs from the peers' record, over one-off connections (visits). The
 * peers' message logs cannot be used: they differ, because a member that was absent appends the messages that it missed
 * in its own way. Everything is verified against the handover, so one peer with
 * the data is enough.
 */
export class RecordedHistory implements RecordedEpochs {
  readonly #cluster: ClusterDefinition;
  readonly #identity: Identity;
  readonly #visitor: Visitor;
  readonly #clock: NodeClock;
  readonly #check: () => void;

  /** `cluster` is the epoch that this member joins. `check` throws if the member is closing. */
  constructor(
    cluster: ClusterDefinition,
    identity: Identity,
    visitor: Visitor,
    clock: NodeClock,
    check: () => void,
  ) {
    this.#cluster = cluster;
    this.#identity = identity;
    this.#visitor = visitor;
    this.#clock = clock;
    this.#check = check;
  }

  get #peers(): ClusterDefinition['members'] {
    return this.#cluster.members.filter(({ name }) => name !== this.#identity.name);
  }

  async endedBefore({ previous, digest }: ClusterDefinition): Promise<EndedEpoch> {
    for (; ; await pause(this.#clock, RETRY_MS)) {
      this.#check();
      const answers = this.#peers.map(async (member) => {
        const found = previous && (await this.#visitor.linksFrom(previous, member, this.#identity));
        const handover = found?.links[0]?.handover;
        // The keys of a past epoch may have leaked, and could sign a false successor. So accept a handover
        // only if it leads to the definition that this member already trusts.
        if (found === undefined || handover === undefined || !bytesEqual(handover.next, digest))
          throw new Error(`${member.name} has not sent the link`);
        return { cluster: found.before, handover };
      });
      const ended = await Promise.any(answers).catch(() => undefined);
      if (ended !== undefined) return ended;
    }
  }

  async isKept({ cluster, handover }: EndedEpoch, leaf: number): Promise<boolean> {
    const source = this.#source();
    const wanted = await fetchEntries(source, handover, { from: leaf, until: leaf + 1 });
    return wanted !== undefined && (await fetchPayloads(source, wanted, leaf, cluster)) !== undefined;
  }

  async download(
    { cluster, handover }: EndedEpoch,
    store: Store,
    leaf: number,
    onLeaf: (leaf: number) => void,
  ): Promise<boolean> {
    const source = this.#source();
    for (let from = leaf; from < handover.size; ) {
      const entries = await fetchEntries(source, handover, { from, until: handover.size });
      if (entries === undefined || !(await logAll({ store, definition: cluster }, entries, from, source)))
        return false;
      from += entries.length;
      onLeaf(from);
    }
    return true;
  }

  #source(): RecordSource {
    const identity = async (): Promise<Identity> => {
      this.#check();
      return this.#identity;
    };
    return new RecordSource(
      this.#visitor,
      { members: this.#peers, newest: this.#cluster, identity },
      this.#clock,
    );
  }
}
