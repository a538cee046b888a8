/** The card with which a listener asks a relay for lanes, and its way from the group to `webSocketTransport`. */

import { fromHex } from '../../base/bytes.ts';
import { encodeCard, laneStatement, rosterOf, SITE_BYTES } from '../../base/codec/lanes.ts';
import { portableSha256 } from '../../base/crypto/digest.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import type { ClientKey } from '../../keys/key.ts';
import { signWith } from '../../keys/sign.ts';
import type { GroupTransport } from '../member/transport.ts';
import type { Yielding } from './markers.ts';

export type CardMaker = NonNullable<Parameters<GroupTransport['listen']>[2]> & {
  /** Present if the listener leaves the line to a group. */
  readonly yields?: Yielding;
};

/**
 * `senders` are the keys that get a share of the listener's line. `key` is the listener's own, if it is one of them. A relay closes a
 * connection for a long message, so a card that would exceed `bytesMax` names nobody.
 */
export function cardMaker(
  senders: readonly Uint8Array[],
  key: ClientKey | undefined,
  bytesMax = Number.POSITIVE_INFINITY,
): CardMaker {
  const roster = rosterOf(senders);
  return async (url) => {
    if (key === undefined) return encodeCard({ roster });
    const { host, pathname } = new URL(url);
    const site = portableSha256(encodeUtf8(host + pathname)).subarray(0, SITE_BYTES);
    const signature = fromHex(await signWith(key, laneStatement(pathname, site, roster))) as Uint8Array;
    const card = encodeCard({
      roster,
      proof: { publicKey: fromHex(key.publicKey) as Uint8Array, site, signature },
    });
    return card.length <= bytesMax ? card : encodeCard({ roster: new Uint8Array(0) });
  };
}

let offered: CardMaker | undefined;

/** Calls `listen`. A wrapper that passes on only two arguments would otherwise cost its member the lane, and nobody would notice. */
export function listenWithCard(
  transport: GroupTransport,
  ...[onPacket, self, cardFor]: Parameters<GroupTransport['listen']>
): () => void {
  const outer = offered;
  offered = cardFor;
  try {
    return transport.listen(onPacket, self, cardFor);
  } finally {
    offered = outer;
  }
}

/** That of the call of `listenWithCard` that is running. */
export function offeredCard(): CardMaker | undefined {
  return offered;
}
