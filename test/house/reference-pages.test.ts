import { expect, test } from 'vitest';
import { page as commandList } from '../../scripts/generate/reference/commands.mjs';
import { page as routeList } from '../../scripts/generate/reference/http-routes.mjs';
import { page as metricList } from '../../scripts/generate/reference/metric-list.mjs';
import { GENERATED_PAGES } from '../../scripts/generate/reference.mjs';
import { buildProgram } from '../../src/cli/program.ts';
import { ROUTES } from '../../src/clusters/server/http/routes/all.ts';
import { createMetrics } from '../../src/clusters/server/metrics/metrics.ts';
import { oneOf } from '../kit/http.ts';
import { read } from '../kit/tree.ts';

/** What `pattern` captures in a page, sorted. */
function listed(page: string, pattern: RegExp): string[] {
  return [...page.matchAll(pattern)].map(([, name = '']) => name).sort();
}

test.each([...GENERATED_PAGES.keys()])('%s is up to date', (path) => {
  expect(read(path), 'run `npm run api`, and commit the page').toBe(GENERATED_PAGES.get(path));
});

test('the lists have every command and subcommand', () => {
  const namesBelow = ({ commands }: ReturnType<typeof buildProgram>): string[] =>
    commands.flatMap((command) => [command.name(), ...namesBelow(command)]);
  const program = buildProgram(() => () => Promise.resolve());
  expect(listed(commandList, /^ *- \*\*`([\w-]+)/gm)).toEqual(namesBelow(program).sort());
});

test('the lists have every route', () => {
  const routes = ROUTES.map(({ method, path }) => `${method} ${path}`);
  expect(listed(routeList, /^- \*\*`([^`]+)`/gm)).toEqual(routes.sort());
});

test('the lists have every metric, with its type and meaning', async () => {
  const names = createMetrics(await oneOf(1)).names();
  const row = /^\| `(\w+)(?:\{[a-z,]+\})?` \| (?:counter|gauge|histogram) \| .{10,} \|$/gm;
  expect(listed(metricList, row)).toEqual(names.filter((name) => name.startsWith('quorumcast_')).sort());
});
