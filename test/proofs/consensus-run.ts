import type { Bit } from '../../src/base/bit.ts';
import type { Committee, NodeId } from '../../src/base/committee/committee.ts';
import type { AgreementIndex } from '../../src/node/log/agreement-index.ts';
import type { Bracha87 } from '../../src/protocol/agreement/bracha87/consensus.ts';
import type { Bracha87Message } from '../../src/protocol/agreement/bracha87/message.ts';
import type { StepValidator } from '../../src/protocol/agreement/bracha87/step-validator.ts';
import { STEPS, type Step } from '../../src/protocol/agreement/bracha87/steps.ts';
import type { ShortMessage } from '../../src/protocol/broadcast/short.ts';
import type { ConsensusCode } from './code.ts';

export type Message = Bracha87Message<ShortMessage>;

export interface Packet {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: Message;
}

/** A member with the `PROBE` of `consensus-mutants.ts`. */
type Member = Bracha87 & { readonly probe: { readonly front: number; readonly validator: StepValidator } };
type Effects = ReturnType<Member['handle']>;

export interface Setting {
  readonly committee: Committee;
  readonly phasesMax: number;
  readonly toss: (member: NodeId, phase: number) => Bit;
  /** Takes each message of a correct member to another one, or to itself. */
  readonly post: (packet: Packet) => void;
  /** Shows the liars each message that a correct member sends to all. */
  readonly overhear: (message: Message) => void;
}

export const roundOf = ({ phase, step }: { phase: number; step: Step }): number => 3 * (phase - 1) + step - 1;
export const placeOf = (round: number) => ({ phase: Math.floor(round / 3) + 1, step: STEPS[round % 3] });
const jsonOf = (value: number) => ({ [value < 2 ? 'plain' : 'flagged']: { bit: value % 2 === 1 } });

/**
 * The correct members of one agreement: `Bracha87` over its real broadcasts, each with the index of a real log. Translates
 * what they do into steps of `proofs/Spec/Stack.lean`. The first f members are faulty, and the caller plays them.
 */
export class ConsensusRun {
  readonly correct: readonly NodeId[];
  /** How often the rare things have happened. */
  readonly seen = { skips: 0, requests: 0, restartsWithDroppedVotes: 0 };
  readonly #code: ConsensusCode;
  readonly #setting: Setting;
  readonly #members: Member[] = [];
  readonly #logs: AgreementIndex[] = [];
  readonly #votesStored: number[] = [];
  readonly #lastRounds: number[] = [];
  readonly #steps: object[] = [];
  /** The deliveries and validations of the present call. They follow its votes. */
  readonly #learned: object[] = [];
  /** A member delivers and validates values again after a restart. Only another value is another step. */
  readonly #known = new Set<string>();

  constructor(code: ConsensusCode, setting: Setting) {
    this.#code = code;
    this.#setting = setting;
    this.correct = setting.committee.ids.slice(setting.committee.f);
    for (const p of this.correct) {
      this.#logs[p] = new code.AgreementIndex();
      this.#votesStored[p] = 0;
      this.#start(p);
    }
  }

  member(p: NodeId): Member {
    return this.#members[p];
  }

  propose(p: NodeId, bit: Bit): void {
    this.#carryOut(p, this.#members[p].propose(bit));
  }

  deliver({ from, to, message }: Packet): void {
    this.#carryOut(to, this.#members[to].handle(from, message));
  }

  /** Starts `p` again from its log. Its links are new, so both ends of each repeat what they have said. */
  restart(p: NodeId): void {
    const { committee, post } = this.#setting;
    const stated = this.#logs[p].memory().open[0]?.stated ?? [];
    if (stated.length < this.#votesStored[p]) this.seen.restartsWithDroppedVotes += 1;
    const said = stated.map(
      (bytes) => this.#code.decodeWideAfter(this.#code.CHAINED_PHASES, bytes, committee).value,
    );
    this.#start(p);
    const due = this.#members[p].restore(said);
    // An output of `restore` repeats the earlier decision, if there is one.
    const isRepeated = ({ kind }: Effects[number]): boolean =>
      kind === 'output' && said.some(({ kind }) => kind === 'decide');
    this.#carryOut(
      p,
      due.filter((effect) => !isRepeated(effect)),
    );
    for (const peer of this.correct.filter((id) => id !== p)) {
      this.#members[peer].linkReset(p);
      for (const message of this.#members[peer].said()) post({ from: peer, to: p, message });
      for (const message of this.#members[p].said()) post({ from: p, to: peer, message });
    }
  }

  /** The steps since the last call, as a `Stretch` of `proofs/Replay.lean`. */
  takeStretch(hidesDecides: boolean): object {
    const fromZero = (phaseOf: (member: Member) => number): number[] =>
      Array.from(this.#members, (member) => (member === undefined ? 0 : Math.max(0, phaseOf(member) - 1)));
    const [phases, fronts] = [fromZero((one) => one.inspect().phase), fromZero((one) => one.probe.front)];
    return { steps: this.#steps.splice(0), hidesDecides, phases, fronts };
  }

  #start(p: NodeId): void {
    const { committee, phasesMax, toss } = this.#setting;
    const member = new this.#code.Bracha87({
      committee,
      self: p,
      phasesMax,
      toss: (phase) => toss(p, phase),
    }) as Member;
    this.#members[p] = member;
    const { validator } = member.probe;
    const accept = validator.accept.bind(validator);
    validator.accept = (phase, step, q, value) => {
      const round = roundOf({ phase, step });
      if (this.#isNew('deliver', p, round, q, value))
        this.#learned.push({ vote: { round, q, a: { deliver: { p, d: jsonOf(value) } } } });
      accept(phase, step, q, value);
      this.#noteValid(p, validator, round);
    };
  }

  /** Notes the new valid messages of a round, and those that they have made valid in later rounds. */
  #noteValid(p: NodeId, validator: StepValidator, round: number): void {
    const { phase, step } = placeOf(round);
    const { valid } = validator.inspect(phase, step);
    for (const { member: q, value } of valid)
      if (this.#isNew('validate', p, round, q, value))
        this.#learned.push({ act: { a: { validate: { p, round, q, value: jsonOf(value) } } } });
    if (valid.length > 0) this.#noteValid(p, validator, round + 1);
  }

  #isNew(...fact: unknown[]): boolean {
    return this.#known.size < this.#known.add(fact.join()).size;
  }

  #carryOut(p: NodeId, effects: Effects): void {
    this.#record(p, effects);
    const { committee, post, overhear } = this.#setting;
    for (const effect of effects) {
      if (effect.kind === 'fault' && effect.accused >= committee.f)
        throw new Error(`member ${effect.accused} is accused`);
      if (effect.kind === 'send' && effect.to >= committee.f) {
        if (effect.message.kind === 'again') this.seen.requests += 1;
        post({ from: p, to: effect.to, message: effect.message });
      }
      if (effect.kind !== 'broadcast') continue;
      this.#store(p, effect.message);
      for (const to of this.correct) post({ from: p, to, message: effect.message });
      overhear(effect.message);
    }
  }

  #store(p: NodeId, message: Message): void {
    // The index would throw at a second vote in one place. It is the checker that must notice that.
    const place = message.kind === 'step' ? [roundOf(message), message.sender, message.body.kind] : [];
    if (!this.#isNew('store', p, ...place)) return;
    const statement = this.#code.encodeWideAfter(this.#code.CHAINED_PHASES, message);
    this.#logs[p].state({ kind: 'stated', topic: 'topic', form: 'bit', statement });
    this.#votesStored[p] += 1;
  }

  #record(p: NodeId, effects: Effects): void {
    const acts: object[] = [];
    for (const effect of effects) {
      if (effect.kind === 'output') {
        const { round, value } = effect.output;
        acts.push({ decide: { p, phase: Math.max(0, round - 1), bit: value === 1 } });
      }
      if (effect.kind !== 'broadcast' || effect.message.kind !== 'step') continue;
      const { sender: q, body } = effect.message;
      const [round, value] = [roundOf(effect.message), jsonOf(body.value)];
      if (body.kind === 'initial') {
        acts.push({ send: { p, round, value } });
        if (round > (this.#lastRounds[p] ?? 0) + 1) this.seen.skips += 1;
        this.#lastRounds[p] = round;
      } else this.#steps.push({ vote: { round, q, a: { [body.kind]: { p, d: value } } } });
    }
    this.#steps.push(...this.#learned.splice(0), ...acts.map((a) => ({ act: { a } })));
  }
}
