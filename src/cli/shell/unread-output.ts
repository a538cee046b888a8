import { stopBlocking } from '../../host/platform/stop-blocking.ts';

/** How long a service that has stopped waits for the readers of its output. */
const GRACE_MS = 2_000;

let isService = false;

/** Notes that the output of this process is a log, and no result for whose reader it should wait. `stop` ends the service. */
export function noteService(stop: AbortSignal): void {
  isService = true;
  stop.addEventListener('abort', () => [process.stdout, process.stderr].forEach(stopBlocking));
}

/** Ends a service whose last lines wait for room in a pipe, so that its supervisor sees the exit. */
export function endDespiteUnreadOutput(): void {
  if (!isService) return;
  setTimeout(() => {
    if (process.stdout.writableLength + process.stderr.writableLength > 0) process.exit();
  }, GRACE_MS).unref();
}
