// Whole members in virtual time, of which the last ones lie.
import { concatBytes } from '../../../src/base/bytes.ts';
import { encodeBatch } from '../../../src/base/codec/batch.ts';
import { encodeFrame } from '../../../src/base/codec/message-codec.ts';
import { PayloadHasher, portableSha256 } from '../../../src/base/crypto/digest.ts';
import { encodeUtf8 } from '../../../src/base/utf8.ts';
import { ASK_MARKER, isOfAsk } from '../../../src/group/ask/ask-runner.ts';
import { ROUND_MARKER } from '../../../src/group/rounds/round-runner.ts';
import { GroupWorld } from '../../../src/lab/virtual/group-world.ts';
import { allowReserved } from '../../../src/node/calls/reserved.ts';
import { decodeAsk } from '../../../src/protocol/ask/codec.ts';
import { decodeRound, encodeRound } from '../../../src/protocol/rounds/codec.ts';

export const UNANIMOUS = { unanimous: true };

/** The options of a unanimous member with other entries in its thresholds. */
export function weakened(changes) {
  const shrink = (plan) => {
    Object.assign(plan.cluster.committee.thresholds, changes);
    return plan;
  };
  return { ...UNANIMOUS, shrink };
}

/** Returns an object that gets the `value` or the `error` of a promise. */
export function watch(promise) {
  const seen = {};
  promise.then(
    (value) => Object.assign(seen, { isDone: true, value }),
    (error) => Object.assign(seen, { isDone: true, error }),
  );
  return seen;
}

export const batchOf = (text) => encodeBatch([encodeUtf8(text)]);
export const roundPayload = (topic, message) =>
  allowReserved(concatBytes(ROUND_MARKER, encodeRound(topic, message)));

/** Starts a member that follows the protocol, can send anything besides, and is not stopped by its own lies. */
async function startLiar(world, id, options) {
  const member = await world.start(id, { ...options, hooks: () => ({ participant: (own) => own }) });
  const { links, node, plan } = member.parts;
  const { committee, digest } = plan.cluster;
  const hasher = new PayloadHasher(portableSha256, digest);
  const sendFrames = links.send.bind(links);
  const decode = (payload) =>
    isOfAsk(payload)
      ? decodeAsk(payload.subarray(ASK_MARKER.length), committee)
      : decodeRound(payload.subarray(ROUND_MARKER.length), committee);
  const liar = {
    ...member,
    id,
    /** The messages of rounds and questions that it has delivered. */
    heard: [],
    send: (to, message) => sendFrames(to, encodeFrame(1, message)),
    say: (to, sender, instance, body) => liar.send(to, { kind: 'instance', sender, instance, body }),
    vote(to, sender, instance, payload, kinds = ['echo', 'ready', 'done']) {
      for (const kind of kinds)
        liar.say(to, sender, instance, { kind, digest: hasher.digest(sender, instance, payload) });
    },
    /** From now on it sends only what the test says. */
    mute() {
      links.send = () => true;
    },
    /** Broadcasts the payloads that `change` returns, in the place of each message of a round or a question. */
    rewrite(change) {
      const { publisher } = node.current;
      const broadcast = publisher.broadcast.bind(publisher);
      publisher.broadcast = (payload, more) =>
        change(decode(payload).message.type, payload)
          .map((each) => broadcast(each, more))
          .at(-1);
    },
  };
  const listen = async () => {
    for await (const { sender, seq, payload } of node.deliveries()) {
      const { topic, message } = decode(payload) ?? {};
      liar.heard.push({ sender, seq, topic, ...message });
    }
  };
  watch(listen());
  return liar;
}

/** Connects n members over an honest relay. The `victim` is p00. */
export async function tableOf({ n, liars = 0, options = UNANIMOUS, liarOptions = options }) {
  const world = new GroupWorld(n, 1);
  world.relay = ({ to, packet }) => world.deliver(to, packet, 25);
  const all = [];
  for (let id = 0; id < n; id += 1)
    all.push(await (id < n - liars ? world.start(id, options) : startLiar(world, id, liarOptions)));
  await world.until(() => all.every(({ parts }) => parts.node.state === 'ready'));
  await world.pass(500);
  return {
    world,
    all,
    victim: all[0],
    correct: all.slice(0, n - liars),
    liars: all.slice(n - liars),
    /** The victim loses power, and starts again. */
    async reload() {
      all[0].kill();
      all[0] = await world.start(0, options);
      return all[0];
    },
  };
}
