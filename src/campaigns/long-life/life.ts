/** Whole members that agree on many topics, on disks that lose power, and a judge of all that the correct ones say and return. */

import { toHex } from '../../base/bytes.ts';
import type { TopicMessage } from '../../base/codec/agreement-frame.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { codeOf } from '../../base/realm.ts';
import { reasonOf } from '../../base/reason.ts';
import { decodeUtf8 } from '../../base/utf8.ts';
import type { GroupPlan } from '../../group/member/definition.ts';
import type { GroupWorld } from '../../lab/virtual/group-world.ts';
import type { AgreementView } from '../../node/calls/agreement.ts';
import type { TopicValue } from '../../protocol/member/agreements/effect.ts';
import { aboutBytes, announcedValue } from '../../protocol/member/agreements/forms.ts';
import { type Build, Scene } from '../stalls/scene.ts';

/** A group's log then has short segments, and soon drops them. */
const RETENTION_BYTES = 262_144;
/** The first bytes of INITIAL, ECHO and READY, and of BVAL, AUX and CONF with a common coin. */
const VOTE_KINDS = { 'common-bit': [0, 1, 2], other: [1, 2, 3] };

export type Proposal = boolean | string;

export interface LifeOptions {
  readonly kind: 'cluster' | 'group';
  readonly n?: number;
  readonly seed?: number;
  /** Only in a cluster. */
  readonly hasCommonCoin?: boolean;
  /** The build with which a member first starts. Default: this one. */
  readonly buildOf?: (id: number) => Build | undefined;
}

/** A call of `agree`. */
export interface Call {
  /** The decided bit or text, or the code of the error; undefined while it waits. */
  outcome: number | string | undefined;
  hasFailed: boolean;
  readonly ended: Promise<void>;
}

export class Life {
  readonly scene: Scene;
  readonly world: GroupWorld;
  /** Sees every message that arrives. Returns false to lose it. */
  passes: Scene['passes'] = () => true;
  /** The first violation of each promise. */
  readonly #broken = new Map<string, string>();
  readonly #decisions = new Map<string, number | string>();
  /** Each correct member with each topic whose decision it has reported. */
  readonly #reported = new Set<string>();
  readonly #votes = new Map<string, string>();

  private constructor(scene: Scene) {
    this.scene = scene;
    this.world = scene.world;
    scene.passes = (from, to, message) => {
      if (scene.correct.includes(from)) this.#checkVote(from, message);
      return this.passes(from, to, message);
    };
    for (const id of scene.correct) this.#listen(id);
  }

  static async open({ kind, n = 4, seed = 1, hasCommonCoin = false, buildOf }: LifeOptions): Promise<Life> {
    const shrink = (plan: GroupPlan): GroupPlan => ({ ...plan, retentionBytes: RETENTION_BYTES });
    const failed = (error: unknown): void => life.report('no stop', reasonOf(error));
    const form = hasCommonCoin ? 'common-bit' : 'bit';
    const options = { kind, n, seed, form, group: { shrink }, isOnDisk: true, failed } as const;
    const life: Life = new Life(await Scene.open({ ...options, ...(buildOf && { buildOf }) }));
    return life;
  }

  get violations(): string[] {
    const broken = [...this.#broken].map(([promise, detail]) => `${promise}: ${detail}`);
    return [...broken, ...[...this.scene.accusations].map((text) => `evidence: ${text}`)];
  }

  report(promise: string, detail: string): void {
    if (!this.#broken.has(promise)) this.#broken.set(promise, detail);
  }

  call(id: NodeId, topic: string, proposal: Proposal): Call {
    const { agree } = this.scene.member(id);
    const decided = typeof proposal === 'string' ? agree(topic, proposal) : agree(topic, proposal);
    const ended = decided.then(
      ({ value }) => {
        call.outcome = shown(value);
        this.#checkDecision(id, topic, value);
      },
      (error: unknown) => {
        call.outcome = codeOf(error) || reasonOf(error);
        call.hasFailed = true;
      },
    );
    const call: Call = { outcome: undefined, hasFailed: false, ended };
    return call;
  }

  /** Waits for these calls, and returns their outcomes. */
  async outcomes(calls: readonly Call[], withinMs = 150_000): Promise<Call['outcome'][]> {
    await this.world.until(() => calls.every(({ outcome }) => outcome !== undefined), withinMs);
    return calls.map(({ outcome }) => outcome);
  }

  /** These members agree on a topic. */
  agree(ids: readonly NodeId[], topic: string, proposal: Proposal): Promise<Call['outcome'][]> {
    return this.outcomes(ids.map((id) => this.call(id, topic, proposal)));
  }

  /** These members agree on the topics `PREFIX 0` and so on, one after the other. */
  async agreeOnMany(
    ids: readonly NodeId[],
    prefix: string,
    count: number,
    proposal: Proposal,
  ): Promise<void> {
    const expected = typeof proposal === 'string' ? proposal : Number(proposal);
    for (let at = 0; at < count; at += 1) {
      const outcomes = await this.agree(ids, `${prefix} ${at}`, proposal);
      if (outcomes.some((outcome) => outcome !== expected))
        this.report('termination', `"${prefix} ${at}" ends with ${outcomes.join(', ')}`);
      await this.world.pass(20);
    }
  }

  /** Cuts a member's power, and starts it again. */
  async restart(id: NodeId, build?: Build): Promise<void> {
    if (this.scene.isRunning(id)) this.scene.kill(id);
    await this.scene.start(id, build);
    if (this.scene.correct.includes(id)) this.#listen(id);
  }

  /** Gives members the messages of a liar, unless one of the two is cut off. */
  say(liar: NodeId, recipients: readonly NodeId[], messages: readonly TopicMessage[]): void {
    const { scene } = this;
    for (const to of recipients)
      if (!scene.isCutOff(to) && !scene.isCutOff(liar)) scene.hand(liar, to, messages);
  }

  /** The agreements that a member keeps open. */
  open(id: NodeId): readonly AgreementView[] {
    const { node } = this.scene.member(id);
    return node.agreements().filter(({ state }) => state !== 'settled');
  }

  /** Whether a correct member has reported a topic's decision, and no longer shows it. */
  isDropped(topic: string): boolean {
    const { scene } = this;
    const hasDropped = (id: NodeId): boolean =>
      scene.member(id).node.agreement(topic)?.decision === undefined;
    return scene.correct.some(
      (id) => scene.isRunning(id) && this.#reported.has(`${id} ${topic}`) && hasDropped(id),
    );
  }

  #listen(id: NodeId): void {
    this.scene.member(id).node.addEventListener('agreement:decided', ({ detail: { topic, value } }) => {
      if (this.#reported.has(`${id} ${topic}`))
        this.report('one decision', `member ${id} decides "${topic}" again`);
      this.#reported.add(`${id} ${topic}`);
      this.#checkDecision(id, topic, value);
    });
  }

  #checkDecision(id: NodeId, topic: string, value: TopicValue): void {
    if (!this.scene.correct.includes(id)) return;
    const earlier = this.#decisions.get(topic) ?? shown(value);
    if (earlier !== shown(value))
      this.report('agreement', `member ${id} decides ${shown(value)} in "${topic}", and another ${earlier}`);
    this.#decisions.set(topic, earlier);
  }

  #checkVote(from: NodeId, { topic, form, body }: TopicMessage): void {
    const kinds = form === 'common-bit' ? VOTE_KINDS[form] : VOTE_KINDS.other;
    const isVote = body.length > 1 && kinds.includes(body[0] ?? -1);
    if (!isVote && announcedValue(form, body) === undefined) return;
    const step = `member ${from} in "${topic}" (${form}, ${toHex(body.subarray(0, aboutBytes(form, body)))})`;
    const earlier = this.#votes.get(step) ?? toHex(body);
    if (earlier !== toHex(body))
      this.report('no contradiction', `${step} says ${toHex(body)} after ${earlier}`);
    this.#votes.set(step, earlier);
  }
}

function shown(value: TopicValue): number | string {
  return typeof value === 'number' ? value : decodeUtf8(value);
}
