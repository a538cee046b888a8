import type { BroadcasterOptions } from './options.ts';

export type LinkError = Parameters<NonNullable<BroadcasterOptions['onLinkError']>>[0];

/** Packets of another run are reported once they have kept coming for so many ticks. Those that an earlier run has left come sooner. */
const FOREIGN_TICKS = 80;
/** A longer pause between them is an outage, which may have swallowed this run's packets too. */
const PAUSE_TICKS = 40;

const TEXTS: Readonly<Record<LinkError['code'], string>> = {
  'send-failed': 'could not be sent a packet, which counts as lost',
  'other-name':
    'runs a broadcaster with another name, whose packets are dropped; give all members the same name',
  'other-version':
    'runs another version of the broadcaster, whose packets are dropped; start all members with the same release',
};

/** Reports the troubles of links for which nobody is to blame: each kind once for each peer. */
export class LinkErrors {
  readonly #report: (error: LinkError) => void;
  readonly #reported = new Set<string>();
  /** By peer, the ticks of its first and last packet with another name since its last valid one. */
  readonly #foreignTicks = new Map<number, { readonly first: number; readonly last: number }>();

  constructor(report: (error: LinkError) => void) {
    this.#report = report;
  }

  validPacket(peer: number): void {
    if (this.#foreignTicks.size > 0) this.#foreignTicks.delete(peer);
  }

  otherName(peer: number, now: number): void {
    const known = this.#foreignTicks.get(peer);
    const first = known !== undefined && now - known.last <= PAUSE_TICKS ? known.first : now;
    this.#foreignTicks.set(peer, { first, last: now });
    if (now - first >= FOREIGN_TICKS) this.add(peer, 'other-name');
  }

  add(peer: number, code: LinkError['code'], cause?: unknown): void {
    const key = `${peer} ${code}`;
    if (this.#reported.has(key)) return;
    this.#reported.add(key);
    this.#report({
      peer,
      code,
      message: `member ${peer} ${TEXTS[code]}`,
      ...(cause !== undefined && { cause }),
    });
  }
}
