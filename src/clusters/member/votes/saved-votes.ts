import * as v from 'valibot';
import { toHex } from '../../../base/bytes.ts';
import type { Files } from '../../../node/ports.ts';
import {
  type ClusterDefinition,
  parseClusterDefinition,
} from '../../host/membership/definition/definition.ts';
import { JsonFormat } from '../../host/storage/json-checksum.ts';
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
  /** The digest of the winning proposal. Only a proposal that evicts more members can replace it. */
  readonly winner?: string | undefined;
  readonly isOrdered: boolean;
  /**
   * Up to this index of the order, the member has found no call (the broadcast that decides the vote). `hasGap` is true
   * if it could not read a part of that range.
   */
  readonly index: number;
  readonly hasGap: boolean;
  /**
   * True if an earlier file was damaged or lost. The member may already have approved a proposal, so it must not vote
   * again in this epoch.
   */
  readonly isSpoilt: boolean;
  /** The full cluster definition of each proposal whose digest appears in the other fields. */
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

/** The `SavedVotes` objects that are known to be durable: read from the file, or completely written to it. */
const STORED = new WeakSet<SavedVotes>();

function stored(votes: SavedVotes): SavedVotes {
  STORED.add(votes);
  return votes;
}

/** Whether peers may hear of these votes: they are stored, or they commit the member to nothing. */
export function isSafeToSend(saved: SavedVotes): boolean {
  const { proposal, winner, votes, ready, signatures } = saved;
  return STORED.has(saved) || [proposal ?? [], winner ?? [], votes, ready, signatures].flat().length === 0;
}

const texts = v.pipe(v.array(v.string()), v.readonly());
const VOTES = new JsonFormat('votes', {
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
});
const MARK = new JsonFormat('voted', { epoch: v.string() });

/**
 * Writes the marker that says that votes were saved in this epoch.
 * @throws QuorumcastError ERR_STORAGE_FAILED
 */
export async function markVotesSaved(files: Files, epoch: string): Promise<void> {
  const mark = MARK.format({ epoch });
  if ((await files.read(MARK_FILE).catch(() => undefined)) !== mark) await files.write(MARK_FILE, mark);
}

/**
 * Returns the saved votes of the epoch with this digest, or `NO_VOTES` if none were saved. Returns undefined if the
 * file was damaged, deleted or replaced by an older one.
 * @throws errors of the file system
 */
export async function readSavedVotes(files: Files, epoch: string): Promise<SavedVotes | undefined> {
  const absent = async (): Promise<SavedVotes | undefined> =>
    (await files.read(MARK_FILE)) === MARK.format({ epoch }) ? undefined : NO_VOTES;
  const text = await files.read(VOTES_FILE);
  if (text === undefined) return absent();
  const file = VOTES.parse(text);
  if (file === undefined) return undefined;
  const { epoch: written, ...saved } = file;
  if (written !== epoch) return absent();
  return stored({
    ...saved,
    signatures: saved.signatures.map((line) => {
      const [digest = '', name = '', signature = ''] = line.split(' ');
      return { digest, name, signature };
    }),
    definitions: saved.definitions.map((definition) => parseClusterDefinition(definition, VOTES_FILE)),
  });
}

/**
 * Saves the votes, without the definitions and signatures that they no longer refer to.
 * @throws QuorumcastError ERR_STORAGE_FAILED
 */
export async function writeSavedVotes(files: Files, epoch: string, given: SavedVotes): Promise<SavedVotes> {
  const named = new Set([given.winner, ...given.votes, ...given.ready]);
  const definitions = given.definitions.filter(({ digest }) => named.delete(toHex(digest)));
  const signatures = given.signatures.filter(({ digest }) => given.ready.includes(digest));
  const text = VOTES.format({
    epoch,
    ...given,
    signatures: signatures.map(({ digest, name, signature }) => `${digest} ${name} ${signature}`),
    definitions: definitions.map(proposalText),
  });
  await files.write(VOTES_FILE, text);
  // Write the marker last. Otherwise a crash between the two writes would be mistaken for a lost file.
  await markVotesSaved(files, epoch);
  return stored({ ...given, signatures, definitions });
}
