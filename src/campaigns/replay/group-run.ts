import { toHex } from '../../base/bytes.ts';
import { faultyMax } from '../../base/committee/quorum.ts';
import { Prng } from '../../base/prng.ts';
import { reasonOf } from '../../base/reason.ts';
import { planOf } from '../../group/member/definition.ts';
import type { JoinedGroup } from '../../group/member/types.ts';
import { keyPairOf } from '../../host/signatures/signature.ts';
import type { ClientKey } from '../../keys/key.ts';
import { VirtualCluster } from '../cluster.ts';
import type { World } from '../epochs/member.ts';
import { Auditor } from '../ledger/auditor.ts';
import { agreeOnce } from './agreements.ts';
import type { Epoch } from './envelopes.ts';
import { bending, GroupServer, ReplayingGroupMember, type Settings } from './group-member.ts';
import { type Plot, plotOf, type ReplayResult, resultOf } from './plot.ts';
import type { ReplayOptions } from './run.ts';
import { LOOK_MS, STEP_MS, Waits } from './waits.ts';

/** The same keys form so many groups, one after the other. To the liar an earlier group is an earlier epoch. */
const GROUPS = 2;
const ACTS = ['calm', 'restart', 'absence'] as const;
const DELAY_MS_MAX = 20;
const INTERLUDE_MS = 1_500;
const LATE_MS = 1_000;
/** The length of a message that takes several packets. */
const LONG_BYTES = 40_000;

export type GroupReplayOptions = Pick<ReplayOptions, 'seed' | 'n' | 'hasCopies' | 'patienceMs' | 'log'>;

/** Like `runReplay`, for groups. The liars also own the relay. */
export function runGroupReplay(options: GroupReplayOptions): Promise<ReplayResult> {
  return new GroupRun(options).run();
}

/** A correct member, and what its present process has read. */
interface Correct {
  readonly name: string;
  readonly server: GroupServer;
  isOff: boolean;
  reader?: JoinedGroup;
  /** The texts of ordered and of private messages from correct members. */
  read: Set<string>;
}

class GroupRun {
  readonly #world: World;
  readonly #plot: Plot;
  readonly #waits: Waits;
  readonly #keys = new Map<string, ClientKey>();
  readonly #correct: Correct[] = [];
  readonly #liars: ReplayingGroupMember[] = [];
  #packets: {
    readonly from: string;
    readonly to: string;
    readonly bytes: Uint8Array;
    readonly atMs: number;
  }[] = [];
  #name = '';
  #epoch: Epoch | undefined;
  /** By group and place in the order or in a stream: what the first correct member has read there. */
  readonly #first = new Map<string, string>();

  constructor({ seed, log, patienceMs, ...given }: GroupReplayOptions) {
    const drawn = new Prng(seed ^ 0x5eed);
    const { n = drawn.pick([4, 4, 7]), hasCopies = drawn.chance(1, 2) } = given;
    const cluster = new VirtualCluster({ seed, stepMs: STEP_MS, dialMs: LOOK_MS });
    const { prng } = cluster;
    const world = { prng, cluster, auditor: new Auditor(), log };
    log?.(JSON.stringify({ n, hasCopies }));
    this.#world = world;
    this.#plot = plotOf(world);
    for (let at = 0; at < n; at += 1) {
      const name = `${prng.pick([...'abcdefgh'])}${at}`;
      const pair = keyPairOf(prng.bytes(32));
      const lies = at < faultyMax(n);
      const sign = lies ? this.#plot.forger.watch(pair.sign) : pair.sign;
      this.#keys.set(name, { publicKey: toHex(pair.publicKey), sign });
      if (lies) this.#liars.push(new ReplayingGroupMember(world, this.#plot, name, sign, hasCopies));
      else this.#correct.push({ name, server: new GroupServer(world), isOff: false, read: new Set() });
    }
    cluster.onStep = () => this.#relay();
    this.#waits = new Waits({
      world,
      liars: this.#liars,
      patienceMs,
      look: () => this.#look(),
      step: () => cluster.step([...this.#liars, ...this.#correct.map(({ server }) => server)]),
      describe: () =>
        this.#correct
          .map(({ name, server }) => `${name}: ${server.group?.status().reasons.join('; ')}`)
          .join(' | '),
    });
  }

  async run(): Promise<ReplayResult> {
    const { prng, auditor } = this.#world;
    const waits = this.#waits;
    for (let number = 1; number <= GROUPS && waits.isWell; number += 1) {
      await this.#form(`group ${number}`);
      waits.setLying(true);
      await this.#serve();
      const act = prng.pick(ACTS);
      auditor.note(`act: ${act}`);
      await this.#play(act);
      await this.#serve();
      if (waits.isWell) await this.#draw();
    }
    await waits.pass(
      INTERLUDE_MS,
      () => !this.#liars.some(({ replayer, outlets }) => replayer.catchUp(outlets)),
    );
    waits.setLying(false);
    for (const liar of this.#liars) liar.stop();
    await this.#serve();
    for (const { server } of this.#correct) server.kill();
    return resultOf(this.#world, this.#plot);
  }

  #settingsOf(name: string): Settings {
    const { prng, cluster } = this.#world;
    return {
      name: this.#name,
      members: Object.fromEntries([...this.#keys].map(([name, { publicKey }]) => [name, publicKey])),
      key: this.#keys.get(name) as ClientKey,
      send: (to, bytes) =>
        void this.#packets.push({
          from: name,
          to,
          bytes: bytes.slice(),
          atMs: cluster.nowMs + prng.below(DELAY_MS_MAX),
        }),
    };
  }

  /** The liars stay in the earlier group for a while, so that members with other settings meet. */
  async #form(name: string): Promise<void> {
    const isFirst = this.#epoch === undefined;
    this.#name = name;
    const { send: _, ...settings } = this.#settingsOf(this.#world.prng.pick(this.#correct).name);
    const { cluster } = planOf('joinGroup', settings);
    this.#epoch = cluster;
    for (const { server } of this.#correct) server.kill();
    if (!isFirst) {
      for (const liar of this.#liars) liar.restart();
      await this.#waits.pass(LATE_MS);
    }
    for (const liar of this.#liars) liar.join(this.#settingsOf(liar.name), cluster);
  }

  #relay(): void {
    const { nowMs } = this.#world.cluster;
    const due = this.#packets.filter(({ atMs }) => atMs <= nowMs);
    this.#packets = this.#packets.filter(({ atMs }) => atMs > nowMs);
    for (const { from, to, bytes } of due) {
      this.#correct.find(({ name }) => name === to)?.server.receive(bytes);
      this.#liars.find(({ name }) => name === to)?.receive(from, bytes);
    }
  }

  async #play(act: (typeof ACTS)[number]): Promise<void> {
    const { prng } = this.#world;
    const member = prng.pick(this.#correct);
    if (act === 'restart') for (const { server } of this.#correct) server.kill();
    if (act === 'absence') {
      member.isOff = true;
      member.server.kill();
      for (const { server, name } of this.#correct)
        server.group?.broadcast(`${this.#name}: ${name} while ${member.name} is away`).catch(() => undefined);
    }
    await this.#waits.pass(act === 'absence' ? 3 * INTERLUDE_MS : INTERLUDE_MS);
    member.isOff = false;
  }

  /** Waits until all correct members have read a new broadcast and a new private message of each, and have agreed. */
  async #serve(): Promise<void> {
    const { prng, cluster, auditor } = this.#world;
    const [waits, correct] = [this.#waits, this.#correct];
    await waits.until('all members', () => correct.every(({ server }) => server.group !== undefined));
    if (!waits.isWell) return;
    const groups = correct.flatMap(({ server }) => server.group ?? []);
    const label = `${this.#name} at ${cluster.nowMs}`;
    const calls = groups.flatMap((group) => [
      group.broadcast(`${label}: ${group.name} to all`.padEnd(prng.pick([0, LONG_BYTES]))),
      ...correct.map(({ name }) => group.sendPrivate(name, `${label}: ${group.name} to ${name}`)),
    ]);
    const liars = this.#liars.flatMap((liar) => liar.groups);
    for (const group of liars)
      for (const { name } of correct)
        group.sendPrivate(name, `${label}: ${group.name} to ${name}`).catch(() => undefined);
    await waits.result('messages to be accepted', Promise.all(calls));
    if (waits.isWell) await agreeOnce(this.#world, waits, groups, liars);
    const hasRead = ({ name: to, read }: Correct): boolean =>
      correct.every(
        ({ name }) => read.has(`${label}: ${name} to all`) && read.has(`${label}: ${name} to ${to}`),
      );
    await waits.until('messages to be read', () => correct.every(hasRead));
    auditor.note('served');
    await waits.pass(INTERLUDE_MS);
  }

  /** Waits until all correct members have drawn the same random bytes. */
  async #draw(): Promise<void> {
    const topic = `dice of ${this.#name}`;
    for (const group of this.#liars.flatMap((liar) => liar.groups))
      group.random(topic).catch(() => undefined);
    const drawn = new Set<string>();
    const calls = this.#correct
      .flatMap(({ server }) => server.group ?? [])
      .map(async (group) => void drawn.add(toHex(await group.random(topic))));
    await this.#waits.result('random bytes', Promise.all(calls));
    if (drawn.size > 1) this.#world.auditor.report(`agreement: "${topic}" has ${drawn.size} results`);
  }

  #look(): void {
    const { auditor } = this.#world;
    for (const liar of this.#liars) liar.look();
    for (const member of this.#correct) {
      const { name, server, isOff } = member;
      if (!server.isRunning && !isOff) this.#start(member);
      const { group } = server;
      if (group === undefined) continue;
      if (member.reader !== group) this.#read(member, group);
      for (const { name: accused, code } of group.evidence())
        if (this.#isCorrect(accused)) auditor.report(`evidence: ${name} accuses ${accused} of ${code}`);
      for (const { name: peer, state } of group.status().peers)
        if (this.#isCorrect(peer) && state !== 'connected' && state !== 'absent')
          auditor.report(`evidence: ${name} shows ${peer} as ${state}`);
    }
  }

  #isCorrect(name: string): boolean {
    return this.#correct.some((member) => member.name === name);
  }

  #start({ name, server }: Correct): void {
    const { memory } = this.#plot;
    const [settings, epoch] = [this.#settingsOf(name), this.#epoch as Epoch];
    const send: Settings['send'] = (to, packet) => {
      memory.keep({ carrier: 'packet', topic: '', message: packet.slice(), epoch });
      settings.send(to, packet);
    };
    const internals = bending((peer, frames, sendFrames) => {
      memory.hear(frames, epoch, true);
      return sendFrames(peer, frames);
    });
    server.start({ ...settings, send }, internals, (error) =>
      this.#world.auditor.report(`errors: ${name} ends: ${reasonOf(error)}`),
    );
  }

  /** Reads the order and the private messages from the start. Every text names its group, its author and its recipient. */
  #read(member: Correct, group: JoinedGroup): void {
    const { auditor } = this.#world;
    const { name } = member;
    const [groupName, read] = [this.#name, new Set<string>()];
    Object.assign(member, { reader: group, read });
    const same = (place: string, what: string): void => {
      const first = this.#first.get(`${groupName} ${place}`) ?? what;
      this.#first.set(`${groupName} ${place}`, first);
      if (first !== what) auditor.report(`order: ${name} has ${what} at ${place}, another ${first}`);
    };
    const take = (sender: string, text: string): void => {
      if (!text.startsWith(groupName) || !text.includes(`: ${sender} `))
        auditor.report(`origin: ${name} reads "${text}" from ${sender} in ${groupName}`);
      if (read.has(text) && this.#isCorrect(sender) && !text.endsWith('away'))
        auditor.report(`once: ${name} reads "${text}" again`);
      read.add(text);
    };
    const readOrder = async (): Promise<void> => {
      for await (const message of group.ordered()) {
        const { index, senderName, seq, digest } = message;
        same(`index ${index}`, `${senderName}#${seq} (${digest.slice(0, 12)})`);
        if (this.#isCorrect(senderName)) take(senderName, message.text().trimEnd());
      }
    };
    // A liar's copy of another's private message must not open, so the liar's own are checked too.
    const readPrivate = async (): Promise<void> => {
      for await (const { senderName, text } of group.privateMessages()) {
        if (!text().endsWith(` to ${name}`)) auditor.report(`origin: ${name} can read "${text()}"`);
        take(senderName, text());
      }
    };
    Promise.all([readOrder(), readPrivate()]).catch((error: unknown) => {
      if (member.server.group === group)
        auditor.report(`readers: reading fails at ${name}: ${reasonOf(error)}`);
    });
  }
}
