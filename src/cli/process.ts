import { writeSync } from 'node:fs';
import { setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net';
import { Writable } from 'node:stream';
import { codeOf } from '../base/realm.ts';
import { reasonOf } from '../base/reason.ts';
import { type CommandSet, runCommandLine } from './command-line.ts';
import { EXIT } from './shell/exit.ts';
import { endDespiteForeignCode } from './shell/foreign-code.ts';
import type { Output } from './shell/terminal.ts';
import { unexpectedErrorText } from './shell/unexpected.ts';
import { endDespiteUnreadOutput } from './shell/unread-output.ts';

let done = false;
/** Writes behind the waiting lines of the log. Returns false if no log goes into a pipe. */
let appendToLog = (_bytes: Uint8Array): boolean => false;

/** Runs the command line of this process, and sets its exit code. A program without a logger passes no `append`. */
export function runProcess(commands: CommandSet, append = appendToLog): void {
  appendToLog = append;
  // Timeout per IP address of a host name: Node's default of a quarter of a second is too short for distant nodes.
  setDefaultAutoSelectFamilyAttemptTimeout(2_000);

  process.stdout.on('error', (error) => endWithoutOutput('standard output', error));
  process.stderr.on('error', (error) => endWithoutOutput('standard error', error));

  // The last resort, for an error that no command waits for. Nothing can be relied on after it, so the process ends at once.
  process.on('uncaughtException', (error) => {
    done = true;
    try {
      writeLastWords(unexpectedErrorText(error, process.argv.includes('--json')));
    } finally {
      process.exit(EXIT.failed);
    }
  });

  // If the event loop runs empty, the command has failed to finish. The exit code is not set earlier, because commander checks
  // it.
  process.once('exit', (code) => {
    if (!done && code === 0) process.exitCode = EXIT.failed;
  });
  void runCommandLine(commands, process.argv.slice(2), {
    get stdin() {
      return process.stdin;
    },
    stdout: process.stdout,
    stderr: stderrBehindLog(),
    env: process.env,
    cwd: process.cwd(),
  }).then((code) => {
    done = true;
    process.exitCode = code;
    endDespiteForeignCode();
    endDespiteUnreadOutput();
  });
}

/** Standard error, on which a message neither overtakes nor splits the lines that wait for the reader of the log. */
function stderrBehindLog(): Output {
  if (process.stderr.isTTY) return process.stderr;
  return new Writable({
    write(bytes: Uint8Array, _encoding, written): void {
      if (!appendToLog(bytes)) process.stderr.write(bytes);
      written();
    },
  });
}

function writeLastWords(text: string): void {
  if (!appendToLog(Buffer.from(text))) writeSync(2, text);
}

/**
 * Exits when an output stream fails: quietly for a closed pipe, as in `quorumcast tail | head`, otherwise with an
 * error.
 */
function endWithoutOutput(name: string, cause: Error): never {
  done = true;
  if (codeOf(cause) === 'EPIPE') process.exit(EXIT.ok);
  try {
    writeLastWords(`ERR_CONFIG  ${name} cannot be written: ${reasonOf(cause)}\n`);
  } catch {
    // Standard error is broken too, so the failure cannot be reported.
  }
  process.exit(EXIT.config);
}
