import { join } from 'node:path';
import type { Files } from '../../runtime/index.ts';
import { QuorumcastError } from '../platform/errors.ts';
import type { Snapshot } from './state-machine.ts';

/** A state and its index in the total order, in one file so that they always match. */
export interface SavedState extends Snapshot {
  readonly index: number;
}

/** The file of a state machine in the storage of its node. Where nothing survives a restart it does nothing. */
export class StateFile {
  readonly #files: Files | undefined;
  readonly #name: string;
  /** Errors name the file by this. */
  readonly #path: string;

  constructor(files: Files | undefined, dataDir: string | undefined, machine: string) {
    this.#files = files;
    this.#name = `${machine}.state.json`;
    this.#path = join(dataDir ?? '', this.#name);
  }

  /** @throws QuorumcastError ERR_DATA_DIR if it is damaged */
  async read(): Promise<SavedState | undefined> {
    try {
      const text = await this.#files?.read(this.#name);
      if (text === undefined) return undefined;
      const { quorumcast, version, ...saved } = JSON.parse(text);
      if (quorumcast === 'state' && version === 1) return saved;
    } catch (error) {
      throw damaged(this.#path, error);
    }
    throw damaged(this.#path);
  }

  /** @throws QuorumcastError ERR_STORAGE_FAILED */
  async write(saved: SavedState): Promise<void> {
    if (this.#files === undefined) return;
    const text = JSON.stringify({ quorumcast: 'state', version: 1, ...saved });
    await this.#files.write(this.#name, `${text}\n`);
  }
}

function damaged(path: string, cause?: unknown): QuorumcastError {
  return new QuorumcastError('ERR_DATA_DIR', `${path} is not a state that this version can read`, {
    hint: 'move it away: the state is then taken from the other members',
    cause,
  });
}
