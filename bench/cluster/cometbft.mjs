// CometBFT, the established engine for one order of all messages: four validators, each a process with its own log, and the key-value store
// that comes with it. Its settings are the fast ones, so that it waits for nothing.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { Agent, request } from 'node:http';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { freePorts } from '../../dist/cli/member/ports.js';
import { goProgram } from './go-program.mjs';

export const COMETBFT = 'github.com/cometbft/cometbft/cmd/cometbft@v0.38.17';
const MEMBERS = 4;
const START_MS = 60_000;
/** Requests that go together in one HTTP request. */
const TOGETHER = 64;
/** Commands that wait to be ordered, at each member: more than that do not make it faster. */
const WAITING_MAX = 1_000;
/** Blocks that it describes in one answer. */
const BLOCKS_TOGETHER = 20;

/** What is set other than as it comes. */
const FAST = {
  rpc: { max_request_batch_size: TOGETHER, max_body_bytes: 16_000_000 },
  p2p: {
    flush_throttle_timeout: '1ms',
    max_packet_msg_payload_size: 65_536,
    send_rate: 1_000_000_000,
    recv_rate: 1_000_000_000,
  },
  mempool: { recheck: false, size: 100_000, cache_size: 200_000 },
  consensus: {
    timeout_commit: '0s',
    skip_timeout_commit: true,
    create_empty_blocks: false,
    peer_gossip_sleep_duration: '1ms',
  },
  tx_index: { indexer: 'null' },
};

/** @param {string} text of the settings file @param {string} section @param {string} name @param {unknown} value */
function set(text, section, name, value) {
  const pattern = new RegExp(`(\\n\\[${section}\\]\\n(?:(?!\\n\\[)[^])*?\\n${name} = ).*`);
  if (!pattern.test(text)) throw new Error(`CometBFT has no setting ${section}.${name}`);
  return text.replace(pattern, (_, before) => `${before}${JSON.stringify(value)}`);
}

const agent = new Agent({ keepAlive: true });

/** @param {number} port @param {unknown} body @returns {Promise<any>} */
export async function ask(port, body) {
  const text = JSON.stringify(body);
  for (;;) {
    const call = request({
      agent,
      host: '127.0.0.1',
      port,
      method: 'POST',
      headers: { 'content-type': 'application/json', 'content-length': Buffer.byteLength(text) },
    });
    call.end(text);
    try {
      const [answer] = await once(call, 'response');
      let all = '';
      for await (const piece of answer.setEncoding('utf8')) all += piece;
      return JSON.parse(all);
    } catch (error) {
      // The server has just closed the connection that was kept.
      if (!call.reusedSocket) throw error;
    }
  }
}

let calls = 0;
/** @param {string} method @param {object} params */
export function rpc(method, params = {}) {
  calls += 1;
  return { jsonrpc: '2.0', id: calls, method, params };
}

let commands = 0;
/** A command of its key-value store that is new and `size` bytes long, as base64. @param {number} size */
function command(size) {
  commands += 1;
  return Buffer.from(`${process.pid}-${commands}=`.padEnd(size, 'a')).toString('base64');
}

/**
 * Four validators, in folders of `dir`, which does not exist yet.
 * @param {string} program @param {string} dir
 * @param {{ settings?: object, flags?: string[] }} more settings beyond the fast ones, and flags of the command `start`
 */
export async function startValidators(program, dir, { settings: more = {}, flags = [] }) {
  const hosts = Array.from({ length: MEMBERS }, () => ['--hostname', '127.0.0.1']).flat();
  // Without --home, the program would create a folder in the user's home.
  const folders = ['--o', dir, '--home', join(dir, 'node0')];
  execFileSync(program, ['testnet', '--v', String(MEMBERS), ...folders, ...hosts], { stdio: 'ignore' });
  const ports = await freePorts(2 * MEMBERS);
  const homes = (await readdir(dir)).sort().map((folder) => join(dir, folder));
  const peers = homes.map((home, i) => {
    const id = execFileSync(program, ['show-node-id', '--home', home], { encoding: 'utf8' }).trim();
    return `${id}@127.0.0.1:${ports[MEMBERS + i]}`;
  });
  for (const [i, home] of homes.entries()) {
    const file = join(home, 'config/config.toml');
    let text = await readFile(file, 'utf8');
    const own = {
      rpc: { laddr: `tcp://127.0.0.1:${ports[i]}` },
      p2p: { laddr: `tcp://127.0.0.1:${ports[MEMBERS + i]}`, persistent_peers: peers.join(), pex: false },
    };
    for (const settings of [FAST, more, own])
      for (const [section, values] of Object.entries(settings))
        for (const [name, value] of Object.entries(values)) text = set(text, section, name, value);
    await writeFile(file, text);
  }
  const children = homes.map((home) => {
    const words = ['start', '--home', home, ...flags, '--log_level', 'error'];
    return spawn(program, words, { stdio: 'ignore' });
  });
  return { children, ports: ports.slice(0, MEMBERS) };
}

/** What the benchmark of the order asks of a cluster. */
class Validators {
  #children;
  #ports;
  #size;

  /** @param {Awaited<ReturnType<typeof startValidators>>} started @param {number} size bytes of a command */
  constructor({ children, ports }, size) {
    this.#children = children;
    this.#ports = ports;
    this.#size = size;
    process.once('exit', this.#end);
  }

  /** @param {'singly' | 'in lists' | 'one at a time'} mode @param {number} ms */
  load(mode, ms, waitingMax = WAITING_MAX) {
    return mode === 'one at a time' ? this.#oneByOne(ms) : this.#atOnce(ms, waitingMax);
  }

  /** One command more, until it is in a block. */
  async commit() {
    const { result, error } = await this.#ask(rpc('broadcast_tx_commit', { tx: command(this.#size) }));
    if (error !== undefined || result.tx_result.code !== 0) throw new Error('CometBFT refused a command');
  }

  async stop() {
    agent.destroy();
    process.off('exit', this.#end);
    this.#end();
    const ended = this.#children.map((child) => child.exitCode ?? child.signalCode ?? once(child, 'exit'));
    await Promise.all(ended);
  }

  #end = () => {
    for (const child of this.#children) child.kill('SIGKILL');
  };

  /** @param {object} call */
  #ask(call) {
    return ask(this.#ports[0] ?? 0, call);
  }

  /** @param {number} ms */
  async #oneByOne(ms) {
    const began = performance.now();
    /** @type {number[]} */
    const took = [];
    while (performance.now() - began < ms) {
      const at = performance.now();
      await this.commit();
      took.push(performance.now() - at);
    }
    const p50 = took.toSorted((a, b) => a - b)[took.length >> 1] ?? 0;
    return { perSecond: (took.length * 1_000) / ms, p50 };
  }

  /** What is ordered while more waits than goes into a block. @param {number} ms */
  async #atOnce(ms, waitingMax) {
    const over = new AbortController();
    const pushing = this.#ports.map((port) => this.#push(port, over.signal, waitingMax));
    await pause(Math.min(500, ms / 4));
    const from = await this.#height();
    const fromMs = performance.now();
    await pause(ms);
    const to = await this.#height();
    const tookMs = performance.now() - fromMs;
    over.abort();
    await Promise.all(pushing);
    const count = await this.#ordered(from, to);
    while ((await this.#waiting(this.#ports[0] ?? 0)) > 0) await pause(50);
    return { perSecond: (count * 1_000) / tookMs, p50: Number.NaN };
  }

  /** Keeps commands waiting at one member. @param {number} port @param {AbortSignal} signal */
  async #push(port, signal, waitingMax) {
    const next = () => rpc('broadcast_tx_async', { tx: command(this.#size) });
    while (!signal.aborted) {
      if ((await this.#waiting(port)) > waitingMax) await pause(2);
      else await ask(port, Array.from({ length: TOGETHER }, next));
    }
  }

  /** @param {number} port */
  async #waiting(port) {
    return Number((await ask(port, rpc('num_unconfirmed_txs'))).result.n_txs);
  }

  async #height() {
    return Number((await this.#ask(rpc('status'))).result.sync_info.latest_block_height);
  }

  /** Commands in the blocks after `from` up to `to`. @param {number} from @param {number} to */
  async #ordered(from, to) {
    let count = 0;
    for (let at = from + 1; at <= to; at += BLOCKS_TOGETHER) {
      const last = Math.min(to, at + BLOCKS_TOGETHER - 1);
      const { result } = await this.#ask(
        rpc('blockchain', { minHeight: String(at), maxHeight: String(last) }),
      );
      for (const { num_txs } of result.block_metas) count += Number(num_txs);
    }
    return count;
  }
}

/**
 * @param {string} dir that does not exist yet @param {number} size bytes of a command
 * @returns {Promise<Validators | undefined>} undefined where it cannot be built
 */
export async function cometbft(dir, size) {
  const program = goProgram(COMETBFT);
  if (program === undefined) return undefined;
  const flags = ['--proxy_app', 'persistent_kvstore'];
  const validators = new Validators(await startValidators(program, dir, { flags }), size);
  for (const until = performance.now() + START_MS; ; ) {
    try {
      await validators.commit();
      return validators;
    } catch (error) {
      if (performance.now() > until) {
        await validators.stop();
        throw error;
      }
      await pause(200);
    }
  }
}
