/**
 * Whole members of a group or a cluster in virtual time, with one agreement whose messages a scheduler can intercept.
 *
 * The first f members are the liars. They run the correct code, so that links, the order and other agreements work.
 */

import { assert } from '../../base/assert.ts';
import type { Bit } from '../../base/bit.ts';
import {
  type AgreementForm,
  decodeAgreementFrame,
  encodeAgreementFrames,
  type TopicMessage,
} from '../../base/codec/agreement-frame.ts';
import { FRAME_KIND } from '../../base/codec/frame.ts';
import { Committee, type NodeId } from '../../base/committee/committee.ts';
import { faultyMax } from '../../base/committee/quorum.ts';
import { Prng } from '../../base/prng.ts';
import { PredictableCoin } from '../../clusters/lab/testing/coin.ts';
import { EPOCH } from '../../clusters/lab/testing/options.ts';
import type { Surroundings } from '../../clusters/lab/testing/process.ts';
import { framesIn } from '../../clusters/lab/virtual-ports/links.ts';
import type { JoinedGroup } from '../../group/member/types.ts';
import { type GroupCode, GroupWorld, NODE_CODE, type ProcessOptions } from '../../lab/virtual/group-world.ts';
import type { AgreeingNode, AgreementView } from '../../node/calls/agreement.ts';
import { shownValue } from '../../node/calls/explain.ts';
import type { Node } from '../../node/node.ts';
import { CLUSTER_CODE, type ClusterCode, ClusterMembers } from './cluster-members.ts';

export const TOPIC = 'question';
const CONNECTING_MS = 3_000;

/** One build of the product, for members of either kind. */
export type Build = GroupCode & ClusterCode;
const THIS_BUILD: Build = { ...NODE_CODE, ...CLUSTER_CODE };

export interface SceneOptions {
  readonly kind: 'group' | 'cluster' | 'ordered cluster';
  /** Groups have no common coin. */
  readonly form: AgreementForm;
  readonly n: number;
  readonly seed: number;
  /** The correct members that `open` does not start. */
  readonly absent?: readonly number[];
  /** The build with which `open` starts a member. Default: this one. */
  readonly buildOf?: (id: number) => Build | undefined;
  readonly group?: ProcessOptions;
  /** Whether a cluster's logs are on the world's disks, as a group's always are. */
  readonly isOnDisk?: boolean;
  /** Called when a member of a cluster stops by itself. Default: an unhandled rejection. */
  readonly failed?: (error: unknown) => void;
}

interface Running {
  readonly node: Pick<
    Node,
    'driver' | 'agreement' | 'agreements' | 'broadcast' | 'current' | 'addEventListener'
  >;
  readonly agree: AgreeingNode['agree'];
  readonly group?: JoinedGroup;
  readonly connect?: () => void;
  readonly kill: () => void;
}

interface Intercepted extends Running {
  /** Gives the member a frame past the scheduler. */
  readonly frame: Node['driver']['frame'];
}

export class Scene {
  readonly options: SceneOptions;
  readonly world: GroupWorld;
  readonly committee: Committee;
  readonly liars: readonly NodeId[];
  readonly correct: readonly NodeId[];
  /** The correct members that `open` starts. */
  readonly present: readonly NodeId[];
  /** Every accusation of a correct member against another. */
  readonly accusations = new Set<string>();
  /** Every value that a call of a correct member has returned, also before a restart. */
  readonly returned = new Set<string>();
  /** The message of every error that such a call has thrown. */
  readonly errors = new Set<string>();
  /** The members whose last call has not settled. */
  readonly waiting = new Set<NodeId>();
  /** While this is set, every local coin shows 0. That stands for the scheduler's luck. */
  isLucky = false;
  delayMs: () => number = () => 1;
  /** Sees every message of any agreement. Returns false to keep it from its recipient. */
  passes: (from: NodeId, to: NodeId, message: TopicMessage) => boolean = () => true;
  readonly #members: (Intercepted | undefined)[] = [];
  readonly #cluster: ClusterMembers;
  readonly #coins: Prng;
  /** The names of the members that are cut off. */
  readonly #cut = new Set<string | undefined>();

  private constructor(options: SceneOptions) {
    const { n, seed, absent = [] } = options;
    this.options = options;
    this.world = new GroupWorld(n, seed);
    this.world.relay = ({ from, to, packet }) => {
      if (!this.#cut.has(from) && !this.#cut.has(to)) this.world.deliver(to, packet, this.delayMs());
    };
    this.committee = new Committee(n, faultyMax(n));
    this.liars = this.committee.ids.slice(0, this.committee.f);
    this.correct = this.committee.ids.slice(this.committee.f);
    this.present = this.correct.filter((id) => !absent.includes(id));
    this.#cluster = new ClusterMembers(this.world, () => this.delayMs());
    this.#coins = new Prng(seed);
  }

  static async open(options: SceneOptions): Promise<Scene> {
    const scene = new Scene(options);
    for (const id of [...scene.liars, ...scene.present]) await scene.start(id, options.buildOf?.(id));
    await scene.world.pass(CONNECTING_MS);
    return scene;
  }

  get isOnBytes(): boolean {
    return this.options.form === 'value' || this.options.form === 'common-value';
  }

  get hasCommonCoin(): boolean {
    return this.options.form === 'common-bit' || this.options.form === 'common-value';
  }

  /** The correct member that a scheduler lets decide alone. */
  get first(): NodeId {
    return this.committee.member(this.committee.f);
  }

  isRunning(id: NodeId): boolean {
    return this.#members[id] !== undefined;
  }

  member(id: NodeId): Running {
    const member = this.#members[id];
    assert(member !== undefined, 'the member must be running');
    return member;
  }

  async start(id: NodeId, build: Build = THIS_BUILD): Promise<void> {
    const running = await this.#launch(id, build);
    const { driver } = running.node;
    const frame = driver.frame.bind(driver);
    driver.frame = (from, body, kind) => {
      if (kind !== FRAME_KIND.agreement) return frame(from, body, kind);
      const decoded = decodeAgreementFrame(body, EPOCH);
      assert(decoded.ok, 'a member must send valid frames');
      const passed = decoded.value.filter((message) => this.passes(from, id, message));
      this.hand(from, id, passed);
    };
    this.#members[id] = { ...running, frame };
    running.connect?.();
  }

  /** Ends a member without notice. Its disk may lose what is not synced. */
  kill(id: NodeId): void {
    this.member(id).kill();
    this.#members[id] = undefined;
    this.waiting.delete(id);
  }

  /** An outage of all links of a member, until `reconnect`. A group's members notice it only by the silence. */
  cutOff(id: NodeId): void {
    this.#cut.add(this.world.names[id]);
    this.#cluster.cutOff(id);
  }

  reconnect(id: NodeId): void {
    this.#cut.delete(this.world.names[id]);
    this.#cluster.reconnect(id);
  }

  isCutOff(id: NodeId): boolean {
    return this.#cut.has(this.world.names[id]);
  }

  async restart(id: NodeId, build?: Build): Promise<void> {
    this.kill(id);
    await this.start(id, build);
  }

  /** The member calls `agree`. Just enough members propose 0 to make a majority with the liars, or each proposes a text of its own. */
  call(id: NodeId): void {
    const member = this.member(id);
    const decided = this.isOnBytes
      ? member.agree(TOPIC, `value of ${id}`)
      : member.agree(TOPIC, id >= this.committee.quorums.majorityZero);
    const note = (into: Set<string>, text: string): void => {
      if (this.#members[id] !== member || !this.correct.includes(id)) return;
      this.waiting.delete(id);
      into.add(text);
    };
    if (this.correct.includes(id)) this.waiting.add(id);
    decided.then(
      ({ value }) => note(this.returned, shownValue(value)),
      (error: Error) => note(this.errors, error.message),
    );
  }

  /** Gives a member messages past the scheduler, if it is running. */
  hand(from: NodeId, to: NodeId, messages: readonly TopicMessage[]): void {
    for (const { body, kind } of framesIn(encodeAgreementFrames(EPOCH, messages)))
      this.#members[to]?.frame(from, body, kind);
  }

  view(id: NodeId): AgreementView | undefined {
    return this.member(id).node.agreement(TOPIC);
  }

  /** The number of votes in open agreements that the member's log keeps in memory, and would restore. */
  votes(id: NodeId): number {
    const { open } = this.member(id).node.current.store.agreements();
    return open.reduce((sum, { stated }) => sum + stated.length, 0);
  }

  /** Waits for all correct members to decide, and returns the promises that are broken. */
  async verdict(withinMs = 60_000): Promise<string[]> {
    const undecided = (): NodeId[] =>
      this.correct.filter((id) => this.view(id)?.decision === undefined || this.waiting.has(id));
    for (let ms = 0; ms < withinMs && undecided().length > 0; ms += 100) await this.world.pass(100);
    const decisions = this.correct.flatMap((id) => this.view(id)?.decision ?? []);
    const values = new Set([...this.returned, ...decisions.map(({ value }) => shownValue(value))]);
    return [
      ...undecided().map((id) => `termination: member ${id} has no decision. ${this.view(id)?.explain}`),
      ...(values.size > 1 ? [`agreement: members have decided ${[...values].join(' and ')}`] : []),
      ...[...this.errors].map((message) => `calls: ${message}`),
      ...[...this.accusations].map((text) => `evidence: ${text}`),
    ];
  }

  async #launch(id: NodeId, code: Build): Promise<Running> {
    const { kind, seed, group, isOnDisk, failed } = this.options;
    const { committee } = this;
    const toss = (): Bit => (this.isLucky || this.#coins.below(2) === 0 ? 0 : 1);
    const observer: Surroundings['observer'] = {
      fault: ({ accused, code }) => {
        if (this.correct.includes(id) && this.correct.includes(accused))
          this.accusations.add(`member ${id} accuses member ${accused} of ${code}`);
      },
    };
    if (kind === 'group') {
      const started = await this.world.start(id, { ...group, code, hooks: () => ({ toss, observer }) });
      return {
        node: started.parts.node,
        agree: started.group.agree,
        group: started.group,
        kill: started.kill,
      };
    }
    const coin = this.hasCommonCoin ? new PredictableCoin({ committee, self: id, seed }) : undefined;
    const isOrdered = kind === 'ordered cluster';
    const log = isOnDisk === true ? await this.#cluster.openLog(id, code) : undefined;
    const about = { code, isOrdered, coin, toss, observer, log, ...(failed && { failed }) };
    const started = this.#cluster.start(id, about);
    return { ...started, agree: started.node.agree };
  }
}
