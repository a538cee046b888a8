import * as v from 'valibot';
import { toHex } from '../../base/bytes.ts';
import {
  type ClusterDefinition,
  parseClusterDefinition,
} from '../../host/membership/definition/definition.ts';
import { checksummedJson, matchesChecksum } from '../../host/storage/json-checksum.ts';
import type { Files } from '../../node/ports.ts';
import { proposalText, type Signed } from './stance.ts';

export const VOTES_FILE = 'votes.json';
/**
 * Names the last epoch for which votes were saved. This distinguishes a lost `votes.json` from one that was never
 * written.
 */
const MARK_FILE = 'voted.json';

/**
 * The commitments of a member in the vote of one epoch. They are durable before any peer hears of them. Digests are
 * lower-case hex.
 */
export interface SavedVotes {
  /**
   * Increases with each withdrawn vote. A ballot must carry the present value, so that an old ballot cannot be
   * replayed.
   */
  readonly serial: number;
  readonly proposal?: string | undefined;
  readonly votes: readonly string[];
  readonly ready: readonly string[];
  readonly signatures: readonly Signed[];
  /** The proposal that has won. Only a proposal that gives up more members can replace it. */
  readonly winner?: string | undefined;
  readonly isOrdered: boolean;
  /**
   * The member has found no call in the order up to this index. `hasGap` is true if it could not read a part of that
   * range.
   */
  readonly index: number;
  readonly hasGap: boolean;
  /**
   * True if an earlier file was damaged or lost. The member may already have approved a proposal, so it must not vote
   * again in this epoch.
   */
  readonly isSpoilt: boolean;
  /** The definitions of all digests above. */
  readonly definitions: readonly ClusterDefinition[];
}

export const NO_VOTES: SavedVotes = {
  serial: 0,
  votes: [],
  ready: [],
  signatures: [],
  isOrdered: false,
  index: 0,
  hasGap: false,
  isSpoilt: false,
  definitions: [],
};

const texts = v.array(v.string());
const fileJson = v.pipe(
  v.string(),
  v.parseJson(),
  v.strictObject({
    quorumcast: v.literal('votes'),
    version: v.literal(1),
    epoch: v.string(),
    serial: v.number(),
    proposal: v.optional(v.string()),
    votes: texts,
    ready: texts,
    signatures: texts,
    winner: v.optional(v.string()),
    isOrdered: v.boolean(),
    index: v.number(),
    hasGap: v.boolean(),
    isSpoilt: v.boolean(),
    definitions: texts,
    checksum: v.string(),
  }),
  v.check((file) => matchesChecksum(file)),
);

function markOf(epoch: string): string {
  return checksummedJson({ quorumcast: 'voted', version: 1, epoch });
}

/**
 * Writes the marker that says that votes were saved in this epoch.
 * @throws QuorumcastError ERR_STORAGE_FAILED
 */
export async function markVotesSaved(files: Files, epoch: string): Promise<void> {
  const mark = markOf(epoch);
  if ((await files.read(MARK_FILE).catch(() => undefined)) !== mark) await files.write(MARK_FILE, mark);
}

/**
 * Returns the saved votes of the epoch with this digest, or `NO_VOTES` if none were saved. Returns undefined if the
 * file was damaged, deleted or replaced by an older one.
 * @throws errors of the file system
 */
export async function readSavedVotes(files: Files, epoch: string): Promise<SavedVotes | undefined> {
  const absent = async (): Promise<SavedVotes | undefined> =>
    (await files.read(MARK_FILE)) === markOf(epoch) ? undefined : NO_VOTES;
  const text = await files.read(VOTES_FILE);
  if (text === undefined) return absent();
  const read = v.safeParse(fileJson, text);
  if (!read.success) return undefined;
  const { quorumcast: _kind, version: _version, checksum: _checksum, epoch: written, ...saved } = read.output;
  if (written !== epoch) return absent();
  return {
    ...saved,
    signatures: saved.signatures.map((line) => {
      const [digest = '', name = '', signature = ''] = line.split(' ');
      return { digest, name, signature };
    }),
    definitions: saved.definitions.map((definition) => parseClusterDefinition(definition, VOTES_FILE)),
  };
}

/**
 * Saves the votes, without the definitions and signatures that they no longer refer to.
 * @throws QuorumcastError ERR_STORAGE_FAILED
 */
export async function writeSavedVotes(files: Files, epoch: string, given: SavedVotes): Promise<SavedVotes> {
  const named = new Set([given.winner, ...given.votes, ...given.ready]);
  const definitions = given.definitions.filter(({ digest }) => named.delete(toHex(digest)));
  const signatures = given.signatures.filter(({ digest }) => given.ready.includes(digest));
  const text = checksummedJson({
    quorumcast: 'votes',
    version: 1,
    epoch,
    ...given,
    signatures: signatures.map(({ digest, name, signature }) => `${digest} ${name} ${signature}`),
    definitions: definitions.map(proposalText),
  });
  await files.write(VOTES_FILE, text);
  // Write the marker last. Otherwise a crash between the two writes would be mistaken for a lost file.
  await markVotesSaved(files, epoch);
  return { ...given, signatures, definitions };
}
