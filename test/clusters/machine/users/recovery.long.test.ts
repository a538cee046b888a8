import { join } from 'node:path';
import { expect, test } from 'vitest';
import { machinesOf } from '../../../../src/clusters/member/replicate.ts';
import { buildRules } from '../../../../src/index.ts';
import { auditor } from '../../../cli/replay/kit.ts';
import { AgreedBank } from '../../../kit/deployment.ts';
import { newClient } from '../../../kit/signing.ts';
import { ROOT } from '../../../kit/tree.ts';

const [ANNA, BEN] = ['a'.repeat(32), 'b'.repeat(32)];
const SESSION_MS = 30_000;

class Notes extends AgreedBank {
  static async open(file: Uint8Array) {
    const cluster = new Notes(4, { rules: { notes: file } });
    cluster.killAtEnd();
    await cluster.run();
    return cluster;
  }

  machine(name: string) {
    const node = this.node(name);
    return node && machinesOf(node).get('notes');
  }
}

test("sessions, revocations and a member's fingerprint outlast a recovery, and are replayed", async () => {
  const { file } = await buildRules(join(ROOT, 'test/clusters/machine/users/notes.ts'));
  let bank = await Notes.open(file);
  await bank.inVersion(1);
  const byMember = (command: object) => bank.settle(bank.machine('p1').submit(command));
  async function byKey(device, command: object) {
    const { clients } = bank.machine('p2');
    const seal = { log: clients.logName(), now: bank.status('p2').now, version: 1 };
    return bank.settle(clients.relay(device.sign(seal, command)));
  }
  async function signIn(user: string, device = newClient(), fingerprint = '1'.repeat(32)) {
    const grant = { roles: [], claims: {}, issuedAt: 1, lifeMs: SESSION_MS, fingerprint };
    await byMember({ type: '$users.vouch', user, key: device.key, ...grant });
    return (await byKey(device, { type: '$users.accept', member: 'p1', user })).result;
  }
  const [laptop, phone] = [newClient(), newClient()];
  const anna = await signIn(ANNA, laptop);
  await signIn(ANNA, phone);
  await byKey(phone, { type: '$users.signOut' });
  await byMember({ type: '$users.revoke', user: BEN });

  // Every member gets a new key, and all but p0 an empty disk.
  const backup = await bank.backUp('p0', await bank.snapshot('p0'));
  const { next, result } = await bank.recover(4, 2, { backups: [backup] });
  bank = next;
  bank.killAtEnd();
  bank.resume();
  await bank.inVersion(1);
  expect((await signIn(ANNA)).id).toBe(anna.id);
  expect((await byKey(laptop, { type: 'who' })).result).toEqual(anna);
  await expect(signIn(ANNA, phone)).rejects.toMatchObject({ code: 'token-used' });
  await expect(signIn(BEN)).rejects.toMatchObject({ code: 'revoked' });
  await expect(signIn(ANNA, newClient(), '2'.repeat(32))).rejects.toMatchObject({ code: 'other-secret' });
  const hasEnded = () => bank.machine('p1').get(['$users', 'key', laptop.key]).endsAt === undefined;
  await bank.until(hasEnded, 2 * SESSION_MS);
  expect(await byKey(laptop, { type: 'who' })).toMatchObject({ refused: 'signed-out' });
  // The replay needs the signatures of the last outcome at p0 too.
  await bank.pass(1_000);

  const recovered = await bank.backUp('p0', await bank.snapshot('p0'), backup);
  const audit = await auditor(result.definition).text(recovered);
  expect(audit, audit.stdout + audit.stderr).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/equal +\d+ commands/),
  });
});
