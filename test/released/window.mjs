// The window of a page with the screens, in Node. Unlike the programs that use it, this file may change: add what later screens need of a browser.
// biome-ignore lint/correctness/noUnresolvedImports: Biome does not find this package's entry
import { JSDOM, VirtualConsole } from 'jsdom';

/** An error that a browser would only log ends the thread. @param {unknown} error */
function fail(error) {
  queueMicrotask(() => {
    throw error;
  });
}

/** jsdom accepts only its own kind of `AbortSignal`, and the library needs Node's. @param {any} window */
function acceptSignals({ EventTarget: { prototype } }) {
  const { addEventListener } = prototype;
  prototype.addEventListener = function (kind, listener, options) {
    if (options?.signal === undefined) return addEventListener.call(this, kind, listener, options);
    const { signal, ...rest } = options;
    if (signal.aborted) return;
    addEventListener.call(this, kind, listener, rest);
    signal.addEventListener('abort', () => this.removeEventListener(kind, listener, rest));
  };
}

/** Adds what jsdom lacks. It has no layout, so nothing moves or resizes. @param {any} window */
function complete(window) {
  window.Element.prototype.scrollIntoView = () => {};
  window.CSSStyleSheet.prototype.replaceSync = () => {};
  window.ResizeObserver = class {
    observe() {}
    disconnect() {}
  };
  window.reportError = fail;
  // Otherwise a page from Vite would preload its next stage by `fetch`, which cannot read files.
  const { supports } = window.DOMTokenList.prototype;
  window.DOMTokenList.prototype.supports = function (token) {
    return token === 'modulepreload' || supports.call(this, token);
  };
  // Such a page also awaits the style sheets that it adds for that stage, and jsdom loads none.
  new window.MutationObserver((changes) => {
    for (const node of changes.flatMap(({ addedNodes }) => [...addedNodes]))
      if (node.rel === 'stylesheet') node.dispatchEvent(new window.Event('load'));
  }).observe(window.document.head, { childList: true });
}

/**
 * Opens a document, and makes those names of its window global that Node lacks. So a thread can have only one.
 * @param {string} html @param {string} url
 */
export function openWindow(html, url) {
  // jsdom cannot reload, so a program opens another window.
  const virtualConsole = new VirtualConsole().on('jsdomError', (error) => {
    if (!error.message.startsWith('Not implemented: navigation')) fail(error);
  });
  const { window } = new JSDOM(html, { url, pretendToBeVisual: true, virtualConsole });
  acceptSignals(window);
  complete(window);
  const define = (name, get) => Object.defineProperty(globalThis, name, { get, configurable: true });
  const names = Object.getOwnPropertyNames(window).filter((name) => !(name in globalThis));
  // Later versions of Node have storage of their own.
  for (const name of [...names, 'localStorage', 'sessionStorage']) define(name, () => window[name]);
  for (const name of ['addEventListener', 'removeEventListener'])
    define(name, () => window[name].bind(window));
  return window;
}
