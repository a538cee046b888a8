/**
 * The `run` of a campaign that calls one function of the laboratory.
 *
 * @param {string} file below `dist/campaigns/` @param {string} name of the function
 * @param {(seed: number) => object} [scenarioOf] its options beside the seed @returns {import('./table.mjs').Campaign['run']}
 */
export const runOf =
  (file, name, scenarioOf = () => ({})) =>
  async (load, seed) =>
    (await load(`campaigns/${file}`))[name]({ seed, ...scenarioOf(seed) });
