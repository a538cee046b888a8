import type { ComponentChild } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import type { DownloadState } from '../table/seat.ts';
import { useTexts } from './frame.tsx';
import { Reload, useHasLasted } from './parts.tsx';

/** A slow phone loads the rest of the page in less than this. */
const DOWNLOAD_MS = 20_000;

/**
 * WebKit remembers a failed `modulepreload`, as Vite makes them, beyond a reload: https://bugs.webkit.org/show_bug.cgi?id=270357.
 * A request of another kind makes it forget, even one that fails.
 */
function forgetPreloads(): void {
  for (const { href } of document.querySelectorAll<HTMLLinkElement>('link[rel=modulepreload]'))
    fetch(href, { method: 'HEAD' }).catch(() => undefined);
}

/** A download that has stalled may still end, and the page then goes on by itself. */
export function Download({ state }: { readonly state: DownloadState }): ComponentChild {
  const t = useTexts();
  const isStalled = useHasLasted(state === 'pending', DOWNLOAD_MS);
  const isMissing = isStalled || state === 'failed';
  useLayoutEffect(() => void (isMissing && forgetPreloads()), [isMissing]);
  if (!isMissing) return null;
  return (
    <section id="download">
      <p role="alert">{t.notLoaded}</p>
      <Reload>{t.tryAgain}</Reload>
    </section>
  );
}
