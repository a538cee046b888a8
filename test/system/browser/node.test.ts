import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { MACHINE_PLATFORM } from '../../../src/clusters/host/platform/machine.ts';
import { BinaryMessages } from '../../../src/clusters/machine/executor/model/messages.ts';
import { Refusal, replicate } from '../../../src/index.ts';
import { bankRules, digestOf } from '../../kit/deployment.ts';
import { EpochCluster } from '../../kit/epochs.ts';
import { ask, serve, stand, until } from '../../kit/http.ts';
import { four } from '../../kit/http-cluster.ts';
import { TestCluster } from '../../kit/node.ts';
import { expectDefused, expectNoSidewaysScrolling, HOSTILE, seriousFindings, useBrowser } from './harness.ts';

const TOKEN = 'correct-horse-battery-staple';

/** A proxy that passes on what is below `path`; returns its address. */
async function proxyFor(url: string, path: string): Promise<string> {
  const { host, hostname, port } = new URL(url);
  const proxy = createServer(({ url: asked = '', method, headers }, response) => {
    if (!asked.startsWith(`${path}/`)) return response.writeHead(404).end();
    const about = { hostname, port, method, path: asked.slice(path.length), headers: { ...headers, host } };
    const forwarded = request(about, (answer) => {
      response.writeHead(answer.statusCode ?? 502, answer.headers);
      answer.pipe(response);
    });
    // The page still polls when the node closes at the end of the test.
    return forwarded.on('error', () => response.destroy()).end();
  });
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    proxy.closeAllConnections();
    proxy.close();
  });
  return `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}

/** Changes what the node answers at `path`, for what only a faulty peer or a long wait would bring about. */
async function amend(page, path, change): Promise<void> {
  await page.route(`**${path}`, async (route) => {
    const response = await route.fetch().catch(() => undefined);
    if (response === undefined) return route.abort();
    await route.fulfill({ json: change(await response.json()) });
  });
}

describe('the page of a node', () => {
  const open = useBrowser();

  test('shows which rules are in force, and the latency of their commands', async () => {
    const node = await (await EpochCluster.make(['p0'], true)).start('p0');
    await node.propose({ rules: { ledger: bankRules() } });
    const { port } = await serve(node);
    const { page } = await open(`http://127.0.0.1:${port}`);
    const machine = page.locator('li', { hasText: 'version 1 of the agreed rules' });
    expect(await machine.locator('code').textContent()).toBe(digestOf(bankRules()));
    const headers = { 'Content-Type': 'application/json' };
    await ask(port, '/v1/machines/ledger/commands', { method: 'POST', body: '{}', headers });
    await page
      .locator('.chart', { hasText: 'Command latency' })
      .locator('.value', { hasText: /\d/ })
      .waitFor();
    await expectNoSidewaysScrolling(page);
  });

  test('shows outcomes, browses the state, and keeps hostile texts as text', async () => {
    const node = await (await EpochCluster.make(['p0'], true)).start('p0');
    const machine = await replicate(node, {
      transact(tx, { name, value }) {
        if (value === undefined) throw new Refusal('no-value');
        tx.put(['note', name], value);
        return value;
      },
    });
    await until(() => machine.status().outcomes !== undefined);
    const list = Array.from({ length: 25 }, (_, name) =>
      JSON.stringify(name === 9 ? {} : { name, value: name }),
    );
    await node.broadcast(
      new BinaryMessages('state', MACHINE_PLATFORM).encodeCommands('0'.repeat(32), 1, list),
    );
    await machine.sync();
    await machine.submit({ name: HOSTILE.slice(0, 20), value: `<img src=x>${HOSTILE}${'w'.repeat(20_000)}` });
    await expect(machine.submit({ name: 'empty' })).rejects.toThrow('no-value');
    const { page, complaints } = await open((await serve(node)).url, {
      viewport: { width: 360, height: 740 },
    });
    page.setDefaultTimeout(120_000);
    await page.locator('.command', { hasText: '"empty"' }).getByText('refused no-value').waitFor();
    await page
      .locator('.tally', { hasText: '25 commands: 1 refused 24 accepted' })
      .getByRole('button')
      .click();
    await page.locator('.command', { hasText: '"name":24' }).getByText('accepted 24').waitFor();

    await page.getByText('State of state').click();
    await page.getByText('20 keys').waitFor();
    await page.getByRole('button', { name: 'Next' }).click();
    await page.getByText('5 keys').waitFor();
    await expectDefused(page, ['.command > .mono', '.verdict', '.entries th', '.entries td']);
    expect(await page.locator('img').count()).toBe(0);
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme });
      expect(await seriousFindings(page)).toEqual([]);
    }
    await page.getByRole('button', { name: 'Previous' }).click();
    await page.getByText('20 keys').waitFor();
    await page.getByLabel('Prefix').fill('note 9');
    await page.keyboard.press('Enter');
    await page.getByText('No keys').waitFor();
    await machine.submit({ name: 9, value: 'live' });
    await page.getByRole('cell', { name: '"live"' }).waitFor();
    await page.getByRole('button', { name: '"note"' }).click();
    await page.getByText('20 keys').waitFor();
    expect(complaints).toEqual([]);
    await page.getByLabel('Prefix').fill('[null]');
    await page.keyboard.press('Enter');
    await page.getByRole('alert').getByText('part 0 of the key').waitFor();
  });

  test("hides the machines' own messages until it is asked, and finds the commands behind them", async () => {
    const node = await (await EpochCluster.make(['p0'], true)).start('p0');
    const machine = await replicate(node, { tickMs: 0, transact() {} });
    await machine.submit('buried');
    for (let i = 0; i < 60; i += 1) await machine.sync();
    const { page } = await open(`http://127.0.0.1:${(await serve(node)).port}`);
    await page.getByText('"buried"').waitFor();
    expect(await page.locator('.messages ol li').count()).toBe(1);
    await page.getByRole('button', { name: "Machines' own" }).click();
    await page.getByText('its clock shows').first().waitFor();
    await expectNoSidewaysScrolling(page);
  });

  test('shows messages as text, as they come, and broadcasts', async () => {
    const { node, url } = await stand();
    const evil = '<img src=x onerror="document.title=1"> \u202Eright to left';
    await node.broadcast(evil, { waitFor: 'delivered' });
    const { page, complaints, strangers } = await open(url);
    await page.getByText('<img src=x').waitFor();
    expect(await page.locator('.text img').count()).toBe(0);
    await node.broadcast('and another', { waitFor: 'delivered' });
    await page.getByText('and another').waitFor();
    await page.getByLabel('A message of p0').fill('from the page');
    await page.keyboard.press('Enter');
    await page.getByText('p0#3 is accepted.').waitFor();
    await page.locator('li', { hasText: 'from the page' }).waitFor();
    expect(complaints).toEqual([]);
    expect(strangers).toEqual([]);
  });

  test('shows a proposal with its changes and votes, until it is withdrawn', async () => {
    const stage = await EpochCluster.make(['p0', 'p1', 'p2', 'p3'], true);
    const node = await stage.start('p0');
    const { url } = await serve(node);
    const { shortDigest } = await node.propose({ cards: [stage.card('p4', '127.0.0.1:9')] });
    const { page, complaints } = await open(url);
    const proposal = page.locator('.proposal', { hasText: shortDigest });
    await proposal.getByText('p4 joins at 127.0.0.1:9').waitFor();
    await proposal.getByText('1 of 3 votes: p0').waitFor();
    expect(await seriousFindings(page)).toEqual([]);
    await node.vote(shortDigest, { withdraw: true });
    await proposal.waitFor({ state: 'detached' });

    await node.propose({
      rules: { ledger: bankRules(1, `// <img src=x> ${HOSTILE}${'\n// more'.repeat(200)}`) },
    });
    page.setDefaultTimeout(120_000);
    await page.getByText('Proposed rules for ledger').click();
    await expectDefused(page, ['.diff .added']);
    expect(await page.locator('img').count()).toBe(0);
    await page.getByRole('button', { name: 'Next' }).click();
    await page.getByText('Page 2 of 2').waitFor();
    expect(await seriousFindings(page)).toEqual([]);
    expect(complaints).toEqual([]);
  });

  test('reconnects after the server was away, and misses nothing', async () => {
    const { node, http, port, url } = await stand();
    const { page } = await open(url);
    await page.getByText('Nothing was delivered yet.').waitFor();
    await http.close();
    await page.getByText('The node does not answer.').waitFor();
    await node.broadcast('while nobody looked', { waitFor: 'delivered' });
    await serve(node, { listen: `127.0.0.1:${port}` });
    await page.getByText('while nobody looked').waitFor();
    await page.locator('.condition').getByText('Delivering').waitFor();
    expect(await page.locator('.messages li').count()).toBe(1);
  });

  test('works below a path of a proxy', async () => {
    const { node, url } = await stand();
    await node.broadcast('through a proxy', { waitFor: 'delivered' });
    const { page } = await open(`${await proxyFor(url, '/members/p0')}/members/p0/`);
    await page.getByText('through a proxy').waitFor();
  });

  test('shows messages in their total order if the cluster has one, and its progress', async () => {
    const [node] = await new TestCluster({ ordered: true }).startAll();
    const { url } = await serve(node);
    await node.broadcastMany(['one', 'two'], { waitFor: 'ordered' });
    const { page } = await open(`${url}/#message=${node.name}/2`);
    await page.getByRole('heading', { name: 'Messages in the one order' }).waitFor();
    await page.getByText('2 · ').waitFor();
    await page.getByText(`${node.name}#2 is delivered here`, { exact: false }).waitFor();
  });

  test('asks for the token where the node does', async () => {
    const { node, url } = await stand({ token: TOKEN });
    await node.broadcast('a secret', { waitFor: 'delivered' });
    const { page } = await open(url);
    await page.getByLabel('Token').fill('not this one, surely');
    await page.keyboard.press('Enter');
    await page.getByText('That was not the token.').waitFor();
    expect(await seriousFindings(page)).toEqual([]);
    await page.getByLabel('Token').fill(TOKEN);
    await page.keyboard.press('Enter');
    await page.getByText('a secret').waitFor();
  });

  test('shows which members are away, why, and what they block', async () => {
    const nodes = await four();
    const [p0, , p2, p3] = nodes;
    if (p0 === undefined) throw new Error('no members');
    const { url, port } = await serve(p0);
    const { page } = await open(`${url}/#members=p0:${port},p1:9,evil:99999,<b>:1`);
    await page.getByText('Delivering. 1 more member may fail.').waitFor();
    expect(await page.getByRole('navigation').getByRole('link').allTextContents()).toEqual(['p0', 'p1']);
    await Promise.all([p2?.close(), p3?.close()]);
    await page.getByText('Nothing is delivered: 1 member too few.').waitFor();
    await page.getByRole('heading', { name: 'Stalled' }).waitFor();
    await until(async () => (await page.locator('.members').innerText()).includes('away'));
  });

  test('defuses what peers and callers chose, in every part of the page', async () => {
    const { node, url } = await stand({ members: 1 });
    await node.broadcast(HOSTILE, { waitFor: 'delivered' });
    const { page } = await open(`${url}/#message=p0/1`, { viewport: { width: 360, height: 740 } });
    const peer = { id: 1, name: 'p1', connected: false, sinceMs: 1, queuedBytes: 0, exceeded: [] };
    await amend(page, '/v1/peers', () => ({ peers: [{ ...peer, reason: HOSTILE }] }));
    await amend(page, '/v1/status', (status) => ({
      ...status,
      reasons: [HOSTILE],
      cluster: { ...status.cluster, name: HOSTILE },
    }));
    await amend(page, '/v1/consumers', () => ({ consumers: [{ name: HOSTILE, lag: 0, reading: true }] }));
    await amend(page, '/v1/epochs', (epochs) => ({
      ...epochs,
      next: { epoch: 2, digest: 'd', givenUp: [], reasons: [HOSTILE] },
    }));
    await amend(page, '/v1/trace/**', (trace) => ({ ...trace, explain: HOSTILE }));
    await page.route('**/v1/broadcasts', (route) => route.fulfill({ json: { seq: 9 } }));
    await page.reload();
    await page.getByLabel('A message of p0').fill(HOSTILE);
    await page.keyboard.press('Enter');
    await page.locator('.waiting').waitFor();
    await page.route('**/v1/broadcasts', (route) =>
      route.fulfill({ status: 400, json: { code: 'ERR_USAGE', detail: HOSTILE } }),
    );
    await page.getByLabel('A message of p0').fill('refused');
    await page.keyboard.press('Enter');
    const sections = ['consumers', 'epochs', 'members', 'traced', 'troubles'].map(
      (id) => `[aria-labelledby=${id}]`,
    );
    await expectDefused(page, ['.top', '.messages ol', '.waiting', '.send', ...sections]);
    expect(await page.locator('.messages ol .text').textContent()).toContain('\\u0301 and 228 more');
    await page.unrouteAll({ behavior: 'ignoreErrors' });
  });

  test('leaves ordinary writing as it is', async () => {
    const { node, url } = await stand();
    const texts = [
      'مرحبا بالعالم 100',
      'שָׁלוֹם',
      'Vie\u0323\u0302t, Grüße',
      '👨\u200d👩\u200d👧 ❤\ufe0f',
      'two\n\tlines',
    ];
    await node.broadcastMany(texts, { waitFor: 'delivered' });
    const { page } = await open(url);
    await page.getByText('Grüße').waitFor();
    expect(await page.locator('.messages .text').allTextContents()).toEqual(texts.toReversed());
  });

  test('does not cut the names of senders', async () => {
    const { node, url } = await stand();
    await node.broadcast('hello', { waitFor: 'delivered' });
    const { page } = await open(url, { viewport: { width: 1_440, height: 900 } });
    await amend(page, '/v1/deliveries?*', (delivery) => ({
      ...delivery,
      senderName: 'globex-international',
      seq: 1_234_567,
    }));
    await page.reload();
    const name = page.locator('.from b', { hasText: 'globex-international' });
    const [box, text] = [await name.boundingBox(), await page.locator('.messages .text').boundingBox()];
    expect(await name.evaluate((element) => element.scrollWidth - element.clientWidth)).toBe(0);
    expect(box.height).toBeLessThan(30);
    expect(box.x + box.width).toBeLessThan(text.x);
  });

  test.each(['refuses', 'is silent'])(
    'shows nothing as good, and takes no line, while the node %s',
    async (how) => {
      const { http, url } = await stand();
      const { page } = await open(url);
      await page.locator('.members .icon.good').waitFor();
      if (how === 'refuses') await http.close();
      else await page.route('**/v1/**', () => undefined);
      await page.getByText('The node does not answer.').waitFor();
      expect(await page.locator('.icon.good').count()).toBe(0);
      expect(await page.getByLabel('A message of p0').isDisabled()).toBe(true);
      await until(async () => (await page.title()) === 'p0: no answer');
    },
  );

  test('keeps a line that was sent without a quorum until it is ordered, and says once why each member is away', async () => {
    const cluster = new TestCluster({ ordered: true });
    const durable = (id: number) => ({ dataDir: join(cluster.folder, `p${id}`) });
    const [node, , ...absent] = await cluster.startAll(durable);
    const { url } = await serve(node);
    const { page } = await open(url);
    await page.locator('.chart .value .icon.good').waitFor();
    await Promise.all(absent.map((member) => member.close()));
    await page.locator('.chart .value .icon.bad').waitFor();
    await page.getByLabel(`A message of ${node.name}`).fill('pay 10');
    await page.keyboard.press('Enter');
    await page.locator('.waiting li', { hasText: 'pay 10' }).getByText('not ordered yet').waitFor();
    await page.locator('.troubles').getByText('is not delivered here after').first().waitFor();
    await page.locator('.members').getByText('ECONNREFUSED').nth(1).waitFor();
    expect((await page.locator('body').innerText()).match(/ECONNREFUSED/g)).toHaveLength(2);
    const strokes = await page
      .locator('.chart')
      .first()
      .locator('path.run[d^=M]')
      .evaluateAll((paths) => paths.map((path) => getComputedStyle(path).stroke));
    expect(new Set(strokes).size).toBe(2);
    for (const { id } of absent.toReversed()) await cluster.start(id, durable(id));
    await page.locator('.messages ol').getByText('pay 10').waitFor();
    expect(await page.locator('.waiting').count()).toBe(0);
  });

  test('names a leader that misses its deadline', async () => {
    const [node, , , late] = await new TestCluster({ ordered: true }).startAll();
    await late.close();
    while (!node.status().order.leaders.some(({ suspendedUntil }) => suspendedUntil !== undefined))
      await node.broadcast('another round', { waitFor: 'ordered' });
    const { page } = await open((await serve(node)).url);
    const { name, suspendedUntil } = node
      .status()
      .order.leaders.find((leader) => leader.suspendedUntil !== undefined);
    const row = page.locator('.members li', { hasText: name });
    await row.getByText(`slow leader: suspended until round ${suspendedUntil}`).waitFor();
    expect(await page.locator('.members').getByText('slow leader').count()).toBe(1);
  });

  test('has charts with a scale of the time before it was opened', async () => {
    const { node, url, port } = await stand();
    await node.broadcastMany(Array(30).fill('x'), { waitFor: 'delivered' });
    await until(async () => JSON.parse((await ask(port, '/v1/samples')).text).samples.length > 2);
    const { page } = await open(url);
    const rate = page.locator('.chart', { hasText: 'Rate' });
    expect(await rate.locator('path.run').first().getAttribute('d')).toContain('L');
    const [top, bottom] = await rate.locator('.scale span').allTextContents();
    expect([Number(top) > 1, bottom]).toEqual([true, '0']);
    await page.getByText('No violation of the protocol was seen here.').waitFor();
  });

  test('works in eight visible tabs of one browser', async () => {
    const { node, url } = await stand();
    const { page } = await open(url);
    const tabs = [page];
    while (tabs.length < 8) {
      const tab = await page.context().newPage();
      await tab.goto(url);
      await tab.getByText('Nothing was delivered yet.').waitFor();
      tabs.push(tab);
    }
    await node.broadcast('to all tabs', { waitFor: 'delivered' });
    for (const tab of tabs) {
      expect(await tab.evaluate('document.hidden')).toBe(false);
      await tab.getByText('to all tabs').waitFor();
    }
  });

  test('shows the newest messages of a burst, without a hole', async () => {
    const { node, url } = await stand();
    await node.broadcast('before', { waitFor: 'delivered' });
    const { page } = await open(url);
    await page.getByText('before', { exact: true }).waitFor();
    await node.broadcastMany(
      Array.from({ length: 1_000 }, (_, i) => `m${i}`),
      { waitFor: 'delivered' },
    );
    await page.getByText('m999').waitFor();
    const shown = await page.locator('.messages .text').allTextContents();
    expect(shown).toEqual(shown.map((_, i) => `m${999 - i}`));
  });

  test.each([
    { width: 1_280, colorScheme: 'light' },
    { width: 360, colorScheme: 'dark' },
  ] as const)('is accessible at $width pixels, $colorScheme', async ({ width, colorScheme }) => {
    const { node, url } = await stand();
    await node.broadcast('a-word-without-end-'.repeat(40), { waitFor: 'delivered' });
    const { page } = await open(url, { viewport: { width, height: 740 }, colorScheme });
    await page.getByText('a-word-without-end-').waitFor();
    expect(await seriousFindings(page)).toEqual([]);
    await expectNoSidewaysScrolling(page);
  });
});
