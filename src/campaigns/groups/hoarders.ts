/** Faulty members of a group that contradict nothing. They only try to use up what the others have: storage, places and patience. */

import { encodeAgreementFrames } from '../../base/codec/agreement-frame.ts';
import { encodeEnd } from '../../base/codec/end.ts';
import { encodeMark } from '../../base/codec/mark.ts';
import { encodeFrame } from '../../base/codec/message-codec.ts';
import type { Prng } from '../../base/prng.ts';
import { markingBy } from '../../clusters/lab/virtual/false-marks.ts';
import type { GroupParts } from '../../group/parts.ts';
import { SilentMember } from '../../lab/simulator/world/attacker.ts';
import type { EpochHooks } from '../../node/running-epoch.ts';
import { Agreements } from '../../protocol/member/agreements/agreements.ts';

/** One way to be greedy. The member runs without a quota of its own. */
export interface Hoarder {
  readonly hooks: EpochHooks;
  /** Returns the function that sends a little more with each call. */
  readonly begin: (parts: GroupParts, prng: Prng) => () => void;
}

/** Lets a member ignore the limit on its unordered messages. */
function unlimited(sendsMarks: boolean): EpochHooks {
  return {
    marking: (honest) =>
      Object.assign(
        markingBy(honest, (mark) => sendsMarks && honest.mark(mark)),
        { allow: () => undefined },
      ),
  };
}

const flood =
  (bytesOf: (max: number) => number): Hoarder['begin'] =>
  ({ node, plan }, prng) =>
  () => {
    if (node.member.pending.messages === 0) node.driver.submit(prng.bytes(bytesOf(plan.payloadBytes)));
  };

/** Begins the member's instances with payloads that no correct member would send. Its own engine stays silent. */
function inventing(payloadOf: (instance: number, n: number, prng: Prng) => Uint8Array): Hoarder {
  return {
    hooks: { participant: (honest) => new SilentMember(honest) },
    begin: ({ links, plan: { cluster, self } }, prng) => {
      let instance = 0;
      return () => {
        instance += 1;
        const body = { kind: 'initial', payload: payloadOf(instance, cluster.committee.n, prng) } as const;
        const frame = encodeFrame(cluster.epoch, { kind: 'instance', sender: self, instance, body });
        for (const peer of cluster.committee.ids) links.send(peer, frame);
      };
    },
  };
}

/** Proposes on ever new topics, each with an agreement of its own that knows no limit. */
const proposing: Hoarder['begin'] =
  ({ links, node, plan: { cluster, self } }, prng) =>
  () => {
    const { committee, epoch } = cluster;
    const agreements = new Agreements({
      ...{ committee, self, epoch, sha256: node.ports.platform.sha256, cluster: cluster.digest as never },
      ...{ toss: () => 0, validValue: () => true },
    });
    for (const peer of committee.ids) agreements.linkUp(peer);
    const value = committee.n <= 10 && prng.chance(1, 2) ? prng.bytes(1_024) : 1;
    for (const effect of agreements.propose(`topic ${prng.below(2 ** 30)}`, value))
      if (effect.kind === 'send') links.send(effect.to, encodeAgreementFrames(epoch, [effect]));
  };

export const HOARDERS = {
  'long-messages': { hooks: unlimited(true), begin: flood((max) => max) },
  'short-messages': { hooks: unlimited(true), begin: flood(() => 1) },
  'withheld-marks': { hooks: unlimited(false), begin: flood((max) => max) },
  'empty-rounds': inventing((instance, n, prng) =>
    encodeMark({
      round: 1 + prng.below(Math.min(instance, 8)),
      seen: new Array<number>(n).fill(0),
      decided: 0,
      ordered: 0,
    }),
  ),
  'invalid-batches': inventing((_, __, prng) => prng.bytes(prng.pick([1, 80, 2_000]))),
  'early-end': inventing(() => encodeEnd(new Uint8Array(32), [])),
  proposals: { hooks: {}, begin: proposing },
} satisfies Record<string, Hoarder>;
