import * as v from 'valibot';
import { quorums } from '../../../../base/committee/quorum.ts';
import { QuorumcastError } from '../../../../host/platform/errors.ts';
import type { Votes } from '../../../../node/epochs.ts';
import { type Node, nodeBehind } from '../../../../node/node.ts';
import { CLUSTER_WITH_RULES_BYTES_MAX } from '../../../../proof/definition.ts';
import { ClusterDefinition } from '../../../host/membership/definition/definition.ts';
import { deployedRules } from '../../../machine/deployment/deployed-rules.ts';
import { formerMembers } from '../../../member/votes/former-members.ts';
import { knownMachines } from '../../../member/votes/machine-list.ts';
import { effectsOfProposal } from '../../../member/votes/proposed-rules.ts';
import { parseJson, readJson } from '../body.ts';
import { required } from '../fields.ts';
import { HttpProblem } from '../problem.ts';
import { type Api, jsonResponse, respond, route } from '../route.ts';
import { SCHEMAS } from '../schemas.ts';

export const proposals = route({
  method: 'GET',
  path: '/v1/proposals',
  operationId: 'getProposals',
  summary: 'The proposals for the next epoch, their votes, and what each waits for',
  answers: { 200: jsonResponse('Proposals', 'The proposals that can still take effect') },
  handle: ({ api }) => {
    const { epoch, digest, n, f } = api.node.cluster;
    // A node of a test cluster cannot vote, but the status page requests its proposals anyway.
    const none = { epoch, digest, votesNeeded: quorums(n, f).approve, serial: 0, proposals: [] };
    return respond('Proposals', nodeBehind(api.node)?.votes?.view() ?? none);
  },
});

export const proposalEffects = route({
  method: 'GET',
  path: '/v1/proposals/{digest}/effects',
  operationId: 'getProposalEffects',
  summary: 'Whether the rules of a proposal would migrate the state',
  parameters: { path: { digest: required('the digest of the proposal', /^[0-9a-f]{64}$/, '0'.repeat(64)) } },
  answers: { 200: jsonResponse('ProposalEffects', 'One entry for each machine that gets new rules') },
  problems: [404],
  handle: async ({ api, path }) => {
    const { node, votes } = changing(api);
    const definition = votes.find(path.digest)?.definition;
    if (!(definition instanceof ClusterDefinition))
      throw new QuorumcastError('ERR_NOT_FOUND', 'there is no such proposal for a change of the cluster', {
        hint: 'GET /v1/proposals lists the open ones',
      });
    return respond('ProposalEffects', { effects: await effectsOfProposal(node, definition) });
  },
});

export const castBallot = route({
  method: 'POST',
  path: '/v1/proposals',
  operationId: 'castBallot',
  summary: 'Proposes the next epoch, votes for a proposal, or withdraws a vote',
  description:
    'The token is not enough: the ballot is signed with the key of this member. The ballot is durable when the response is sent.',
  takes: { 'application/json': 'Ballot' },
  answers: { 200: jsonResponse('Proposals', 'The proposals after this request') },
  problems: [403, 404, 409, 413, 415],
  handle: async (call) => {
    const hint = '`quorumcast cluster propose` and `quorumcast cluster vote` send ballots';
    const body = await readJson(call, CLUSTER_WITH_RULES_BYTES_MAX, (bytes) => parseJson(bytes, { hint }));
    const ballot = v.safeParse(SCHEMAS.Ballot, body);
    if (!ballot.success) {
      const field = (v.getDotPath(ballot.issues[0]) ?? 'action').slice(0, 64);
      throw new HttpProblem(400, `the body is not a valid ballot: "${field}" is missing or wrong`, { hint });
    }
    const { votes } = changing(call.api);
    await votes.cast(ballot.output);
    return respond('Proposals', votes.view());
  },
});

export const presentEpoch = route({
  method: 'GET',
  path: '/v1/epochs/present',
  operationId: 'getPresentEpoch',
  summary: 'The definition in force, from which the next one is made',
  answers: { 200: jsonResponse('PresentEpoch', 'The definition') },
  handle: ({ api }) => {
    const { node } = changing(api);
    const definition = JSON.stringify(node.current.definition);
    return respond('PresentEpoch', {
      definition,
      recordKeys: node.recordKeys(),
      machines: knownMachines(node),
      formerMembers: formerMembers(node),
      deployedRules:
        node.current.definition.agreedRules?.flatMap(({ machine }) =>
          deployedRules(node, machine).map((digest) => ({ machine, digest })),
        ) ?? [],
    });
  },
});

function changing(api: Api): { readonly node: Node; readonly votes: Votes } {
  const node = nodeBehind(api.node);
  if (node?.votes === undefined)
    throw new QuorumcastError(
      'ERR_USAGE',
      'this node stays in its epoch: it does not support membership changes',
    );
  return { node, votes: node.votes };
}
