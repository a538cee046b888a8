// The three methods. They follow the first rule of docs/guides/signing.md: one run, unanimous, in memory, under a new name.
import { createHash, randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  createMemoryRelay,
  type GroupOptions,
  type JoinedGroup,
  joinGroup,
  type QuorumcastError,
  webSocketTransport,
} from 'quorumcast/group';
import { exchange, IncompleteError, type Received, type Round } from '../signing/exchange.ts';
import { readKey, useName } from './folder.ts';
import { failure, type Params } from './json-rpc.ts';
import { bytesOf, invalid, privateMessagesOf, textsOf, timeoutOf } from './params.ts';

const RULES = { storage: 'memory', unanimous: true, quotaBytes: 2 ** 24, payloadBytes: 2 ** 20 } as const;
const SESSION_TOPIC = 'session id';
const [ROUND_MS, CLOSE_MS, RELAY_MS, STOP_MS, CHECK_MS] = [120_000, 60_000, 10_000, 1_000, 500];

export class Member {
  isClosed = false;
  readonly #dir: string;
  /** A finished round would return its old messages at once, as if the peers had sent them again. */
  readonly #finishedTopics = new Set<unknown>([SESSION_TOPIC]);
  #group: JoinedGroup | undefined;

  constructor(dir: string) {
    this.#dir = dir;
  }

  readonly join = async (params: Params): Promise<object> => {
    const timeoutMs = timeoutOf(params, ['name', 'members', 'relays'], ROUND_MS);
    if (this.#group !== undefined) throw invalid('a process serves one run, and this one has joined');
    const { name, members } = params as Pick<GroupOptions, 'name' | 'members'>;
    const options = { name, members, key: readKey(this.#dir), ...RULES };
    // A mistake must not use up the name. So the options are first tried without any network, and then the relays alone.
    await (await joinGroup({ ...options, transport: createMemoryRelay() })).close();
    const [first, ...others] = await checkedRelays(params.relays, Math.min(timeoutMs, RELAY_MS));
    useName(this.#dir, name);
    const moreTransports = others.map((url) => webSocketTransport(url));
    const group = await joinGroup({ ...options, transport: webSocketTransport(first), moreTransports });
    this.#group = group;
    try {
      // As `newSessionId` in the guide. The group's digest would repeat after a folder is restored.
      const { all } = await round(group, SESSION_TOPIC, { toAll: randomBytes(32) }, timeoutMs);
      const text = JSON.stringify([group.digest, ...Array.from(all.values(), (bytes) => bytes.join())]);
      return {
        self: group.name,
        members: group.members,
        sessionId: createHash('sha256').update(text).digest('base64'),
      };
    } catch (error) {
      await this.stop();
      throw error;
    }
  };

  readonly exchange = async (params: Params): Promise<object> => {
    const timeoutMs = timeoutOf(params, ['topic', 'toAll', 'toEach'], ROUND_MS);
    const [group, { topic, toAll, toEach }] = [this.#group, params];
    if (group === undefined) throw invalid('call `join` first');
    if (this.#finishedTopics.has(topic))
      throw invalid(`each round needs a new topic, other than "${SESSION_TOPIC}"`);
    const others = group.members.filter((name) => name !== group.name);
    const messages = {
      ...((toAll ?? null) !== null && { toAll: bytesOf(toAll, '`toAll`') }),
      ...((toEach ?? null) !== null && { toEach: privateMessagesOf(toEach, others) }),
    };
    const { all, mine } = await round(group, topic as string, messages, timeoutMs);
    this.#finishedTopics.add(topic);
    return { all: textsOf(all), mine: textsOf(mine) };
  };

  readonly close = async (params: Params): Promise<object> => {
    const timeoutMs = timeoutOf(params, [], CLOSE_MS);
    const report = await this.#group?.close({ timeoutMs, waitForAbsent: true });
    this.isClosed = true;
    return { leftBehind: report?.leftBehind ?? [] };
  };

  /** Tells the peers that this member has gone, without waiting for them. */
  async stop(): Promise<void> {
    await Promise.race([this.#group?.close({ timeoutMs: STOP_MS }), sleep(2 * STOP_MS)]);
    this.#group = undefined;
  }
}

/** Returns the URLs once one of them answers. */
async function checkedRelays(urls: unknown, withinMs: number): Promise<readonly [string, ...string[]]> {
  if (
    !Array.isArray(urls) ||
    urls.length === 0 ||
    urls.length > 4 ||
    urls.some((url) => typeof url !== 'string')
  )
    throw invalid('`relays` must be a list of one to four URLs');
  const transports = urls.map((url) => webSocketTransport(url));
  const stops = transports.map((transport) => transport.listen(() => undefined, 'probe'));
  try {
    for (const endMs = performance.now() + withinMs; performance.now() < endMs; await sleep(20))
      if (transports.some((transport) => transport.status().connected)) return urls as [string, ...string[]];
    throw failure(
      'ERR_RELAY',
      `no relay answers: ${transports.map((transport) => transport.status().reason).join('; ')}`,
    );
  } finally {
    for (const stop of stops) stop();
  }
}

/** One round, which fails early if a peer has closed, since every round needs every member. */
async function round(
  group: JoinedGroup,
  topic: string,
  messages: Round,
  timeoutMs: number,
): Promise<Received> {
  const over = new AbortController();
  const timer = setTimeout(() => over.abort(), timeoutMs);
  let closed: readonly string[] = [];
  const watch = setInterval(() => {
    // This gives what the peer has sent last one more interval to be read.
    if (closed.length > 0) over.abort();
    const { reasons } = group.status();
    closed = group.members.filter((name) => reasons.includes(`${name} has closed`));
  }, CHECK_MS);
  try {
    return await exchange(group, topic, { ...messages, signal: over.signal });
  } catch (error) {
    if (error instanceof TypeError || error instanceof RangeError) throw invalid(error.message);
    if ((error as QuorumcastError).code === 'ERR_IDEMPOTENCY_CONFLICT')
      throw invalid('a round that is tried again must have the same messages');
    if (!(error instanceof IncompleteError)) throw error;
    const problem = topic === SESSION_TOPIC ? 'not all members have joined' : error.message;
    // These are the sentences about a peer's link, such as that it has other settings.
    const isNews = (reason: string): boolean =>
      !problem.includes(reason) && group.members.some((name) => reason.startsWith(`${name} `));
    const { reasons } = group.status();
    const message = [problem, ...(topic === SESSION_TOPIC ? reasons : reasons.filter(isNews))].join('. ');
    throw failure(closed.length > 0 ? 'ERR_PEER_CLOSED' : 'ERR_TIMEOUT', message, {
      missing: error.missing,
      closed,
    });
  } finally {
    clearTimeout(timer);
    clearInterval(watch);
  }
}
