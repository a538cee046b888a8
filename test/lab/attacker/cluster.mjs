// Members of `quorumcast/protocols` with disks, links and a clock, written after docs/reference/formats/wire.md and docs/design/broadcast.md#streams:
// nothing here is the simulator's, so that a mistake of one is not the mistake of both.
import { createHash } from 'node:crypto';

/** @typedef {typeof import('../../../dist/protocols.js')} Api */
/** @typedef {import('../../../dist/protocols.js').MemberMessage} Message */
/** @typedef {import('../../../dist/protocols.js').MemberEffect} Effect */
/** @typedef {import('../../../dist/protocols.js').NodeId} NodeId */
/** @typedef {import('../../../dist/protocols.js').Digest} Digest */
/** @typedef {Extract<Effect, { kind: 'deliver' }>} Delivery */
/** @typedef {Extract<Effect, { kind: 'said' }>} Said */

export const text = (/** @type {string} */ words) => new TextEncoder().encode(words);
/** @type {import('../../../dist/protocols.js').Sha256} */
const sha256 = (...parts) => {
  const hash = createHash('sha256');
  for (const part of parts) hash.update(part);
  return new Uint8Array(hash.digest());
};
/** By committee size: making one takes as long as a run. @type {Map<number, import('../../../dist/protocols.js').ErasureCode>} */
const coders = new Map();
const same = (/** @type {Uint8Array} */ a, /** @type {Uint8Array} */ b) => Buffer.compare(a, b) === 0;

/** What survives a member, and all that it delivered. It keeps everything, so nobody ever has a reason to skip. */
class Disk {
  /** @type {Map<string, Uint8Array>} */ kept = new Map();
  /** @type {Map<string, Said[]>} */ said = new Map();
  /** @type {Delivery[][]} */ delivered;
  /** Where own messages go on. */ own = { nextInstance: 1, nextSeq: 1 };

  /** @param {number} n */
  constructor(n) {
    this.delivered = Array.from({ length: n }, () => []);
  }

  /** What a member that starts again has of its former life. @returns {import('../../../dist/protocols.js').MemberMemory} */
  memory() {
    const streams = this.delivered.map((all) => {
      const last = all.at(-1);
      return last === undefined
        ? { base: 1, nextSeq: 1 }
        : { base: last.instance + 1, nextSeq: last.firstSeq + last.count };
    });
    const open = [...this.said.values()].flatMap((all) => {
      const { sender, instance } = /** @type {Said} */ (all[0]);
      if (instance < (streams[sender]?.base ?? 1)) return [];
      return [{ sender, instance, said: all.flatMap((said) => this.#asSaid(said, all)) }];
    });
    return { streams, own: this.own, open };
  }

  /** @param {Said} said @param {readonly Said[]} all @returns {import('../../../dist/protocols.js').InstanceMessage[]} */
  #asSaid({ statement, digest }, all) {
    const payload = this.bytesOf(digest);
    if (statement === 'initial') return payload === undefined ? [] : [{ kind: 'initial', payload }];
    const isOwn = all.some((other) => other.statement === 'initial');
    if (statement === 'ready' || isOwn || payload === undefined) return [{ kind: statement, digest }];
    return [
      { kind: 'payload', payload },
      { kind: 'echo', digest },
    ];
  }

  /** @param {Digest} digest */
  bytesOf(digest) {
    return this.kept.get(Buffer.from(digest).toString('latin1'));
  }
}

/**
 * A cluster of correct members, and places that an attacker speaks for. Links are first in, first out; one that breaks
 * loses what is under way.
 */
export class AttackedCluster {
  #api;
  /** Of every member. @type {Omit<import('../../../dist/protocols.js').MemberOptions, 'self'>} */ #options;
  /** What went wrong, in words. @type {string[]} */ wrong = [];
  ticks = 0;
  /** How many messages arrive between two ticks at most. */ pace = Number.POSITIVE_INFINITY;
  /** By `from * n + to`: what is under way; undefined: the link is down. @type {(Message[] | undefined)[]} */ #links;
  /** Links over which something is under way, each once. @type {number[]} */ #busy = [];
  /** What is sent that way is lost. @type {Set<number>} */ #deaf = new Set();

  /**
   * `below`: a random number, 0 <= it < n.
   *
   * @param {Api} api
   * @param {{ n: number, liars: readonly number[], below: (n: number) => number } & Pick<import('../../../dist/protocols.js').MemberOptions, 'form' | 'limits' | 'coding'>} how
   */
  constructor(api, { n, liars, form, limits, coding, below }) {
    const committee = new api.Committee(n, api.faultyMax(n));
    this.#api = api;
    this.committee = committee;
    this.below = below;
    this.hasher = new api.PayloadHasher(sha256, new Uint8Array(32));
    const options = { committee, form, limits, hasher: this.hasher, ...(coding && { coding }) };
    this.#options = options;
    this.coder = coders.get(n) ?? new api.ErasureCode(committee.quorums.dataShards, n);
    coders.set(n, this.coder);
    this.disks = committee.ids.map(() => new Disk(n));
    this.members = committee.ids.map((self) =>
      liars.includes(self) ? undefined : new api.Member({ ...options, self }),
    );
    this.correct = committee.ids.filter((id) => !liars.includes(id));
    this.#links = new Array(n * n);
    /** Told of what the attacker's members are sent. @type {(from: NodeId, to: NodeId, message: Message) => void} */
    this.overhear = () => {};
  }

  /** The code word of a payload in one instance. @param {NodeId} sender @param {number} instance @param {Uint8Array} payload */
  codeWord(sender, instance, payload) {
    const { k, n } = this.coder;
    const digestOf = (/** @type {number} */ length, /** @type {Digest} */ root) =>
      this.hasher.codeWord(sender, instance, { k, n, length }, root);
    return new this.#api.Coding({ code: this.coder, sha256: this.hasher.sha256, digestOf }).encode(payload);
  }

  /** Links exactly those of which `linked` is true. Every other link breaks, and so does one that loses something. @param {(a: NodeId, b: NodeId) => boolean} linked */
  link(linked) {
    const { n, ids } = this.committee;
    const pairs = ids.flatMap((a) => ids.slice(a + 1).map((b) => /** @type {const} */ ([a, b])));
    for (const [a, b] of pairs) {
      const isUp = this.#links[a * n + b] !== undefined;
      const loses = this.#deaf.has(a * n + b) || this.#deaf.has(b * n + a);
      if (!isUp || (linked(a, b) && !loses)) continue;
      this.#links[a * n + b] = this.#links[b * n + a] = undefined;
      this.members[a]?.linkDown(b);
      this.members[b]?.linkDown(a);
    }
    for (const [a, b] of pairs) {
      if (this.#links[a * n + b] !== undefined || !linked(a, b)) continue;
      for (const key of [a * n + b, b * n + a]) {
        this.#links[key] = [];
        this.#deaf.delete(key);
      }
      const wireVersion = this.below(4) === 0 ? undefined : 13;
      this.#turn(a, (member) => member.linkUp(b, wireVersion));
      this.#turn(b, (member) => member.linkUp(a, wireVersion));
    }
  }

  /** Ends a member and starts it again from its disk, without links. What its application handed it has to be on its way. @param {NodeId} id */
  restart(id) {
    const { n, ids } = this.committee;
    const [member, disk] = [this.members[id], this.disks[id]];
    if (member === undefined || disk === undefined || member.pending.messages > 0) return;
    for (const peer of ids) {
      if (this.#links[id * n + peer] === undefined) continue;
      this.#links[id * n + peer] = this.#links[peer * n + id] = undefined;
      this.members[peer]?.linkDown(id);
    }
    const memory = disk.memory();
    this.members[id] = new this.#api.Member({ ...this.#options, self: id }, memory);
    this.#turn(id, (again) => again.restore(memory));
  }

  /** What `from` sends `to` is lost from now on, until they are linked anew. @param {NodeId} from @param {NodeId} to */
  deafen(from, to) {
    this.#deaf.add(from * this.committee.n + to);
  }

  /** @param {NodeId} from @param {NodeId} to @param {Message} message */
  send(from, to, message) {
    const key = from * this.committee.n + to;
    const queue = this.#links[key];
    if (queue === undefined || this.#deaf.has(key)) return;
    if (queue.push(message) === 1) this.#busy.push(key);
  }

  /** What is under way arrives, one link or another first: all of it, or as much as the pace allows. */
  settle() {
    const { n } = this.committee;
    for (let steps = 0; this.#busy.length > 0 && steps < this.pace; steps += 1) {
      if (steps > 200_000) throw new Error('it comes to no end');
      const at = this.below(this.#busy.length);
      const key = this.#busy[at] ?? 0;
      const queue = this.#links[key];
      const message = queue?.shift();
      if (queue === undefined || queue.length === 0) this.#busy.splice(at, 1);
      if (message === undefined) continue;
      const [from, to] = [this.committee.member(Math.floor(key / n)), this.committee.member(key % n)];
      if (this.members[to] === undefined) this.overhear(from, to, message);
      else this.#turn(to, (member) => member.handle(from, message));
    }
  }

  /** Fifty milliseconds, and all that comes of them. */
  tick() {
    this.ticks += 1;
    for (const id of this.correct) this.#turn(id, (member) => member.tick());
    this.settle();
  }

  /** @param {NodeId} id @param {Uint8Array} message */
  submit(id, message) {
    this.#turn(id, (member) => {
      member.submit(message);
      return [];
    });
  }

  /** @param {NodeId} id @param {(member: import('../../../dist/protocols.js').Member) => readonly Effect[]} calls */
  #turn(id, calls) {
    const member = this.members[id];
    if (member === undefined) return;
    const effects = [...calls(member), ...member.flush()];
    for (const effect of effects) this.#store(id, effect);
    for (const effect of effects) {
      if ('to' in effect) {
        for (const message of this.#said(id, effect)) {
          this.#holdAgainst(id, message);
          this.send(id, effect.to, message);
        }
      } else if (effect.kind === 'fault' && this.correct.includes(effect.accused))
        this.wrong.push(`p${id} accuses p${effect.accused}, which is correct, of ${effect.code}`);
    }
  }

  /** No correct member says anything about a correct sender that this one did not say first: so such words show a second process. @param {NodeId} id @param {Message} message */
  #holdAgainst(id, message) {
    const isDenied = (
      /** @type {NodeId} */ sender,
      /** @type {number} */ instance,
      /** @type {Digest} */ digest,
    ) => {
      const initial = this.disks[sender]?.said.get(`${sender}:${instance}`)?.[0];
      return this.members[sender] !== undefined && (initial === undefined || !same(initial.digest, digest));
    };
    if (message.kind === 'status') {
      for (const sender of this.correct) {
        const base = message.bases[sender] ?? 1;
        if (base > (this.disks[sender]?.own.nextInstance ?? 1))
          this.wrong.push(
            `p${id} says that it delivered ${base - 1} instances of p${sender}, which said fewer`,
          );
      }
    } else if (message.kind === 'instance') {
      const { sender, instance, body } = message;
      if ('digest' in body && isDenied(sender, instance, body.digest))
        this.wrong.push(`p${id} says ${body.kind} in ${sender}:${instance} for what p${sender} never said`);
    }
  }

  /** @param {NodeId} id @param {Effect} effect */
  #store(id, effect) {
    const disk = this.disks[id];
    if (disk === undefined) return;
    if (effect.kind === 'keep') disk.kept.set(Buffer.from(effect.digest).toString('latin1'), effect.payload);
    else if (effect.kind === 'said') {
      const key = `${effect.sender}:${effect.instance}`;
      const said = disk.said.get(key) ?? [];
      if (said.some(({ statement }) => statement === effect.statement))
        this.wrong.push(`p${id} says ${effect.statement} twice in ${key}`);
      disk.said.set(key, [...said, effect]);
      if (effect.statement === 'initial')
        disk.own = { nextInstance: effect.instance + 1, nextSeq: effect.firstSeq + effect.count };
    } else if (effect.kind === 'deliver') disk.delivered[effect.sender]?.push(effect);
    else if (effect.kind === 'skip')
      this.wrong.push(
        `p${id} skips what p${effect.sender} said before ${effect.instance}, which all others keep`,
      );
  }

  /** What an effect sends, read back from the disk where it has to be. @param {NodeId} id @param {Effect} effect @returns {Message[]} */
  #said(id, effect) {
    if (effect.kind === 'send') return [effect.message];
    const disk = this.disks[id];
    if (disk === undefined || !('sender' in effect)) return [];
    const { sender } = effect;
    const delivered = disk.delivered[sender] ?? [];
    const about = (/** @type {number} */ instance, /** @type {any} */ body) =>
      /** @type {Message} */ ({ kind: 'instance', sender, instance, body });
    if (effect.kind === 'recall-payload') {
      const found = delivered[effect.instance - 1];
      if (found === undefined || !same(found.digest, effect.digest)) return [];
      const payload = disk.bytesOf(found.digest) ?? found.payload;
      return [about(effect.instance, { kind: 'payload', payload })];
    }
    if (effect.kind === 'recall-range') return this.#range(id, effect);
    if (effect.kind === 'recall-count') {
      const { instance } = effect;
      const messages = delivered.slice(0, instance - 1).reduce((sum, { count }) => sum + count, 0);
      return [{ kind: 'history', sender, instance, body: { kind: 'count', messages } }];
    }
    if (effect.kind !== 'recall') return [];
    return delivered.slice(effect.from - 1, effect.until - 1).flatMap(({ instance, digest, payload }) => {
      const done = about(instance, { kind: 'done', digest });
      if (!effect.full) return [done];
      const echoed = disk.said.get(`${sender}:${instance}`)?.find(({ statement }) => statement === 'echo');
      const echo = echoed === undefined ? [] : [about(instance, { kind: 'echo', digest: echoed.digest })];
      return [...(sender === id ? this.#begun(id, instance, digest, payload, effect.to) : []), ...echo, done];
    });
  }

  /** What was delivered in some instances, and the payloads, as many as are asked for. @param {NodeId} id @param {Extract<Effect, { kind: 'recall-range' }>} effect @returns {Message[]} */
  #range(id, { sender, from, until, bytes: bytesMax }) {
    const disk = this.disks[id];
    const found = (disk?.delivered[sender] ?? []).slice(from - 1, until - 1);
    const payloads = found.map(({ digest, payload }) => disk?.bytesOf(digest) ?? payload);
    let bytes = 0;
    let count = 0;
    if (bytesMax === 0) count = found.length;
    else
      for (const { length } of payloads) {
        if (count > 0 && bytes + length > bytesMax) break;
        bytes += length;
        count += 1;
      }
    const digests = new Uint8Array(Buffer.concat(found.slice(0, count).map(({ digest }) => digest)));
    /** @type {Message[]} */
    const said = [{ kind: 'catch-up', sender, instance: from, body: { kind: 'digests', digests, bytes } }];
    if (bytes === 0) return said;
    return [
      ...said,
      ...payloads.slice(0, count).map((payload, index) => {
        const body = /** @type {const} */ ({ kind: 'payload', payload });
        return /** @type {const} */ ({ kind: 'instance', sender, instance: from + index, body });
      }),
    ];
  }

  /** How an own instance began. @param {NodeId} id @param {number} instance @param {Digest} digest @param {Uint8Array} payload @param {NodeId} to @returns {Message[]} */
  #begun(id, instance, digest, payload, to) {
    const about = /** @type {const} */ ({ kind: 'instance', sender: id, instance });
    if (same(this.hasher.digest(id, instance, payload), digest))
      return [{ ...about, body: { kind: 'initial', payload } }];
    const shard = this.codeWord(id, instance, payload).shardOf(to);
    return [
      { ...about, body: { kind: 'dispersal', digest, length: payload.length } },
      { ...about, body: shard },
    ];
  }
}
