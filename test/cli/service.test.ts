import { chownSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { freePorts } from '../../src/cli/member/ports.ts';
import { ServiceFolder } from '../../src/cli/service/folder.ts';
import { IdleServer } from '../../src/cli/service/idle-server.ts';
import { ownKeys } from '../../src/cli/service/own-keys.ts';
import { planToJoin } from '../../src/cli/service/plan.ts';
import { writableService } from '../../src/cli/service/settings.ts';
import { type Supervision, supervise } from '../../src/cli/service/supervise.ts';
import { generateIdentity, writeIdentity } from '../../src/clusters/host/membership/identity/identity.ts';
import { loadConfig } from '../../src/clusters/server/config/load.ts';
import { QuorumcastError } from '../../src/host/platform/errors.ts';
import { quorumcast, temporaryFolder } from '../kit/cli.ts';

/** A folder with the settings and the key of a supervised member. */
async function installed() {
  const cwd = temporaryFolder();
  const http = { listen: `127.0.0.1:${(await freePorts(1))[0]}` };
  const settings = { identity: 'p1.key', dataDir: 'data', supervised: true, http };
  writeFileSync(join(cwd, 'quorumcast.json'), JSON.stringify(settings));
  await writeIdentity(generateIdentity('p1'), join(cwd, 'p1.key'));
  const folder = new ServiceFolder(join(cwd, 'data'));
  await folder.make();
  return { cwd, folder };
}

/** Runs the service of `installed` with this in place of its node. Resolves to the error with which it ends. */
function serving({ cwd, folder }, runNode) {
  const ending = new AbortController();
  const load = () => loadConfig({ cwd, env: {}, flags: {} });
  const logger = { info: () => undefined, error: () => undefined };
  const ended = supervise({ folder, load, logger, runNode }, ending.signal).catch((error) => error);
  onTestFinished(async () => {
    ending.abort();
    await ended;
  });
  return ended;
}

async function expectNamed(cwd: string, cause: string) {
  expect((await quorumcast(['status'], { cwd })).stderr).toContain(cause);
  const doctor = await quorumcast(['doctor'], { cwd });
  expect([doctor.code, doctor.stdout]).toEqual([1, expect.stringMatching(`FAIL +service .*${cause}`)]);
}

test('the approvals from before a member was supervised still bind its key', async () => {
  const { cwd } = await installed();
  writeFileSync(join(cwd, 'p1.key.approved'), 'an earlier approval');
  const keys = await ownKeys({ cwd, env: {} }, undefined);
  const notes = `${await keys.notePath(keys.main)}.approved`;
  expect(notes).toBe(join(cwd, 'data/service/key.approved'));
  expect(readFileSync(notes, 'utf8')).toBe('an earlier approval');
});

test('an idle service tells its cause only to those who have the token', async () => {
  const listen = `127.0.0.1:${(await freePorts(1))[0]}`;
  const token = 'a-token-of-thirty-two-characters';
  const server = new IdleServer(() => ({ state: 'failed', message: '/secret is damaged', hint: '' }));
  await server.open(listen, token);
  onTestFinished(() => server.close());
  const tells = async (path: string, given: string) => {
    const response = await fetch(`http://${listen}${path}`, {
      headers: { authorization: `Bearer ${given}` },
    });
    return (await response.text()).includes('/secret');
  };
  for (const path of ['/readyz', '/v1/status'])
    expect([await tells(path, token), await tells(path, token.toUpperCase())]).toEqual([true, false]);
});

test('the tenth data directory is newer than the ninth', async () => {
  const { folder } = await installed();
  for (const name of ['data-10', 'data-9']) mkdirSync(join(folder.dir, name));
  expect(await folder.dataDirs()).toEqual(['.', 'service/data-9', 'service/data-10']);
  expect(await folder.nextSerial()).toBe(11);
});

test("root may not write into another user's service folder, and that user may", async () => {
  const { cwd, folder } = await installed();
  if (process.getuid() === 0) chownSync(folder.dir, 1_000, 1_000);
  const loaded = await loadConfig({ cwd, env: {}, flags: {} });
  const user = vi.spyOn(process, 'geteuid').mockReturnValue(0);
  onTestFinished(() => user.mockRestore());
  await expect(writableService(loaded)).rejects.toMatchObject({ code: 'ERR_DATA_DIR' });
  user.mockReturnValue(1_000);
  expect(await writableService(loaded)).toBeInstanceOf(ServiceFolder);
});

test('a repeated request to join sets its data directory aside only if that was refused', async () => {
  const { cwd, folder } = await installed();
  const { config } = await loadConfig({ cwd, env: {}, flags: {} });
  const request = { join: '127.0.0.1:1', digest: 'ab'.repeat(32) };
  const plan = () => planToJoin({ config, folder, setAside: true }, request);
  const first = await plan();
  const serial = await folder.instruct({ ...first, stopped: false });
  mkdirSync(join(folder.root, first.data, 'history'), { recursive: true });
  const failWith = (code) => folder.writeReport({ serial, state: 'failed', code, message: '', hint: '' });
  await failWith('ERR_UNREACHABLE');
  expect((await plan()).data).toBe(first.data);
  await failWith('ERR_STORAGE_CORRUPT');
  expect((await plan()).data).not.toBe(first.data);
});

test('status and doctor name the failure of a service between two processes, and while the next one starts', async () => {
  const member = await installed();
  await member.folder.instruct({ stopped: false, data: '.', key: '00' });
  const taken = new QuorumcastError('ERR_ADDRESS_IN_USE', 'port 7400 is taken');
  expect(await serving(member, () => Promise.reject(taken))).toBe(taken);
  expect((await quorumcast(['status'], { cwd: member.cwd })).stderr).toContain('port 7400 is taken');
  // The cause may be gone, and a script may wait for `doctor` before it starts the service. So the other checks decide.
  const { stdout } = await quorumcast(['doctor'], { cwd: member.cwd });
  expect(stdout).toMatch(/note +service .*port 7400 is taken/);
  expect(stdout).toMatch(/FAIL +cluster/);

  let service: Supervision | undefined;
  void serving(member, (_, supervision, signal) => {
    service = supervision;
    return new Promise((resolve) => signal.addEventListener('abort', () => resolve(undefined)));
  });
  await vi.waitUntil(() => service, 60_000);
  await expectNamed(member.cwd, 'starting again after: port 7400 is taken');
  await service.onRunning();
  expect(await member.folder.lastFailure()).toBeUndefined();
});

test('on a full disk a service stays up, and names the cause although it cannot save its report', async () => {
  const member = await installed();
  await member.folder.instruct({ stopped: false, data: '.', key: '00' });
  const cause = Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
  member.folder.writeReport = () => Promise.reject(cause);
  const runNode = vi.fn(() =>
    Promise.reject(new QuorumcastError('ERR_STORAGE_FAILED', 'the disk is full', { cause })),
  );
  void serving(member, runNode);
  await vi.waitUntil(() => runNode.mock.calls.length > 0, 60_000);
  await expectNamed(member.cwd, 'the disk is full');
});
