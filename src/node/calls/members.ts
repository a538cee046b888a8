import type { Committee, NodeId } from '../../base/committee/committee.ts';
import type { Limits } from '../../base/committee/limits.ts';
import type { BroadcastForm } from '../../protocol/broadcast/rules.ts';

/** One member, as the cluster definition has it. */
export interface MemberInfo {
  readonly id: NodeId;
  readonly name: string;
  /** HOST:PORT each. */
  readonly addresses: readonly string[];
}

/** The part of a cluster definition that callers see. */
export interface Members {
  readonly name: string;
  readonly epoch: number;
  /** The definition's digest, shortened for display. */
  readonly shortDigest: string;
  readonly committee: Committee;
  /** Whether all messages have one total order. */
  readonly ordered: boolean;
  readonly form: BroadcastForm;
  readonly limits: Limits;
  /** The name of the cluster's record; undefined if it has none. */
  readonly record?: { readonly origin: string } | undefined;
  member(id: NodeId): MemberInfo;
  memberNamed(name: string): MemberInfo | undefined;
}

/** Platform-specific functions: a node uses the faster ones of Node.js. */
export interface Platform {
  /** SHA-256, hexadecimal. */
  readonly digestOf: (payload: Uint8Array) => string;
  /** Decodes UTF-8. Keeps a byte order mark. */
  readonly textOf: (payload: Uint8Array) => string;
  /** Rewords an error of a message's own calls, such as `ack`, for users who operate no cluster. */
  readonly reword?: (error: unknown) => unknown;
}

/** Passes on a result, with its error in the platform's words. */
export function reworded<Value>(work: Promise<Value>, { reword }: Platform): Promise<Value> {
  return reword === undefined ? work : work.catch((error: unknown) => Promise.reject(reword(error)));
}
