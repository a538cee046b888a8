// The project of docs/guides/game.md, made as that guide says.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createDice } from './dice.ts';
import { read } from './tree.ts';

/** The first block of a document that contains this text, in any language. */
export function blockOf(text: string, path = 'docs/guides/game.md'): string {
  const blocks = Array.from(read(path).matchAll(/```\w+\n(.*?)```/gs), ([, code]) => code);
  const block = blocks.find((code) => code.includes(text));
  if (block === undefined) throw new Error(`${path} has no block with "${text}"`);
  return block;
}

export function save(project: string, files: Record<string, string>): void {
  for (const [name, text] of Object.entries(files)) writeFileSync(join(project, name), text);
}

/** The guide's `page/main.ts` with its option for watchers. */
export const WATCHED_PAGE = `import * as v from 'valibot';
${blockOf('function draw').replace('onChange: draw', `onChange: draw, ${blockOf('watchers: {')}`)}`;

/** A page around the guide's component for React, in strict mode. */
/** The guide's page, in the browser's language. */
export const TRANSLATED_PAGE =
  blockOf('function draw')
    .replace('type Board, mountTable', 'type Board')
    .replace(/^mountTable.*/m, '') + blockOf('function languageFor');

export const REACT_PAGE = `import { type Board, mountTable } from 'quorumcast/screens';
import { StrictMode, useEffect, useRef, useState } from 'react';
import { createRoot } from 'react-dom/client';
import { type Move, play, VERSION, type View } from '../game.ts';
${blockOf('function Table')}
createRoot(document.body.appendChild(document.createElement('main'))).render(<StrictMode><Table /></StrictMode>);`;

export const createRace = (project: string): Promise<void> => createDice(project, 'game');
