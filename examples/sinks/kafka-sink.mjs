// Copies the order into a topic of Kafka, exactly once for consumers that read only what is committed:
//   node examples/sinks/kafka-sink.mjs http://127.0.0.1:7480 127.0.0.1:9092
// The key of a record is its index, so the topic is its own position. After an error, start it again.
import { Admin, Consumer, Producer, stringSerializer as text } from '@platformatic/kafka';
import { orderAfter } from './order-reader.mjs';

const [member, brokers = '', topic = 'quorumcast'] = process.argv.slice(2);
const kafka = { clientId: 'quorumcast', bootstrapBrokers: brokers.split(','), retries: 30, retryDelay: 500 };
const [CONTROL, COMMIT, EARLIEST] = [0x20, 1, -2n];

// One partition keeps the order, and nothing else may write to it. A page of the order and one long message must fit.
const admin = new Admin(kafka);
const configs = Object.entries({ 'retention.ms': '-1', 'max.message.bytes': '8388608' }).map(
  ([name, value]) => ({ name, value }),
);
if (!(await admin.listTopics()).includes(topic))
  await admin.createTopics({ topics: [topic], partitions: 1, replicas: -1, configs });
await admin.close();

// This fences off any earlier sink and aborts what it has left open. Only then is the position final.
const serializers = { key: text, headerKey: text, headerValue: text };
const producer = new Producer({ ...kafka, serializers, idempotent: true, transactionalId: `${topic}-sink` });
// The client would otherwise claim to be the producer 0, and be refused.
await (await producer.beginTransaction({ producerId: -1n, producerEpoch: -1 })).cancel();
const last = await lastCommitted();

for await (const messages of orderAfter(member, Number(last?.key ?? 0), last?.place)) {
  const transaction = await producer.beginTransaction();
  await transaction.send({
    messages: messages.map(({ index, sender, seq, payload, place }) => ({
      topic,
      partition: 0,
      key: String(index),
      value: payload,
      headers: { sender: `${sender}#${seq}`, place },
    })),
  });
  await transaction.commit();
}

/** Reads backwards, batch by batch, to the record before the last marker of a commit. */
async function lastCommitted() {
  const consumer = new Consumer({ ...kafka, groupId: `${topic}-sink` });
  const { id: topicId, partitions } = (await consumer.metadata({ topics: [topic] })).topics.get(topic);
  const offsetAt = async (timestamp) =>
    (await consumer.listOffsets({ topics: [topic], timestamp })).get(topic)[0];
  const start = await offsetAt(EARLIEST);
  try {
    for (let offset = (await offsetAt(-1n)) - 1n, isCommitted = false; offset >= start; ) {
      const wanted = {
        partition: 0,
        fetchOffset: offset,
        currentLeaderEpoch: -1,
        lastFetchedEpoch: -1,
        partitionMaxBytes: 1,
      };
      const { responses } = await consumer.fetch({
        node: partitions[0].leader,
        isolationLevel: 0,
        topics: [{ topicId, partitions: [wanted] }],
      });
      const [{ attributes, firstOffset, records }] = responses[0].partitions[0].records;
      const { key, headers } = records.at(-1);
      if (attributes & CONTROL) isCommitted = key.readInt16BE(2) === COMMIT;
      else if (isCommitted)
        return { key: String(key), place: String(headers.find(([name]) => String(name) === 'place')[1]) };
      offset = firstOffset - 1n;
    }
    if (start > 0n) throw new Error('the topic has lost its last record, and with it the position');
  } finally {
    await consumer.close();
  }
}
