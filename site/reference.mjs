/** Generates the API reference from the built declarations: one page for each name of each entry point. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Application, Comment, Converter, ReflectionKind, Renderer } from 'typedoc';
import { ROOT, SITE, SOURCE } from './folders.mjs';
import { pageOf } from './pages.mjs';

const OUT = join(SOURCE, 'api');
const { exports } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
const ENTRIES = Object.entries(exports).filter(([, target]) => target.types !== undefined);

const OPTIONS = {
  name: 'API reference',
  entryPoints: ENTRIES.map(([, { types }]) => join(ROOT, types)),
  tsconfig: join(SITE, 'tsconfig.json'),
  // The second plugin documents the types that signatures use and no entry point exports.
  plugin: ['typedoc-plugin-markdown', 'typedoc-plugin-missing-exports'],
  internalModule: 'not-exported',
  // What remains are global types such as AbortSignal, which the package declares for programs without DOM types.
  validation: { notExported: false },
  out: OUT,
  readme: 'none',
  entryFileName: 'index',
  excludeExternals: true,
  disableSources: true,
  hidePageHeader: true,
  sanitizeComments: true,
  useCodeBlocks: false,
  parametersFormat: 'table',
  interfacePropertiesFormat: 'table',
  classPropertiesFormat: 'table',
  typeAliasPropertiesFormat: 'table',
  typeDeclarationFormat: 'table',
  indexFormat: 'table',
  tableColumnSettings: { hideInherited: true, hideModifiers: true, hideOverrides: true },
  groupOrder: ['Functions', 'Classes', 'Interfaces', 'Type Aliases', 'Variables', '*'],
  sort: ['required-first', 'alphabetical'],
  // Puts the example right after the summary.
  blockTagsPreserveOrder: ['@example'],
  logLevel: 'Warn',
};

/** Writes the pages, and returns the page of each exported name. Of equal names, the first entry point's wins. */
export async function writeReference() {
  const app = await Application.bootstrapWithPlugins(OPTIONS);
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    for (const module of project.children) {
      module.name = module.name === 'index' ? 'quorumcast' : `quorumcast/${module.name}`;
      module.comment = new Comment([{ kind: 'text', text: summaryOf(module.name) }]);
    }
  });
  const project = await app.convert();
  if (project === undefined) throw new Error('TypeDoc could not read the declarations in dist/');
  app.validate(project);
  // The renderer has its router only while it runs.
  let router;
  app.renderer.on(Renderer.EVENT_END, () => {
    router = app.renderer.router;
  });
  await app.generateOutputs(project);
  if (app.logger.hasErrors() || app.logger.hasWarnings()) throw new Error('TypeDoc has reported problems');
  linkToManual();

  const names = new Map();
  for (const [path] of ENTRIES) {
    const module = project.children.find(({ name }) => name === `quorumcast${path.slice(1)}`);
    for (const child of module.children) {
      if (child.kindOf(ReflectionKind.Reference | ReflectionKind.Module) || names.has(child.name)) continue;
      names.set(child.name, `api/${router.getFullUrl(child)}`);
    }
  }
  return names;
}

/** What the manual's table of entry points says about one, without its links. */
function summaryOf(entry) {
  const rows = readFileSync(join(ROOT, 'docs/README.md'), 'utf8').split('\n');
  const row = rows.find((line) => line.startsWith(`| \`${entry}\` |`));
  if (row === undefined) throw new Error(`docs/README.md does not list the entry point ${entry}`);
  return row.split(' | ')[1].replace(/\[(.*?)\]\(.*?\)|`/g, '$1');
}

/** Docstrings name pages of the manual by their path in the repository. On the site these become links. */
function linkToManual() {
  for (const name of readdirSync(OUT, { recursive: true }).filter((path) => path.endsWith('.md'))) {
    const page = readFileSync(join(OUT, name), 'utf8');
    const linked = page.replace(
      /^```[\s\S]*?^```|`?\b((?:docs|src)\/[\w/-]+\.md)(#[\w\\-]+)?`?/gm,
      (all, path, anchor = '') =>
        path === undefined ? all : `[${path}${anchor}](/${pageOf(path)}${anchor})`,
    );
    writeFileSync(join(OUT, name), linked);
  }
}
