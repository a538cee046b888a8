// The events of one call as the history keeps them: the digest of the writes, and a line "SALT TOPIC JSON" for each event.
import { type CommittedEvents, eventDigest, type HexDigest } from '../../../../proof/events.ts';

/** Returns the empty text if there are no events. */
export function eventsText(committed: CommittedEvents | undefined): string {
  if (committed === undefined) return '';
  let text = committed.writes;
  for (const { salt, topic, json } of committed.events) text += `\n${salt} ${topic} ${json}`;
  return text;
}

/** Decodes what `eventsText` has returned. */
export function eventsIn(text: string, hexDigest: HexDigest): CommittedEvents | undefined {
  if (text === '') return undefined;
  const [writes = '', ...lines] = text.split('\n');
  const events = lines.map((line) => {
    const [salt = '', topic = ''] = line.split(' ', 2);
    const event = { topic, json: line.slice(salt.length + topic.length + 2) };
    return { ...event, salt, digest: eventDigest(hexDigest, salt, event) };
  });
  return { writes, events };
}
