// Small parts of the screens.

import type { ComponentChild, ComponentChildren, RefObject } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Seat } from '../table/seat.ts';
import { browserErrorOf, detailsOf, explain, type Failure } from './explain.ts';
import { useTexts } from './frame.tsx';
import { useWays } from './ways.ts';

export interface SeatProps {
  readonly seat: Seat;
}

/** A token whose colour follows from the name, so that it is the same on every page. */
export function Avatar({ name }: { readonly name: string }): ComponentChild {
  const letters = [...name];
  const hue = letters.reduce((sum, letter) => (37 * sum + letter.charCodeAt(0)) % 359, 0);
  return (
    <span
      className="avatar"
      data-letter={letters[0]}
      style={{ background: `hsl(${hue} 75% 80%)` }}
      aria-hidden
    />
  );
}

interface ChipProps {
  readonly name: string;
  readonly notes: readonly (string | false)[];
}

/** One person in a list of seats. */
export function Chip({ name, notes }: ChipProps): ComponentChild {
  return (
    <li>
      <Avatar name={name} />
      <bdi translate={false}>{name}</bdi>
      <small>{notes.filter(Boolean).join(useTexts().comma)}</small>
    </li>
  );
}

/** Whether `condition` has held for `ms` without a break. */
export function useHasLasted(condition: boolean, ms: number): boolean {
  const [hasLasted, setLasted] = useState(false);
  useEffect(() => {
    setLasted(false);
    const timer = setTimeout(() => setLasted(condition), ms);
    return () => clearTimeout(timer);
  }, [condition, ms]);
  return condition && hasLasted;
}

/** Players who read the same code have the same list of players, or mean the same device. */
export function Code({ value = '' }: { readonly value: string | undefined }): ComponentChild {
  return <code translate={false}>{value.replaceAll('-', ' ')}</code>;
}

export function Problem({ error }: { readonly error: Failure | undefined }): ComponentChild {
  const t = useTexts();
  // The player does not read the browser's own text, but a developer needs it.
  useEffect(() => void (browserErrorOf(error) && console.warn(error)), [error]);
  if (error === undefined) return null;
  return (
    <>
      <p role="alert">{t[explain(error)]}</p>
      <Details text={detailsOf(error)} />
    </>
  );
}

/** Words for programmers, which a player can pass on. */
export function Details({ text }: { readonly text: string | undefined }): ComponentChild {
  const t = useTexts();
  if (text === undefined) return null;
  return (
    <Fold title={t.details}>
      <small lang="en" translate={false}>
        {text}
      </small>
    </Fold>
  );
}

interface PageLinkProps {
  readonly href: string;
  readonly children: string;
}

/** A link that the browser follows itself. A router would change the address, and load nothing. */
export function PageLink({ href, children }: PageLinkProps): ComponentChild {
  return (
    <a href={href} target="_self" rel="external" onClick={(event) => event.stopPropagation()}>
      {children}
    </a>
  );
}

/** A button that loads the page again. */
export function Reload({ children }: { readonly children: string }): ComponentChild {
  return <Action run={useWays().reload}>{children}</Action>;
}

/** The way out of a table that this player cannot use. The reason may be that this page's rules are out of date, so it reloads. */
export function NewGame(): ComponentChild {
  const t = useTexts();
  const { enter, reload } = useWays();
  function run(): void {
    enter(undefined);
    reload();
  }
  return (
    <Action look="quiet" run={run}>
      {t.newGame}
    </Action>
  );
}

interface SubmitProps {
  readonly run: (event: Event) => void;
  readonly look?: 'main' | 'plain';
  readonly children: string;
}

/** A form's button, which the Enter key clicks too. It handles that click, since a sandbox without `allow-forms` submits nothing. */
export function Submit({ run, look = 'plain', children }: SubmitProps): ComponentChild {
  function onClick(event: Event): void {
    event.preventDefault();
    if ((event.currentTarget as HTMLButtonElement).form?.reportValidity()) run(event);
  }
  return (
    <button type="submit" className={look} onClick={onClick}>
      {children}
    </button>
  );
}

export interface ActionProps {
  readonly run: () => unknown;
  readonly look?: 'main' | 'plain' | 'quiet';
  readonly disabled?: boolean;
  readonly button?: RefObject<HTMLButtonElement | null>;
  readonly children: string;
}

/** A button that waits for its work, and shows what went wrong. It is never `disabled` in HTML, which would drop the keyboard's focus. */
export function Action({
  run,
  look = 'plain',
  disabled = false,
  button,
  children,
}: ActionProps): ComponentChild {
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<Error>();
  async function onClick(): Promise<void> {
    if (disabled || isBusy) return;
    setBusy(true);
    setError(undefined);
    await (async () => run())().catch(setError);
    setBusy(false);
  }
  return (
    <>
      <button
        type="button"
        ref={button ?? null}
        className={look}
        aria-disabled={disabled || isBusy}
        onClick={onClick}
      >
        {children}
      </button>
      <Problem error={error} />
    </>
  );
}

interface FoldProps {
  readonly title: string;
  readonly onToggle?: (isOpen: boolean) => void;
  readonly children: ComponentChildren;
}

/** Content that a tap on its title shows. It scrolls into view then, since most folds are at the end of the page. */
export function Fold({ title, onToggle, children }: FoldProps): ComponentChild {
  function reveal({ currentTarget }: { readonly currentTarget: HTMLDetailsElement }): void {
    onToggle?.(currentTarget.open);
    if (currentTarget.open) currentTarget.scrollIntoView({ block: 'nearest' });
  }
  return (
    <details onToggle={reveal}>
      <summary>{title}</summary>
      {children}
    </details>
  );
}
