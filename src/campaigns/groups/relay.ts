import type { GroupWorld, SentPacket } from '../../lab/virtual/group-world.ts';

/** How many packets the relay keeps, to send them again. */
const KEPT_MAX = 2_000;

/**
 * Makes the relay of a world hostile. It loses, delays, repeats, alters and misdirects packets, sends old ones again, and cuts
 * members off for seconds. Returns the function that makes it pass every packet again. Old ones still arrive afterwards.
 */
export function turnHostile(world: GroupWorld): () => void {
  const { prng, names } = world;
  const kept: SentPacket[] = [];
  const cutUntilMs = new Map<string, number>();
  const lossPercent = prng.pick([0, 5, 30]);
  const delayMs = prng.pick([2, 30, 300]);
  let isHealed = false;

  function altered(packet: Uint8Array): Uint8Array {
    const copy = packet.slice(0, prng.chance(1, 4) ? prng.below(packet.length) : packet.length);
    const other = prng.pick(kept).packet;
    const at = prng.below(copy.length + 1);
    if (prng.chance(1, 2)) copy.set(other.subarray(at, copy.length), at);
    else copy[at] = (copy[at] ?? 0) ^ (1 << prng.below(8));
    return copy;
  }

  world.relay = (sent) => {
    const { from, to, packet } = sent;
    kept[kept.length < KEPT_MAX ? kept.length : prng.below(KEPT_MAX)] = sent;
    const old = prng.pick(kept);
    if (prng.chance(1, 8)) world.deliver(old.to, old.packet, prng.below(delayMs));
    if (prng.chance(1, 16)) world.deliver(prng.pick([from, ...names]), packet);
    if (prng.chance(1, 8)) world.deliver(to, altered(packet));
    if (isHealed) {
      world.deliver(to, packet, 5);
      return;
    }
    if (prng.chance(1, 400))
      cutUntilMs.set(prng.pick([to, `${from} ${to}`]), world.nowMs + prng.below(15_000));
    const isCut = [to, `${from} ${to}`].some((way) => world.nowMs < (cutUntilMs.get(way) ?? 0));
    if (isCut || prng.chance(lossPercent, 100)) return;
    world.deliver(to, packet, 1 + prng.below(prng.chance(1, 50) ? 12_000 : delayMs));
  };
  return () => {
    isHealed = true;
  };
}
