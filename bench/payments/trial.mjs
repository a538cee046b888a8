// One run of one system: its servers, its callers, and the check of its balances.
import { generateKeyPairSync, sign, verify } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { Helper } from '../cluster/calls.mjs';
import { atBestLoad } from '../kit/best-load.mjs';
import { percentile } from '../kit/numbers.mjs';
import { mean } from '../state/text.mjs';
import { measured, usageOf } from '../state/usage.mjs';
import { Book } from './book.mjs';
import { Browser } from './browser.mjs';

export const CALLS_AT_ONCE = 64;
/** Numbers of payments, of known users, and of the verifications that measure a check. */
const SIZES = {
  warmUp: 100,
  alone: 200,
  together: 2_000,
  users: 2_000,
  loadWarmUp: 4_000,
  load: 8_000,
  checks: 3_000,
};
const QUICK_DIVISOR = 10;
/** The length of what a client signs for a payment. */
const SIGNED_BYTES = 195;

/** Returns the processor time of one Ed25519 verification by node:crypto. */
function checkMicros(count) {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519');
  const message = Buffer.alloc(SIGNED_BYTES);
  const signature = sign(null, message, privateKey);
  const before = process.cpuUsage();
  for (let i = 0; i < count; i += 1) verify(null, message, publicKey, signature);
  const { user, system } = process.cpuUsage(before);
  return (user + system) / count;
}

export class Trial {
  #system;
  #options;
  #sizes;
  #dir;
  #callers;
  #browser = new Browser();
  #book = new Book();
  #checks = [];
  #isStopped = false;

  /** `options` has `quick`, `callers`, the numbers of callers to try as `loads`, the parent folder `dir`, and the function `progress`. */
  constructor(system, options) {
    const divisor = options.quick ? QUICK_DIVISOR : 1;
    this.#system = system;
    this.#options = options;
    this.#sizes = Object.fromEntries(Object.entries(SIZES).map(([name, size]) => [name, size / divisor]));
  }

  async start() {
    this.#options.progress('starting');
    this.#callers = new Helper(new URL('callers.mjs', import.meta.url));
    this.#dir = mkdtemp(join(this.#options.dir, 'quorumcast-bench-'));
    await this.#system.start(await this.#dir);
    await this.#ask('makeUsers', this.#sizes.users);
  }

  /** Runs those of the named parts that the system supports, and resolves to the figures of each row. */
  async run(parts) {
    const hasClient = this.#system.kind === 'quorumcast';
    const { alone, load, warmUp, loadWarmUp } = this.#sizes;
    const { callers, loads, progress } = this.#options;
    const rows = {};
    if (hasClient && parts.has('client')) Object.assign(rows, await this.#inNode());
    if (['known', 'new', 'single'].some((part) => parts.has(part))) {
      progress('warming up with presigned requests');
      await this.#presigned(loadWarmUp, callers);
    }
    for (const part of ['known', 'new'].filter((name) => parts.has(name))) {
      rows[part] = await atBestLoad(loads, async (tried) => {
        progress(`${tried} callers, ${part} users`);
        return this.#noted(await this.#presigned(load, tried, part === 'new'));
      });
    }
    if (parts.has('single')) {
      progress('one presigned request at a time');
      await this.#presigned(warmUp, 1);
      rows.single = this.#noted(await this.#presigned(alone, 1));
    }
    const inBrowser = hasClient && parts.has('browser') ? await this.#inBrowser() : undefined;
    await this.checkBalances();
    return {
      checkMicros: percentile(this.#checks, 50),
      rows: { ...rows, ...inBrowser?.rows },
      browser: inBrowser?.about,
    };
  }

  /** Sends lists through the first member for this long, with at most `rate` payments a second if that is given. */
  async sustain(ms, rate) {
    const [[address], [pid, ...otherPids]] = [this.#system.addresses, this.#system.pids];
    const [beganMs, before] = [performance.now(), usageOf(pid)];
    const { callers } = this.#options;
    const { accepted, ...rest } = await this.#ask('sustain', { address, callers, ms, rate });
    const perSecond = (1_000 * accepted.length) / (performance.now() - beganMs);
    this.#book.record(accepted);
    const idsUsed = await this.#system.metric(0, 'quorumcast_machine_client_ids_used');
    const { cpuMs, residentBytes, anonymousBytes, mappedBytes } = usageOf(pid);
    const others = otherPids.map(usageOf);
    const most = (name) => Math.max(...others.map((usage) => usage[name]));
    const memberMicros = (1_000 * (cpuMs - before.cpuMs)) / accepted.length;
    return {
      perSecond,
      ...rest,
      idsUsed,
      residentBytes,
      anonymousBytes,
      mappedBytes,
      others: { anonymousBytes: most('anonymousBytes'), mappedBytes: most('mappedBytes') },
      memberMicros,
    };
  }

  async checkBalances() {
    this.#options.progress('checking the balances');
    this.#book.check(await this.#system.balances());
  }

  async stop() {
    this.#isStopped = true;
    await Promise.all([this.#callers?.stop(), this.#browser.stop()]);
    await this.#system.stop();
    if (this.#dir !== undefined) await rm(await this.#dir, { recursive: true, force: true, maxRetries: 5 });
  }

  async #inNode() {
    const { checkout, access } = this.#system;
    const accounts = await this.#ask('openClient', { checkout, access });
    return this.#withClient('the client', accounts, (load) => this.#cost(() => this.#ask('pay', load)));
  }

  async #inBrowser() {
    this.#options.progress('starting Chromium');
    const browser = this.#browser;
    const { accounts, ...about } = await browser.start(this.#system.checkout, this.#system.access);
    const { alone, together } = await this.#withClient('Chromium', accounts, async (load) => {
      const before = await browser.busyMicros();
      const cost = await this.#cost(() => browser.pay(load));
      return { ...cost, callerMicros: ((await browser.busyMicros()) - before) / load.count };
    });
    return { about, rows: { browserAlone: alone, browserTogether: together } };
  }

  /** `costOf` makes the payments of a load with one client. */
  async #withClient(name, accounts, costOf) {
    const pay = (count, callers) => {
      this.#book.record(new Array(count).fill(accounts));
      return costOf({ count, callers });
    };
    this.#options.progress(`${name}, one payment at a time`);
    await pay(this.#sizes.warmUp, 1);
    const alone = this.#noted(await pay(this.#sizes.alone, 1));
    this.#options.progress(`${name}, ${CALLS_AT_ONCE} calls at once`);
    return { alone, together: this.#noted(await pay(this.#sizes.together, CALLS_AT_ONCE)) };
  }

  async #presigned(count, callers, areUsersNew = false) {
    const { kind, addresses } = this.#system;
    this.#book.record(await this.#ask('prepare', { kind, addresses, count, callers, areUsersNew }));
    return this.#cost(() => this.#ask('send'));
  }

  /** Processor times are microseconds for one payment. */
  async #cost(work) {
    const { perSecond, p50, cpuMicros } = await measured([this.#callers.pid, ...this.#system.pids], work);
    return { perSecond, p50, callerMicros: cpuMicros[0], memberMicros: mean(cpuMicros.slice(1)) };
  }

  /** Measures a check after each row, so that the unit follows changes in the machine's speed. */
  #noted(row) {
    this.#checks.push(checkMicros(this.#sizes.checks));
    return row;
  }

  #ask(name, argument) {
    if (this.#isStopped) throw new Error('the run was stopped');
    return this.#callers.ask(name, argument);
  }
}
