// How far a member has got with the topics of `agree`: docs/reference/formats/log.md#used-keys-and-topics.
import * as v from 'valibot';
import type { Files } from '../../../node/ports.ts';
import { TaskQueue } from '../../../node/promises/task-queue.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import { JsonFormat } from '../../host/storage/json-checksum.ts';

const FILE = 'topics.json';
const epoch = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const FORMAT = new JsonFormat('topics', {
  complete: epoch,
  left: epoch,
  lists: v.array(v.tuple([v.string(), v.array(v.string())])),
});

/** The contents of `topics.json`. */
export interface Notes {
  /** This member has every topic that was decided before this epoch. */
  readonly complete: number;
  /** The epoch whose agreements this member has left. */
  readonly left: number;
  /** By leaver of the epoch `complete` whose list was read: the hashes in it that this member lacks, in hexadecimal. */
  readonly lists: ReadonlyMap<string, ReadonlySet<string>>;
}

/** Keeps `topics.json`. Call `open` first. */
export class TopicNotes {
  /** What is durable. */
  saved: Notes = { complete: 0, left: 0, lists: new Map() };
  readonly #files: Files;
  #isMissing = false;
  readonly #queue = new TaskQueue();

  constructor(files: Files) {
    this.#files = files;
  }

  /** A member without the file is taken to have kept up until its present epoch. One with a damaged file vouches for nothing. */
  async open(cluster: ClusterDefinition): Promise<void> {
    const text = await this.#files.read(FILE);
    const read = FORMAT.parse(text);
    this.#isMissing = text === undefined;
    if (this.#isMissing)
      this.saved = { ...this.saved, complete: cluster.epoch - (cluster.previous === undefined ? 0 : 1) };
    if (read !== undefined)
      this.saved = { ...read, lists: new Map(read.lists.map(([name, list]) => [name, new Set(list)])) };
  }

  /** Makes the assumption of `open` durable, so that it does not move on with the epochs. */
  async pin(): Promise<void> {
    if (this.#isMissing) await this.update(() => ({}));
  }

  /** @throws QuorumcastError ERR_STORAGE_FAILED */
  update(change: (notes: Notes) => Partial<Notes>): Promise<void> {
    return this.#queue.run(async () => {
      const notes = { ...this.saved, ...change(this.saved) };
      const lists = [...notes.lists].map(([name, list]): [string, string[]] => [name, [...list]]);
      await this.#files.write(FILE, FORMAT.format({ ...notes, lists }));
      this.saved = notes;
      this.#isMissing = false;
    });
  }

  /** Resolves when the last write has finished. */
  get written(): Promise<unknown> {
    return this.#queue.idle;
  }
}
