// Durable members with a record, each a process with its own callers, that keep the accounts of a bank.
import { cp, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { makeClusterFolder } from '../../dist/cli/local/cluster-folder.js';
import { buildRules } from '../../dist/clusters/host/bundler/build-rules.js';
import { LABEL } from '../../dist/clusters/host/lmdb/label.js';
import { lmdbFiles } from '../../dist/clusters/host/lmdb/lmdb-files.js';
import { LmdbTable } from '../../dist/clusters/host/lmdb/lmdb-table.js';
import { openDiskState } from '../../dist/clusters/host/lmdb/open.js';
import { Helper } from '../cluster/calls.mjs';
import { measured } from './usage.mjs';

/** Accounts that are being opened at a time. */
const OPENING = 20_000;

/** The last member is the one that crashes. */
export class Bank {
  members = [];
  #signal;
  #cluster;
  #accounts;
  #http;
  /** By member: where it listens and where peers dial it, if a relay is between. */
  #ports;

  constructor(signal) {
    this.#signal = signal;
  }

  /**
   * Without accounts the members have no machine, and their callers only broadcast. `rules` names a module of `rules/`. `state` is a
   * folder with a store that has the accounts already.
   */
  async start(
    dir,
    accounts,
    members = 4,
    { rules = 'bank', isAgreed = false, isDurable = true, ports, state } = {},
  ) {
    this.#ports = ports;
    this.#accounts = accounts;
    await mkdir(dir, { recursive: true });
    const built = isAgreed && (await buildRules(new URL(`rules/${rules}.mjs`, import.meta.url)));
    this.#cluster = await makeClusterFolder(dir, {
      members,
      ordered: true,
      ports: ports?.map(({ dialed }) => dialed),
      ...(built && { rules: { bank: built.file } }),
    });
    await Promise.all(this.#cluster.members.map((_, i) => this.#spawn(i, isDurable)));
    if (accounts === undefined) return;
    if (state !== undefined)
      for (const { dataDir } of this.#cluster.members) await cp(state, dataDir, { recursive: true });
    await this.all(isAgreed ? 'openMachine' : 'replicate', rules);
    for (let from = 0; state === undefined && from < accounts; from += OPENING) {
      this.#signal.throwIfAborted();
      await this.members[0].ask('open', { from, until: Math.min(accounts, from + OPENING) });
      if (from % 1e6 === 0 && from > 0) console.error(`${from.toLocaleString('en')} accounts are open`);
    }
    // Otherwise the first transfers would pay for the commits that open the accounts.
    await this.settle();
  }

  all(name, argument, members = this.members) {
    return Promise.all(members.map((member) => member.ask(name, argument)));
  }

  /**
   * Spreads the callers over the members. They work for `ms`, or while `during` runs. With `after` the measured time goes on until that
   * has run.
   */
  load({ callers, ms = Number.POSITIVE_INFINITY, during, after, members = this.members }) {
    const calling = members.slice(0, callers);
    const each = { accounts: this.#accounts, callers: Math.round(callers / calling.length), ms };
    return measured(this.#pids(members), async () => {
      const ending = during?.().finally(() => this.all('rest', undefined, calling));
      const [took] = await Promise.all([this.all('load', each, calling), ending]);
      await after?.();
      return took.flat();
    });
  }

  /** The same with callers in one other process, `together` transfers in each request. `isBare` uses the server of bare-http.mjs. */
  async loadOverHttp({ callers, together, ms, isBare = false }) {
    this.#http ??= {
      callers: new Helper(new URL('http-callers.mjs', import.meta.url)),
      addresses: await this.all('listen'),
      bareAddresses: await this.all('listenBare'),
    };
    const addresses = isBare ? this.#http.bareAddresses : this.#http.addresses;
    const task = { addresses, accounts: this.#accounts, callers, together, ms };
    return measured(this.#pids(this.members), () => this.#http.callers.ask('load', task));
  }

  /** Resolves when all members have committed all commands. */
  async settle() {
    await this.all('settle');
  }

  /** Throws unless the balances add up, and all members have the same. */
  async check() {
    if (this.#accounts === undefined) return;
    const surplus = await this.members[0].ask('surplus', this.#accounts);
    if (surplus !== 0) throw new Error(`the sum of the balances is off by ${surplus}`);
    if ((await this.all('divergence')).some(Boolean)) throw new Error('the members have diverged');
  }

  kill() {
    process.kill(this.members.at(-1).pid, 'SIGKILL');
    return this.members.at(-1).stop();
  }

  /** Starts the killed member, without its machine. */
  restart() {
    return this.#spawn(this.members.length - 1);
  }

  /** Leaves the state of the killed member as a crash at the start of a fetch does. Without any it would apply its whole log. */
  async forgetState() {
    const dir = this.#cluster.members.at(-1).dataDir;
    const table = new LmdbTable(lmdbFiles().library, join(dir, 'bank.state'), 'read-only');
    const { machine, owner } = JSON.parse(table.get(LABEL));
    await table.close();
    const store = await openDiskState({ dir, machine, owner, discard: true });
    await store.commit(new Map(), '', { partial: true });
    await store.close();
  }

  async stop() {
    await Promise.all([...this.members, this.#http?.callers].map((helper) => helper?.stop()));
  }

  #pids(members) {
    return members.map(({ pid }) => pid);
  }

  #spawn(i, isDurable = true) {
    const { clusterFile, members } = this.#cluster;
    const { keyFile, dataDir } = members[i];
    this.members[i] = new Helper(new URL('member.mjs', import.meta.url), ['--expose-gc']);
    return this.members[i].ask('start', {
      clusterFile,
      keyFile,
      dataDir: isDurable && dataDir,
      listen: this.#ports && `127.0.0.1:${this.#ports[i].own}`,
    });
  }
}
