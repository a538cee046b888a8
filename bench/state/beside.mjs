// Transfers beside those of other systems, in interleaved rounds. docs/reference/performance.md says how the set-ups differ.
import { join } from 'node:path';
import { cometbft } from '../cluster/cometbft.mjs';
import { show, spread } from '../numbers.mjs';
import { Bank } from './bank.mjs';
import { buildEtcd, Etcd } from './etcd.mjs';
import { mean, whole } from './text.mjs';

/** Transfers in one request over HTTP. */
const LIST = 32;
/** Broadcasts that are under way when the order alone is measured. */
const BROADCASTS = 8_192;
/** CometBFT puts one key with a command of about the length of a transfer. */
const COMMAND_BYTES = 32;
/** These runs warm up for longer, since each has much code of its own. */
const WARMED = ['ours', 'ours, with the hash thread', 'ours, HTTP', 'the other commit'];
const FIGURE_NAMES = { perSecond: 'rate', mainMicros: 'main thread', cpuMicros: 'all threads' };
const MEDIANS = ['perSecond', 'p50', 'p99'];

/** Starts all systems for one size, and returns the runs of a round by name. Each takes its time in milliseconds. */
async function start(dir, accounts, isFirst, options, stoppers) {
  const { signal, members, callers, beside, OtherBank, etcdServer } = options;
  const started = async (system, name, ...more) => {
    stoppers.push(() => system.stop());
    await system.start(join(dir, name), ...more);
    return system;
  };
  const bank = await started(
    new Bank(signal, beside.includes('thread') ? false : undefined),
    'bank',
    accounts,
    members,
  );
  // A large state is sealed seldom, so its runs are longer. Each run pays for the seal of its last commands.
  const loadOf = (system) => (ms) =>
    system.load({ callers, ms: isFirst ? ms : 3 * ms, after: () => system.settle() });
  const runs = { ours: loadOf(bank) };
  if (beside.includes('thread')) {
    const other = await started(new Bank(signal, true), 'thread', accounts, members);
    runs['ours, with the hash thread'] = loadOf(other);
    return { bank, other, runs };
  }
  if (OtherBank !== undefined) {
    const other = await started(new OtherBank(signal), 'commit', accounts, members);
    runs['the other commit'] = loadOf(other);
    runs['ours, one caller'] = (ms) => bank.load({ callers: 1, ms: ms / 3 });
    runs['the other commit, one caller'] = (ms) => other.load({ callers: 1, ms: ms / 3 });
    return { bank, other, runs };
  }
  if (isFirst) {
    const order = await started(new Bank(signal), 'order', undefined, members);
    runs['ours, one caller'] = (ms) => bank.load({ callers: 1, ms: ms / 3 });
    runs['ours, ten times the callers'] = (ms) => bank.load({ callers: 10 * callers, ms });
    runs['ours, HTTP'] = (ms) => bank.loadOverHttp({ callers, together: 1, ms });
    runs['ours, HTTP in lists'] = (ms) => bank.loadOverHttp({ callers, together: LIST, ms: ms / 2 });
    runs['the order alone, 1 KiB'] = (ms) => order.load({ callers: BROADCASTS, ms: ms / 3 });
  }
  if (beside.includes('etcd')) {
    const etcd = await started(new Etcd(), 'etcd', accounts, etcdServer);
    runs.etcd = (ms) => etcd.load({ callers, ms: ms / 2 });
    if (isFirst) runs['etcd, one caller'] = (ms) => etcd.load({ callers: 1, ms: ms / 6 });
  }
  const comet = isFirst && beside.includes('cometbft') && (await cometbft(join(dir, 'comet'), COMMAND_BYTES));
  if (comet === undefined) console.error('CometBFT is left out: it needs Go and its module proxy');
  if (comet) {
    stoppers.push(() => comet.stop());
    runs.CometBFT = (ms) => comet.load('singly', ms / 2);
    runs['CometBFT, one caller'] = (ms) => comet.load('one at a time', ms / 6);
  }
  return { bank, runs };
}

export function describe(results) {
  const [rate, p50, p99] = MEDIANS.map((name) => spread(results.map((one) => one[name] ?? Number.NaN)));
  const parts = [`${show(rate)}/s`];
  if (p50.median > 0) parts.push(`p50 ${show(p50)} ms`);
  if (p99.median > 0) parts.push(`p99 ${show(p99)} ms`);
  const { cpuMicros, mainMicros, residentBytes } = results.at(-1);
  if (!(cpuMicros?.[0] > 0)) return parts.join(', ');
  const each = (name) => cpuMicros.map((_, i) => spread(results.map((one) => one[name][i])).median);
  parts.push(`µs a command at each member ${each('cpuMicros').map(whole).join(' ')}`);
  // Go has no main thread to speak of.
  if (mean(mainMicros) > mean(cpuMicros) / 4) parts.push(`main thread ${whole(mean(each('mainMicros')))}`);
  parts.push(`MiB ${residentBytes.map((bytes) => whole(bytes / 2 ** 20)).join(' ')}`);
  return parts.join(', ');
}

/** Returns the results of all rounds, by the name of their run. */
async function measureSize(dir, accounts, isFirst, options) {
  const { signal, say, warmUpMs, runMs, rounds } = options;
  const stoppers = [];
  try {
    const { bank, other, runs } = await start(dir, accounts, isFirst, options, stoppers);
    const results = Object.fromEntries(Object.keys(runs).map((name) => [name, []]));
    if (isFirst) results['ours, just started'] = [await runs.ours(runMs)];
    for (let round = 0; round <= rounds; round += 1) {
      console.error(
        `${whole(accounts)} accounts: ${round === 0 ? 'warm-up' : `round ${round} of ${rounds}`}`,
      );
      for (const [name, run] of Object.entries(runs)) {
        signal.throwIfAborted();
        const result = await run(round === 0 && WARMED.includes(name) ? warmUpMs / (isFirst ? 1 : 3) : runMs);
        // The next system must not pay for a commit of this one.
        await bank.settle();
        await other?.settle();
        if (round > 0) results[name].push(result);
      }
    }
    await bank.check();
    await other?.check();
    for (const [name, all] of Object.entries(results))
      say(`${whole(accounts).padStart(10)} accounts, ${`${name}:`.padEnd(29)}${describe(all)}`, {
        event: 'runs',
        accounts,
        name,
        rounds: all,
      });
    return results;
  } finally {
    await Promise.all(stoppers.map((stop) => stop()));
  }
}

/** Returns the rows of the summary: name, text, the value of each round, and goal. */
export async function compareWithOthers(given) {
  const { sizes, inFolder, beside } = given;
  const options = { ...given, beside: beside.filter((name) => name !== 'etcd' || buildEtcd()) };
  const rows = [];
  for (const [i, accounts] of sizes.entries()) {
    const results = await inFolder((dir) => measureSize(dir, accounts, i === 0, options));
    const row = (name, ours, theirs, figure, goal = '') => {
      const of = (result) => mean([result?.[figure]].flat());
      const values = results[ours]?.map((one, round) => of(one) / of(results[theirs]?.[round]));
      const what = FIGURE_NAMES[figure] ?? figure;
      if (values?.[0] > 0)
        rows.push([name, `${what} at ${whole(accounts)}: ${ours} ÷ ${theirs}`, values, goal]);
    };
    row('rate', 'ours', 'etcd', 'perSecond', i === 0 ? '≥ 2.5' : '≥ 1.5');
    row('p99', 'ours', 'etcd', 'p99', '≤ 1');
    row('idle', 'ours, one caller', 'etcd, one caller', 'p50', '≤ 3.5');
    row('http', 'ours, HTTP', 'etcd', 'perSecond', '≥ 1');
    row('http-lists', 'ours, HTTP in lists', 'etcd', 'perSecond', '≥ 1');
    row('order', 'ours', 'the order alone, 1 KiB', 'perSecond', '≥ 0.6');
    row('saturated', 'ours, ten times the callers', 'ours', 'perSecond', '≥ 1');
    for (const [figure, name] of Object.entries(FIGURE_NAMES)) {
      row(`thread-${name.replace(' ', '-')}`, 'ours, with the hash thread', 'ours', figure);
      row(`commit-${name.replace(' ', '-')}`, 'ours', 'the other commit', figure);
    }
    row('commit-idle', 'ours, one caller', 'the other commit, one caller', 'p50');
    row('cometbft', 'ours', 'CometBFT', 'perSecond');
    row('cometbft-idle', 'ours, one caller', 'CometBFT, one caller', 'p50');
  }
  return rows;
}
