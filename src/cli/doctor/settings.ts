import * as v from 'valibot';
import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import type { NodeStatus } from '../../clusters/host/options/api.ts';
import { EpochKeys } from '../../clusters/member/epochs/epoch-keys.ts';
import { type Config, requireIdentity } from '../../clusters/server/config/load.ts';
import { NodeClient } from '../http/http-client.ts';
import { presentAt } from '../http/present.ts';
import { ServiceFolder } from '../service/folder.ts';
import { type DoctorFinding, fail, note, warn } from './finding.ts';

const HINT =
  'before the next restart, let `cluster`, `identity` and `dataDir` in the settings name the files with which this node was started';

/** Fails if a restart from the settings would not continue the running node. */
export async function examineRestart(
  config: Config,
  file: ClusterDefinition,
  status: NodeStatus,
): Promise<readonly DoctorFinding[]> {
  const { listen } = config.http;
  if (listen === false) return [];
  const answer = await presentAt(await NodeClient.at(listen, config)).catch(() => undefined);
  // A node that is still joining does not say.
  if (answer === undefined) return [];
  const { present } = answer;
  const findings: DoctorFinding[] = [];
  const keys = await EpochKeys.load({ identity: requireIdentity(config) });
  if (present.epoch >= file.epoch && present.memberNamed(status.name) && !(await keys.of(present)))
    findings.push(fail('key', `the running node has another key than ${config.identity}`, HINT));
  const recovery = status.recoveries?.find(({ epoch }) => epoch > file.epoch);
  const origins = [file, present].map(({ record }) => record?.origin);
  // A service continues its own log whichever definition of the cluster it is given.
  if (recovery !== undefined && config.supervised !== true) {
    const text = `${config.cluster} is from before the recovery in epoch ${recovery.epoch}, and could start the lost cluster anew`;
    findings.push(fail('cluster', text, HINT));
  } else if (!origins.includes(undefined) && origins[0] !== origins[1])
    findings.push(
      fail('cluster', `the running node belongs to another cluster than ${config.cluster}`, HINT),
    );
  return findings;
}

const idleAnswer = v.object({
  state: v.picklist(['idle', 'starting', 'admission']),
  code: v.optional(v.string()),
  reasons: v.array(v.string()),
});

/** Why a service runs no node. It is `starting` also while it waits for votes, and `ended` between two processes. */
export interface IdleService {
  readonly state: 'idle' | 'starting' | 'ended';
  readonly finding: DoctorFinding;
}

/** Undefined if the member is not supervised, runs a node, or has left no reason. `root`: the data directory of the settings. */
export async function examineService(
  { supervised, http }: Config,
  root: string | false,
): Promise<IdleService | undefined> {
  if (supervised !== true || root === false) return undefined;
  const answer =
    http.listen !== false &&
    (await NodeClient.at(http.listen, { http, dataDir: root })
      .then((client) => client.json('/readyz', { accept: [503] }))
      .catch(() => undefined));
  if (v.is(idleAnswer, answer)) {
    const [message = 'no node runs', hint = ''] = answer.reasons;
    const state = answer.state === 'idle' ? 'idle' : 'starting';
    const hasFailed = state === 'idle' || answer.code !== undefined;
    return { state, finding: (hasFailed ? fail : warn)('service', message, hint) };
  }
  // The cause may be gone by now, so the checks of a stopped member decide.
  const last = await new ServiceFolder(root).lastFailure();
  if (last === undefined) return undefined;
  const hint = last.hint || 'start the service once the cause is gone';
  return { state: 'ended', finding: note('service', `its last process has failed: ${last.message}`, hint) };
}
