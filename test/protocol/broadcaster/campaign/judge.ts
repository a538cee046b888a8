import { crc32 } from 'node:zlib';

/** A correct sender's message follows from its place. */
export function messageOf(sender, seq, length) {
  const message = Buffer.alloc(length, 31 * sender + seq);
  if (length >= 4) message.writeUInt32BE(seq);
  return message;
}

/** Sees the callbacks of the correct members, and names each broken promise. */
export class Judge {
  violations = [];
  gaps = 0;
  /** By member and sender: the last message that was delivered or skipped. */
  positions;
  #plan;
  #extraBytes;
  /** By sender and number: a checksum of what was first delivered, and the bytes kept for the messages up to it. */
  #checksums;
  #ends;

  constructor(plan) {
    const { n, payloadBytes } = plan.options;
    const forEach = (make) => Array.from({ length: n }, make);
    this.#plan = plan;
    this.#extraBytes = n >= 7 && payloadBytes > (n < 22 ? 65_536 : 262_144 / (n - 1)) ? 36 : 4;
    this.positions = forEach(() => forEach(() => 0));
    this.#checksums = forEach(() => [0]);
    this.#ends = forEach(() => [0]);
  }

  /** `lengths`: by correct sender, those of its messages. */
  callbacksOf(self, lengths) {
    return {
      onDeliver: ({ sender, seq, payload }) => {
        this.#step(self, sender, seq, seq);
        const [checksums, ends] = [this.#checksums[sender], this.#ends[sender]];
        const checksum = (crc32(payload) + payload.length) >> 1;
        checksums[seq] ??= checksum;
        ends[seq] ??= ends[seq - 1] + payload.length + this.#extraBytes;
        this.check(checksums[seq] === checksum, `agreement: ${self} delivers another ${sender}#${seq}`);
        if (this.#plan.liars.includes(sender)) return;
        const length = lengths[sender][seq - 1];
        const isSent = length !== undefined && messageOf(sender, seq, length).equals(payload);
        this.check(isSent, `integrity: ${sender} has not sent what ${self} delivers as #${seq}`);
      },
      onGap: ({ sender, fromSeq, nextSeq }) => {
        this.#step(self, sender, fromSeq, nextSeq - 1);
        this.gaps += 1;
        const ends = this.#ends[sender];
        const bytes = ends.at(-1) - ends[nextSeq - 2];
        const isSpent = bytes > this.#plan.options.keepBytes && sender !== self;
        this.check(
          isSpent,
          `gap: ${self} misses ${sender}#${nextSeq - 1}, which is only ${bytes} bytes back`,
        );
      },
      onFault: ({ accused, code }) =>
        this.check(this.#plan.liars.includes(accused), `evidence: ${self} accuses ${accused} of ${code}`),
      onLinkError: ({ peer, code }) => this.check(false, `evidence: ${self} reports ${code} of ${peer}`),
    };
  }

  /** By sender, how far any correct member has come. */
  furthest() {
    return this.#ends.map(({ length }) => length - 1);
  }

  haveReached(targets) {
    return this.#plan.correct.every((id) =>
      targets.every((seq, sender) => this.positions[id][sender] >= seq),
    );
  }

  check(holds, violation) {
    if (!holds && this.violations.length < 5) this.violations.push(violation);
  }

  #step(self, sender, first, last) {
    const before = this.positions[self][sender];
    this.check(
      first === before + 1 && last >= first,
      `integrity: ${self} goes from ${sender}#${before} to #${first}`,
    );
    this.positions[self][sender] = last;
  }
}
