// Copies the order into a stream of NATS JetStream, exactly once:
//   node examples/sinks/nats-sink.mjs http://127.0.0.1:7480 nats://127.0.0.1:4222
// The stream's sequence is the index, so the stream is its own position. After an error, start it again.
import { setTimeout as pause } from 'node:timers/promises';
import { jetstreamManager } from '@nats-io/jetstream';
import { connect, headers } from '@nats-io/transport-node';
import { orderAfter } from './order-reader.mjs';

const [member, servers, name = 'quorumcast'] = process.argv.slice(2);
const WRONG_LAST_SEQUENCE = 10_071;

const manager = await jetstreamManager(await connect({ servers }));
const stream = manager.jetstream();
// Nothing else may publish to this stream.
await manager.streams.add({ name, subjects: [`${name}.order`] });

for (;;) {
  const { last_seq: index } = (await manager.streams.info(name)).state;
  const last = index === 0 ? null : await manager.streams.getMessage(name, { seq: index });
  try {
    for await (const messages of orderAfter(member, index, last?.header.get('Quorumcast-Place')))
      for (const { index, sender, seq, payload, place } of messages) {
        const about = headers();
        about.set('Quorumcast-Sender', `${sender}#${seq}`);
        about.set('Quorumcast-Place', place);
        // The server refuses a repetition however late it comes. `Nats-Msg-Id` would be forgotten after two minutes.
        about.set('Nats-Expected-Last-Sequence', String(index - 1));
        await stream.publish(`${name}.order`, payload, { headers: about });
      }
  } catch (error) {
    // Another sink was faster.
    if (Object(error).code !== WRONG_LAST_SEQUENCE) throw error;
    await pause(1_000);
  }
}
