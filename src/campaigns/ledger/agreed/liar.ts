import { concatBytes, toHex } from '../../../base/bytes.ts';
import { ByteReader } from '../../../base/codec/byte-reader.ts';
import type { Prng } from '../../../base/prng.ts';
import { decodeUtf8, encodeUtf8 } from '../../../base/utf8.ts';
import {
  type ClusterDefinition,
  parseClusterDefinition,
} from '../../../clusters/host/membership/definition/definition.ts';
import { nextCluster } from '../../../clusters/host/membership/definition/next.ts';
import { MACHINE_PLATFORM } from '../../../clusters/host/platform/machine.ts';
import { PIECE_BYTES } from '../../../clusters/machine/deployment/rules-exchange.ts';
import { RULES_BYTES_MAX } from '../../../clusters/machine/executor/model/engine-version.ts';
import { MachineMessages } from '../../../clusters/machine/executor/outgoing.ts';
import { noRules } from '../../../clusters/machine/executor/rules/check-rules.ts';
import { rulesDigest } from '../../../clusters/machine/sandbox/rules-file.ts';
import { proposalText } from '../../../clusters/member/votes/stance.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import type { Node } from '../../../node/node.ts';
import { agreedRulesOf } from '../../../proof/agreed-rules.ts';
import type { Agenda, Item } from './agenda.ts';
import { BURNS, fileOf } from './editions.ts';
import type { RulesLie } from './plan.ts';

export const RULES_TOPIC = 'rules';
export const VOTES_TOPIC = 'votes';
/**
 * The layout of a message on the channel `rules`: field offsets, header size, and the codes of the two message kinds.
 */
const EXCHANGE = { kindAt: 1, digestAt: 2, numberAt: 34, headBytes: 36, ask: 1, piece: 2 };
/** While no rules file is awaited, the liar considers broadcasting false file parts in only one of this many rounds. */
const IDLE_LOOKS = 12;
/** The size of the messages into which the liar splits a rules file that it broadcasts. */
const PART_BYTES = 16_384;

export interface RulesLiarOptions {
  readonly agenda: Agenda;
  readonly prng: Prng;
  /** Sends a message on the channel `rules` directly, bypassing the liar's own node. */
  readonly send: (body: Uint8Array, to: string) => void;
  readonly onLie: (lie: RulesLie) => void;
}

/**
 * A Byzantine member with valid keys that attacks the deployment of rules. Its own node is honest and would refuse bad
 * rules, so the liar proposes and serves those behind that node's back. It never blocks a sound proposal: any member
 * can hold up a vote until it is evicted, so that would test nothing.
 */
export class RulesLiar {
  readonly #options: RulesLiarOptions;
  readonly #messages = new MachineMessages(noRules('state'), MACHINE_PLATFORM);
  /** By digest: the bad rules files that the liar serves to voters. */
  readonly #served = new Map<string, Uint8Array>();
  /** Responses to requests for pieces of a bad file, which the next `step` sends. */
  readonly #answers: { readonly to: string; readonly body: Uint8Array }[] = [];
  /** The last epoch in which the liar has made a proposal. */
  #proposedIn = 0;
  /** The liar's most recent proposal of bad rules. */
  #bad: ClusterDefinition | undefined;
  #isBroadcasting = false;
  /** The total size of the payloads that the liar has broadcast. */
  broadcastBytes = 0;

  constructor(options: RulesLiarOptions) {
    this.#options = options;
  }

  /** Returns the message that the liar sends instead of an honest one; undefined to send nothing. */
  bend(topic: string, body: Uint8Array): Uint8Array | undefined {
    const { prng } = this.#options;
    if (topic === VOTES_TOPIC && body.length > 0) return this.#withBadProposal(body);
    if (topic !== RULES_TOPIC || body[EXCHANGE.kindAt] !== EXCHANGE.piece || !this.#tells('false file'))
      return body;
    return prng.chance(1, 3) ? undefined : prng.pick([body.subarray(0, -1), body.with(-1, 0x37)]);
  }

  /** Handles a message on the channel `rules`: queues a response if it requests a piece of one of the bad files. */
  hear(from: string, body: Uint8Array): void {
    const { kindAt, digestAt, numberAt, headBytes } = EXCHANGE;
    const file = this.#served.get(toHex(body.subarray(digestAt, numberAt)));
    if (body[kindAt] !== EXCHANGE.ask || file === undefined) return;
    const at = new ByteReader(body, numberAt).u16() * PIECE_BYTES;
    const head = body.slice(0, headBytes).with(kindAt, EXCHANGE.piece);
    this.#answers.push({ to: from, body: concatBytes(head, file.subarray(at, at + PIECE_BYTES)) });
  }

  step(): void {
    for (const { to, body } of this.#answers.splice(0)) this.#options.send(body, to);
  }

  /** Sends one round of unsolicited messages: a proposal, false file parts, and commands that exceed a limit. */
  act(node: Node): void {
    const { agenda } = this.#options;
    const { item, newest } = agenda;
    if (item === undefined || node.cluster.epoch !== newest.epoch) return;
    if (agenda.isVoting && this.#proposedIn < newest.epoch) this.#propose(node, item, newest);
    if (this.#isBroadcasting) return;
    const payloads = [...this.#falseParts(item, newest), ...this.#burning(node)];
    if (payloads.length === 0) return;
    this.#isBroadcasting = true;
    for (const { length } of payloads) this.broadcastBytes += length;
    const done = (): void => {
      this.#isBroadcasting = false;
    };
    node.broadcastMany(payloads).then(done, done);
  }

  #tells(lie: RulesLie): boolean {
    const { agenda, prng, onLie } = this.#options;
    const tells = agenda.plan.lies.includes(lie) && prng.chance(2, 3);
    if (tells) onLie(lie);
    return tells;
  }

  /** Proposes rival or bad rules. The liar picks only one of its lies, because a member has one proposal at a time. */
  #propose(node: Node, { rival }: Item, present: ClusterDefinition): void {
    const { agenda, prng, onLie } = this.#options;
    const lies = agenda.plan.lies.filter((lie) => lie.endsWith(' rules'));
    if (lies.length === 0) return;
    const lie = prng.pick(lies);
    const rules = { state: { file: rival.file, version: rival.version } };
    this.#proposedIn = present.epoch;
    onLie(lie);
    if (lie === 'rival rules') {
      node.propose({ rules }).catch(() => undefined);
      return;
    }
    const file = this.#badFile(lie, rival.file);
    const digest = rulesDigest(file, nativeSha256);
    if (lie !== 'withheld rules') this.#served.set(digest, file);
    const text = proposalText(nextCluster(present, { rules }));
    this.#bad = parseClusterDefinition(text.replaceAll(rival.digest, digest), 'the proposal');
  }

  /** Adds the liar's bad proposal, and its vote for it, to the list of votes that its honest node sends to peers. */
  #withBadProposal(body: Uint8Array): Uint8Array {
    const stance: { readonly epoch: string; readonly votes: string[] } = JSON.parse(decodeUtf8(body));
    const bad = this.#bad;
    if (bad?.previous === undefined || toHex(bad.previous) !== stance.epoch) return body;
    const votes = [...stance.votes, toHex(bad.digest)];
    return encodeUtf8(JSON.stringify({ ...stance, proposal: proposalText(bad), votes }));
  }

  #badFile(lie: RulesLie, sound: Uint8Array): Uint8Array {
    const rules = (fields: string): Uint8Array => fileOf(`var quorumcastRules = { default: { ${fields} } };`);
    if (lie === 'withheld rules') return rules('transact() {}');
    if (lie === 'huge rules') return extended(sound, new Uint8Array(RULES_BYTES_MAX + 1 - sound.length));
    return this.#options.prng.pick([
      () => rules('transact( {}'),
      () => rules('async transact() {}'),
      () => rules(`transact() {}, initial() { ${BURNS.loop} }`),
      () => rules("transact() {}, name: 'other'"),
      () => sound.subarray(0, -1),
      // These bytes are not valid UTF-8.
      () => extended(sound, Uint8Array.of(0xff, 0xc3)),
    ])();
  }

  /**
   * Returns messages that upload the agreed rules file or a rival one: complete, with a part missing or repeated, or in
   * reverse order.
   */
  #falseParts({ own, rival }: Item, present: ClusterDefinition): Uint8Array[] {
    const { prng, agenda } = this.#options;
    const { epoch = 0, version = 0 } = agreedRulesOf(present, 'state') ?? {};
    const isAwaited = version > agenda.history.version;
    if ((!isAwaited && !prng.chance(1, IDLE_LOOKS)) || !this.#tells('false parts')) return [];
    const agreement = prng.pick([epoch, epoch, epoch, epoch + 1, 0]);
    const parts = this.#messages.binary.encodeRules(
      agreement,
      prng.pick([own, rival, rival]).file,
      PART_BYTES,
    );
    const at = prng.below(parts.length);
    return prng.pick([
      parts,
      parts.slice(0, -1),
      parts.toSpliced(at, 1),
      parts.toSpliced(at, 0, parts[at] as Uint8Array),
      parts.toReversed(),
    ]);
  }

  #burning(node: Node): Uint8Array[] {
    const { prng } = this.#options;
    if (!prng.chance(1, 2) || !this.#tells('burnt fuel')) return [];
    const version = Math.max(1, node.status().machines?.[0]?.version ?? 1);
    const command = { burn: prng.pick(Object.keys(BURNS)) };
    const prepared = this.#messages.prepare(command, `${prng.uint32()}`, version, () => undefined);
    return [this.#messages.pack([prepared], '0'.repeat(32), PART_BYTES).payload];
  }
}

/** Appends bytes to the source map of a rules file, and updates the file's checksum. */
function extended(file: Uint8Array, more: Uint8Array): Uint8Array {
  const [first = '', checksum = ''] = decodeUtf8(file.subarray(0, 128)).split('\n');
  const body = concatBytes(file.subarray(first.length + checksum.length + 2), more);
  return concatBytes(encodeUtf8(`${first}\n${toHex(nativeSha256(body))}\n`), body);
}
