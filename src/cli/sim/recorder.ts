import { toHex } from '../../base/bytes.ts';
import type { MemberMessage } from '../../base/codec/message.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { PayloadHasher } from '../../base/crypto/digest.ts';
import { reasonOf } from '../../base/reason.ts';
import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import type { NodeInternals } from '../../clusters/member/epochs/internals.ts';
import { nativeSha256 } from '../../host/platform/sha256.ts';
import { isDurable } from '../../lab/simulator/disk.ts';
import { TRACE_VERSION, type TraceEvent } from '../../lab/simulator/event.ts';
import type { NodeHeader } from '../../lab/simulator/trace/parse.ts';
import { HighWaterMarks, MessageIds } from '../../lab/simulator/world/base-world.ts';
import { durableEvent, labelOf, orderEvent } from '../../lab/simulator/world/frames.ts';
import { senderBytesMax } from '../../protocol/member/coding.ts';
import type { MemberEffect } from '../../protocol/member/effect.ts';
import type { Member, Participant } from '../../protocol/member/member.ts';
import type { OrderCut } from '../../protocol/order/total-order.ts';
import { TraceWriter } from './trace-writer.ts';

/** The part of a cluster that a recorder uses. */
export type RecordedCluster = Pick<
  ClusterDefinition,
  'committee' | 'digest' | 'epoch' | 'limits' | 'previous'
>;

/** Most characters of an application message in a trace. */
const TEXT_MAX = 64;

/**
 * Records the calls between a node and its `Member` (the broadcast protocol) as a trace. The events of each turn (one
 * processing step of the node) are written once the turn is durable, before its messages are sent.
 */
export class Recorder implements Participant {
  readonly #member: Member;
  readonly #self: NodeId;
  readonly #committee: RecordedCluster['committee'];
  readonly #hasher: PayloadHasher;
  readonly #writer: TraceWriter;
  readonly #names = new MessageIds();
  readonly #heights: HighWaterMarks;
  /** Events of the present turn. */
  #events: TraceEvent[] = [];
  /** The events of each finished turn whose log writes are not durable yet, oldest first. */
  readonly #turns: (readonly TraceEvent[])[] = [];
  #t = 0;

  /**
   * Starts a trace file with its header line. If the file already has a trace of this member, appends a restart or the
   * start of a new epoch instead.
   * @throws CommandError ERR_CONFIG if the file cannot be written or holds something else
   */
  constructor(member: Member, cluster: RecordedCluster, path: string) {
    this.#member = member;
    this.#self = member.self;
    this.#committee = cluster.committee;
    this.#hasher = new PayloadHasher(nativeSha256, cluster.digest);
    this.#heights = new HighWaterMarks(cluster.committee.n);
    this.#writer = new TraceWriter(path, headerOf(cluster, this.#self), cluster.previous);
    if (this.#writer.resumed) {
      this.#tell({ e: 'crash', t: this.#now(), node: this.#self, point: 'before-sync' });
      this.#tell({ e: 'restart', t: this.#now(), node: this.#self });
    }
  }

  restore(memory: Parameters<Member['restore']>[0]): readonly MemberEffect[] {
    const next = memory.streams.map(({ base, nextSeq }) => [base, nextSeq] as const);
    this.#tell({ e: 'begin', t: this.#now(), node: this.#self, next });
    return this.#told(this.#member.restore(memory));
  }

  submit(message: Uint8Array): number {
    const seq = this.#member.submit(message);
    const text = new TextDecoder().decode(message.subarray(0, 4 * TEXT_MAX)).slice(0, TEXT_MAX);
    this.#tell({ e: 'submit', t: this.#now(), node: this.#self, seq, text });
    return seq;
  }

  handle(from: NodeId, message: MemberMessage): readonly MemberEffect[] {
    this.#tellMessage('recv', from, message);
    const effects = this.#told(this.#member.handle(from, message));
    if (message.kind === 'instance') this.#measure(message.sender);
    return effects;
  }

  linkUp(peer: NodeId, wireVersion?: number): readonly MemberEffect[] {
    this.#tell({ e: 'up', t: this.#now(), node: this.#self, peer });
    return this.#told(this.#member.linkUp(peer, wireVersion));
  }

  linkDown(peer: NodeId): void {
    this.#tell({ e: 'down', t: this.#now(), node: this.#self, peer });
    this.#member.linkDown(peer);
  }

  tick(): readonly MemberEffect[] {
    return this.#told(this.#member.tick());
  }

  flush(): readonly MemberEffect[] {
    const effects = this.#told(this.#member.flush());
    this.#turns.push(this.#events);
    this.#events = [];
    return effects;
  }

  /** Records a cut: the batch that one round adds to the total order, next after that of round `after`. */
  ordered(after: number, cut: OrderCut): void {
    this.#tell(orderEvent(this.#now(), this.#self, after, cut));
  }

  durable(): void {
    this.#write(this.#turns.shift() ?? []);
  }

  /** Call it when the node has closed. Omits everything that did not become durable, since no peer received it. */
  close(): void {
    // Drop the events of processing steps (turns) that never reached the disk. Keep only their `order` events, because
    // the total order is derived from earlier steps, which are durable.
    if (this.#turns.length > 0)
      this.#events = [...this.#turns.flat(), ...this.#events].filter(({ e }) => e === 'order');
    // The end is not quiescent, because other members may go on to deliver messages that this trace does not show.
    this.#tell({ e: 'end', t: this.#now(), quiescent: false });
    this.#write(this.#events);
    this.#writer.close();
  }

  #told(effects: readonly MemberEffect[]): readonly MemberEffect[] {
    for (const effect of effects) {
      if (isDurable(effect)) {
        const event = durableEvent(this.#now(), this.#self, effect, this.#hasher, this.#committee);
        if (event !== undefined) this.#tell(event);
      } else if (effect.kind === 'send') this.#tellMessage('send', effect.to, effect.message);
      else if (effect.kind === 'fault') {
        const { accused, code } = effect;
        this.#tell({ e: 'fault', t: this.#now(), node: this.#self, accused, code });
      }
    }
    return effects;
  }

  #measure(sender: NodeId): void {
    const height = this.#heights.raise(this.#self, sender, this.#member.held(sender));
    if (height !== undefined) this.#tell({ e: 'hold', t: this.#now(), node: this.#self, sender, ...height });
  }

  #tellMessage(e: 'send' | 'recv', peer: NodeId, message: MemberMessage): void {
    const label = labelOf(message, this.#hasher);
    const [from, to] = e === 'send' ? [this.#self, peer] : [peer, this.#self];
    const id = this.#names.next(from, to, label);
    this.#tell({ e, t: this.#now(), node: this.#self, peer, id, ...label });
  }

  #tell(event: TraceEvent): void {
    this.#events.push(event);
  }

  #write(events: readonly TraceEvent[]): void {
    this.#writer.write(events.map((event) => JSON.stringify(event)));
  }

  /** The time in a trace never decreases, even if the machine's clock is set back. */
  #now(): number {
    this.#t = Math.max(this.#t, Date.now());
    return this.#t;
  }
}

/**
 * Returns hooks that write a trace of a node in every epoch. An epoch's trace is completed when the next epoch begins,
 * when `close` is called, or when the process ends. An unwritable file fails the node only in its first epoch.
 */
export function recordNode(path: string): NodeInternals & { readonly close: () => void } {
  let current: Recorder | undefined;
  let hasBegun = false;
  const close = (): void => {
    current?.close();
    current = undefined;
  };
  process.once('exit', close);
  return {
    close,
    onCut: (after, cut) => current?.ordered(after, cut),
    recorder: (member, cluster) => {
      close();
      try {
        current = new Recorder(member, cluster, path);
        hasBegun = true;
        return current;
      } catch (error) {
        if (!hasBegun) throw error;
        process.emitWarning(`epoch ${cluster.epoch} is not recorded: ${reasonOf(error)}`);
        return member;
      }
    },
  };
}

function headerOf({ committee, digest, epoch, limits }: RecordedCluster, node: NodeId): NodeHeader {
  return {
    v: TRACE_VERSION,
    source: 'node',
    node,
    cluster: toHex(digest),
    epoch,
    n: committee.n,
    f: committee.f,
    window: limits.window,
    bytesMax: senderBytesMax(committee, limits),
  };
}
