import { PayloadHasher } from '../../base/crypto/digest.ts';
import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import type { Logger } from '../../clusters/host/options/api.ts';
import type { NodeInternals } from '../../clusters/member/epochs/internals.ts';
import { nativeSha256 } from '../../host/platform/sha256.ts';
import { ADVERSARIES, type AdversaryName } from '../../lab/simulator/adversary/adversaries.ts';
import { usage } from '../shell/command-error.ts';

/** Finds an adversary by name. @throws CommandError ERR_USAGE with the available ones */
export function requireAdversary(name: string): AdversaryName {
  if (Object.hasOwn(ADVERSARIES, name)) return name as AdversaryName;
  const known = Object.entries(ADVERSARIES).map(([kind, { summary }]) => `${kind} (${summary})`);
  throw usage(`unknown Byzantine strategy "${name}"`, `the strategies are ${known.join(', ')}`);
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
