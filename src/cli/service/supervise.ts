// The process of a supervised member. It runs one node after another, as the instructions say.
//
// Where a restart would not help, it stays up and says why: a container that restarts for ever offers no shell for the remedy.
// Where it ends, it leaves the cause in its report, which `status`, `doctor` and the next process read.

import { join } from 'node:path';
import { toHex } from '../../base/bytes.ts';
import { codeOf, isError } from '../../base/realm.ts';
import { pause } from '../../clusters/client/requests/pause.ts';
import type { ClosableLogger } from '../../clusters/host/logging/logger.ts';
import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import type { LoadedConfig } from '../../clusters/server/config/load.ts';
import { readMemberToken } from '../../host/access/token.ts';
import { DirectoryLock } from '../../host/storage/lock.ts';
import { exists } from '../input/files.ts';
import { describeError } from '../shell/command-error.ts';
import { EXIT, exitCodeOf } from '../shell/exit.ts';
import { aborted } from '../shell/interrupt.ts';
import type { Instruction, Report, ServiceFolder } from './folder.ts';
import { IdleServer } from './idle-server.ts';
import { WITHOUT_LOG, wayBack } from './plan.ts';
import { hasLog, hasLostLog, instructed } from './settings.ts';

const POLL_MS = 500;
const RETRY_MS = 10_000;

type News = Omit<Report, 'serial'>;

/** What the service gives to one run of its node. */
export interface Supervision {
  readonly keyFolder: string;
  /** Set until the member has been admitted. */
  readonly admission: Instruction | undefined;
  /** The member has signed this proposal, and waits for the votes. */
  onProposal(digest: string, text: string): Promise<void>;
  /** The node, which was started with this definition, has a log. */
  onLog(definition: ClusterDefinition): Promise<void>;
  /** The node is about to listen for HTTP. */
  onListening(): Promise<void>;
  onRunning(): Promise<void>;
}

/** What `supervise` needs. */
export interface ServiceParts {
  readonly folder: ServiceFolder;
  /** Reads the settings again. */
  readonly load: () => Promise<LoadedConfig>;
  readonly logger: ClosableLogger;
  /** Runs a node until the signal. Resolves to a text if the member has left the cluster. */
  readonly runNode: (
    loaded: LoadedConfig,
    supervision: Supervision,
    signal: AbortSignal,
  ) => Promise<string | undefined>;
}

const STARTING: News = { state: 'starting', message: 'this member is starting', hint: '' };
const STOPPED: News = {
  state: 'stopped',
  message: 'this member was stopped with `quorumcast service stop`',
  hint: 'unless its cluster is being recovered, `quorumcast service start` lets it continue',
};
const LEFT_HINT =
  'take its service away (docs/clusters/guides/operations.md, "Remove a member"), or have it proposed again';

/** Runs until the signal. @throws the errors after which a restart may help */
export async function supervise(parts: ServiceParts, signal: AbortSignal): Promise<void> {
  const lock = await DirectoryLock.acquire(parts.folder.dir);
  const service = new Service(parts);
  try {
    await service.recall();
    while (!signal.aborted) await service.follow(signal);
  } catch (error) {
    await service.fail(error);
    throw error;
  } finally {
    await service.server.close();
    await lock.release();
  }
}

class Service {
  readonly server = new IdleServer(() => this.#news);
  readonly #parts: ServiceParts;
  #news = STARTING;
  #serial = 0;

  constructor(parts: ServiceParts) {
    this.#parts = parts;
  }

  /** Takes over the failure with which the last process has ended. */
  async recall(): Promise<void> {
    const { folder } = this.#parts;
    this.#serial = (await folder.instruction().catch(() => undefined))?.serial ?? 0;
    const { serial: _, ...news } = (await folder.lastFailure()) ?? { serial: 0, ...STARTING };
    this.#news = startingAfter(news);
  }

  /** Reports the error with which the process ends. */
  fail(error: unknown): Promise<void> {
    const { code, message, hint } = describeError(error);
    return this.#tell({ state: 'failed', code, message, hint });
  }

  /** Follows the present instruction until there is another, a retry is due, or the process ends. */
  async follow(ending: AbortSignal): Promise<void> {
    const { folder, load, logger } = this.#parts;
    const loaded = await load();
    const { listen, tokenFile } = loaded.config.http;
    const listenIdle = async (): Promise<void> =>
      this.server.open(
        listen,
        listen && tokenFile !== undefined ? await readMemberToken(tokenFile) : undefined,
        folder.root,
      );
    await this.server.close();
    await listenIdle();
    const serialNow = async (): Promise<number | undefined> =>
      (await folder.instruction().catch(() => undefined))?.serial;
    const serial = await serialNow();
    const over = new AbortController();
    ending.addEventListener('abort', () => over.abort(), { signal: over.signal });
    if (ending.aborted) return;
    const watching = (async () => {
      // An instruction that cannot be read for a moment must not stop a running node.
      while (!over.signal.aborted && ((await serialNow()) ?? serial) === serial)
        await pause(POLL_MS, over.signal);
      over.abort();
    })();
    try {
      const { news, retries = false } = await this.#attempt(loaded, over.signal);
      if (news === undefined || over.signal.aborted) return;
      await listenIdle();
      await this.#tell(news);
      const { state, code, message, hint } = news;
      logger[state === 'failed' ? 'error' : 'info']('service.idle', { state, code, message, hint });
      await (retries ? pause(RETRY_MS, over.signal) : aborted(over.signal));
    } finally {
      over.abort();
      await watching;
    }
  }

  /** Runs the node if there is one to run. Resolves to the reason why the service is idle afterwards. */
  async #attempt(installed: LoadedConfig, signal: AbortSignal): Promise<{ news?: News; retries?: boolean }> {
    const { folder, runNode } = this.#parts;
    let isJoining = async (): Promise<boolean> => false;
    try {
      const instruction = await folder.instruction();
      const starting = instruction.serial === this.#serial ? startingAfter(this.#news) : STARTING;
      this.#serial = instruction.serial;
      if (instruction.stopped) return { news: STOPPED };
      const loaded = await instructed(installed, folder, instruction);
      const dataDir = join(folder.root, instruction.data);
      // The instruction to begin a log holds only once.
      if (await hasLostLog(folder, instruction.data))
        return { news: { state: 'unused', message: `${dataDir} has lost its log`, hint: WITHOUT_LOG } };
      if (instruction.key === undefined && !(await hasLog(folder.root)))
        return { news: { state: 'unused', message: `${folder.root} has no log`, hint: WITHOUT_LOG } };
      await this.#tell(starting);
      isJoining = async () => instruction.join !== undefined && !(await exists(loaded.config.cluster));
      const left = await runNode(
        loaded,
        {
          keyFolder: folder.keys,
          admission: (await isJoining()) ? instruction : undefined,
          onProposal: (proposal, text) =>
            this.#tell({
              state: 'admission',
              message: `this member waits for the votes on\n${text}`,
              hint: `the other members run \`quorumcast cluster vote ${proposal}\``,
              proposal,
            }),
          onListening: () => this.server.close(),
          onLog: async ({ digest }) => {
            if (await hasLog(dataDir)) await folder.noteLog(instruction.data, toHex(digest));
          },
          onRunning: () => this.#tell({ state: 'running', message: 'this member runs', hint: '' }),
        },
        signal,
      );
      return left === undefined ? {} : { news: { state: 'left', message: left, hint: LEFT_HINT } };
    } catch (error) {
      const { code, message, hint, retryable } = describeError(error);
      if (signal.aborted && code === 'ERR_CLOSED') return {};
      const news: News = { state: 'failed', code, message, hint };
      if (signal.aborted) throw error;
      // A full disk has no room for the report, so only a process that stays up can name the cause.
      if (isDiskFull(error)) return { news, retries: true };
      if (await isJoining()) {
        const back = await wayBack(installed.config, folder).catch(() => '');
        return { news: { ...news, hint: hint + back }, retries: retryable };
      }
      if (exitCodeOf(code, error) === EXIT.config) return { news, retries: retryable };
      throw error;
    }
  }

  async #tell(news: News): Promise<void> {
    this.#news = news;
    // The idle server gives the news too, so a full disk is no reason to end here.
    await this.#parts.folder.writeReport({ serial: this.#serial, ...news }).catch(() => undefined);
  }
}

/** The news of a start. It keeps the failure of the last attempt, which may well happen again. */
function startingAfter(last: News): News {
  if (last.code === undefined) return STARTING;
  if (last.state === 'starting') return last;
  return { ...last, state: 'starting', message: `this member is starting again after: ${last.message}` };
}

function isDiskFull(error: unknown): boolean {
  return isError(error) && (['ENOSPC', 'EDQUOT'].includes(codeOf(error)) || isDiskFull(error.cause));
}
