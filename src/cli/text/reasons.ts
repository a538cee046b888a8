import type { CodedReason, NodeStatus } from '../../node/calls/node.ts';

/** Returns the reasons in a status that have one of these codes. */
export function reasonsWith(
  { codedReasons = [] }: Pick<NodeStatus, 'codedReasons'>,
  ...codes: readonly string[]
): readonly CodedReason[] {
  return codedReasons.filter(({ code }) => codes.includes(code));
}
