// Systems reach their highest rates at different loads, so one load for all would favour some of them.

/** A system whose rate has fallen below this part of its best is overloaded. */
const OVERLOADED = 0.5;

/** The numbers of callers that are tried in a comparison with another system's servers. */
export const CALLERS_TRIED = [128, 512, 2_048];

/** Measures rising loads until the system is overloaded. Returns the run with the highest `perSecond`, and its `load`. */
export async function atBestLoad(loads, measure) {
  let best;
  for (const load of loads) {
    const run = { ...(await measure(load)), load };
    if (best === undefined || run.perSecond > best.perSecond) best = run;
    else if (run.perSecond < OVERLOADED * best.perSecond) break;
  }
  return best;
}
