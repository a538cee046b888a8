// A whole key generation in Node: it joins the group, keeps the share in a file, and deletes the group's storage at the end.
import { access, constants, readdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { deleteGroup, type GroupOptions, joinGroup } from 'quorumcast/group';
import { exchange, IncompleteError } from './exchange.ts';
import { type GenerateOptions, generate } from './generate.ts';
import { readShareFile, type ShareRecord, writeShareFile } from './share-file.ts';

/** How long a holder that has finished goes on helping the others, if they are slow or their connection is interrupted. */
const HELP_MS = 30_000;

export interface MakeKeyOptions
  extends Pick<GroupOptions, 'name' | 'members' | 'key' | 'transport'>,
    Omit<GenerateOptions, 'save'> {
  /** Where the share goes, in a directory that exists. Until the generation is finished, the group's storage is `FILE.group/`. */
  readonly file: string;
}

/**
 * Resolves once every correct holder has saved its share. Call it again after a restart: a finished generation returns its share
 * without the network. If `isFinished` is false, the key is good, but a holder that has not learnt so may need another call here.
 * Pass a `signal`: one holder can keep the last round open, and then the call resolves only when that fires.
 */
export async function makeKey(options: MakeKeyOptions): Promise<ShareRecord> {
  const { file, threshold, onStep, signal, transport, ...party } = options;
  const settings = {
    ...party,
    storage: `${file}.group`,
    unanimous: true,
    quotaBytes: 2 ** 20,
    payloadBytes: 2 ** 20,
  };
  const terms = JSON.stringify([
    party.name,
    threshold,
    party.key.publicKey,
    Object.entries(party.members).sort(),
  ]);

  async function takePart(): Promise<ShareRecord> {
    await access(dirname(file), constants.W_OK);
    const group = await joinGroup({ ...settings, transport });
    try {
      const save: GenerateOptions['save'] = (share) =>
        writeShareFile(file, { share, terms, isFinished: false });
      const share = await generate(group, { threshold, save, onStep, signal });
      onStep?.('end');
      const isFinished = await exchange(group, 'end', { toAll: new Uint8Array(), signal }).then(
        () => true,
        (error) => (error instanceof IncompleteError ? false : Promise.reject(error)),
      );
      // This precedes the deletion, or a restart would begin a second key.
      if (isFinished) {
        await writeShareFile(file, { share, terms, isFinished });
        await group.close({ timeoutMs: HELP_MS, waitForAbsent: true });
      }
      return { share, terms, isFinished };
    } finally {
      await group.close();
    }
  }

  const earlier = await readShareFile(file);
  if (earlier !== undefined && earlier.terms !== terms)
    throw new Error(`${file} holds the share of another generation`);
  const hasStorage = await hasGroup(settings.storage);
  if (earlier !== undefined && !hasStorage) {
    if (earlier.isFinished) return earlier;
    throw new Error(
      `the generation cannot resume without ${settings.storage}. Keep ${file}: if the key is in use, \`readShareFile\` gives its share`,
    );
  }
  const record = earlier?.isFinished ? earlier : await takePart();
  if (record.isFinished) {
    onStep?.('delete');
    await deleteGroup(settings);
  }
  return record;
}

/** A folder `settings-…` has no secret, and outlasts `deleteGroup`. */
function hasGroup(directory: string): Promise<boolean> {
  return readdir(directory).then(
    (names) => names.some((name) => !name.startsWith('settings-')),
    (error) => (error.code === 'ENOENT' ? false : Promise.reject(error)),
  );
}
