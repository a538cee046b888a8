/** A script that gives a page `queryAll(selector)`, which returns the matches in its shadow roots, and then those in its document. */
export const QUERY_ALL = `globalThis.queryAll = (selector) =>
  [...[...document.querySelectorAll('*')].flatMap(({ shadowRoot }) => shadowRoot ?? []), document]
    .flatMap((root) => [...root.querySelectorAll(selector)])`;
