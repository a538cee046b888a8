/** Bytes that belong at a position of a file. */
export interface FilePiece {
  readonly position: number;
  readonly bytes: Uint8Array;
}

/** Binary files that are read and written in pieces. A folder in memory answers without a promise. */
export interface Folder {
  /** The name of the folder in error messages. */
  readonly path: string;
  list(): readonly string[] | Promise<readonly string[]>;
  /** Returns a new array, which is shorter if the file ends earlier, and empty if there is no such file. */
  read(name: string, position: number, length: number): Uint8Array | Promise<Uint8Array>;
  /**
   * Writes durably, and creates the file if necessary. A crash or failure may leave any part of the pieces written.
   * @throws QuorumcastError ERR_STORAGE_FAILED
   */
  write(name: string, pieces: readonly FilePiece[]): void | Promise<void>;
  /** Removes a file durably, if it is there. @throws QuorumcastError ERR_STORAGE_FAILED */
  remove(name: string): void | Promise<void>;
}

/** A folder for nodes without a data directory, and for test clusters. */
export class MemoryFolder implements Folder {
  readonly path: string;
  readonly #files = new Map<string, { readonly bytes: Uint8Array; readonly length: number }>();

  constructor(path: string) {
    this.path = path;
  }

  list(): readonly string[] {
    return [...this.#files.keys()];
  }

  read(name: string, position: number, length: number): Uint8Array {
    const file = this.#files.get(name);
    return file?.bytes.slice(position, Math.min(file.length, position + length)) ?? new Uint8Array(0);
  }

  write(name: string, pieces: readonly FilePiece[]): void {
    let { bytes, length } = this.#files.get(name) ?? { bytes: new Uint8Array(0), length: 0 };
    for (const piece of pieces) length = Math.max(length, piece.position + piece.bytes.length);
    if (length > bytes.length) {
      const grown = new Uint8Array(Math.max(length, Math.ceil(1.25 * bytes.length)));
      grown.set(bytes);
      bytes = grown;
    }
    for (const piece of pieces) bytes.set(piece.bytes, piece.position);
    this.#files.set(name, { bytes, length });
  }

  remove(name: string): void {
    this.#files.delete(name);
  }
}
