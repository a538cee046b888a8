/** Returns a transfer between two random accounts. */
export function anyTransfer(accounts) {
  return { from: Math.floor(Math.random() * accounts), to: Math.floor(Math.random() * accounts) };
}

/** Each caller makes its next call when it has the result of the last. Resolves to the milliseconds that each call took. */
export async function keepCalling(callers, goesOn, call) {
  const took = [];
  const caller = async (_, i) => {
    for (let beganMs = performance.now(); goesOn(beganMs); ) {
      await call(i);
      const endedMs = performance.now();
      took.push(endedMs - beganMs);
      beganMs = endedMs;
    }
  };
  await Promise.all(Array.from({ length: callers }, caller));
  return took;
}
