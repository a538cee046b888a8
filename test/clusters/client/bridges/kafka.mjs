// npm run check -- kafka: tries examples/sinks/kafka-sink.mjs against a real broker, which Maven fetches. It needs Java 17 and Maven.
import { spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { freePorts } from '../../../../dist/cli/member/ports.js';
import { fetched } from '../../../../scripts/check/fetched.mjs';
import { startServer } from '../../../kit/servers.mjs';
import { EXAMPLES, tryExample } from './example-run.mjs';

const VERSION = '4.1.1';
const TOPIC = 'quorumcast';
const READ_COMMITTED = 1;
const CACHE = fileURLToPath(
  new URL(`../../../../node_modules/.cache/quorumcast/kafka-${VERSION}`, import.meta.url),
);
const JAVA = ['-Xmx512m', '-XX:TieredStopAtLevel=1', '-cp', join(CACHE, 'jars', '*')];

function run(program, args) {
  const { status, error, stdout, stderr } = spawnSync(program, args, { cwd: CACHE, encoding: 'utf8' });
  if (status !== 0) throw new Error(`${program} has failed: ${error ?? stdout + stderr}`);
}

function fetchKafka() {
  if (existsSync(join(CACHE, 'done'))) return;
  console.log(`fetching Kafka ${VERSION} from Maven Central`);
  const named = (group, artifact, version) =>
    `<groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version>`;
  const needed = [
    named('org.apache.kafka', 'kafka_2.13', VERSION),
    named('org.slf4j', 'slf4j-simple', '1.7.36'),
  ];
  const dependencies = needed.map((one) => `<dependency>${one}</dependency>`).join('');
  mkdirSync(CACHE, { recursive: true });
  writeFileSync(
    join(CACHE, 'pom.xml'),
    `<project><modelVersion>4.0.0</modelVersion>${named('test', 'broker', '1')}<dependencies>${dependencies}</dependencies></project>`,
  );
  run('mvn', ['-B', '-q', 'dependency:copy-dependencies', '-DoutputDirectory=jars']);
  writeFileSync(join(CACHE, 'done'), '');
}

async function startKafka(folder) {
  const [port, controller] = await freePorts(2);
  const settings = {
    'process.roles': 'broker,controller',
    'node.id': 1,
    'controller.quorum.voters': `1@127.0.0.1:${controller}`,
    'controller.listener.names': 'CONTROLLER',
    listeners: `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controller}`,
    'log.dirs': join(folder, 'data'),
    'auto.create.topics.enable': false,
    'group.initial.rebalance.delay.ms': 0,
    'offsets.topic.replication.factor': 1,
    'offsets.topic.num.partitions': 1,
    'transaction.state.log.replication.factor': 1,
    'transaction.state.log.min.isr': 1,
    'transaction.state.log.num.partitions': 1,
  };
  const file = join(folder, 'server.properties');
  writeFileSync(
    file,
    Object.entries(settings)
      .map(([name, value]) => `${name}=${value}\n`)
      .join(''),
  );
  run('java', [...JAVA, 'kafka.tools.StorageTool', 'format', '-t', 'cXVvcnVtY2FzdC10ZXN0cw', '-c', file]);
  const stop = await startServer('java', [...JAVA, 'kafka.Kafka', file], /Kafka Server started/, 'SIGKILL');
  return { address: `127.0.0.1:${port}`, stop };
}

// The client is no development dependency, because two of its helpers would make `npm ci` warn on Node 20. The example runs beside it.
const client = fetched('kafka-client', { '@platformatic/kafka': '1.35.0' });
for (const name of ['kafka-sink.mjs', 'order-reader.mjs'])
  copyFileSync(join(EXAMPLES, name), join(client, name));
writeFileSync(join(client, 'client.mjs'), "export * from '@platformatic/kafka';\n");
const { Consumer, Producer } = await import(pathToFileURL(join(client, 'client.mjs')).href);

fetchKafka();
const folder = mkdtempSync(join(tmpdir(), 'quorumcast-kafka-'));
process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(130));
console.log('starting the broker');
const broker = await startKafka(folder);
const kafka = { clientId: 'test', bootstrapBrokers: [broker.address], retries: 30, retryDelay: 500 };
const consumer = new Consumer({ ...kafka, groupId: 'test' });
const committed = [];
let stream;

async function read() {
  if (stream !== undefined) return committed;
  const { topics } = await consumer.metadata({ topics: [TOPIC], forceUpdate: true }).catch(() => ({}));
  if (topics === undefined) return committed;
  stream = await consumer.consume({
    topics: [TOPIC],
    mode: 'earliest',
    isolationLevel: READ_COMMITTED,
    autocommit: false,
    maxWaitTime: 100,
  });
  stream.on('data', ({ value }) => committed.push(value));
  return committed;
}

/** Leaves what a sink leaves that dies between its write and its commit, whenever the kill has really come. */
async function afterKill() {
  const producer = new Producer({ ...kafka, idempotent: true, transactionalId: `${TOPIC}-sink` });
  const open = await producer.beginTransaction({ producerId: -1n, producerEpoch: -1 });
  await open.send({
    messages: [{ topic: TOPIC, partition: 0, key: Buffer.from('999999'), value: Buffer.from('open') }],
  });
  await open.cancel();
  await producer.close();
}

const count = await tryExample({
  example: join(client, 'kafka-sink.mjs'),
  server: broker.address,
  read,
  afterKill,
});
console.log(
  `Kafka ${VERSION} has all ${count} messages once, after kill -9, an open transaction and a second sink`,
);
await consumer.close(true);
await broker.stop();
