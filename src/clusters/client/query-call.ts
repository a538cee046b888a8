// The arguments and results of `query` and `watch`, for real clients and those of test clusters.
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import {
  QUERY_ARGS_BYTES_MAX,
  QUERY_NAME_PATTERN,
  type QueryCall,
  type QueryStatement,
} from '../../proof/query.ts';
import { encodeValue } from '../../proof/trie/value.ts';
import { QueryRefusedError } from './errors.ts';
import { argument, usage } from './options.ts';
import type { QueryAnswer } from './types.ts';

/** @throws QuorumcastError ERR_USAGE, ERR_PAYLOAD_TOO_LARGE */
export function callOf(name: unknown, given: unknown): QueryCall {
  if (typeof name !== 'string' || !QUERY_NAME_PATTERN.test(name))
    throw usage('the name of a query must have 1 to 64 letters, digits, "_", "$", "." and "-"');
  const args = given === undefined ? '' : argument('argument of the query', () => encodeValue(given));
  if (utf8Bytes(args) <= QUERY_ARGS_BYTES_MAX) return { name, args };
  throw new QuorumcastError(
    'ERR_PAYLOAD_TOO_LARGE',
    `the arguments of a query have at most ${QUERY_ARGS_BYTES_MAX} bytes as JSON`,
  );
}

/** Decodes an answer that a correct member has given. @throws QueryRefusedError */
export function resultOf(
  { name }: QueryCall,
  stated: Omit<QueryStatement, 'beginning'> & Pick<QueryAnswer, 'members'> & { readonly exception?: unknown },
): QueryAnswer {
  const { answer, index, version, epoch, members, exception } = stated;
  const { result, refused, message } = JSON.parse(answer);
  if (refused !== undefined) throw new QueryRefusedError(name, refused, { index, message, cause: exception });
  return { result, index, version, epoch, members };
}
