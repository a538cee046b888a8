// A run of broadcasters over lossy links, as one hash of every packet and callback in their order.
import { createHash } from 'node:crypto';

const SIZES = [0, 32, 180, 1_024, 3_000];

/** `makeMember(options)` returns a driver with `broadcast`, `receive` and `tick`. The seed decides every loss, repetition and delay. */
export function transcriptOf(committee, makeMember, seed) {
  let state = seed;
  function below(bound) {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return (state >>> 8) % bound;
  }
  const hash = createHash('sha256');
  const queue = [];
  let deliveries = 0;
  const members = committee.ids.map((self) =>
    makeMember({
      name: 'test',
      committee,
      self,
      payloadBytes: 3_000,
      send(to, packet) {
        hash.update(`send ${self} ${to} ${packet.buffer.byteLength}`).update(packet);
        for (let copies = [0, 2][below(8)] ?? 1; copies > 0; copies -= 1)
          queue.push([self, to, packet.slice()]);
      },
      onGap() {
        throw new Error('messages were skipped');
      },
      onDeliver({ sender, seq, payload }) {
        hash.update(`deliver ${self} ${sender} ${seq}`).update(payload);
        deliveries += 1;
      },
      onFault: ({ accused, code }) => hash.update(`fault ${self} ${accused} ${code}`),
    }),
  );
  for (let step = 0; step < 200; step += 1) {
    const sender = members[below(members.length)];
    for (let count = step === 5 ? 70 : Number(step < 20); count > 0; count -= 1)
      sender.broadcast(new Uint8Array(SIZES[below(SIZES.length)]).fill(step));
    for (let left = queue.length; left > 0; left -= 1) {
      const [[from, to, packet]] = queue.splice(below(Math.min(queue.length, 8)), 1);
      if (below(100) === 0) packet[below(packet.length)] ^= 1;
      members[to].receive(from, packet);
      // A transport may reuse its buffer.
      packet.fill(0);
    }
    for (const member of members) if (below(4) > 0) member.tick();
  }
  return { deliveries, hash: hash.digest('hex').slice(0, 16) };
}
