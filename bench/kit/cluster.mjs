// Four `quorumcast run` members with agreed rules and public listeners.

import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../../dist/cli/member/ports.js';
import { importBuilt, ROOT } from './checkout.mjs';
import { stopAll, waitUntil } from './children.mjs';

const MEMBERS = 4;
/** Only the rate limits differ from production. */
const SETTINGS = { QUORUMCAST_PUBLIC_RATE: '1000000', QUORUMCAST_PUBLIC_KEY_RATE: '1000000' };

export class Cluster {
  /** The digest, the URLs and the machine's name, as `createClient` takes them. */
  access;
  #children = [];
  #operatorPorts = [];
  #isStopped = false;
  #token = randomBytes(32).toString('hex');
  /** The header that the operator's listeners need. */
  bearer = { authorization: `Bearer ${this.#token}` };

  /**
   * `rules` is the path of the rules' source, and `flags` are added to `quorumcast run`. The members run the build in `checkout`.
   * With `profileDir`, the first member writes a processor profile there when it stops.
   */
  async start(dir, { rules, flags = [], checkout = ROOT, profileDir }) {
    const { buildRules } = await importBuilt(checkout, 'index.js');
    const { makeClusterFolder } = await importBuilt(checkout, 'cli/local/cluster-folder.js');
    const { file, machine } = await buildRules(rules);
    const free = await freePorts(3 * MEMBERS);
    const [ports, httpPorts, publicPorts] = [0, 1, 2].map(() => free.splice(0, MEMBERS));
    const options = { members: MEMBERS, ordered: true, rules: { [machine]: file }, ports, httpPorts };
    const { definition, members } = await makeClusterFolder(dir, options);
    if (this.#isStopped) throw new Error('the cluster was stopped while it started');
    const { bin } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8'));
    this.#children = members.map(({ dir: cwd }, at) => {
      const profiling = at === 0 && profileDir ? ['--cpu-prof', '--cpu-prof-dir', profileDir] : [];
      const args = ['run', '--public', `127.0.0.1:${publicPorts[at]}`, '--log-level', 'error', ...flags];
      const env = { ...process.env, ...SETTINGS, QUORUMCAST_TOKEN_FILE: 'token' };
      writeFileSync(join(cwd, 'token'), this.#token, { mode: 0o600 });
      return spawn(process.execPath, [...profiling, join(checkout, bin.quorumcast), ...args], {
        cwd,
        env,
        stdio: ['ignore', 'ignore', 'inherit'],
      });
    });
    this.#operatorPorts = httpPorts;
    const urls = publicPorts.map((port) => `http://127.0.0.1:${port}`);
    this.access = { digest: Buffer.from(definition.digest).toString('hex'), urls, machine };
    const isReady = (url) =>
      fetch(`${url}/readyz`).then(
        ({ ok }) => ok,
        () => false,
      );
    await this.until('the members are ready', async () =>
      (await Promise.all(urls.map(isReady))).every(Boolean),
    );
  }

  get pids() {
    return this.#children.map(({ pid }) => pid);
  }

  operatorUrl(member) {
    return `http://127.0.0.1:${this.#operatorPorts[member]}`;
  }

  /** Resolves to the text at this path of the operator's listener. `member` counts from 0. */
  async read(member, path) {
    const response = await fetch(this.operatorUrl(member) + path, { headers: this.bearer });
    const text = await response.text();
    if (!response.ok) throw new Error(`GET ${path} has failed: ${text}`);
    return text;
  }

  /** Resolves to the first sample of a metric, or to NaN. */
  async metric(member, name) {
    const sample = new RegExp(`^${name}(?:\\{.*\\})? (\\S+)`, 'm');
    return Number(sample.exec(await this.read(member, '/metrics'))?.[1]);
  }

  until(what, isTrue) {
    return waitUntil(this.#children, what, isTrue);
  }

  stop() {
    this.#isStopped = true;
    return stopAll(this.#children);
  }
}
