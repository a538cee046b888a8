// A game of four pages in Chromium, in real time. The player answers during an outage that lasts beyond the deadline. A figure is
// the time from the end of the outage until all pages have the result of the next turn.
import { setTimeout as pause } from 'node:timers/promises';
import { FourPages, inEach, untilEach } from '../../test/kit/four-pages.mjs';

const TURN_MS = 15_000;
/** Long enough for the links to end, and for the transport's pauses to reach their limit. */
const OUTAGE_MS = 20_000;

/** Each begins an outage, and returns the function that ends it. */
const OUTAGES = {
  async 'two frozen'(table) {
    await table.freeze();
    return () => table.wake();
  },
  async 'two frozen, sockets lost'(table) {
    await table.freeze();
    await table.killRelay();
    await table.startRelay();
    return () => table.wake();
  },
  async 'relay down'(table) {
    await table.killRelay();
    return () => table.startRelay();
  },
};

export async function outagesInChromium() {
  const table = new FourPages();
  const figures = { 'lost answers': 0 };
  try {
    const pages = await table.open(2);
    for (const [name, begin] of Object.entries(OUTAGES)) {
      await inEach(pages, `void turn('${name}', 'p0', ${TURN_MS})`);
      await untilEach(pages, 'leftMs() > 0');
      const end = await begin(table);
      await pages[0].evaluate('question.answer(1)');
      await pause(OUTAGE_MS);
      await end();
      const endMs = performance.now();
      await untilEach(pages, 'answers');
      if (await pages[0].evaluate('answers.p0 === undefined')) figures['lost answers'] += 1;
      await inEach(pages, `turn('after ${name}', 'p3', ${TURN_MS}, 1)`);
      figures[`${name}, ms`] = performance.now() - endMs;
      console.error(`${name}: ${Math.round(figures[`${name}, ms`])} ms`);
    }
    return figures;
  } finally {
    await table.close();
  }
}
