import { useState } from 'preact/hooks';
import { save } from '../common/save.ts';
import { Text } from '../common/text.tsx';
import { node } from './server.ts';

/** Saves the receipt of the message with this index as a file. */
export function ReceiptButton({ index }: { readonly index: number }) {
  const [isWaiting, setWaiting] = useState(false);
  const [problem, setProblem] = useState('');
  const fetchReceipt = async (): Promise<void> => {
    setProblem('');
    setWaiting(true);
    try {
      // A plain link could not carry the token.
      const receipt = await node().text(`/v1/record/receipts/${index}`);
      save(`${index}.tlog-proof`, 'application/octet-stream', receipt);
    } catch (error) {
      setProblem(`No receipt: ${error instanceof Error ? error.message : String(error)}.`);
    }
    setWaiting(false);
  };
  return (
    <>
      <button
        type="button"
        class="plain"
        aria-label={`Receipt of message ${index}`}
        disabled={isWaiting}
        onClick={fetchReceipt}
      >
        {isWaiting ? 'waiting' : 'receipt'}
      </button>
      {problem !== '' && (
        <span class="reason" role="alert">
          <Text>{problem}</Text>
        </span>
      )}
    </>
  );
}
