// Small parts that any game's page needs.
import { type ReactNode, useEffect, useState } from 'react';
import { sentence } from './words.ts';

/**
 * Draws a text that can change. A browser that translates the page replaces its text nodes, and React would go on updating the old
 * ones. So a changing text is either the only child of its element, or goes through here, where each new text gets a new element.
 *
 * It also sets the names of `listOf` apart, and shortens them. So "Nobody" cannot pose as the page's own word, and no name can fill the screen.
 */
export function Prose({ text }: { text: string }) {
  return (
    <span key={text}>
      {[...text.split(/(\u2068.*?\u2069)/).entries()].map(([at, part]) =>
        at % 2 === 0 ? (
          part
        ) : (
          <bdi key={at} className="name" translate="no">
            {part}
          </bdi>
        ),
      )}
    </span>
  );
}

/** A token whose colour follows from the name, so that it is the same on every page. */
export function Avatar({ name }: { name: string }) {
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
export function Code({ value = '' }: { value: string | undefined }) {
  return <code translate="no">{value.replaceAll('-', ' ')}</code>;
}

/** The errors of quorumcast have a `hint`. */
export function Problem({ error }: { error: (Error & { hint?: string }) | undefined }) {
  if (error === undefined) return null;
  return <p role="alert">{`${sentence(error.message)} ${sentence(error.hint ?? '')}`}</p>;
}

interface ActionProps {
  readonly run: () => unknown;
  readonly look?: 'main' | 'plain' | 'quiet';
  readonly disabled?: boolean;
  readonly children: ReactNode;
}

/** A button that waits for its work, and shows what went wrong. It is never `disabled` in HTML, which would drop the keyboard's focus. */
export function Action({ run, look = 'plain', disabled = false, children }: ActionProps) {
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
      <button type="button" className={look} aria-disabled={disabled || isBusy} onClick={onClick}>
        {typeof children === 'string' ? <Prose text={children} /> : children}
      </button>
      <Problem error={error} />
    </>
  );
}
