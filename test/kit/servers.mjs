// Real servers for tests and benchmarks: each on a free port of loopback, with its data in a temporary folder.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  appendFileSync,
  chownSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { freePorts } from '../../dist/cli/member/ports.js';

/** The password of the user `app`. */
export const PASSWORD = 'correct-horse-battery';
/** PostgreSQL refuses to run as root. */
const NOBODY = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;

/** @param {string} name @param {readonly string[]} [folders] Where Debian puts it, which is not on the PATH. */
function find(name, folders = []) {
  const all = [...(process.env['PATH'] ?? '').split(delimiter), ...folders];
  return all.map((folder) => join(folder, name)).find((path) => existsSync(path));
}

function findInitdb() {
  const versions = existsSync('/usr/lib/postgresql') ? readdirSync('/usr/lib/postgresql') : [];
  return find('initdb', versions.map((version) => `/usr/lib/postgresql/${version}/bin`).reverse());
}

export const PROGRAMS = {
  PostgreSQL: findInitdb,
  NATS: () => find('nats-server', ['/usr/sbin']),
  nginx: () => find('nginx', ['/usr/sbin']),
  Caddy: () => find('caddy'),
};

/** Whether this server is installed. If not it says so, or throws with QUORUMCAST_SERVERS=required. @param {keyof typeof PROGRAMS} name */
export function isInstalled(name) {
  if (PROGRAMS[name]() !== undefined) return true;
  const text = `${['nginx', 'Caddy'].includes(name) ? 'The relay behind' : 'The bridge to'} ${name} was NOT tried: that server is not installed here.`;
  if (process.env['QUORUMCAST_SERVERS'] === 'required') throw new Error(text);
  process.stderr.write(`${text}\n`);
  return false;
}

/**
 * Starts a server, and resolves once it has printed that it is ready.
 * @param {string} program @param {readonly string[]} args @param {RegExp} ready @param {NodeJS.Signals} ending @param {object} [options]
 */
export async function startServer(program, args, ready, ending, options = {}) {
  const child = spawn(program, args, { ...options, stdio: ['ignore', 'pipe', 'pipe'] });
  const closed = once(child, 'close');
  const atExit = () => child.kill(ending);
  process.on('exit', atExit);
  let said = '';
  await new Promise((resolve, reject) => {
    const hear = (/** @type {Buffer} */ chunk) => {
      said = (said + chunk).slice(-100_000);
      if (ready.test(said)) resolve(undefined);
    };
    child.stdout.on('data', hear);
    child.stderr.on('data', hear);
    closed.then(() => reject(new Error(`${program} has ended: ${said.slice(-2_000)}`)), reject);
  });
  return async () => {
    process.off('exit', atExit);
    child.kill(ending);
    await closed;
  };
}

/**
 * @param {{ durable?: boolean, tls?: boolean }} [options] Whether it syncs, which only a failure of the whole machine would show, and
 *   whether it offers TLS, with a certificate of its own for the name db.invalid. That takes `openssl`.
 */
export async function startPostgres({ durable = false, tls = false } = {}) {
  const initdb = findInitdb();
  if (initdb === undefined) throw new Error('PostgreSQL is not installed: there is no initdb');
  const folder = mkdtempSync(join(tmpdir(), 'quorumcast-postgres-'));
  const [data, secret] = [join(folder, 'data'), join(folder, 'password')];
  writeFileSync(secret, PASSWORD);
  if (NOBODY) for (const path of [folder, secret]) chownSync(path, NOBODY.uid, NOBODY.gid);
  const as = { ...NOBODY, cwd: folder, env: { ...process.env, LC_ALL: 'C' } };
  const flags = ['-D', data, '-U', 'app', '--pwfile', secret, '-A', 'password', '-E', 'UTF8', '--no-sync'];
  const made = spawnSync(initdb, flags, { ...as, encoding: 'utf8' });
  if (made.status !== 0) throw new Error(`initdb has failed: ${made.error ?? made.stderr}`);
  const [port] = await freePorts(1);
  const args = ['-D', data, '-h', '127.0.0.1', '-p', String(port), '-k', folder, ...(durable ? [] : ['-F'])];
  const certificate = join(data, 'server.crt');
  if (tls) {
    const key = [
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:P-256',
      '-nodes',
      '-keyout',
      join(data, 'server.key'),
    ];
    const signed = spawnSync(
      'openssl',
      ['req', '-x509', ...key, '-subj', '/CN=db.invalid', '-out', certificate],
      as,
    );
    if (signed.status !== 0) throw new Error(`openssl has failed: ${signed.error ?? signed.stderr}`);
    args.push('-c', 'ssl=on');
  }
  // SIGQUIT ends it without a checkpoint, so the next start is a recovery from a crash.
  const start = () =>
    startServer(join(dirname(initdb), 'postgres'), args, /ready to accept conn/, 'SIGQUIT', as);
  let end = await start();
  return {
    url: (database = 'postgres') => `postgres://app:${PASSWORD}@127.0.0.1:${port}/${database}`,
    /** `folder` has its socket. */
    files: { folder, certificate },
    /** Crashes it, and starts it again; with `asBackup` on a new timeline, as a backup that is recovered. */
    async restart({ asBackup = false, meanwhile = async () => undefined } = {}) {
      await end();
      await meanwhile();
      if (asBackup) {
        appendFileSync(join(data, 'postgresql.conf'), "restore_command = 'false'\n");
        writeFileSync(join(data, 'recovery.signal'), '');
      }
      end = await start();
    },
    async stop() {
      await end();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

export async function startNats() {
  const folder = mkdtempSync(join(tmpdir(), 'quorumcast-nats-'));
  const [port] = await freePorts(1);
  const args = ['-js', '-sd', folder, '-a', '127.0.0.1', '-p', String(port)];
  const end = await startServer(PROGRAMS.NATS() ?? 'nats-server', args, /Server is ready/, 'SIGKILL');
  return {
    url: `nats://127.0.0.1:${port}`,
    async stop() {
      await end();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/** Starts nginx with one `server` block, and its files in `folder`. @param {string} folder @param {(port: number) => string} serverOn */
export async function startNginx(folder, serverOn) {
  const [port = 0] = await freePorts(1);
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (name) => `${name}_temp_path ${name};`,
  );
  const main = 'daemon off; master_process off; pid nginx.pid; error_log stderr notice; events {}';
  writeFileSync(
    join(folder, 'nginx.conf'),
    `${main}\nhttp { access_log off; ${paths.join(' ')}\n${serverOn(port)} }`,
  );
  const args = ['-p', folder, '-c', 'nginx.conf', '-e', 'stderr'];
  // It prints its limit on open files once it listens.
  return { port, stop: await startServer(PROGRAMS.nginx() ?? 'nginx', args, /getrlimit/, 'SIGKILL') };
}

/**
 * Starts Caddy with one site, and its files in `folder`. The certificate is from its local authority, which it installs nowhere.
 * @param {string} folder @param {string} site
 */
export async function startCaddy(folder, site) {
  const [port = 0] = await freePorts(1);
  const options = [
    ...['admin off', 'local_certs', 'skip_install_trust', 'auto_https disable_redirects'],
    ...['default_bind 127.0.0.1', `https_port ${port}`],
    // Without HTTP/3, because `freePorts` holds the UDP port of the same number.
    'servers {\nprotocols h1 h2\n}',
  ];
  writeFileSync(join(folder, 'Caddyfile'), `{\n${options.join('\n')}\n}\n${site}`);
  const place = { cwd: folder, env: { HOME: folder, XDG_DATA_HOME: folder } };
  const stop = await startServer(
    PROGRAMS.Caddy() ?? 'caddy',
    ['run'],
    /certificate obtained/,
    'SIGKILL',
    place,
  );
  return { port, stop, authority: readFileSync(join(folder, 'caddy/pki/authorities/local/root.crt')) };
}
