// A link in a field, and a button that copies it.

import type { ComponentChild } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { useTexts } from './frame.tsx';
import { Action } from './parts.tsx';

/** If it fails, the text stays selected. */
async function copyFrom(field: HTMLInputElement): Promise<boolean> {
  const { ownerDocument } = field;
  try {
    await (ownerDocument.defaultView ?? window).navigator.clipboard.writeText(field.value);
    return true;
  } catch {
    // A frame of another origin needs a permission for that, but none for the older command.
    const focused = (field.getRootNode() as ShadowRoot).activeElement as HTMLElement | null;
    field.focus();
    field.setSelectionRange(0, field.value.length);
    const isCopied = ownerDocument.execCommand?.('copy') === true;
    if (isCopied) focused?.focus();
    return isCopied;
  }
}

export function Copyable({ id, link }: { readonly id: string; readonly link: string }): ComponentChild {
  const t = useTexts();
  const field = useRef<HTMLInputElement>(null);
  const [isCopied, setCopied] = useState<boolean>();
  return (
    <>
      <div className="row">
        <input id={id} ref={field} value={link} readOnly onFocus={(event) => event.currentTarget.select()} />
        <Action run={() => copyFrom(field.current as HTMLInputElement).then(setCopied)}>
          {isCopied ? t.copied : t.copy}
        </Action>
      </div>
      {isCopied === false && <p role="alert">{t.copyByHand}</p>}
    </>
  );
}
