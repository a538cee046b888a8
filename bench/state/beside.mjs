// Transfers beside those of other systems. etcd has three members without TLS, signs nothing and only puts two keys.
import { cometbft } from '../cluster/cometbft.mjs';
import { atBestLoad } from '../kit/best-load.mjs';
import { Bank } from './bank.mjs';
import { buildEtcd, Etcd } from './etcd.mjs';
import { inRounds, ratioRow } from './rounds.mjs';

/** Transfers in one request over HTTP. */
const LIST = 32;
/** CometBFT puts one key with a command of about the length of a transfer. */
const COMMAND_BYTES = 32;
/** From this size on only the rate is measured. */
const LARGE_ACCOUNTS = 1_000_000;
const COSTS = { rate: 'perSecond', 'main-thread': 'mainMicros', 'all-threads': 'cpuMicros' };

/** Returns the trials of a round. */
function trialsFor(accounts, isSmall, options) {
  const { signal, members, callers, loads, beside, OtherBank, etcdServer, firstMs, runMs } = options;
  /** `after` counts as a part of the measured run. */
  const loadOf = async (name, system, after) => {
    await system.load({ callers, ms: firstMs });
    const runs = {
      [name]: await atBestLoad(loads, (tried) => system.load({ callers: tried, ms: runMs, after })),
    };
    if (isSmall) runs[`${name}, one caller`] = await system.load({ callers: 1, ms: runMs / 4 });
    return runs;
  };
  const transfers = (name, newBank, hasHttp) => async (start) => {
    const bank = await start(newBank(), accounts, members);
    // The run pays for the seal of its last commands.
    const runs = await loadOf(name, bank, () => bank.settle());
    if (hasHttp) {
      await bank.loadOverHttp({ callers, together: 1, ms: firstMs });
      runs['ours, HTTP'] = await bank.loadOverHttp({ callers, together: 1, ms: runMs });
      await bank.loadOverHttp({ callers, together: 1, ms: firstMs, isBare: true });
      runs['ours, bare node:http'] = await bank.loadOverHttp({
        callers,
        together: 1,
        ms: runMs / 2,
        isBare: true,
      });
      runs['ours, HTTP in lists'] = await bank.loadOverHttp({ callers, together: LIST, ms: runMs / 3 });
    }
    await bank.check();
    return runs;
  };
  const trials = [transfers('ours', () => new Bank(signal), isSmall && OtherBank === undefined)];
  if (OtherBank !== undefined) trials.push(transfers('the other commit', () => new OtherBank(signal)));
  const withRules = (name, rules) => async (start) => {
    const bank = await start(new Bank(signal), accounts, members, { rules });
    return loadOf(name, bank, () => bank.settle());
  };
  const orderAlone = async (start) =>
    loadOf('the order alone', await start(new Bank(signal), undefined, members));
  if (beside.includes('order') && isSmall) trials.push(withRules('empty commands', 'empty'), orderAlone);
  if (beside.includes('order') && !isSmall)
    trials.push(
      withRules('commands that only read', 'reading'),
      withRules('commands that only write', 'writing'),
    );
  if (beside.includes('etcd'))
    trials.push(async (start) => loadOf('etcd', await start(new Etcd(), accounts, etcdServer)));
  if (beside.includes('cometbft') && isSmall) trials.push((_, dir) => loadCometbft(dir, options));
  return trials;
}

async function loadCometbft(dir, { loads, firstMs, runMs }) {
  const comet = await cometbft(dir, COMMAND_BYTES);
  if (comet === undefined) {
    console.error('CometBFT is left out: it needs Go and its module proxy');
    return {};
  }
  try {
    await comet.load('singly', firstMs);
    const loaded = await atBestLoad(loads, (waiting) => comet.load('singly', runMs, waiting));
    return { CometBFT: loaded, 'CometBFT, one caller': await comet.load('one at a time', runMs / 4) };
  } finally {
    await comet.stop();
  }
}

/** Returns the rows of the summary: name, text, the value of each round, and goal. */
export async function compareWithOthers(given) {
  const options = { ...given, beside: given.beside.filter((name) => name !== 'etcd' || buildEtcd()) };
  const rows = [];
  for (const accounts of given.sizes) {
    const isSmall = accounts < LARGE_ACCOUNTS;
    const results = await inRounds(options, accounts, trialsFor(accounts, isSmall, options));
    const row = (...ratio) => rows.push(...ratioRow(results, ...ratio));
    row('rate', 'ours', 'etcd', 'perSecond', isSmall ? '≥ 1.5' : '≥ 1.3');
    row('p99', 'ours', 'etcd', 'p99');
    row('idle', 'ours, one caller', 'etcd, one caller', 'p50');
    row('http', 'ours, HTTP', 'etcd', 'perSecond', '≥ 0.8');
    row('http-bare', 'ours, bare node:http', 'etcd', 'perSecond');
    row('http-lists', 'ours, HTTP in lists', 'etcd', 'perSecond');
    row('reading', 'commands that only read', 'etcd', 'perSecond');
    row('writing', 'commands that only write', 'etcd', 'perSecond');
    row('empty', 'empty commands', 'etcd', 'perSecond');
    row('order', 'the order alone', 'etcd', 'perSecond');
    for (const [name, figure] of Object.entries(COSTS))
      row(`commit-${name}`, 'ours', 'the other commit', figure);
    row('commit-idle', 'ours, one caller', 'the other commit, one caller', 'p50');
    row('commit-idle-cpu', 'ours, one caller', 'the other commit, one caller', 'cpuMicros');
    row('cometbft', 'ours', 'CometBFT', 'perSecond');
    row('cometbft-idle', 'ours, one caller', 'CometBFT, one caller', 'p50');
  }
  return rows;
}
