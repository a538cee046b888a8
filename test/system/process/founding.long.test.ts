import { cpSync, existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import { freePorts } from '../../../src/cli/member/ports.ts';
import { begin, quorumcast, type Running, temporaryFolder } from '../../kit/cli.ts';
import { ROOT } from '../../kit/tree.ts';

// Types what the guide shows, in its order, as somebody who tries it alone on one machine.

const NAMES = ['acme', 'globex', 'initech', 'umbrella'];
const DIGEST = /\b[0-9A-Z]{4}-[0-9A-Z]{4}-[0-9A-Z]{4}\b/;
const PROMPT = /^(\w+)\$ quorumcast (.*)$/;

/** A command of one of them, and the lines that are shown below it. */
interface Step {
  readonly name: string;
  readonly words: readonly string[];
  readonly shown: readonly string[];
}

const page = readFileSync(new URL('../../../docs/clusters/guides/founding.md', import.meta.url), 'utf8');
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

/** What is shown, with this machine's own digests, addresses and folders. */
function patternOf(line: string, here: (text: string) => string): RegExp {
  const escaped = here(line).replaceAll(/[.*+?^${}()|[\]\\]/g, '\\$&');
  const open = escaped.replace(DIGEST, '[0-9A-Z-]{14}');
  return new RegExp(`^${open}`, 'm');
}

test('four organisations found a cluster by the guide, and see the documented output', async () => {
  const [peerPorts, httpPorts] = [await freePorts(4), await freePorts(4)];
  const here = (text: string): string =>
    text
      .replaceAll(
        /quorumcast\.(\w+)\.example:7400/g,
        (_, name: string) => `127.0.0.1:${peerPorts[NAMES.indexOf(name)]}`,
      )
      .replaceAll('/srv/', `${root}/`);
  for (const name of NAMES) mkdirSync(join(root, name));
  symlinkSync(join(ROOT, 'template'), join(root, 'shop'));
  const cards = NAMES.map((name) => `../${name}/${name}.card.json`);
  let holder = '';
  for (const { name, words, shown } of stepsOf(page)) {
    const cwd = join(root, name);
    const http = `127.0.0.1:${httpPorts[NAMES.indexOf(name)]}`;
    const env = { NO_COLOR: '1', QUORUMCAST_HTTP: http };
    // The file is sent on, or comes back complete.
    const last = join(root, holder, 'cluster.json');
    if (holder !== name && existsSync(last)) cpSync(last, join(cwd, 'cluster.json'));
    if (words[0] === 'cluster') holder = name;
    if (words[0] === 'run') {
      running.push(begin([...words, '--http', http], { cwd }));
      continue;
    }
    const args = words.flatMap((word) => (word === '*.card.json' ? cards : here(word)));
    const definition = join(cwd, 'cluster.json');
    const heard = existsSync(definition)
      ? DIGEST.exec((await quorumcast(['cluster', 'show'], { cwd })).stdout)
      : null;
    const run = () =>
      quorumcast(args, { cwd, env, ...(words[1] === 'sign' && { typed: `${heard?.[0]}\n` }) });
    let { code, stdout, stderr } = await run();
    // A member that has just started may still look for the others.
    if (words[0] === 'status' || words[0] === 'state')
      await vi.waitFor(
        async () => {
          ({ code, stdout, stderr } = await run());
          for (const line of shown) expect(stdout, stderr).toMatch(patternOf(line, here));
        },
        { timeout: 60_000, interval: 250 },
      );
    expect(
      words[0] === 'status' ? [0, 2] : [0],
      `${name}$ quorumcast ${words.join(' ')}\n${stderr}`,
    ).toContain(code);
    // A terminal shows what was typed.
    const screen = `${stderr.replace('none did): ', (question) => `${question}${heard?.[0]}\n`)}\n${stdout}`;
    for (const line of shown) expect(screen).toMatch(patternOf(line, here));
  }
  expect(running).toHaveLength(3);
});
