/**
 * Does to a page what a browser's translator does, but keeps the words: it replaces each text node by a new element, also in shadow
 * roots. It obeys `translate="no"`. It also runs in pages, and so uses only its argument.
 */
export function translate(document): void {
  const shadows = [...document.querySelectorAll('*')].flatMap(({ shadowRoot }) => shadowRoot ?? []);
  const nodes = [];
  for (const root of [document.body, ...shadows]) {
    const walker = document.createTreeWalker(root, 4); // NodeFilter.SHOW_TEXT
    while (walker.nextNode()) nodes.push(walker.currentNode);
  }
  for (const node of nodes)
    if (node.parentElement?.closest('font, script, [translate=no], .notranslate') === null)
      node.replaceWith(Object.assign(document.createElement('font'), { textContent: node.data }));
}
