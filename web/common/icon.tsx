import type { JSX } from 'preact';

/** What an icon says; the words beside it say it too. */
export type IconKind = 'good' | 'bad' | 'warning' | 'unknown';

const SHAPES: Readonly<Record<IconKind, JSX.Element>> = {
  good: <circle cx="6" cy="6" r="4.5" fill="currentColor" />,
  bad: <path d="M2 2l8 8M10 2l-8 8" stroke="currentColor" stroke-width="2.4" fill="none" />,
  warning: <path d="M6 1.2L11.2 10.6H0.8z" fill="currentColor" />,
  unknown: <circle cx="6" cy="6" r="4" fill="none" stroke="currentColor" stroke-width="1.8" />,
};

/** A small shape that goes with a word. */
export function Icon({ kind }: { readonly kind: IconKind }) {
  return (
    <svg class={`icon ${kind}`} viewBox="0 0 12 12" aria-hidden="true">
      {SHAPES[kind]}
    </svg>
  );
}
