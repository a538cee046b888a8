// `scripts/build/rules-globals.mjs` writes this module.
declare module '#rules-globals' {
  export const GLOBAL_SCRIPTS: readonly {
    readonly file: string;
    /** The globals that the script defines. */
    readonly names: readonly string[];
    /** The globals of earlier scripts that this script uses. */
    readonly needs: readonly string[];
    readonly code: string;
    /** The licence notices of its packages, by name and version. */
    readonly notices: Readonly<Record<string, string>>;
  }[];
}
