/** Node makes a pipe non-blocking, but another process that shares it may undo that when it starts or ends. Call this before a write. */
export function stopBlocking(output: NodeJS.WriteStream): void {
  if (output.isTTY || process.platform === 'win32') return;
  const { _handle: handle } = output as { _handle?: { setBlocking?(isBlocking: boolean): void } };
  handle?.setBlocking?.(false);
}
