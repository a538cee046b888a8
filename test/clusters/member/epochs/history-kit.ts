import { onTestFinished } from 'vitest';
import type { NodeId } from '../../../../src/base/committee/committee.ts';
import { PayloadHasher } from '../../../../src/base/crypto/digest.ts';
import type { ClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import { openMemoryStore } from '../../../../src/clusters/host/storage/memory-store.ts';
import { HOST } from '../../../../src/clusters/member/epochs/internals.ts';
import type { ClosedEpoch } from '../../../../src/clusters/member/epochs/past-epochs.ts';
import { HistoryClient } from '../../../../src/clusters/member/sync/history-client.ts';
import { HistoryDownload } from '../../../../src/clusters/member/sync/history-download.ts';
import {
  answerFrame,
  answerIn,
  type HistoryAnswer,
} from '../../../../src/clusters/member/sync/history-messages.ts';
import { HistoryServer } from '../../../../src/clusters/member/sync/history-server.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import type { Disk } from '../../../../src/host/storage/disk.ts';
import type { Store } from '../../../../src/node/log/store.ts';
import { EpochCluster } from '../../../kit/epochs.ts';
import { temporaryDirectory } from '../../../kit/store.ts';

const FRAME_HEADER_BYTES = 6;

/** What a member makes of a part of an answer before it sends it; undefined: nothing is sent. */
export type Bend = (answer: HistoryAnswer, asked: string) => HistoryAnswer | undefined;

/** A message of an epoch: who said it, and what. */
export type Line = readonly [sender: number, text: string];

/** Two epochs that are over, members that hold them, and q, which joins the third: all in this process, without links. */
export class Archive {
  readonly stage: EpochCluster;
  readonly epochs: readonly [ClusterDefinition, ClusterDefinition, ClusterDefinition];
  dir = temporaryDirectory();
  readonly #servers = new Map<NodeId, HistoryServer>();
  #client: HistoryClient | undefined;
  readonly #bends = new Map<NodeId, Bend>();
  /** Payloads that were asked for. */
  asked = 0;
  readonly warnings: Record<string, unknown>[] = [];

  private constructor(stage: EpochCluster) {
    this.stage = stage;
    const second = stage.next({ addresses: new Map([['p0', ['127.0.0.1:1']]]) });
    const third = stage.next({ cards: [stage.card('q', '127.0.0.1:2')] }, [], second);
    this.epochs = [stage.before, second, third];
  }

  static async make(members: number): Promise<Archive> {
    return new Archive(await EpochCluster.make(Array.from({ length: members }, (_, i) => `p${i}`)));
  }

  /** This member holds these epochs, which it delivered in this order; `bend`: it lies; `keeps`: so many messages, not all. */
  member(
    id: number,
    epochs: readonly (readonly Line[])[],
    {
      bend,
      keeps,
      refuses,
    }: { readonly bend?: Bend; readonly keeps?: number; readonly refuses?: boolean } = {},
  ): void {
    const past = epochs.map((lines, i): ClosedEpoch => {
      const cluster = this.epochs[i] ?? this.stage.before;
      return { cluster, store: storeOf(cluster, lines, keeps) };
    });
    this.serve(id, past, bend, refuses);
  }

  /** This member holds these epochs. `refuses`: it lets nobody read them. */
  serve(id: number, past: readonly ClosedEpoch[], bend?: Bend, refuses = false): void {
    const member = this.epochs[2].committee.member(id);
    const epochOf = (digest: string) =>
      past.find(({ cluster }) => Buffer.from(cluster.digest).toString('hex') === digest);
    const server = new HistoryServer({
      clock: HOST.clock,
      mayRead: (name) => !refuses || name !== 'q',
      epoch: (digest) => epochOf(digest) && { unreadBytes: 0, open: async () => epochOf(digest) },
      definition: (digest) => epochOf(digest)?.cluster,
      placeOf: () => undefined,
      onError: (error) => {
        throw error;
      },
    });
    this.#servers.set(member, server);
    if (bend !== undefined) this.#bends.set(member, bend);
    this.#client?.linkUp(member);
  }

  /** A new link to this member replaces the old one. */
  reconnect(id: number): void {
    this.#client?.linkUp(this.epochs[2].committee.member(id));
  }

  /** What q downloads. `check`: as `HistoryDownload` takes it. */
  download(check: () => void = () => undefined, disk?: Disk): HistoryDownload {
    const joiner = this.epochs[2].committee.member(this.epochs[2].committee.n - 1);
    const asked = new Map<string, string>();
    const quiet = (): void => undefined;
    const warn = (event: string, fields: Record<string, unknown>): void => {
      this.warnings.push({ event, ...fields });
    };
    const logger = { debug: quiet, info: quiet, warn, error: quiet };
    const client: HistoryClient = new HistoryClient({
      clock: HOST.clock,
      logger,
      nameOf: (peer) => this.epochs[2].member(peer).name,
      distrustMs: Number.POSITIVE_INFINITY,
      patienceMs: 200,
      send: (peer, frame) => {
        const body = frame.subarray(FRAME_HEADER_BYTES);
        const question = JSON.parse(new TextDecoder().decode(body.subarray(1)));
        asked.set(`${peer} ${question.id}`, question.request.ask);
        this.asked += question.request.of?.length ?? 0;
        if (!this.#servers.has(peer)) throw new Error(`member ${peer} does not know this question`);
        const send = (_: NodeId, answer: Uint8Array): boolean => {
          const part = answerIn(answer.subarray(FRAME_HEADER_BYTES));
          if (part === undefined) throw new Error('members send answers');
          const bend = this.#bends.get(peer) ?? ((same: HistoryAnswer) => same);
          const said = bend(part, asked.get(`${peer} ${part.id}`) ?? '');
          // As over a link: later, and a copy.
          if (said !== undefined)
            setImmediate(() => client.receive(peer, answerFrame(said).subarray(FRAME_HEADER_BYTES)));
          return true;
        };
        this.#servers.get(peer)?.receive(joiner, body, {
          send,
          nameOf: (id) => this.epochs[2].member(id).name,
          queuedBytes: () => 0,
        });
      },
    });
    this.#client = client;
    for (const id of this.#servers.keys()) client.linkUp(id);
    onTestFinished(() => client.close());
    return new HistoryDownload({
      owner: { cluster: this.epochs[2], member: 'joiner', logId: new Uint8Array(16) },
      cluster: this.epochs[2],
      dir: this.dir,
      client,
      host: { ...HOST, ...(disk && { disk }) },
      check,
      logger,
    });
  }
}

/** What a member stored of an epoch in which these were delivered, one instance each. An empty text stands for what carries no message. */
function storeOf(
  cluster: ClusterDefinition,
  lines: readonly Line[],
  messages = Number.POSITIVE_INFINITY,
): Store {
  const { committee, digest } = cluster;
  const store = openMemoryStore({
    committee,
    self: committee.member(0),
    backlog: { messages, bytes: Number.POSITIVE_INFINITY },
  });
  const hasher = new PayloadHasher(nativeSha256, digest);
  const next = committee.ids.map(() => ({ instance: 1, seq: 1 }));
  for (const [id, text] of lines) {
    const sender = committee.member(id);
    const stream = next[id];
    if (stream === undefined) throw new Error('of the committee');
    const payload = new TextEncoder().encode(text || 'nothing');
    const named = hasher.digest(sender, stream.instance, payload);
    const count = text === '' ? 0 : 1;
    store.append({ kind: 'keep', digest: named, payload });
    store.append({
      kind: 'delivered',
      sender,
      instance: stream.instance,
      digest: named,
      firstSeq: stream.seq,
      count,
    });
    stream.instance += 1;
    stream.seq += count;
  }
  void store.sync();
  return store;
}

/** What stands in the logs of these epochs: number, sender and text of each delivery. */
export async function textOf(past: readonly ClosedEpoch[]): Promise<readonly string[]> {
  const texts: string[] = [];
  for (const { store, cluster } of past) {
    const found =
      store.firstNumber > store.deliveredCount ? [] : await store.deliveries(store.firstNumber, 1e6);
    for (const { firstNumber, sender, payload } of found)
      texts.push(`${firstNumber} ${cluster.member(sender).name} ${new TextDecoder().decode(payload)}`);
  }
  return texts;
}
