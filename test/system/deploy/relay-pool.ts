// Runs one pool of deploy/relay-pools on loopback. Only addresses and paths differ from those files.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { freePorts } from '../../../src/cli/member/ports.ts';
import { begin } from '../../kit/cli.ts';
import { temporaryFolder } from '../../kit/folder.ts';
import { PROGRAMS } from '../../kit/servers.mjs';
import { read } from '../../kit/tree.ts';
import { until } from '../../kit/until.ts';

const deployed = (name: string) => read(`deploy/relay-pools/${name}`);

/** An instance, which runs the command of the systemd unit. `folder` has the token's file. */
function relayOn(port: number, folder: string, token: string) {
  const variables = {
    HOST: '127.0.0.1',
    PROXY: '127.0.0.1',
    ORIGIN: 'https://dice.example',
    CREDENTIALS_DIRECTORY: folder,
  };
  const [, command] = /^ExecStart=.* quorumcast (.*)/m.exec(deployed('quorumcast-relay@.service'));
  const args = command
    .replace('%i', `${port}`)
    .split(' ')
    .map((word) => word.replace(/\$\{(\w+)\}/, (_, name) => variables[name]));
  let running: ReturnType<typeof begin> | undefined;
  async function stop(signal: NodeJS.Signals) {
    running?.child.kill(signal);
    await running?.result;
  }
  onTestFinished(() => stop('SIGKILL'));
  return {
    stop,
    async start() {
      running = begin(args);
      await until(() => running.output.stdout.includes('ws://'));
    },
    async count(metric: 'rooms' | 'connections') {
      const response = await fetch(`http://127.0.0.1:${port}/metrics?token=${token}`, {
        headers: { connection: 'close' },
      });
      return Number(new RegExp(`^quorumcast_relay_${metric} (.+)`, 'm').exec(await response.text())[1]);
    },
  };
}

async function startProxy(folder: string, port: number) {
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path temp;`);
  const configuration = deployed('nginx.conf')
    .replace(/\/run\/|\/var\/log\/nginx\//g, '')
    .replace('listen 443', `listen 127.0.0.1:${port}`)
    .replace('http {', `http { ${paths.join(' ')}`);
  writeFileSync(join(folder, 'nginx.conf'), configuration);
  writeFileSync(join(folder, 'error.log'), '');
  const args = ['-p', folder, '-c', 'nginx.conf', '-e', 'error.log', '-g', 'daemon off;'];
  const child = spawn(PROGRAMS.nginx(), args, { stdio: 'inherit' });
  const closed = once(child, 'close');
  async function stop() {
    child.kill('SIGTERM');
    await closed;
  }
  onTestFinished(stop);
  const log = () => readFileSync(join(folder, 'error.log'), 'utf8');
  await until(() => log().includes('start worker process'));
  return { log, stop, reload: () => child.kill('SIGHUP') };
}

/** Starts nginx and three instances, of which it lists the first two. */
export async function startPool(name: 'a' | 'b') {
  const folder = temporaryFolder();
  const token = `the-token-of-pool-${name}`;
  writeFileSync(join(folder, 'token'), token);
  const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=${name} -addext subjectAltName=IP:127.0.0.1`;
  const stem = join(folder, `${name}.relay.example`);
  execFileSync('openssl', [...request.split(' '), '-keyout', `${stem}.key`, '-out', `${stem}.crt`], {
    stdio: 'ignore',
  });

  const [port, ...relayPorts] = await freePorts(4);
  function list(size: number): void {
    const text = deployed(`pool-${name}.conf`).replace(/( +server .*\n)+/, (all) => {
      const lines = all.match(/.*\n/g);
      return relayPorts
        .slice(0, size)
        .map((own, at) => (lines[at] ?? lines[0]).replace(/[\d.]+:\d+/, `127.0.0.1:${own}`))
        .join('');
    });
    writeFileSync(join(folder, 'pool.conf'), text.replaceAll('/etc/ssl', folder));
  }
  list(2);
  const relays = relayPorts.map((own) => relayOn(own, folder, token));
  await Promise.all(relays.map((relay) => relay.start()));
  const nginx = await startProxy(folder, port);
  return {
    url: `wss://127.0.0.1:${port}/?token=${token}`,
    certificate: readFileSync(`${stem}.crt`, 'utf8'),
    relays,
    nginx,
    resize(size: number): void {
      list(size);
      nginx.reload();
    },
  };
}
