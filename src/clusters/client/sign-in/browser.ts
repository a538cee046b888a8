// The parts of a web page that signing in uses. The package is compiled without the types of the DOM.
import { SignInError } from './error.ts';

interface Page {
  readonly location: { readonly href: string; assign(url: string): void };
  readonly history: { readonly state: unknown; replaceState(state: unknown, title: '', url: string): void };
  readonly sessionStorage: {
    getItem(name: string): string | null;
    setItem(name: string, value: string): void;
    removeItem(name: string): void;
  };
  readonly indexedDB: unknown;
  readonly performance?: { getEntriesByType(type: 'navigation'): readonly { readonly name: string }[] };
  addEventListener(type: 'pageshow', listener: (event: { readonly persisted: boolean }) => void): void;
}

/** @throws SignInError outside a secure page that may use the browser's storage */
export function currentPage(): Page {
  const page = globalThis as unknown as Page;
  try {
    if (page.location && page.sessionStorage && page.indexedDB && crypto.subtle) return page;
  } catch (cause) {
    throw noStorage(cause);
  }
  throw new SignInError('browser', 'signing in needs a web page that is served by HTTPS, or from localhost', {
    hint: 'in tests use `cluster.signIn` of quorumcast/testing',
  });
}

export function noStorage(cause: unknown): SignInError {
  return new SignInError('browser', 'this page cannot use the storage of the browser', {
    hint: 'allow cookies and site data for it',
    cause,
  });
}
