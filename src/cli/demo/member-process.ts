// The process of one member in any of the demos. The demo that forked it controls it, and it ends with that demo.

import { PayloadHasher } from '../../base/crypto/digest.ts';
import { reasonOf } from '../../base/reason.ts';
import {
  type ClusterDefinition,
  loadClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import type { Agreement } from '../../clusters/host/options/api.ts';
import { coinToss } from '../../clusters/host/ports/platform.ts';
import { Refusal } from '../../clusters/machine/executor/model/refusal.ts';
import type { StateView } from '../../clusters/machine/executor/rules/rules.ts';
import type { ReplicatedKeys } from '../../clusters/machine/types.ts';
import { startNode } from '../../clusters/member/create-node/create-node.ts';
import type { ClusterNode } from '../../clusters/member/epochs/internals.ts';
import { replicate } from '../../clusters/member/replicate.ts';
import { QuorumcastError } from '../../host/platform/errors.ts';
import { nativeSha256 } from '../../host/platform/sha256.ts';
import { ADVERSARIES, type AdversaryName } from '../../lab/simulator/adversary/adversaries.ts';
import { AGREEMENT_LIARS } from '../../lab/simulator/adversary/agreement-liars.ts';
import type { Member, Participant } from '../../protocol/member/member.ts';
import { AgreementStory, type PhaseStory } from './agreement-story.ts';
import { asDelivered, type Books, firstReceipt, ledgerAt, type PaymentReceipt } from './ledger-books.ts';
import type { Accounts, Payment } from './ledger-rules.ts';
import type { Command, MemberFiles, MemberSetup, Reply } from './protocol.ts';
import { withSlowVotes } from './slow-votes.ts';

/** The number of recent latencies that are kept. */
const LATENCIES_MAX = 100_000;

/** The progress of a member. */
export interface MemberReport {
  readonly delivered: number;
  /** By sender: messages delivered here. */
  readonly deliveredBySender: readonly number[];
  /** Own broadcasts, from the call to the delivery here, milliseconds, sorted. */
  readonly latenciesMs: readonly number[];
  readonly messagesSent: number;
  readonly bytesSent: number;
  readonly syncs: number;
  readonly linksUp: number;
  /** Why the member is not ready, one sentence each; empty if it is ready. */
  readonly reasons: readonly string[];
}

/** The methods that a demo may call, also while the member starts. Arguments and results travel as JSON. */
export type MemberMethods = Pick<
  DemoMember,
  'broadcast' | 'report' | 'agree' | 'story' | 'pay' | 'books' | 'receipt'
>;

class DemoMember {
  readonly #closing = new AbortController();
  readonly #latenciesMs: number[] = [];
  readonly #started: Promise<ClusterNode>;
  readonly #ready: Promise<void>;
  #node: ClusterNode | undefined;
  #ledger: ReplicatedKeys<Payment, void, { accounts: (view: StateView) => Accounts }> | undefined;
  #story: AgreementStory | undefined;

  constructor(setup: MemberSetup & MemberFiles) {
    this.#started = this.#start(setup);
    this.#ready = this.#started.then((node) => this.#getReady(node, setup));
    this.#ready.then(
      () => reply({ kind: 'ready' }),
      (error: unknown) => this.#closing.signal.aborted || end(error),
    );
  }

  /** Resolves with the number of the message once it is durable here. */
  async broadcast(base64: string): Promise<number> {
    const node = await this.#started;
    const began = performance.now();
    const broadcast = await node.broadcast(Buffer.from(base64, 'base64'));
    const measure = (): void => {
      if (this.#latenciesMs.push(performance.now() - began) > LATENCIES_MAX) this.#latenciesMs.shift();
    };
    broadcast.delivered().then(measure, () => undefined);
    return broadcast.seq;
  }

  report(): MemberReport {
    const node = this.#node;
    const status = node?.status();
    const peers = node?.peers() ?? [];
    return {
      delivered: status?.delivered ?? 0,
      deliveredBySender: status?.streams.map(({ delivered }) => delivered) ?? [],
      latenciesMs: this.#latenciesMs.toSorted((a, b) => a - b),
      messagesSent: node?.driver.counters.messagesOut ?? 0,
      bytesSent: peers.reduce((sum, { sentBytes }) => sum + sentBytes, 0),
      syncs: node?.store.stats.syncs ?? 0,
      linksUp: peers.filter(({ connected }) => connected).length,
      reasons: status?.reasons ?? ['still starting'],
    };
  }

  /** Proposes a value. Resolves with undefined if there is no decision in time. */
  async agree(topic: string, value: 0 | 1, withinMs: number): Promise<Agreement | undefined> {
    const node = await this.#started;
    const signal = AbortSignal.any([this.#closing.signal, AbortSignal.timeout(withinMs)]);
    return node.agree(topic, value, { signal }).catch(() => undefined);
  }

  story(): readonly PhaseStory[] {
    return this.#story?.phases ?? [];
  }

  /** Resolves with whether the ledger accepted the payment. A call without an answer may be repeated with the same key. */
  async pay(payment: Payment, idempotencyKey: string): Promise<boolean> {
    await this.#ready;
    try {
      await this.#ledger?.submit(payment, { idempotencyKey });
      return this.#ledger !== undefined;
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      return false;
    }
  }

  async books(): Promise<Books> {
    await this.#ready;
    const ledger = this.#ledger;
    if (ledger === undefined) throw new Error('this member keeps no ledger');
    await ledger.sync();
    const delivered = await asDelivered(await this.#started);
    return { ordered: ledger.query('accounts'), delivered, index: ledger.index };
  }

  async receipt(): Promise<PaymentReceipt> {
    return firstReceipt(await this.#started);
  }

  async stop(): Promise<void> {
    this.#closing.abort();
    await this.#ledger?.close();
    await this.#node?.close();
    process.disconnect();
  }

  async #start({
    demo,
    id,
    clusterFile,
    keyFile,
    dataDir,
    adversary,
    liar,
    slowSenders = [],
  }: MemberSetup & MemberFiles): Promise<ClusterNode> {
    const cluster = await loadClusterDefinition(clusterFile);
    const story = demo === 'agree' ? new AgreementStory(cluster.committee, id) : undefined;
    const node = await startNode(
      { cluster, identity: keyFile, dataDir },
      {
        ...(adversary && { participant: (honest) => corrupt(honest, adversary, cluster) }),
        ...(story && {
          agreeing: (honest) => {
            const member = story.listen(liar === undefined ? honest : AGREEMENT_LIARS[liar].make(honest));
            return withSlowVotes(member, cluster.committee, slowSenders, () => story.isFirstStepOver);
          },
          toss: (phase) => story.tossed(phase, coinToss()),
        }),
      },
    );
    this.#node = node;
    this.#story = story;
    node.addEventListener('evidence', ({ detail: { name: peer, code, about, proofs } }) => {
      const instance = about && `${cluster.members[about.sender]?.name ?? '?'}:${about.instance}`;
      reply({ kind: 'evidence', peer, code, about: instance, proven: proofs.length > 0 });
    });
    node.closed.then(({ error }) => error && fail(error), fail);
    return node;
  }

  async #getReady(node: ClusterNode, { demo }: MemberSetup): Promise<void> {
    await node.whenReady({ signal: this.#closing.signal });
    // A liar that connects late could not deceive anyone, so this demo waits for all links.
    while (demo === 'broadcast' && node.state !== 'ready')
      await new Promise((resolve) => node.addEventListener('state', resolve, { once: true }));
    if (demo === 'ledger') this.#ledger = await replicate(node, ledgerAt(node));
  }
}

function corrupt(honest: Member, name: AdversaryName, cluster: ClusterDefinition): Participant {
  return ADVERSARIES[name].make({
    committee: cluster.committee,
    self: honest.self,
    hasher: new PayloadHasher(nativeSha256, cluster.digest),
    honest,
    report: ({ text, about }) =>
      reply({
        kind: 'lie',
        text,
        instance: about && `${cluster.member(about.sender).name}:${about.instance}`,
      }),
  });
}

function reply(message: Reply): void {
  if (process.connected) process.send?.(message);
}

/** Reports that the call with this id has failed. Without an id, reports that the whole member has failed. */
function fail(error: unknown, id?: number): void {
  const { code = 'ERR_INTERNAL', hint = '' } = error instanceof QuorumcastError ? error : {};
  // Do not report ERR_CLOSED for a single call: the member's failure or exit follows, and rejects all its calls.
  if (id === undefined || code !== 'ERR_CLOSED')
    reply({ kind: 'failed', id, code, message: reasonOf(error), hint });
}

function end(error: unknown): void {
  fail(error);
  process.exitCode = 1;
  if (process.connected) process.disconnect();
}

async function call(methods: MemberMethods, name: string, args: readonly unknown[]): Promise<unknown> {
  return Reflect.apply(Reflect.get(methods, name), methods, args);
}

let member: DemoMember | undefined;
process.on('message', (command: Command) => {
  if (command.kind === 'start') member = new DemoMember(command.setup);
  else if (command.kind === 'stop') member?.stop().catch(end);
  else if (member !== undefined) {
    const { id, method, args } = command;
    call(member, method, args).then(
      (value) => reply({ kind: 'result', id, value }),
      (error: unknown) => fail(error, id),
    );
  }
});
// The demo stops its members itself. Ctrl-C in the terminal reaches them, too, and must be ignored.
process.on('SIGINT', () => undefined);
process.on('disconnect', () => process.exit());
