// Four members in one process, for the other examples. Real ones run on four machines: docs/clusters/guides/founding.md.
import { createNode, generateIdentity, initCluster, makeCard, signCluster } from 'quorumcast';

/**
 * Starts members that put all messages into one order, and waits until they are connected.
 * @param {number} firstPort
 * @param {{ names?: string[], rules?: Record<string, Uint8Array> }} options `rules` has the built rules of each machine.
 */
export async function fourMembers(
  firstPort,
  { names = ['acme', 'globex', 'initech', 'umbrella'], rules = {} } = {},
) {
  const identities = names.map((name) => generateIdentity(name));
  const cards = identities.map((identity, index) => makeCard(identity, [`127.0.0.1:${firstPort + index}`]));
  const unsigned = initCluster(cards, { name: 'example', ordered: true, rules });
  const cluster = identities.reduce((definition, identity) => signCluster(definition, identity), unsigned);
  const nodes = await Promise.all(
    identities.map((identity) => createNode({ cluster, identity, dataDir: false })),
  );
  await Promise.all(nodes.map((node) => node.whenReady()));
  return nodes;
}
