// The code blocks of the guides.
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from './folder.ts';
import { ROOT, read } from './tree.ts';

/** The first block of a guide that contains this text. */
export function sampleOf(guide: string, text: string): string {
  const blocks = Array.from(
    read(`docs/guides/${guide}.md`).matchAll(/```(?:[jt]s|javascript)\n(.*?)```/gs),
    ([, code]) => code,
  );
  const sample = blocks.find((code) => code.includes(text));
  if (sample === undefined) throw new Error(`the guide ${guide} has no sample with "${text}"`);
  return sample;
}

/** Imports such a block, with the packages of the checkout. */
export function importSample(guide: string, text: string) {
  const folder = temporaryFolder();
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(ROOT, join(folder, 'node_modules/quorumcast'));
  for (const name of ['node_modules/@noble', 'node_modules/valibot'])
    symlinkSync(join(ROOT, name), join(folder, name));
  writeFileSync(join(folder, 'sample.ts'), sampleOf(guide, text));
  return import(join(folder, 'sample.ts'));
}
