import { QuorumcastError } from '../../../../host/platform/errors.ts';
import { CLUSTER_WITH_RULES_BYTES_MAX } from '../../../../proof/definition.ts';
import { parseClusterDefinition } from '../../../host/membership/definition/definition.ts';
import type { QuorumcastNode } from '../../../host/options/api.ts';
import type { ChangingNode, EpochsView } from '../../../member/epochs/changing-node.ts';
import { readJson } from '../body.ts';
import { requireUtf8 } from '../fields.ts';
import { HttpProblem } from '../problem.ts';
import { type HttpConnection, jsonResponse, respond, route } from '../route.ts';

export const epochs = route({
  method: 'GET',
  path: '/v1/epochs',
  operationId: 'getEpochs',
  summary: 'The epoch in force, and what a change to the next one waits for',
  answers: { 200: jsonResponse('Epochs', 'The epochs') },
  handle: ({ api }) => respond('Epochs', viewOf(api.node)),
});

export const changeEpoch = route({
  method: 'POST',
  path: '/v1/epochs',
  operationId: 'changeEpoch',
  summary: 'Hands over the definition of the next epoch, signed and approved',
  description: [
    'The body is the file that `quorumcast cluster next` made and the members signed. The node tells its peers, so one',
    'node is enough. 202: the change has begun, durably; GET shows its progress. Sending the same file again changes nothing.',
  ].join(' '),
  takes: { 'application/json': 'Definition' },
  answers: { 202: jsonResponse('Epochs', 'The epochs after this request') },
  problems: [409, 413, 415],
  handle: async (call) => {
    const next = parseClusterDefinition(await textOf(call), 'the body');
    const { node } = call.api;
    if (!isChanging(node))
      throw new QuorumcastError(
        'ERR_USAGE',
        'this node stays in its epoch: it does not support membership changes',
      );
    await node.changeEpoch(next);
    return respond('Epochs', viewOf(node), 202);
  },
});

function viewOf(node: QuorumcastNode): EpochsView {
  if (isChanging(node)) return node.epochs();
  const { epoch, digest } = node.cluster;
  return { epoch, digest, next: undefined };
}

function isChanging(node: QuorumcastNode): node is QuorumcastNode & ChangingNode {
  return 'changeEpoch' in node;
}

function textOf(call: HttpConnection): Promise<string> {
  return readJson(call, CLUSTER_WITH_RULES_BYTES_MAX, (bytes) => {
    const text = requireUtf8(bytes);
    if (text !== undefined) return text;
    throw new HttpProblem(400, 'the body is not UTF-8', { hint: 'send the file as it is' });
  });
}
