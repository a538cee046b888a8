import { WIRE_VERSION_MAX } from '../../../src/base/codec/frame.ts';
import { Committee } from '../../../src/base/committee/committee.ts';
import { LIMITS_DEFAULT } from '../../../src/base/committee/limits.ts';
import { faultyMax } from '../../../src/base/committee/quorum.ts';
import { PayloadHasher } from '../../../src/base/crypto/digest.ts';
import { Prng } from '../../../src/base/prng.ts';
import { openMemoryStore } from '../../../src/clusters/host/storage/memory-store.ts';
import { markingBy } from '../../../src/clusters/lab/virtual/false-marks.ts';
import { framesIn } from '../../../src/clusters/lab/virtual-ports/links.ts';
import { nativeSha256 } from '../../../src/host/platform/sha256.ts';
import { deliversWithoutReady } from '../../../src/node/engine/can-wait.ts';
import { Driver } from '../../../src/node/engine/driver.ts';
import { OrderLog } from '../../../src/node/engine/ordering/order-log.ts';
import { Orderer } from '../../../src/node/engine/ordering/orderer.ts';
import { PeerLogs } from '../../../src/node/engine/peer-logs.ts';
import { storedOf } from '../../../src/protocol/member/coding.ts';
import { Member } from '../../../src/protocol/member/member.ts';
import { ORDER_VERSION } from '../../../src/protocol/order/versions.ts';

const nothing = () => undefined;
const fail = (error) => {
  throw error;
};

/**
 * The engines of real members in virtual milliseconds. A test may replace `delayMs`, and `tamper`, which sees each mark of
 * the last member before it is sent. `before`: by member, how many messages it knows were ordered before the epoch.
 * `adversary`: one of the laboratory, which the last member follows.
 */
export class TimedCluster {
  nowMs = 0;
  members = [];
  delayMs = (_from, _to) => 10;
  tamper = (mark, say) => say(mark);
  /** Called when the last member hears the INITIAL of another member's message. */
  overheard = nothing;
  /** Called when a member's command is ordered there. */
  answered = nothing;
  /** For each ordered command of `command`: when it was sent, and how long its sender waited for its index. */
  latencies = [];
  #events = [];
  #due = [];
  #adversary;

  constructor({ n = 4, orderVersion = ORDER_VERSION, before = (_id) => 0, adversary = undefined } = {}) {
    this.#adversary = adversary;
    const committee = new Committee(n, faultyMax(n));
    const limits = { ...LIMITS_DEFAULT, ordered: true };
    const cluster = { committee, limits, epoch: 1, orderVersion, member: (id) => ({ name: `p${id}` }) };
    for (const self of committee.ids) this.members.push(this.#memberOf(cluster, self, before(self)));
    for (const { id, driver } of this.members) {
      for (const peer of committee.ids) if (peer !== id) driver.linkUp(peer, WIRE_VERSION_MAX);
      this.every(50, () => driver.tick(), (id * 37) % 50);
    }
  }

  get last() {
    return this.members.at(-1);
  }

  after(ms, act) {
    const atMs = this.nowMs + ms;
    const later = this.#events.findLastIndex((event) => event.atMs <= atMs) + 1;
    this.#events.splice(later, 0, { atMs, act });
  }

  every(ms, act, firstMs = ms) {
    this.after(firstMs, () => {
      act();
      this.every(ms, act);
    });
  }

  run(ms) {
    const untilMs = this.nowMs + ms;
    for (;;) {
      while (this.#due.length > 0) this.#due.shift()();
      if (this.#events[0].atMs > untilMs) break;
      this.nowMs = this.#events[0].atMs;
      while (this.#events[0].atMs === this.nowMs) this.#events.shift().act();
    }
    this.nowMs = untilMs;
  }

  command(id) {
    this.members[id].sentAtMs.set(this.members[id].driver.submit(Uint8Array.of(1)), this.nowMs);
  }

  /** All members but the last send commands, `gapMs` apart on average. Returns the median time until they are ordered. */
  load(count, gapMs = 20) {
    const prng = new Prng(7);
    this.latencies = [];
    for (let i = 0; i < count; i += 1) {
      this.command(prng.below(this.members.length - 1));
      this.run(gapMs / 2 + prng.below(gapMs));
    }
    for (let waited = 0; this.latencies.length < count; waited += 1) {
      if (waited > 1_000) throw new Error('commands stay unordered');
      this.run(100);
    }
    return this.latencies.toSorted((a, b) => a - b)[count >> 1];
  }

  #memberOf(cluster, self, before) {
    const { committee, limits } = cluster;
    const isLast = self === committee.n - 1;
    const clock = {
      nowMs: () => this.nowMs,
      wallMs: () => this.nowMs,
      soon: (run) => this.#due.push(run),
      after: (ms, run) => this.after(ms, run),
    };
    const store = openMemoryStore({ committee, self, backlog: { messages: Infinity, bytes: Infinity } });
    const hasher = new PayloadHasher(nativeSha256, new Uint8Array(32));
    const about = { committee, self, form: 'early', limits, hasher };
    const member = new Member(about);
    const freeAtMs = committee.ids.map(() => 0);
    const send = (peer, bytes) => {
      const delayMs = this.delayMs(self, peer);
      if (delayMs === Infinity) return true;
      freeAtMs[peer] = Math.max(freeAtMs[peer], this.nowMs + delayMs);
      this.after(freeAtMs[peer] - this.nowMs, () => {
        for (const { body, kind } of framesIn(bytes)) this.members[peer].driver.frame(self, body, kind);
      });
      return true;
    };
    const say = (mark) => {
      member.mark(mark);
      driver.wake();
    };
    const log = new OrderLog();
    log.begin(before);
    const [sentAtMs, cuts] = [new Map(), []];
    const orderer = Orderer.open({
      cluster,
      self,
      store,
      log,
      send,
      member: isLast ? markingBy(member, (mark) => this.tamper(mark, say)) : member,
      memory: store.restored(),
      sha256: nativeSha256,
      soon: clock.soon,
      clock,
      onCut: (_, cut) => cuts.push(cut),
      onOrdered: (sender, _, nextSeq) => {
        for (const [seq, atMs] of sender === self ? sentAtMs : [])
          if (seq < nextSeq && sentAtMs.delete(seq)) {
            this.latencies.push(this.nowMs - atMs);
            this.answered(self);
          }
      },
      onWork: () => driver.wake(),
      onError: fail,
    });
    const handle = member.handle.bind(member);
    if (isLast)
      member.handle = (from, message) => {
        if (message.body?.kind === 'initial' && this.members[from].sentAtMs.size > 0) this.overheard(from);
        return handle(from, message);
      };
    const driver = new Driver(
      {
        clock,
        self,
        member:
          (isLast && this.#adversary?.make({ committee, self, hasher, honest: member, report: nothing })) ||
          member,
        store,
        hasher,
        order: orderer,
        readiesCanWait: deliversWithoutReady(committee, about.form),
        stored: storedOf(about),
        peerLogs: new PeerLogs(store, clock),
        bounds: { committee, limits, epoch: 1 },
        keyRecords: () => [],
        links: { send, queuedBytes: () => 0, isReceiving: () => false, drop: fail, pause: nothing },
        observer: { accepted: nothing, delivered: nothing, fault: nothing, exceeded: nothing, fatal: fail },
      },
      [],
    );
    return { id: self, member, store, log, orderer, driver, sentAtMs, cuts };
  }
}
