import { jetstreamManager } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { expect, onTestFinished, test } from 'vitest';
import { isInstalled, startNats } from '../../../kit/servers.mjs';
import { EXAMPLES, tryExample } from './example-run.mjs';

test.runIf(isInstalled('NATS'))('the example for JetStream writes each message once', async () => {
  const server = await startNats();
  onTestFinished(server.stop);
  const connection = await connect({ servers: server.url });
  onTestFinished(() => connection.close());
  const { streams } = await jetstreamManager(connection);
  const stored: Buffer[] = [];
  const read = async () => {
    const count = (await streams.list().next())[0]?.state.last_seq ?? 0;
    const seqs = Array.from({ length: count - stored.length }, (_, i) => stored.length + 1 + i);
    for (const { data } of await Promise.all(seqs.map((seq) => streams.getMessage('quorumcast', { seq }))))
      stored.push(Buffer.from(data));
    return stored;
  };
  expect(await tryExample({ example: `${EXAMPLES}nats-sink.mjs`, server: server.url, read })).toBe(
    stored.length,
  );
});
