// template-group/check-env.ts, with Vite's own reading of the files.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createLogger, resolveConfig } from 'vite';
import { expect, onTestFinished, test, vi } from 'vitest';
import { checkEnv } from '../../../template-group/check-env.ts';

const [A, B, C] = ['a', 'b', 'c'].map((name) => `wss://${name}.example/?token=SECRET`);
const FIRST = `VITE_RELAY=${A}\n`;

/** Resolves to the relays that the page gets, or to the message of the refusal. */
async function outcomeOf(text, { file = '.env', command = 'build', customLogger = undefined } = {}) {
  const root = mkdtempSync(join(tmpdir(), 'dice-env-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  writeFileSync(join(root, file), text);
  const config = { root, configFile: false, logLevel: 'silent', customLogger, plugins: [checkEnv()] };
  return resolveConfig(config, command, 'production').then(
    ({ env }) => [env.VITE_RELAY, ...(env.VITE_RELAYS?.match(/[^\s,]+/g) ?? [])],
    ({ message }) => message,
  );
}

test.each([
  ['plain lines', `${FIRST}VITE_RELAYS=${B},${C}`],
  ['CRLF, blank lines and comments', `# ${C}\r\nVITE_RELAY=${A} # ours\r\n\r\nVITE_RELAYS=${B}, ${C},\r\n`],
  ['quotes, spaces and `export`', `export VITE_RELAY = '${A}'\nVITE_RELAYS="${B},\n  ${C}" # spare\n`],
  [
    'variables',
    `SPARE_RELAY=${B}\nVITE_RELAY_TOKEN=SECRET\n${FIRST}VITE_RELAYS=$SPARE_RELAY,${C.replace('SECRET', '$VITE_RELAY_TOKEN')}`,
  ],
  ['other settings', `VITE_CHAT=wss://chat.example/\nPORT=3000\n${FIRST}VITE_RELAYS=${B} ${C}\n`],
])('the page gets all relays from %s', async (_, text) => {
  expect(await outcomeOf(text)).toEqual([A, B, C]);
});

test('the settings may be empty, and ws: serves on this computer and in development', async () => {
  expect(await outcomeOf('VITE_RELAY=\nVITE_RELAYS=\n')).toEqual(['']);
  expect(await outcomeOf('VITE_RELAY=ws://127.0.0.1:7/')).toEqual(['ws://127.0.0.1:7/']);
  expect(await outcomeOf('VITE_RELAY=ws://a.example/', { command: 'serve' })).toEqual(['ws://a.example/']);
});

test.each(['192.168.1.5:7480', '10.0.0.5', '172.20.0.5', 'den.local'])(
  'the build only warns of ws://%s, which a page on localhost can reach',
  async (host) => {
    const warn = vi.fn();
    const customLogger = { ...createLogger('silent'), warn };
    const url = `ws://${host}/?token=SECRET`;
    expect(await outcomeOf(`VITE_RELAY=${url}`, { customLogger })).toEqual([url]);
    expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining(`ws://${host} works only`));
    expect(warn.mock.lastCall[0]).not.toContain('SECRET');
  },
);

const eight = Array.from({ length: 8 }, (_, at) => `wss://r${at}.example/`);

test.each([
  [
    'https:',
    `VITE_RELAYS=${B},${C.replace('wss', 'https')}`,
    'Entry 2 of VITE_RELAYS (https://c.example) must begin with wss://',
  ],
  ['no scheme', 'VITE_RELAYS=b.example?token=SECRET', 'Entry 1 of VITE_RELAYS (b.example) must begin'],
  [
    'a password',
    'VITE_RELAY=https://me:SECRET@a.example/SECRET',
    'VITE_RELAY (https://a.example) must begin',
  ],
  ['two schemes', 'VITE_RELAY=wss://https://a.example/', 'must be one URL'],
  ['ws: for a page with HTTPS', 'VITE_RELAY=ws://a.example/', 'browsers forbid ws://'],
  ['a list in VITE_RELAY', `VITE_RELAY=${A},${B}`, 'VITE_RELAY (wss://a.example) must be one URL'],
  ['semicolons', `VITE_RELAYS=${B};${C}`, 'Entry 1 of VITE_RELAYS (wss://b.example) must be one URL'],
  ['a list in JSON', `VITE_RELAYS=["${B}"]`, 'Entry 1 of VITE_RELAYS must begin'],
  ['a placeholder', 'VITE_RELAY=wss://…', 'VITE_RELAY is not a valid URL'],
  ['a port that is none', 'VITE_RELAY=wss://a.example:port/', 'VITE_RELAY is not a valid URL'],
  ['a comma in a token', `VITE_RELAYS=${B},SECRET`, 'Entry 2 of VITE_RELAYS must begin'],
  ['a token alone', 'VITE_RELAY=SECRET.1', 'VITE_RELAY must begin'],
  ['a token beside its URL', 'VITE_RELAYS=wss://b.example/ SECRET/1', 'Entry 2 of VITE_RELAYS must begin'],
  ['a slash in a password', 'VITE_RELAY=https://SECRET/1@a.example/', 'VITE_RELAY must begin'],
  ['a # in a token', `VITE_RELAYS=${B}#1,${C}`, 'line 1: Vite would read only a part of VITE_RELAYS'],
  ['a # in quotes', `VITE_RELAY="${A}#1"`, 'VITE_RELAY (wss://a.example) must have no #'],
  ['a $ in a token', `VITE_RELAY=${A}$SECRET`, 'line 1: VITE_RELAY has a $'],
  [
    'one relay twice',
    `VITE_RELAYS=${B},wss://b.example`,
    'Entry 2 of VITE_RELAYS (wss://b.example) is the same relay as entry 1',
  ],
  ['too many', `VITE_RELAYS=${eight}`, 'VITE_RELAYS has 8 entries'],
  [
    'a line for each relay',
    `${FIRST}VITE_RELAYS=${B}\nVITE_RELAYS=${C}`,
    'line 2: line 3 sets VITE_RELAYS again',
  ],
  ['a wrapped list', `VITE_RELAYS=${B},\n  ${C}\n`, 'line 2: this line sets no relay'],
  ['a colon', `VITE_RELAYS: ${B}`, 'line 1: this line sets no relay'],
  ["PowerShell's syntax", `$env:VITE_RELAY="${A}"`, 'line 1: this line sets no relay'],
  ['a number in the name', `${FIRST}VITE_RELAY_2=${B}`, 'line 2: the page does not read VITE_RELAY_2'],
  ['a longer name', `VITE_RELAY_URL=${A}`, 'the page does not read VITE_RELAY_URL'],
  ['a typing error', `VITE_REALYS=${B}`, 'the page does not read VITE_REALYS'],
  ['a setting appended to an unfinished line', `PORT=3000VITE_RELAY=${A}`, 'line 1: this line sets no relay'],
  ['a semicolon after a token', `VITE_RELAY=${A};`, 'must not end with'],
  ['a stray quote after a token', `VITE_RELAY=${A}"`, 'must not end with'],
  ['an invisible character after a token', `VITE_RELAY=${A}\u200b`, 'must not end with'],
  ['no prefix', `RELAYS=${B}`, 'the page does not read RELAYS'],
  ['lower case', `vite_relays=${B}`, 'the page does not read vite_relays'],
  ['CR alone', `VITE_RELAY=${A}\rVITE_RELAYS=${B}\r`, 'ends lines with CR alone'],
  ['a byte order mark', `\ufeff${FIRST}`, 'begins with a byte order mark'],
  ['UTF-16', Buffer.from(FIRST, 'utf16le'), 'is in UTF-16'],
])('the build refuses %s, and shows no token', async (_, text, words) => {
  const outcome = await outcomeOf(text);
  expect(outcome).toEqual(expect.stringContaining(words));
  expect(outcome).not.toContain('SECRET');
});

// Versions of Node differ in which of these they can read.
test.each([
  ['a blank line with a space', `${FIRST} \nVITE_RELAYS=${B},${C}\n`],
  ['an indented comment', `${FIRST}  # the spare ones\nVITE_RELAYS=${B},${C}\n`],
  ['a comment without #', `${FIRST}// the spare ones\nVITE_RELAYS=${B},${C}\n`],
  ['a tab', `${FIRST}\n\tVITE_RELAYS=${B},${C}\n`],
  ['quotes around each entry', `${FIRST}\nVITE_RELAYS="${B}","${C}"\n`],
])('%s loses no relay in silence', async (_, text) => {
  expect(await outcomeOf(text, { file: '.env.production' })).toBeOneOf([
    [A, B, C],
    expect.stringMatching(/\.env\.production, line 3: Vite would .* VITE_RELAYS\./),
  ]);
});

test('a setting from the environment is checked too', async () => {
  vi.stubEnv('VITE_RELAYS', 'https://b.example/');
  onTestFinished(vi.unstubAllEnvs);
  expect(await outcomeOf(FIRST)).toContain('Entry 1 of VITE_RELAYS (https://b.example)');
});
