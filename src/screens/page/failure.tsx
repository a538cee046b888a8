import type { ComponentChild } from 'preact';
import { isDamage } from './explain.ts';
import { useTexts } from './frame.tsx';
import { NewGame, Problem, Reload } from './parts.tsx';

/** The screen of a table that cannot be used. */
export function Failure({ error }: { readonly error: Error & { code?: string } }): ComponentChild {
  const t = useTexts();
  return (
    <section>
      <Problem error={error} />
      {isDamage(error) && <small>{t.useOtherBrowser}</small>}
      <Reload>{t.tryAgain}</Reload>
      <NewGame />
    </section>
  );
}
