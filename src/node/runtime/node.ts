import { randomBytes } from 'node:crypto';
import { abortError, Validator, ValueCheck } from '../../api/index.ts';
import { assert } from '../../base/index.ts';
import { batchBytesMax, frameBytesMax } from '../../codec/index.ts';
import type { Coin } from '../../coin/index.ts';
import type { NodeId } from '../../committee/index.ts';
import { asDigest, PayloadHasher, type Sign } from '../../crypto/index.ts';
import {
  OrderedStore,
  Orderer,
  type OrdererOptions,
  type OrderLog,
  OwnStream,
  PeerLogs,
} from '../../engine/index.ts';
import {
  type AgreementParticipant,
  Agreements,
  CODED_MEMBERS_MIN,
  Member,
  type Participant,
  storedOf,
} from '../../member/index.ts';
import type { Store } from '../../store/index.ts';
import type { Logger, NodeLimits, NodeOptions, RetentionLimits } from '../client/api.ts';
import { checkOptions, limitsOf, pathOf } from '../client/options.ts';
import { retentionOf, StoreNotices, storeRetention } from '../client/store-notices.ts';
import { EvidenceBook, ProofFolder } from '../evidence/index.ts';
import {
  ClusterDefinition,
  loadClusterDefinition,
  requireMember,
  requireSignatures,
} from '../membership/cluster/index.ts';
import { openCoin } from '../membership/coin/index.ts';
import { Identity, loadIdentity } from '../membership/identity/index.ts';
import { type Address, EVERY_HOST, parseAddress } from '../platform/address.ts';
import { CLOCK } from '../platform/clock.ts';
import { QuorumcastError } from '../platform/errors.ts';
import { nativeProduct } from '../platform/galois.ts';
import { nativeSha256, nativeSha256Begin } from '../platform/sha256.ts';
import {
  type Disk,
  FileStore,
  type FileStoreOptions,
  openMemoryStore,
  openOrderLog,
  refuseStaleLog,
} from '../storage/index.ts';
import { busyBytesOf, LINK_LIMITS_DEFAULT, Links, type LinkTimes } from '../transport/index.ts';
import type { CrossEpochState } from './cross-epoch-state.ts';
import { type LinkCallbacks, type NodeParts, RunningNode } from './running-node.ts';

/** Hooks for the simulator and the tests. Not part of the public interface. */
export interface NodeInternals {
  /** Replaces the member by an adversary with a valid key. */
  readonly participant?: (member: Member) => Participant;
  /** Observes all messages of a correct member without changing them. */
  readonly recorder?: (member: Member, cluster: ClusterDefinition) => Participant;
  /** Called for each part of the total order. `after`: the round of the previous part. */
  readonly onCut?: OrdererOptions['onCut'];
  /** Replaces or observes the participant in agreements. */
  readonly agreeing?: (agreements: Agreements) => AgreementParticipant;
  /** Predictable coins for agreements, in place of random ones. */
  readonly toss?: (phase: number, topic: string) => 0 | 1;
  readonly linkTimes?: Partial<LinkTimes>;
  readonly crossEpoch?: CrossEpochState;
  /** Members that this one has given up for the next epoch. */
  readonly givenUp?: readonly NodeId[];
  /** See `MemberOptions`. Default: if it has a data directory. */
  readonly defersEnds?: boolean;
  /** Identity and beginning of a new log. */
  readonly log?: Pick<FileStoreOptions, 'identity' | 'seed'>;
  /** Replaces the disk under the log. */
  readonly disk?: Disk;
  /** By member name: addresses to dial instead of the definition's. */
  readonly addressOverrides?: ReadonlyMap<string, readonly string[]>;
}

/** Starts a member for one epoch: opens its log, listens, and connects to the others. @throws QuorumcastError */
export async function startNode(options: NodeOptions, internals: NodeInternals = {}): Promise<RunningNode> {
  checkOptions(options);
  const limits = limitsOf(options.limits);
  const retention = retentionOf(options.retention);
  const notices = new StoreNotices();
  refuseAborted(options.signal);
  const cluster = await clusterOf(options.cluster);
  const identity = await identityOf(options.identity);
  requireSignatures(cluster);
  const self = requireMember(cluster, identity).id;
  const listen = listenAddress(options.listen, cluster, self);
  refuseAborted(options.signal);
  const isDurable = options.dataDir !== false;
  const hasher = new PayloadHasher(nativeSha256, cluster.digest, nativeSha256Begin, isDurable);
  const { disk, log } = internals;
  const place = { limits, retention, cluster, hasher, self, notices, disk, log };
  const coin = await openCoin(cluster, self, options.coin === undefined ? undefined : pathOf(options.coin));
  const store = await openStore(options, place);
  const opened: Closable[] = [store];
  try {
    refuseAborted(options.signal);
    return await assemble({ ...place, options, internals, identity, listen, store, coin, opened });
  } catch (error) {
    for (const one of opened.toReversed()) await one.close();
    throw error;
  }
}

interface Closable {
  close(): Promise<unknown>;
}

/** The checked options of a node, before anything is opened. */
interface StartSettings {
  readonly limits: NodeLimits;
  readonly retention: RetentionLimits;
  readonly cluster: ClusterDefinition;
  /** Of this cluster: the member and its log share it. */
  readonly hasher: PayloadHasher;
  readonly self: NodeId;
  readonly notices: StoreNotices;
  readonly disk: Disk | undefined;
  readonly log: NodeInternals['log'];
}

interface StartParts extends StartSettings {
  readonly options: NodeOptions;
  readonly internals: NodeInternals;
  readonly identity: Identity;
  readonly listen: Address;
  readonly store: Store;
  readonly coin: Coin | undefined;
  /** What is closed again if the node cannot start. */
  readonly opened: Closable[];
}

async function assemble(parts: StartParts): Promise<RunningNode> {
  const { options, internals, cluster, hasher, identity, self, store } = parts;
  const { committee, limits, form, digest } = cluster;
  const memory = store.restored();
  const validator = new Validator(options.validate);
  const check = options.validate && { validate: validator.accepts };
  const sign: Sign = (statement) => identity.sign(statement);
  const coding = committee.n < CODED_MEMBERS_MIN ? {} : { product: nativeProduct() };
  const givenUp = internals.givenUp ?? [];
  const about = { committee, self, form, limits, hasher, coding, sign, givenUp, ...check };
  const { defersEnds = options.dataDir !== false } = internals;
  const lacksHash = (sender: NodeId): boolean => store.runningHash?.(sender) === undefined;
  const member = new Member({ ...about, defersEnds, endsTogether: defersEnds, lacksHash }, memory);
  const reading = internals.crossEpoch?.reading(store, cluster) ?? store;
  const participant = internals.participant?.(member) ?? internals.recorder?.(member, cluster) ?? member;
  let node: RunningNode | undefined;
  const ordering = await orderingOf(parts, { member, memory, reading }, () => node);
  store.holdBack((sender) =>
    Math.min(member.settled(sender), ordering?.orderer.settled(sender) ?? Number.POSITIVE_INFINITY),
  );
  const values = new ValueCheck(options.validateValue);
  values.onMisuse = (message, cause) => validator.onMisuse(message, cause);
  const name = asDigest(digest);
  assert(name !== undefined, 'the digest of a cluster has 32 bytes');
  const agreements = new Agreements({
    committee,
    self,
    sha256: nativeSha256,
    cluster: name,
    epoch: cluster.epoch,
    toss: internals.toss ?? coinToss,
    validValue: values.accepts,
    ...(parts.coin === undefined ? {} : { coin: parts.coin }),
  });
  const openLinks = (callbacks: LinkCallbacks): Promise<Links> => linksOf(parts, callbacks);
  node = new RunningNode({
    openLinks,
    cluster,
    self,
    member,
    hasher,
    participant,
    agreements,
    agreeing: internals.agreeing?.(agreements) ?? agreements,
    stored: storedOf(about),
    started: participant.restore(memory),
    store,
    reading,
    ordering,
    crossEpoch: internals.crossEpoch,
    peerLogs: new PeerLogs(store, CLOCK),
    limits: parts.limits,
    retention: parts.retention,
    notices: parts.notices,
    validator,
    values,
    evidence: evidenceBook(parts, hasher),
    logger: loggerOf(options),
    dataDir: options.dataDir === false ? undefined : dataDirOf(options),
    own: internals.participant === undefined ? new OwnStream(self, memory) : undefined,
  });
  const links = await openLinks(node.linkCallbacks());
  node.begin(links, options.signal);
  if (options.signal?.aborted !== true) return node;
  await node.close();
  throw abortError(options.signal, 'starting the node');
}

/** The total order, if the cluster has one. */
async function orderingOf(
  { internals, options, cluster, self, store, opened }: StartParts,
  { member, memory, reading }: Pick<OrdererOptions, 'member' | 'memory'> & { readonly reading: Store },
  node: () => RunningNode | undefined,
): Promise<NodeParts['ordering']> {
  if (!cluster.ordered) return undefined;
  const { crossEpoch } = internals;
  const dir = crossEpoch?.dir ?? (options.dataDir === false ? undefined : dataDirOf(options));
  const ordered = crossEpoch?.ordered ?? (await openOrder(dir, reading, cluster, crossEpoch?.joined));
  // A node that changes epochs reads from it already, and tries again.
  if (crossEpoch?.consumers === undefined) opened.push(ordered.log);
  if (crossEpoch !== undefined) crossEpoch.ordered = ordered;
  const orderer = await Orderer.open({
    cluster,
    self,
    member,
    memory,
    store,
    log: ordered.log,
    sha256: nativeSha256,
    onCut: internals.onCut,
    send: (peer, frame) => node()?.orderCallbacks.send(peer, frame),
    onOrdered: (sender, fromSeq, nextSeq) => node()?.orderCallbacks.onOrdered(sender, fromSeq, nextSeq),
    onWork: () => node()?.driver.wake(),
    onError: (error) => node()?.orderCallbacks.onError(error),
  });
  return { orderer, ordered };
}

async function openOrder(
  dir: string | undefined,
  reading: Store,
  cluster: ClusterDefinition,
  joined: boolean | undefined,
): Promise<OrderedStore> {
  const log = await openOrderLog(dir, joined);
  if (dir !== undefined && log.begun && !isWholeFor(cluster, log.state)) log.begin(undefined);
  // Its file can still have places whose messages were dropped before the last stop, or deleted with their epoch since.
  log.dropBelow(reading.firstNumber);
  return new OrderedStore(log, reading);
}

/**
 * Whether this state, the last in the file, leads to this epoch. If the file was lost or damaged it does not, and members have
 * to tell how many messages were ordered before.
 */
function isWholeFor({ epoch, previous }: ClusterDefinition, state: OrderLog['state']): boolean {
  if (previous === undefined || state?.epoch === epoch) return true;
  return state?.over === true && state.epoch === epoch - 1;
}

function linksOf(parts: StartParts, callbacks: LinkCallbacks): Promise<Links> {
  const { internals, cluster, identity, listen, store } = parts;
  const { limits } = cluster;
  return Links.open({
    cluster,
    identity,
    listen,
    claim: () => ({ logId: store.logId, position: store.position }),
    ...callbacks,
    limits: {
      frameBytesMax: frameBytesMax(limits),
      queuedBytesMax: Math.max(parts.limits.bufferedBytesPerPeer, 2 * batchBytesMax(limits)),
      drainBytes: Math.min(LINK_LIMITS_DEFAULT.drainBytes, busyBytesOf(parts.limits.bufferedBytesPerPeer)),
    },
    ...(internals.linkTimes === undefined ? {} : { times: internals.linkTimes }),
    ...(internals.addressOverrides === undefined ? {} : { addressOverrides: internals.addressOverrides }),
  });
}

function evidenceBook({ options, cluster, identity }: StartParts, hasher: PayloadHasher): EvidenceBook {
  return new EvidenceBook({
    cluster,
    hasher,
    by: identity.name,
    folder: options.dataDir === false ? undefined : new ProofFolder(dataDirOf(options)),
    onTrouble: (message, cause) => loggerOf(options)?.warn('evidence.trouble', { message, cause }),
  });
}

/** A random bit. */
export function coinToss(): 0 | 1 {
  return ((randomBytes(1)[0] ?? 0) & 1) === 0 ? 0 : 1;
}

export function loggerOf({ logger }: NodeOptions): Logger | undefined {
  return logger === false ? undefined : logger;
}

export function refuseAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted === true) throw abortError(signal, 'starting the node');
}

export async function clusterOf(given: NodeOptions['cluster']): Promise<ClusterDefinition> {
  return given instanceof ClusterDefinition ? given : loadClusterDefinition(pathOf(given));
}

export async function identityOf(given: NodeOptions['identity']): Promise<Identity> {
  return given instanceof Identity ? given : loadIdentity(pathOf(given));
}

async function openStore(options: NodeOptions, place: StartSettings): Promise<Store> {
  const { limits, retention, cluster, hasher, self, notices, disk, log } = place;
  const { committee } = cluster;
  if (options.dataDir === false) {
    const backlog = { messages: limits.backlogMessages, bytes: limits.backlogBytes };
    return openMemoryStore({ self, committee, backlog });
  }
  const dir = dataDirOf(options);
  refuseStaleLog(dir);
  return FileStore.open({
    dir,
    cluster: cluster.digest,
    self,
    committee,
    hasher,
    ...(disk === undefined ? {} : { disk }),
    ...log,
    ...storeRetention(retention),
    onNotice: notices.take,
  });
}

export function dataDirOf({ dataDir }: NodeOptions): string {
  return typeof dataDir === 'string' ? dataDir : '.quorumcast';
}

/**
 * The given address, or the first one of the definition: with its host if that is a loopback address, otherwise on all
 * interfaces.
 */
export function listenAddress(given: string | undefined, cluster: ClusterDefinition, self: NodeId): Address {
  const text = given ?? cluster.member(self).addresses[0] ?? '';
  const address = parseAddress(text);
  if (address === undefined) {
    throw new QuorumcastError('ERR_CONFIG', `"${text}" is not an address to listen on`, {
      hint: 'write HOST:PORT, for example [::]:7400',
    });
  }
  const loopback = ['localhost', '127.0.0.1', '::1'].includes(address.host);
  return given !== undefined || loopback ? address : { host: EVERY_HOST, port: address.port };
}
