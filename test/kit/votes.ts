import { channelFrame, channelMessageIn } from '../../src/base/codec/channel-frame.ts';
import { FRAME_HEADER_BYTES, FRAME_KIND } from '../../src/base/codec/frame.ts';
import { admit } from '../../src/clusters/member/votes/admission.ts';
import { QuorumcastError } from '../../src/host/platform/errors.ts';
import { nativeSha256 } from '../../src/host/platform/sha256.ts';
import type { VirtualEpochs } from './virtual-epochs.ts';

/** Lets a future member ask `at` for its admission, as `run --join` does. Resolves to the complete definition. */
export function knock(cluster: VirtualEpochs, at: string, options) {
  const visit = async (question, address) => {
    const answer = cluster
      .node(address.split('.')[0])
      ?.votes.visit(options.identity.publicKey, question, options.network ?? 'home');
    if (answer === undefined) throw new QuorumcastError('ERR_UNREACHABLE', 'away', { retryable: true });
    return options.bend?.(answer) ?? answer;
  };
  const admitted = admit({ member: at, ...options }, { clock: cluster.clock, visit });
  admitted.catch(() => undefined);
  return admitted;
}

/** Lets these members vote, one after another. */
export async function vote(cluster: VirtualEpochs, names: readonly string[], digest: string) {
  for (const name of names) await cluster.settle(cluster.node(name).vote(digest));
}

/** Waits until these members are in the epoch with this digest, and makes it the newest definition of the kit. */
export async function inForce(cluster: VirtualEpochs, names: readonly string[], digest: string) {
  await cluster.until(() => names.every((name) => cluster.node(name)?.proposals().digest === digest));
  cluster.definitions.push(cluster.node(names[0]).current.definition);
}

/** Makes a change by the votes of the first of `voters` and the others, starts new members, and waits until all have a quorum. */
export async function elect(cluster: VirtualEpochs, changes, voters = undefined) {
  const remaining = cluster.names.filter((name) => !changes.givenUp?.includes(name));
  const [proposer, ...others] = voters ?? remaining.slice(0, cluster.cluster.committee.quorums.approve);
  const { digest } = await cluster.settle(cluster.node(proposer).propose(changes));
  const joining = (changes.cards ?? []).map(({ name }) => name).filter((name) => !remaining.includes(name));
  const admitted = joining.map((name) => knock(cluster, proposer, { digest, identity: cluster.key(name) }));
  await vote(cluster, others, digest);
  await cluster.settle(Promise.all(admitted));
  await inForce(
    cluster,
    remaining.filter((name) => !changes.without?.includes(name)),
    digest,
  );
  for (const name of joining) cluster.start(name);
  await cluster.ready();
}

/** Lets a member change the stances that it sends: `(stance, peerName) => stance | undefined`. Undefined sends none. */
export function bendStances(cluster: VirtualEpochs, name: string, bend) {
  cluster.tamper.set(name, (bytes, peer) => {
    const isChannel = bytes[FRAME_HEADER_BYTES - 1] === FRAME_KIND.channel;
    const message = isChannel
      ? channelMessageIn(bytes.subarray(FRAME_HEADER_BYTES), nativeSha256)
      : undefined;
    if (message?.topic !== 'votes') return bytes;
    const bent = bend(JSON.parse(Buffer.from(message.body).toString()), peer);
    return bent && stanceFrame(bent);
  });
}

export function stanceFrame(stance: object | string): Uint8Array {
  const body = Buffer.from(typeof stance === 'string' ? stance : JSON.stringify(stance));
  return channelFrame({ topic: 'votes', body }, nativeSha256);
}

/** Proposes a change at a member, and returns its digest. */
export async function propose(cluster: VirtualEpochs, name: string, changes): Promise<string> {
  return (await cluster.settle(cluster.node(name).propose(changes))).digest;
}

/** What a member shows of a proposal. */
export function shown(cluster: VirtualEpochs, name: string, digest: string) {
  return cluster
    .node(name)
    ?.proposals()
    .proposals.find((proposal) => proposal.digest === digest);
}
