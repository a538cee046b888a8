// One service. It publishes a report a second from its outbox, and processes each report of each service once.
// docs/guides/services.md explains it.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { joinGroup } from 'quorumcast/group';
import { openDatabase } from './database.mjs';
import { groupOptions, KEEP_MS, REPORT_MS } from './settings.mjs';

/** A new group gets the reports of the last `keepMs` again. */
const RESENT_REPORTS = KEEP_MS / REPORT_MS;

const [folder, self] = process.argv.slice(2);
const group = await joinGroup(groupOptions(folder, self));
// The group locks its storage, so no second process of this service gets this far.
const db = openDatabase(join(folder, self, 'database'));
const say = (text) => console.log(`${self}: ${text}`);

async function publish() {
  if (!db.sent.has(group.digest)) {
    const sentBefore = [...db.sent.values()].at(-1) ?? 0;
    db.commit({ group: group.digest, sent: Math.max(0, sentBefore - RESENT_REPORTS) });
  }
  while (group.status().state !== 'closed') {
    const report = db.outbox[db.sent.get(group.digest)];
    if (report !== undefined && (await send(report))) db.commit({ group: group.digest, sent: report.number });
    else await sleep(100);
  }
}

/** Resolves to false if the report must be sent again later. */
async function send(report) {
  try {
    await group.broadcast(JSON.stringify(report), { idempotencyKey: `report ${report.number}` });
    return true;
  } catch (error) {
    if (error.code === 'ERR_BACKLOG_FULL' || error.code === 'ERR_CLOSED') return false;
    throw error;
  }
}

async function read() {
  const from = db.cursors.get(group.digest);
  // Only a newcomer may begin after the first report of a sender.
  const isFirstGroup = [...db.sent.keys()].every((digest) => digest === group.digest);
  const reportedGaps = new Set();
  for await (const { senderName: sender, text, cursor } of group.deliveries(from ? { from } : {})) {
    const report = reportIn(text());
    const last = db.processed.get(sender)?.at(-1).number ?? (isFirstGroup ? undefined : 0);
    const isNext = report !== undefined && (last === undefined || report.number === last + 1);
    db.commit({ group: group.digest, cursor, ...(isNext && { sender, report }) });
    if (isNext || !(report?.number > last) || reportedGaps.has(sender)) continue;
    reportedGaps.add(sender);
    say(`the reports of ${sender} after ${last} are missing`);
  }
}

/** A liar can send anything. */
function reportIn(message) {
  try {
    const { number, text } = JSON.parse(message);
    return Number.isSafeInteger(number) && typeof text === 'string' ? { number, text } : undefined;
  } catch {
    return undefined;
  }
}

const writing = setInterval(
  () => db.commit({ written: `price ${Math.floor(100 * Math.random())}` }),
  REPORT_MS,
);
group.addEventListener('warning', ({ detail }) => say(detail.message));
group.addEventListener('evidence', ({ detail }) => say(`${detail.name} has lied: ${detail.code}`));
process.on('SIGTERM', () => group.close());
// These two connect the service with main.mjs.
process.on('disconnect', () => process.exit());
process.on('message', (command) => {
  if (command === 'finish') clearInterval(writing);
  process.send(group.status().reasons);
});
process.send?.('started');

await Promise.all([publish(), read()]);
await group.closed;
process.exit();
