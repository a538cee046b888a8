import { type TextPart, visibleParts } from '../../src/base/visible.ts';

/** Beyond this many parts, an element for each would make the page slow. */
const STYLED_PARTS_MAX = 1_000;
const ESCAPE_CHARS = '\\u0000'.length;
const ESCAPES_IN_A_ROW_MAX = 4;

/**
 * Shows a text that a peer, a caller or a file chose. Characters that would reorder it, hide in it or pile up appear as escapes,
 * and its direction does not reach what stands beside it.
 */
export function Text({ children: text }: { readonly children: string }) {
  const parts = visibleParts(text).map(shortened);
  if (parts.length > STYLED_PARTS_MAX)
    return <bdi class="foreign">{parts.map((part) => part.text).join('')}</bdi>;
  return (
    <bdi class="foreign">
      {parts.map((part, index) =>
        part.isEscape ? (
          <span key={index} class="escape" dir="ltr">
            {part.text}
          </span>
        ) : (
          part.text
        ),
      )}
    </bdi>
  );
}

/** Counts a long run of escapes, which would otherwise fill the window. */
function shortened(part: TextPart): TextPart {
  const more = part.text.length / ESCAPE_CHARS - ESCAPES_IN_A_ROW_MAX;
  if (!part.isEscape || more <= 0) return part;
  return { ...part, text: `${part.text.slice(0, ESCAPES_IN_A_ROW_MAX * ESCAPE_CHARS)} and ${more} more` };
}
