// The groups of `data/make-services.mjs`. `rounds` has one member, so that its archive is small, and the others have four.
import { createMemoryRelay, joinGroup, loadKey } from 'quorumcast/group';
import { NAMES } from '../data/views.mjs';

const ENDLESS = { keepMs: 60_000, quotaBytes: 2 ** 28, retentionBytes: 2 ** 23, payloadBytes: 2 ** 20 };
export const SETTINGS = { reports: { ...ENDLESS, ordered: false }, rounds: { ...ENDLESS, f: 0 }, auction: { quotaBytes: 2 ** 24, payloadBytes: 3_000 } };

/** `keys` are saved ones. `transportOf` can put something between the member at a place and the relay. */
export function joinServices(name, folder, keys, transportOf = (relay) => relay) {
  const [loaded, relay] = [keys.slice(0, name === 'rounds' ? 1 : 4).map((key) => loadKey(key)), createMemoryRelay()];
  const members = Object.fromEntries(loaded.map(({ publicKey }, i) => [NAMES[i], publicKey]));
  return Promise.all(loaded.map((key, i) => joinGroup({ name, members, key, ...SETTINGS[name], transport: transportOf(relay, i), storage: `${folder}/${name}/${NAMES[i]}` })));
}
