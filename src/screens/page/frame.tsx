// The two languages of a page: that of the screens, and the page's own, in which the board is laid out.
import { type ComponentChild, type ComponentChildren, type Context, createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { ENGLISH, type Texts } from '../texts/english.ts';

const TEXTS: Context<Texts> = createContext<Texts>(ENGLISH);
const PAGE_LANG: Context<string> = createContext('');

export const useTexts = (): Texts => useContext(TEXTS);

/** The `lang` that holds at `element`, also inside shadow roots; empty if none does. */
export function langAt(element: Element): string {
  const { host } = element.getRootNode() as Partial<ShadowRoot>;
  return element.closest('[lang]')?.getAttribute('lang') ?? (host ? langAt(host) : '');
}

export interface FrameProps {
  readonly texts: Texts;
  /** Of the table's element. */
  readonly pageLang: string;
  readonly children?: ComponentChildren;
}

export function Frame({ texts, pageLang, children }: FrameProps): ComponentChild {
  return (
    <div className="frame" lang={texts.locale}>
      <TEXTS.Provider value={texts}>
        <PAGE_LANG.Provider value={pageLang}>{children}</PAGE_LANG.Provider>
      </TEXTS.Provider>
    </div>
  );
}

/** Chromium chooses capitals, hyphens and fonts by the language of the slot, and not by that of the element's parent. */
export function Slot({ name }: { readonly name?: 'welcome' | 'rules' }): ComponentChild {
  return <slot name={name} lang={useContext(PAGE_LANG)} />;
}
