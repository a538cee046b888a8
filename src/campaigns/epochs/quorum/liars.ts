import { fromHex, toHex } from '../../../base/bytes.ts';
import { PayloadHasher } from '../../../base/crypto/digest.ts';
import type { ClusterDefinition } from '../../../clusters/host/membership/definition/definition.ts';
import { falseMarks, markingBy } from '../../../clusters/lab/virtual/false-marks.ts';
import { encodeChangeVisit, visitAnswerIn } from '../../../clusters/member/change/quorum/visit-messages.ts';
import type { NodeInternals } from '../../../clusters/member/epochs/internals.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import { ADVERSARIES } from '../../../lab/simulator/adversary/adversaries.ts';
import { type EpochEnd, epochEndBytes, formatHandover, parseHandover } from '../../../proof/handover.ts';
import type { Participant } from '../../../protocol/member/member.ts';
import type { World } from '../member.ts';
import type { QuorumMember } from './member.ts';
import type { Lie } from './plan.ts';

/** The fields of a message on the channel `change` that the campaign reads or falsifies. */
export interface ChangeMessage {
  readonly epoch: string;
  readonly statement?: Readonly<Record<'known' | 'supports' | 'ready', readonly string[]>>;
  readonly handover?: string;
}

/** It sorts before the digest of every real definition. */
const INVENTED_DIGEST = '0'.repeat(64);

/** The faulty members of a run. They share their keys, and tell the same lies. */
export class Liars {
  readonly #world: World;
  readonly #members: QuorumMember[] = [];
  #lies: readonly Lie[] = [];
  #present: ClusterDefinition | undefined;
  #proposals: readonly string[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  enlist(member: QuorumMember): void {
    this.#members.push(member);
    member.hooks = { marking: this.#marking, recorder: this.#participant(member) };
  }

  has(name: string): boolean {
    return this.#members.some((member) => member.name === name);
  }

  /** Sets the lies about the change that ends this epoch. `proposals` are the digests of its possible successors. */
  plot(lies: readonly Lie[], present: ClusterDefinition, proposals: readonly string[]): void {
    this.#lies = lies;
    this.#present = present;
    this.#proposals = proposals;
  }

  /** Returns what a liar sends to one peer instead of this message. */
  bendChange(message: ChangeMessage): ChangeMessage {
    const { prng } = this.#world;
    const present = this.#present;
    if (present === undefined || message.epoch !== toHex(present.digest)) return message;
    const some = (): readonly string[] =>
      [INVENTED_DIGEST, ...this.#proposals].filter(() => prng.chance(2, 3));
    return {
      ...message,
      ...(this.#tells('false statement') && {
        statement: { known: some(), supports: some(), ready: some() },
      }),
      ...(this.#tells('false handover') && {
        handover: this.#signed(this.#falseEnd(message, present), present),
      }),
    };
  }

  /**
   * Returns what a faulty member answers, instead of these bytes, to a visit (a single request from a node that has no
   * link to it). Undefined means no answer.
   */
  bendVisit(bytes: Uint8Array): Uint8Array | undefined {
    const { prng } = this.#world;
    const [answer, present] = [visitAnswerIn(bytes), this.#present];
    if (answer === undefined || present === undefined || !this.#tells('false visit')) return bytes;
    if (prng.chance(1, 4)) return prng.pick([undefined, encodeChangeVisit({ epoch: answer.epoch + 1 })]);
    const links = answer.links?.map(({ definition, handover }) => {
      const end = parseHandover(handover);
      return {
        definition,
        handover: this.#signed({ ...end, ordered: end.ordered + 1, size: end.size + 1 }, present),
      };
    });
    const part = answer.part && { ...answer.part, bytes: this.#damaged(answer.part.bytes) };
    return encodeChangeVisit({ ...answer, links, part });
  }

  #tells(lie: Lie): boolean {
    if (this.#lies.includes(lie)) this.#world.auditor.note(lie);
    return this.#lies.includes(lie);
  }

  /** Flips one bit near the end of these bytes in Base64. */
  #damaged(text: string): string {
    const bytes = Buffer.from(text, 'base64');
    const at = bytes.length - 1 - this.#world.prng.below(8);
    if (at >= 0) bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
    return bytes.toString('base64');
  }

  /**
   * Returns a false statement of where the epoch ended. Before the real end, it claims an epoch without messages.
   * Afterwards, it is the true statement with one field changed.
   */
  #falseEnd({ handover }: ChangeMessage, { members }: ClusterDefinition): EpochEnd {
    const { prng } = this.#world;
    const next = fromHex(prng.pick(this.#proposals)) ?? new Uint8Array(0);
    const empty = { root: new Uint8Array(32), streams: new Map(members.map(({ name }) => [name, 0])) };
    if (handover === undefined) return { ...empty, next, size: 0, ordered: 0 };
    return {
      ...parseHandover(handover),
      ...prng.pick([{ next }, { root: empty.root }, { streams: empty.streams }]),
    };
  }

  #signed({ next, size, root, ordered, streams }: EpochEnd, definition: ClusterDefinition): string {
    const end = { next, size, root, ordered, streams };
    const signatures = this.#members.map(
      (one) => [one.name, one.keyIn(definition).sign(epochEndBytes(end))] as const,
    );
    return formatHandover({ ...end, signatures: new Map(signatures) });
  }

  readonly #marking: NonNullable<NodeInternals['marking']> = (honest) => {
    const { prng } = this.#world;
    const lying = falseMarks(honest, prng);
    return markingBy(honest, (mark) => {
      const { expected: _, ...plain } = mark;
      if (this.#tells('other digest'))
        honest.mark({ ...plain, next: prng.pick([INVENTED_DIGEST, INVENTED_DIGEST, ...this.#proposals]) });
      else if (mark.next === undefined && this.#tells('false marks')) lying.mark(mark);
      else honest.mark(mark);
    });
  };

  /**
   * The faulty member broadcasts honestly until its ordering votes propose to end the epoch, and only then lies. So its
   * stream is still advancing when the last messages of the epoch are ordered.
   */
  #participant(member: QuorumMember): NonNullable<NodeInternals['recorder']> {
    return (honest, { committee, digest }) => {
      const hasher = new PayloadHasher(nativeSha256, digest);
      const [equivocate, withhold] = (['equivocate', 'withhold'] as const).map((lie) => {
        const report = (): void => this.#world.auditor.note(lie);
        return ADVERSARIES[lie].make({ committee, self: honest.self, hasher, honest, report });
      });
      const acting = (): Participant => {
        const lying = this.#lies.includes('equivocate')
          ? equivocate
          : this.#lies.includes('withhold')
            ? withhold
            : undefined;
        return lying !== undefined && member.node?.current.orderer?.ending.hasBegun === true ? lying : honest;
      };
      return {
        restore: (memory) => honest.restore(memory),
        submit: (message) => honest.submit(message),
        handle: (from, message) => acting().handle(from, message),
        linkUp: (peer, version) => acting().linkUp(peer, version),
        linkDown: (peer) => honest.linkDown(peer),
        tick: () => acting().tick(),
        flush: () => acting().flush(),
      };
    };
  }
}
