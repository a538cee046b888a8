import { randomInt } from 'node:crypto';

/** A salt for the table of payloads of one log. */
export function newSalt(): number {
  return randomInt(0x8000_0000) * 2 + 1;
}
