/** The time that handles get to close by themselves. */
const GRACE_MS = 500;

let isLoaded = false;

/** Notes that a module of the user runs in this process. */
export function noteForeignCode(): void {
  isLoaded = true;
}

/** Ends the process once its output is written, even if such a module has left a timer or a socket open. */
export function endDespiteForeignCode(): void {
  if (!isLoaded) return;
  const exit = (): void =>
    void process.stdout.write('', () => process.stderr.write('', () => process.exit()));
  setTimeout(exit, GRACE_MS).unref();
}
