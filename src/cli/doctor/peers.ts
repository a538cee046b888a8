import { lookup } from 'node:dns/promises';
import { isLoopback } from '../../base/loopback.ts';
import type { ClusterMember } from '../../clusters/host/membership/definition/definition.ts';
import { requireMember } from '../../clusters/host/membership/definition/signatures.ts';
import type { PeerView } from '../../clusters/host/options/api.ts';
import { parseAddress } from '../../clusters/host/platform/address.ts';
import { type PeerProbe, probePeer } from '../../clusters/host/transport/probe.ts';
import type { StartingMember } from '../../clusters/member/epochs/epochs-on-disk.ts';
import { describeSlowLink } from '../../node/calls/health.ts';
import { violationsOf } from '../../node/calls/limit-violations.ts';
import { awayAdvice, failureAdvice } from '../../node/calls/link-advice.ts';
import { formatDuration } from '../shell/terminal.ts';
import { type DoctorFinding, fail, ok, warn } from './finding.ts';

/**
 * The problems that a new member sees at peers which are still in the previous epoch: they do not know the member, and may
 * use another key.
 */
const BEFORE_THE_SWITCH: ReadonlySet<string> = new Set(['wrong-cluster', 'not-a-member']);

const CARRIES_LESS =
  'the link is saturated, or that machine is overloaded: check bandwidth, packet loss and load; the other members do not wait for this peer';

const OVER_LIMIT =
  'other peers are not affected: see the limits in docs/clusters/reference/limits.md, and ask its operators for the cause';

/** The failure reason which means that no process listens at the peer's address. */
const DOWN = 'connection-refused';

/** Whether no process listens at the peer, as far as this node knows. */
export function isDown({ reasonCode }: PeerView): boolean {
  return reasonCode === DOWN;
}

/**
 * Probes all addresses of a peer at the same time, and reports the best result. `sure` is false if the peer proved its
 * key but did not reveal which cluster it belongs to. `isDown` is true if no process listens at any address.
 */
export async function examinePeer(
  { cluster, identity, joins }: StartingMember,
  peer: ClusterMember,
  timeoutMs: number,
): Promise<{ readonly finding: DoctorFinding; readonly sure: boolean; readonly isDown: boolean }> {
  const self = requireMember(cluster, identity);
  const probes = await Promise.all(
    peer.addresses.map(async (address) => ({
      address,
      probe: await probePeer({ cluster, identity, self: self.id, peer: peer.id, address, timeoutMs }),
    })),
  );
  const rank = ({ outcome }: PeerProbe): number => (outcome === 'ok' ? 0 : outcome === 'unsure' ? 1 : 2);
  const [best] = probes.toSorted((a, b) => rank(a.probe) - rank(b.probe));
  const allDown = probes.every(({ probe }) => probe.outcome === DOWN);
  const found = (finding: DoctorFinding, sure = true) => ({ finding, sure, isDown: allDown });
  if (best === undefined)
    return found(fail('peer', 'has no address', 'the definition is not usable', peer.name));
  const { address, probe } = best;
  const took = probe.connectMs === undefined ? '' : ` in ${formatDuration(probe.connectMs)}`;
  if (probe.outcome === 'ok') return found(ok('peer', `${address} answers${took}, same cluster`, peer.name));
  if (probe.outcome === 'unsure') {
    return found(ok('peer', `${address} answers with its key${took}; ${probe.detail}`, peer.name), false);
  }
  const tried = probes.map((entry) => `${entry.address} ${wording(entry.probe)}`).join('; ');
  const isEarlier = joins && BEFORE_THE_SWITCH.has(probe.outcome);
  const advice = isEarlier
    ? `normal until ${peer.name} switches to this epoch`
    : (failureAdvice(probe.outcome, peer.name) ??
      `ask the operators of ${peer.name} to run \`quorumcast doctor\` there`);
  return found(warn('peer', tried, advice, peer.name));
}

function wording({ outcome, detail }: PeerProbe): string {
  return detail === '' ? outcome : `${outcome}: ${detail}`;
}

/** A peer as this member's own running node sees it. `self` is the id of this member. */
export function peerFinding(view: PeerView, self: number): DoctorFinding {
  const since = formatDuration(view.sinceMs);
  if (view.connected) {
    if (view.limited > 0) {
      const what = `${view.address} connected for ${since}, but it ${violationsOf(view)}`;
      return warn('peer', what, OVER_LIMIT, view.name);
    }
    const slow = describeSlowLink(view);
    if (slow !== undefined) {
      return warn(
        'peer',
        `${view.address} connected for ${since}, but the link is slow: ${slow}`,
        CARRIES_LESS,
        view.name,
      );
    }
    const rtt = view.rttMs === undefined ? '' : `, round trip ${formatDuration(view.rttMs)}`;
    return ok('peer', `${view.address} connected for ${since}${rtt}`, view.name);
  }
  return warn('peer', `${view.address} away for ${since}: ${view.reason}`, awayAdvice(view, self), view.name);
}

/**
 * Finds out why a peer that opens the link to this running member is away, by dialling it. Such a peer refuses the probe at
 * once, so no link is disturbed. `listening` is the address on which the node listens.
 */
export async function examineSilentPeer(
  member: StartingMember,
  view: PeerView,
  listening: string,
  timeoutMs: number,
): Promise<DoctorFinding> {
  const { cluster, identity } = member;
  const self = requireMember(cluster, identity);
  const seen = peerFinding(view, self.id);
  const { finding } = await examinePeer(member, cluster.member(view.id), timeoutMs);
  if (finding.hint === seen.hint) return seen;
  if (finding.level !== 'ok')
    return { ...seen, message: `${seen.message}\nfrom here: ${finding.message}`, hint: finding.hint };
  // The peer has reached this member, and one of them has refused the other.
  if (seen.hint === failureAdvice(view.reasonCode ?? '', view.name)) return seen;
  const message = `${seen.message}\nit runs, and opens this link, but does not get through to ${self.addresses.join(', ')}`;
  return { ...seen, message, hint: (await ownAddressAdvice(self, listening)) ?? seen.hint };
}

/** What keeps peers from reaching this member at its addresses in the definition, as far as it shows on this machine. */
async function ownAddressAdvice(
  { addresses }: ClusterMember,
  listening: string,
): Promise<string | undefined> {
  const own = addresses.flatMap((address) => parseAddress(address) ?? []);
  const [first] = own;
  const bound = parseAddress(listening);
  if (first === undefined || bound === undefined) return undefined;
  const found = await Promise.all(own.map(({ host }) => lookup(host).catch(() => undefined)));
  if (found.every((one) => one === undefined))
    return `the name ${first.host} of this member cannot be resolved here: add it to the DNS`;
  const isHidden = isLoopback(bound.host) && !found.some((one) => one && isLoopback(one.address));
  if (isHidden || own.every(({ port }) => port !== bound.port))
    return `this member listens on ${listening}: forward its address to that, or set "listen" to "[::]:${first.port}" in its settings and restart it`;
  return undefined;
}
