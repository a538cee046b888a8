import { expect, test } from 'vitest';
import { page as commandList } from '../../scripts/build/reference/commands.mjs';
import { page as routeList } from '../../scripts/build/reference/http-routes.mjs';
import { page as metricList } from '../../scripts/build/reference/metric-list.mjs';
import { buildProgram } from '../../src/cli/program.ts';
import { ROUTES } from '../../src/server/http/routes/all.ts';
import { createMetrics } from '../../src/server/metrics/metrics.ts';
import { oneOf } from '../kit/http.ts';

/** What `pattern` captures in a page, sorted. */
function listed(page: string, pattern: RegExp): string[] {
  return [...page.matchAll(pattern)].map(([, name = '']) => name).sort();
}

test('the build lists every command and subcommand', () => {
  const namesBelow = ({ commands }: ReturnType<typeof buildProgram>): string[] =>
    commands.flatMap((command) => [command.name(), ...namesBelow(command)]);
  const program = buildProgram(() => () => Promise.resolve());
  expect(listed(commandList, /^ *- \*\*`([\w-]+)/gm)).toEqual(namesBelow(program).sort());
});

test('the build lists every route', () => {
  const routes = ROUTES.map(({ method, path }) => `${method} ${path}`);
  expect(listed(routeList, /^- \*\*`([^`]+)`/gm)).toEqual(routes.sort());
});

test('the build lists every metric, with its type and meaning', async () => {
  const names = createMetrics(await oneOf(1)).names();
  const row = /^\| `(\w+)(?:\{[a-z,]+\})?` \| (?:counter|gauge|histogram) \| .{10,} \|$/gm;
  expect(listed(metricList, row)).toEqual(names.filter((name) => name.startsWith('quorumcast_')).sort());
});
