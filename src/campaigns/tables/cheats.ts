/** The liars and the bad relay of an evening. */

import { toHex } from '../../base/bytes.ts';
import type { Prng } from '../../base/prng.ts';
import type { TableMessage } from '../../group/lobby/table/messages.ts';
import { type Holder, NOBODY } from '../../group/lobby/table/sitting.ts';
import type { SittingGroup } from '../../group/lobby/table/sitting-group.ts';
import type { Evening, Packet } from './evening.ts';

const KEPT_PACKETS_MAX = 2_000;

/** Draws something that a liar may say at any time. `keys` are those that it can vote for. */
export function drawLie(
  prng: Prng,
  { sitting, tally }: SittingGroup,
  keys: readonly Holder[],
  maySpoilSignature: boolean,
): TableMessage {
  const against = sitting.seats.map(({ name }) => ({ name, publicKey: NOBODY }));
  const usurpers = keys.map(({ publicKey }) => ({ name: prng.pick(sitting.seats).name, publicKey }));
  const some = (votes: readonly Holder[]): Holder[] => votes.filter(() => prng.chance(2, 3)).slice(0, 6);
  return prng.pick<TableMessage>([
    { kind: 'farewell' },
    { kind: 'votes', votes: [] },
    { kind: 'votes', votes: some(against) },
    { kind: 'votes', votes: some(keys) },
    { kind: 'votes', votes: some(usurpers) },
    { kind: 'answer', rollCall: tally.rollCall + prng.below(2) },
    { kind: 'answer', rollCall: 255 },
    { kind: 'choice', plays: prng.chance(1, 2) },
    { kind: 'begin' },
    { kind: 'begin' },
    { kind: 'returned', hash: toHex(prng.bytes(32)) },
    maySpoilSignature ? { kind: 'signed', signature: prng.bytes(64) } : { kind: 'begin' },
  ]);
}

/** Returns a relay that loses `lossPercent` of the packets, and delays, alters and replays others, also into other rooms. */
export function badRelayOf(evening: Evening, lossPercent: number): (packet: Packet) => void {
  const { prng } = evening.world;
  const kept: Packet[] = [];
  return (packet) => {
    kept[kept.length < KEPT_PACKETS_MAX ? kept.length : prng.below(KEPT_PACKETS_MAX)] = packet;
    if (!prng.chance(lossPercent, 100)) evening.deliver(packet, prng.chance(1, 20) ? prng.below(1_500) : 0);
    if (!prng.chance(1, 10)) return;
    const old = prng.pick(kept);
    const altered = old.bytes.with(prng.below(old.bytes.length), prng.below(256));
    evening.deliver(prng.pick([old, old, { ...old, room: packet.room }, { ...old, bytes: altered }]));
  };
}
