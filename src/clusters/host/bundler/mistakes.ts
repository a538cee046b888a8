// Formats the errors and warnings of a build of rules, with their locations in the author's source files.
import { isAbsolute, relative } from 'node:path';
import type { Message } from 'esbuild-wasm';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { nearName } from '../../../node/calls/events.ts';
import { GUEST, type ModuleGraph } from './module-graph.ts';
import { type Module, readModule } from './modules.ts';

/** Lines and columns are counted from 1. */
export interface Place {
  readonly path: string;
  readonly line?: number;
  readonly column?: number;
}

/** A mistake or a warning. */
export interface Remark {
  /** Set if the rules exceed the size of a rules file. */
  readonly isTooLarge?: true;
  readonly place: Place | undefined;
  readonly text: string;
  readonly hint: string;
}

/** The maximum number of errors that are shown. Further ones are only counted. */
const SHOWN_MAX = 10;

/** Returns `FILE:LINE:COLUMN: TEXT`, which editors and terminals turn into a link. */
export function remarkText({ place, text }: Remark, cwd: string): string {
  if (place === undefined) return text;
  const near = relative(cwd, place.path);
  const file = near.startsWith('..') || isAbsolute(near) ? place.path : near;
  return `${[file, place.line, place.column].filter((part) => part !== undefined).join(':')}: ${text}`;
}

/** Returns one error for all mistakes of a build. */
export function buildError(mistakes: readonly Remark[], cwd: string): QuorumcastError {
  const shown = mistakes.slice(0, SHOWN_MAX);
  const more = mistakes.length > SHOWN_MAX ? [`and ${mistakes.length - SHOWN_MAX} more`] : [];
  return new QuorumcastError(
    'ERR_CONFIG',
    [...shown.map((one) => remarkText(one, cwd)), ...more].join('\n'),
    {
      hint: [...new Set(shown.map(({ hint }) => hint))].join('; '),
    },
  );
}

/** Converts a message of esbuild into a `Remark`, reworded for authors of rules. */
export function fromBundler(message: Message, graph: ModuleGraph): Remark {
  const { text, location, detail, notes } = message;
  const path = location === null ? undefined : graph.pathOf(location.file);
  // The bundler counts columns in bytes.
  const before = Buffer.from(location?.lineText ?? '').subarray(0, location?.column);
  const place =
    location === null || path === undefined
      ? undefined
      : { path, line: location.line, column: before.toString().length + 1 };
  if (typeof detail === 'string') return { place, text, hint: detail };
  const failure = graph.failureOf(message);
  if (failure !== undefined) return { place, text: failure.text, hint: failure.hint };
  if (text.startsWith('Parameter decorators'))
    return {
      place,
      text: 'rules cannot have decorators on parameters: the build ignores `experimentalDecorators`',
      hint: 'call the function yourself',
    };
  if (text.includes(GUEST))
    return {
      place,
      text: `rules cannot import ${/"[^"]*"(?= will| *$)/.exec(text)?.[0] ?? 'this'} from "quorumcast"`,
      hint: 'they can import `defineRules`, `Refusal` and types',
    };
  if (text.startsWith('Top-level await'))
    return { place, text: 'rules cannot use `await`', hint: 'put data from outside into a command' };
  if (text.startsWith('"import.meta"'))
    return { place, text: '`import.meta` is empty in agreed rules', hint: 'import data as a JSON file' };
  const plain = (words: string): string => words.replace(/"(?:source|package):/g, '"');
  return { place, text: plain(text), hint: plain(notes[0]?.text ?? 'correct the source there') };
}

/**
 * Finds the source location for an error that the engine reported while loading the rules. An exception includes its
 * location. Any other message names a field of the rules, which is searched for in the author's files.
 */
export function fromEngine(message: string, advice: string, graph: ModuleGraph): Remark {
  // Drop the advice for rules that are already in use, which does not apply during a build.
  const hint = advice.replace(/ If these rules have applied commands.*/, '');
  const [whole, name = '', line, column] = / \((.+?):(\d+):(\d+)\)$/.exec(message) ?? [];
  const module = graph.get(`source:${name}`) ?? graph.get(name.replace('node_modules/', 'package:'));
  if (whole !== undefined && module !== undefined) {
    const place = { path: module.path, line: Number(line), column: Number(column) };
    return { place, text: message.replace(whole, ''), hint };
  }
  const field = /["`](?:transact\.)?([\p{L}\d_]+)["`]/u.exec(message)?.[1];
  const [first] = graph.sources;
  const found = field === undefined ? undefined : placeOfField(field, message, graph.sources);
  const slip = found === undefined && field === 'transact' ? misspeltTransact(graph.sources) : undefined;
  return slip ?? { place: found ?? (first && { path: first.path }), text: message, hint };
}

/**
 * Searches the sources for a misspelling of `transact`. Rules without that field do not load, so the usual check for
 * misspelt fields never runs on them.
 */
function misspeltTransact(sources: readonly Module[]): Remark | undefined {
  const words = new Set(sources.flatMap(({ path }) => readModule(path).match(/\b[a-z]{6,11}\b/gi) ?? []));
  for (const word of words) {
    const place = nearName(word, ['transact']) === undefined ? undefined : placeOfField(word, '', sources);
    if (place !== undefined)
      return {
        place,
        text: `the field \`${word}\` of the rules is unknown`,
        hint: 'did you mean `transact`?',
      };
  }
  return undefined;
}

function placeOfField(field: string, message: string, sources: readonly Module[]): Place | undefined {
  const asField = new RegExp(`(?<=(?:^|[{,])[ \\t]*(?:async )?\\*?['"]?)${field}(?=['"]?\\s*[:(,}])`, 'gmu');
  const asAsync = new RegExp(`\\basync +(?:function +)?${field}\\b|\\b${field} *[:=] *async\\b`, 'gu');
  for (const pattern of message.includes('asynchronous') ? [asAsync, asField] : [asField]) {
    for (const { path } of sources) {
      const text = readModule(path);
      const places = [...text.matchAll(pattern)].map(({ index }) => index);
      // Prefer a match after the start of the rules object: a schema or a helper above it may have a field of the same
      // name.
      const start = text.search(/\bdefineRules\s*[(<]|\bexport default\s*\{/);
      const at = places.find((index) => index > start) ?? places[0];
      if (at === undefined) continue;
      const lines = text.slice(0, at).split('\n');
      return { path, line: lines.length, column: (lines.at(-1)?.length ?? 0) + 1 };
    }
  }
  return undefined;
}
