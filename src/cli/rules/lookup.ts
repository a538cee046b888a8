// Finds the rules file that the argument of `rules show` means.

import { namesDigest } from '../../clusters/host/membership/definition/ballot.ts';
import { loadClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { newRulesIn } from '../../clusters/host/membership/definition/machines.ts';
import { decodeRulesFile, rulesDigest } from '../../clusters/machine/sandbox/rules-file.ts';
import type { ProposalsView } from '../../clusters/member/epochs/changing-node.ts';
import type { RulesEffect } from '../../clusters/member/votes/rules-effect.ts';
import { proposalNamed } from '../../clusters/member/votes/short-digests.ts';
import { nativeSha256 } from '../../host/platform/sha256.ts';
import { NodeClient } from '../http/http-client.ts';
import { presentAt } from '../http/present.ts';
import { pathFrom } from '../input/files.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { CommandError, usage } from '../shell/command-error.ts';
import { interruptSignal } from '../shell/interrupt.ts';
import { listMachines } from '../state/client.ts';
import { effectsAt } from './effects.ts';
import { inFile, readBytes } from './input.ts';

export interface LookupOptions extends ReachOptions {
  readonly machine?: string;
}

/** A rules file. It was not run, so it may not load. A file alone does not tell its machine and version. */
export interface FoundRules {
  readonly file: Uint8Array;
  readonly machine?: string;
  readonly version?: number;
  /** Present for the rules of an open proposal. */
  readonly effects?: readonly RulesEffect[] | undefined;
}

interface NamedRules {
  readonly machine: string;
  readonly version: number;
  readonly digest: string;
  readonly effects?: readonly RulesEffect[];
}

const WHOLE_DIGEST = /^[0-9a-f]{64}$/i;
const SHORT_DIGEST = /^\w{4}-\w{4}-\w{4}$/;
/** The node may have to download the file from a peer. */
const DOWNLOAD_MS = 60_000;

/**
 * `what` is the digest of a proposal or of rules, a rules file or a cluster file. Without it, the rules in force are meant.
 * @throws CommandError, QuorumcastError
 */
export async function findRules(
  cli: Cli,
  what: string | undefined,
  options: LookupOptions,
): Promise<FoundRules> {
  if (what !== undefined && !WHOLE_DIGEST.test(what) && !SHORT_DIGEST.test(what))
    return onDisk(pathFrom(cli.cwd, what), options);
  const node = await NodeClient.of(cli, options);
  if (what === undefined) return withFile(node, await inForce(node, options));
  const named = await proposed(node, what, options);
  if (named !== undefined) return withFile(node, named);
  const file = WHOLE_DIGEST.test(what) ? await download(node, what.toLowerCase()) : undefined;
  if (file !== undefined) return { file };
  // Look at the proposals again, because one that was just made may have arrived during the download attempt.
  const late = await proposed(node, what, options);
  if (late !== undefined) return withFile(node, late);
  throw new CommandError(
    'ERR_NOT_FOUND',
    `${what} is not an open proposal, nor the whole digest of rules that a member serves`,
    {
      hint: '`quorumcast cluster proposals` shows the open proposals, and `quorumcast state` the rules in force',
    },
  );
}

/** Returns the file of the rules in force; undefined if the named machine has no agreed rules yet. @throws CommandError */
export async function findRulesInForce(cli: Cli, options: LookupOptions): Promise<Uint8Array | undefined> {
  const node = await NodeClient.of(cli, options);
  const hasRules = (await listMachines(node)).some(({ name, rules }) => name === options.machine && rules);
  if (options.machine !== undefined && !hasRules) return undefined;
  return (await withFile(node, await inForce(node, options))).file;
}

async function onDisk(path: string, options: LookupOptions): Promise<FoundRules> {
  const file = await readBytes(path);
  if (!/\.jsonc?$/i.test(path)) {
    try {
      decodeRulesFile(file, nativeSha256);
    } catch (error) {
      throw inFile(path, error);
    }
    return { file };
  }
  const { agreedRules, rulesFiles } = await loadClusterDefinition(path);
  const { machine, version, digest } = only(agreedRules, options, path);
  const carried = rulesFiles.get(digest);
  if (carried !== undefined) return { machine, version, file: carried };
  throw new CommandError('ERR_NOT_FOUND', `${path} names the rules ${digest}, but does not contain them`, {
    hint: `get them from a running member: \`quorumcast rules show ${digest}\``,
  });
}

async function inForce(node: NodeClient, options: LookupOptions): Promise<NamedRules> {
  const all = (await listMachines(node)).flatMap(({ name, version, rules }) =>
    rules === undefined ? [] : [{ machine: name, version, digest: rules.digest }],
  );
  return only(all, options, `the node at ${node.url}`);
}

async function proposed(
  node: NodeClient,
  given: string,
  options: LookupOptions,
): Promise<NamedRules | undefined> {
  const { proposals } = await node.json<ProposalsView>('/v1/proposals');
  const proposal = proposalNamed(given, proposals, 'vote');
  if (proposal !== undefined) {
    const named = only(proposal.rules ?? [], options, `proposal ${proposal.shortDigest}`);
    const effects = await effectsAt(node, proposal.digest);
    return { ...named, effects: effects.filter(({ machine }) => machine === named.machine) };
  }
  const { present } = await presentAt(node);
  const hasWon = namesDigest(given, present.digest);
  return hasWon ? only(newRulesIn(present), options, `epoch ${present.epoch}`) : undefined;
}

async function withFile(
  node: NodeClient,
  { machine, version, digest, effects }: NamedRules,
): Promise<FoundRules> {
  const file = await download(node, digest);
  if (file !== undefined) return { machine, version, file, effects };
  throw new CommandError('ERR_NOT_FOUND', `no member provides the rules ${digest}`, {
    hint: 'their proposer is offline or withholds them; whoever has the file can make the same proposal',
    retryable: true,
  });
}

/** Fetches a rules file from a node; undefined if no member has it. @throws CommandError */
export async function download(node: NodeClient, digest: string): Promise<Uint8Array | undefined> {
  const patience = { signal: interruptSignal(), timeoutMs: 2 * DOWNLOAD_MS };
  const file = await node.bytesIfFound(`/v1/rules/${digest}?timeout=${DOWNLOAD_MS}ms`, patience);
  if (file === undefined || rulesDigest(file, nativeSha256) === digest) return file;
  throw new CommandError('ERR_UNREACHABLE', `the server at ${node.url} returned other rules than ${digest}`, {
    hint: 'a proxy may have changed the response: name the node itself with --http URL',
  });
}

function only(all: readonly NamedRules[], { machine }: LookupOptions, owner: string): NamedRules {
  const [first, second] = all.filter((one) => one.machine === (machine ?? one.machine));
  const names = all.map((one) => one.machine).join(', ');
  if (second !== undefined) throw usage(`${owner} has rules for ${names}`, 'choose one with --machine NAME');
  if (first !== undefined) return first;
  throw new CommandError(
    'ERR_NOT_FOUND',
    `${owner} has no agreed rules${machine ? ` for "${machine}"` : ''}`,
    {
      hint: names === '' ? '`quorumcast rules propose FILE` proposes some' : `it has some for ${names}`,
    },
  );
}
