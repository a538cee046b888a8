/** Makes nondeterministic functions, such as the clock, throw while the rules run. */
export interface Guard {
  /**
   * Calls `run` with the nondeterministic functions blocked, and restores them whether it returns or throws. If
   * `isStrict` is false, unusual dates, any URL and `Temporal` stay allowed, as in revision 1 of the machine protocol.
   */
  during<Value>(run: () => Value, isStrict?: boolean): Value;
  /** While this is true the guarded functions work normally. The store, for example, may need a clock. */
  lifted: boolean;
  /** The number of times that the guard has thrown. The count reveals a violation even if the rules catch the error. */
  readonly objections: number;
}

/** The functions that a machine needs from its platform. They give the same results at all members. */
export interface MachinePlatform {
  /** A random text that only this process knows. It seeds hash tables, and no result may depend on it. */
  readonly secret: string;
  /** Returns the SHA-256 of a text's UTF-8 encoding, as a string with one character per byte. */
  digest(text: string): string;
  /** Returns the same digest in hexadecimal. */
  hexDigest(text: string): string;
  /** Decodes UTF-8, and keeps a byte order mark. Returns undefined for invalid input. */
  textOf(bytes: Uint8Array): string | undefined;
  bytesOf(text: string): Uint8Array;
  /**
   * Counts the calls that lead to the innermost running call of `above`, without those of built-in functions. The
   * count does not depend on the size of the stack, or on which functions are optimised.
   */
  readonly countFrames: (above: (...args: never[]) => unknown) => number;
  readonly guard: Guard;
}
