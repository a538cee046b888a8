import { required } from '../fields.ts';
import { notFound } from '../guard.ts';
import { pageFile } from '../pages.ts';
import { type ResponseKind, route } from '../route.ts';

const PAGE: ResponseKind = { description: 'A page for browsers', content: { 'text/html': 'text' } };

export const studio = route({
  method: 'GET',
  path: '/studio',
  operationId: 'getStudio',
  summary: 'A page on which one broadcast can be followed and steered',
  description: 'It asks this node for nothing: everything in it runs in the browser.',
  open: true,
  answers: { 200: PAGE },
  problems: [404],
  handle: () => foundFile('index.html'),
});

export const asset = route({
  method: 'GET',
  path: '/assets/{file}',
  operationId: 'getAsset',
  summary: 'Scripts and styles of the pages',
  open: true,
  parameters: { path: { file: required('the file, as a page names it', /^[\w-][\w.-]{0,127}$/, 'node.js') } },
  answers: {
    200: {
      description: 'The file',
      content: { 'text/javascript': 'text', 'text/css': 'text', 'image/svg+xml': 'text' },
    },
  },
  problems: [404],
  handle: ({ path }) => foundFile(`assets/${path.file}`),
});

/** @throws HttpProblem 404 */
async function foundFile(name: string): Promise<Response> {
  const file = await pageFile(name);
  if (file === undefined) throw notFound();
  return file;
}
