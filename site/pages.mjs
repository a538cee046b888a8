/**
 * Copies the manual to the folder that VitePress reads, with the README as its home page. The pages are written for the
 * repository, where a link may lead to any file or folder. Each such target outside `docs/` gets a page under
 * `repository/`, so the site is self-contained.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';

const IMAGE = /\.(svg|png)$/;
const LANGUAGES = {
  mjs: 'js',
  js: 'js',
  ts: 'ts',
  tsx: 'tsx',
  json: 'json',
  py: 'python',
  go: 'go',
  lean: 'lean',
};

/** Fenced code comes first, then whatever contains inline code, so that nothing inside them is rewritten. */
const SYNTAX = new RegExp(
  [
    /^ *(?<fence>`{3,})[^`\n]*\n[\s\S]*?^ *\k<fence>/,
    /(?<label>!?\[(?:`[^`]*`|[^[\]`])*\])\((?<target>[^)\s]+)\)/,
    /<picture>(?<picture>[\s\S]*?)<\/picture>/,
    /``.+?``|`(?<code>[^`]+)`/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'gm',
);

/**
 * @param {string} root the repository
 * @param {string} out
 * @param {ReadonlyMap<string, string>} names the reference page of each exported name
 * @returns {string[]} the links whose target is not in the repository
 */
export function stagePages(root, out, names) {
  const dead = [];
  const isFolder = (path) => statSync(join(root, path)).isDirectory();
  const queue = new Set([
    'README.md',
    ...readdirSync(join(root, 'docs'), { recursive: true })
      .filter((name) => name.endsWith('.md'))
      .map((name) => `docs/${name}`),
  ]);

  /** The path from the root of a link's target; undefined if there is no such file. */
  function resolve(from, file) {
    const path = posix.join(posix.dirname(from), decodeURI(file)).replace(/\/$/, '');
    if (!path.startsWith('..') && existsSync(join(root, path))) return path;
    dead.push(`${from}: ${file}`);
    return undefined;
  }

  function imageUrl(from, file) {
    const path = resolve(from, file);
    if (path === undefined) return file;
    cpSync(join(root, path), join(out, 'public/files', path));
    return `/files/${path}`;
  }

  function pageUrl(from, target) {
    const [file, anchor] = target.split('#');
    const path = resolve(from, file);
    if (path === undefined) return target;
    queue.add(path);
    return `/${pageOf(path)}${anchor === undefined ? '' : `#${anchor}`}`;
  }

  /** GitHub chooses a picture by the system's colours, the site by its own switch. */
  function themedImages(from, picture) {
    const attribute = (name) => new RegExp(` ${name}="([^"]*)"`).exec(picture)?.[1] ?? '';
    const image = (theme, file) =>
      `<img class="${theme}-only" src="${imageUrl(from, file)}" alt="${attribute('alt')}">`;
    return `<p>${image('light', attribute('src'))}${image('dark', attribute('srcset'))}</p>`;
  }

  function rewrite(from, markdown) {
    return markdown.replace(SYNTAX, (all, ...rest) => {
      const [offset, , { label, target, picture, code }] = rest.slice(-3);
      if (picture !== undefined) return themedImages(from, picture);
      if (code !== undefined) {
        const page = names.get(exportedNameIn(code));
        const isHeading = markdown[markdown.lastIndexOf('\n', offset) + 1] === '#';
        return page === undefined || isHeading ? all : `[${all}](/${page})`;
      }
      if (target === undefined || /^(#|[a-z]+:)/.test(target)) return all;
      return `${label}(${label.startsWith('!') ? imageUrl(from, target) : pageUrl(from, target)})`;
    });
  }

  function markdownOf(path) {
    const name = posix.basename(path);
    if (isFolder(path)) {
      const items = entriesOf(join(root, path)).map((entry) => `- [\`${entry}\`](${name}/${entry})\n`);
      return `# \`${path}/\`\n\n${items.join('')}`;
    }
    if (IMAGE.test(path)) return `# \`${path}\`\n\n![${name}](${name})\n`;
    const text = readFileSync(join(root, path), 'utf8');
    if (path.endsWith('.md')) return text;
    const fence = '`'.repeat(Math.max(2, ...(text.match(/`+/g) ?? []).map(({ length }) => length)) + 1);
    const language = LANGUAGES[posix.extname(path).slice(1)] ?? 'text';
    return `---\nsearch: false\n---\n\n# \`${path}\`\n\n${fence}${language}\n${text.trimEnd()}\n${fence}\n`;
  }

  // Rewriting a page adds its targets to the queue.
  for (const path of queue) {
    const file = join(out, pageOf(path));
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, rewrite(path, markdownOf(path)));
  }
  return dead;
}

/** The page that shows a file or folder of the repository. */
export function pageOf(path) {
  if (path === 'README.md') return 'index.md';
  if (path === 'docs/README.md') return 'contents.md';
  if (/^docs\/.*\.md$/.test(path)) return path.slice('docs/'.length);
  // VitePress skips names that begin with a dot, and takes a link that ends in `.json` for a download.
  return `repository/${path.replace(/\.md$/, '').replaceAll('.', '_')}.md`;
}

/** `createNode` of `createNode(options)`. A lower-case word without parentheses is more often a field or a command. */
function exportedNameIn(code) {
  const [, name = '', call] = /^(\w+)(\(.*\))?$/.exec(code) ?? [];
  return call !== undefined || /[A-Z]/.test(name) ? name : '';
}

/** Leaves out what git ignores, such as the keys that an operator keeps in `deploy/`. An archive has no such files. */
function entriesOf(folder) {
  const { status, stdout } = spawnSync('git', ['ls-files', '-z'], { cwd: folder, encoding: 'utf8' });
  if (status !== 0) return readdirSync(folder);
  return [...new Set(stdout.split('\0').map((path) => path.split('/')[0]))].filter((name) => name !== '');
}
