import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { serializeClusterDefinition } from '../../../src/clusters/host/membership/definition/definition.ts';
import { writeIdentity } from '../../../src/clusters/host/membership/identity/identity.ts';
import { generateIdentity, initCluster, makeCard, signCluster, VERSION } from '../../../src/index.ts';
import { temporaryFolder } from '../../kit/cli.ts';
import { ROOT } from '../../kit/tree.ts';
import { CAN_CONTAIN, Container, type ContainerOptions, type User } from '../deploy/container.ts';

// Each file of deploy/ that starts a member is started as its system starts it: the very command, user, groups,
// environment, modes of files and signals, in namespaces. It takes root, and is left out where there is none.

function deployed(name: string): string {
  return readFileSync(join(ROOT, 'deploy', name), 'utf8');
}

/** A folder with a cluster of one member, and its key under this name. */
async function founded(name: string, keyFile: string): Promise<string> {
  const dir = temporaryFolder();
  const identity = generateIdentity(name);
  const card = makeCard(identity, [`${name}.example:7400`]);
  const cluster = signCluster(initCluster([card], { name: 'one' }), identity);
  writeFileSync(join(dir, 'cluster.json'), serializeClusterDefinition(cluster));
  await writeIdentity(identity, join(dir, keyFile));
  return dir;
}

/** An empty folder in which a system puts something, with the owner and mode that it gives. */
function volume(uid: number, gid: number, mode: number): string {
  const dir = temporaryFolder();
  own(dir, uid, gid, mode);
  return dir;
}

function own(path: string, uid: number, gid: number, mode: number): void {
  chownSync(path, uid, gid);
  chmodSync(path, mode);
}

/** Runs a member until it is ready and has delivered a message; then stops it. */
async function runMember(options: ContainerOptions, healthy: (member: Container) => void): Promise<void> {
  const member = new Container(options);
  await member.said('"event":"service.idle"');
  expect(member.run('quorumcast', 'service', 'start', '--found')).toMatchObject({ code: 0 });
  await member.said('"event":"node.listening"');
  healthy(member);
  const sent = member.run('quorumcast', 'send', 'hello');
  expect(sent.text).toContain('delivered');
  member.signal('SIGTERM');
  const { code, text } = await member.ended;
  expect(code, text).toBe(0);
  expect(text).not.toMatch(/"level":"(warn|error)"/);
}

describe.runIf(CAN_CONTAIN)('a member starts, is healthy, delivers and stops on request with', () => {
  test('compose.json', async () => {
    const { services } = JSON.parse(deployed('compose.json'));
    const etc = await founded('acme', 'member.key');
    chownSync(join(etc, 'member.key'), 1_000, 1_000);
    chmodSync(etc, 0o755);
    // A new volume belongs to root.
    const sources: Record<string, string> = {
      './etc': etc,
      data: volume(0, 0, 0o755),
      work: volume(0, 0, 0o755),
      token: volume(0, 0, 0o755),
    };
    const start = (name: string, command: readonly string[]): ContainerOptions => {
      const { user, environment = {}, volumes } = services[name];
      const [uid, gid] = user.split(':').map(Number);
      const mounts = volumes.flatMap((text: string) => {
        const [source = '', target = '', mode] = text.split(':');
        const known = sources[source];
        return known === undefined ? [] : [[target, { source: known, readOnly: mode === 'ro' }]];
      });
      return { user: { uid, gid }, env: environment, mounts: Object.fromEntries(mounts), command };
    };
    const prepared = await new Container(start('prepare', services.prepare.entrypoint)).ended;
    expect(prepared).toEqual({ code: 0, text: '' });

    await runMember(start('node', imageCommand()), (member) => {
      const [kind, ...check] = services.node.healthcheck.test;
      expect(kind).toBe('CMD');
      // Compose fills in the variable. This member is alone, so it cannot have the default margin.
      const withMargin = (margin: string) =>
        check.map((word: string) => word.replace(/^\$\{MARGIN:-1\}$/, margin));
      expect(member.run(...withMargin('0'))).toMatchObject({ code: 0 });
      expect(member.run(...withMargin('1'))).toMatchObject({ code: 64 });
    });

    const { credentials_file: tokenFile } = JSON.parse(deployed('prometheus.json')).scrape_configs[0]
      .authorization;
    const read = await new Container(start('prometheus', ['cat', tokenFile])).ended;
    expect(read.text).toMatch(/^[0-9a-f]{64}\n$/);
    // Once more: the token stays.
    await new Container(start('prepare', services.prepare.entrypoint)).ended;
    expect(await new Container(start('prometheus', ['cat', tokenFile])).ended).toEqual(read);
  });

  test('kubernetes.json', async () => {
    const { items } = JSON.parse(deployed('kubernetes.json'));
    const { spec } = items.find((item: { kind: string }) => item.kind === 'StatefulSet').spec.template;
    const { runAsUser: uid, fsGroup } = spec.securityContext;
    const [container] = spec.containers;
    const pod = 'quorumcast-0';
    const files = await founded(pod, `${pod}.key`);
    writeFileSync(join(files, 'token'), 'a-token-of-thirty-two-characters', { mode: 0o600 });
    // A secret belongs to root and to the group of the pod, which may read it whatever `defaultMode` says.
    const secretOf = (name: string): string => {
      const dir = volume(0, fsGroup, 0o2755);
      writeFileSync(join(dir, name), readFileSync(join(files, name)));
      own(join(dir, name), 0, fsGroup, 0o440);
      return dir;
    };
    const sources: Record<string, string> = {
      cluster: files,
      keys: secretOf(`${pod}.key`),
      token: secretOf('token'),
      data: volume(0, fsGroup, 0o2775),
    };
    chmodSync(files, 0o755);
    const env: Record<string, string> = {};
    for (const { name, value, valueFrom } of container.env) {
      if (valueFrom?.fieldRef.fieldPath === 'metadata.name') env[name] = pod;
      else env[name] = value.replaceAll(/\$\(([A-Z_]+)\)/g, (_: string, other: string) => env[other] ?? '');
    }
    const mounts = container.volumeMounts.map(
      ({ name, mountPath, readOnly }: { name: string; mountPath: string; readOnly?: boolean }) => {
        return [mountPath, { source: sources[name], readOnly: readOnly === true }];
      },
    );
    const options = {
      // The image names no group in its list of users: the first one is that of root.
      user: { uid, gid: 0, groups: [fsGroup] },
      env,
      mounts: Object.fromEntries(mounts),
      readOnlyRoot: container.securityContext.readOnlyRootFilesystem,
      command: container.command,
    };
    await runMember(options, (member) => {
      // This member is alone. It never gets the margin, and passes all the same; but not while nothing listens.
      const { command } = container.startupProbe.exec;
      expect(member.run(...command)).toMatchObject({ code: 0, text: expect.stringContaining('margin 1') });
      expect(member.run(...command.map((word: string) => word.replace('7480', '7481'))).code).not.toBe(0);
      for (const probe of ['livenessProbe', 'readinessProbe']) {
        const { path, httpHeaders } = container[probe].httpGet;
        const headers = Object.fromEntries(
          httpHeaders.map(({ name, value }: { name: string; value: string }) => [name, value]),
        );
        const request = JSON.stringify({ port: 7480, path, headers, agent: false });
        const program = `require('node:http').get(${request}, (response) => {
          console.log(response.resume().statusCode);
        })`;
        expect(member.run('node', '--eval', program), probe).toEqual({ code: 0, text: '200\n' });
      }
    });
  });

  test('quorumcast.service', async () => {
    const unit = new Map<string, string[]>();
    for (const line of deployed('quorumcast.service').split('\n')) {
      const [, name, value = ''] = /^([A-Z][A-Za-z]+)=(.*)$/.exec(line) ?? [];
      if (name !== undefined) unit.set(name, [...(unit.get(name) ?? []), value]);
    }
    const only = (name: string): string => unit.get(name)?.join() ?? '';
    // The user that `useradd --system quorumcast` makes.
    const user: User = { uid: 997, gid: 997 };
    const state = volume(user.uid, user.gid, Number.parseInt(only('StateDirectoryMode'), 8));
    const etc = await founded('acme', 'acme.key');
    chownSync(join(etc, 'acme.key'), user.uid, user.gid);
    chmodSync(etc, 0o755);
    const settings = { cluster: 'cluster.json', identity: 'acme.key', supervised: true };
    writeFileSync(join(etc, 'quorumcast.json'), JSON.stringify(settings));
    const options = {
      user,
      env: Object.fromEntries((unit.get('Environment') ?? []).map((text) => text.split('='))),
      mounts: {
        '/etc/quorumcast': { source: etc, readOnly: true },
        [`/var/lib/${only('StateDirectory')}`]: { source: state },
      },
      // ProtectSystem=strict
      readOnlyRoot: true,
      command: only('ExecStart').split(' '),
    };
    await runMember(options, (member) => {
      expect(member.run('quorumcast', 'wait', '--ready', '--timeout', '20s').code).toBe(0);
    });
    expect(readdirSync(state)).toContain('epoch-1.json');
    expect(statSync(join(state, 'epoch-1.json')).uid).toBe(user.uid);

    // Of a wrong setting it is told by the code that does not start it again.
    writeFileSync(join(etc, 'quorumcast.json'), JSON.stringify({ ...settings, identity: 7 }));
    const { code } = await new Container(options).ended;
    expect(unit.get('RestartPreventExitStatus')).toContain(String(code));
  });
});

/** What the image runs by itself. */
function imageCommand(): readonly string[] {
  const lines = deployed('Containerfile').split('\n');
  return ['ENTRYPOINT ', 'CMD '].flatMap((word) => {
    const line = lines.find((each) => each.startsWith(word)) ?? '';
    return JSON.parse(line.slice(word.length)) as string[];
  });
}

test('Containerfile: the compiler leaves the image, and nothing that the program needs', () => {
  const { packages } = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8'));
  // npm removes a package that is `devOptional` only if both kinds are omitted, and lmdb is optional.
  expect(packages['node_modules/typescript'].devOptional).toBe(true);
  expect(packages['node_modules/lmdb'].optional).toBe(true);
  const commands = deployed('Containerfile').replaceAll(/^#.*/gm, '');
  expect(commands).toMatch(
    /npm prune --omit=dev [^&]+&& rm -rf node_modules\/typescript node_modules\/@typescript /,
  );
  expect(commands).not.toContain('--omit=optional');
});

test('Containerfile: the copied files are enough to build the program, and contain no secret', () => {
  const image = temporaryFolder();
  const [, stage = ''] = deployed('Containerfile').split(/\nFROM .*\n/);
  for (const line of stage.split('\n').filter((each) => each.startsWith('COPY '))) {
    const [target = '', ...sources] = line.split(' ').slice(1).reverse();
    for (const source of sources) {
      // Never a folder in which people keep their keys.
      expect(['.', './', 'deploy', 'deploy/']).not.toContain(source);
      const path = /^\.?\/$|\/$/.test(target) ? join(image, target, basename(source)) : join(image, target);
      cpSync(join(ROOT, source), path, { recursive: true });
    }
  }
  // In the place of what `npm ci` fetches.
  symlinkSync(join(ROOT, 'node_modules'), join(image, 'node_modules'));
  const built = spawnSync('npm', ['run', '--silent', 'prepare'], { cwd: image, encoding: 'utf8' });
  expect(`${built.stdout}${built.stderr}`).toBe('');
  const told = spawnSync(join(image, 'dist/command/main.js'), ['version'], { encoding: 'utf8' });
  expect(told.stdout).toContain(`quorumcast ${VERSION} `);
  for (const kept of ['examples/demo.txt', 'package.json', 'LICENSE'])
    expect(existsSync(join(image, kept))).toBe(true);
});
