import { lstat, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { toHex } from '../../../base/bytes.ts';
import { codeOf } from '../../../base/realm.ts';
import { reasonOf } from '../../../base/reason.ts';
import { openDiskState } from '../../../clusters/host/lmdb/open.ts';
import { LaterRulesError } from '../../../clusters/machine/executor/model/engine-version.ts';
import { loadRulesNow } from '../../../clusters/machine/sandbox/load.ts';
import { rulesDigest } from '../../../clusters/machine/sandbox/rules-file.ts';
import { makeFolder } from '../../../host/platform/durable-file.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import { DISK } from '../../../host/storage/disk.ts';
import type { Loading } from '../../../node/loaded-rules.ts';
import type { OpenRecord } from '../../../proof/audit.ts';
import { ProofError } from '../../../proof/error.ts';
import type { FetchPath } from '../../../proof/reader.ts';
import { formatReceipt } from '../../../proof/receipt.ts';
import { ORDER_VERSION } from '../../../protocol/order/versions.ts';
import { interrupted } from '../../http/http-client.ts';
import { pathFrom, replaceFile } from '../../input/files.ts';
import type { Cli } from '../../shell/cli.ts';
import { CommandError, usage } from '../../shell/command-error.ts';
import { EXIT, type ExitCode } from '../../shell/exit.ts';
import { StatusLine } from '../../shell/progress.ts';
import { logAtMember, logInFolder } from '../outcomes.ts';
import { History } from './history.ts';
import { LaterRevisionError, laterGap, requireKnownRevisions } from './later-release.ts';
import { lacksLastOutcomes, MachineReplay, type Position } from './machine-replay.ts';
import type { Gap } from './plan.ts';
import { functionsGap, type Plan, plansOf } from './plan.ts';
import { SignedLog } from './signed-log.ts';
import { type Verdict, verdictJson, verdictText } from './verdict.ts';

/** Increment this when the meaning of `Position` changes. A stored state in another format is recomputed. */
const STATE_FORMAT = 1;

export interface ReplayOptions {
  readonly cli: Cli;
  readonly fetch: FetchPath;
  /** Whether the source is a URL, and so may be a running member that can be asked for signed outcomes. */
  readonly isUrl: boolean;
  /** The folder that stores the states which the replay computes. */
  readonly dir: string;
  /** Replays only this machine. */
  readonly machine: string | undefined;
  readonly signal: AbortSignal;
}

/** Replays the machines of a record, and prints a verdict for each. Call `run` after each audit that found new entries. */
export class Replay {
  readonly #options: ReplayOptions;
  /** By machine: the rules that it has loaded last. */
  readonly #loaded = new Map<string, { readonly digest: string; readonly loading: Loading }>();
  /** The machines that the messages of the record were for. */
  readonly #seen = new Set<string>();

  constructor(options: ReplayOptions) {
    const { fetch, signal } = options;
    this.#options = {
      ...options,
      fetch: (path) => (signal.aborted ? Promise.reject(interrupted()) : fetch(path)),
    };
  }

  /** @throws ProofError if the record is damaged; CommandError */
  async run(record: OpenRecord): Promise<ExitCode> {
    const { fetch, machine: only } = this.#options;
    const history = await History.of(record, fetch);
    const orders = history.periods.map(({ definition }) => definition.orderVersion ?? 1);
    const unknown = orders.find((version) => version > ORDER_VERSION);
    if (unknown !== undefined) {
      await this.#print({ machine: only, gap: laterGap(`the record has version ${unknown} of the order`) });
      return EXIT.unknown;
    }
    const named = plansOf(history);
    const plans = named.filter(({ machine }) => machine === (only ?? machine));
    if (only !== undefined && plans.length === 0)
      throw usage(
        `no definition in this record names a machine "${only}"`,
        `the definitions name: ${[...new Set(named.map(({ machine }) => machine))].join(', ') || 'none'}`,
      );
    const verdicts: Verdict[] = [];
    for (const plan of plans)
      verdicts.push(await this.#print('gap' in plan ? plan : await this.#replay(history, plan)));
    for (const machine of only === undefined ? this.#seen : [])
      if (plans.every((plan) => plan.machine !== machine))
        verdicts.push(await this.#print({ machine, gap: functionsGap }));
    if (verdicts.length === 0) verdicts.push(await this.#print({ machine: undefined, gap: NO_MACHINE }));
    if (verdicts.some(({ difference }) => difference !== undefined)) return EXIT.failed;
    return verdicts.some(({ gap }) => gap !== undefined) ? EXIT.unknown : EXIT.ok;
  }

  async #replay(history: History, plan: Plan): Promise<Verdict> {
    const { machine, base: beginning } = plan;
    const signed = await this.#signedLog(history, plan);
    if (!(signed instanceof SignedLog)) return { machine, beginning, gap: signed };
    const release = await this.#lock();
    try {
      const verdict = await this.#fromStore(history, plan, signed, false).catch((error: unknown) => {
        if (!['ERR_DATA_DIR', 'ERR_STORAGE_CORRUPT'].includes(codeOf(error))) throw error;
      });
      // If a replay that resumed from a saved state matches no part of the signed outcome log, replay from the start.
      // The first difference may lie before the saved state, unnoticed by the earlier audit because its source did not
      // reveal it.
      const isUnproven = verdict?.vouched !== undefined && verdict.equal === undefined;
      const mayBePassed = isUnproven && verdict.resumedAt !== undefined;
      return verdict === undefined || mayBePassed
        ? await this.#fromStore(history, plan, signed, true)
        : verdict;
    } catch (error) {
      if (error instanceof LaterRevisionError) return { machine, beginning, gap: laterGap(error.message) };
      if (!(error instanceof LaterRulesError)) throw error;
      return { machine, beginning, gap: { reason: 'engine', complaint: error.message, hint: error.hint } };
    } finally {
      await release();
    }
  }

  async #signedLog(history: History, { machine, base, last, isDropped }: Plan): Promise<SignedLog | Gap> {
    const { fetch, isUrl, signal } = this.#options;
    try {
      const claimed =
        (isUrl && !isDropped ? await logAtMember(fetch, machine, last, signal) : undefined) ??
        (await logInFolder(fetch, { machine, base }, history.epochs));
      if (claimed === undefined)
        return isDropped ? lacksLastOutcomes(base + 1) : lacksLog('this source has no signed outcomes of it');
      const signed = await SignedLog.open(claimed, machine, history.epochs);
      const { beginning } = signed.vouched;
      if (beginning === base) return signed;
      return {
        reason: 'beginning',
        complaint: `it began after index ${base}, and the signed outcomes are of a beginning after index ${beginning}`,
        hint: 'the members have restarted the machine from its initial state, for example in a recovery: ask them why, and for an export from before',
      };
    } catch (error) {
      if (!(error instanceof ProofError)) throw error;
      return lacksLog(`the outcomes from this source do not match the signed ones: ${error.message}`);
    }
  }

  /** Resumes from the stored state, unless `discard` is set. Returns undefined if that state belongs to a different history. */
  async #fromStore(history: History, plan: Plan, signed: SignedLog, discard: true): Promise<Verdict>;
  async #fromStore(
    history: History,
    plan: Plan,
    signed: SignedLog,
    discard: false,
  ): Promise<Verdict | undefined>;
  async #fromStore(
    history: History,
    plan: Plan,
    signed: SignedLog,
    discard: boolean,
  ): Promise<Verdict | undefined> {
    const { cli, dir, signal } = this.#options;
    const { machine, base, last, isDropped } = plan;
    const owner = `replay ${STATE_FORMAT} of ${history.origin} in ${await stampOf(dir)}`;
    const store = await openDiskState({ dir, machine: `${machine}@${base}`, owner, discard });
    const line = new StatusLine(cli.terminal);
    try {
      const position: Position | undefined = store.meta === '' ? undefined : JSON.parse(store.meta);
      const resumedAt = position?.tally.index;
      if (resumedAt !== undefined && position?.mark !== (await history.markAt(resumedAt))) return undefined;
      const facts = { machine, beginning: base, resumedAt, droppedAfter: isDropped ? last : undefined };
      if (position !== undefined && position.size >= signed.size)
        return {
          ...facts,
          gap: lacksLog('the signed outcomes of this source end before those of an earlier audit'),
        };
      signed.restart();
      const replay = new MachineReplay({
        ...{ machine, base, last, isDropped, history, signed, store, position, signal },
        loadRules: (file) => this.#load(machine, file),
        onProgress: ({ index, commands }) =>
          line.show(() => `replaying ${machine}: index ${index} of ${last}, ${commands} commands`),
      });
      const finding = await replay.run();
      for (const name of replay.names.memory.known) this.#seen.add(name);
      return { ...facts, vouched: signed.vouched, ...finding };
    } finally {
      line.clear();
      await store.close();
    }
  }

  #load(machine: string, file: Uint8Array): Loading {
    requireKnownRevisions(file);
    const digest = rulesDigest(file, nativeSha256);
    const known = this.#loaded.get(machine);
    const loading = known?.digest === digest ? known.loading : loadRulesNow(file, nativeSha256);
    this.#loaded.set(machine, { digest, loading });
    return loading;
  }

  /** The lock is a Unix socket, so continue unlocked on a file system that does not support sockets. */
  async #lock(): Promise<() => Promise<void>> {
    const { dir } = this.#options;
    await makeFolder(dir, 0o700).catch((cause: unknown) => {
      throw unwritable(dir, cause);
    });
    const held = await DISK.lock(dir).catch((error: unknown) => {
      if (codeOf(error) !== 'ERR_DATA_DIR_LOCKED') return undefined;
      throw new CommandError('ERR_DATA_DIR_LOCKED', `another replay is using ${dir}`, {
        hint: 'wait until it has ended, or name another file with --state',
        retryable: true,
      });
    });
    return async () => held?.release();
  }

  async #print(verdict: Verdict): Promise<Verdict> {
    const { terminal, cwd } = this.#options.cli;
    const { difference, gap } = verdict;
    const receipt = difference && formatReceipt(difference.receipt);
    const path =
      receipt &&
      pathFrom(cwd, `evidence-replay-${toHex(nativeSha256(Buffer.from(receipt)).subarray(0, 4))}.receipt`);
    // The verdict is printed first, since the file may fail to be written.
    terminal.emit(verdictJson(verdict, path), verdictText(verdict, path));
    if (gap !== undefined) terminal.talk(`  -> ${gap.hint}`);
    if (receipt === undefined || path === undefined) return verdict;
    await replaceFile(path, receipt);
    terminal.talk(
      `  -> keep it with a copy of the record: \`quorumcast verify ${basename(path)}\` shows anybody who signed it, and their own replay shows that it is wrong`,
    );
    return verdict;
  }
}

/**
 * Returns a stamp that differs for every copy of this folder. A replay trusts its saved states, so it must not use any that
 * came with the record, for example in an archive. An archive cannot set the inode or the change time of a file.
 */
async function stampOf(dir: string): Promise<string> {
  const path = join(dir, 'stamp');
  await writeFile(path, '', { flag: 'wx' }).catch((cause: unknown) => {
    if (codeOf(cause) !== 'EEXIST') throw unwritable(dir, cause);
  });
  const { ino, ctimeNs } = await lstat(path, { bigint: true });
  return `${ino}-${ctimeNs}`;
}

function unwritable(dir: string, cause: unknown): CommandError {
  return new CommandError('ERR_CONFIG', `${dir} cannot be written: ${reasonOf(cause)}`, {
    hint: 'name a file in another folder with --state',
    cause,
  });
}

const NO_MACHINE: Gap = {
  ...functionsGap,
  complaint: 'no definition in this record names a machine with agreed rules',
};

function lacksLog(complaint: string): Gap {
  return {
    reason: 'outcomes',
    complaint,
    hint: 'use a recent export or backup, or the URL of the HTTP API of a member; `record export --repair` fetches them again',
  };
}
