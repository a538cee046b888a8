/** The processor time of this process so far. */
export function processorMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

/** The mean processor time of `work`, which is repeated for about `totalMs`. @param {() => unknown} work @param {number} totalMs */
export function costOf(work, totalMs) {
  const startMs = processorMs();
  let count = 0;
  // The batches grow, so that reading the clock costs nothing to speak of.
  while (processorMs() - startMs < totalMs)
    for (let left = 1 + count / 8; left >= 1; left -= 1, count += 1) work();
  return (processorMs() - startMs) / count;
}
