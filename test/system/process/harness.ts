import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, expect, onTestFinished } from 'vitest';
import type { Limits } from '../../../src/base/committee/limits.ts';
import { freePorts } from '../../../src/cli/member/ports.ts';
import { serializeClusterDefinition } from '../../../src/clusters/host/membership/definition/definition.ts';
import { initCluster } from '../../../src/clusters/host/membership/definition/init.ts';
import { signCluster } from '../../../src/clusters/host/membership/definition/signatures.ts';
import { makeCard } from '../../../src/clusters/host/membership/identity/card.ts';
import {
  generateIdentity,
  type Identity,
  writeIdentity,
} from '../../../src/clusters/host/membership/identity/identity.ts';
import { Member } from './member.ts';
import type { Setup } from './orders.ts';

/** How long anything may take that only has to happen: a busy machine is slow, a broken cluster is slower. */
export const DEADLINE_MS = 45_000;
const POLL_MS = 25;

/** Registers what ends a cluster. */
type AtEnd = (end: () => Promise<void>) => void;

/** What a test says of its cluster. */
export interface ClusterOptions {
  readonly members?: number;
  readonly limits?: Partial<Limits>;
  /** Whether there is one order of all messages. */
  readonly ordered?: boolean;
  /** How all members start. */
  readonly setup?: Partial<Setup>;
  /** Names of members of which the others may complain. */
  readonly liars?: readonly string[];
}

/** Four members with keys and a folder each, none of them started. All ends with the test, and is judged then. */
export class ProcessCluster {
  readonly dir: string;
  readonly clusterFile: string;
  readonly members: readonly Member[];
  readonly identities: readonly Identity[];
  readonly #liars: ReadonlySet<string>;

  private constructor(
    dir: string,
    identities: readonly Identity[],
    ports: readonly number[],
    options: ClusterOptions,
  ) {
    this.dir = dir;
    this.identities = identities;
    this.#liars = new Set(options.liars);
    const cards = identities.map((identity, id) => makeCard(identity, [`127.0.0.1:${ports[id]}`]));
    let definition = initCluster(cards, {
      name: 'process-test',
      limits: options.limits ?? {},
      ordered: options.ordered ?? false,
    });
    for (const identity of identities) definition = signCluster(definition, identity);
    this.clusterFile = join(dir, 'cluster.json');
    writeFileSync(this.clusterFile, serializeClusterDefinition(definition));
    this.members = identities.map(({ name }, id) => {
      const setup = {
        clusterFile: this.clusterFile,
        keyFile: join(dir, `${name}.key`),
        dataDir: join(dir, name),
        ...options.setup,
      };
      return new Member(id, name, ports[id] ?? 0, setup);
    });
  }

  static async make(options: ClusterOptions = {}, atEnd: AtEnd = onTestFinished): Promise<ProcessCluster> {
    const dir = mkdtempSync(join(tmpdir(), 'quorumcast-process-'));
    const identities = Array.from({ length: options.members ?? 4 }, (_, id) => generateIdentity(`p${id}`));
    const ports = await freePorts(identities.length);
    const cluster = new ProcessCluster(dir, identities, ports, options);
    atEnd(() => cluster.#end());
    for (const identity of identities) await writeIdentity(identity, join(dir, `${identity.name}.key`));
    return cluster;
  }

  /** As `make`, with everybody started and connected to everybody. */
  static async running(options: ClusterOptions = {}, atEnd?: AtEnd): Promise<ProcessCluster> {
    const cluster = await ProcessCluster.make(options, atEnd);
    await Promise.all(cluster.members.map((member) => member.start()));
    await cluster.connected();
    return cluster;
  }

  /**
   * One running cluster for the tests of a file, which is judged after the last of them. Each test must leave all members running, and
   * gets them connected.
   */
  static shared(options: ClusterOptions = {}): () => Promise<ProcessCluster> {
    let started: Promise<ProcessCluster> | undefined;
    let end: (() => Promise<void>) | undefined;
    afterAll(() => end?.());
    return async () => {
      started ??= ProcessCluster.running(options, (ending) => {
        end = ending;
      });
      const cluster = await started;
      await cluster.connected(cluster.members);
      return cluster;
    };
  }

  member(id: number): Member {
    const member = this.members[id];
    if (member === undefined) throw new Error(`no member ${id}`);
    return member;
  }

  get alive(): readonly Member[] {
    return this.members.filter((member) => member.alive);
  }

  /** Polls until `condition` holds; else the test fails, with the state of every member. */
  async until(
    what: string,
    condition: () => boolean | Promise<boolean>,
    limitMs = DEADLINE_MS,
  ): Promise<void> {
    const start = performance.now();
    while (!(await condition())) {
      if (performance.now() - start > limitMs) {
        expect.fail(`not within ${limitMs} ms: ${what}\n${await this.describe()}`);
      }
      await pause(POLL_MS);
    }
  }

  /** Waits until each of these has a link to each other one. */
  connected(among: readonly Member[] = this.alive): Promise<void> {
    return this.until(`${among.map(({ name }) => name)} connected`, async () => {
      const statuses = await Promise.all(among.map((member) => member.status()));
      return statuses.every(({ peers }) => among.every(({ name }) => !peers.missing.includes(name)));
    });
  }

  /**
   * Waits until these have delivered every message that any member acknowledged, and equally many; then compares
   * what stands in their logs. Returns the number of messages. By default all that run and do not lie.
   */
  async agreed(among: readonly Member[] = this.alive.filter(({ liar }) => !liar)): Promise<number> {
    await this.until('everything acknowledged is delivered, everywhere the same number', async () => {
      const statuses = await Promise.all(among.map((member) => member.status()));
      const counts = statuses.map(({ streams }) => streams.map(({ delivered }) => delivered));
      // What a stream has delivered is durable, and in the log, a moment later.
      const durable = statuses.every(({ delivered }, i) => delivered === sum(counts[i] ?? []));
      return (
        durable &&
        counts.every((of) =>
          of.every(
            (delivered, sender) =>
              delivered === counts[0]?.[sender] && delivered >= this.member(sender).lastAccepted,
          ),
        )
      );
    });
    const logs = await Promise.all(among.map((member) => member.log()));
    for (const [index, log] of logs.entries()) {
      expect(log, `the log of ${among[index]?.name} beside that of ${among[0]?.name}`).toEqual(logs[0]);
    }
    for (const { id, accepted } of this.members) {
      for (const [seq, digest] of accepted) expect(logs[0]?.[id]?.[seq - 1], `p${id}#${seq}`).toBe(digest);
    }
    return sum(logs[0]?.map(({ length }) => length) ?? []);
  }

  /** As `agreed`; then compares the one order of all messages, in which each of them has one place. */
  async ordered(): Promise<number> {
    const messages = await this.agreed();
    const orders = await Promise.all(this.alive.filter(({ liar }) => !liar).map((member) => member.order()));
    for (const order of orders) expect(order).toEqual(orders[0]);
    expect(new Set(orders[0]).size).toBe(messages);
    return messages;
  }

  /** The state of every member, for whoever reads of a failure. */
  async describe(): Promise<string> {
    return (await Promise.all(this.members.map((member) => member.describe()))).join('\n');
  }

  /** Ends all processes; then nobody may have complained, and no process may have ended by itself. */
  async #end(): Promise<void> {
    await Promise.all(this.members.map((member) => member.kill()));
    rmSync(this.dir, { recursive: true, force: true });
    for (const member of this.members) {
      expect(member.failures(this.#liars), `${member.name}'s processes`).toEqual([]);
    }
  }
}

function sum(counts: readonly number[]): number {
  return counts.reduce((total, count) => total + count, 0);
}
