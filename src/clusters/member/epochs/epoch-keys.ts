import { access } from 'node:fs/promises';
import { join } from 'node:path';
import { bytesEqual, toHex } from '../../../base/bytes.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import { notAMember } from '../../host/membership/definition/signatures.ts';
import { aboutKey, Identity, loadIdentity } from '../../host/membership/identity/identity.ts';
import type { NodeOptions } from '../../host/options/api.ts';
import { pathOf } from '../../host/options/options.ts';

/** Appended to the path of the present key file to get the path of the next epoch's key file. */
const NEXT = '.next';

/** The file of a key in a folder of keys. */
export function keyFileIn(folder: string, publicKey: Uint8Array): string {
  return join(folder, `${toHex(publicKey)}.key`);
}

/** The keys that a node may use: its present key, and its key for the next epoch. */
export class EpochKeys {
  readonly present: Identity;
  /** The file of the present key; undefined if a program has passed the key itself. */
  readonly path: string | undefined;
  readonly #next: Identity | string | undefined;
  readonly #folder: string | undefined;

  private constructor(
    present: Identity,
    path: string | undefined,
    next: Identity | string | undefined,
    folder: string | undefined,
  ) {
    this.#folder = folder;
    this.path = path;
    this.present = present;
    this.#next = next;
  }

  /** @throws QuorumcastError ERR_IDENTITY */
  static async load(
    { identity, nextIdentity }: Pick<NodeOptions, 'identity' | 'nextIdentity'>,
    folder?: string,
  ): Promise<EpochKeys> {
    const present = identity instanceof Identity ? identity : await loadIdentity(pathOf(identity));
    const path = identity instanceof Identity ? undefined : pathOf(identity);
    if (nextIdentity instanceof Identity) return new EpochKeys(present, path, nextIdentity, folder);
    if (nextIdentity !== undefined) return new EpochKeys(present, path, pathOf(nextIdentity), folder);
    return new EpochKeys(present, path, path && `${path}${NEXT}`, folder);
  }

  /** The key of this member in this definition; undefined if it is missing. @throws QuorumcastError ERR_IDENTITY */
  async of(cluster: ClusterDefinition): Promise<Identity | undefined> {
    const member = cluster.memberNamed(this.present.name);
    if (member === undefined) return undefined;
    if (bytesEqual(member.publicKey, this.present.publicKey)) return this.present;
    for (const source of [this.#folder && keyFileIn(this.#folder, member.publicKey), this.#next]) {
      const key = await loadIfThere(source);
      if (key !== undefined && bytesEqual(member.publicKey, key.publicKey)) return key;
    }
    return undefined;
  }

  /** Like `of`, but throws if the key is missing. @throws QuorumcastError ERR_NOT_A_MEMBER, ERR_IDENTITY */
  async require(cluster: ClusterDefinition): Promise<Identity> {
    const identity = await this.of(cluster);
    if (identity === undefined) throw this.missing(cluster);
    return identity;
  }

  /** The error if `of` finds no key. */
  missing(cluster: ClusterDefinition): QuorumcastError {
    const { name } = this.present;
    const known = cluster.memberNamed(name) !== undefined;
    const where = typeof this.#next === 'string' ? this.#next : 'the option `nextIdentity`';
    const putBack = `if its key was replaced before this member had switched, put the old key back, and the new one at ${where}`;
    // The first definition has no predecessor, so its key cannot be a new one.
    if (cluster.previous === undefined) {
      const { code, message, hint } = notAMember(cluster, this.present);
      return new QuorumcastError(code, message, { hint: known ? `${hint}; ${putBack}` : hint });
    }
    return new QuorumcastError(
      'ERR_NOT_A_MEMBER',
      aboutKey(
        this.present,
        known
          ? `epoch ${cluster.epoch} has another key for "${name}" than this node`
          : `"${name}" is not a member of cluster "${cluster.name}" in epoch ${cluster.epoch}`,
      ),
      {
        hint: known
          ? `put its new key file at ${where}, and keep the old one; ${putBack}`
          : 'use the key file whose card went into this cluster; `quorumcast cluster show` lists the members',
      },
    );
  }
}

async function loadIfThere(key: Identity | string | undefined): Promise<Identity | undefined> {
  if (typeof key !== 'string') return key;
  const found = await access(key).then(
    () => true,
    () => false,
  );
  return found ? loadIdentity(key) : undefined;
}
