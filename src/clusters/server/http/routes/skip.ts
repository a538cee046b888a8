import { jsonResponse, respond, route } from '../route.ts';
import { senderOf } from '../views.ts';
import { REF } from './state.ts';

export const skip = route({
  method: 'POST',
  path: '/v1/skip/{sender}/{seq}',
  operationId: 'skip',
  summary: 'Resumes at this message of a sender, and skips the earlier missing ones at this node',
  description: [
    'For a node that was away for longer than others keep what they delivered, and that waits for members which may still',
    'have it: `canSkipTo` in the status names the message. Skipped messages are never delivered here, and readers get a gap.',
  ].join(' '),
  parameters: { path: REF },
  answers: {
    200: jsonResponse('Skipped', 'These messages, from the first to the last, are skipped, durably'),
  },
  problems: [404],
  handle: async ({ api: { node }, path }) =>
    respond('Skipped', await node.skip({ sender: senderOf(node, path.sender), seq: path.seq })),
});
