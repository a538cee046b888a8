import { randomBytes } from 'node:crypto';
import * as v from 'valibot';
import { fromHex, toHex } from '../../../base/bytes.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import { UsageError } from '../../../base/quorumcast-error.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import type { Coin } from '../../../protocol/coin/coin.ts';
import { parseStrictJson } from '../platform/strict-json.ts';
import type { ClusterDefinition } from './definition/definition.ts';
import { requireMember } from './definition/signatures.ts';
import {
  digestField,
  fileKind,
  type Identity,
  keyField,
  nameField,
  readSecretFile,
  writeNewFile,
} from './identity/identity.ts';

/** One member's secret key for the common coin. */
export interface CoinKeyShare {
  readonly name: string;
  /**
   * The 32-byte digest of the cluster definition that contains the coin. It covers the members, the epoch and the
   * public keys.
   */
  readonly cluster: Uint8Array;
  /** 32 bytes. Never log it. */
  readonly secret: Uint8Array;
}

const HINT =
  'ask the dealer of the coin for the file NAME.coin that `quorumcast cluster deal` made for this member';

const shareSchema = v.object({
  ...fileKind('coin'),
  name: nameField,
  cluster: digestField,
  secret: keyField,
});

/** Reads a share. Other users must not be able to read or write the file. @throws QuorumcastError ERR_IDENTITY */
export async function loadCoinKeyShare(path: string): Promise<CoinKeyShare> {
  const file = await readSecretFile(path, HINT, (text) =>
    parseStrictJson(text, path, shareSchema, { code: 'ERR_IDENTITY', kind: 'coin', hint: HINT }),
  );
  return { name: file.name, cluster: bytesOf(file.cluster), secret: bytesOf(file.secret) };
}

/** Writes a share, mode 0600, and syncs it. Never overwrites. @throws QuorumcastError ERR_IDENTITY */
export async function writeCoinKeyShare(
  { name, cluster, secret }: CoinKeyShare,
  path: string,
): Promise<void> {
  const file = { quorumcast: 'coin', version: 1, name, cluster: toHex(cluster), secret: toHex(secret) };
  await writeNewFile(path, `${JSON.stringify(file, undefined, 2)}\n`, 0o600);
}

/**
 * Refuses a coin share that was dealt for another member, or for another cluster definition.
 * @throws QuorumcastError ERR_IDENTITY
 */
function requireShareOf(cluster: ClusterDefinition, name: string, share: CoinKeyShare, path: string): void {
  if (share.name !== name)
    throw new QuorumcastError(
      'ERR_IDENTITY',
      `${path}: the coin share belongs to ${share.name}, not to ${name}`,
      {
        hint: 'each member must hold only its own share: specify the file of this member',
      },
    );
  if (Buffer.from(share.cluster).equals(cluster.digest)) return;
  throw new QuorumcastError(
    'ERR_IDENTITY',
    `${path}: the coin share was dealt for a definition other than ${cluster.shortDigest}`,
    { hint: 'a change of the cluster needs a new dealing: ask for the share of this definition and epoch' },
  );
}

function bytesOf(hex: string): Uint8Array {
  return fromHex(hex) ?? new Uint8Array(0);
}

/** A cluster definition with a coin, and the secret of each member by NodeId. */
export interface CoinDeal {
  /** The definition with the coin's public keys. It is unsigned: the members sign it afterwards, keys included. */
  readonly definition: ClusterDefinition;
  /** Give each share only to its member, then delete it: anyone who holds f+1 shares can predict every coin flip. */
  readonly shares: readonly CoinKeyShare[];
}

/**
 * Deals a common coin to the members of a cluster. The dealer must be trusted: it knows every coin of this definition.
 * @throws QuorumcastError ERR_USAGE for a cluster that has a coin or a signature, or that follows another one while it runs.
 */
export async function dealCoin(cluster: ClusterDefinition): Promise<CoinDeal> {
  if (cluster.coinKeys !== undefined)
    throw new QuorumcastError('ERR_USAGE', `cluster "${cluster.name}" has a common coin already`, {
      hint: 'its shares were dealt with it; to deal again, create a new definition or move to the next epoch',
    });
  if (cluster.previous !== undefined)
    throw new QuorumcastError(
      'ERR_USAGE',
      'cannot add a common coin: this definition follows another while the cluster runs, and has no coin',
      {
        hint: 'members could not be given their shares in time: to add a coin, the cluster needs a pause, after which every state machine begins anew: docs/clusters/guides/every-member.md',
      },
    );
  const signers = [...new Set([...cluster.signatures.keys(), ...cluster.approvals.keys()])];
  if (signers.length > 0)
    throw new QuorumcastError(
      'ERR_USAGE',
      `${signers.join(', ')} signed this definition, and adding a coin would change it`,
      {
        hint: 'deal first, then let all members sign: start from the file that `quorumcast cluster init` made',
      },
    );
  const { blsDeal } = await import('../../../protocol/bls/curve.ts');
  const { n, quorums } = cluster.committee;
  const { secrets, keys } = blsDeal(n, quorums.coin, (bytes) => new Uint8Array(randomBytes(bytes)));
  const definition = cluster.withCoin(keys);
  const shares = definition.members.map(({ id, name }) => ({
    name,
    cluster: definition.digest,
    secret: secrets[id] ?? new Uint8Array(0),
  }));
  return { definition, shares };
}

/** As `openCoin`, for a member that starts. A running change ends the coin and leaves the setting, which must not stop a start. */
export function openCoinAtStart(
  { cluster, identity }: { readonly cluster: ClusterDefinition; readonly identity: Identity },
  setting: string | undefined,
): Promise<Coin | undefined> {
  const path = cluster.previous === undefined ? setting : undefined;
  return openCoin(cluster, requireMember(cluster, identity).id, path);
}

/**
 * Opens the common coin of a cluster for this member; undefined if none was dealt. Only from a file: a node must not accept
 * a predictable coin.
 * @throws QuorumcastError ERR_CONFIG for a share without a coin or a coin without a share, ERR_IDENTITY for a wrong share,
 * ERR_CLUSTER_INVALID for invalid keys.
 */
export async function openCoin(
  cluster: ClusterDefinition,
  self: NodeId,
  path: string | undefined,
): Promise<Coin | undefined> {
  const { coinKeys: keys, committee } = cluster;
  if (keys === undefined) {
    if (path === undefined) return undefined;
    throw new QuorumcastError(
      'ERR_CONFIG',
      `${path}: a coin share is configured, but cluster "${cluster.name}" has no coin`,
      {
        hint: 'leave `coin` out, or take the definition that `quorumcast cluster deal` wrote',
      },
    );
  }
  const { name } = cluster.member(self);
  if (path === undefined)
    throw new QuorumcastError(
      'ERR_CONFIG',
      `cluster "${cluster.name}" has a common coin, but no coin share is configured`,
      {
        hint: `use --coin ${name}.coin, QUORUMCAST_COIN, or "coin" in quorumcast.json`,
      },
    );
  const share = await loadCoinKeyShare(path);
  requireShareOf(cluster, name, share, path);
  const { BlsCoin } = await import('../../../protocol/bls/bls-coin.ts');
  try {
    return new BlsCoin({ committee, self, sha256: nativeSha256, secret: share.secret, keys });
  } catch (cause) {
    if (!(cause instanceof UsageError)) throw cause;
    throw new QuorumcastError('ERR_CLUSTER_INVALID', `${path}: ${cause.message}`, {
      hint: 'generate the coin shares again with `quorumcast cluster deal`, and sign what it writes',
      cause,
    });
  }
}
