import { useEffect, useState } from 'preact/hooks';
import { Text } from '../common/text.tsx';
import { node, statusOf } from './server.ts';

/** A message of this page that the node has accepted. */
export interface Accepted {
  readonly seq: number;
  readonly text: string;
}

interface SendProps {
  /** The name of this member. */
  readonly name: string;
  /** Whether the node answers. */
  readonly isLive: boolean;
  readonly onAccepted: (message: Accepted) => void;
}

const NOTICE_MS = 5_000;

/** Broadcasts a line in the name of this member. The line stays in the field until the node has accepted it. */
export function Send({ name, isLive, onAccepted }: SendProps) {
  const [text, setText] = useState('');
  const [isSending, setSending] = useState(false);
  const [notice, setNotice] = useState('');
  const [problem, setProblem] = useState('');
  const send = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (text === '' || isSending) return;
    setSending(true);
    setProblem('');
    try {
      const headers = { 'Content-Type': 'text/plain' };
      const { seq } = await node().json<{ seq: number }>('/v1/broadcasts', {
        method: 'POST',
        headers,
        body: text,
      });
      onAccepted({ seq, text });
      setNotice(`${name}#${seq} is accepted.`);
      setText('');
    } catch (error) {
      setProblem(
        statusOf(error) !== undefined
          ? (error as Error).message
          : 'The node did not answer. It may have accepted the message: look before you send it again.',
      );
    }
    setSending(false);
  };
  useEffect(() => {
    const timer = setTimeout(() => setNotice(''), NOTICE_MS);
    return () => clearTimeout(timer);
  }, [notice]);
  return (
    <form class="send" onSubmit={send}>
      <label class="visually-hidden" for="say">
        A message of {name} to all members
      </label>
      <input
        id="say"
        value={text}
        disabled={!isLive}
        readOnly={isSending}
        autocomplete="off"
        placeholder={isLive ? `Broadcast as ${name}` : 'No answer from the node'}
        onInput={({ currentTarget }) => setText(currentTarget.value)}
      />
      <button type="submit" disabled={text === '' || isSending || !isLive}>
        Broadcast
      </button>
      <p class="quiet" role="status">
        <Text>{problem || notice}</Text>
      </p>
    </form>
  );
}
