// A lobby in virtual time, with a relay that a test controls.
import { parseInvitation } from '../../../src/group/lobby/invitation.ts';
import { decodeMessage, openPacket, sealPacket, signMessage } from '../../../src/group/lobby/messages.ts';
import { invite, openLobby } from '../../../src/group/lobby/open.ts';
import { PLATFORM } from '../../../src/group/platforms/node.ts';
import { GroupWorld } from '../../../src/lab/virtual/group-world.ts';

/** For tests of the lobby alone: the list becomes final, and no group starts. */
const undecided = () => new Promise(() => {});

/** Resolves to a meeting whose host, Anna, has a seat. */
export async function meet(invitationOptions = {}, hostOptions = {}) {
  const world = new GroupWorld(0, 1);
  const cipher = PLATFORM.cipher();
  const random = (length) => world.prng.bytes(length);
  const listeners = new Set();
  /** Every packet that the relay has seen. */
  const packets = [];

  function deliver({ room, to, packet }) {
    world.after(10, () => {
      for (const { device, onPacket, ...at } of listeners) {
        if (at.room !== room || at.self !== to || device.isOffline) continue;
        device.receivedBytes += packet.length;
        onPacket(packet);
      }
    });
  }

  /** Its files outlive its processes. `beforeWrite` may throw, or never resolve. Groups stay in memory. */
  function newDevice() {
    const files = new Map();
    const device = { files, isOffline: false, receivedBytes: 0, timerStepMs: 0, beforeWrite: () => {} };
    const after = (ms, run) => {
      const step = device.timerStepMs;
      return world.after(step === 0 ? ms : Math.ceil((world.nowMs + ms) / step) * step - world.nowMs, run);
    };
    device.platform = {
      ...PLATFORM,
      random,
      clock: {
        nowMs: () => world.nowMs,
        wallMs: () => world.nowMs,
        soon: (run) => world.after(0, run),
        after,
      },
      hasStorage: async ({ id }) => files.has(id),
      async openStorage({ id }) {
        const write = async (_, text) => {
          await device.beforeWrite(text);
          files.set(id, text);
        };
        if (!id.startsWith('lobby-')) files.set(id, '');
        const durable = id.startsWith('lobby-')
          ? { files: { read: async () => files.get(id), write } }
          : undefined;
        const held = { durable, release: async () => {} };
        if (durable !== undefined) device.held = held;
        return held;
      },
      deleteStorage: async ({ id }) => void files.delete(id),
    };
    device.transport = (room) => ({
      send(to, packet) {
        if (device.isOffline) return;
        packets.push({ room, to, packet, device });
        meeting.relay(packets.at(-1));
      },
      listen(onPacket, self, cardFor) {
        device.cards = { ...device.cards, [self]: cardFor };
        const listener = { room, self, onPacket, device };
        listeners.add(listener);
        return () => void listeners.delete(listener);
      },
    });
    return device;
  }

  const hostDevice = newDevice();
  const invitation = await invite({ storage: 'disk', ...invitationOptions }, hostDevice.platform);
  const parsed = parseInvitation(invitation);

  /** Resolves to a lobby, with its device and short forms of its status. */
  async function enter(name, { device = newDevice(), ...options } = {}) {
    const common = { invitation, name, storage: 'disk', transport: device.transport, confirm: undecided };
    const lobby = await world.wait(
      openLobby(
        { ...common, ...options, group: { payloadBytes: 2 ** 20, ...options.group } },
        device.platform,
      ),
    );
    return {
      ...lobby,
      device,
      names: () => lobby.status().seats.map((seat) => seat.name),
      /** The state, or the reason why the lobby has ended. */
      outcome: () =>
        (lobby.status().state === 'ended' && lobby.status().error?.reason) || lobby.status().state,
      async reload(again = {}) {
        await world.wait(lobby.close());
        return enter(again.name, { device, ...options, ...again });
      },
    };
  }

  const meeting = {
    world,
    invitation,
    packets,
    deliver,
    /** What the relay does with each packet. */
    relay: deliver,
    newDevice,
    enter,
    /** Seats these guests, one after the other. */
    async seat(names, options) {
      const guests = [];
      for (const name of names) {
        guests.push(await enter(name, options));
        await meeting.until(() => guests.at(-1).outcome() === 'seated');
      }
      return guests;
    },
    async until(isDone, withinMs = 30_000) {
      if (!(await world.until(isDone, withinMs))) throw new Error(`not within ${withinMs} ms: ${isDone}`);
    },
    /** The messages that have been sent in the lobby's room. */
    messages: () =>
      packets.flatMap(({ room, packet }) =>
        room.endsWith('-lobby') ? decodeMessage(openPacket(parsed, cipher, packet)) : [],
      ),
    /** Sends what somebody with the link and this key can send. */
    async forge(key, message, to = message.kind === 'request' ? 'host' : 'guests') {
      const signed = await signMessage(parsed, key, message);
      deliver({ room: `${parsed.room}-lobby`, to, packet: sealPacket(parsed, cipher, random, signed) });
    },
  };
  meeting.host = await enter('Anna', { device: hostDevice, ...hostOptions });
  return meeting;
}
