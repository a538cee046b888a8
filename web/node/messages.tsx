import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { describeMessage } from '../../src/clusters/machine/executor/describe.ts';
import { Icon } from '../common/icon.tsx';
import { Text } from '../common/text.tsx';
import { bytes } from '../common/words.ts';
import { Commands, useOutcomes } from './commands.tsx';
import { Excerpt } from './excerpt.tsx';
import type { Machine } from './outcomes.ts';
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
  readonly machines: readonly Machine[] | undefined;
  /** Whether the node answers. */
  readonly isLive: boolean;
}

/** Lists what was delivered here, newest first, below the messages of this page that still wait. */
export function Messages({
  recent: { lines, last, ownSeq },
  name,
  ordered,
  recordedFrom,
  machines,
  isLive,
}: MessagesProps) {
  const [held, setHeld] = useState<readonly Line[]>();
  const [accepted, setAccepted] = useState<readonly Accepted[]>([]);
  const waiting = accepted.filter(({ seq }) => seq > ownSeq);
  const [showsAll, setShowsAll] = useState(false);
  const chosen = (all: readonly Line[]): readonly Line[] => (showsAll ? all : all.filter(isOrdinary));
  const shown = chosen(held ?? lines);
  const outcomes = useOutcomes(held ?? lines, machines);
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
          {last === undefined
            ? 'Reading the messages.'
            : (held ?? lines).length === 0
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
                <Message delivery={line.delivery} recordedFrom={recordedFrom}>
                  {machines?.some(({ name, form }) => name === line.commands?.machine && form === 'keys') ? (
                    <Commands
                      base64={line.delivery.base64}
                      verdicts={line.commands && outcomes.get(line.commands)?.verdicts}
                    />
                  ) : (
                    <Payload delivery={line.delivery} />
                  )}
                </Message>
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

interface MessageProps extends Pick<MessagesProps, 'recordedFrom'> {
  readonly delivery: Delivery;
  readonly children: ComponentChildren;
}

function Message({
  delivery: { senderName, seq, index, deliveredAt },
  recordedFrom,
  children,
}: MessageProps) {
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
      <div class="text">{children}</div>
    </article>
  );
}

function Payload({ delivery }: { readonly delivery: Delivery }) {
  const { bytes: length, base64 } = delivery;
  const text = useMemo(() => delivery.text ?? describeMessage(bytesOf(base64)), [delivery]);
  if (length === 0) return <span class="quiet">an empty message</span>;
  if (text !== undefined) return <Excerpt text={text} size={bytes(length)} />;
  return (
    <span class="mono quiet">
      <Excerpt text={hexOf(base64)} charsMax={HEX_CHARS} size={bytes(length)} />
    </span>
  );
}

/** What is shown of a binary message before somebody asks for all of it. */
const HEX_CHARS = 95;
/** Bytes of a message that is no text, as many as are worth a look. */
const HEX_BYTES = 1_024;

function hexOf(base64: string): string {
  const binary = atob(base64.slice(0, Math.ceil(HEX_BYTES / 3) * 4));
  return Array.from(binary, (char) => char.charCodeAt(0).toString(16).padStart(2, '0')).join(' ');
}

function timeOf(iso: string): string {
  const date = new Date(iso);
  const today = new Date().toDateString() === date.toDateString();
  return today ? date.toLocaleTimeString() : date.toLocaleString();
}
