// Recognises a machine whose name is a slip for another: src/clusters/machine/beginning/README.md#a-misspelt-name.
import { agreedItems } from '../../../base/committee/agreed-answers.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { nearName } from '../../../node/calls/events.ts';
import type { Node } from '../../../node/node.ts';

/**
 * Returns an error while the cluster does not have this machine, and has one of a similar name that this member does not run. It
 * takes the definition or f+1 peers to say that the cluster has a machine, so a faulty member neither causes nor lifts the error.
 */
export function misspeltError(node: Node, name: string): QuorumcastError | undefined {
  const { definition } = node.current;
  const { committee, machines: listed = [] } = definition;
  if (listed.includes(name)) return undefined;
  const reports = committee.ids.map((id) => node.inventory.lastOf(definition.member(id).name));
  const holders = reports.filter((report) => report?.running.includes(name) || report?.kept.includes(name));
  if (holders.length >= committee.quorums.adopt) return undefined;
  const held = reports.map((report) => (report === undefined ? [] : [...report.running, ...report.kept]));
  const known = [...listed, ...agreedItems(committee, held)];
  const absent = known.filter((other) => node.machines.get(other) === undefined);
  const meant = nearName(name, absent, Math.min(2, Math.floor(name.length / 2)));
  if (meant === undefined) return undefined;
  return new QuorumcastError(
    'ERR_USAGE',
    `the cluster has no state machine "${name}", but it has "${meant}", which this member does not run`,
    {
      hint: `correct the \`name\` of the rules. If "${name}" is a new machine, start it at the other members too`,
    },
  );
}
