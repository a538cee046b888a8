import {
  misuseWarning,
  type NodeEvents,
  type PeerLimit,
  type StoredDelivery,
  Validator,
  ValueCheck,
} from '../api/index.ts';
import { assert, type Bit } from '../base/index.ts';
import type { NodeId } from '../committee/index.ts';
import { copyDigest, DIGEST_BYTES, PayloadHasher, portableSha256 } from '../crypto/index.ts';
import {
  AgreementRunner,
  behindBacklog,
  type Clock,
  Driver,
  type DriverObserver,
  type DriverOptions,
  type Fault,
  OrderedStore,
  Orderer,
  type Ordering,
  type OrderJournal,
  OrderLog,
  type OrderRecord,
  OVERWRITTEN,
  OwnStream,
  PeerLogs,
  type Transport,
} from '../engine/index.ts';
import {
  type AgreementEffect,
  type AgreementParticipant,
  Agreements,
  Member,
  type MemberEffect,
  type MemberOptions,
  storedOf,
} from '../member/index.ts';
import { ORDER_VERSION } from '../order/index.ts';
import { ADVERSARIES, AGREEMENT_LIARS, type AgreementLiarName, type Lie } from '../simulator/index.ts';
import { MemoryLog, MemoryStore, type StoreMemory } from '../store/index.ts';
import { EPOCH, type TestClusterPlan } from './options.ts';

const LOG_ID_BYTES = 16;
/** Nobody chooses payloads here to slow down a table. */
const SALT = 1;

/** Called for what is durable at a member. */
export interface EngineListener {
  /** Own messages firstSeq to firstSeq+count-1 are accepted. */
  accepted(firstSeq: number, count: number): void;
  delivered(effect: Extract<MemberEffect, { readonly kind: 'deliver' }>): void;
  /** Messages of this sender before `nextSeq` have a place in the order. */
  ordered(sender: NodeId, fromSeq: number, nextSeq: number): void;
  decided(effect: Extract<AgreementEffect, { readonly kind: 'decided' }>): void;
  fault(fault: Fault): void;
  /** The peer is throttled. */
  exceeded(peer: NodeId, limit: PeerLimit): void;
  warned(warning: NodeEvents['warning']): void;
  /** As `DriverOptions.keyRecords`. */
  readonly keyRecords: DriverOptions['keyRecords'];
}

/** What an engine finds around it. */
export interface EngineContext {
  readonly plan: TestClusterPlan;
  readonly clock: Clock;
  readonly links: Transport;
  /** A coin for agreements. */
  readonly toss: () => Bit;
  readonly lied: (lie: Lie) => void;
  /** It ended by itself. */
  readonly failed: (error: unknown) => void;
}

/** What is left of a member when its engine ends. */
export class Disk {
  readonly log = new MemoryLog();
  readonly consumers = new ConsumerPlaces();
}

/** The places of consumers in the order. All other places are worked out anew from the log. */
class ConsumerPlaces implements OrderJournal {
  readonly records: OrderRecord[] = [];

  append(record: OrderRecord): void {
    if (record.kind === 'consumer') this.records.push(record);
  }

  async sync(): Promise<void> {}

  shorten(): void {}

  async close(): Promise<void> {}
}

/** Programs may write to what they read: they get copies. */
class CopyingStore extends MemoryStore {
  override async deliveries(...wanted: Parameters<MemoryStore['deliveries']>): Promise<StoredDelivery[]> {
    const found = await super.deliveries(...wanted);
    return found.map((delivery) => ({ ...delivery, payload: delivery.payload.slice() }));
  }

  override delivered(): readonly StoredDelivery[] {
    return super.delivered().map((delivery) => ({ ...delivery, payload: delivery.payload.slice() }));
  }
}

/** One life of a member: the engine that nodes run, on the log that the life before left. */
export class Engine {
  /** To be set before it runs. */
  listener: EngineListener | undefined;
  readonly store: MemoryStore;
  readonly validator: Validator;
  readonly values: ValueCheck;
  readonly member: Member;
  readonly agreements: Agreements;
  readonly agreementRunner: AgreementRunner;
  readonly driver: Driver;
  readonly peerLogs: PeerLogs;
  /** Undefined if messages have no one order. */
  readonly ordering: Ordering | undefined;

  constructor(self: NodeId, disk: Disk, context: EngineContext) {
    const { plan, clock, links, lied, failed } = context;
    const { committee, limits, form } = plan;
    const logId = new Uint8Array(LOG_ID_BYTES).fill(self + 1);
    this.store = new CopyingStore({ committee, self, logId, salt: SALT, log: disk.log });
    const memory = this.store.restored();
    const hasher = new PayloadHasher(portableSha256, new Uint8Array(32));
    this.validator = new Validator(plan.validate);
    this.values = new ValueCheck(plan.validateValue);
    for (const check of [this.validator, this.values])
      check.onMisuse = (message) => this.listener?.warned(misuseWarning(message));
    const validate = plan.validate && { validate: this.validator.accepts };
    const about: MemberOptions = { committee, self, form, limits, hasher, ...validate };
    this.member = new Member(about, memory);
    const liar = plan.byzantine.get(self);
    const participant =
      liar === undefined
        ? this.member
        : ADVERSARIES[liar].make({ committee, self, hasher, honest: this.member, report: lied });
    this.ordering = this.#ordering(disk, memory, context);
    this.agreements = new Agreements({
      committee,
      self,
      toss: context.toss,
      sha256: portableSha256,
      cluster: NO_CLUSTER,
      epoch: EPOCH,
      validValue: this.values.accepts,
    });
    this.agreementRunner = new AgreementRunner({
      agreements: liar === undefined ? this.agreements : agreementLiar(liar, this.agreements),
      store: this.store,
      epoch: EPOCH,
      send: (peer, frames) => void links.send(peer, frames),
      malformed: (peer, detail) => {
        this.listener?.fault({ kind: 'fault', accused: peer, code: 'malformed-message' });
        links.drop(peer, detail);
      },
      fault: (fault) => this.listener?.fault(fault),
      decided: (effect) => this.listener?.decided(effect),
    });
    this.peerLogs = new PeerLogs(this.store, clock);
    this.driver = new Driver(
      {
        clock,
        self,
        hasher,
        links,
        peerLogs: this.peerLogs,
        store: this.store,
        member: participant,
        own: liar === undefined ? new OwnStream(self, memory) : undefined,
        stored: storedOf(about),
        agreements: this.agreementRunner,
        order: this.ordering?.orderer,
        bounds: { committee, limits, epoch: EPOCH },
        keyRecords: (firstSeq, count) => this.listener?.keyRecords(firstSeq, count) ?? [],
        observer: this.#observer(failed),
      },
      participant.restore(memory),
    );
  }

  #ordering(disk: Disk, memory: StoreMemory, context: EngineContext): Engine['ordering'] {
    const { plan, clock, links, failed } = context;
    if (!plan.members.ordered) return undefined;
    const { store, member } = this;
    const log = new OrderLog(disk.consumers.records);
    log.journal = disk.consumers;
    const orderer = Orderer.open({
      self: member.self,
      member,
      store,
      memory,
      log,
      sha256: portableSha256,
      soon: clock.soon,
      send: (peer, frame) => void links.send(peer, frame),
      onOrdered: (sender, fromSeq, nextSeq) => this.listener?.ordered(sender, fromSeq, nextSeq),
      onWork: () => this.driver.wake(),
      onError: failed,
      cluster: { ...plan, epoch: EPOCH, orderVersion: ORDER_VERSION, member: plan.members.member },
    });
    assert(orderer instanceof Orderer, 'an order opens at once where all that it reads is in memory');
    const ordered = new OrderedStore(log, store);
    ordered.isOrdered = (sender, seq) => orderer.isOrdered(sender, seq);
    return { orderer, ordered };
  }

  #observer(failed: (error: unknown) => void): DriverObserver {
    return {
      accepted: (firstSeq, count) => this.listener?.accepted(firstSeq, count),
      delivered: (effect) => this.listener?.delivered(effect),
      fault: (fault) => this.listener?.fault(fault),
      exceeded: (peer, limit) => this.listener?.exceeded(peer, limit),
      // Liars may do so. At most f of them prove nothing.
      denied: () => undefined,
      skipped: () => failed(new TypeError('a member skipped messages, though all are kept')),
      beyond: (peer) => this.listener?.warned(behindBacklog(`p${peer}`)),
      overwritten: () => this.listener?.warned(OVERWRITTEN),
      fatal: failed,
    };
  }

  /** Whether it waits for something that others may still send. */
  get isBusy(): boolean {
    const { pending } = this.member;
    if (pending.messages > 0 || this.agreements.undecided > 0) return true;
    if ((this.ordering?.orderer.view().waiting ?? 0) > 0) return true;
    return this.member.streams().some(({ open, behind }) => open > 0 || behind > 0);
  }

  /** Ends it like `kill -9`. */
  end(): void {
    void this.driver.stop();
    void this.store.close();
  }
}

/** The digest of a cluster without a definition. */
const NO_CLUSTER = copyDigest(new Uint8Array(DIGEST_BYTES));

/** A liar behaves alike in agreements, if there is such a way; otherwise it says the opposite of what it should. */
function agreementLiar(name: string, honest: Agreements): AgreementParticipant {
  const liar = Object.hasOwn(AGREEMENT_LIARS, name) ? (name as AgreementLiarName) : 'contrary';
  return AGREEMENT_LIARS[liar].make(honest);
}
