import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { freePorts } from '../../src/cli/ports.ts';
import { begin, quorumcast, type Running, spawned, temporaryFolder, until } from '../cli/harness.ts';

// Types what the tutorial shows, in its order, as somebody who tries it alone on one machine.

const NAMES = ['acme', 'globex', 'initech', 'umbrella'];
const DIGEST = /\b[0-9A-Z]{4}-[0-9A-Z]{4}-[0-9A-Z]{4}\b/;
const PROMPT = /^(\w+)\$ quorumcast (.*)$/;

/** A command of one of them, and the lines that are shown below it. */
interface Step {
  readonly name: string;
  readonly words: readonly string[];
  readonly shown: readonly string[];
}

const page = readFileSync(new URL('../../docs/guides/tutorial.md', import.meta.url), 'utf8');
const root = temporaryFolder();
const running: Running[] = [];

afterAll(async () => {
  for (const { child } of running) child.kill('SIGTERM');
  await Promise.all(running.map(({ result }) => result));
});

function stepsOf(text: string): Step[] {
  const steps: { name: string; words: string[]; shown: string[] }[] = [];
  for (const [, block = ''] of text.matchAll(/^```console\n([\s\S]*?)^```/gm)) {
    for (const line of block.trimEnd().split('\n')) {
      const [, name, command] = PROMPT.exec(line) ?? [];
      if (name === undefined || command === undefined) steps.at(-1)?.shown.push(line);
      else {
        const words = [...command.matchAll(/"([^"]*)"|(\S+)/g)].map(
          ([, quoted, plain]) => quoted ?? plain ?? '',
        );
        steps.push({ name, words, shown: [] });
      }
    }
  }
  return steps;
}

/** What is shown, with this machine's own digests, folders, sizes and times. */
function patternOf(line: string, here: (text: string) => string): RegExp {
  const escaped = here(line).replaceAll(/[.*+?^${}()|[\]\\]/g, '\\$&');
  const open = escaped
    .replace(DIGEST, '[0-9A-Z-]{14}')
    .replace(/digest [0-9a-f]{8}\b/, 'digest [0-9a-f]{8}')
    .replaceAll(/\b[\d\\.]+ (?:ms|s)\b/g, '[\\d.]+ m?s');
  return new RegExp(`^${open}`, 'm');
}

test('the tutorial works, and shows the documented output', { timeout: 240_000 }, async () => {
  const [peerPorts, httpPorts] = [await freePorts(4), await freePorts(4)];
  const here = (text: string): string =>
    text
      .replaceAll(
        /quorumcast\.(\w+)\.example:7400/g,
        (_, name: string) => `127.0.0.1:${peerPorts[NAMES.indexOf(name)]}`,
      )
      .replaceAll('/srv/', `${root}/`);
  const [, settings = ''] = /^```jsonc\n([\s\S]*?)^```/m.exec(page) ?? [];
  for (const [index, name] of NAMES.entries()) {
    mkdirSync(join(root, name));
    const own = settings.replace('acme.key', `${name}.key`).replace(':7480', `:${httpPorts[index]}`);
    writeFileSync(join(root, name, 'quorumcast.json'), own);
  }
  let holder = '';
  for (const { name, words, shown } of stepsOf(page)) {
    const cwd = join(root, name);
    // The file is sent on, or comes back complete.
    const last = join(root, holder, 'cluster.json');
    if (holder !== name && existsSync(last)) cpSync(last, join(cwd, 'cluster.json'));
    if (words[0] === 'cluster') holder = name;
    if (words[0] === 'run') {
      running.push(begin(['run'], { cwd }));
      continue;
    }
    const args = words.map(here);
    const definition = join(cwd, 'cluster.json');
    const heard = existsSync(definition)
      ? DIGEST.exec((await quorumcast(['cluster', 'show'], { cwd })).stdout)
      : null;
    const isTyped = words[1] === 'sign';
    const run = () =>
      isTyped
        ? quorumcast(args, { cwd, typed: `${heard?.[0]}\n`, env: { NO_COLOR: '1' } })
        : spawned(args, { cwd });
    let { code, stdout, stderr } = await run();
    // A member that has just started may still look for the others.
    if (words[0] === 'status' || words[0] === 'tail')
      await until(`${words.join(' ')} shows ${shown.join('\n')}`, async () => {
        ({ code, stdout, stderr } = await run());
        return shown.every((line) => patternOf(line, here).test(stdout));
      });
    expect([0, 2], `${name}$ quorumcast ${words.join(' ')}\n${stderr}`).toContain(code);
    // A terminal shows what was typed.
    const screen = `${stderr.replace('none did): ', (question) => `${question}${heard?.[0]}\n`)}\n${stdout}`;
    for (const line of shown) expect(screen).toMatch(patternOf(line, here));
  }
  expect(running).toHaveLength(3);
});
