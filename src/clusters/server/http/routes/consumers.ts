import { HttpProblem } from '../problem.ts';
import { jsonResponse, respond, route } from '../route.ts';
import { CONSUMER } from './deliveries.ts';

export const consumers = route({
  method: 'GET',
  path: '/v1/consumers',
  operationId: 'getConsumers',
  summary: 'Named consumers and their positions',
  answers: { 200: jsonResponse('Consumers', 'All consumers that have acknowledged a message') },
  handle: ({ api: { node } }) => respond('Consumers', { consumers: [...node.consumers()] }),
});

export const deleteConsumer = route({
  method: 'DELETE',
  path: '/v1/consumers/{consumer}',
  operationId: 'deleteConsumer',
  summary: 'Deletes a consumer, which then no longer blocks trimming',
  parameters: { path: { consumer: CONSUMER } },
  answers: { 200: jsonResponse('ConsumerDeleted', 'The consumer is durably deleted') },
  problems: [404, 409],
  handle: async ({ api: { node }, path: { consumer } }) => {
    if (await node.deleteConsumer(consumer)) return respond('ConsumerDeleted', { consumer });
    throw new HttpProblem(404, `there is no consumer "${consumer}"`, {
      code: 'ERR_NOT_FOUND',
      hint: '`quorumcast consumers` and GET /v1/consumers list them',
    });
  },
});
