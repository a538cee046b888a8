import { chmodSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { rulesFile } from '../kit/deployment.ts';
import { Services } from '../system/process/services.ts';

const SUM = "{ name: 'sum', transact: (tx, add) => tx.put(['sum'], add) }";

/** A supervised cluster of one member, whose key and definition were made in its shell. */
async function founded(options = '--ordered'): Promise<Services> {
  const here = new Services();
  await here.install('p1');
  here.up('p1');
  await here.idle(/has no log/, 'p1');
  await here.paste('p1', `quorumcast keygen p1 --address ${here.peer('p1')}`);
  writeFileSync(here.path('p1', 'work/sum.rules'), rulesFile(SUM));
  await here.paste('p1', `quorumcast cluster init p1.card.json -n one ${options} -o cluster.json`);
  expect(await here.paste('p1', 'quorumcast cluster sign')).toContain(
    '`quorumcast service start cluster.json --found`',
  );
  return here;
}

test('a service begins a cluster only when told to, never twice, and says why it is idle', async () => {
  const here = await founded();
  const start = 'quorumcast service start cluster.json';
  const refusal = await here.paste('p1', start, 64);
  expect(refusal).toContain('begins a cluster, with an empty state');
  expect(refusal).not.toContain('--found');
  expect(await here.paste('p1', 'quorumcast service start', 78)).toContain('has no log');
  expect(await here.paste('p1', 'quorumcast doctor', 1)).toMatch(/FAIL +service .*has no log/);
  expect(await here.look('p1', 'status')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('--lost'),
  });
  expect(await here.get('p1', '/livez')).toMatchObject({ httpStatus: 200 });
  await here.paste('p1', `${start} --found`);
  await here.paste('p1', 'quorumcast send first');

  expect(await here.paste('p1', `${start} --found --set-aside`, 78)).toContain('cannot begin it again');
  expect(await here.paste('p1', 'quorumcast run', 1)).toContain('ERR_DATA_DIR_LOCKED');
  if (process.getuid() === 0)
    expect((await here.look('p1', 'service', 'stop')).stderr).toContain("sudo -u '#65534'");

  // A mistaken request to join fails, and the definition leads back to the log.
  const join = `quorumcast service start --join ${here.peer('p1')} --digest ${'1'.repeat(64)}`;
  expect(await here.paste('p1', join, 78)).toContain('--set-aside');
  const failure = await here.paste('p1', `${join} --set-aside`, 1);
  expect(failure).toContain('ERR_UNREACHABLE');
  await here.paste('p1', /`(quorumcast service start .*?)` continues its log/.exec(failure)[1]);
  expect((await here.look('p1', 'send', 'second')).stdout).toContain('p1#2');

  // A key that others can read, and a damaged instruction.
  const [key] = readdirSync(here.path('p1', 'data/service/keys'));
  chmodSync(here.path('p1', 'data/service/keys', key), 0o660);
  const [, chmod] = /`(chmod .*?)`/.exec(await here.paste('p1', 'quorumcast service start', 78));
  await here.paste('p1', chmod);
  await here.down('p1');
  const path = here.path('p1', 'data/service/instruction.json');
  writeFileSync(path, readFileSync(path, 'utf8').replace('false', 'true'));
  here.up('p1');
  await here.idle(/is damaged/, 'p1');
  await here.paste('p1', start);

  // A change with a pause takes a new data directory, which nothing may forget.
  await here.paste(
    'p1',
    'quorumcast cluster init p1.card.json -n one --epoch 2 -o 2.json && quorumcast cluster sign 2.json',
  );
  await here.paste('p1', 'quorumcast service start 2.json --found', 78);
  await here.paste('p1', 'quorumcast service stop && quorumcast service start 2.json --found');
  await here.inEpoch(2, 'p1');
  expect(existsSync(here.path('p1', 'data/epoch-1.json'))).toBe(true);
  await here.down('p1');
  expect(await here.paste('p1', 'QUORUMCAST_SUPERVISED=false quorumcast run', 78)).toContain(
    'has a later log',
  );

  // A deleted log is not begun again, and the earlier one does not take its place.
  const later = readdirSync(here.path('p1', 'data/service')).filter((name) => /^data-\d+$/.test(name));
  for (const name of later) rmSync(here.path('p1', 'data/service', name), { recursive: true });
  here.up('p1');
  await here.idle(/has lost its log/, 'p1');
  expect(await here.paste('p1', 'quorumcast service start 2.json --found', 78)).toContain(
    'has lost that log',
  );
  expect(await here.paste('p1', start, 78)).toContain('cannot begin it again');
  await here.down('p1');
  rmSync(path);
  here.up('p1');
  await here.idle(/is missing/, 'p1');
  expect(here.exits('p1')).toBe(0);
});

test('a service warns if a variable overrides the data directory in its settings', async () => {
  const here = new Services();
  await here.install('p1');
  // The folder cannot be made, so the process ends.
  expect(await here.paste('p1', 'QUORUMCAST_DATA_DIR=../etc/data quorumcast run || true')).toContain(
    `QUORUMCAST_DATA_DIR overrides dataDir ${here.path('p1', 'data')}`,
  );
});

test('a founder whose log is deleted stays idle, although it was told to found', {
  timeout: 120_000,
}, async () => {
  const here = await founded();
  await here.paste('p1', 'quorumcast service start cluster.json --found');
  await here.down('p1');
  for (const name of readdirSync(here.path('p1', 'data')))
    if (name !== 'service') rmSync(here.path('p1', 'data', name), { recursive: true });
  here.up('p1');
  expect(await here.paste('p1', 'quorumcast service start', 78)).toMatch(/has lost its log.*--lost/s);

  // Another founding needs --set-aside, and the way back to an earlier one does too.
  for (const epoch of [2, 3])
    await here.paste(
      'p1',
      `quorumcast cluster init p1.card.json -n one --epoch ${epoch} -o ${epoch}.json && quorumcast cluster sign ${epoch}.json`,
    );
  expect(await here.paste('p1', 'quorumcast service start 3.json --found', 78)).toContain('has lost the log');
  await here.paste('p1', 'quorumcast service start 3.json --found --set-aside');
  await here.paste('p1', 'quorumcast service stop && quorumcast service start 2.json --found', 78);
});

test('a survivor is told which of its messages a recovery makes void, and can still save them afterwards', async () => {
  const here = await founded();
  const send = async (...texts: string[]) => {
    for (const text of texts) await here.look('p1', 'send', text);
    await here.until('p1', async () => {
      const { order, record } = await here.get('p1', '/v1/status');
      return record.certified === order.ordered;
    });
  };
  const renew = `quorumcast service stop && quorumcast keygen p1 --address ${here.peer('p1')}`;
  here.provide('p1', here.path('p1', 'work/cluster.json'));
  await here.paste('p1', 'rm cluster.json && quorumcast service start --found');
  await send('kept');
  await here.paste('p1', 'quorumcast backup backup && quorumcast cluster propose --window 32 --wait');
  await send('second', 'third');
  const { ordered } = (await here.get('p1', '/v1/status')).order;
  await here.paste('p1', `quorumcast backup newer && ${renew}`);

  const warning = `log reaches index ${ordered}, and this recovery keeps it only up to 1:`;
  const made = await here.paste('p1', 'quorumcast cluster recover p1.card.json --from backup --yes');
  expect.soft(made).toContain(warning);
  expect.soft(made).toContain('no source reaches epoch 2');
  expect.soft(await here.paste('p1', 'quorumcast cluster sign recovered.json')).toContain(warning);
  const started = await here.paste('p1', 'quorumcast service start recovered.json --from-backup backup');
  expect(started).toContain(warning);
  await send('after the mistake');

  // A newer backup that turns up now needs no option, and a folder without settings is told of the later log too.
  const recover = 'quorumcast cluster recover p1.card.json';
  await here.paste('p1', renew);
  expect
    .soft(await here.paste('p1', `${recover} --from newer --out newer.json || true`))
    .toContain('log reaches index 2, and this recovery keeps it only up to 1:');
  const elsewhere = `env -u QUORUMCAST_CONFIG ${recover} --from ../data --cluster ../etc/cluster.json --out elsewhere.json --yes`;
  expect.soft(await here.paste('p1', elsewhere)).toMatch(/has a later log, of epoch 2.*VOID/);

  // The second recovery keeps more than the first has ordered, and still makes that void.
  const [, again] = /`(quorumcast cluster recover .*?)`/.exec(started);
  const corrected = await here.paste('p1', again.replace('CARD...', 'p1.card.json'));
  expect(corrected).toContain(`kept: all up to index ${ordered}`);
  expect(corrected).toContain('log reaches index 2, and this recovery keeps it only up to 1:');
  await here.paste('p1', 'quorumcast cluster sign again.json');
  const start = 'quorumcast service start again.json --from-backup backup-of-data';
  await here.paste('p1', start);
  expect(await here.paste('p1', start)).not.toContain('VOID');
  expect((await here.look('p1', 'send', 'fourth')).stdout).toContain(`p1#${ordered + 1}`);

  // At the next loss the first log has nothing to give. The installed definition is refused, and the printed command keeps all.
  await send('fifth');
  await here.paste('p1', `${renew} && mkdir later`);
  const habit =
    'quorumcast cluster recover ../p1.card.json --from ../../data --cluster ../../etc/cluster.json';
  const refusal = await here.paste('p1', `cd later && ${habit}`, 1);
  expect(refusal).toContain('would make 2 messages VOID, and regain none');
  expect(readdirSync(here.path('p1', 'work/later'))).toEqual([]);
  const [, right] = /`(quorumcast cluster recover .*?)`/.exec(refusal);
  expect(await here.paste('p1', `cd later && ${right}`)).toContain(`kept: all up to index ${ordered + 2}`);
});

test('a recovery that loses more than it regains asks at a terminal, and nowhere else', async () => {
  const here = await founded();
  const sendAndStop = async (...texts: string[]) => {
    for (const text of texts) await here.look('p1', 'send', text, '--wait', 'ordered');
    await here.until('p1', async () => {
      const { order, record } = await here.get('p1', '/v1/status');
      return record.certified === order.ordered;
    });
    await here.paste('p1', `quorumcast service stop && quorumcast keygen p1 --address ${here.peer('p1')}`);
  };
  await here.paste(
    'p1',
    'quorumcast service start cluster.json --found && quorumcast send kept --wait certified && quorumcast backup backup',
  );
  await sendAndStop('dropped');
  const stale = 'cluster recover p1.card.json --from backup';
  expect(await here.answer('p1', stale, '\n')).toMatchObject({
    code: 130,
    stderr: expect.stringContaining('make 1 message VOID, and regain none. Continue?'),
  });
  // A script cannot confirm, whatever it pipes into the command.
  for (const line of [`quorumcast ${stale}`, `echo yes | quorumcast ${stale}`, `quorumcast ${stale} --json`])
    expect(await here.paste('p1', line, 64)).toMatch(/make 1 message VOID.*--yes/s);
  expect(readdirSync(here.path('p1', 'work'))).not.toContain('recovered.json');
  await here.paste('p1', `quorumcast ${stale} --yes && quorumcast cluster sign recovered.json`);
  await here.paste('p1', 'quorumcast service start recovered.json --from-backup backup');
  await sendAndStop('one', 'two', 'three');

  const habit = 'cluster recover p1.card.json --from ../data --cluster cluster.json --out';
  const before = readdirSync(here.path('p1', 'work'));
  const declined = await here.answer('p1', `${habit} right.json`, 'n\n');
  expect(declined).toMatchObject({
    code: 130,
    stderr: expect.stringContaining('make 3 messages VOID, and regain 1. Continue?'),
  });
  expect(readdirSync(here.path('p1', 'work'))).toEqual(before);
  const [, right] = /`(quorumcast cluster recover .*?)`/.exec(declined.stderr);
  expect(await here.paste('p1', `${right} && rm -r backup-of-data`)).toContain('kept: all up to index 4');

  expect(await here.paste('p1', `quorumcast ${habit} script.json --yes`)).toContain(
    'kept: all up to index 2',
  );
  expect((await here.answer('p1', `${habit} confirmed.json`, 'yes\n')).code).toBe(0);
  expect((await here.answer('p1', `${habit} unasked.json --yes`, '')).code).toBe(0);
});

test('a new member checks its backup and its settings before it signs, and keeps its log when the request is repeated', async () => {
  const here = await founded('--rules sum.rules');
  await here.paste('p1', 'quorumcast service start cluster.json --found');
  await here.install('p2');
  here.up('p2');
  const keygen = `quorumcast keygen p2 --address ${here.peer('p2')}`;
  await here.paste('p2', keygen);
  here.pass('p2.card.json', 'p2', 'p1');
  const proposed = await here.paste('p1', 'quorumcast cluster propose p2.card.json');
  const [, digest] = /whole digest: (\w{64})/.exec(proposed);
  const join = `quorumcast service start --join ${here.peer('p1')} --digest ${digest}`;
  expect(await here.paste('p2', `${join} --from-backup .`, 78)).toContain('holds no finished backup');
  const file = here.path('p2', 'etc/quorumcast.json');
  const settings = JSON.parse(readFileSync(file, 'utf8'));
  writeFileSync(here.path('p2', 'work/sum.mjs'), `export default ${SUM};`);
  const signIn = { issuer: 'https://id.example', audience: 'shop', secretFile: 'none', roles: { a: ['b'] } };
  for (const [wrong, cause] of [
    [{ machines: ['../work/sum.mjs'] }, 'have agreed on the rules of "sum"'],
    [{ signIn, public: { listen: '127.0.0.1:0' } }, 'signIn.secretFile'],
  ] as const) {
    writeFileSync(file, JSON.stringify({ ...settings, ...wrong }));
    expect(await here.paste('p2', join, 78)).toContain(cause);
  }
  writeFileSync(file, JSON.stringify(settings));
  expect(await here.get('p1', '/v1/epochs')).toMatchObject({ epoch: 1 });

  // Neither the wrong folder nor a key that was made after the card was sent is in the way.
  await here.paste('p2', `${keygen} && ${join}`);
  await here.inEpoch(2, 'p1', 'p2');
  const logs = () => readdirSync(here.path('p2', 'data/service')).filter((name) => /^data-\d+$/.test(name));
  const before = logs();
  await here.paste('p2', `${join} --set-aside`);
  await here.paste(
    'p2',
    'quorumcast wait --ready && quorumcast cluster fetch --out now.json && quorumcast service start now.json',
  );
  await here.paste('p2', `${join} --set-aside`);
  await here.inEpoch(2, 'p1', 'p2');
  expect(logs()).toEqual(before);

  const backupOf = () =>
    JSON.parse(readFileSync(here.path('p2', 'data/service/instruction.json'), 'utf8')).fromBackup;
  await here.paste('p2', `quorumcast service start --from-backup . && ${join}`);
  expect(backupOf()).toBe(here.path('p2', 'work'));
  await here.paste('p2', 'quorumcast service start --no-from-backup');
  expect(backupOf()).toBeUndefined();
});
