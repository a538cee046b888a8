// Whole pages in virtual time: the screens with their real seats, on the laboratory's devices, drawn in jsdom.
import { createHash } from 'node:crypto';
// biome-ignore lint/correctness/noUnresolvedImports: Biome does not find this package's entry
import { JSDOM } from 'jsdom';
import { h } from 'preact';
import * as v from 'valibot';
import { onTestFinished, vi } from 'vitest';
import { openTable } from '../../src/group/lobby/table/open.ts';
import { App } from '../../src/screens/page/app.tsx';
import * as rest from '../../src/screens/page/rest.ts';
import { draw } from '../../src/screens/page/text.ts';
import { takeSeat } from '../../src/screens/table/seat.ts';
import { dataOf } from '../../src/screens/table/standings.ts';
import { ENGLISH } from '../../src/screens/texts/english.ts';
import { Scene } from '../group/lobby/table/scene.ts';

export const TERMS = { version: 'race 1', playersMin: 2, playersMax: 12 };
const ignore = () => {};

/** What a person reads of a node: nothing of a closed fold but its title. */
export function textOf(node): string {
  function read(one): string {
    if (one.hidden || (one.parentNode?.open === false && one.nodeName !== 'SUMMARY')) return '';
    if (one.nodeName === 'SLOT') return `[${one.name || 'board'}] `;
    return one.data ?? [...one.childNodes].map(read).join('') + (/SPAN|BDI/.test(one.nodeName) ? '' : ' ');
  }
  return read(node)
    .replace(/[\u2068\u2069]/g, '')
    .replace(/\s+/g, ' ')
    .trim();
}

/** One person's browser. */
class Page {
  /** Whether the person moves whenever it may. */
  moves = false;
  /** The language in which the page opens. */
  texts = ENGLISH;
  /** Further parts of its setup. */
  options = {};

  constructor(evening, name, terms, place) {
    Object.assign(this, {
      evening,
      name,
      place,
      device: evening.device(name),
      terms: { ...TERMS, ...terms },
    });
  }

  get status() {
    return this.seat.status();
  }

  get text() {
    return textOf(this.element);
  }

  /** The cards of the knocks. */
  get cards() {
    return [...this.element.querySelectorAll('.knock')];
  }

  /** Opens the link, and sits down if there is a name. */
  async open(name = undefined) {
    const life = this.device.boot();
    const place = { transport: life.options.transport, storage: 'disk', profile: this.name, ...this.place };
    const setup = { terms: this.terms, texts: this.texts, play: this.evening.play, place, ...this.options };
    this.element = document.body.appendChild(document.createElement('div'));
    this.seat = undefined;
    const ways = { enter: (invitation) => (this.entered = invitation), reload: ignore };
    const update = () => {
      const { seat } = this;
      if (seat === undefined || !life.isAlive) return;
      draw(h(App, { setup, seat, rest, ways }), this.element);
      if (this.moves) seat.state.move?.answer?.('go').catch(ignore);
    };
    const join = (options) => openTable(options, life.platform);
    this.seat = await this.evening.wait(
      takeSeat(setup, this.evening.invitation, () => queueMicrotask(update), join),
    );
    (function tick() {
      update();
      life.platform.clock.after(1_000, tick);
    })();
    if (name !== undefined) await this.type('#name', name);
    await this.evening.pass(1_000);
    return this;
  }

  close() {
    if (this.element) draw(null, this.element);
    this.device.kill();
  }

  /** Fills a field, and submits its form. */
  async type(selector, value) {
    const field = this.element.querySelector(selector);
    field.value = value;
    field.dispatchEvent(new window.Event('input'));
    await this.evening.pass(1);
    field.form.dispatchEvent(new window.Event('submit', { cancelable: true }));
    await this.evening.pass(1);
  }

  /** A button or a fold that can be tapped now. */
  control(label, within = this.element) {
    const all = [...within.querySelectorAll('button:not([aria-disabled=true]), summary')];
    return all.find((one) => label.test(textOf(one)) && !one.closest('details:not([open]) > :not(summary)'));
  }

  async tap(label) {
    await this.evening.until(() => this.control(label));
    this.control(label).click();
    await this.evening.pass(1);
  }

  reads(pattern) {
    return this.evening.until(() => pattern.test(this.text));
  }
}

export class Pages extends Scene {
  /** The players who have missed a move, once for each page. */
  missed = [];
  #pages = [];

  /** Each player is asked once, and the first who has not given up wins. */
  play = async (_group, game) => {
    const left = [...game.players];
    for (const player of game.players)
      while (left.includes(player) && left.length > 1) {
        const { move, gaveUp } = await game.askMove('turn', player, {
          schema: v.literal('go'),
          timeoutMs: 600_000,
        });
        if (gaveUp === undefined && move === undefined) this.missed.push(player);
        if (gaveUp === undefined) break;
        left.splice(left.indexOf(gaveUp), 1);
      }
    return { winners: left.slice(0, 1) };
  };

  constructor(options = {}) {
    super(options);
    const { window } = new JSDOM('', { url: 'https://game.example/' });
    window.Element.prototype.scrollIntoView = ignore;
    const { document, location, localStorage, sessionStorage, MutationObserver } = window;
    // The wake lock passes a signal of Node, which jsdom refuses.
    document.addEventListener = ignore;
    const globals = {
      ...{ window, document, location, localStorage, sessionStorage, MutationObserver, navigator: {} },
      ...{ addEventListener: ignore, removeEventListener: ignore },
      ResizeObserver: class {
        observe() {}
        disconnect() {}
      },
      setTimeout: (run, ms = 0, ...given) => this.world.after(ms, () => run(...given)),
      clearTimeout: (cancel) => cancel?.(),
    };
    for (const [name, value] of Object.entries(globals)) vi.stubGlobal(name, value);
    const now = Date.now;
    Date.now = () => this.wallMs();
    // Node's digest ends on another thread, at no fixed virtual time.
    const digest = vi
      .spyOn(crypto.subtle, 'digest')
      .mockImplementation(
        async (name, data) => new Uint8Array(createHash(name).update(data).digest()).buffer,
      );
    onTestFinished(async () => {
      for (const page of this.#pages) page.close();
      // Preact runs the effects of all pages from one timer.
      await this.pass(1_000);
      Date.now = now;
      digest.mockRestore();
      vi.unstubAllGlobals();
    });
  }

  describe() {
    return this.#pages.map((page) => `${page.name}: ${page.element ? page.text : 'not open'}`).join('\n');
  }

  /** A browser that has not opened the link. `terms` and `place` stand for the options of its `mountTable`. */
  page(name, terms = {}, place = {}) {
    this.#pages.push(new Page(this, name, terms, place));
    return this.#pages.at(-1);
  }

  /** The host opens a table that begins with these wins. */
  async openTable(host, rows = undefined) {
    const { version, playersMax: seatsMax } = host.terms;
    await this.invite(host.device, { profile: host.name, seatsMax, data: dataOf(version, rows) });
  }

  /** All sit down, and the first starts. Resolves when all are asked to check the list. */
  async seatAll(pages, rows = undefined) {
    await this.openTable(pages[0], rows);
    for (const page of pages) await page.open(page.name);
    await pages[0].tap(/^Start/);
    await this.until(() => pages.every((page) => page.control(/^Yes to both/)));
  }

  /** Resolves when the first game asks for its first move. */
  async start(names, terms = {}, place = {}) {
    const pages = names.map((name) => this.page(name, terms, place));
    await this.seatAll(pages);
    for (const page of pages) await page.tap(/^Yes to both/);
    await this.until(() => pages.every((page) => page.seat.state.move));
    await this.pass(2_000);
    return pages;
  }

  /** These pages play the running game, or the next, to its end. */
  async finishGame(pages) {
    const { games } = pages[0].status;
    for (const page of pages) page.moves = true;
    for (const page of pages) if (page.status.state === 'break') await page.tap(/^Play( again)?$/);
    await this.until(() => pages.every((page) => page.status.games > games), 900_000);
    for (const page of pages) page.moves = false;
    await this.pass(1_000);
  }
}
