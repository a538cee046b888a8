/** The form of a small file: the line "quorumcast NAME 1", one line of content, and the CRC-32 of both lines. */

import { portableCrc32 } from '../base/crc32.ts';
import { encodeUtf8 } from '../base/utf8.ts';

export function checkedText(name: string, content: string): string {
  const body = `quorumcast ${name} 1\n${content}\n`;
  const bytes = encodeUtf8(body);
  return `${body}${portableCrc32(bytes, 0, bytes.length).toString(16).padStart(8, '0')}\n`;
}

/** Returns undefined if the file is missing, damaged, or of a later version. */
export function checkedContent(name: string, text: string | undefined): string | undefined {
  const content = text?.split('\n')[1] ?? '';
  return text === checkedText(name, content) ? content : undefined;
}
