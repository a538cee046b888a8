// What people and liars do at a table in virtual time.
import { expect } from 'vitest';
import { Device } from '../../../../src/campaigns/tables/device.ts';
import { Evening, onePoint } from '../../../../src/campaigns/tables/evening.ts';
import { parseInvitation } from '../../../../src/group/lobby/invitation.ts';
import { groupOptionsOf } from '../../../../src/group/lobby/options.ts';
import { transportsFor } from '../../../../src/group/lobby/relays.ts';
import { openKey } from '../../../../src/group/lobby/stored-key.ts';
import { statementOf } from '../../../../src/group/lobby/table/certificate.ts';
import { Door } from '../../../../src/group/lobby/table/door.ts';
import { encodeTableMessage } from '../../../../src/group/lobby/table/messages.ts';
import { successorOf } from '../../../../src/group/lobby/table/seating.ts';
import { groupRosterOf, roomsFor } from '../../../../src/group/lobby/table/sitting.ts';
import { Tally } from '../../../../src/group/lobby/table/tally.ts';
import { startGroup } from '../../../../src/group/start.ts';
import { allowReserved, RESERVED_PREFIX } from '../../../../src/node/calls/reserved.ts';
import { deferred } from '../../../../src/node/promises/deferred.ts';

export { onePoint };

export const never = () => new Promise(() => {});

/** The points of the seat of `device`, as `reader` shows them. */
export const pointsOf = (device, reader = device) => reader.status.result?.scores[device.status.member] ?? 0;

/** Leaves the questions of `confirm` open. The returned function answers the latest. */
export function hesitate(device) {
  let resolveLatest = (_isAccepted) => {};
  device.accepts = () =>
    new Promise((resolve) => {
      resolveLatest = resolve;
    });
  return (isAccepted) => resolveLatest(isAccepted);
}

/** Rules under which each game waits at its start until `release`, which lets all later games run too. */
export function heldGames() {
  const { promise, resolve } = deferred();
  return { release: resolve, rules: (...call) => promise.then(() => onePoint(...call)) };
}

export class Scene extends Evening {
  #door;

  get parsed() {
    return parseInvitation(this.invitation);
  }

  wait(work) {
    return this.world.wait(work, 120_000);
  }

  pass(ms) {
    return this.world.pass(ms);
  }

  /** Somebody opens the link, and types a name. Resolves once `members` show the knock. */
  async knock(name, members, prepare = () => {}) {
    const device = this.device(name);
    prepare(device);
    await device.open({ name });
    await this.untilShown(device, members);
    return device;
  }

  async untilShown(device, members) {
    const shows = ({ status }) => status.knocks.some(({ code }) => code === device.status.code);
    await this.until(() => members.every(shows));
    device.code = device.status.code;
  }

  approve(voters, ...newcomers) {
    return this.wait(
      Promise.all(voters.flatMap(({ table }) => newcomers.map(({ code }) => table.approve(code)))),
    );
  }

  /** Somebody knocks, and all `members` approve. */
  async admit(name, members, prepare) {
    const device = await this.knock(name, members, prepare);
    await this.approve(members, device);
    return device;
  }

  remove(voters, name) {
    return this.wait(Promise.all(voters.map((voter) => voter.table.remove(voter.memberOf(name)))));
  }

  ready(people, plays) {
    return this.wait(Promise.all(people.map(({ table }) => table.ready(plays))));
  }

  leave(...people) {
    return this.wait(Promise.all(people.map(({ table }) => table.leave())));
  }

  expectOneHistory() {
    expect(this.forks()).toEqual([]);
  }

  expectNothingLogged() {
    expect(this.devices.flatMap(({ logged }) => logged)).toEqual([]);
  }

  /** What a dishonest person can read on its own device. */
  keyOf(device) {
    return openKey(device.record.key);
  }

  /** The door, as anybody with the link has it. */
  get door() {
    if (this.#door === undefined) {
      const { options, platform } = new Device('stranger', this).boot();
      this.#door = new Door(options, this.parsed, platform);
      this.#door.open({
        isPaused: () => false,
        yields: () => 0,
        onHello: async () => {},
        onCertificate: async () => {},
      });
    }
    return this.#door;
  }

  /** A successor of `sitting` that claims 999 games. */
  falseSuccessorOf(sitting) {
    return successorOf(this.parsed, sitting, new Tally(sitting), { result: '{"games":999,"scores":{}}' });
  }

  /** Shows a sitting at the door, with the signatures of `keys` by their places in `signers`. */
  async forge(sitting, signers = sitting, keys = []) {
    const signatures = [];
    for (const key of keys) {
      const at = signers.seats.findIndex((seat) => seat.publicKey === key.publicKey);
      signatures.push({ at, signature: await key.sign(statementOf(this.parsed, sitting)) });
    }
    this.door.show({ sitting, signatures });
  }

  /** Replaces a person's page by bare access to its current group. */
  async takeOver(device) {
    await this.wait(device.table.close());
    const [key, sitting] = [await this.keyOf(device), device.storedSitting];
    const { options, platform } = device.boot();
    const roster = groupRosterOf(this.parsed, sitting);
    const transports = transportsFor(options, roomsFor(this.parsed, roster.fingerprint), '');
    const { promise: parts, resolve: onStarted } = deferred();
    await this.wait(
      startGroup({ ...groupOptionsOf(options, roster, key), ...transports }, platform, { onStarted }),
    );
    const { node } = await parts;
    const send = (bytes) => this.wait(node.broadcast(allowReserved(bytes)));
    return {
      key,
      sitting,
      say: (message) => send(encodeTableMessage(message)),
      sayBytes: (bytes) => send(Uint8Array.of(...RESERVED_PREFIX, 0x85, 1, ...bytes)),
    };
  }
}
