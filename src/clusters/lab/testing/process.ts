import { assert } from '../../../base/assert.ts';
import type { Bit } from '../../../base/bit.ts';
import { toHex } from '../../../base/bytes.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import { PayloadHasher, portableSha256 } from '../../../base/crypto/digest.ts';
import { decodeUtf8 } from '../../../base/utf8.ts';
import { ADVERSARIES } from '../../../lab/simulator/adversary/adversaries.ts';
import type { Lie } from '../../../lab/simulator/adversary/adversary.ts';
import { AGREEMENT_LIARS, type AgreementLiarName } from '../../../lab/simulator/adversary/agreement-liars.ts';
import type { EngineObserver } from '../../../node/engine/assemble.ts';
import type { EventReporter } from '../../../node/event-reporter.ts';
import { Node } from '../../../node/node.ts';
import type { NodePlatform, Ports } from '../../../node/ports.ts';
import { RECORD_SUPPORT } from '../../../node/record/support.ts';
import { textHashWith } from '../../../node/record/text-hash.ts';
import type { EpochHooks } from '../../../node/running-epoch.ts';
import type { Coin } from '../../../protocol/coin/coin.ts';
import type { AgreementParticipant, Agreements } from '../../../protocol/member/agreements/agreements.ts';
import { checkNoLookalike } from '../../machine/executor/model/lookalike.ts';
import { loadRulesNow } from '../../machine/sandbox/load.ts';
import type { TestClusterPlan } from './options.ts';
import { TEST_CRYPTO, testCosigner } from './record-keys.ts';

/** Returns the platform of test clusters, which runs in browsers too. */
export function testPlatform(random: NodePlatform['random']): NodePlatform {
  return {
    digestOf: (payload) => toHex(portableSha256(payload)),
    textOf: decodeUtf8,
    sha256: portableSha256,
    textHash: textHashWith(portableSha256),
    crypto: TEST_CRYPTO,
    loadRules: async (bytes) => loadRulesNow(bytes),
    random,
    // An exception in an event listener becomes an unhandled rejection, which fails the test.
    listenerThrew: (_, error) => void Promise.reject(error),
  };
}

/** The settings, ports and callbacks that a test cluster gives to each node that it starts. */
export interface Surroundings {
  readonly plan: TestClusterPlan;
  readonly ports: Ports;
  /** Dispatches the node's events. It is kept across restarts, so that listeners stay registered. */
  readonly reporter: EventReporter;
  readonly toss: () => Bit;
  /** This member's share of a common coin. Without it, agreements use `toss`. */
  readonly coin?: Coin;
  readonly observer: Partial<EngineObserver>;
  /** Further hooks, for a campaign that watches a member or speaks for it. */
  readonly hooks?: EpochHooks | undefined;
  readonly lied: (lie: Lie) => void;
  /** Called when the node stops by itself with an error. */
  readonly failed: (error: unknown) => void;
}

/** Starts a member of a test cluster from what its storage holds. */
export function startProcess(self: NodeId, surroundings: Surroundings): Node {
  const { plan, ports, reporter, toss, coin, observer, lied, failed } = surroundings;
  const { committee, members: cluster, validate, validateValue } = plan;
  const hasher = new PayloadHasher(portableSha256, cluster.digest);
  const liar = plan.byzantine.get(self);
  const lying: EpochHooks | undefined = liar && {
    participant: (honest) => ADVERSARIES[liar].make({ committee, self, hasher, honest, report: lied }),
    agreeing: (honest) => agreementLiar(liar, honest),
  };
  const limits = {
    pendingBytes: plan.pendingBytesMax,
    bufferedBytesPerPeer: 0,
    backlogBytes: 0,
    backlogMessages: 0,
  };
  const node = new Node({
    ports,
    limits,
    recordSupport: RECORD_SUPPORT,
    checkOrdered: checkNoLookalike,
    reporter,
    validate,
    validateValue,
    onFatal: failed,
  });
  const begun = node.begin({
    cluster,
    self,
    member: { hasher },
    coin,
    cosign: testCosigner(self),
    hooks: { toss, observer, ...lying, ...surroundings.hooks },
  });
  assert(begun === undefined, 'a node whose I/O is all in memory must start synchronously');
  return node;
}

/** Returns a liar for agreements: the one of the same name if it exists, otherwise one that inverts its messages. */
function agreementLiar(name: string, honest: Agreements): AgreementParticipant {
  const liar = Object.hasOwn(AGREEMENT_LIARS, name) ? (name as AgreementLiarName) : 'contrary';
  return AGREEMENT_LIARS[liar].make(honest);
}
