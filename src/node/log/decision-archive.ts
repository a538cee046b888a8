/**
 * Remembers every agreement that has ended in a log, so that its member never votes there again. A cluster's archive also has
 * the decisions, and a group's only the topics.
 *
 * The newest entries are the *tail*, which the log itself keeps. A full tail becomes a *page*, which a store on a disk writes to
 * a file. Rows stay in memory, so only the reading of a value waits. An archive without decisions can hand them to a `PageIndex`.
 *
 * Invariants:
 * - Pages and tail together have every `settled` and `closed` record, unless `hasGap`.
 * - The tail's decisions are the newest that the log's index keeps.
 */

import { assert } from '../../base/assert.ts';
import { AGREEMENT_FORMS, type AgreementForm } from '../../base/codec/agreement-frame.ts';
import { DIGEST_BYTES, type Sha256 } from '../../base/crypto/digest.ts';
import {
  type AgreementMemory,
  type EndedAgreements,
  isValue,
  keyOf,
} from '../../protocol/member/agreements/agreements.ts';
import type { Subject, TopicDecision } from '../../protocol/member/agreements/effect.ts';
import {
  DecisionRows,
  type Ended,
  encodePage,
  isIntactValue,
  PAGE_ROWS,
  type Page,
  topicKey,
  topicKeysIn,
  valueBytesOf,
} from './decision-rows.ts';

export interface ArchiveOptions {
  readonly sha256: Sha256;
  /** See `DecisionRows`. */
  readonly salt: number;
  readonly keepsDecisions: boolean;
}

/** What a log's summary says about the archive. */
export interface ArchiveState {
  readonly pages: number;
  /** Whether a release up to 0.11.0 had filled the log's index, and so may have dropped decisions. */
  readonly hasGap: boolean;
  /** In how many files `topics-N` such a release has left the dropped topics of a group. */
  readonly gapFiles: number;
  /** The tail: so many of the summary's newest decisions, and these agreements that were closed without one. */
  readonly decided: number;
  readonly closed: readonly Subject[];
}

/** Reads a part of a page's values from its file. @throws QuorumcastError, also if `isIntact` rejects the bytes */
export type ValueReader = (
  page: number,
  position: number,
  length: number,
  isIntact: (bytes: Uint8Array) => boolean,
) => Promise<Uint8Array>;

/** Looks up the rows of the first pages outside the memory. */
export interface PageIndex {
  readonly pages: number;
  formsOf(key: Uint8Array): readonly AgreementForm[];
  /** Adds the next page. */
  add(rows: Uint8Array): Promise<void>;
}

export class DecisionArchive implements EndedAgreements {
  hasGap = false;
  gapFiles = 0;
  /** Set it before `load`, and only if the archive keeps no decisions. */
  index: PageIndex | undefined;
  readonly #options: ArchiveOptions;
  #rows: DecisionRows;
  /** The number of pages before those of `#rows`, until `load` supplies them. */
  #unloaded = 0;
  /** The number of pages before those of `#rows` that only `index` has. */
  #indexed = 0;
  readonly #tail = new Map<string, Ended>();
  /** Full tails. They become pages only when one is needed, since a start replaces most of them by files. */
  #full: Ended[][] = [];
  /** The values of the pages that are in no file, by page. */
  readonly #unsaved = new Map<number, Uint8Array>();
  #readValue: ValueReader | undefined;
  /** The topic of the last lookup, since one call or message causes several in a row. */
  #hashed: { readonly topic: string; readonly key: Uint8Array } | undefined;

  constructor(options: ArchiveOptions) {
    this.#options = options;
    this.#rows = new DecisionRows(options.salt);
  }

  get pageCount(): number {
    return this.#unloaded + this.#indexed + this.#rows.pages.length + this.#full.length;
  }

  get mayHaveForgotten(): boolean {
    return this.hasGap && this.gapFiles === 0;
  }

  /** Whether the rows of all pages are in memory. A past log is opened without those in files. */
  get isLoaded(): boolean {
    return this.#unloaded === 0;
  }

  /** Lists the `topicKey` of all agreements that are in memory, a page at a time. */
  *topicKeys(): Generator<Uint8Array[]> {
    const unpaged = [...this.#full, [...this.#tail.values()]];
    for (const rows of [...this.#rows.pages]) yield topicKeysIn(rows);
    for (const ended of unpaged) yield ended.map(({ topic }) => topicKey(this.#options.sha256, topic));
  }

  formsOf(topic: string): readonly AgreementForm[] {
    const recent = AGREEMENT_FORMS.filter((form) => this.#tail.has(keyOf({ topic, form })));
    if (this.pageCount === 0) return recent;
    const key = this.#keyOf(topic);
    const rows = this.#allRows().find(key);
    return [...recent, ...rows.map(({ form }) => form), ...(this.index?.formsOf(key) ?? [])];
  }

  #keyOf(topic: string): Uint8Array {
    if (this.#hashed?.topic !== topic) this.#hashed = { topic, key: topicKey(this.#options.sha256, topic) };
    return this.#hashed.key;
  }

  /** The decision of an agreement; undefined if the archive lacks it. @throws QuorumcastError if a value cannot be read */
  read(subject: Subject): TopicDecision | undefined | Promise<TopicDecision> {
    const { sha256, keepsDecisions } = this.#options;
    if (!keepsDecisions) return undefined;
    const recent = this.#tail.get(keyOf(subject));
    if (recent !== undefined) return recent.decision;
    const key = this.#keyOf(subject.topic);
    const row = this.#allRows()
      .find(key)
      .find(({ form }) => form === subject.form);
    if (row?.hasDecision !== true) return undefined;
    const { page, index, form, bitOrLength, round } = row;
    if (!isValue(form)) return { value: bitOrLength === 0 ? 0 : 1, round };
    const [position, length] = [valueBytesOf(this.#rows.rowsOf(page), index), DIGEST_BYTES + bitOrLength];
    const decisionIn = (bytes: Uint8Array): TopicDecision => ({ value: bytes.slice(DIGEST_BYTES), round });
    const unsaved = this.#unsaved.get(page);
    if (unsaved !== undefined) return decisionIn(unsaved.subarray(position, position + length));
    assert(this.#readValue !== undefined, 'an archive with files must be able to read them');
    const isIntact = (bytes: Uint8Array): boolean => isIntactValue(sha256, key, bytes);
    return this.#readValue(page, position, length, isIntact).then(decisionIn);
  }

  add(ended: Ended): void {
    this.#tail.set(keyOf(ended), ended);
    if (this.#tail.size < PAGE_ROWS) return;
    const { keepsDecisions } = this.#options;
    this.#full.push([...this.#tail.values()].map((one) => (keepsDecisions ? one : subjectOf(one))));
    this.#tail.clear();
  }

  #allRows(): DecisionRows {
    assert(this.#unloaded === 0, 'an archive must be loaded before it is used');
    for (const ended of this.#full.splice(0)) {
      const { rows, values } = encodePage(this.#options.sha256, ended);
      this.#unsaved.set(this.#indexed + this.#rows.pages.length, values);
      this.#rows.add([rows]);
    }
    return this.#rows;
  }

  /** Undefined while the log's index has everything, so that earlier releases can read such a log. */
  state(): ArchiveState | undefined {
    const closed = [...this.#tail.values()].filter(({ decision }) => decision === undefined).map(subjectOf);
    const { pageCount: pages, hasGap, gapFiles } = this;
    if (pages === 0 && closed.length === 0) return undefined;
    return { pages, hasGap, gapFiles, decided: this.#tail.size - closed.length, closed };
  }

  /** Replaces everything by what a summary says. Call `load` before any lookup. */
  resume(state: ArchiveState, settled: AgreementMemory['settled']): void {
    this.clear();
    this.#unloaded = state.pages;
    this.hasGap = state.hasGap;
    this.gapFiles = state.gapFiles;
    for (const one of [...settled.slice(settled.length - state.decided), ...state.closed]) this.add(one);
  }

  /** Takes the rows of the pages that the last summary has counted; none if `index` has them. */
  load(pages: readonly Uint8Array[], readValue: ValueReader): void {
    this.#indexed = this.#unloaded - pages.length;
    assert(this.#indexed <= (this.index?.pages ?? 0), 'all pages of the summary must be loaded');
    this.#rows.add(pages);
    this.#unloaded = 0;
    this.#readValue = readValue;
  }

  /** Has a page written to its file, and then drops its values from memory. With `index` its rows follow. */
  async save(page: number, write: (content: Page) => Promise<void>): Promise<void> {
    const [rows, values] = [this.#allRows().rowsOf(page - this.#indexed), this.#unsaved.get(page)];
    assert(values !== undefined, 'a page must be saved only once');
    await write({ rows, values });
    this.#unsaved.delete(page);
    if (this.index === undefined) return;
    if (this.index.pages === page) await this.index.add(rows);
    const later = this.#rows.pages.slice(1);
    this.#rows = new DecisionRows(this.#options.salt);
    this.#rows.add(later);
    this.#indexed += 1;
  }

  clear(): void {
    this.#rows = new DecisionRows(this.#options.salt);
    this.#unloaded = 0;
    this.#indexed = 0;
    this.#tail.clear();
    this.#full = [];
    this.#unsaved.clear();
  }
}

function subjectOf({ topic, form }: Subject): Subject {
  return { topic, form };
}
