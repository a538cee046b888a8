import assert from 'node:assert';
import { describe, expect, test } from 'vitest';
import { encodeBatch } from '../../src/base/codec/batch.ts';
import type { InstanceMessage } from '../../src/base/codec/message.ts';
import type { NodeId } from '../../src/base/committee/committee.ts';
import { PayloadHasher, portableSha256 } from '../../src/base/crypto/digest.ts';
import { openMemoryStore } from '../../src/clusters/host/storage/memory-store.ts';
import { deliveryProblems } from '../../src/node/calls/delivery-problems.ts';
import { LimitViolations } from '../../src/node/calls/limit-violations.ts';
import { StallWatch } from '../../src/node/calls/stall-watch.ts';
import { type Inspectable, inspectMessage, workStatus } from '../../src/node/calls/status.ts';
import type { MemberEffect } from '../../src/protocol/member/effect.ts';
import { Member } from '../../src/protocol/member/member.ts';
import { TestCluster } from '../kit/node.ts';

/** Twenty seconds: four times as long as a stream may stand still. */
const TICKS = 400;
const PAYLOAD = encodeBatch([Uint8Array.of(1)]);

/** Honest members with links among each other and to liars, who say only what a test says in their name. */
class Scene {
  readonly cluster: TestCluster['cluster'];
  readonly ids: readonly NodeId[];
  /** The last f of them. */
  readonly liars: readonly NodeId[];
  readonly members = new Map<NodeId, Member>();
  readonly nodes: readonly Inspectable[];
  readonly #hasher: PayloadHasher;
  /** How often honest members asked somebody to send again. */
  resyncs = 0;

  constructor(n: number) {
    this.cluster = new TestCluster({ members: n }).cluster;
    const { committee, limits, form, digest } = this.cluster;
    this.ids = committee.ids;
    this.liars = committee.ids.slice(n - committee.f);
    this.#hasher = new PayloadHasher(portableSha256, digest);
    for (const self of committee.ids.slice(0, n - committee.f))
      this.members.set(self, new Member({ committee, self, form, limits, hasher: this.#hasher }));
    for (const [id, member] of this.members)
      for (const peer of committee.ids) if (peer !== id) this.#carry(id, member.linkUp(peer));
    const bases = committee.ids.map(() => 1);
    for (const liar of this.liars)
      for (const [id, member] of this.members)
        this.#carry(id, member.handle(liar, { kind: 'status', bases, resync: false }));
    this.resyncs = 0;
    this.nodes = [...this.members].map(([self, member]) => {
      const log = openMemoryStore({ self, committee, backlog: { messages: 10, bytes: 1_000 } });
      return {
        cluster: this.cluster,
        self,
        member,
        log,
        lastSeq: 0,
        nowMs: 0,
        links: { peers: () => [] },
        violations: new LimitViolations(),
      };
    });
  }

  /** What a vote for the first payload of `sender` says. */
  vote(kind: 'echo' | 'ready' | 'done', sender: NodeId): InstanceMessage {
    return { kind, digest: this.#hasher.digest(sender, 1, PAYLOAD) };
  }

  /** `from` tells every honest member, but for itself. */
  say(from: NodeId, sender: NodeId, body: InstanceMessage): void {
    for (const [id, member] of this.members)
      if (id !== from) this.#carry(id, member.handle(from, { kind: 'instance', sender, instance: 1, body }));
  }

  pass(ticks: number): void {
    for (let i = 0; i < ticks; i += 1) {
      for (const [id, member] of this.members) this.#carry(id, member.tick());
      for (const [id, member] of this.members) this.#carry(id, member.flush());
    }
  }

  #carry(from: NodeId, effects: readonly MemberEffect[]): void {
    for (const effect of effects) {
      if (effect.kind !== 'send') continue;
      if (effect.message.kind === 'status' && effect.message.resync) this.resyncs += 1;
      const to = this.members.get(effect.to);
      if (to !== undefined) this.#carry(effect.to, to.handle(from, effect.message));
    }
  }
}

describe.each([4, 5, 6, 7])('among %i members, one that never sent anything', (n) => {
  test.each(['echo', 'ready', 'done'] as const)(
    'is not named as the cause of a delay because all liars say %s about it, nor once they are gone',
    (kind) => {
      const scene = new Scene(n);
      const [, p1 = assert.fail()] = scene.ids;
      for (const liar of scene.liars) scene.say(liar, p1, scene.vote(kind, p1));
      for (const gone of [false, true]) {
        if (gone)
          for (const liar of scene.liars) for (const member of scene.members.values()) member.linkDown(liar);
        scene.pass(TICKS);
        for (const node of scene.nodes) {
          const { stalled, streams } = workStatus(node, []);
          expect(streams[p1]).toMatchObject({ open: 0, waitingMs: 0, behind: 0 });
          expect([stalled, new StallWatch().newlyStalled(streams), deliveryProblems(node)]).toEqual([
            0,
            [],
            [],
          ]);
          const view = inspectMessage(node, { sender: p1, seq: 1 });
          expect(view?.waitingFor).toEqual([]);
          const { adopt } = scene.cluster.committee.quorums;
          const liars = scene.liars.map((id) => `p${id}`).join(', ');
          expect(view?.explain).toBe(
            `There is no proof that p1 sent p1#1: only ${liars} spoke of it. That takes a message from p1 or from ${adopt} others.`,
          );
        }
      }
      // Nor does anybody ask the others for the same again because of it.
      expect(scene.resyncs).toBe(0);
    },
  );
});

describe.each([4, 5, 6, 7])('among %i members, one that is stalled', (n) => {
  test('is named as the cause of a delay once f+1 members have voted on its message', () => {
    const scene = new Scene(n);
    const [p0 = assert.fail(), p1 = assert.fail()] = scene.ids;
    for (const one of [...scene.liars, p0]) scene.say(one, p1, scene.vote('echo', p1));
    scene.pass(TICKS);
    const node = scene.nodes.at(-1) ?? assert.fail();
    expect(workStatus(node, [])).toMatchObject({ stalled: 1 });
    expect(inspectMessage(node, { sender: p1, seq: 1 })?.waitingFor).not.toEqual([]);
    expect(scene.resyncs).toBeGreaterThan(0);
  });

  test('is named as the cause of a delay once it has sent its message', () => {
    const scene = new Scene(n);
    const [liar = assert.fail()] = scene.liars;
    const [p0 = assert.fail()] = scene.ids;
    // To one member alone: that one says ECHO, and nothing comes of it.
    const initial = { kind: 'initial', payload: PAYLOAD } as const;
    scene.members.get(p0)?.handle(liar, { kind: 'instance', sender: liar, instance: 1, body: initial });
    scene.pass(TICKS);
    const [node = assert.fail()] = scene.nodes;
    const { stalled, streams } = workStatus(node, []);
    expect([stalled, streams[liar]?.open]).toEqual([1, 1]);
    expect(deliveryProblems(node)).toHaveLength(1);
  });
});
