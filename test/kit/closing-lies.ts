import type { ClusterNode } from '../../src/clusters/member/epochs/internals.ts';

/** Lets `node` hear this from each of `speakers`, which did not say it. */
export function hearClosing(
  node: ClusterNode,
  kind: 'closed' | 'all-closed',
  speakers: readonly number[],
): void {
  const { driver, member } = node.current;
  for (const sender of speakers)
    driver.call(() => member.handle(sender, { kind: 'closing', sender, instance: 1, body: { kind } }));
}

/** Makes `liar` send an END for a definition that nobody has, without waiting for the others. */
export function endAlone(liar: ClusterNode, successor: Uint8Array): void {
  hearClosing(
    liar,
    'all-closed',
    liar.current.member.streams().map(({ sender }) => sender),
  );
  liar.current.end(successor);
}
