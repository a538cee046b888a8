import {
  type ClusterDefinition,
  parseClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import type { FormerMember } from '../../clusters/member/votes/former-members.ts';
import type { KnownMachines } from '../../clusters/member/votes/machine-list.ts';
import type { SignedRecordKey } from '../../node/calls/epochs.ts';
import type { NodeClient } from './http-client.ts';

/** The information from a node that is needed to build the next definition. */
interface NextParts {
  readonly recordKeys: readonly SignedRecordKey[];
  readonly machines: KnownMachines | undefined;
  readonly formerMembers: readonly FormerMember[];
}

/** Asks a node for the definition in force. */
export async function presentAt(
  client: NodeClient,
): Promise<{ readonly present: ClusterDefinition } & NextParts> {
  const { definition, recordKeys, machines, formerMembers } = await client.json<
    { definition: string } & NextParts
  >('/v1/epochs/present');
  return {
    present: parseClusterDefinition(definition, `the definition of ${client.url}`),
    recordKeys,
    machines,
    formerMembers,
  };
}
