import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { channelFrame, channelMessageIn } from '../../base/codec/channel-frame.ts';
import { FRAME_HEADER_BYTES, FRAME_KIND } from '../../base/codec/frame.ts';
import { RecordChecker } from '../../clusters/lab/virtual/record-checker.ts';
import { nativeSha256 } from '../../host/platform/sha256.ts';
import { VirtualCluster } from '../cluster.ts';
import { Agenda } from './agreed/agenda.ts';
import { RULES_TOPIC, VOTES_TOPIC } from './agreed/liar.ts';
import { sharedLoader } from './agreed/loader.ts';
import { FLAWS, RULES_LIES } from './agreed/plan.ts';
import { Auditor } from './auditor.ts';
import { castOf } from './cast.ts';
import { booksOf } from './customer.ts';
import { CorrectMember, type DirectedStage, LyingMember } from './members.ts';
import { Operator } from './operator.ts';
import { type GivenPlan, LIES, ledgerPlan } from './plan.ts';

const STEP_MS = 5;
/** How often members dial their peers and operators check their servers. */
const LOOK_MS = 200;
const PATIENCE_MS = 240_000;

/** A long campaign fails unless each of these events is `seen` in at least one run. */
export const LEDGER_PATHS: readonly string[] = [
  ...LIES,
  'torn',
  'EIO',
  'full disk',
  'commit repeated',
  'joiner fetched',
  'founder fetched',
  'fetched from one holder',
  'hidden state',
  'change: half',
  'change: grow',
  'change: shrink',
  'away in turn',
  'fault in a fetch',
  'begun late',
  'migrated',
  'migration resumed',
  'version lacking',
  'repaired',
  'definite rejection',
  'submit: ERR_RETENTION',
  'receipt verified',
  'proof verified',
];

/** A long campaign with agreed rules fails unless each of these events is `seen` in at least one run. */
export const AGREED_PATHS: readonly string[] = [
  ...RULES_LIES,
  ...FLAWS.map((flaw) => `flaw: ${flaw}`),
  'bad rules refused: ERR_USAGE',
  'bad rules refused: ERR_NOT_FOUND',
  'epoch.carried',
  'rival has won',
  'moved over',
  'rules fetched',
  'fault in a deployment',
  'deployment resumed',
  'change with rules',
  'change during a deployment',
  'recovery during a deployment',
  'change: recovery',
  'receipt verified',
  'proof verified',
];

/** Options of `runLedger`. Whatever they leave open is drawn from the seed. */
export interface LedgerOptions extends GivenPlan {
  readonly seed: number;
  /** The timeout, in virtual time, after which an expected event counts as missing. Default: four minutes. */
  readonly patienceMs?: number;
  /** Receives every line that a correct member logs. */
  readonly log?: (line: string) => void;
}

/** The result of `runLedger`. */
export interface LedgerResult {
  /** The violated properties, as sentences that begin with the name of their checker. */
  readonly violations: readonly string[];
  /** SHA-256 of every byte that was sent, with its time, and of every file in the end. */
  readonly fingerprint: string;
  /** The duration of the run, in virtual time. */
  readonly ms: number;
  /** How often each log event, way to fail and lie occurred. */
  readonly seen: Readonly<Record<string, number>>;
}

/**
 * Runs a replicated ledger on whole nodes in virtual time, as `createNode` and `replicate` make them: with liars, short
 * retention, failing disks, an upgrade of the rules, and a change of members. The same options
 * give the same bytes on every link and disk.
 */
export function runLedger(options: LedgerOptions): Promise<LedgerResult> {
  return new LedgerRun(options).run();
}

class LedgerRun {
  readonly #stage: DirectedStage;
  readonly #correct: readonly CorrectMember[];
  /** The correct members of the second epoch. */
  readonly #last: readonly CorrectMember[];
  readonly #members: ReadonlyMap<string, CorrectMember | LyingMember>;
  readonly #hash = createHash('sha256');
  readonly #patienceMs: number;
  #isEnding = false;
  /** When members were allowed to start the machine. */
  #beganMs: number | undefined;

  constructor({ seed, log, patienceMs = PATIENCE_MS, ...fixed }: LedgerOptions) {
    this.#patienceMs = patienceMs;
    const cluster = new VirtualCluster({
      seed,
      stepMs: STEP_MS,
      dialMs: LOOK_MS,
      onSend: (bytes) => this.#hash.update(`${nowMs()}`).update(bytes),
      bend: (bytes, from, to) => this.#bend(bytes, from, to),
    });
    const { prng } = cluster;
    const nowMs = (): number => cluster.nowMs;
    const plan = ledgerPlan(seed, fixed);
    const auditor = new Auditor();
    const cast = castOf(plan, prng);
    const record = new RecordChecker((member, violation) => auditor.report(`${violation}, at ${member}`));
    const planMs = (): number => (this.#beganMs === undefined ? -1 : nowMs() - this.#beganMs);
    const shared = {
      plan,
      cast,
      prng,
      cluster,
      nowMs,
      planMs,
      isEnding: () => this.#isEnding,
      auditor,
      record,
      log,
      correct: () => this.#correct,
      loadRules: sharedLoader(plan.agreed?.isLong === true),
    };
    const agenda = plan.agreed && new Agenda(shared, plan.agreed);
    const stage = { ...shared, agenda, operator: new Operator({ ...shared, agenda }) };
    const members = cast.roles.map((role) =>
      role.lies ? new LyingMember(stage, role) : new CorrectMember(stage, role),
    );
    this.#stage = stage;
    this.#members = new Map(members.map((member) => [member.name, member]));
    this.#correct = members.filter((member) => member instanceof CorrectMember);
    this.#last = this.#correct.filter(({ role }) => !role.leaves);
  }

  async run(): Promise<LedgerResult> {
    const { auditor, plan, cluster } = this.#stage;
    const correct = this.#last;
    await this.#runUntil('the payments', () => correct.every(({ isDone }) => isDone));
    this.#isEnding = true;
    await this.#await('the last calls', (member) => member.lastCalls());
    await this.#runUntil('one certified state', () => this.#isOneState());
    if (auditor.violations.size === 0) auditor.note(`change: ${plan.change}`);
    if (auditor.violations.size === 0) for (const member of correct) member.judge(this.#liarBytes());
    // Stop the machines first: their clock reports are messages, so the record would otherwise never stop growing.
    for (const member of this.#members.values()) member.endMachine();
    if (this.#stage.operator.next?.record !== undefined) {
      await this.#await('a whole record with receipts', (member) => member.judgeRecord());
      auditor.seen['sizes signed'] = this.#stage.record.signed;
    }
    for (const { server } of this.#members.values()) {
      server.kill('before', false);
      for (const [path, file] of server.disk.names) this.#hash.update(path).update(file.content.whole());
    }
    const { violations, seen } = auditor;
    return { violations: [...violations], fingerprint: this.#hash.digest('hex'), ms: cluster.nowMs, seen };
  }

  async #runUntil(what: string, isDone: () => boolean): Promise<void> {
    const { plan, auditor, cluster, operator, agenda } = this.#stage;
    while (auditor.violations.size === 0) {
      if (cluster.nowMs % LOOK_MS === 0) {
        if (isDone()) return;
        if (!plan.startsLate || this.#correct.every(({ isTrimmed }) => isTrimmed))
          this.#beganMs ??= cluster.nowMs;
        if (cluster.nowMs >= this.#patienceMs)
          auditor.report(
            `progress: in vain for ${what}: ${this.#correct.map((member) => member.describe()).join(' | ')}`,
          );
        if (agenda !== undefined) await agenda.look();
        operator.look();
        for (const member of this.#members.values()) member.look();
      }
      operator.step();
      await cluster.step(this.#members.values());
    }
  }

  async #await(what: string, work: (member: CorrectMember) => Promise<void>): Promise<void> {
    if (this.#stage.auditor.violations.size > 0) return;
    let waiting = this.#last.length;
    for (const member of this.#last)
      void work(member).finally(() => {
        waiting -= 1;
      });
    await this.#runUntil(what, () => waiting === 0);
  }

  /**
   * Lets liars tamper with their channel messages, and counts the bytes that correct members send to liars on channels.
   */
  #bend(bytes: Uint8Array, from: string, to: string): readonly Uint8Array[] {
    const [sender, receiver] = [this.#members.get(from), this.#members.get(to)];
    const hasLiar = sender instanceof LyingMember || receiver instanceof LyingMember;
    if (!hasLiar || bytes[FRAME_HEADER_BYTES - 1] !== FRAME_KIND.channel) return [bytes];
    const message = channelMessageIn(bytes.subarray(FRAME_HEADER_BYTES), nativeSha256);
    if (message === undefined) return [bytes];
    const { topic } = message;
    if (sender instanceof CorrectMember) sender.sentToLiar(to, topic, bytes.length);
    if (topic === RULES_TOPIC && receiver instanceof LyingMember)
      receiver.rulesLiar?.hear(from, message.body);
    if (!(sender instanceof LyingMember)) return [bytes];
    // Leave votes intact. Garbage votes would block every epoch change, which any member can do until it is evicted.
    const bent = topic === VOTES_TOPIC ? message.body : sender.liar.bend(topic, message.body);
    const body = bent && (sender.rulesLiar === undefined ? bent : sender.rulesLiar.bend(topic, bent));
    return body === undefined ? [] : [channelFrame({ topic, body }, nativeSha256)];
  }

  #liarBytes(): number {
    const liars = [...this.#members.values()].filter((member) => member instanceof LyingMember);
    return liars.reduce(
      (sum, { liar, rulesLiar }) => sum + liar.broadcastBytes + (rulesLiar?.broadcastBytes ?? 0),
      0,
    );
  }

  /** Whether all correct members stand at one index, with one state and one outcome log that a quorum has signed. */
  #isOneState(): boolean {
    const ledgers = this.#last.flatMap(({ ledger }) => ledger ?? []);
    const places = ledgers.map((ledger) => {
      const { ready, index, outcomes } = ledger.status();
      return ready && outcomes !== undefined && outcomes.certified === outcomes.size && { index, outcomes };
    });
    const areEqual = (all: readonly unknown[]): boolean =>
      all.every((one) => one && isDeepStrictEqual(one, all[0]));
    return ledgers.length === this.#last.length && areEqual(places) && areEqual(ledgers.map(booksOf));
  }
}
