import { read } from './tree.ts';

/** The text of the code block in the guide to transports that exports this function. */
export function recipeOf(name: string): string {
  const blocks = [...read('docs/guides/transports.md').matchAll(/```js\n(.*?)```/gs)].map(([, code]) => code);
  const recipe = blocks.find((code) => code.includes(`export function ${name}(`));
  if (recipe === undefined) throw new Error(`the guide has no recipe for ${name}`);
  return recipe;
}
