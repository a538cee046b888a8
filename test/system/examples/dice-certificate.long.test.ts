// Three TLS libraries judge the certificate of `npm run phones`.
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { certificateFor } from '../../../template-group/server/certificate.js';
import { temporaryFolder } from '../../kit/folder.ts';

const ADDRESS = '192.168.1.20';
const SERVER_PURPOSE = '1.3.6.1.5.5.7.3.1';

function run(cwd: string, command: string): void {
  const [program, ...args] = command.split(' ');
  const { status, stdout, stderr } = spawnSync(program, args, { cwd, encoding: 'utf8' });
  expect(status, stdout + stderr).toBe(0);
}

test.for([
  [
    'OpenSSL',
    'openssl',
    [`verify -x509_strict -purpose sslserver -verify_ip ${ADDRESS} -CAfile authority cert`],
  ],
  [
    'GnuTLS',
    'certtool',
    [
      `--verify --load-ca-certificate authority --infile cert --verify-hostname ${ADDRESS} --verify-purpose ${SERVER_PURPOSE}`,
    ],
  ],
  [
    'NSS',
    'certutil',
    [
      '-N -d . --empty-password',
      '-A -d . -n authority -t C,, -i authority',
      '-A -d . -n cert -t ,, -i cert',
      '-V -d . -n cert -e -u V',
    ],
  ],
] as const)('%s accepts it from a trusted authority', async ([, program, steps], { skip }) => {
  // Other systems have unrelated programs of these names.
  skip(
    process.platform !== 'linux' || spawnSync(program, ['--help']).error !== undefined,
    `${program} is not installed`,
  );
  const folder = temporaryFolder();
  const created = await certificateFor([ADDRESS, '10.0.0.2'], join(folder, 'stored.json'));
  for (const name of ['cert', 'authority']) writeFileSync(join(folder, name), created[name]);
  for (const step of steps) run(folder, `${program} ${step}`);
});

test('a stored certificate with a name outside the constraints is replaced', async () => {
  const folder = temporaryFolder();
  run(
    folder,
    `openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out cert -subj /CN=server -addext subjectAltName=IP:${ADDRESS}`,
  );
  const cert = readFileSync(join(folder, 'cert'), 'utf8');
  writeFileSync(join(folder, 'stored.json'), JSON.stringify({ cert }));
  expect((await certificateFor([ADDRESS], join(folder, 'stored.json'))).cert).not.toBe(cert);
});
