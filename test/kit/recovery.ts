import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { signCluster } from '../../src/clusters/host/membership/definition/signatures.ts';
import { takeSnapshot } from '../../src/clusters/machine/api/take-snapshot.ts';
import { snapshotPiece } from '../../src/clusters/machine/seals/snapshot.ts';
import { pieceIn, walkState } from '../../src/clusters/member/backup/contents.ts';
import { listState } from '../../src/clusters/member/backup/layout.ts';
import { recoverCluster } from '../../src/clusters/member/backup/recover.ts';
import { openStoppedMember } from '../../src/clusters/member/backup/stopped-member.ts';
import { HOST } from '../../src/clusters/member/epochs/internals.ts';
import { makeBackup } from '../../src/clusters/member/export/make-backup.ts';
import { replicate } from '../../src/clusters/member/replicate.ts';
import { temporaryFolder } from './folder.ts';
import { bank } from './scene.ts';
import { VirtualEpochs } from './virtual-epochs.ts';

/** A cluster in virtual time whose members run a machine whenever they are up, and which can be lost and recovered. */
export class Bank extends VirtualEpochs {
  rules = bank();
  /** By node: its machine, once that has started. */
  readonly #machines = new WeakMap();
  /** These members run no machine for now. */
  readonly idle = new Set();
  /** Runs before every step, too. */
  mischief = () => undefined;

  onStep = () => {
    for (const name of this.names) {
      const node = this.node(name);
      if (node === undefined || this.idle.has(name) || this.#machines.has(node)) continue;
      this.#machines.set(node, undefined);
      replicate(node, this.rules).then(
        (machine) => this.#machines.set(node, machine),
        ({ code, message }) => this.logged.push({ by: name, event: 'machine.ended', code, message }),
      );
    }
    this.mischief();
  };

  machine(name: string) {
    return this.#machines.get(this.node(name) ?? this);
  }

  status(name: string) {
    return this.node(name)?.status().machines?.[0];
  }

  running(names = this.names) {
    return this.until(() => names.every((name) => this.machine(name) && this.status(name).ready), 200_000);
  }

  pay(name: string, to: string, amount: number, idempotencyKey = undefined) {
    return this.settle(
      this.machine(name).submitWithReceipt({ to, amount }, idempotencyKey && { idempotencyKey }),
    );
  }

  async balances(to: string, names = this.names) {
    await this.settle(Promise.all(names.map((name) => this.machine(name).sync())));
    return names.map((name) => this.machine(name).query('balance', to));
  }

  /** Copies a signed state of a running member, for `backUp`. */
  async snapshot(name: string) {
    const [replica] = this.node(name).machines.all;
    const snapshot = await this.settle(takeSnapshot(replica, 10_000, new AbortController().signal));
    const pieces = new Map();
    const read = async (subtree) => {
      pieces.set(subtree.path, snapshotPiece(replica, Buffer.from(snapshot.root, 'hex'), subtree.path));
      return pieceIn(pieces.get(subtree.path), subtree);
    };
    await walkState(listState(replica.name, snapshot), read, {});
    return { snapshot, pieces };
  }

  /** Stops a member and backs it up into a real folder, with that state in place of its own if one is given. */
  async backUp(name: string, signed = undefined, dir = temporaryFolder()): Promise<string> {
    if (this.node(name)) await this.settle(this.node(name).close());
    await this.#onDisk(name, async (disk) => {
      const source = await openStoppedMember(`/${name}`, { ...HOST, disk });
      const withSigned = (machine) => ({
        ...machine,
        snapshot: () => machine.snapshot().then(() => signed.snapshot),
        piece: async (_, path) => signed.pieces.get(path),
      });
      const machines = signed ? source.machines.map(withSigned) : source.machines;
      await makeBackup(
        dir,
        { ...source, machines },
        { signal: new AbortController().signal, withTail: signed === undefined },
      );
      await source.close();
    });
    return dir;
  }

  /** Puts a real folder on a member's disk, as `/backup`. */
  give(name: string, dir: string) {
    const files = readdirSync(dir, { recursive: true, withFileTypes: true }).filter((entry) =>
      entry.isFile(),
    );
    return this.#onDisk(name, async (disk) => {
      for (const path of files.map((file) => join(file.parentPath, file.name))) {
        const fd = await disk.open(`/backup${path.slice(dir.length)}`, 'new');
        await disk.write(fd, [readFileSync(path)], 0);
        await disk.sync(fd);
      }
      await disk.syncDirectory();
    });
  }

  /** Works on a member's disk while time stands still. */
  async #onDisk(name: string, work) {
    const calls = this.server(name).disk.open();
    let isOver = false;
    const done = work(calls).finally(() => {
      isOver = true;
    });
    done.catch(() => undefined);
    for (; !isOver; await nextTurn()) if (calls.waiting > 0) calls.step();
    return done;
  }

  /** Makes n new members with a recovered definition, and gives p0 the newest backup. None is started. */
  async recover(n: number, seed: number, options) {
    const next = new this.constructor(n, { seed });
    const result = await recoverCluster(this.cluster, {
      cards: next.names.map((name) => next.card(name)),
      ...options,
    });
    const signed = next.names.reduce((all, name) => signCluster(all, next.key(name)), result.definition);
    next.definitions.splice(0, 1, ...this.definitions.slice(0, signed.epoch - 1), signed);
    next.rules = this.rules;
    await next.give('p0', result.source.dir);
    return { next, result };
  }

  /** Starts these members, and p0 from its backup. */
  resume(names = this.names, internals = undefined) {
    for (const name of names)
      this.start(name, name === 'p0' ? { fromBackup: '/backup' } : undefined, internals);
  }
}
