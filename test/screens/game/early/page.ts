/** A member that plays a game with `runGame`, while a test watches what it sends, holds back its marks, or lies in its name. */

import { bytesEqualAt, concatBytes } from '../../../../src/base/bytes.ts';
import { channelFrame, channelMessageIn } from '../../../../src/base/codec/channel-frame.ts';
import { FRAME_HEADER_BYTES, FRAME_KIND } from '../../../../src/base/codec/frame.ts';
import { encodeUtf8 } from '../../../../src/base/utf8.ts';
import { ASK_CHANNEL, ASK_MARKER } from '../../../../src/group/ask/ask-runner.ts';
import { decodePromise, encodePromise } from '../../../../src/group/ask/promise-message.ts';
import type { GroupParts } from '../../../../src/group/parts.ts';
import { ROUND_MARKER } from '../../../../src/group/rounds/round-runner.ts';
import {
  type GroupCode,
  type GroupProcess,
  type GroupWorld,
  NODE_CODE,
  type ProcessOptions,
} from '../../../../src/lab/virtual/group-world.ts';
import { allowReserved } from '../../../../src/node/calls/reserved.ts';
import { type AskMessage, decodeAsk, encodeAsk } from '../../../../src/protocol/ask/codec.ts';
import { TotalOrder } from '../../../../src/protocol/order/total-order.ts';
import { decodeRound } from '../../../../src/protocol/rounds/codec.ts';
import { questionOf } from '../../../../src/protocol/rounds/held-draws.ts';
import { runGame } from '../../../../src/screens/game/run-game.ts';
import type { Schema } from '../../../../src/screens/game/types.ts';

/** What bears on whether the answers of a question can still change, or shows a secret. */
export type Sent = 'promise' | 'late' | 'key' | 'points';

/** The parts of another build that a page runs: a release, or a copy with a planted bug. */
export interface Build {
  readonly code: GroupCode;
  readonly allowReserved: typeof allowReserved;
  readonly TotalOrder: typeof TotalOrder;
  readonly runGame: typeof runGame;
}

export interface PageOptions extends ProcessOptions {
  readonly build?: Build | undefined;
  /** While this is true, the page sends no marks. If all do so, messages are delivered but not ordered. */
  readonly isMute?: () => boolean;
  /** `question` is an id. It can be called several times for one message. */
  readonly onSent?: (sent: Sent, question: string) => void;
}

export type MovesPage = GroupProcess & Build;

const THIS_BUILD: Build = { code: NODE_CODE, allowReserved, TotalOrder, runGame };

export const ANY_MOVE: Schema<unknown> = { '~standard': { validate: (value) => ({ value }) } };

/** `load` imports a module by its path below `dist/`. */
export async function buildFrom(load: (path: string) => unknown): Promise<Build> {
  const paths = [
    'lab/virtual/group-world.js',
    'node/calls/reserved.js',
    'protocol/order/total-order.js',
    'screens/game/run-game.js',
  ];
  const { NODE_CODE, allowReserved, TotalOrder, runGame } = Object.assign(
    {},
    ...(await Promise.all(paths.map(load))),
  );
  return { code: NODE_CODE, allowReserved, TotalOrder, runGame };
}

/** The group has a quota, as at a table. As with `GroupWorld.launch`, the caller advances time. */
export async function launchPage(world: GroupWorld, id: number, given: PageOptions = {}): Promise<MovesPage> {
  const { build = THIS_BUILD, isMute = () => false, onSent = () => undefined, ...options } = given;
  function awaits(this: TotalOrder, speaking?: boolean): ReturnType<TotalOrder['awaits']> {
    return isMute() ? undefined : Object.getPrototypeOf(this).awaits.call(this, speaking);
  }
  const life = await world.launch(id, {
    quotaBytes: 2 ** 22,
    code: build.code,
    hooks: () => ({ makeOrder: (order) => Object.assign(new build.TotalOrder(order), { awaits }) }),
    onStarted: (parts) => watchSent(parts, onSent),
    ...options,
  });
  return Object.assign(life, build);
}

function watchSent(
  { node, plan, links, asks }: GroupParts,
  onSent: NonNullable<PageOptions['onSent']>,
): void {
  const { committee } = plan.cluster;
  const { publisher } = node.current;
  function read(payload: Uint8Array): void {
    const body = payload.subarray(ASK_MARKER.length);
    const ofAsk = bytesEqualAt(ASK_MARKER, payload, 0) ? decodeAsk(body, committee) : undefined;
    const ofRound = bytesEqualAt(ROUND_MARKER, payload, 0) ? decodeRound(body, committee) : undefined;
    const promised = decodePromise(payload);
    if (promised !== undefined) onSent('promise', promised);
    else if (ofRound?.message.type === 'reveal') onSent('points', questionOf(ofRound.topic) ?? '');
    else if (ofAsk?.message.type === 'late' || ofAsk?.message.type === 'key')
      onSent(ofAsk.message.type, asks.runner.book.idOf(ofAsk.topic));
  }
  const [broadcast, send] = [publisher.broadcast.bind(publisher), links.send.bind(links)];
  publisher.broadcast = (payload, options) => {
    if (typeof payload !== 'string') read(payload);
    return broadcast(payload, options);
  };
  links.send = (peer, frame) => {
    const isOfChannel = frame[FRAME_HEADER_BYTES - 1] === FRAME_KIND.channel;
    const message =
      isOfChannel && channelMessageIn(frame.subarray(FRAME_HEADER_BYTES), node.ports.platform.sha256);
    if (message && message.topic === ASK_CHANNEL) read(message.body);
    return send(peer, frame);
  };
}

export function answerOf(move: unknown): AskMessage {
  return { type: 'answer', text: encodeUtf8(JSON.stringify(move)) };
}

export function entryOf(from: readonly number[], { parts }: GroupProcess): AskMessage {
  const terms = { from: from.map((id) => parts.plan.cluster.committee.member(id)), sealed: false };
  return { type: 'enter', terms, key: new Uint8Array(0) };
}

/** A liar broadcasts any message of `ask`. */
export function say({ parts, allowReserved }: MovesPage, topic: string, message: AskMessage): void {
  void parts.node.broadcast(allowReserved(concatBytes(ASK_MARKER, encodeAsk(topic, message))));
}

/** A liar sends all peers a promise, whatever it has seen or voted. */
export function promiseFalsely({ parts }: GroupProcess, topic: string): void {
  const { node, links, asks } = parts;
  const body = encodePromise(asks.runner.book.idOf(topic));
  for (const { id } of node.peers())
    links.send(id, channelFrame({ topic: ASK_CHANNEL, body }, node.ports.platform.sha256));
}

/** A liar marks a round that is still to come. Its later messages are delivered, but wait behind that mark. It must be mute afterwards. */
export function blockOwnStream({ parts }: GroupProcess): void {
  const { member, orderer } = parts.node.current;
  const seen = parts.plan.cluster.committee.ids.map(() => 0);
  member.mark({ round: (orderer?.roundMax ?? 0) - 1, seen, expected: [], decided: 0, ordered: 0 });
}
