// Records that are put together by hand, so that tests can make them wrong in every way.
import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { approveCluster } from '../../src/clusters/host/membership/definition/approvals.ts';
import {
  parseClusterDefinition,
  serializeClusterDefinition,
} from '../../src/clusters/host/membership/definition/definition.ts';
import { initCluster } from '../../src/clusters/host/membership/definition/init.ts';
import { nextCluster } from '../../src/clusters/host/membership/definition/next.ts';
import { signCluster } from '../../src/clusters/host/membership/definition/signatures.ts';
import { makeCard } from '../../src/clusters/host/membership/identity/card.ts';
import { Identity } from '../../src/clusters/host/membership/identity/identity.ts';
import { nativeCrypto } from '../../src/host/signatures/signature.ts';
import { cosign, formatCheckpoint, signedCheckpoint } from '../../src/proof/checkpoint.ts';
import { encodeEntry } from '../../src/proof/entry.ts';
import { ProofError } from '../../src/proof/error.ts';
import { epochEndBytes, formatHandover } from '../../src/proof/handover.ts';
import {
  BUNDLED_BYTES_MAX,
  encodePayloads,
  formatContents,
  longPayloadPath,
  payloadsPath,
} from '../../src/proof/layout.ts';
import { formatReceipt } from '../../src/proof/receipt.ts';
import { encodeBundle, tilePath } from '../../src/proof/tile.ts';
import { edgeSubtrees } from '../../src/proof/tree.ts';

export const sha256 = (...parts) =>
  parts.reduce((hash, part) => hash.update(part), createHash('sha256')).digest();

const NAMES = ['acme', 'globex', 'initech', 'umbrella', 'vandelay', 'wayne', 'xanadu', 'yoyodyne'];
const identities = new Map();

export function identity(name) {
  if (!identities.has(name)) identities.set(name, new Identity(name, sha256(name)));
  return identities.get(name);
}

const card = (name) => makeCard(identity(name), [`${name}.example:7000`]);
export const namesOf = (definition) => definition.members.map(({ name }) => name);
const signedByAll = (definition) =>
  namesOf(definition).reduce((signed, name) => signCluster(signed, identity(name)), definition);

export function firstEpoch({ names = NAMES.slice(0, 4), name = 'settle', record = true } = {}) {
  const cards = names
    .map(card)
    .map((full) => (record ? full : { ...full, recordKey: undefined, recordKeySignature: undefined }));
  return signedByAll(initCluster(cards, { name, ordered: true }));
}

export function nextEpoch(
  before,
  { add = [], without = [], approvers = namesOf(before), record, urls } = {},
) {
  const next = signedByAll(nextCluster(before, { cards: add.map(card), without, record, urls }));
  return approvers.reduce((approved, name) => approveCluster(before, approved, identity(name)), next);
}

/** The signed definition with which these members go on from so many entries of a record. */
export function recovery(lost, before, size, names, keyOf = identity) {
  const cards = names.map((name) => makeCard(keyOf(name), [`${name}.example:7000`]));
  const next = nextCluster(before, {
    cards,
    without: namesOf(before).filter((name) => !names.includes(name)),
  });
  const edge = edgeSubtrees(size).map(({ level, index }) =>
    lost.root((index + 1) * 2 ** level, index * 2 ** level),
  );
  const recovered = {
    size,
    ordered: size,
    edge: Buffer.concat(edge).toString('base64'),
    streams: [],
    machines: [],
  };
  const definition = parseClusterDefinition(JSON.stringify({ ...next.toJSON(), recovered }), 'recovered');
  return names.reduce((signed, name) => signCluster(signed, keyOf(name)), definition);
}

export const textOf = serializeClusterDefinition;
export const TIME = 1_800_000_000;

/** A record with the tree of RFC 6962 computed straight from its recursive definition. */
export class SampleRecord {
  #roots = new Map();

  constructor(size, payloadOf = (leaf) => `message ${leaf + 1}`) {
    this.payloads = Array.from({ length: size }, (_, leaf) => Buffer.from(payloadOf(leaf)));
    this.entries = this.payloads.map((payload, leaf) =>
      encodeEntry({ from: NAMES[leaf % 4], seq: (leaf >> 2) + 1, digest: sha256(payload) }),
    );
  }

  root(end, start = 0) {
    if (end === start) return sha256();
    const key = `${start}-${end}`;
    if (!this.#roots.has(key)) {
      const middle = start + splitOf(end - start);
      this.#roots.set(
        key,
        end - start === 1
          ? sha256('\0', this.entries[start])
          : sha256('\x01', this.root(middle, start), this.root(end, middle)),
      );
    }
    return this.#roots.get(key);
  }

  path(leaf, end, start = 0) {
    if (end - start === 1) return [];
    const middle = start + splitOf(end - start);
    return leaf < middle
      ? [...this.path(leaf, middle, start), this.root(end, middle)]
      : [...this.path(leaf, end, middle), this.root(middle, start)];
  }

  checkpoint(
    definition,
    size = this.entries.length,
    signers = namesOf(definition).slice(0, definition.committee.quorums.approve),
    time = TIME,
  ) {
    const checkpoint = { origin: definition.record.origin, size, root: this.root(size) };
    const lines = signers.map(identity).map((member) => ({
      name: member.name,
      publicKey: member.recordKey,
      ...cosign((message) => member.cosign(message), checkpoint, time),
    }));
    return signedCheckpoint(nativeCrypto, checkpoint, lines);
  }

  receipt(leaf, checkpoint) {
    return formatReceipt({
      entry: this.entries[leaf],
      leaf,
      proof: this.path(leaf, checkpoint.size),
      checkpoint,
    });
  }

  handover(next, size, signers, ordered = size) {
    const end = { next: next.digest, size, root: this.root(size), ordered };
    return formatHandover({
      ...end,
      signatures: new Map(signers.map((name) => [name, identity(name).sign(epochEndBytes(end))])),
    });
  }

  /** The files of an exported folder, by path. */
  files(checkpoint, definitions, handovers = []) {
    const files = new Map([
      ['record.json', formatContents(definitions[0].epoch)],
      ['checkpoint', formatCheckpoint(checkpoint)],
    ]);
    for (const [i, definition] of definitions.entries()) {
      files.set(`epochs/${definition.epoch}/cluster.json`, textOf(definition));
      if (handovers[i] !== undefined) files.set(`epochs/${definition.epoch}/handover.json`, handovers[i]);
    }
    const { size } = checkpoint;
    for (let level = 0, span = 1; span <= size; level += 1, span *= 256) {
      const hashes = Array.from({ length: Math.floor(size / span) }, (_, i) =>
        this.root((i + 1) * span, i * span),
      );
      for (const [tile, part] of tilesOf(level, hashes)) files.set(tilePath(tile), Buffer.concat(part));
    }
    for (const [tile, part] of tilesOf('entries', this.entries.slice(0, size)))
      files.set(tilePath(tile), encodeBundle(part));
    const payloads = this.payloads.slice(0, size);
    for (const [tile, part] of tilesOf('entries', payloads))
      files.set(payloadsPath(tile), encodePayloads(part));
    for (const [leaf, payload] of payloads.entries())
      if (payload.length > BUNDLED_BYTES_MAX) files.set(longPayloadPath(leaf), payload);
    return new Map([...files].map(([path, contents]) => [path, Buffer.from(contents)]));
  }
}

function splitOf(count) {
  let power = 1;
  while (2 * power < count) power *= 2;
  return power;
}

function* tilesOf(level, items) {
  for (let index = 0; index * 256 < items.length; index += 1) {
    const part = items.slice(index * 256, (index + 1) * 256);
    yield [{ level, index, width: part.length }, part];
  }
}

export const fetchFrom = (files) => async (path) => files.get(path);

export function writeFiles(dir, files) {
  for (const [path, contents] of files) {
    mkdirSync(dirname(join(dir, path)), { recursive: true });
    writeFileSync(join(dir, path), contents);
  }
  return dir;
}

/** The reason for which a call is refused, or 'accepted'. Any other error is thrown. */
export function verdict(call) {
  const reasonOf = (error) => {
    if (error instanceof ProofError) return error.reason;
    throw error;
  };
  try {
    const result = call();
    return result instanceof Promise ? result.then(() => 'accepted', reasonOf) : 'accepted';
  } catch (error) {
    return reasonOf(error);
  }
}

/** A copy with one bit changed. */
export function flipped(bytes, at) {
  const copy = Buffer.from(bytes);
  copy[at] ^= 1;
  return copy;
}
