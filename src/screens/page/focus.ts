/**
 * Focuses the heading of each new screen, so that screen readers announce it and Tab continues from there. The heading also takes
 * over from a focused element that disappears. A button never does: a key that was meant for the last screen would press it.
 */
export function keepFocusIn(main: HTMLElement): void {
  let start: HTMLElement | null = null;
  let focused: Element | null = null;
  main.addEventListener('focusin', () => {
    focused = document.activeElement;
  });
  new MutationObserver(() => {
    const next = main.querySelector<HTMLElement>('h2, form input');
    if (next === start && focused?.isConnected !== false) return;
    if (next !== start) scrollTo(0, 0);
    [start, focused] = [next, next];
    if (next?.matches('h2')) next.tabIndex = -1;
    next?.focus({ preventScroll: true });
  }).observe(main, { childList: true, subtree: true });
}
