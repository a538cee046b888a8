/** What the members of a game suffer: a hostile relay, logs that are trimmed in mid-round, or quotas that end in the last round. */

import type { QuorumcastError } from '../../base/quorumcast-error.ts';
import type { GroupPlan } from '../../group/member/definition.ts';
import type { GroupProcess, GroupWorld } from '../../lab/virtual/group-world.ts';
import { pause } from '../../node/clock.ts';
import { roundBytes } from '../../node/engine/backlog/vote-bytes.ts';

export const HARDSHIPS = ['relay', 'retention', 'quota'] as const;
export type Hardship = (typeof HARDSHIPS)[number];

/** A quota holds this many short messages, which is more than a game needs. */
const QUOTA_MESSAGES = 100;
/** A short log holds this many, so that a member that reloads finds what it has missed. */
const RETAINED_MESSAGES = 60;
/** Logs are trimmed every ten seconds. */
const TRIM_MS = 11_000;

/** Shrinks a member's limits so far that a game reaches them. */
export function withHardship(plan: GroupPlan, hardship: Hardship): GroupPlan {
  const messageBytes = roundBytes(plan.cluster.committee.n);
  const limits = {
    relay: {},
    retention: { retentionBytes: RETAINED_MESSAGES * messageBytes },
    quota: { quotaBytes: QUOTA_MESSAGES * messageBytes },
  };
  return { ...plan, ...limits[hardship] };
}

/** Broadcasts until not even an empty message fits. */
export async function spendQuota({ group, parts }: GroupProcess): Promise<void> {
  for (let bytes = group.status().quota?.leftBytes ?? 0; bytes >= 0; ) {
    const sent = group.broadcast(new Uint8Array(bytes), { waitFor: 'ordered' });
    const refusal = await sent.then(
      () => undefined,
      ({ code }: QuorumcastError) => code,
    );
    if (refusal === 'ERR_BACKLOG_FULL') await pause(parts.node.ports.clock, 100);
    else bytes = bytes === 0 && refusal !== undefined ? -1 : Math.floor(0.9 * bytes);
  }
}

/** Sends twice as much as a log keeps, slowly enough that no member misses any of it. */
export async function fillLogs(world: GroupWorld, senders: readonly GroupProcess[]): Promise<void> {
  for (let count = 0; count < 8; count += 1) {
    const { group, parts } = world.prng.pick(senders);
    await world.wait(
      group.broadcast(world.prng.bytes(parts.plan.retentionBytes / 4), { waitFor: 'ordered' }),
    );
  }
  await world.pass(TRIM_MS);
}
