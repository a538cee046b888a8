/**
 * The links build each packet in the same buffer, because new buffers of that length cause most of a busy member's garbage
 * collections. A transport owns the packet that it gets, and may keep it or transfer it to a worker. So it gets a copy.
 */

import { copyBytes } from '../../base/bytes.ts';
import type { GroupTransport } from '../member/transport.ts';

/** The functions that make that copy themselves. A function that wraps one of them is not among them. */
export const COPYING_SENDS: WeakSet<GroupTransport['send']> = new WeakSet();

export function sendCopy(transport: GroupTransport, to: string, packet: Uint8Array): unknown {
  return transport.send(to, COPYING_SENDS.has(transport.send) ? packet : copyBytes(packet));
}
