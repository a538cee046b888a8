import { spawnSync } from 'node:child_process';
import { closeSync, existsSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { WIRE_VERSION_MAX, WIRE_VERSION_MIN } from '../../src/base/codec/frame.ts';
import { buildProgram } from '../../src/cli/program.ts';
import { jsonLines, quorumcast, spawned, temporaryFolder } from '../kit/cli.ts';

const dir = temporaryFolder();
const MAIN = fileURLToPath(new URL('../../dist/command/main.js', import.meta.url));

describe('the program itself', () => {
  test('without arguments it prints the likeliest next commands', async () => {
    const { code, stdout } = await quorumcast([], { cwd: dir });
    expect(code).toBe(0);
    expect(stdout.match(/^ {2}quorumcast (\w+)/gm)?.map((line) => line.trim().split(' ')[1])).toEqual([
      'new',
      'demo',
      'dev',
      'keygen',
    ]);
  });

  test('in the folder of a member it suggests what that member does next', async () => {
    const own = temporaryFolder();
    writeFileSync(join(own, 'quorumcast.json'), '{}');
    const { stdout } = await quorumcast(['--json'], { cwd: own });
    const [{ next }] = jsonLines(stdout) as [{ next: { command: string }[] }];
    expect(next.map(({ command }) => command)).toEqual([
      'quorumcast doctor',
      'quorumcast run',
      'quorumcast status',
    ]);
  });

  test('as a process it prints the same, with the same exit code', async () => {
    const [good, bad] = await Promise.all([spawned(['version', '--json']), spawned(['sned'])]);
    expect(good).toMatchObject({ code: 0, stderr: '' });
    expect(jsonLines(good.stdout)).toMatchObject([{ wire: WIRE_VERSION_MAX, wireMin: WIRE_VERSION_MIN }]);
    expect(bad).toMatchObject({ code: 64, stdout: '' });
    expect(bad.stderr).toMatch(/^ERR_USAGE/);
  });

  test('--version and version say the same', async () => {
    const [flag, command] = await Promise.all([quorumcast(['--version']), quorumcast(['version'])]);
    expect(flag.stdout).toMatch(/^quorumcast \d+\.\d+\.\d+ {2}wire \d+ to \d+ {2}node \d+/);
    expect(command.stdout).toBe(flag.stdout);
    expect(jsonLines((await quorumcast(['version', '--json'])).stdout)).toEqual([
      {
        version: expect.stringMatching(/^\d+\.\d+\.\d+$/),
        wire: WIRE_VERSION_MAX,
        wireMin: WIRE_VERSION_MIN,
        node: process.versions.node,
      },
    ]);
  });

  test('every command describes itself, its arguments and its options', () => {
    const bare: string[] = [];
    const visit = (command: ReturnType<typeof buildProgram>, path: string): void => {
      if (command.description() === '') bare.push(path);
      for (const argument of command.registeredArguments) {
        if (argument.description === '' && path !== 'quorumcast') bare.push(`${path} <${argument.name()}>`);
      }
      for (const option of command.options)
        if (option.description === '') bare.push(`${path} ${option.flags}`);
      for (const child of command.commands) visit(child, `${path} ${child.name()}`);
    };
    visit(
      buildProgram(() => () => Promise.resolve()),
      'quorumcast',
    );
    expect(bare).toEqual([]);
  });
});

describe('an invalid command line', () => {
  const cases: readonly (readonly [string, readonly string[], RegExp, RegExp])[] = [
    ['an unknown command', ['sned'], /unknown command "sned"/, /did you mean `quorumcast send`\?/],
    ['an unknown command far from any', ['frobnicate'], /unknown command "frobnicate"/, /--help/],
    [
      'an option before the command',
      ['--http', '7480', 'send', 'x'],
      /"--http" must come after the command/,
      /`quorumcast COMMAND --http \.\.\.`/,
    ],
    ['help on what is no command', ['help', 'snd'], /unknown command "snd"/, /`quorumcast send`\?/],
    [
      'an unknown subcommand',
      ['cluster', 'shwo'],
      /unknown command "shwo"/,
      /did you mean `quorumcast cluster show`\?/,
    ],
    [
      'a misspelt command, whatever follows',
      ['keygne', 'a', '--address', 'a:1'],
      /"keygne"/,
      /cast keygen`\?/,
    ],
    [
      'a command of other programs',
      ['stop'],
      /unknown command "stop"/,
      /Ctrl-C or SIGTERM; `quorumcast drain`/,
    ],
    [
      'a subcommand without its group',
      ['sign', 'x'],
      /unknown command "sign"/,
      /`quorumcast cluster sign`\?/,
    ],
    [
      'a misspelt part of a command',
      ['evidence', 'exprot'],
      /command "exprot"/,
      /`quorumcast evidence export`/,
    ],
    [
      'an option misspelt, so that it is missing',
      ['keygen', 'a', '--adress', 'a:1'],
      /"--adress"/,
      /`--address`/,
    ],
    [
      'a text like an option',
      ['send', '-- 5 degrees'],
      /unknown option "-- 5 deg/,
      /comes after `--`: `quorumcast/,
    ],
    [
      'a text without quotes',
      ['send', 'hello', 'world'],
      /too many arguments/,
      /put a text with spaces in quotes/,
    ],
    [
      'no text',
      ['send'],
      /nothing to send: there is no text/,
      /variable not set\? `send -` reads standard input/,
    ],
    ['an empty text', ['send', ''], /nothing to send: the text is empty/, /is a variable not set\?/],
    ['a text like a long option', ['send', '--hello'], /option "--hello"/, /comes after `--`: `quorumcast/],
    ['an unset variable as a key', ['send', 'x', '--key', ''], /--key is empty/, /is a variable not set\?/],
    ['an unset variable as a folder', ['dev', '--dir', ''], /--dir is empty/, /is a variable not set\?/],
    ['one among several names', ['tail', '-s', 'a', '-s', ''], /--sender is empty/, /variable not set\?/],
    ['a number as other programs take it', ['tail', '-3'], /too many arguments/, /`quorumcast tail -n 3`/],
    ['a deadline that no timer takes', ['wait', '-t', '25d'], /at most 24 days/, /wait --help/],
    ['a port of another machine', ['dev', '--http', '10.0.0.1:80'], /must be a port/, /dev --help/],
    ['an unknown option', ['send', '--tiemout', '1s', 'x'], /unknown option "--tiemout"/, /`--timeout`/],
    ['a missing argument', ['trace'], /missing required argument "what"/, /trace --help/],
    ['too many arguments', ['peers', 'p1'], /too many arguments/, /peers --help/],
    ['a missing option', ['keygen', 'acme'], /required option "-a, --address <host:port>"/, /keygen --help/],
    ['a bad choice', ['send', '--wait', 'never', 'x'], /accepted, delivered/, /send --help/],
    ['a duration without unit', ['send', '-t', '10', 'x'], /500ms, 10s, 2m or 1h/, /send --help/],
    ['a number that is none', ['tail', '-n', 'few'], /integer from 1 to/, /tail --help/],
    ['nothing to trace', ['trace', ''], /nothing to trace/, /p1#42/],
    [
      'an address that is none',
      ['status', '--http', 'ftp://x'],
      /"ftp:\/\/x" is not a valid node address/,
      /http:\/\/127/,
    ],
    ['addresses without --all', ['status', 'http://127.0.0.1:1'], /addresses require --all/, /--http/],
    ['text and file', ['send', 'x', '--file', 'y'], /either TEXT or --file/, /^/],
    ['a file that is not there', ['send', '--file', 'no-such-file'], /no such file/, /--file/],
    ['members that cannot be', ['dev', '-m', '3', '-f', '1'], /n >= 3f\+1 = 4/, /--members/],
    ['more members than a machine has', ['dev', '-m', '99'], /integer from 1 to 32/, /dev --help/],
    ['a shell that is none', ['completion', 'csh'], /bash, zsh, fish/, /completion --help/],
  ];

  test.each(cases)('%s', async (_what, args, message, hint) => {
    const { code, stdout, stderr } = await quorumcast(args, { cwd: dir });
    expect(stdout).toBe('');
    const [first = '', second = ''] = stderr.split('\n');
    expect(first).toMatch(/^ERR_USAGE {2}/);
    expect(first).toMatch(message);
    expect(second).toMatch(hint);
    expect(code).toBe(64);
  });

  // `--file <(command)` names such a pipe.
  test.each([
    ['standard input', 'false | "$0" "$1" send -'],
    ['standard input', 'false | "$0" "$1" agree topic --file -'],
    ['.*/pipe', 'mkfifo pipe; false > pipe & "$0" "$1" send --file pipe'],
  ])('a failed command sends no empty message through %s: %s', (name, line) => {
    const { status, stdout, stderr } = spawnSync('sh', ['-c', line, process.execPath, MAIN], {
      cwd: temporaryFolder(),
      encoding: 'utf8',
    });
    expect(stdout).toBe('');
    expect(stderr).toMatch(
      new RegExp(`^ERR_USAGE {2}${name} is empty\n {2}-> did the command before it fail\\?`),
    );
    expect(status).toBe(64);
  });

  test('warns of an argument in an older code page, whose characters are lost', () => {
    const line = '"$0" "$1" send "$(printf "K\\366ln")" --http :9';
    const { stderr } = spawnSync('sh', ['-c', line, process.execPath, MAIN], { encoding: 'utf8' });
    expect(stderr).toMatch(/^warning {2}"K\ufffdln" has U\+FFFD: .*\nERR_UNREACHABLE/);
  });

  test('a group without a command shows its help and fails', async () => {
    const { code, stdout, stderr } = await quorumcast(['cluster'], { cwd: dir });
    expect(code).toBe(64);
    expect(stdout + stderr).toMatch(/^Usage: quorumcast cluster/);
  });

  test('with --json, anywhere on the line, the error is one object on stderr', async () => {
    for (const args of [
      ['--json', 'sned'],
      ['sned', '--json'],
      ['keygen', '--json'],
    ]) {
      const { code, stdout, stderr } = await quorumcast(args, { cwd: dir });
      expect(code).toBe(64);
      expect(stdout).toBe('');
      expect(jsonLines(stderr)).toEqual([
        {
          event: 'error',
          code: 'ERR_USAGE',
          message: expect.any(String),
          hint: expect.stringContaining('quorumcast'),
          definite: true,
          retryable: false,
        },
      ]);
    }
  });
});

describe('a node that does not run', () => {
  const commands = [
    ['send', 'x'],
    ['tail'],
    ['status'],
    ['status', '--all'],
    ['peers'],
    ['trace', 'p0#1'],
    ['evidence'],
    ['evidence', 'export'],
    ['drain'],
  ];

  test.each(commands)('%s %s reports it', async (...args) => {
    const words = args.filter((word) => word !== undefined);
    // The discard port: nobody listens there, and nobody may without privilege.
    const { code, stdout, stderr } = await quorumcast([...words, '--http', 'http://127.0.0.1:9'], {
      cwd: dir,
    });
    expect(stdout).toBe('');
    expect(stderr).toContain('ERR_UNREACHABLE  no node answers at http://127.0.0.1:9: nothing listens there');
    expect(stderr).toContain('\n  -> ');
    expect(code).toBe(1);
  });

  test('wait waits for it until the deadline', async () => {
    const { code, stdout } = await quorumcast(['wait', '--http', ':9', '-t', '100ms', '--json'], {
      cwd: dir,
    });
    expect(jsonLines(stdout)).toMatchObject([{ ready: false, margin: -1, missing: [] }]);
    expect(code).toBe(2);
  });
});

// Of the systems that have it.
test.runIf(existsSync('/dev/full'))('output to a full disk is an error in one line', () => {
  const full = openSync('/dev/full', 'w');
  const { status, stderr } = spawnSync(process.execPath, [MAIN, 'version'], {
    stdio: ['ignore', full, 'pipe'],
    encoding: 'utf8',
  });
  closeSync(full);
  expect(stderr).toBe('ERR_CONFIG  standard output cannot be written: no space left\n');
  expect(status).toBe(78);
});

test.each([
  ['help', 0],
  ['help cluster', 0],
  ['cluster --help', 0],
  ['cluster', 64],
])('%s ends the process with %i', async (line, code) => {
  expect(await spawned(line.split(' '))).toMatchObject({ code });
});
