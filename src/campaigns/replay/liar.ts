import type { NodeId } from '../../base/committee/committee.ts';
import { reasonOf } from '../../base/reason.ts';
import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import type { Identity } from '../../clusters/host/membership/identity/identity.ts';
import type { TransactRules } from '../../clusters/machine/executor/rules/rules.ts';
import type { ClusterNode, NodeInternals, VisitHandler } from '../../clusters/member/epochs/internals.ts';
import { replicate } from '../../clusters/member/replicate.ts';
import { allowReserved } from '../../node/calls/reserved.ts';
import { Node } from '../../node/node.ts';
import type { World } from '../epochs/member.ts';
import type { VirtualServer } from '../server.ts';
import type { Envelope } from './envelopes.ts';
import { MarkReplayer } from './marks.ts';
import type { Plot } from './plot.ts';
import { type Outlets, Replayer } from './replayer.ts';
import { SharedLinks } from './shared-links.ts';
import type { Liar } from './waits.ts';

/** How long the liar's links stay in an epoch that the correct members have left. */
const LAG_MS = 3_000;
/** The most broadcasts and visits that the liar has open. */
const CALLS_MAX = 8;
const NEVER = new AbortController().signal;
const SILENT = { debug: ignore, info: ignore, warn: ignore, error: ignore };

/** The function rules of the machine `state`, as correct members run them. */
const COUNTER: TransactRules<unknown, number> = {
  transact: (tx) => {
    const count = (tx.get<number>(['count']) ?? 0) + 1;
    tx.put(['count'], count);
    return count;
  },
};

/** One of the two processes that run with the liar's key. */
interface Copy {
  readonly server: VirtualServer;
  /** The epoch in which its process started. */
  epoch?: number | undefined;
  answer?: VisitHandler | undefined;
  readonly marks: MarkReplayer;
  calls: number;
}

/**
 * A faulty member of a cluster. An honest node keeps it up to date and provides true messages, and a `Replayer` stands
 * between that node and the network. At times a second copy runs from a copy of the disk, and talks to some of the peers.
 */
export class ReplayingMember implements Liar {
  readonly name: string;
  readonly identity: Identity;
  readonly replayer: Replayer;
  readonly #world: World;
  readonly #plot: Plot;
  readonly #internals: NodeInternals;
  readonly #hasCopies: boolean;
  readonly #links: SharedLinks;
  readonly #copies: readonly [Copy, Copy];
  /** The peers that hear the second copy and not the first. */
  #misled = new Set<NodeId>();
  /** The newest definition that has this member, and since when correct members run it. */
  #newest: { readonly cluster: ClusterDefinition; readonly sinceMs: number } | undefined;
  #first: ClusterDefinition | undefined;
  #present: ClusterDefinition | undefined;

  constructor(world: World, plot: Plot, name: string, internals: NodeInternals, hasCopies: boolean) {
    const { cluster, prng } = world;
    const { network } = cluster;
    this.name = name;
    this.identity = plot.forger.identity(name, prng.bytes(32));
    this.replayer = new Replayer(plot, (bytes) => this.identity.sign(bytes));
    this.#world = world;
    this.#plot = plot;
    this.#internals = internals;
    this.#hasCopies = hasCopies;
    const links = new SharedLinks({
      name,
      port: network.portOf(name),
      nowMs: cluster.clock.nowMs,
      onSend: (number, peer, frames) => this.#send(number, peer, frames),
    });
    this.#links = links;
    const { ask, serve } = network.visitsOf(name);
    const copyOf = (number: number): Copy => {
      const serve = (handler: VisitHandler): void => {
        copy.answer = handler;
      };
      const server = cluster.addServer(name, {
        portOf: () => links.portOf(number),
        unplug: () => links.unplug(number),
        visitsOf: () => ({ ask, serve }),
      });
      const copy: Copy = { server, marks: new MarkReplayer(this.replayer), calls: 0 };
      return copy;
    };
    this.#copies = [copyOf(0), copyOf(1)];
    serve?.(async (...visit) => this.answer(await this.#copies[0].answer?.(...visit)));
  }

  /** The nodes that run. */
  get nodes(): readonly ClusterNode[] {
    return this.#copies.flatMap((copy) => nodeOf(copy) ?? []);
  }

  /** Tells the liar which epoch the correct members have begun. */
  follow(cluster: ClusterDefinition): void {
    this.#first ??= cluster;
    this.#present = cluster;
    if (cluster.memberNamed(this.name)) this.#newest = { cluster, sinceMs: this.#world.cluster.nowMs };
  }

  /** At times this also starts the second copy anew from the disk of the first, for some of the peers. */
  changeMood(): void {
    const { prng, auditor } = this.#world;
    const [first, second] = this.#copies;
    this.replayer.changeMood();
    if (!this.#hasCopies || prng.chance(1, 2)) return;
    this.#unite();
    if (prng.chance(1, 2)) return;
    second.server.disk.copyFrom(first.server.disk);
    this.#misled = new Set(this.#links.cluster?.committee.ids.filter(() => prng.chance(2, 5)));
    this.#start(second);
    auditor.note('lie: two copies');
  }

  rest(): void {
    this.replayer.rest();
    this.#unite();
  }

  #unite(): void {
    this.#misled.clear();
    this.#end(this.#copies[1]);
  }

  /** Returns what the liar tells a visitor in place of the true answer. */
  answer(truth: Uint8Array | undefined): Uint8Array | undefined {
    const epoch = this.#links.cluster;
    if (epoch === undefined) return truth;
    const sent = truth && this.replayer.instead({ carrier: 'answer', topic: '', message: truth, epoch });
    return this.replayer.oldAnswer(epoch) ?? (sent?.message as Uint8Array | undefined);
  }

  /** Keeps the first copy running. */
  look(): void {
    const [first] = this.#copies;
    // Only in the first epoch of a process does the hook `participant` keep a node alive whose own stream is forked.
    if ((nodeOf(first)?.cluster.epoch ?? first.epoch) !== first.epoch) this.#end(first);
    if (!first.server.isRunning) this.#start(first);
  }

  step(): void {
    const newest = this.#newest;
    if (newest === undefined) return;
    const own = this.#links.clusterOf(0) ?? this.#links.cluster ?? newest.cluster;
    const isLate = own.epoch < newest.cluster.epoch && this.#world.cluster.nowMs > newest.sinceMs + LAG_MS;
    this.#links.step(isLate ? newest.cluster : own);
    const { outlets } = this;
    if (outlets !== undefined) this.replayer.step(outlets);
    for (const { server } of this.#copies) server.step();
  }

  stop(): void {
    for (const copy of this.#copies) this.#end(copy);
  }

  get outlets(): Outlets | undefined {
    const epoch = this.#links.cluster;
    const self = epoch?.memberNamed(this.name)?.id;
    if (epoch === undefined || self === undefined) return undefined;
    const send: Outlets['send'] = (peer, frame) => this.#links.send(peer, frame);
    return { epoch, self, send, post: (peer, envelope) => this.#post(peer, envelope) };
  }

  #send(number: number, peer: NodeId, frames: Uint8Array): void {
    const { outlets } = this;
    if (outlets === undefined) return;
    this.#plot.memory.hear(frames, outlets.epoch, false);
    if (this.#misled.has(peer) !== (number === 1)) return;
    for (const frame of this.replayer.bend(frames, peer, outlets)) this.#links.send(peer, frame);
  }

  #post(peer: NodeId, envelope: Envelope): boolean {
    const { carrier, message, epoch } = envelope;
    const { prng, cluster } = this.#world;
    const copy = this.#copies[1].server.isRunning ? prng.pick(this.#copies) : this.#copies[0];
    const [node, members] = [nodeOf(copy), this.#present?.members ?? []];
    if (copy.calls >= CALLS_MAX) return false;
    let call: Promise<unknown>;
    if (carrier === 'question') {
      // A removed member still visits the present ones.
      const member = members[peer] ?? prng.pick(members);
      call = cluster.network.visitsOf(this.name).ask(member, this.identity, message as Uint8Array, NEVER);
    } else if (node?.cluster.epoch !== epoch.epoch) return false;
    else if (carrier === 'ordered') call = node.broadcast(allowReserved((message as Uint8Array).slice()));
    else return copy.marks.send(envelope);
    const { server } = copy;
    const process = server.node;
    const done = (): void => {
      if (server.node === process) copy.calls = Math.max(0, copy.calls - 1);
    };
    copy.calls += 1;
    call.then(done, done);
    return true;
  }

  #start(copy: Copy): void {
    const cluster = this.#first;
    if (cluster === undefined) return;
    const process = copy.server.start();
    const marking = copy.marks.marking(() => this.#links.cluster ?? cluster);
    const ended = (error: unknown): void => {
      if (!process.isAlive()) return;
      this.#world.log?.(`${this.#world.cluster.nowMs} ${this.name} (liar) ends: ${reasonOf(error)}`);
      this.#end(copy);
    };
    const options = { cluster, identity: this.identity, dataDir: `/${this.name}`, logger: SILENT };
    process
      .createNode(options, { ...this.#internals, marking, participant: (member) => member })
      .then(async (node) => {
        copy.epoch = node.cluster.epoch;
        replicate(node, COUNTER).catch(ignore);
        ended((await node.closed).error);
      })
      .catch(ended);
  }

  #end(copy: Copy): void {
    if (copy.server.isRunning) copy.server.kill('before', false);
    Object.assign(copy, { epoch: undefined, answer: undefined, calls: 0 });
  }
}

function nodeOf({ server: { node } }: Copy): ClusterNode | undefined {
  return node instanceof Node && node.hasBegun && node.state !== 'closed' ? node : undefined;
}

function ignore(): void {}
