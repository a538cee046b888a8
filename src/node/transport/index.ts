export { Links } from './links.ts';
export {
  busyBytesOf,
  type FrameReceiver,
  LINK_LIMITS_DEFAULT,
  LINK_TIMES_DEFAULT,
  type LinkLimits,
  type LinksOptions,
  type LinkTimes,
  type LogPosition,
  type Refusal,
} from './options.ts';
export type { LinkFailure, LinkView } from './peer-record.ts';
export { type DownReason, isRefusal, REFUSAL_REASONS, type RefusalReason } from './reasons.ts';
export { visit } from './visit.ts';
