/** The people of a random evening, and what they can do. */

import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { ask } from '../../group/ask/ask.ts';
import { CHECKS } from '../../group/lobby/table/checks.ts';
import { NOBODY, thresholdsAt } from '../../group/lobby/table/sitting.ts';
import type { SittingGroup } from '../../group/lobby/table/sitting-group.ts';
import type { Table, TableStatus } from '../../group/lobby/table/types.ts';
import { badRelayOf, drawLie } from './cheats.ts';
import type { Device, Rules } from './device.ts';
import { Evening } from './evening.ts';
import { Judge, type Person, SEATS_MIN, type Trail } from './judge.ts';
import { type EveningPlan, PAUSES_MS, type StepKind } from './plan.ts';

const SEATS_MAX = 12;
const NEWCOMERS_MAX = 4;
/** How many changes of its status a lurking liar answers with lies. */
const LURKS = 6;
/** How long people take to compare a fingerprint. */
const READING_MS = [0, 0, 2_000, 15_000];

export const addToTrail: Rules = async (group, last, { number, players }, think): Promise<Trail> => {
  const { answers } = await ask(group, 'move', {
    timeoutMs: 2_000,
    onChange: ({ answer }) => answer && think(() => answer(true).catch(() => undefined)),
  });
  return [...((last ?? []) as Trail), `${number}:${answers.size}/${players.length}`];
};

/** What the people play. The judge follows a trail, which other rules must keep somewhere in their result. */
export interface Pastime {
  readonly rules: Rules;
  trailOf(result: unknown): Trail;
}

const ONLY_TRAIL: Pastime = { rules: addToTrail, trailOf: (result) => result as Trail };

export class Party {
  readonly evening: Evening;
  readonly people: Person[] = [];
  readonly judge: Judge;
  /** Once this is set, liars say no more lies, and a single relay is honest. */
  isCalm = false;
  readonly #plan: EveningPlan;
  /** For each group of a liar, the way to speak past `isMute`. */
  readonly #voices = new WeakMap<SittingGroup, SittingGroup['say']>();
  /** Those who have left with `force`, which also ends their earlier calls. */
  readonly #forced = new Set<Person>();

  constructor(plan: EveningPlan, { rules, trailOf }: Pastime = ONLY_TRAIL) {
    const relays = plan.badRelay === 'second' ? { relays: ['bad', 'good'] } : {};
    const options = { seatsMin: SEATS_MIN, [CHECKS]: plan.hasShortCodes === true };
    this.#plan = plan;
    this.judge = new Judge(this.people, () => this.evening.world.nowMs, trailOf);
    this.evening = new Evening({ seed: plan.seed, rules, thinkMs: 500, isIdle: true, options, ...relays });
  }

  async begin(): Promise<void> {
    const { evening } = this;
    const { n, liars, badRelay, start } = this.#plan;
    const devices = await evening.meet(n, { seatsMax: SEATS_MAX });
    for (const [at, device] of devices.entries()) this.#add(device, at < liars);
    const leaver = start === 'plain' ? undefined : this.people.at(-1);
    const stayers = devices.filter((device) => device !== leaver?.device);
    if (start === 'leaveWhileConfirming') for (const device of devices) this.#readSlowly(device);
    if (start === 'leaveAtStart') {
      this.leave(leaver as Person);
      await evening.world.pass(evening.world.prng.below(80));
    }
    await this.#call((devices[0] as Device).table.start());
    if (start === 'leaveWhileConfirming') {
      await evening.until(() => (leaver as Person).device.confirms.length > 0);
      this.leave(leaver as Person);
    }
    await evening.until(() => stayers.every(({ status }) => status.state === 'break'));
    for (const device of devices) device.accepts = () => true;
    const bad = badRelayOf(evening, badRelay === 'only' ? 3 : 50);
    evening.relay = (packet) => {
      const isBad = badRelay === 'only' ? !this.isCalm : packet.relay === 'bad';
      return isBad ? bad(packet) : evening.deliver(packet);
    };
  }

  /** Those whose page is open, and shows them a seat. */
  get seated(): Person[] {
    return this.people.filter(
      ({ device }) => device.isOpen && device.status.member !== undefined && device.storedSitting,
    );
  }

  /** Those whose page is closed, and who have not left. */
  get away(): Person[] {
    return this.people.filter(({ device }) => !device.isOpen && device.record !== undefined);
  }

  async act(kind: StepKind): Promise<unknown> {
    const { prng } = this.evening.world;
    const { seated, away } = this;
    if (kind === 'comeBack') return away.length > 0 && this.reopen(prng.pick(away));
    if (seated.length === 0) return undefined;
    const person = prng.pick(seated);
    const { device } = person;
    const seat = prng.pick(device.status.seats);
    const inState = (...states: readonly string[]): Person[] =>
      this.people.filter((one) => one.device.isOpen && states.includes(one.device.status.state));
    const anyOf = (people: readonly Person[], act: (one: Person) => unknown): unknown =>
      people.length > 0 && act(prng.pick(people));
    const approve = (voters: readonly Person[]): unknown =>
      anyOf(inState('knocking'), (one) => this.#approve(voters, one));
    const acts: Record<Exclude<StepKind, 'comeBack'>, () => unknown> = {
      ready: () => this.ready([person], true),
      allReady: () => this.ready(seated, true),
      sitOut: () => this.ready([person], false),
      leave: () => this.leave(person),
      leaveInGame: () => this.#leaveInGame(person, prng.pick(seated)),
      remove: () => this.remove([person], seat),
      allRemove: () => this.remove(seated, seat),
      knock: () => this.#knock(),
      newPhone: () => this.#knock(seat.name),
      approve: () => approve([person]),
      allApprove: () => approve(seated),
      lateApprove: () =>
        anyOf(
          this.people.filter(({ code }) => code),
          (one) => this.#approve(seated, one),
        ),
      guestLeaves: () => anyOf(inState('knocking', 'confirming'), (one) => this.leave(one)),
      knockAndLeave: () => this.#knockAndLeave(),
      kill: () => this.#kill(person),
      close: () => this.#call(device.table.close()).then(() => this.#noteAway(person)),
      reload: () => this.reopen(person),
      update: () => this.reopen(person, { group: { payloadBytes: 4_000 }, unanimousUpTo: 3 + prng.below(3) }),
      lock: () => this.setOffline(person, true),
      unlock: () => this.unlockAll(),
      slow: () => Object.assign(device.lateMs, { in: 200 + prng.below(800) }),
      lie: () => this.#lie(),
      lurk: () => this.#lurk(device),
      mute: () => this.#mute(),
    };
    return acts[kind]();
  }

  async ready(people: readonly Person[], plays: boolean): Promise<void> {
    for (const person of people) person.hasChosenToPlay ||= plays;
    await this.#call(...people.map(({ device }) => device.table.ready(plays)));
  }

  async remove(voters: readonly Person[], { name, member }: TableStatus['seats'][number]): Promise<void> {
    for (const { votes } of voters) votes.push({ name, publicKey: NOBODY });
    for (const one of this.people)
      if (one.device.name === name) one.goingSinceMs ??= this.evening.world.nowMs;
    await this.#call(...voters.map(({ device }) => device.table.remove(member)));
  }

  leave(person: Person, options: Parameters<Table['leave']>[0] = {}): void {
    person.hasCalledLeave = true;
    person.goingSinceMs ??= this.evening.world.nowMs;
    if (options.force) this.#forced.add(person);
    const onLeft = (): unknown => this.#forced.has(person) || this.judge.noteLeft(person);
    person.device.table.leave(options).then(onLeft, () => undefined);
  }

  async reopen(person: Person, given: Parameters<Device['open']>[0] = {}): Promise<void> {
    person.device.kill();
    if (person.device.record === undefined) return;
    await person.device.open(given);
    person.returnedAtMs = this.evening.world.nowMs;
    this.#noteAway(person);
    if (person.hasCalledLeave) this.leave(person);
  }

  unlockAll(): void {
    for (const person of this.people) this.setOffline(person, false);
  }

  setOffline(person: Person, isOffline: boolean): void {
    if (person.device.isOffline && !isOffline) person.returnedAtMs = this.evening.world.nowMs;
    person.device.isOffline = isOffline;
    this.#noteAway(person);
  }

  #kill(person: Person): void {
    person.device.kill();
    this.#noteAway(person);
  }

  #noteAway(person: Person): void {
    const { isOpen, isOffline } = person.device;
    person.awaySinceMs = isOpen && !isOffline ? undefined : (person.awaySinceMs ?? this.evening.world.nowMs);
  }

  /** All are ready, and one says farewell once the game has begun. Half of the time, another then closes its tab. */
  async #leaveInGame(leaver: Person, other: Person): Promise<void> {
    const { world } = this.evening;
    await this.ready(this.seated, true);
    await world.until(() => leaver.device.status.state === 'playing', 3_000);
    this.leave(leaver);
    await world.pass(world.prng.below(700));
    if (world.prng.chance(1, 2)) this.#kill(other);
  }

  /** All approve a knocker, in a break or in a game. It leaves before their taps, among them, or when it is asked to confirm. */
  async #knockAndLeave(): Promise<void> {
    const { world } = this.evening;
    const knocker = await this.#knock();
    if (knocker === undefined) return;
    if (world.prng.chance(1, 2)) {
      await this.ready(this.seated, true);
      await world.until(() => this.seated.some(({ device }) => device.status.state === 'playing'), 3_000);
    }
    const isEarly = world.prng.chance(1, 3);
    if (isEarly) this.leave(knocker);
    else await this.#approve(this.seated, knocker);
    await world.pass(world.prng.pick(PAUSES_MS));
    if (isEarly) await this.#approve(this.seated, knocker);
    else this.leave(knocker);
  }

  #readSlowly(device: Device): void {
    const { world } = this.evening;
    device.accepts = () =>
      new Promise((resolve) =>
        world.after(this.isCalm ? 0 : world.prng.pick(READING_MS), () => resolve(true)),
      );
  }

  #add(device: Device, isLiar: boolean): Person {
    const publicKey = device.record?.key.publicKey as string;
    const person: Person = {
      device,
      publicKey,
      isLiar,
      isMute: false,
      hasCalledLeave: false,
      hasChosenToPlay: false,
      votes: [],
    };
    this.people.push(person);
    // The last sitting has no group, and its holders delete it at once.
    device.beforeWrite = (path) => {
      if (path.startsWith('/lobby-')) this.judge.noteSitting(device.storedSitting);
    };
    device.onGroup = (group) => {
      const say = group.say.bind(group);
      this.judge.noteSitting(group.sitting);
      this.#voices.set(group, say);
      group.say = (message) => {
        if (message.kind === 'signed') this.judge.noteSignature(person, group.sitting, message.signature);
        if (!person.isMute) say(message);
      };
    };
    return person;
  }

  /** People tap on pages that have just changed, so refusals are no faults. */
  async #call(...calls: readonly Promise<unknown>[]): Promise<void> {
    const refused = (error: unknown): void => {
      if (!(error instanceof QuorumcastError && /USAGE|CLOSED|REFUSED/.test(error.code))) throw error;
    };
    await this.evening.world.wait(Promise.all(calls.map((call) => call.catch(refused))));
  }

  async #knock(name = `Guest ${'ABCD'[this.people.length - this.#plan.n]}`): Promise<Person | undefined> {
    if (this.people.length >= this.#plan.n + NEWCOMERS_MAX) return undefined;
    const person = this.#add(await this.evening.device(name).open({ name }), false);
    this.#readSlowly(person.device);
    await this.evening.world.pass(1_500);
    person.code = person.device.status.code;
    return person;
  }

  async #approve(
    voters: readonly Person[],
    { device, publicKey, code = device.status.code }: Person,
  ): Promise<void> {
    if (code === undefined) return;
    for (const { votes } of voters) votes.push({ name: device.name, publicKey });
    await this.#call(...voters.map((voter) => voter.device.table.approve(code)));
  }

  #lie(): void {
    const { prng } = this.evening.world;
    const keys = this.people
      .slice(this.#plan.n)
      .map(({ device, publicKey }) => ({ name: device.name, publicKey }));
    for (const { device, isLiar } of this.seated) {
      const { group } = device;
      if (!isLiar || group === undefined || this.isCalm) continue;
      // A false signature cannot be taken back, so it would stop a list that needs this liar for good.
      const { isUnanimous, liars } = thresholdsAt(group.sitting);
      const isSpare =
        !isUnanimous && this.judge.ownersOf(group.sitting).filter((one) => one.isLiar).length <= liars;
      for (let lies = 0; lies < 2; lies += 1) this.#voices.get(group)?.(drawLie(prng, group, keys, isSpare));
    }
  }

  /** Lies at the moments at which a page changes: at a tap, a farewell, the start or the end of a game. */
  #lurk({ table }: Device): void {
    let left = LURKS;
    table.subscribe(() => {
      left -= 1;
      if (left >= 0) this.evening.world.after(0, () => this.#lie());
    });
  }

  #mute(): void {
    const liars = this.people.filter(({ isLiar }) => isLiar);
    if (liars.length > 0) this.evening.world.prng.pick(liars).isMute = true;
  }
}
