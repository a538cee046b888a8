/** Benchmarks load the world of every release by this path. It lives in `virtual/` because the package has no campaigns. */

export {
  type GroupCode,
  type GroupProcess,
  GroupWorld,
  NODE_CODE,
  type ProcessOptions,
  type SentPacket,
} from '../../virtual/group-world.ts';
