// One group with members in Chromium, Firefox, WebKit and Node.
import { createRequire } from 'node:module';
import { expect, test } from 'vitest';
import { computeVectors, VECTORS } from '../../group/rule-vectors.mjs';
import { ENGINES, missingEngines, openIn } from '../../kit/engines.ts';
import { collect } from '../../kit/groups.ts';
import { buildOf } from '../../released/checkout.mjs';
import { PREVIOUS } from '../../released/releases.mjs';
import { groupSite } from './group-site.ts';

/** Keeps a transaction under way until the page is left. Private messages do not show in the order. */
const KEEP_WRITING = `void (async (isHidden) => {
  addEventListener('pagehide', () => (isHidden = true));
  while (!isHidden) await group.sendPrivate(group.name, 'busy');
})().catch(() => {})`;

test('members in all engines survive reloads and the Back button, and never speak from old memory', {
  timeout: 600_000,
}, async () => {
  const site = await groupSite(4);
  const engines = ENGINES.filter((engine) => !missingEngines().includes(engine));
  const tabs = await Promise.all(engines.map((engine) => openIn(engine, `${site.url}/game`)));
  const inNode = await Promise.all([0, 1, 2, 3].slice(tabs.length).map(site.inNode));
  const { texts } = collect(inNode[0].ordered());
  const join = (id) => tabs[id].evaluate(`${site.join(id)}.then((group) => void (globalThis.group = group))`);
  await Promise.all(tabs.map((_, id) => join(id)));

  const sent = [];
  for (const [id, tab] of tabs.entries()) {
    async function send(text) {
      const outcome = await tab.evaluate(`Promise.race([
        group.broadcast('${text}', { waitFor: 'ordered' }).then(() => 'ordered'),
        new Promise((resolve) => setTimeout(resolve, 60000)).then(() => JSON.stringify(group.status())),
      ])`);
      expect(outcome, `${tab.engine}, ${text}: ${outcome}`).toBe('ordered');
      sent.push(`p${id}: ${text}`);
    }
    /** Returns whether the page has come from the back/forward cache. The other engines load it anew, at least in most cases. */
    async function back() {
      await tab.back();
      const wasRestored = await tab.evaluate('wasRestored');
      if (tab.engine === 'webkit') expect(wasRestored).toBe(true);
      return wasRestored;
    }
    await send('first');
    await tab.reload();
    await join(id);
    await send('after a reload');

    await tab.evaluate(KEEP_WRITING);
    await tab.goto(`${site.url}/help`);
    if (!(await back())) await join(id);
    await send('after a page without the group');
    expect(await tab.evaluate('navigator.locks.query().then(({ held }) => held.length)')).toBe(1);

    await tab.evaluate(KEEP_WRITING);
    await tab.goto(`${site.url}/scores`);
    await join(id);
    await send('from another page');
    await tab.evaluate(KEEP_WRITING);
    if (await back()) {
      expect(
        await tab.evaluate('group.closed.then(({ error }) => [error.code, error.hint, packetsSent])'),
      ).toEqual(['ERR_DATA_DIR_LOCKED', expect.stringContaining('join again'), 0]);
    }
    await join(id);
    await send('after Back');
  }

  await expect.poll(() => texts, { timeout: 60_000 }).toEqual(sent);
  for (const tab of tabs) expect(await tab.evaluate(`read(group.ordered(), ${sent.length})`)).toEqual(sent);
  expect(inNode[0].evidence()).toEqual([]);
});

test.each(ENGINES.filter((engine) => !missingEngines().includes(engine)))(
  'integers, shuffles and the hashes of states have their fixed vectors in %s',
  async (engine) => {
    const tab = await openIn(engine, (await groupSite(4)).url);
    expect(await tab.evaluate(`(${computeVectors})(library)`)).toEqual(VECTORS);
  },
);

/** An auction with every kind of call. It runs in pages too, and so uses only its arguments. */
async function auction({ ask }, group, lots, earlierSales = []) {
  const { members, name } = group;
  const seat = members.indexOf(name);
  const sales = [...earlierSales];
  for (let lot = sales.length; lot < lots; lot += 1) {
    const onChange = ({ answer }) => void answer?.((seat + lot) % members.length);
    const { answers } = await ask(group, `bids ${lot}`, { sealed: true, timeoutMs: 600_000, onChange });
    const prize = Array.from(await group.random(`prize ${lot}`));
    const { value: isSold } = await group.agree(`sold ${lot}`, true);
    sales.push({ bids: members.map((member) => answers.get(member)), prize, isSold });
  }
  await group.sendPrivate(members.at(seat - 1), `from ${name}`, { idempotencyKey: 'note' });
  const note = (await group.privateMessages().next()).value.text();
  return { sales, note, evidence: group.evidence() };
}

test(`a game finishes in all engines beside members of ${PREVIOUS.version}, and the pages log nothing`, {
  timeout: 900_000,
}, async () => {
  const load = createRequire(`${await buildOf(PREVIOUS.commit)}/`);
  const earlier = [load('./dist/group.js'), load('./dist/bundled/group.mjs')];
  const engines = ENGINES.filter((engine) => !missingEngines().includes(engine));
  const seats = [...earlier, ...engines].map((_, seat) => seat);
  const site = await groupSite(seats.length);
  const tabs = await Promise.all(engines.map((engine) => openIn(engine, `${site.url}/game`)));
  const groups = await Promise.all(earlier.map(({ joinGroup }, id) => site.joinWith(joinGroup, id)));

  async function playIn(tab, id, lots) {
    const result = await tab.evaluate(
      `${site.join(id)}.then((group) => (${auction})(library, group, ${lots}))`,
    );
    expect(await tab.evaluate('logged'), tab.engine).toEqual([]);
    return result;
  }
  // Pages replay after their reload. The others may not repeat a topic, and so go on from their results.
  const play = (lots, last = []) =>
    Promise.all([
      ...earlier.map((library, id) => auction(library, groups[id], lots, last[id]?.sales)),
      ...tabs.map((tab, at) => playIn(tab, earlier.length + at, lots)),
    ]);
  const first = await play(1);
  const [before] = first;
  await Promise.all(tabs.map((tab) => tab.reload()));
  const results = await play(3, first);

  const sales = [0, 1, 2].map((lot) => ({
    bids: seats.map((seat) => (seat + lot) % seats.length),
    prize: results[0].sales[lot].prize,
    isSold: 1,
  }));
  expect(before.sales).toEqual(sales.slice(0, 1));
  expect(results).toEqual(
    seats.map((seat) => ({ sales, note: `from p${(seat + 1) % seats.length}`, evidence: [] })),
  );
});
