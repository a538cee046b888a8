export { AgreementRunner, type AgreementRunnerOptions } from './agreement-runner.ts';
export {
  assemble,
  type Checks,
  type Engine,
  type EngineHooks,
  type EngineObserver,
  type EngineOptions,
  type EpochDefinition,
} from './assemble.ts';
export { backlogLimits, backlogsBytesMax } from './backlog/limits.ts';
export {
  behindBacklog,
  CatchUpServer,
  type CatchUpServerOptions,
  OVERWRITTEN,
  type RecallEffect,
} from './catch-up-server.ts';
export type { Clock } from './clock.ts';
export { type Coroutine, resultOf, wait } from './coroutine.ts';
export {
  Driver,
  type DriverObserver,
  type DriverOptions,
  type Transport,
  WRITTEN_BYTES_MAX,
} from './driver.ts';
export { type Fault, FaultLog } from './fault-log.ts';
export { INBOUND_BYTES_MAX } from './inbound-queue.ts';
export type { MemoryLimits } from './memory-bound.ts';
export {
  agreementsBoundBytes,
  bitAgreementsBoundBytes,
  memoryBoundBytes,
  valueAgreementsBoundBytes,
} from './memory-bound.ts';
export { type Ordering, orderProblems, withPlace } from './ordering/explain.ts';
export {
  type OrderedInstance,
  type OrderJournal,
  OrderLog,
  type OrderRecord,
  type OrderState,
} from './ordering/order-log.ts';
export { OrderedStore } from './ordering/ordered-store.ts';
export { Orderer, type OrdererOptions } from './ordering/orderer.ts';
export { OwnStream } from './own-stream.ts';
export { type Admission, PeerLogs } from './peer-logs.ts';
export { TokenBucket } from './token-bucket.ts';
export {
  framesIn,
  type Packet,
  type PacketFrame,
  VirtualLinks,
  type Wire,
} from './virtual-links.ts';
