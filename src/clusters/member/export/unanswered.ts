import * as v from 'valibot';
import { parseLongPayloadPath, parsePayloadsPath } from '../../../proof/layout.ts';
import { TILE_WIDTH } from '../../../proof/tile.ts';
import { JsonFormat } from '../../host/storage/json-checksum.ts';
import type { ExportFolder } from './folder.ts';

/** In a response that lacks payloads: the names of the members that may have them. */
export const UNANSWERED_HEADER = 'Quorumcast-Unanswered';

const PATH = 'unanswered.json';
const FORMAT = new JsonFormat('unanswered', { from: v.pipe(v.number(), v.safeInteger(), v.minValue(0)) });

/** The pause before a run asks again doubles from the first value to the second. */
const PAUSE_MS = { first: 250, max: 60_000 };

/** Payloads that the folder lacks although a member may have them. */
interface Missed {
  /** The members that may have them. */
  readonly members: Set<string>;
  /** The leaf of the first; infinite if there is none. */
  from: number;
}

const noneMissed = (): Missed => ({ members: new Set(), from: Number.POSITIVE_INFINITY });

/**
 * Tracks the payloads that one run of an export or a backup has missed although a member may have them. The folder keeps the
 * first such leaf, and every run asks again from there, until each payload is copied or all members have denied having it.
 * A run with many passes asks in its first one, and then after growing pauses.
 */
export class Unanswered {
  readonly #nowMs: () => number;
  /** The names in the last response, by the number of a bundle and by the leaf of a long payload. */
  readonly #ofBundle = new Map<number, readonly string[]>();
  readonly #ofLong = new Map<number, readonly string[]>();
  /** What the finished passes have left open. */
  #open = noneMissed();
  /** What the present pass has missed. */
  #missed = noneMissed();
  /** When the present pass began, if it replaces `#open` with its own result; undefined if it only adds to that. */
  #checkingSinceMs: number | undefined;
  /** Whether the present pass asks for payloads that an earlier one has missed. */
  #isAskingAgain = false;
  /** When the next pass checks the folder's note. */
  #dueMs = Number.NEGATIVE_INFINITY;
  #pauseMs = PAUSE_MS.first;
  #abandoned = 0;

  constructor(nowMs: () => number = () => performance.now()) {
    this.#nowMs = nowMs;
  }

  /** The members that may have a payload which the folder lacks. */
  get members(): readonly string[] {
    return [...new Set([...this.#open.members, ...this.#missed.members])].sort();
  }

  /** How many payloads this run has asked for in vain when it last asked again, and later runs do not ask for. */
  get abandoned(): number {
    return this.#abandoned;
  }

  noteResponse(path: string, header: string | null): void {
    const leaf = parseLongPayloadPath(path);
    const [notes, key] =
      leaf === undefined ? [this.#ofBundle, parsePayloadsPath(path)?.index] : [this.#ofLong, leaf];
    if (key === undefined) return;
    if (header === null) notes.delete(key);
    else notes.set(key, header.split(/, */));
  }

  /** Notes that neither the member nor the folder has the payload of this leaf. */
  noteMissing(leaf: number): void {
    const names = this.#ofLong.get(leaf) ?? this.#ofBundle.get(Math.floor(leaf / TILE_WIDTH));
    if (names === undefined && this.#isAskingAgain) this.#abandoned += 1;
    if (names === undefined) return;
    for (const name of names) this.#missed.members.add(name);
    this.#missed.from = Math.min(this.#missed.from, leaf);
  }

  /** Begins a pass. Returns the leaf that the folder has noted, if it is time to ask from there. If its file is damaged, that is 0. */
  async toAskAgain(folder: ExportFolder): Promise<number | undefined> {
    const isDue = this.#nowMs() >= this.#dueMs;
    this.#missed = noneMissed();
    this.#checkingSinceMs = isDue ? this.#nowMs() : undefined;
    if (isDue) this.#abandoned = 0;
    const bytes = isDue ? await folder.read(PATH).catch(() => new Uint8Array(0)) : undefined;
    this.#isAskingAgain = bytes !== undefined;
    return bytes && (FORMAT.parse(Buffer.from(bytes).toString())?.from ?? 0);
  }

  /** Call it after a pass has copied its payloads, and before it writes its checkpoint. */
  async save(folder: ExportFolder): Promise<void> {
    const [missed, sinceMs] = [this.#missed, this.#checkingSinceMs];
    const kept = sinceMs === undefined ? this.#open : noneMissed();
    const from = Math.min(kept.from, missed.from);
    if (missed.members.size > 0) await folder.commit(PATH, FORMAT.format({ from }));
    else if (sinceMs !== undefined) await folder.commitRemoval(PATH);
    this.#open = { members: new Set([...kept.members, ...missed.members]), from };
    this.#isAskingAgain = false;
    if (this.#open.members.size === 0) {
      this.#dueMs = Number.POSITIVE_INFINITY;
      this.#pauseMs = PAUSE_MS.first;
    } else if (kept.members.size === 0) {
      // Asking again verifies the record from the noted leaf on. New entries get at least as much time as that has taken.
      const nowMs = this.#nowMs();
      this.#dueMs = nowMs + Math.max(this.#pauseMs, nowMs - (sinceMs ?? nowMs));
      this.#pauseMs = Math.min(PAUSE_MS.max, 2 * this.#pauseMs);
    }
  }
}
