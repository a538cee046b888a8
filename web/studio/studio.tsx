import { useEffect, useState } from 'preact/hooks';
import { Text } from '../common/text.tsx';
import { openTraces, type Recording, Unreadable } from './engine/recorded.ts';
import { namesRecording, openFromAddress } from './open.ts';
import { OneOrder } from './order.tsx';
import { Play } from './play.tsx';
import { ReceiptView } from './receipt.tsx';
import { Replay } from './replay.tsx';

type Shown =
  | { readonly what: 'play' }
  | { readonly what: 'order' }
  | { readonly what: 'receipt' }
  | { readonly what: 'opening' }
  | { readonly what: 'recording'; readonly recording: Recording }
  | { readonly what: 'failed'; readonly why: string };

/** A run to play with, or a recording to look at. */
export function Studio() {
  const [shown, setShown] = useState<Shown>({ what: whatIn(location.hash) });
  const show = async (opening: Promise<Recording>): Promise<void> => {
    setShown({ what: 'opening' });
    try {
      setShown({ what: 'recording', recording: await opening });
    } catch (error) {
      const why = error instanceof Unreadable ? error.message : `This cannot be opened: ${String(error)}`;
      setShown({ what: 'failed', why });
    }
  };
  useEffect(() => {
    const look = (): void => {
      const what = whatIn(location.hash);
      if (what === 'opening') void show(openFromAddress(location.hash));
      else setShown((before) => (before.what === what ? before : { what }));
    };
    look();
    addEventListener('hashchange', look);
    return () => removeEventListener('hashchange', look);
  }, []);
  const openFiles = async (files: readonly File[]): Promise<void> => {
    if (files.length === 0) return;
    // What is opened from here has no address.
    history.replaceState(undefined, '', '#recording');
    await show(Promise.all(files.map((file) => file.text())).then(openTraces));
  };
  const opener = (
    <>
      {shown.what === 'play' && (
        <>
          <button type="button" onClick={() => setShown({ what: 'order' })}>
            One order
          </button>
          <button
            type="button"
            onClick={() => {
              history.replaceState(undefined, '', '#receipt');
              setShown({ what: 'receipt' });
            }}
          >
            Check a receipt
          </button>
        </>
      )}
      <Opener onFiles={openFiles} />
    </>
  );
  if (shown.what === 'play') return <Play opener={opener} />;
  return (
    <>
      <header class="top">
        <h1>Studio</h1>
        <p class="title">
          <Text>{titleOf(shown)}</Text>
        </p>
        <button
          type="button"
          onClick={() => {
            history.replaceState(undefined, '', ' ');
            setShown({ what: 'play' });
          }}
        >
          One broadcast
        </button>
        {opener}
      </header>
      {shown.what === 'order' && <OneOrder />}
      {shown.what === 'receipt' && <ReceiptView />}
      {shown.what === 'opening' && <p role="status">Opening.</p>}
      {shown.what === 'failed' && (
        <p role="alert">
          <Text>{shown.why}</Text>
        </p>
      )}
      {shown.what === 'recording' && <Replay key={shown.recording.title} recording={shown.recording} />}
    </>
  );
}

function titleOf(shown: Shown): string {
  if (shown.what === 'recording') return shown.recording.title;
  if (shown.what === 'receipt') return 'Check a receipt';
  return shown.what === 'order' ? 'One order of all messages' : '';
}

function whatIn(hash: string): 'play' | 'opening' | 'order' | 'receipt' {
  if (namesRecording(hash)) return 'opening';
  if (hash === '#receipt') return 'receipt';
  return hash.startsWith('#order') ? 'order' : 'play';
}

function Opener({ onFiles }: { readonly onFiles: (files: readonly File[]) => void }) {
  return (
    <label class="opener">
      Open traces
      <input
        type="file"
        multiple
        accept=".ndjson,.jsonl,.json,.trace,.txt"
        onChange={({ currentTarget }) => onFiles([...(currentTarget.files ?? [])])}
      />
    </label>
  );
}
