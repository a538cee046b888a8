// Stands for a service's own database. Each line of its file is one transaction. It keeps everything, also in memory.
import { appendFileSync, existsSync, fdatasyncSync, ftruncateSync, openSync, readFileSync } from 'node:fs';

/** Returns what the file holds. A crash can leave half a line, which does not count. */
export function readDatabase(path) {
  const bytes = existsSync(path) ? readFileSync(path) : Buffer.alloc(0);
  const length = bytes.lastIndexOf('\n') + 1;
  const tables = { length, outbox: [], sent: new Map(), cursors: new Map(), processed: new Map() };
  for (const line of bytes.toString('utf8', 0, length).split('\n').slice(0, -1))
    apply(tables, JSON.parse(line));
  return tables;
}

function apply({ outbox, sent, cursors, processed }, change) {
  if (change.written !== undefined) outbox.push({ number: outbox.length + 1, text: change.written });
  if (change.sent !== undefined) sent.set(change.group, change.sent);
  if (change.cursor !== undefined) cursors.set(change.group, change.cursor);
  if (change.report === undefined) return;
  if (!processed.has(change.sender)) processed.set(change.sender, []);
  processed.get(change.sender).push(change.report);
}

export function openDatabase(path) {
  const tables = readDatabase(path);
  const file = openSync(path, 'a');
  ftruncateSync(file, tables.length);
  return {
    ...tables,
    commit(change) {
      appendFileSync(file, `${JSON.stringify(change)}\n`);
      fdatasyncSync(file);
      apply(tables, change);
    },
  };
}
