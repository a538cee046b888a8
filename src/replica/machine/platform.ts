/** Makes what differs among members throw, while rules run. */
export interface Guard {
  /**
   * Calls `run` under the guard, and restores everything however it ends. With `isStrict` false it lets pass what the first
   * revision of a machine lets pass: odd dates, any URL, and `Temporal`.
   */
  during<Value>(run: () => Value, isStrict?: boolean): Value;
  /** While true the guarded functions work as usual: the store may need a clock. */
  lifted: boolean;
  /** How often it has thrown. The count shows an objection even if the rules catch it. */
  readonly objections: number;
}

/** What a machine needs of its platform. None of it differs among members. */
export interface MachinePlatform {
  /** SHA-256 of the UTF-8 of a text, a character for each byte. */
  digest(text: string): string;
  /** The same in hexadecimal. */
  hexDigest(text: string): string;
  /** Decodes UTF-8; undefined if it is not valid. A byte order mark stays. */
  textOf(bytes: Uint8Array): string | undefined;
  bytesOf(text: string): Uint8Array;
  readonly guard: Guard;
}
