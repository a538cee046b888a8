import { rulesFileOf } from '../../../member/replicate.ts';
import { required } from '../fields.ts';
import { TIMEOUT, within } from '../machine-access.ts';
import { route } from '../route.ts';
import { bytesAnswer, bytesResponse } from './record.ts';

export const rulesFile = route({
  method: 'GET',
  path: '/v1/rules/{digest}',
  operationId: 'getRules',
  summary: 'The file of agreed rules that are in force or proposed',
  description:
    'A node that lacks the file asks its peers, and answers 404 after five seconds without a reply.',
  parameters: {
    path: { digest: required('the SHA-256 of the file', /^[0-9a-f]{64}$/, '0'.repeat(64)) },
    query: { timeout: TIMEOUT },
  },
  answers: { 200: bytesAnswer('As `quorumcast rules build` writes it') },
  problems: [404, 504],
  handle: (call) =>
    within(call, call.query.timeout, async (signal) => {
      const file = await rulesFileOf(call.api.node, call.path.digest, { signal });
      await call.share.reserve(file.length);
      return bytesResponse(call, file);
    }),
});
