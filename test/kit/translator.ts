/**
 * Does to a page what a browser's translator does, but keeps the words: it replaces each text node by a new element. It obeys
 * `translate="no"`. It also runs in pages, and so uses only its argument.
 */
export function translate(document): void {
  const walker = document.createTreeWalker(document.body, 4); // NodeFilter.SHOW_TEXT
  const nodes = [];
  while (walker.nextNode()) nodes.push(walker.currentNode);
  for (const node of nodes)
    if (node.parentElement.closest('font, script, [translate=no], .notranslate') === null)
      node.replaceWith(Object.assign(document.createElement('font'), { textContent: node.data }));
}
