// A table of four plays on through a refused latecomer, a welcome one and a lost page.
import { expect, test } from 'vitest';
import { useBrowser } from './harness.ts';
import { host, see, sit, startSite, tap } from './screens-site.ts';

const openTab = useBrowser();
const open = async (address: string) => (await openTab(address)).page;

async function knock(link: string, name: string) {
  const page = await open(link);
  await page.getByLabel('Your name').fill(name);
  await page.getByText('Sit down').click();
  await see(page, 'to the table once');
  return page;
}

/** The first wins. */
async function play(pages): Promise<void> {
  for (const [at, page] of pages.entries()) await page.locator(`button[value="${at === 0 ? 2 : 1}"]`).click();
  for (const page of pages) await page.locator('#standings').waitFor();
}

test('four refuse one latecomer, welcome another, and go on without a lost page', async () => {
  const anna = await open(await startSite());
  const link = await host(anna);
  const pages = [anna];
  for (const name of ['Ben', 'Cleo', 'Dan']) {
    pages.push(await open(link));
    await sit(pages.at(-1), name);
  }
  await tap(anna, 'Start');
  for (const page of pages) await tap(page, 'Yes to both');
  await play(pages);

  const fred = await knock(link, 'Fred');
  for (const [at, page] of pages.entries()) {
    // After two refusals no vote can let him in, so his card is folded.
    if (at >= 2) await page.getByText('People whom others seem to have refused').click();
    await tap(page, 'No: refuse');
  }
  await see(fred, 'The players seem to have said no');
  await anna.locator('.knock').waitFor({ state: 'detached' });

  const eva = await knock(link, 'Eva');
  await tap(anna, 'No: refuse');
  for (const page of pages.slice(1)) await tap(page, 'Same digits');
  await see(eva, 'Check before you play');
  expect(await anna.locator('.arrival .digits').textContent()).toBe(
    await eva.locator('.digits').textContent(),
  );
  await tap(eva, 'Yes to both');

  await pages.pop().close();
  pages.push(eva);
  for (const page of pages) await tap(page, 'without');
  await play(pages);
  expect(await eva.locator('#standings').textContent()).toMatch(/Anna.*2 wins/);
  await see(fred, 'The players seem to have said no');
});
