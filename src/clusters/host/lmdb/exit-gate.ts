// Coordinates process exit with the lmdb writer thread.
//
// When a process exits, Node terminates its worker threads at once. A thread that is terminated inside an lmdb
// transaction deadlocks on its own lock, and the process hangs forever. The gate makes the exit wait for a running
// transaction, and prevents new ones from starting.

const [IDLE, BUSY, SHUT] = [0, 1, 2];
/** Maximum time that the exit waits for a transaction, in case the writer thread has died. */
const WAIT_MS_MAX = 30_000;

/** One integer in shared memory: IDLE, BUSY (a transaction is running) or SHUT (the process is exiting). */
export type ExitGate = Int32Array;

const gates = new Set<ExitGate>();

/** Creates the shared flag that makes the process's exit wait for a new writer thread's running transaction. */
export function openGate(): ExitGate {
  const gate = new Int32Array(new SharedArrayBuffer(4));
  if (gates.size === 0) process.on('exit', shutGates);
  gates.add(gate);
  return gate;
}

/** Unregisters the flag of a writer thread that has ended, so that the process's exit no longer checks it. */
export function dropGate(gate: ExitGate): void {
  gates.delete(gate);
  if (gates.size === 0) process.off('exit', shutGates);
}

/** Runs transactions in the writer thread. Never settles if the process is exiting. */
export async function throughGate<Result>(
  gate: ExitGate,
  work: () => Result | Promise<Result>,
): Promise<Result> {
  if (Atomics.compareExchange(gate, 0, IDLE, BUSY) !== IDLE) return new Promise(() => undefined);
  try {
    return await work();
  } finally {
    Atomics.store(gate, 0, IDLE);
    Atomics.notify(gate, 0);
  }
}

function shutGates(): void {
  for (const gate of gates) {
    while (Atomics.compareExchange(gate, 0, IDLE, SHUT) === BUSY) {
      if (Atomics.wait(gate, 0, BUSY, WAIT_MS_MAX) === 'timed-out') break;
    }
  }
}
