// The calls of `joinGroup`, with disks that take no time. Processor time and kB are those of one member.
import { GroupWorld } from '../../dist/lab/virtual/group-world.js';
import { processorMs } from '../kit/processor.mjs';

export async function measure(row, seed) {
  const [long, many] = [500_000, 1_000];
  for (const n of [4, 16]) {
    const world = new GroupWorld(n, seed);
    let sent = 0;
    world.relay = ({ to, packet }) => {
      sent += packet.length;
      world.deliver(to, packet, 25);
    };
    async function timed(feature, input, work) {
      const [startMs, before, sentBefore] = [world.nowMs, processorMs(), sent];
      const result = await work();
      row(feature, `${n} members${input}`, {
        'virtual ms': world.nowMs - startMs,
        'processor ms': (processorMs() - before) / n,
        kB: (sent - sentBefore) / n / 1e3,
      });
      await world.pass(500);
      return result;
    }
    const groups = (
      await timed('joinGroup', '', () => world.startAll({ quotaBytes: 2 ** 26, shards: n >= 7 }))
    ).map((one) => one.group);
    const all = (call) => () => world.wait(Promise.all(groups.map(call)), 600_000);
    const readers = groups.map((one) => one.ordered());
    const ordered = (count, bytes) =>
      all(async (one, at) => {
        if (at === 0) for (let left = count; left > 0; left -= 1) void one.broadcast(new Uint8Array(bytes));
        for (let left = count; left > 0; left -= 1) await readers[at].next();
      });
    await ordered(1, 32)();
    await world.pass(500);
    await timed('ordered', ', 32 B', ordered(1, 32));
    await timed('ordered', `, ${many} of 32 B`, ordered(many, 32));
    await timed('ordered', `, ${long} B`, ordered(1, long));
    await timed(
      'agree',
      ', split bits',
      all((one, at) => one.agree('bit', at % 2 === 0)),
    );
    await timed(
      'agree',
      ', different bytes',
      all((one, at) => one.agree('bytes', `value ${at}`)),
    );
    const letters = groups[1].privateMessages();
    const write = (count, bytes) => () =>
      world.wait(
        Promise.all(
          Array.from({ length: count }, () => [
            groups[0].sendPrivate(groups[1].name, new Uint8Array(bytes)),
            letters.next(),
          ]).flat(),
        ),
      );
    await timed('sendPrivate', ', 32 B', write(1, 32));
    await timed('sendPrivate', `, ${many} of 32 B`, write(many, 32));
    await timed('sendPrivate', `, ${long} B`, write(1, long));
    await timed(
      'gather',
      ', 32 B',
      all((one) => one.gather('short', new Uint8Array(32))),
    );
    await timed(
      'gather',
      ', 16 kB',
      all((one) => one.gather('long', new Uint8Array(16_000))),
    );
    await timed(
      'random',
      '',
      all((one) => one.random('one')),
    );
    if (n < 10)
      await timed(
        'random',
        ', 30 at once',
        all((one) => Promise.all(Array.from({ length: 30 }, (_, at) => one.random(`draw ${at}`)))),
      );
    await timed('nothing', ', 10 s', () => world.pass(10_000));
  }
}
