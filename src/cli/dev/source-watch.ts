import { statSync } from 'node:fs';
import { pause } from '../../clusters/client/requests/pause.ts';

const POLL_MS = 150;

/**
 * Notices when the files of one build change. The build calls `add` before it reads a path, so a save during the build is
 * not missed.
 *
 * It compares the status of paths, because the system's notifications lose a file that an editor replaces by renaming, and
 * do not cross the mounts of many containers.
 */
export class SourceWatch {
  readonly #stamps = new Map<string, string>();

  /** Starts watching a path, which need not exist yet. Symbolic links in it are followed anew at each check. */
  readonly add = (path: string): void => {
    if (!this.#stamps.has(path)) this.#stamps.set(path, stampOf(path));
  };

  /** A text that changes with every save. */
  get stamp(): string {
    return [...this.#stamps.keys()].map(stampOf).join();
  }

  /**
   * Resolves to true when a path has changed and the editor has finished writing. Resolves to false when the signal fires, or
   * when nothing has changed for `timeoutMs`.
   */
  async changed(signal: AbortSignal, timeoutMs = Number.POSITIVE_INFINITY): Promise<boolean> {
    const built = [...this.#stamps.values()].join();
    for (let last = built, waitedMs = POLL_MS; !signal.aborted; waitedMs += POLL_MS) {
      await pause(POLL_MS, signal);
      const now = this.stamp;
      if (now !== built && now === last) return true;
      if (now === built && waitedMs >= timeoutMs) return false;
      last = now;
    }
    return false;
  }
}

function stampOf(path: string): string {
  try {
    const { ino, size, mtimeMs, ctimeMs } = statSync(path);
    return `${ino} ${size} ${mtimeMs} ${ctimeMs}`;
  } catch {
    return 'missing';
  }
}
