// Turns the rounds of all systems into lines of text, each with its form for --json.
import { show, spread } from '../kit/numbers.mjs';
import { CALLS_AT_ONCE } from './trial.mjs';

/** For each row, its title and whose processor time is shown beside that of the members. */
const rowsFor = (callers) => ({
  alone: ['one client, one payment at a time', 'the client'],
  together: [`one client, ${CALLS_AT_ONCE} calls at once`, 'the client'],
  known: [`${callers} callers with presigned requests, known users`],
  new: [`${callers} callers with presigned requests, new users`],
  single: ['one presigned request at a time'],
  browserAlone: ['Chromium, one payment at a time', "the page's main thread"],
  browserTogether: [`Chromium, ${CALLS_AT_ONCE} calls at once`, "the page's main thread"],
});

/** Returns the spread over the rounds of each of these fields. */
function spreads(rounds) {
  return Object.fromEntries(
    Object.keys(rounds[0]).map((name) => [name, spread(rounds.map((one) => one[name]))]),
  );
}

function* linesOfSystem(system, rounds, titles) {
  const [{ rows, browser }] = rounds;
  const checkMicros = spread(rounds.map((one) => one.checkMicros));
  yield [`\n${system} (a check takes ${show(checkMicros)} µs)`, { figure: 'check', system, checkMicros }];
  for (const row of Object.keys(rows)) {
    const values = rounds.map(({ rows: { [row]: one }, checkMicros: check }) => ({
      ...one,
      callerChecks: one.callerMicros / check,
      memberChecks: one.memberMicros / check,
    }));
    const all = spreads(values);
    const [title, caller] = titles[row];
    const lines = [
      `  ${title}: ${show(all.perSecond)} a second, p50 ${show(all.p50)} ms`,
      all.load && `    callers: ${show(all.load)}`,
      caller && `    ${caller}: ${show(all.callerMicros)} µs a payment = ${show(all.callerChecks)} checks`,
      `    each member: ${show(all.memberMicros)} µs a payment = ${show(all.memberChecks)} checks`,
    ];
    yield [lines.filter(Boolean).join('\n'), { figure: row, system, ...all, rounds: values }];
  }
  if (rows.together && rows.known) {
    const ratio = spread(rounds.map((one) => one.rows.together.perSecond / one.rows.known.perSecond));
    const text = `  rate of the one client ÷ rate of the callers with known users: ${show(ratio)}`;
    yield [text, { figure: 'oneClientRatio', system, ratio }];
  }
  if (browser) {
    const text = `  Chromium ${browser.version}: WebCrypto ${browser.hasEd25519 ? 'has' : 'lacks'} Ed25519`;
    yield [text, { figure: 'browser', system, ...browser }];
  }
}

/** Each ratio is taken within a round. */
function* linesOfRatios([system, ours], [other, theirs], titles) {
  let heading = `\n${system} ÷ ${other}\n`;
  for (const row of Object.keys(theirs[0].rows)) {
    const ratiosIn = ({ rows }, round) =>
      Object.fromEntries(
        Object.entries(rows[row]).map(([name, value]) => [name, value / theirs[round].rows[row][name]]),
      );
    const all = spreads(ours.map(ratiosIn));
    const [title, caller] = titles[row];
    const times = `each member ${show(all.memberMicros)}${caller ? `, ${caller} ${show(all.callerMicros)}` : ''}`;
    const text = `${heading}  ${title}: rate ${show(all.perSecond)}, p50 ${show(all.p50)}\n    processor time: ${times}`;
    yield [text, { figure: 'ratio', row, system, other, ...all }];
    heading = '';
  }
}

/** `results` maps the name of each system to its rounds. The first system is compared with the others. */
export function* report(results, loads) {
  const titles = rowsFor(loads.length === 1 ? loads[0] : `the best of ${loads.join(', ')}`);
  const [first, ...others] = results;
  for (const [system, rounds] of results) yield* linesOfSystem(system, rounds, titles);
  for (const other of others) yield* linesOfRatios(first, other, titles);
}
