import { toHex } from '../../../base/bytes.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../base/reason.ts';
import type { CosigningHook } from '../../../node/cosignings.ts';
import type { EpochDefinition } from '../../../node/engine/assemble.ts';
import type { Node } from '../../../node/node.ts';
import { decodeCosigningMessage } from '../../../node/record/statement.ts';
import { type Policy, verifyCheckpoint } from '../../../proof/checkpoint.ts';
import { decodeEntry } from '../../../proof/entry.ts';
import { parseReceipt, requireIncluded } from '../../../proof/receipt.ts';
import { NODE_PLATFORM } from '../../host/ports/platform.ts';

/** The parts of a node that `RecordChecker` inspects. */
export type CheckedNode = Pick<Node, 'name' | 'record' | 'evidence' | 'receipt'> & {
  readonly current: Pick<Node['current'], 'definition' | 'store' | 'orderer'>;
};

/**
 * Checks the record, the signed Merkle log of all ordered messages. Correct members sign only one root for each size,
 * across all restarts. They sign only what their logs hold durably, and nothing beyond the end of a key's epoch. At the
 * end, each has a checkpoint that an outside verifier accepts.
 */
export class RecordChecker {
  readonly #report: (member: string, violation: string) => void;
  /** By size: the root that a correct member signed first. */
  readonly #roots = new Map<number, string>();
  /** By epoch: the largest size that a correct member signed in it. */
  readonly #largest = new Map<number, number>();

  constructor(report: (member: string, violation: string) => void) {
    this.#report = (member, violation) => report(member, `record: ${violation}`);
  }

  /** The number of distinct sizes of the Merkle log for which a correct member has signed a root. */
  get signed(): number {
    return this.#roots.size;
  }

  /** Forgets the signed roots of Merkle logs with more than `kept` entries, which a disaster recovery has made void. */
  forgetAfter(kept: number): void {
    for (const size of this.#roots.keys()) if (size > kept) this.#roots.delete(size);
    for (const [epoch, size] of this.#largest) this.#largest.set(epoch, Math.min(size, kept));
  }

  /** Returns the hook for one process of a correct member. `node` returns undefined until that process has started. */
  watch(name: string, node: () => CheckedNode | undefined): CosigningHook {
    let last: Uint8Array | undefined;
    return (channel, origin) => ({
      close: () => channel.close(),
      send: (peer, body) => {
        // Check each message once: the same array is sent to all peers. Messages about a machine's outcome log are
        // ignored.
        if (body !== last && !origin.includes('/state/')) this.#hear(name, node(), body);
        last = body;
        return channel.send(peer, body);
      },
    });
  }

  #hear(name: string, node: CheckedNode | undefined, body: Uint8Array): void {
    const message = decodeCosigningMessage(body);
    if (typeof message === 'string') this.#report(name, `it sends a message that is ${message}`);
    if (typeof message === 'string' || message.statement === undefined) return;
    const { size, root } = message.statement;
    const first = this.#roots.get(size) ?? toHex(root);
    this.#roots.set(size, first);
    if (first !== toHex(root)) this.#report(name, `it signs a second root for size ${size}`);
    this.#largest.set(message.epoch, Math.max(size, this.#largest.get(message.epoch) ?? 0));
    if (node !== undefined) this.#requireDurable(node, size);
  }

  /** Checks that the last message covered by a signed root is durable in the signer's log at the moment of signing. */
  #requireDurable({ name, record, current: { definition, store } }: CheckedNode, size: number): void {
    const durable = new Map<string, number>();
    for (const sender of definition.committee.ids) {
      let seq = store.messageCount(sender);
      while (seq > 0 && store.find(sender, seq) === undefined) seq -= 1;
      durable.set(definition.member(sender).name, seq);
    }
    const early = (): void => this.#report(name, `it signs size ${size} before that is durable`);
    record?.log.entry(size - 1).then(
      (bytes) => {
        const entry = decodeEntry(bytes);
        if (entry.ok && entry.value.seq > (durable.get(entry.value.from) ?? entry.value.seq)) early();
      },
      (error: unknown) => error instanceof QuorumcastError && error.code === 'ERR_NOT_FOUND' && early(),
    );
  }

  /** Whether a member's Merkle log has an entry for every ordered message, and a quorum has signed all of it. */
  static isComplete({ record, current }: CheckedNode): boolean {
    const ordered = current.orderer?.view().ordered;
    const { firstIndex = 0, size = 0, certified, missing } = record?.view() ?? {};
    return firstIndex - 1 + size === ordered && certified === size && missing === 0;
  }

  /** Checks the newest checkpoint of a correct member, and that it accuses none of the `correct` ones. */
  judge(node: CheckedNode, correct: readonly string[]): void {
    for (const { name, code } of node.evidence())
      if (correct.includes(name) && (code === 'bad-cosignature' || code === 'conflicting-root'))
        this.#report(node.name, `it accuses ${name} of ${code}`);
    const checkpoint = node.record?.checkpoint();
    try {
      if (checkpoint !== undefined)
        verifyCheckpoint(NODE_PLATFORM.crypto, checkpoint, policyIn(node.current.definition));
    } catch (error) {
      this.#report(node.name, `its checkpoint is refused: ${reasonOf(error)}`);
    }
  }

  /**
   * Checks the receipts of a correct member for these indexes, and the ends of its past epochs. The caller must keep
   * advancing virtual time until the promise resolves.
   */
  async judgeReceipts(node: CheckedNode, indexes: readonly number[]): Promise<void> {
    const { crypto } = NODE_PLATFORM;
    try {
      for (const index of indexes) {
        const receipt = parseReceipt((await node.receipt(index)).text);
        verifyCheckpoint(crypto, receipt.checkpoint, policyIn(node.current.definition));
        requireIncluded(crypto.sha256, receipt);
        if (receipt.leaf + (node.record?.firstIndex ?? 0) !== index)
          this.#report(node.name, `its receipt for index ${index} is that of leaf ${receipt.leaf}`);
      }
    } catch (error) {
      this.#report(node.name, `a receipt is missing or refused: ${reasonOf(error)}`);
    }
    for (const [epoch, size] of this.#largest) {
      const end = await node.record?.endOf(epoch);
      if (end !== undefined && size > end.size)
        this.#report(node.name, `epoch ${epoch} ends at size ${end.size}, and its keys signed ${size}`);
    }
  }
}

/** The checker takes keys and quorum from the definition, not from the code that it checks. */
function policyIn(definition: EpochDefinition): Policy {
  const { committee, record } = definition;
  const members = (record?.keys ?? []).map((publicKey, id) => ({
    name: definition.member(committee.member(id)).name,
    publicKey,
  }));
  return { origin: record?.origin ?? '', members, quorum: Math.floor((committee.n + committee.f) / 2) + 1 };
}
