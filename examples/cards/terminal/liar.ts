import type { JoinedGroup } from 'quorumcast/group';

/** Where the first card begins in a piece of a shuffle. quorumcast's docs/reference/formats/secrets.md describes the pieces. */
const HEADER_BYTES = 35;
const POINT_BYTES = 32;

/** A member that changes the top card of its shuffle, and sends the proof as if it had not. */
export function withChangedCard(group: JoinedGroup): JoinedGroup {
  const broadcast: JoinedGroup['broadcast'] = (payload, options) => {
    if (!(payload instanceof Uint8Array && / shuffle \w+ 0$/.test(options?.idempotencyKey ?? '')))
      return group.broadcast(payload, options);
    const second = HEADER_BYTES + POINT_BYTES;
    return group.broadcast(payload.slice().copyWithin(HEADER_BYTES, second, second + POINT_BYTES), options);
  };
  return { ...group, broadcast };
}
