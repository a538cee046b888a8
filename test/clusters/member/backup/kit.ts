import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { serializeClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import { formatManifest } from '../../../../src/clusters/member/backup/layout.ts';
import { replicate } from '../../../../src/clusters/member/replicate.ts';
import { jsonLines, quorumcast } from '../../../kit/cli.ts';
import { serve } from '../../../kit/http.ts';
import { TestCluster } from '../../../kit/node.ts';

/** `{ from, count, value }` sets so many accounts. */
export const accounts = {
  name: 'bank',
  transact(tx, { from, count, value }) {
    for (let at = from; at < from + count; at += 1) tx.put(['balance', at], value);
    return count;
  },
};

/** Members with data directories in this process, the first with HTTP, and the command line beside their definition. */
export class Office {
  readonly stage;
  readonly cwd: string;
  nodes = [];
  banks = [];
  port = 0;

  constructor(members: number) {
    this.stage = new TestCluster({ members, ordered: true });
    this.cwd = this.stage.folder;
    writeFileSync(join(this.cwd, 'cluster.json'), serializeClusterDefinition(this.stage.cluster));
  }

  static async open(members: number) {
    const office = new Office(members);
    await office.start();
    return office;
  }

  async start(indices = undefined) {
    this.nodes = await this.stage.startAll((id) => ({ dataDir: join(this.cwd, `p${id}`) }), indices);
    this.banks = await Promise.all(this.nodes.map((node) => replicate(node, accounts)));
    ({ port: this.port } = await serve(this.nodes[0]));
  }

  set(from: number, count: number, value: unknown) {
    return this.banks[0].submit({ from, count, value });
  }

  cli(...args: string[]) {
    // A slow machine must not turn a signed state into an unsigned one.
    if (args[0] === 'backup' && args[1] !== 'verify' && !args.includes('--timeout'))
      args.push('--timeout', '60s');
    return quorumcast(args, { cwd: this.cwd, env: { QUORUMCAST_HTTP: String(this.port) } });
  }

  async json(...args: string[]) {
    const { code, stdout, stderr } = await this.cli(...args, '--json');
    return { exit: code, ...jsonLines(stdout || stderr).at(-1) };
  }

  /** The paths of the files below a folder. */
  files(dir: string): string[] {
    const root = join(this.cwd, dir);
    return readdirSync(root, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name).slice(root.length + 1))
      .sort();
  }

  copy(from: string, to: string): string {
    cpSync(join(this.cwd, from), join(this.cwd, to), { recursive: true });
    return to;
  }

  read(path: string) {
    return readFileSync(join(this.cwd, path));
  }

  write(path: string, bytes) {
    writeFileSync(join(this.cwd, path), bytes);
  }

  /** Changes the manifest of a backup as a forger would, with a right checksum. */
  forge(dir: string, change) {
    const {
      quorumcast: _,
      version: __,
      checksum: ___,
      ...manifest
    } = JSON.parse(String(this.read(`${dir}/backup.json`)));
    change(manifest);
    this.write(`${dir}/backup.json`, formatManifest(manifest));
  }
}
