import { visible } from '../../base/visible.ts';
import type { RulesEffect } from '../../clusters/member/votes/rules-effect.ts';
import type { NodeClient } from '../http/http-client.ts';
import { interruptSignal } from '../shell/interrupt.ts';
import type { Terminal } from '../shell/terminal.ts';

/**
 * The timeout for asking what a proposal would do. It is long, because the node may have to download and load the
 * rules.
 */
const TIMEOUT_MS = 60_000;

/** Asks what the rules of a proposal would do. Empty if the proposal is no longer open. */
export async function effectsAt(node: NodeClient, proposal: string): Promise<readonly RulesEffect[]> {
  const path = `/v1/proposals/${proposal}/effects`;
  const body = await node.bytesIfFound(path, { signal: interruptSignal(), timeoutMs: TIMEOUT_MS });
  return body === undefined ? [] : JSON.parse(body.toString()).effects;
}

/** Prints effects as remarks. */
export function printEffects(terminal: Terminal, effects: readonly RulesEffect[], indent = ''): void {
  for (const line of effectLines(effects)) terminal.talk(`${indent}${line}`);
}

export function effectLines(effects: readonly RulesEffect[]): string[] {
  const labels = { migrate: 'MIGRATES: ', refuse: 'REFUSED: ', keep: '', new: '', unknown: '' };
  return effects
    .flatMap(({ machine, kind, text, hint, revision, makesPublic }) => [
      `${machine}: ${labels[kind]}${text}${hint === undefined ? '' : `; ${hint}`}`,
      ...(makesPublic === undefined ? [] : [`${machine}: MAKES PUBLIC: ${publicText(makesPublic)}`]),
      ...(revision === undefined
        ? []
        : [`${machine}: the machine takes revision ${revision} with these rules`]),
    ])
    .map((line) => visible(line));
}

function publicText({ values, topics }: NonNullable<RulesEffect['makesPublic']>): string {
  const keys = values.map((part) => (part === '*' ? 'all keys' : `the keys [${JSON.stringify(part)}, …]`));
  const events = topics.map((topic) => (topic === '*' ? 'all events' : `the events of ${topic}`));
  return [...keys, ...events].join(', ');
}
