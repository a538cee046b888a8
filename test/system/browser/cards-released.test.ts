// The page of examples/cards opens a table that the example of 0.13.0 has stored, which had a protocol of its own.
import { expect, onTestFinished, test } from 'vitest';
import { startRelay } from '../../../dist/relay.js';
import { temporaryFolder } from '../../kit/cli.ts';
import { serve } from '../../kit/dice.ts';
import { variants } from '../../kit/runs.ts';
import { ROOT } from '../../kit/tree.ts';
import { buildOf } from '../../released/checkout.mjs';
import { RELEASES } from '../../released/releases.mjs';
import { PATIENT } from './dice-players.ts';
import { see, sit, tap, textOf } from './evening.ts';
import { useBrowser } from './harness.ts';

const RELEASED = await buildOf(RELEASES.find(({ version }) => version === '0.13.0').commit);
const TMPDIR = temporaryFolder();
const openTab = useBrowser();

const site = (root) => serve(root, ['node', 'examples/cards/main.mjs', '--serve'], { PORT: '0', TMPDIR });

test.each(variants(['a hand', 'a break']))(
  'in %s, it says so, and offers a new table with the wins',
  { timeout: 900_000 },
  async (step) => {
    const [earlier, present] = await Promise.all([site(RELEASED), site(ROOT)]);
    // Both pages get one address, and so one storage and one relay.
    let deployed = earlier;
    async function onRequest({ url }, response) {
      const file = await fetch(new URL(url, deployed.url));
      response.writeHead(file.status, {
        'content-type': file.headers.get('content-type'),
        'cache-control': 'no-store',
      });
      response.end(Buffer.from(await file.arrayBuffer()));
    }
    const relay = await startRelay({ host: '127.0.0.1', port: 0, onRequest });
    onTestFinished(relay.close);
    const { page: anna } = await openTab(`${relay.url.replace('ws', 'http')}/`);
    await tap(anna, 'Open a table');
    await sit(anna, 'Anna');
    const { page: ben } = await openTab(anna.url());
    await sit(ben, 'Ben');
    const both = (work) => Promise.all([anna, ben].map(work));
    await expect.poll(() => anna.locator('.seats li').count(), PATIENT).toBe(2);
    await tap(anna, 'Start');
    await both((page) => tap(page, 'Yes to both: play'));
    await both((page) => see(page, '#game', 'points'));
    await tap(ben, 'Give up');
    await tap(ben, 'Yes, give up');
    await both((page) => see(page, '#break', 'Play again'));
    if (step === 'a hand') {
      await both((page) => tap(page, 'Play again'));
      await both((page) => see(page, '#game', 'Hand 2 is dealt'));
    }

    deployed = present;
    await both((page) => page.reload());
    await both((page) => see(page, '.frame', 'This table has other rules than this page'));
    await tap(anna, 'Open a new table');
    await sit(anna, 'Anna');
    await ben.goto(anna.url());
    await sit(ben, 'Ben');
    await expect.poll(() => anna.locator('.seats li').count(), PATIENT).toBe(2);
    await tap(anna, 'Start');
    await both((page) => tap(page, 'Yes to both: play'));
    await both((page) => see(page, '#stakes', '9 chips'));
    await tap(ben, 'Give up');
    await tap(ben, 'Yes, give up');
    await see(anna, '#break', 'Play again');
    expect(await textOf(anna, '#standings .wins')).toMatch(/^2 wins/);
  },
);
