import { findBrowser } from '../../kit/find-browser.mjs';

/** Says what is missing once, before any test. */
export default function requireBrowser(): void {
  if (findBrowser() !== undefined) return;
  throw new Error(
    'these tests need Chromium: `apt-get install chromium` on Debian and Ubuntu, `brew install --cask chromium` on a Mac, ' +
      'or name any browser of that family in QUORUMCAST_BROWSER',
  );
}
