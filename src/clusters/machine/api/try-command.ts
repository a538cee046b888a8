import { assert } from '../../../base/assert.ts';
import { parseJson } from '../../../base/parse-json.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../base/reason.ts';
import { isShown } from '../../../proof/events.ts';
import { hexField } from '../../../proof/signed-command.ts';
import type { Applier } from '../apply/applier.ts';
import { commandJson } from '../executor/outgoing.ts';
import type { DryRun } from '../executor/rules/rules.ts';
import type { DryCommand } from '../executor/transactions/dry-run.ts';
import type { Replica } from '../replica/replica.ts';

interface TryOptions extends Pick<DryCommand, 'client' | 'shown' | 'onWork'> {
  /** The topics whose events the caller may see. */
  readonly topics: readonly string[];
  /** Decides what the caller learns of the error of a refusal. */
  readonly messageOf: (error: unknown) => { readonly message?: string };
}

/** Makes a dry run, as if the command were the next in the order. @throws QuorumcastError */
export async function tryCommand(
  { node, time }: Replica,
  { machine, index }: Applier,
  command: unknown,
  { messageOf, topics, ...options }: TryOptions,
): Promise<DryRun> {
  const { version } = machine;
  if (machine.isPlain)
    throw new QuorumcastError(
      'ERR_USAGE',
      'a state machine that is a plain object does not support dry runs',
      {
        hint: 'only rules with `transact` can run without effect',
      },
    );
  if (options.client !== undefined) requireHex('client', options.client, 32);
  if (options.client !== undefined && !machine.hasClients)
    throw new QuorumcastError('ERR_USAGE', 'these rules do not accept client commands', {
      hint: 'omit the client, or give the rules `clients: true`',
    });
  const tried = {
    ...options,
    json: commandJson(command),
    from: node.name,
    index: index + 1,
    now: time.estimate,
  };
  const { outcome, events: emitted = [] } = await machine.dryRun(tried);
  assert(outcome !== undefined, 'a dry run of a command must produce an outcome');
  const head = { dryRun: true, member: node.name, index, version } as const;
  if (!outcome.accepted) return { ...head, refused: outcome.code, ...messageOf(outcome.error) };
  const events = emitted
    .filter(({ topic }) => isShown(topics, topic))
    .map(({ topic, json }) => ({ topic, value: parseJson(json) }));
  return { ...head, result: outcome.result, ...(events.length > 0 && { events }) };
}

/** Checks a client's key or id. @throws QuorumcastError ERR_USAGE */
export function requireHex(name: string, text: unknown, bytes: number): void {
  try {
    hexField(name, text, bytes);
  } catch (cause) {
    throw new QuorumcastError('ERR_USAGE', reasonOf(cause), {
      hint: 'this field has the same format as in a signed command',
      cause,
    });
  }
}
