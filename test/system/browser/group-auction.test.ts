// The auction of the guide to groups, and the page of the guide to lobbies, each as one bidder's page, with three more in this process.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { ask, seededRandom } from '../../../dist/group.js';
import { createInvitation, joinLobby } from '../../../dist/lobby.js';
import { temporaryFolder } from '../../kit/cli.ts';
import { createDice, npm, serve } from '../../kit/dice.ts';
import { openIn } from '../../kit/engines.ts';
import { read } from '../../kit/tree.ts';

const project = join(temporaryFolder(), 'dice');
const blocksOf = (path: string) =>
  Array.from(read(path).matchAll(/```(?:javascript|html)\n(.*?)```/gs), ([, code]) => code);

beforeAll(() => createDice(project), 180_000);

/** Builds and serves a page with these files, and opens it as the host. */
async function openPage(files: Record<string, string>) {
  for (const [name, text] of Object.entries(files)) writeFileSync(join(project, 'page', name), text);
  await npm(project, ['run', 'build']);
  const { url } = await serve(project, ['node', 'server/start.js'], { HOST: '127.0.0.1', PORT: '0' });
  const tab = await openIn('chromium', url, { width: 360 });
  await tab.waitFor('startButton.onclick !== null');
  return { tab, url, relay: `${url.replace('http', 'ws')}relay/` };
}

async function enter(invitation: string, name: string, relay: string) {
  const lobby = await joinLobby({
    invitation,
    name,
    relay,
    storage: 'memory',
    confirm: () => true,
    group: { payloadBytes: 3_000 },
  });
  onTestFinished(lobby.close);
  return lobby;
}

async function seatGuests(tab, relay: string) {
  const invitation = await tab.evaluate('location.href');
  const guests = await Promise.all(
    ['Ben', '<b>Cleo</b>', 'Dan'].map((name) => enter(invitation, name, relay)),
  );
  await expect.poll(() => guests[0].status().seats.length, { timeout: 60_000 }).toBe(4);
  return guests;
}

/** Runs the guide's rules with these bids. */
async function bidByTheGuide(lobby, bids: Record<string, number>): Promise<string[]> {
  const { auction } = await import(join(project, 'page/auction.js'));
  const sold = [];
  await auction(
    await lobby.group,
    ({ topic, answer }) => answer?.(bids[topic]),
    ({ lot, buyer, price }) =>
      sold.push(buyer ? `${lobby.nameOf(buyer)} buys ${lot} for ${price}` : `Nobody buys ${lot}`),
  );
  return sold;
}

async function expectSecondLinkToOpen(tab, url: string, relay: string): Promise<void> {
  const invitation = await createInvitation({ storage: 'memory' });
  const host = await enter(invitation, 'Eve', relay);
  await tab.goto(`${url}#${invitation}`);
  await tab.waitFor('startButton.onclick !== null');
  await tab.fill('#nameInput', 'Anna');
  await tab.click('button', 'Join');
  await expect.poll(() => host.status().seats.length, { timeout: 60_000 }).toBe(2);
}

test("the guide's auction sells to the highest bid that is covered, breaks a tie, and survives a reload", async () => {
  const [rules, page, main] = blocksOf('docs/guides/groups.md');
  const { tab, url, relay } = await openPage({ 'auction.js': rules, 'index.html': page, 'main.js': main });
  await tab.fill('#nameInput', 'Anna');
  await tab.click('button', 'Join');
  const [ben, cleo, dan] = await seatGuests(tab, relay);
  await tab.see('#seatList', 'Dan');
  await tab.see('#ownLine', 'You are Anna.');
  await tab.click('#startButton');
  await dan.group;
  await tab.see('#codeLine', dan.status().fingerprint);
  await tab.click('#acceptButton');
  const results = Promise.all([
    bidByTheGuide(ben, { 'a lamp': 101, 'a bicycle': 20, 'a piano': 0 }),
    bidByTheGuide(cleo, { 'a lamp': 30, 'a bicycle': 20, 'a piano': 0 }),
  ]);
  async function bid(lot: string, coins: number): Promise<void> {
    await tab.see('#news', lot);
    await tab.fill('#bidInput', `${coins}`);
    await tab.click('button', 'Bid');
  }

  // Dan is slow to bid, sends what is no bid, and misses the second lot.
  await ask(await dan.group, 'ready for a lamp', {
    timeoutMs: 300_000,
    onChange: ({ answer }) => answer?.(true),
  });
  await tab.see('#news', 'Waiting for Dan until');
  // Sealing hangs until the reload, so this bid is never stored. The page must not confirm it, and must ask again.
  await tab.evaluate('void (crypto.subtle.deriveBits = () => new Promise(() => {}))');
  await bid('a lamp', 50);
  await tab.waitFor('bidForm.hidden');
  expect(await tab.text('#news')).toContain('a lamp. Sending your bid of 50… Waiting');
  await tab.reload();
  await bid('a lamp', 40);
  await tab.waitFor('/You bid 40. Waiting for Dan/.test(news.textContent)');
  await tab.reload();
  await tab.see('#news', 'You bid 40');
  expect(await tab.evaluate('[nameForm, acceptButton, bidForm].every(({ hidden }) => hidden)')).toBe(true);
  await tab.evaluate(`new MutationObserver(() => {
    if (news.textContent.includes('a lamp')) globalThis.lastOfLamp = news.textContent;
  }).observe(news, { childList: true })`);
  await ask(await dan.group, 'a lamp', {
    sealed: true,
    timeoutMs: 60_000,
    onChange: ({ answer }) => answer?.('all'),
  });
  await tab.see('#news', 'a bicycle');
  expect(await tab.text('#news')).not.toContain('Dan');
  // A closed question does not tell whether the bid came in time.
  expect(await tab.evaluate('lastOfLamp')).toBe('Bidding for a lamp has closed.');
  const isBack = ask(await dan.group, 'ready for a piano', {
    timeoutMs: 300_000,
    onChange: ({ answer }) => answer?.(true),
  });
  await bid('a bicycle', 10);
  await bid('a piano', 0);
  await tab.see('#news', 'Waiting for Dan');
  const from = [...(await isBack).answers.keys()];
  await ask(await dan.group, 'a piano', {
    from,
    sealed: true,
    timeoutMs: 60_000,
    onChange: ({ answer }) => answer?.(0),
  });
  const [sold, soldToo] = await results;
  expect(sold).toEqual([
    'Anna buys a lamp for 40',
    expect.stringMatching(/^(Ben|<b>Cleo<\/b>) buys a bicycle for 20$/),
    'Nobody buys a piano',
  ]);
  expect(soldToo).toEqual(sold);
  await tab.see('#news', 'is over');
  await tab.reload();
  await tab.see('#news', 'is over');
  expect((await tab.text('#sales')).split('\n')).toEqual(sold);

  await expectSecondLinkToOpen(tab, url, relay);
  await tab.goto(`${url}%23${ben.invitation}`);
  await tab.see('#news', 'new invitation');
});

/** Rules for the page of the guide to lobbies. */
const AUCTION = `import { ask, seededRandom } from 'quorumcast/group';
async function auction(group, onChange, onSold) {
  for (const lot of ['a lamp', 'a bicycle', 'a piano']) {
    const { answers, random } = await ask(group, lot, { sealed: true, random: true, timeoutMs: 60_000, onChange });
    onSold(lot, ...seededRandom(random).shuffled(answers).sort(([, a], [, b]) => b - a)[0]);
  }
}`;

test('an auction in the lobby of the guide draws a tie, and survives a reload and a second link', async () => {
  const [, lobby] = /```js\n(.*?await lobby.group;)/s.exec(read('docs/guides/lobby.md'));
  const { tab, url, relay } = await openPage({
    'main.js': `${AUCTION}
      ${lobby.replace("'ws://127.0.0.1:7480'", "'ws://' + location.host + '/relay/'")}
      function onChange({ topic, answer }) {
        Object.assign(bidButton, { textContent: topic, disabled: !answer, onclick: () => answer(bidInput.valueAsNumber) });
      }
      await auction(group, onChange, (lot, buyer, price) => sales.append(lobby.nameOf(buyer), ' buys ', lot, ' for ', price, '\\n'));`,
    'index.html': `<!doctype html><input id="nameInput"><button id="nameButton">Join</button><button id="startButton">Start</button>
      <button id="acceptButton">Accept</button><input id="bidInput" type="number"><button id="bidButton"></button><pre id="output"></pre><pre id="sales"></pre>
      <script>alert = () => {}; prompt = () => nameInput.value</script><script type="module" src="./main.js"></script>`,
  });
  await tab.fill('#nameInput', 'Anna');
  await tab.click('#nameButton');
  const guests = await seatGuests(tab, relay);
  await tab.click('#startButton');
  await tab.waitFor('!acceptButton.hidden');
  await tab.click('#acceptButton');
  let winnerOfTie = '';
  for (const [lot, own] of [
    ['a lamp', 9],
    ['a bicycle', 2],
  ]) {
    const bidding = guests.map(async (lobby) => {
      const group = await lobby.group;
      const { answers, random } = await ask(group, lot, {
        random: true,
        sealed: true,
        timeoutMs: 60_000,
        onChange: ({ answer }) => answer?.(2),
      });
      winnerOfTie = lobby.nameOf(seededRandom(random).shuffled(answers.keys())[0]);
    });
    await tab.see('#bidButton', lot);
    await tab.fill('#bidInput', `${own}`);
    await tab.click('#bidButton');
    await Promise.all(bidding);
    await tab.reload();
  }
  await tab.see('#sales', 'a bicycle');
  expect(await tab.text('#sales')).toBe(`Anna buys a lamp for 9\n${winnerOfTie} buys a bicycle for 2\n`);
  await expectSecondLinkToOpen(tab, url, relay);
});
