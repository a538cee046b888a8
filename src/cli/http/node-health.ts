// How `status` and `doctor` ask a node, and how the commands in their hints reach the same node.
import { setTimeout as sleep } from 'node:timers/promises';
import { shellWord } from '../../base/shell-word.ts';
import type { NodeStatus } from '../../clusters/host/options/api.ts';
import type { HostLimit } from '../../clusters/host/platform/host-limits.ts';
import type { ReachOptions } from '../shell/cli.ts';
import { CommandError } from '../shell/command-error.ts';
import { type Ask, type NodeClient, SilentNode } from './http-client.ts';

const SWITCH_WAIT_MS = 4_000;
const POLL_MS = 100;

/**
 * The status of a node. At each change of epoch a healthy node is without links for a moment, which this waits out.
 * @throws CommandError
 */
export async function settledStatus(client: NodeClient, ask: Ask = {}): Promise<NodeStatus> {
  const endMs = performance.now() + SWITCH_WAIT_MS;
  for (;;) {
    const status = await client.json<NodeStatus>('/v1/status', ask);
    // Another program may answer with `null`.
    if (status?.switching !== true || performance.now() >= endMs) return status;
    await sleep(POLL_MS);
  }
}

/** The response to a request for JSON; undefined if it fails, as it does at a release that lacks the route. */
export function ifAnswered<View>(client: NodeClient, path: string): Promise<View | undefined> {
  return client.json<View>(path).catch((error: unknown) => {
    if (error instanceof CommandError) return undefined;
    throw error;
  });
}

/** Like `ifAnswered`, for a caller that concludes something from undefined: a timeout is an error. @throws SilentNode */
export function ifOffered<View>(client: NodeClient, path: string): Promise<View | undefined> {
  return client.json<View>(path).catch((error: unknown) => {
    if (error instanceof CommandError && !(error instanceof SilentNode)) return undefined;
    throw error;
  });
}

/** The limits of the node's process; undefined if it does not report them. */
export async function limitsOf(client: NodeClient): Promise<readonly HostLimit[] | undefined> {
  return (await ifAnswered<{ readonly limits: readonly HostLimit[] }>(client, '/v1/host'))?.limits;
}

/** A command that asks a node, unless the text tells the reader to run it at another member. */
const ASKS_NODE =
  /`(quorumcast (?:status|peers|state|evidence|drain|skip|cluster proposals|rules (?:show|propose))\b[^`]*)`(?! there| at )/g;

/** Adds these options to the commands in a hint, so that they reach the same node when they are pasted. */
export function withReach(hint: string, { http, tokenFile }: ReachOptions): string {
  const flags = [
    http === undefined ? '' : ` --http ${shellWord(http)}`,
    tokenFile === undefined ? '' : ` --token-file ${shellWord(tokenFile)}`,
  ].join('');
  return hint.replaceAll(ASKS_NODE, (_, command: string) => `\`${command}${flags}\``);
}
