import { setImmediate } from 'node:timers/promises';
import { fromBase64, toBase64 } from '../../../base/base64.ts';
import { bytesEqual } from '../../../base/bytes.ts';
import { MACHINE_PLATFORM } from '../../../clusters/host/platform/machine.ts';
import { countValidParts } from '../../../clusters/machine/apply/signature-checks.ts';
import { Machine } from '../../../clusters/machine/executor/machine.ts';
import { BinaryMessages } from '../../../clusters/machine/executor/model/messages.ts';
import type { Batch, OrderedMessage, Step } from '../../../clusters/machine/executor/model/steps.ts';
import { noRules } from '../../../clusters/machine/executor/rules/check-rules.ts';
import { nativeSha256, nativeTextDigest } from '../../../host/platform/sha256.ts';
import { nativeCrypto } from '../../../host/signatures/signature.ts';
import type { Loading } from '../../../node/loaded-rules.ts';
import { completeDraft } from '../../../node/record/entry-drafts.ts';
import { decodeOutcomeEntry, encodeSealEntry, OUTCOME_KIND } from '../../../proof/outcome.ts';
import { leafHash, TreeEdge } from '../../../proof/tree.ts';
import type { StateStore } from '../../../proof/trie/store.ts';
import { interrupted } from '../../http/http-client.ts';
import type { History } from './history.ts';
import { MachineNames } from './machine-names.ts';
import type { Gap } from './plan.ts';
import type { SignedLog } from './signed-log.ts';
import type { Difference, Tally, Verdict } from './verdict.ts';

/** Between seals the state is saved this often, in case the replay is killed. */
const SAVE_MS = 10_000;
/** The interval at which the replay yields to the event loop, for progress output and Ctrl-C. */
const SLICE_MS = 100;

/** The metadata that each commit stores with the state, so that a later replay can resume from it. */
export interface Position {
  readonly tally: Tally;
  /**
   * The fingerprint of the history up to the last replayed message (`History.markAt`). A replay resumes only if it
   * matches.
   */
  readonly mark: string | undefined;
  /**
   * The size of the replay's own outcome log. It excludes the entry of `seal`, which needs the state root of this
   * commit.
   */
  readonly size: number;
  readonly edge: string;
  readonly seal?: { readonly version: number; readonly now: number } | undefined;
  readonly names: MachineNames['memory'];
}

export interface MachineReplayOptions {
  readonly machine: string;
  /** The machine began after the index `base`, and is replayed up to `last`. */
  readonly base: number;
  readonly last: number;
  /** Whether the members have removed the machine from the cluster definition after index `last`. */
  readonly isDropped: boolean;
  readonly history: History;
  readonly signed: SignedLog;
  readonly store: StateStore;
  /** The position stored by the last commit; undefined if the store is empty. */
  readonly position: Position | undefined;
  readonly loadRules: (file: Uint8Array) => Loading;
  readonly signal: AbortSignal;
  readonly onProgress: (tally: Tally) => void;
}

type Finding = Pick<Verdict, 'equal' | 'uncheckedUntil' | 'difference' | 'gap'>;

/**
 * Applies the record to one `Machine`, as a member does, and compares each resulting outcome entry with the signed log.
 * Call `run` once.
 *
 * The store holds only what this replay has computed itself, and nothing beyond a reported difference or beyond the signed
 * log. A later replay can therefore resume from any commit, with any source.
 */
export class MachineReplay {
  /** The names of the machines that the messages so far were addressed to. */
  readonly names: MachineNames;
  readonly #options: MachineReplayOptions;
  readonly #machine: Machine;
  readonly #messages: BinaryMessages;
  readonly #tally: Tally;
  readonly #own: TreeEdge;
  /**
   * The progress just before the first call of the rules that the signed log no longer covers; undefined until then.
   */
  #signedTally: Tally | undefined;
  #message: OrderedMessage | undefined;
  /** The number of valid client signatures in the current message, once they have been verified. */
  #validCount: number | undefined;
  #savedIndex: number;
  #savedMs = performance.now();
  #sliceEndMs = 0;

  constructor(options: MachineReplayOptions) {
    const { machine, base, history, store, position, loadRules } = options;
    this.#options = options;
    this.names = new MachineNames(position?.names);
    this.#tally = position?.tally ?? { index: base, commands: 0, seals: 0, rules: [] };
    this.#savedIndex = this.#tally.index;
    const edge = fromBase64(position?.edge ?? '') as Uint8Array;
    this.#own = TreeEdge.fromBytes(nativeSha256, position?.size ?? 0, edge) as TreeEdge;
    this.#messages = new BinaryMessages(machine, MACHINE_PLATFORM);
    this.#machine = new Machine({
      rules: noRules(machine),
      store,
      platform: MACHINE_PLATFORM,
      // The replay is not a member. No member has an empty name, so the machine treats no command as its own.
      self: '',
      origin: `${history.epochs.cluster}/${machine}`,
      loadRules,
      countSigned: ({ payload }) => {
        const parts = this.#messages.signedPartsIn(payload) ?? [];
        this.#validCount ??= countValidParts(nativeCrypto, options.signed.vouched.log, parts);
        return this.#validCount;
      },
    });
  }

  /** @throws CommandError ERR_ABORTED; ProofError if the record is damaged; what the source, the store or `loadRules` throws */
  async run(): Promise<Finding> {
    const { history, last, position, store } = this.#options;
    const resumed = position?.seal && (await this.#appendSeal(position.seal, store.root));
    const settled = resumed ?? (await this.#settle());
    if (settled !== undefined) return settled;
    const runs = history.messages(this.#tally.index, last);
    for (;;) {
      const run = await runs.next().catch(async (error: unknown) => {
        await this.#save();
        throw error;
      });
      if (run.done) return this.#conclude(undefined);
      for (const { payload, from, index, epoch } of run.value) {
        if (payload === undefined) return this.#conclude(lacksPayload(index));
        const finding = await this.#apply({ payload, from, index, epoch });
        if (finding !== undefined) return finding;
      }
    }
  }

  async #apply(message: OrderedMessage): Promise<Finding | undefined> {
    const machine = this.#machine;
    this.#message = message;
    this.#validCount = undefined;
    // Pause within a message only if it runs for a whole time slice. Pauses between messages are preferred, because
    // only there can the state be saved.
    let pauseMs = performance.now() + SLICE_MS;
    const mustPause = (): boolean => performance.now() > pauseMs;
    let steps = machine.apply(message, mustPause);
    while (machine.next.kind === 'resume') {
      await this.#pause();
      pauseMs = performance.now() + SLICE_MS;
      steps = machine.resume(mustPause);
    }
    this.#tally.index = message.index;
    if (steps.length === 0) this.names.note(message.payload, message.from, message.epoch.f);
    const finding = steps.length === 0 ? undefined : await this.#compare(steps);
    if (finding !== undefined || machine.next.kind !== 'apply') return finding ?? this.#settle();
    if (performance.now() > this.#sliceEndMs) await this.#pause();
    return undefined;
  }

  /** Loads rules and runs their migration, until the machine accepts messages again. */
  async #settle(): Promise<Finding | undefined> {
    const machine = this.#machine;
    const { index } = this.#tally;
    while (machine.next.kind !== 'apply') {
      const steps = machine.next.kind === 'load' ? await machine.load(index) : machine.migrate(index);
      const finding = await this.#compare(steps);
      if (finding !== undefined) return finding;
      if (performance.now() > this.#sliceEndMs) await this.#pause();
    }
    return undefined;
  }

  async #compare(steps: readonly Step[]): Promise<Finding | undefined> {
    const { signed, isDropped } = this.#options;
    const [tally, own] = [this.#tally, this.#own];
    for (const step of steps) {
      if (step.kind === 'deployed' && step.failure === undefined)
        tally.rules.push({ version: step.version, digest: step.digest, index: tally.index });
    }
    for (const step of steps) {
      if (own.size === signed.size) {
        // The signed log has ended. A further seal changes no data, so only a further call of the
        // rules counts as a gap.
        if (step.kind !== 'leaf') continue;
        this.#signedTally ??= { ...tally, rules: [...tally.rules], index: tally.index - 1 };
        const equal = this.#signedTally;
        if (!isDropped) return { equal, gap: lacksOutcomes(tally.index) };
        // A machine logs timer ticks until it is removed from the cluster, so no export contains its last ticks. Report
        // the signed log as incomplete only if it lacks a command.
        if (isCommand(completeDraft(step.leaf, nativeTextDigest)))
          return { equal, gap: lacksLastOutcomes(equal.index + 1) };
      } else if (step.kind === 'leaf') {
        const entry = completeDraft(step.leaf, nativeTextDigest);
        if (signed.needsLoading(own.size)) await signed.load(own.size);
        const isDue = signed.contradicts(own.size, entry) || own.size === signed.size - 1;
        const finding = isDue ? await this.#examine(entry, step.leaf.texts[1]) : undefined;
        if (finding !== undefined) return finding;
        own.append(leafHash(nativeSha256, entry));
        if (isCommand(entry)) tally.commands += 1;
      } else if (step.kind === 'save') await this.#commit(step.batch, undefined);
      else if (step.kind === 'seal') {
        const seal = { version: step.seal.version, now: step.seal.now };
        const finding = await this.#appendSeal(seal, await this.#commit(step.seal.batch, seal));
        if (finding !== undefined) return finding;
      }
    }
    return undefined;
  }

  async #appendSeal(seal: NonNullable<Position['seal']>, root: Uint8Array): Promise<Finding | undefined> {
    const { signed } = this.#options;
    const own = this.#own;
    const entry = encodeSealEntry({ index: this.#tally.index, root, ...seal });
    if (signed.needsLoading(own.size)) await signed.load(own.size);
    const isDue = signed.contradicts(own.size, entry) || own.size === signed.size - 1;
    const finding = isDue ? await this.#examine(entry, undefined) : undefined;
    if (finding !== undefined) return finding;
    own.append(leafHash(nativeSha256, entry));
    this.#tally.seals += 1;
    return undefined;
  }

  /**
   * Checks the replay's next entry against the signed outcome log with a Merkle proof, and returns the difference, if
   * any. Called when the source's unverified copy of the entry differs from the replay's, and for the last signed
   * entry.
   */
  async #examine(entry: Uint8Array, output: string | undefined): Promise<Finding | undefined> {
    const { signed } = this.#options;
    const receipt = await signed.prove(this.#own);
    if (receipt === undefined) return this.#own.size === signed.size - 1 ? this.#unplaced() : undefined;
    if (bytesEqual(receipt.entry, entry)) return undefined;
    const command = this.#commandOf(entry);
    return { equal: this.#tally, difference: { receipt, isFirst: true, own: entry, command, output } };
  }

  #commandOf(bytes: Uint8Array): string | undefined {
    const entry = decodeOutcomeEntry(bytes);
    const list = this.#message && this.#messages.decode(this.#message.payload);
    return entry?.kind === 'command' && list?.kind === 'commands'
      ? list.commands[entry.position]?.json
      : undefined;
  }

  #unplaced(): { readonly difference: Difference } {
    return { difference: { receipt: this.#options.signed.seal, isFirst: false } };
  }

  /** Finishes a replay that has run out of messages. The signed log may continue, but only with outcomes of later messages. */
  async #conclude(gap: Gap | undefined): Promise<Finding> {
    const { signed } = this.#options;
    const equal = this.#signedTally ?? this.#tally;
    if (this.#own.size === signed.size) return { equal, gap };
    await this.#save();
    // Look through all remaining signed entries for one about a message that was already replayed: such a false outcome
    // could hide behind the outcome of a later message.
    let stray: number | undefined;
    let uncheckedUntil: number | undefined;
    const next = await signed.prove(this.#own, (claim, leaf) => {
      const entry = decodeOutcomeEntry(claim);
      if (entry !== undefined && entry.index <= equal.index) stray ??= leaf;
      if (entry !== undefined && entry.kind !== 'seal') uncheckedUntil = entry.index;
    });
    if (next !== undefined) {
      if (stray === undefined) return { equal, uncheckedUntil, gap };
      const receipt = stray === next.leaf ? next : await signed.receiptAt(stray);
      return receipt === undefined ? this.#unplaced() : { equal, difference: { receipt, isFirst: true } };
    }
    return signed.vouched.index <= equal.index ? this.#unplaced() : { gap: gap ?? unconfirmed(equal.index) };
  }

  async #pause(): Promise<void> {
    const { signal, onProgress } = this.#options;
    onProgress(this.#tally);
    await setImmediate();
    if (signal.aborted || performance.now() - this.#savedMs > SAVE_MS) await this.#save();
    if (signal.aborted) throw interrupted();
    this.#sliceEndMs = performance.now() + SLICE_MS;
  }

  async #save(): Promise<void> {
    const machine = this.#machine;
    const isBetweenMessages = machine.next.kind === 'apply';
    const isSigned = this.#own.size < this.#options.signed.size;
    if (isBetweenMessages && isSigned && this.#tally.index > this.#savedIndex)
      await this.#commit(machine.save().batch as Batch, undefined);
  }

  async #commit(batch: Batch, seal: Position['seal']): Promise<Uint8Array> {
    const { history, store } = this.#options;
    const [tally, own] = [this.#tally, this.#own];
    const mark = await history.markAt(tally.index);
    const edge = toBase64(own.toBytes());
    const position: Position = { tally, mark, size: own.size, edge, seal, names: this.names.memory };
    const root = await store.commit(batch.writes, JSON.stringify(position));
    this.#machine.committed(batch);
    this.#savedIndex = tally.index;
    this.#savedMs = performance.now();
    return root;
  }
}

function isCommand(entry: Uint8Array): boolean {
  return entry[0] === OUTCOME_KIND.command || entry[0] === OUTCOME_KIND.signed;
}

/** The reason why a removed machine cannot be replayed to its end: its signed outcomes stop before this index. */
export function lacksLastOutcomes(index: number): Gap {
  return {
    reason: 'outcomes',
    complaint: `it was dropped, and this source has no signed outcomes of it from index ${index} on`,
    hint: 'members no longer serve them: use an export that was made after its last command, or name another machine with --machine',
  };
}

function lacksPayload(index: number): Gap {
  return {
    reason: 'payload',
    complaint: `the payload with index ${index} is missing, and all later commands may depend on it`,
    hint: 'use an export that has it: `quorumcast record export DIR --repair` adds what another member still has',
  };
}

function lacksOutcomes(index: number): Gap {
  return {
    reason: 'outcomes',
    complaint: `this source has no signed outcomes from index ${index} on`,
    hint: 'the source is behind, or withholds them: retry, or use another source. The replay resumes from here',
  };
}

function unconfirmed(index: number): Gap {
  return {
    reason: 'outcomes',
    complaint: `this source lacks the outcomes that lead from index ${index} to the signed state, or has false ones`,
    hint: '`quorumcast record export DIR --repair` fetches them again from a member',
  };
}
