export { type Boundary, type BoundaryOptions, boundariesOf, boundaryOf } from './boundary.ts';
export type { SinceEnd } from './final-allowance.ts';
export type {
  Dropped,
  Fault,
  Keep,
  OpenInstance,
  StreamCoding,
  StreamMessage,
  StreamOptions,
  StreamOutput,
  StreamSink,
} from './stream.ts';
export { earlyBytesMax, Stream } from './stream.ts';
