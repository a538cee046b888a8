import { Text } from '../common/text.tsx';
import type { Claim, PathStep } from './engine/receipt.ts';

const HASH_DIGITS = 8;

/** Draws the way from an entry up to the root, with the hashes of the receipt at its sides. */
export function MerklePath({ claim, isVerified }: { readonly claim: Claim; readonly isVerified: boolean }) {
  const { steps, leafHash, size, entry, message } = claim;
  const way = [leafHash, ...steps.map(({ parent }) => parent)];
  const what = message === undefined ? '' : `: ${message.from}#${message.seq}`;
  const labelAt = (height: number): string =>
    [
      height === steps.length && `root of ${entries(1, size)}`,
      height === 0 && `${entries(entry, entry)}${what}`,
    ]
      .filter(Boolean)
      .join('; ');
  return (
    <figure class={isVerified ? 'merkle verified' : 'merkle'}>
      <ol aria-label="The path from the root to the entry">
        {way
          .map((hash, height) => (
            <li key={height}>
              <p class="way">
                <Hash hash={hash} />
                <small>
                  <Text>{labelAt(height)}</Text>
                </small>
              </p>
              {steps[height] && <Sibling step={steps[height]} />}
            </li>
          ))
          .reverse()}
      </ol>
      <figcaption class="quiet">
        Each row is hashed into the box above it. The receipt holds the entry and the dashed boxes; the others
        were computed here. Another message, sender or place would lead to another root than the one that was
        signed.
      </figcaption>
    </figure>
  );
}

function Sibling({ step: { side, sibling, first, last } }: { readonly step: PathStep }) {
  return (
    <p class={`sibling ${side}`}>
      <Hash hash={sibling} />
      <small>{entries(first, last)}</small>
    </p>
  );
}

function Hash({ hash }: { readonly hash: string }) {
  return <code title={hash}>{hash.slice(0, HASH_DIGITS)}</code>;
}

function entries(first: number, last: number): string {
  const [from, to] = [first, last].map((number) => number.toLocaleString('en'));
  return first === last ? `entry ${from}` : `entries ${from} to ${to}`;
}
