import type { NodeLimits, RetentionLimits } from './api.ts';

/** The default limits of a node. */
export const NODE_LIMITS_DEFAULT: NodeLimits = {
  bufferedBytesPerPeer: 33_554_432,
  pendingBytes: 16_777_216,
  backlogMessages: 65_536,
  backlogBytes: 67_108_864,
};

/** The default retention of a node. */
export const RETENTION_DEFAULT: RetentionLimits = {
  bytes: 1_073_741_824,
  messages: Number.POSITIVE_INFINITY,
  ageSeconds: Number.POSITIVE_INFINITY,
  laggardBytes: 1_073_741_824,
};
