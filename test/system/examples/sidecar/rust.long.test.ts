// The Rust client makes a FROST key and signs, as real processes at a real relay.
import { execFile, spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { readKey } from '../../../../examples/sidecar/folder.ts';
import { exchange } from '../../../../examples/signing/exchange.ts';
import { encodeBatch } from '../../../../src/base/codec/batch.ts';
import { encodeFrame } from '../../../../src/base/codec/message-codec.ts';
import { PayloadHasher, portableSha256 } from '../../../../src/base/crypto/digest.ts';
import { PLATFORM } from '../../../../src/group/platforms/node.ts';
import { startGroup } from '../../../../src/group/start.ts';
import { webSocketTransport } from '../../../../src/group.ts';
import { until } from '../../../kit/until.ts';
import { bytes, framed, isValid, NAMES } from '../signing/parties.ts';
import { EXAMPLE, parties, start } from './kit.ts';

const CRATE = join(EXAMPLE, 'rust');
const TARGET = process.env.CARGO_TARGET_DIR ?? join(CRATE, 'target');
const hasCargo = spawnSync('cargo', ['--version']).status === 0;
if (!hasCargo) process.stderr.write('The Rust client was NOT tried: there is no `cargo` here.\n');

const frost = (...args: string[]) => start(join(TARGET, 'debug/frost-sidecar'), args);
const sharesIn = (dir) => readdirSync(dir).filter((name) => name.startsWith('share'));

describe.runIf(hasCargo)('the Rust client', () => {
  beforeAll(() => promisify(execFile)('cargo', ['build', '--locked'], { cwd: CRATE }), 1_200_000);

  test('refuses the name after kill -9, makes a 2-of-3 key under a new one, and signs', async () => {
    const { dirOf, members, settingsFile } = await parties(NAMES);
    const keygen = (name, run) => frost('keygen', dirOf(name), settingsFile(run), '2');
    const killed = keygen('ben', 'keygen 1');
    await until(() => readdirSync(join(dirOf('ben'), 'used-names')).length > 0, 300_000);
    killed.child.kill('SIGKILL');
    expect((await killed.ended).stderr).toContain('ends without `close`');
    expect(await keygen('ben', 'keygen 1').ended).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('ERR_NAME_USED'),
    });

    const made = await Promise.all(NAMES.map((name) => keygen(name, 'keygen 2').ended));
    expect(made).toEqual(NAMES.map(() => ({ code: 0, stdout: made[0].stdout, stderr: '' })));
    const signing = settingsFile('signing 1', { members: { anna: members.anna, cleo: members.cleo } });
    const signed = await Promise.all(
      ['anna', 'cleo'].map((name) => frost('sign', dirOf(name), signing, 'keygen 2', 'pay 5 €').ended),
    );
    expect(signed).toEqual([0, 1].map(() => ({ code: 0, stdout: signed[0].stdout, stderr: '' })));
    const verifies = (text) =>
      isValid(made[0].stdout.trim(), bytes(text), Buffer.from(signed[0].stdout.trim(), 'hex'));
    expect([verifies('pay 5 €'), verifies('pay 6 €')]).toEqual([true, false]);
  });

  /** Cleo joins correctly. She then gives Anna and Ben these commitments, and votes for each where she has sent it. */
  async function withFaces(faces: string[], timeoutMs: number) {
    const { dirOf, members, settings, settingsFile } = await parties(NAMES);
    const file = settingsFile('keygen 1', { timeoutMs });
    const honest = ['anna', 'ben'].map((name) => frost('keygen', dirOf(name), file, '2').ended);
    const transport = webSocketTransport(settings('keygen 1').relays[0]);
    const options = { name: 'keygen 1', members, key: readKey(dirOf('cleo')), transport };
    let parts: object;
    const group = await startGroup({ ...options, unanimous: true, quotaBytes: 2 ** 24 }, PLATFORM, {
      // A liar is not stopped by its own lies.
      hooks: () => ({ participant: (own) => own }),
      onStarted: (started) => {
        parts = started;
      },
    });
    onTestFinished(() => group.close({ timeoutMs: 100 }));
    await exchange(group, 'session id', { toAll: new Uint8Array(32) });
    const { node, links, plan } = parts;
    // Her own member must not use the instance, so it sends nothing of its stream any more.
    node.member.mark = () => [];
    const { base, open } = node.member.held(plan.self);
    const place = { kind: 'instance', sender: plan.self, instance: base + open };
    for (const [to, face] of faces.entries()) {
      const payload = encodeBatch([framed('commit', bytes(face))]);
      const digest = new PayloadHasher(portableSha256, plan.cluster.digest).digest(
        plan.self,
        place.instance,
        payload,
      );
      for (const body of [
        { kind: 'initial', payload },
        { kind: 'echo', digest },
        { kind: 'ready', digest },
      ])
        links.send(to, encodeFrame(1, { ...place, body }));
    }
    const outcomes = await Promise.all(honest);
    expect(['anna', 'ben'].flatMap((name) => sharesIn(dirOf(name)))).toEqual([]);
    return outcomes.map(({ code, stderr }) => [code, stderr]);
  }

  test('never gets the commitment of a dealer who shows two faces, and saves no share', async () => {
    const lacking = [1, expect.stringMatching(/round "commit" lacks the messages of (\w+, )?cleo/)];
    expect(await withFaces(['one', 'two'], 30_000)).toEqual([lacking, lacking]);
  });

  test('gets it if the dealer shows one', async () => {
    const outcomes = await withFaces(['one', 'one'], 120_000);
    expect(outcomes).toContainEqual([1, expect.stringContaining('the message of cleo is invalid')]);
  });
});
