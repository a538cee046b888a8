import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { serializeClusterDefinition } from '../../../src/clusters/host/membership/definition/definition.ts';
import { writeIdentity } from '../../../src/clusters/host/membership/identity/identity.ts';
import { EpochCluster, freePorts } from '../../kit/epochs.ts';
import { Operators } from './operators.ts';

const OLD = ['p0', 'p1', 'p2', 'p3'];

/** What `quorumcast tail` prints, by sender: which one comes first may differ from member to member. */
async function tail(here: Operators, name: string): Promise<readonly string[]> {
  const lines = await here.cli('tail', '--no-follow', '--http', here.url(name));
  return lines.trim().split('\n').toSorted();
}

/** Keys of four members and an auditor, and the definitions of two epochs: the auditor joins the second. */
async function prepared(): Promise<Operators> {
  const here = new Operators();
  const stage = await EpochCluster.make(OLD);
  const [port] = await freePorts(1);
  const next = stage.next({ cards: [stage.card('auditor', `127.0.0.1:${port}`)] });
  writeFileSync(join(here.dir, 'cluster.json'), serializeClusterDefinition(stage.before));
  writeFileSync(join(here.dir, 'next.json'), serializeClusterDefinition(next));
  for (const name of [...OLD, 'auditor']) await writeIdentity(stage.key(name), join(here.dir, `${name}.key`));
  return here;
}

test('an auditor that joins with --history reads the same past messages as earlier members, although it is killed meanwhile', {
  timeout: 120_000,
}, async () => {
  const here = await prepared();
  for (const name of OLD) await here.start(name, undefined, undefined, ['--retention', 'all']);
  const post = (name: string, path: string, type: string, body: string): Promise<void> =>
    here.until(`${name} takes ${body.slice(0, 20)}`, async () => {
      const headers = { 'content-type': type, 'idempotency-key': `${path} ${body.length}` };
      const answer = await fetch(here.url(name) + path, { method: 'POST', headers, body }).catch(
        () => undefined,
      );
      return answer?.ok === true;
    });
  const send = (name: string, text: string): Promise<void> =>
    post(name, '/v1/broadcasts?wait=delivered', 'text/plain', text);
  await send('p0', 'Who pays?');
  await send('p1', 'I do.');
  const next = readFileSync(join(here.dir, 'next.json'), 'utf8');
  await post('p0', '/v1/epochs', 'application/json', next);
  await here.epochIs(2, OLD);
  await send('p2', 'An auditor joins.');

  await here.start('auditor', 'next.json', undefined, ['--history']);
  await here.until('the download begins', async () => existsSync(join(here.dir, 'data-auditor', 'history')));
  await here.kill('auditor');
  await here.start('auditor', 'next.json');
  const expected = ['p0#1  Who pays?', 'p1#1  I do.', 'p2#1  An auditor joins.'];
  await here.until('all is there', async () => {
    const views = await Promise.all(
      ['auditor', 'p3'].map((name) => here.ask<{ delivered: number }>(name, '/v1/status')),
    );
    return views.every((view) => view?.delivered === expected.length);
  });
  expect(await tail(here, 'auditor')).toEqual(expected);
  expect(await tail(here, 'p3')).toEqual(expected);
});
