// The systems that take payments. Each has `kind`, `addresses`, `pids`, `start`, `balances` and `stop`.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ask, rpc, startValidators } from '../cluster/cometbft.mjs';
import { ROOT } from '../kit/checkout.mjs';
import { stopAll, waitUntil } from '../kit/children.mjs';
import { Cluster } from '../kit/cluster.mjs';

const RULES = fileURLToPath(new URL('rules.mjs', import.meta.url));
const PUBLIC_FLAGS = [
  ...['--public-values', 'balance', '--public-topics', 'payments'],
  ...['--public-origins', 'http://127.0.0.1:*'],
];
const COMETBFT_PROGRAM = join(ROOT, 'node_modules/.cache/quorumcast/cometbft-payments');
/** Each waiting caller is a subscriber, of which the default allows 100. Callers wait as long as ours do. */
const COMETBFT_SETTINGS = { rpc: { max_subscription_clients: 900, timeout_broadcast_tx_commit: '60s' } };

/** Four members from a built checkout. */
export class Members extends Cluster {
  kind = 'quorumcast';

  constructor(checkout) {
    super();
    this.checkout = checkout;
  }

  start(dir) {
    return super.start(dir, { rules: RULES, flags: PUBLIC_FLAGS, checkout: this.checkout });
  }

  get addresses() {
    return this.access.urls.map((url) => new URL(url).host);
  }

  async balances() {
    const balances = new Map();
    const query = new URLSearchParams({ prefix: '["balance"]', limit: 1_000, sync: true });
    for (;;) {
      const { entries, more } = JSON.parse(await this.read(0, `/v1/machines/ledger/entries?${query}`));
      for (const { key, value } of entries) balances.set(key[1], value);
      if (!more) return balances;
      query.set('after', JSON.stringify(entries.at(-1).key));
    }
  }
}

/** Builds the node with the application in cometbft/. Returns whether that worked. */
export function buildCometbft() {
  const cwd = fileURLToPath(new URL('cometbft/', import.meta.url));
  const options = { cwd, env: { ...process.env, CGO_ENABLED: '0' }, stdio: ['ignore', 'ignore', 'inherit'] };
  return spawnSync('go', ['build', '-o', COMETBFT_PROGRAM, '.'], options).status === 0;
}

/** Four validators of CometBFT. */
export class Validators {
  kind = 'cometbft';
  #children = [];
  #ports = [];
  #isStopped = false;

  async start(dir) {
    const started = await startValidators(COMETBFT_PROGRAM, join(dir, 'nodes'), {
      settings: COMETBFT_SETTINGS,
    });
    [this.#children, this.#ports] = [started.children, started.ports];
    if (this.#isStopped) await this.stop();
    await this.#untilHeight(1);
  }

  get addresses() {
    return this.#ports.map((port) => `127.0.0.1:${port}`);
  }

  get pids() {
    return this.#children.map(({ pid }) => pid);
  }

  async balances() {
    await this.#untilHeight(Math.max(...(await this.#heights())));
    const { result } = await ask(this.#ports[0], rpc('abci_query'));
    return new Map(Object.entries(JSON.parse(Buffer.from(result.response.value, 'base64').toString())));
  }

  stop() {
    this.#isStopped = true;
    return stopAll(this.#children, 'SIGKILL');
  }

  /** Resolves to the last block that each application has executed: 0 if its node does not answer. */
  #heights() {
    const heightAt = (port) =>
      ask(port, rpc('abci_info')).then(
        ({ result }) => Number(result?.response.last_block_height ?? 0),
        () => 0,
      );
    return Promise.all(this.#ports.map(heightAt));
  }

  #untilHeight(height) {
    const isReached = async () => Math.min(...(await this.#heights())) >= height;
    return waitUntil(this.#children, `all validators have block ${height}`, isReached);
  }
}
