import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { reasonOf } from '../../base/reason.ts';
import { type CoinKeyShare, dealCoin, writeCoinKeyShare } from '../../clusters/host/membership/coin-share.ts';
import {
  type ClusterDefinition,
  loadClusterDefinition,
  serializeClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import { initCluster } from '../../clusters/host/membership/definition/init.ts';
import { signCluster } from '../../clusters/host/membership/definition/signatures.ts';
import { makeCard } from '../../clusters/host/membership/identity/card.ts';
import {
  generateIdentity,
  type Identity,
  writeIdentity,
} from '../../clusters/host/membership/identity/identity.ts';
import type { RulesFiles } from '../../clusters/machine/deployment/rules-option.ts';
import { loadConfig } from '../../clusters/server/config/load.ts';
import { makeFolder } from '../../host/platform/durable-file.ts';
import { exists, replaceFile } from '../input/files.ts';
import { freePorts } from '../member/ports.ts';
import { CommandError } from '../shell/command-error.ts';

/** The folder of one member in a cluster folder: `DIR/NAME/`. */
export interface MemberFolder {
  readonly name: string;
  readonly dir: string;
  readonly keyFile: string;
  readonly configFile: string;
  readonly dataDir: string;
  readonly logFile: string;
  /** HOST:PORT for peers, as the cluster definition has it. */
  readonly address: string;
  /** HOST:PORT for HTTP. Port 0 takes a free one at every start. */
  readonly httpListen: string;
}

/** A folder with everything that a cluster on one machine needs. */
export interface ClusterFolder {
  readonly dir: string;
  readonly clusterFile: string;
  readonly definition: ClusterDefinition;
  /** In the order of the definition. */
  readonly members: readonly MemberFolder[];
}

/** Options of a new cluster folder. */
export interface ClusterFolderOptions {
  readonly name?: string;
  /** Number of members, which are named p0, p1 and so on. */
  readonly members: number;
  /** Default: the maximum for n. */
  readonly faulty?: number;
  readonly broadcast?: 'early' | 'classic';
  readonly limits?: Partial<ClusterDefinition['limits']>;
  /** Whether all messages have a total order. Default: false. */
  readonly ordered?: boolean;
  /** The state machines that an ordered cluster begins with. */
  readonly rules?: RulesFiles;
  /**
   * Whether a change of members or rules needs a quorum of the members, or all of them. Default: `quorum` if `rules`
   * are given, otherwise `all`.
   */
  readonly changes?: 'quorum' | 'all' | undefined;
  /**
   * Whether an ordered cluster keeps a record, which receipts need. Default: true.
   */
  readonly record?: boolean;
  /** Whether to deal a common coin. Default: false. */
  readonly coin?: boolean;
  /** One port per member, for peers. Default: free ones. */
  readonly ports?: readonly number[];
  /** One port per member, for HTTP. Default 0: a free one at every start. */
  readonly httpPorts?: readonly number[];
}

const CLUSTER_FILE = 'cluster.json';
/** The file that `quorumcast status --all --dir` reads. */
const NODES_FILE = 'nodes.json';

/** Creates keys, a signed definition and a config file for each member in `dir`. @throws QuorumcastError */
export async function makeClusterFolder(dir: string, options: ClusterFolderOptions): Promise<ClusterFolder> {
  const ports = options.ports ?? (await freePorts(options.members));
  const identities = ports.map((_, index) => generateIdentity(memberName(index, options.members)));
  const cards = identities.map((identity, index) => {
    const card = makeCard(identity, [`127.0.0.1:${ports[index]}`]);
    const { name, publicKey, addresses, signature } = card;
    return options.record === false ? { name, publicKey, addresses, signature } : card;
  });
  let definition = initCluster(cards, {
    name: options.name ?? 'dev',
    ...(options.faulty === undefined ? {} : { faulty: options.faulty }),
    ...(options.broadcast === undefined ? {} : { broadcast: options.broadcast }),
    ...(options.limits === undefined ? {} : { limits: options.limits }),
    ordered: options.ordered === true,
    rules: options.rules ?? {},
    ...(options.changes === undefined ? {} : { changes: options.changes }),
  });
  const deal = options.coin === true ? await dealCoin(definition) : undefined;
  definition = deal?.definition ?? definition;
  for (const identity of identities) definition = signCluster(definition, identity);
  await fill(dir, definition, identities, {
    httpPorts: options.httpPorts ?? [],
    shares: deal?.shares ?? [],
  }).catch((cause: unknown) => {
    if (!(cause instanceof Error && 'code' in cause) || 'hint' in cause) throw cause;
    throw new CommandError('ERR_CONFIG', `cannot create a cluster in ${dir}: ${reasonOf(cause)}`, {
      hint: 'specify an empty, writable folder on a disk with free space; the default is a folder in TMPDIR',
      cause,
    });
  });
  return openClusterFolder(dir);
}

async function fill(
  dir: string,
  definition: ClusterDefinition,
  identities: readonly Identity[],
  { httpPorts, shares }: { readonly httpPorts: readonly number[]; readonly shares: readonly CoinKeyShare[] },
): Promise<void> {
  await makeFolder(dir, 0o700);
  const clusterFile = join(dir, CLUSTER_FILE);
  if (await exists(clusterFile)) {
    throw new CommandError('ERR_CONFIG', `${dir} holds a cluster already`, {
      hint: 'name another folder, or move this one away',
    });
  }
  for (const { name } of identities) {
    if (await exists(join(dir, name))) {
      throw new CommandError(
        'ERR_CONFIG',
        `${dir} holds ${name}, and no ${CLUSTER_FILE}, so it is not a usable cluster folder`,
        {
          hint: 'the cluster there is incomplete, or that file was lost: name another folder, or move this one away',
        },
      );
    }
  }
  for (const [index, identity] of identities.entries()) {
    const place = join(dir, identity.name);
    await makeFolder(place, 0o700);
    await writeIdentity(identity, join(place, `${identity.name}.key`));
    const share = shares.find(({ name }) => name === identity.name);
    if (share !== undefined) await writeCoinKeyShare(share, join(place, `${share.name}.coin`));
    const config = {
      cluster: `../${CLUSTER_FILE}`,
      identity: `${identity.name}.key`,
      ...(share === undefined ? {} : { coin: `${share.name}.coin` }),
      dataDir: 'data',
      http: { listen: `127.0.0.1:${httpPorts[index] ?? 0}` },
    };
    await writeFile(join(place, 'quorumcast.json'), `${JSON.stringify(config, undefined, 2)}\n`);
  }
  // Written last, so that its presence marks the folder as complete.
  await writeFile(clusterFile, serializeClusterDefinition(definition), { flag: 'wx' });
}

/** A name whose alphabetical order equals that of the numbers, since the definition sorts members by name. */
function memberName(index: number, members: number): string {
  return `p${String(index).padStart(String(members - 1).length, '0')}`;
}

/** Reads a folder that `makeClusterFolder` made. @throws QuorumcastError, CommandError */
export async function openClusterFolder(dir: string): Promise<ClusterFolder> {
  const clusterFile = join(dir, CLUSTER_FILE);
  const definition = await loadClusterDefinition(clusterFile);
  const members = await Promise.all(
    definition.members.map(async ({ name, addresses }): Promise<MemberFolder> => {
      const place = join(dir, name);
      const configFile = join(place, 'quorumcast.json');
      return {
        name,
        dir: place,
        keyFile: join(place, `${name}.key`),
        configFile,
        dataDir: join(place, 'data'),
        logFile: join(place, 'log'),
        address: addresses[0] ?? '',
        httpListen: await httpListenOf(configFile),
      };
    }),
  );
  return { dir, clusterFile, definition, members };
}

async function httpListenOf(configFile: string): Promise<string> {
  try {
    const { config } = await loadConfig({ cwd: dirname(configFile), env: {}, flags: {}, file: configFile });
    if (config.http.listen !== false) return config.http.listen;
    throw new Error('http.listen is false');
  } catch (cause) {
    throw new CommandError('ERR_CONFIG', `${configFile} is not what \`quorumcast dev\` wrote there`, {
      hint: 'name another folder, or run these members one by one with `quorumcast run`',
      cause,
    });
  }
}

export function nodesFileOf({ dir }: ClusterFolder): string {
  return join(dir, NODES_FILE);
}

/** Stores the present HTTP addresses and process ids of the members. */
export async function writeNodes(
  folder: ClusterFolder,
  nodes: readonly { readonly name: string; readonly http: string; readonly pid: number }[],
): Promise<void> {
  await replaceFile(nodesFileOf(folder), `${JSON.stringify({ nodes }, undefined, 2)}\n`);
}
