import { useMemo, useState } from 'preact/hooks';
import { describeMessage } from '../../src/machine/executor/describe.ts';
import { Icon } from '../common/icon.tsx';
import { Text } from '../common/text.tsx';
import { bytes } from '../common/words.ts';
import { ReceiptButton } from './receipt.tsx';
import { bytesOf, type Delivery, type Gap, isOrdinary, type Line, type Recent } from './recent.ts';
import { type Accepted, Send } from './send.tsx';

interface MessagesProps {
  readonly recent: Recent;
  /** The name of this member. */
  readonly name: string;
  /** Whether they come in one order that all members share. */
  readonly ordered: boolean;
  /** The first index that has a receipt; undefined without a record. */
  readonly recordedFrom: number | undefined;
  /** Whether the node answers. */
  readonly isLive: boolean;
}

/** Lists what was delivered here, newest first, below the messages of this page that still wait. */
export function Messages({ recent: { lines, ownSeq }, name, ordered, recordedFrom, isLive }: MessagesProps) {
  const [held, setHeld] = useState<readonly Line[]>();
  const [accepted, setAccepted] = useState<readonly Accepted[]>([]);
  const waiting = accepted.filter(({ seq }) => seq > ownSeq);
  const [showsAll, setShowsAll] = useState(false);
  const chosen = (all: readonly Line[]): readonly Line[] => (showsAll ? all : all.filter(isOrdinary));
  const shown = chosen(held ?? lines);
  return (
    <section class="messages" aria-labelledby="messages">
      <header>
        <h2 id="messages">{ordered ? 'Messages in the one order' : 'Messages'}</h2>
        {(showsAll || !lines.every(isOrdinary)) && (
          <button type="button" aria-pressed={showsAll} onClick={() => setShowsAll(!showsAll)}>
            Machines' own
          </button>
        )}
        <button
          type="button"
          aria-pressed={held !== undefined}
          onClick={() => setHeld(held === undefined ? lines : undefined)}
        >
          {held === undefined ? 'Pause' : pausedText(shown, chosen(lines))}
        </button>
      </header>
      <Send name={name} isLive={isLive} onAccepted={(message) => setAccepted([message, ...waiting])} />
      {waiting.length > 0 && (
        <ul class="waiting" aria-label="Accepted messages that wait">
          {waiting.map(({ seq, text }) => (
            <li key={seq}>
              <article>
                <From name={name} seq={seq} />
                <p class="time quiet">
                  <Icon kind="unknown" />
                  not {ordered ? 'ordered' : 'delivered'} yet
                </p>
                <div class="text">
                  <Text>{text}</Text>
                </div>
              </article>
            </li>
          ))}
        </ul>
      )}
      {shown.length === 0 ? (
        <p class="quiet empty">
          {(held ?? lines).length === 0
            ? 'Nothing was delivered yet.'
            : "The latest messages are all the machines' own."}
        </p>
      ) : (
        <ol>
          {shown.map((line) => (
            <li key={line.key}>
              {line.kind === 'gap' ? (
                <Skipped gap={line.gap} />
              ) : (
                <Message delivery={line.delivery} recordedFrom={recordedFrom} />
              )}
            </li>
          ))}
        </ol>
      )}
    </section>
  );
}

function pausedText(held: readonly Line[], lines: readonly Line[]): string {
  const newer = lines.findIndex(({ key }) => key === held[0]?.key);
  if (newer === 0 || lines.length === 0) return 'Paused';
  return newer > 0 ? `Paused, ${newer} newer` : `Paused, at least ${lines.length} newer`;
}

function From({ name, seq }: { readonly name: string; readonly seq: number }) {
  return (
    <p class="from">
      <b>{name}</b> <span class="quiet number">#{seq}</span>
    </p>
  );
}

function Skipped({ gap: { senderName, from, to } }: { readonly gap: Gap }) {
  return (
    <p class="quiet">
      {senderName}#{from}
      {to > from ? ` to #${to} were` : ' was'} skipped here and will not come.
    </p>
  );
}

function Message({
  delivery,
  recordedFrom,
}: { readonly delivery: Delivery } & Pick<MessagesProps, 'recordedFrom'>) {
  const { senderName, seq, index, bytes: length, deliveredAt, base64 } = delivery;
  const text = useMemo(() => delivery.text ?? describeMessage(bytesOf(base64)), [delivery]);
  const [open, setOpen] = useState(false);
  const words = text ?? hexOf(base64);
  const beginning = text === undefined ? words.slice(0, HEX_CHARS) : beginningOf(text);
  const isLong = beginning.length < words.length;
  return (
    <article>
      <From name={senderName} seq={seq} />
      <p class="time quiet number">
        {index !== undefined && (
          <>
            <span class="visually-hidden">index </span>
            {`${index} · `}
          </>
        )}
        {deliveredAt === undefined ? '' : timeOf(deliveredAt)}
        {index !== undefined && recordedFrom !== undefined && index >= recordedFrom && (
          <ReceiptButton index={index} />
        )}
      </p>
      <div class={text === undefined ? 'text mono quiet' : 'text'}>
        <Text>{isLong && !open ? `${beginning}…` : words}</Text>
        {length === 0 && <span class="quiet">an empty message</span>}
        {isLong && (
          <button type="button" class="plain" aria-expanded={open} onClick={() => setOpen(!open)}>
            {open ? 'less' : `all ${bytes(length)}`}
          </button>
        )}
      </div>
    </article>
  );
}

/** What is shown of a message before somebody asks for all of it. */
const TEXT_CHARS = 400;
const TEXT_LINES = 8;
const HEX_CHARS = 95;
/** Bytes of a message that is no text, as many as are worth a look. */
const HEX_BYTES = 1_024;

/** Shortens a text, but not in the middle of a surrogate pair. */
function beginningOf(text: string): string {
  const lines = text.slice(0, TEXT_CHARS).split('\n', TEXT_LINES);
  return lines.join('\n').replace(/\p{Surrogate}$/u, '');
}

function hexOf(base64: string): string {
  const binary = atob(base64.slice(0, Math.ceil(HEX_BYTES / 3) * 4));
  return Array.from(binary, (char) => char.charCodeAt(0).toString(16).padStart(2, '0')).join(' ');
}

function timeOf(iso: string): string {
  const date = new Date(iso);
  const today = new Date().toDateString() === date.toDateString();
  return today ? date.toLocaleTimeString() : date.toLocaleString();
}
