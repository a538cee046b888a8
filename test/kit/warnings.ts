import { onTestFinished, vi } from 'vitest';

/** Keeps the process's warnings out of this test's output. Other events must pass, since the test runner's messages are among them. */
export function hideProcessWarnings(): void {
  const emit = process.emit.bind(process);
  const spy = vi
    .spyOn(process, 'emit')
    .mockImplementation((name, ...args) => name === 'warning' || emit(name, ...args));
  onTestFinished(() => spy.mockRestore());
}
