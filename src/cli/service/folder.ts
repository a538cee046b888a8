// The folder `service` in the data directory of a supervised member. It holds all that changes after the member was installed, so
// that the folder of the settings can stay read-only. docs/reference/formats.md lists its files.
//
// Commands write the instruction, and the service writes the report. No key, definition or log in it is ever replaced or deleted.

import { readdir, readFile, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import * as v from 'valibot';
import { codeOf } from '../../base/realm.ts';
import { reasonOf } from '../../base/reason.ts';
import { type Identity, writeIdentity } from '../../clusters/host/membership/identity/identity.ts';
import { JsonFormat } from '../../clusters/host/storage/json-checksum.ts';
import { keyFileIn } from '../../clusters/member/epochs/epoch-keys.ts';
import { cannotWrite, makeFolder, syncFolder } from '../../host/platform/durable-file.ts';
import { replaceFile } from '../input/files.ts';
import { CommandError } from '../shell/command-error.ts';

const serial = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const text = v.optional(v.string());

const INSTRUCTION = new JsonFormat('service-instruction', {
  serial,
  stopped: v.boolean(),
  /** `data` and `cluster` are relative to the data directory of the settings. Without `cluster` that of the settings counts. */
  data: v.string(),
  cluster: text,
  /** The public key with which the member begins in `data`. */
  key: text,
  fromBackup: text,
  join: text,
  digest: text,
  lost: text,
  address: v.optional(v.array(v.string())),
});

const REPORT = new JsonFormat('service-report', {
  /** That of the instruction. */
  serial,
  state: v.picklist(['starting', 'admission', 'running', 'stopped', 'unused', 'left', 'failed']),
  message: v.string(),
  hint: v.string(),
  /** The code of the error: in the state `failed`, and in `starting` if the last attempt has failed. */
  code: text,
  /** The digest of the proposal, in the state `admission`. */
  proposal: text,
});

/** What the operator has last told the service to do. */
export type Instruction = Readonly<Parameters<typeof INSTRUCTION.format>[0]>;
/** What the service has made of an instruction. */
export type Report = Readonly<Parameters<typeof REPORT.format>[0]>;

/** Before the first instruction a service runs as its settings say, if it finds a log. */
const NO_INSTRUCTION: Instruction = { serial: 0, stopped: false, data: '.' };

/** Reads and writes the files of a service. */
export class ServiceFolder {
  /** The data directory of the settings. */
  readonly root: string;
  readonly dir: string;
  readonly keys: string;

  constructor(root: string) {
    this.root = root;
    this.dir = join(root, 'service');
    this.keys = join(this.dir, 'keys');
  }

  /** @throws QuorumcastError, CommandError */
  async make(): Promise<void> {
    try {
      if ((await makeFolder(this.keys, 0o700)) === undefined) return;
      for (const folder of [this.dir, this.root]) await syncFolder(folder);
    } catch (cause) {
      throw codeOf(cause) === 'ENOSPC' ? cannotWrite(this.keys, cause) : unusable(this.keys, cause);
    }
  }

  /** @throws CommandError ERR_DATA_DIR */
  async instruction(): Promise<Instruction> {
    const path = join(this.dir, 'instruction.json');
    const found = await readFile(path, 'utf8').catch((cause: unknown) => {
      if (codeOf(cause) === 'ENOENT') return undefined;
      throw unusable(path, cause);
    });
    const instruction = found === undefined ? NO_INSTRUCTION : INSTRUCTION.parse(found);
    // Without the file the service would fall back to the first log, which a recovery may have made void.
    if (instruction !== undefined && (found !== undefined || (await this.dataDirs()).length === 1))
      return instruction;
    throw new CommandError(
      'ERR_DATA_DIR',
      `${path} is ${found === undefined ? 'missing' : 'damaged, or of a later release'}`,
      {
        hint: 'get the definition in force from another member: `quorumcast service start FILE` continues the newest log with it',
      },
    );
  }

  /** Saves an instruction under a new serial number, which it returns. */
  async instruct(instruction: Omit<Instruction, 'serial'>): Promise<number> {
    const next = { ...instruction, serial: await this.nextSerial() };
    await replaceFile(join(this.dir, 'instruction.json'), INSTRUCTION.format(next));
    return next.serial;
  }

  /** A number that no instruction, report or file has, also if the instruction is damaged. */
  async nextSerial(): Promise<number> {
    const last = [await this.instruction().catch(() => undefined), await this.report()];
    const numbers = (await this.#names()).map((name) => Number(/^\w+-(\d+)/.exec(name)?.[1] ?? 0));
    return 1 + Math.max(...last.map((file) => file?.serial ?? 0), ...numbers);
  }

  async report(): Promise<Report | undefined> {
    return REPORT.parse(await readFile(join(this.dir, 'report.json'), 'utf8').catch(() => undefined));
  }

  /** The report on the present instruction, if its last attempt has failed and no node has run since. */
  async lastFailure(): Promise<Report | undefined> {
    const [report, instruction] = [await this.report(), await this.instruction().catch(() => undefined)];
    return report?.code !== undefined && report.serial === instruction?.serial ? report : undefined;
  }

  writeReport(report: Report): Promise<void> {
    return replaceFile(join(this.dir, 'report.json'), REPORT.format(report));
  }

  /** All data directories that this member has had, relative to `root`, the oldest first. */
  async dataDirs(): Promise<readonly string[]> {
    const numbers = (await this.#names()).flatMap(
      (name) => /^data-(\d+)(?:$|\.\w+\.begun$)/.exec(name)?.[1] ?? [],
    );
    const sorted = [...new Set(numbers)].sort((a, b) => Number(a) - Number(b));
    return ['.', ...sorted.map((number) => `service/data-${number}`)];
  }

  /** The paths of the definitions that the service was given or has fetched. */
  async definitionFiles(): Promise<readonly string[]> {
    const names = (await this.#names()).filter((name) => /^cluster-\d+\.json$/.test(name));
    return names.map((name) => join(this.dir, name));
  }

  /** Notes that a log runs in a data directory, with the definition of this digest. The note outlasts the log. */
  async noteLog(data: string, digest: string): Promise<void> {
    if (!(await this.notedIn(data)).includes(digest))
      await replaceFile(join(this.dir, `${notePrefix(data)}${digest}.begun`), '');
  }

  /** The digests that `noteLog` got for a data directory. */
  async notedIn(data: string): Promise<readonly string[]> {
    const notes = (await this.#names()).filter((name) => name.startsWith(notePrefix(data)));
    return notes.flatMap((name) => /\.(\w+)\.begun$/.exec(name)?.[1] ?? []);
  }

  /** Saves a new key, and returns its path. */
  async addKey(identity: Identity): Promise<string> {
    const path = keyFileIn(this.keys, identity.publicKey);
    await writeIdentity(identity, path);
    await syncFolder(this.keys);
    return path;
  }

  /** The paths of the keys that were made here, the oldest first. */
  async keyFiles(): Promise<readonly string[]> {
    const names = await readdir(this.keys).catch((): string[] => []);
    const paths = names.filter((name) => name.endsWith('.key')).map((name) => join(this.keys, name));
    const files = await Promise.all(paths.map(async (path) => ({ path, ...(await stat(path)) })));
    return files.sort((a, b) => a.mtimeMs - b.mtimeMs).map(({ path }) => path);
  }

  #names(): Promise<string[]> {
    return readdir(this.dir).catch((): string[] => []);
  }
}

function notePrefix(data: string): string {
  return `${data === '.' ? 'data' : basename(data)}.`;
}

function unusable(path: string, cause: unknown): CommandError {
  return new CommandError('ERR_DATA_DIR', `${path} cannot be used: ${reasonOf(cause)}`, {
    hint: 'the data directory must belong to the user of the service, and commands run as that user: docs/clusters/guides/operations.md, "The member\'s shell"',
    cause,
  });
}
