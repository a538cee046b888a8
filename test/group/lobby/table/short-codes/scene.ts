// A table whose pages make short codes, and what a liar can say about those.
import { toHex } from '../../../../../src/base/bytes.ts';
import { Device } from '../../../../../src/campaigns/tables/device.ts';
import { CHECKS } from '../../../../../src/group/lobby/table/checks.ts';
import { Door } from '../../../../../src/group/lobby/table/door.ts';
import {
  commitmentOf,
  decodeCodeMessage,
  encodeCodeMessage,
  signCodeMessage,
  subjectOf,
} from '../../../../../src/group/lobby/table/short-codes/messages.ts';
import { listIdOf } from '../../../../../src/group/lobby/table/sitting.ts';
import { keyNamed } from '../../../../../src/keys/key.ts';
import { Scene } from '../scene.ts';

export const checksOf = (device) => device.status[CHECKS];
export const digitsAt = (device) => checksOf(device).own.digits;
export const holderOf = (device) => ({ name: device.name, publicKey: device.record.key.publicKey });
export const renew = (device) => device.table[CHECKS].renew();

/** What `member` shows for the knock of `newcomer`. */
export const knockAt = (member, newcomer) => checksOf(member).knocks[newcomer.status.code];

/** Leaves each question of `confirm` open. `device.answer` is set until it is called. */
export function asked(device) {
  device.accepts = () =>
    new Promise((resolve) => {
      device.answer = (isAccepted) => {
        device.answer = undefined;
        resolve(isAccepted);
      };
    });
  return device;
}

export const seatFor = ({ name, publicKey }, isAwaited = false) => ({
  name,
  publicKey,
  isAwaited,
  isLeaving: false,
});

/** A key that a liar has made, to pose as this person. */
export const falseKey = (name) => keyNamed(`false ${name}`);
export const falseSeat = (name) => seatFor({ name, publicKey: falseKey(name).publicKey });

export class CodeScene extends Scene {
  /** The messages about codes that have passed the door since `listen`. */
  heard = [];

  constructor({ options, ...given } = {}) {
    super({ isIdle: true, ...given, options: { [CHECKS]: true, ...options } });
  }

  /** `n` people meet, and Anna starts. Resolves once all are asked. */
  async ask(n) {
    const people = (await this.meet(n)).map(asked);
    await this.wait(people[0].table.start());
    await this.until(() => people.every(({ answer }) => answer));
    return people;
  }

  /** Somebody knocks. Resolves once it and all `members` show the same digits. */
  async knockAndCompare(name, members) {
    const newcomer = await this.knock(name, members, asked);
    await this.untilSame(newcomer, members);
    return newcomer;
  }

  untilSame(newcomer, members) {
    const isSame = (member) => knockAt(member, newcomer)?.digits === digitsAt(newcomer);
    return this.until(() => digitsAt(newcomer) !== undefined && members.every(isSame));
  }

  untilBreak(people) {
    const isIn = ({ status, group }) =>
      status.state === 'break' && group.tally.speakers.size === people.length;
    return this.until(() => people.every((one) => one.names.length === people.length && isIn(one)));
  }

  /** Cuts the power of these people, and returns their keys for a liar's use. */
  async seize(people) {
    const keys = await Promise.all(people.map((one) => this.keyOf(one)));
    for (const one of people) one.kill();
    return keys;
  }

  /** A change of seats that names `last` as its origin. */
  changeOf(last, fields) {
    return {
      ...last,
      number: last.number + 1,
      isChange: true,
      origin: listIdOf(this.parsed, last),
      ...fields,
    };
  }

  subjectAt(list, knock) {
    return subjectOf(listIdOf(this.parsed, list), knock);
  }

  nonce() {
    return toHex(this.world.prng.bytes(32));
  }

  listen() {
    const { options, platform } = new Device('listener', this).boot();
    const [ignore, onOther] = [
      async () => {},
      async (bytes) => void this.heard.push(decodeCodeMessage(bytes)),
    ];
    const door = new Door(options, this.parsed, platform);
    door.open({ isPaused: () => false, onHello: ignore, onCertificate: ignore, onOther });
  }

  /** Sends a message about codes, signed if there is a key. */
  async say(message, key) {
    this.door.send(key ? await signCodeMessage(this.parsed, key, message) : encodeCodeMessage(message));
  }

  /** A stranger copies the names of `truth`, and makes digits with a newcomer. Returns his list and its keys. */
  async mislead(newcomer, truth) {
    const list = { ...truth, seats: truth.seats.map(({ name }) => falseSeat(name)) };
    const keys = truth.seats.map(({ name }) => falseKey(name));
    const [subject, nonces] = [this.subjectAt(list, holderOf(newcomer)), keys.map(() => this.nonce())];
    for (let step = 0; step < 50 && digitsAt(newcomer) === undefined; step++) {
      await this.forge(list);
      for (const [place, key] of keys.entries())
        await this.say(
          { kind: 'commit', subject, place, commitment: commitmentOf(subject, nonces[place]) },
          key,
        );
      await this.say({ kind: 'reveal', subject, nonces });
      await this.pass(100);
    }
    return { list, keys };
  }

  /** What `device` sends at the door while `work` runs. */
  async trafficOf(device, work) {
    const sent = { packets: 0, bytes: 0 };
    this.relay = (packet) => {
      if (packet.to === 'door' && packet.from === device)
        Object.assign(sent, { packets: sent.packets + 1, bytes: sent.bytes + packet.bytes.length });
      this.deliver(packet);
    };
    await work();
    return { ...sent };
  }
}
