// What a client signs to ask a query, and what a member signs to answer it. src/clusters/machine/api/queries.md gives the reasons.
import { concatBytes } from '../base/bytes.ts';
import type { Sha256 } from '../base/crypto/digest.ts';
import { encodeUtf8 } from '../base/utf8.ts';

/** A member accepts a signed query until its expiry, which may be at most this far ahead of the member's clock. */
export const QUERY_LIFE_MS_MAX = 300_000;
export const QUERY_NAME_PATTERN = /^[\w$.-]{1,64}$/;
/** The most bytes of a query's arguments as JSON. */
export const QUERY_ARGS_BYTES_MAX = 2_048;
/** The maximum numbers of watches (query subscriptions) and of event topics that one client may follow at once. */
export const WATCHES_MAX = 64;
export const TOPICS_MAX = 256;

/** One call of a function in `clientQueries`. */
export interface QueryCall {
  readonly name: string;
  /** The arguments as JSON text; empty if there are none. */
  readonly args: string;
  /** The client's Ed25519 key in hexadecimal; undefined for a client without a key. */
  readonly client?: string | undefined;
}

/** A call as it is sent. `expires` and `signature` are present exactly if `client` is. */
export interface QueryRequest extends QueryCall {
  readonly expires?: number | undefined;
  readonly signature?: string | undefined;
}

/** What a member states about a query. */
export interface QueryStatement {
  readonly epoch: number;
  /** The index in the order after which the machine started from its initial state. */
  readonly beginning: number;
  /** The query ran on the state after this index of the order. */
  readonly index: number;
  readonly version: number;
  /** JSON text: an object with `result`, or with `refused` and `message`. */
  readonly answer: string;
}

/** The machine that a query is meant for. `record` is the origin of the cluster's record. */
export interface QueryTarget {
  readonly record: string;
  readonly machine: string;
}

/** Returns the bytes that a client signs. */
export function queryBytes(sha256: Sha256, target: QueryTarget, request: QueryRequest): Uint8Array {
  return tagged(sha256, 'quorumcast/query/1', [...callLines(target, request), request.expires]);
}

/** Returns the bytes that a member signs. The client chooses `nonce`, so that no earlier statement can be replayed. */
export function statementBytes(
  sha256: Sha256,
  target: QueryTarget,
  call: QueryCall,
  nonce: string,
  { epoch, beginning, index, version, answer }: QueryStatement,
): Uint8Array {
  const lines = [...callLines(target, call), nonce, epoch, beginning, index, version, answer];
  return tagged(sha256, 'quorumcast/query-answer/1', lines);
}

function callLines({ record, machine }: QueryTarget, { client = '', name, args }: QueryCall): string[] {
  return [`${record}/state/${machine}`, client, name, args];
}

/** Each field is hashed on its own, so no text can move the boundary between two fields. */
function tagged(sha256: Sha256, tag: string, fields: readonly unknown[]): Uint8Array {
  const hashes = fields.map((field) => sha256(encodeUtf8(String(field))));
  return concatBytes(encodeUtf8(`${tag}\0`), sha256(concatBytes(...hashes)));
}
