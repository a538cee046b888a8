// What people do on a table's screens in any engine. Playwright's pages and the tabs of other engines have only `evaluate` in common.
import { expect } from 'vitest';
import { PATIENT } from './dice-players.ts';

const textIn = ([selector]) =>
  globalThis
    .queryAll(selector)
    .map((element) => element.textContent.replace(/[\u2068\u2069]/g, ''))
    .join(' | ');
export const textOf = (tab, selector: string) => tab.evaluate(textIn, [selector]);
export const see = (tab, selector: string, text: string) =>
  expect.poll(() => textOf(tab, selector), PATIENT).toContain(text);

function tapIn([text]) {
  const button = globalThis
    .queryAll('button:not([aria-disabled=true]), summary')
    .find(
      (one) =>
        one.textContent.replace(/[\u2068\u2069]/g, '') === text &&
        !one.closest('details:not([open]) > :not(summary)'),
    );
  button?.click();
  return button ? 'tapped' : globalThis.queryAll('.frame')[0]?.innerText;
}
export const tap = (tab, text: string) =>
  expect.poll(() => tab.evaluate(tapIn, [text]), PATIENT).toBe('tapped');

export async function sit(tab, name: string): Promise<void> {
  await see(tab, 'label', 'Your name');
  await tab.fill('#name', name);
  await tap(tab, 'Sit down');
}
