import { toHex } from '../../base/bytes.ts';
import type { Sha256 } from '../../base/crypto/digest.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import type { Files } from '../../node/ports.ts';
import { TaskQueue } from '../../node/promises/task-queue.ts';

/**
 * The small files beside a member's log. Each has the line "quorumcast NAME VERSION", one line of content, and SHA-256 over the
 * group's digest and those two lines.
 */
export class MemberFiles {
  readonly #files: Files | undefined;
  readonly #digest: Uint8Array;
  readonly #sha256: Sha256;
  readonly #onError: (error: unknown) => void;
  readonly #writing = new TaskQueue();

  /** Without `files` nothing is stored. `onError` is called if a file cannot be written. */
  constructor(
    files: Files | undefined,
    digest: Uint8Array,
    sha256: Sha256,
    onError: (error: unknown) => void,
  ) {
    this.#files = files;
    this.#digest = digest;
    this.#sha256 = sha256;
    this.#onError = onError;
  }

  get isDurable(): boolean {
    return this.#files !== undefined;
  }

  /** Returns the content; undefined if there is no such file. @throws QuorumcastError ERR_STORAGE_CORRUPT */
  async read(name: string, versions: readonly number[] = [1]): Promise<string | undefined> {
    const text = await this.#files?.read(name);
    const content = text?.split('\n')[1] ?? '';
    if (text === undefined) return undefined;
    if (versions.some((version) => text === this.#textOf(name, content, version))) return content;
    throw new QuorumcastError(
      'ERR_STORAGE_CORRUPT',
      `the file "${name}" in this member's storage is damaged, or of a later version`,
    );
  }

  /** Replaces a file, after all earlier writes. `content` is one line. Resolves to whether it is durable. */
  write(name: string, content: string, version = 1): Promise<boolean> {
    return this.#writing
      .run(() => this.#files?.write(name, this.#textOf(name, content, version)))
      .then(
        () => true,
        (error: unknown) => {
          this.#onError(error);
          return false;
        },
      );
  }

  /** Resolves when the writes so far have ended. */
  async idle(): Promise<void> {
    await this.#writing.idle;
  }

  #textOf(name: string, content: string, version: number): string {
    const body = `quorumcast ${name} ${version}\n${content}\n`;
    return `${body}${toHex(this.#sha256(this.#digest, encodeUtf8(body)))}\n`;
  }
}
