import { PayloadHasher } from '../crypto/digest.ts';
import type { Logger } from '../node/client/api.ts';
import type { ClusterDefinition } from '../node/membership/cluster/definition.ts';
import { nativeSha256 } from '../node/platform/sha256.ts';
import type { NodeInternals } from '../node/reconfiguration/internals.ts';
import { ADVERSARIES, type AdversaryName } from '../simulator/adversary/index.ts';
import { usage } from './command-error.ts';

/** Finds an adversary by name. @throws CommandError ERR_USAGE with the available ones */
export function requireAdversary(name: string): AdversaryName {
  if (Object.hasOwn(ADVERSARIES, name)) return name as AdversaryName;
  const known = Object.entries(ADVERSARIES).map(([kind, { summary }]) => `${kind} (${summary})`);
  throw usage(`there is no way to lie called "${name}"`, `there are ${known.join(', ')}`);
}

/** Replaces a member by an adversary, and logs its lies. */
export function corruptNode(name: AdversaryName, cluster: ClusterDefinition, logger: Logger): NodeInternals {
  return {
    participant: (honest) =>
      ADVERSARIES[name].make({
        committee: cluster.committee,
        self: honest.self,
        hasher: new PayloadHasher(nativeSha256, cluster.digest),
        honest,
        report: ({ text }) => logger.warn('byzantine.lied', { text }),
      }),
  };
}
