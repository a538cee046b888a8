import { NAME_PATTERN } from '../../base/name.ts';
import { visible } from '../../base/visible.ts';
import type { MachineStatus } from '../../clusters/host/options/api.ts';
import type { QuorumcastErrorCode } from '../../host/platform/errors.ts';
import { type Ask, NodeClient } from '../http/http-client.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { CommandError, usage } from '../shell/command-error.ts';
import { interruptSignal } from '../shell/interrupt.ts';

/** Options that all commands under `state` share. */
export interface MachineOptions extends ReachOptions {
  readonly machine?: string;
  readonly timeout?: number;
  readonly sync?: boolean;
}

/** A machine as `/v1/machines` lists it. */
export interface ListedMachine extends MachineStatus {
  readonly queries: readonly string[];
  readonly clientQueries?: readonly string[];
}

interface Problem {
  readonly code: QuorumcastErrorCode;
  readonly detail: string;
  readonly hint: string;
  readonly definite: boolean;
  readonly retryable: boolean;
  readonly refused?: string;
  readonly outcome?: object;
}

export interface Outcome {
  readonly result?: unknown;
  readonly problem?: Problem;
}

const TIMEOUT_MS = 30_000;
/** The longest wait that the node allows for one request. */
const TIMEOUT_MS_MAX = 60_000;
/** Extra time for the node to report its own timeout. */
const SLACK_MS = 5_000;

/** The machines of a node. @throws CommandError */
export async function listMachines(node: NodeClient): Promise<readonly ListedMachine[]> {
  return (await node.json<{ machines: readonly ListedMachine[] }>('/v1/machines')).machines;
}

/** Accesses one state machine of a node. */
export class MachineClient {
  readonly node: NodeClient;
  readonly #name: string;
  readonly #options: MachineOptions;

  private constructor(node: NodeClient, name: string, options: MachineOptions) {
    this.node = node;
    this.#name = name;
    this.#options = options;
  }

  /** The machine that `--machine` names, or the only one. @throws CommandError */
  static async of(cli: Cli, options: MachineOptions): Promise<MachineClient> {
    if ((options.timeout ?? 0) > TIMEOUT_MS_MAX) throw usage('--timeout must be at most 1m');
    if (options.machine !== undefined && !NAME_PATTERN.test(options.machine))
      throw usage(
        `"${options.machine}" is not a valid state machine name`,
        '`quorumcast state` shows the names',
      );
    return MachineClient.at(await NodeClient.of(cli, options), options, 'choose one with --machine NAME');
  }

  /** `hint` says how to choose among several machines. @throws CommandError */
  static async at(node: NodeClient, options: MachineOptions, hint: string): Promise<MachineClient> {
    return new MachineClient(node, options.machine ?? (await onlyMachine(node, hint)), options);
  }

  /** The same machine at another node. */
  atNode(node: NodeClient): MachineClient {
    return new MachineClient(node, this.#name, this.#options);
  }

  /** Requests a path below that of the machine. @throws CommandError */
  ask<Value>(path: string, query: Readonly<Record<string, string>> = {}, ask: Ask = {}): Promise<Value> {
    const sync = this.#options.sync === true && { sync: 'true' };
    return this.#request(`/v1/machines/${this.#name}/${path}`, { ...query, ...sync }, ask);
  }

  /** Posts to one of the routes that only the members of `dev` have. @throws CommandError */
  askDev<Value>(path: string, body: object): Promise<Value> {
    return this.#request(`/dev/machines/${this.#name}/${path}`, {}, posting(body));
  }

  /** Submits a command of the member. Resolves to a result or a refusal. @throws CommandError */
  async submit(command: unknown, key?: string, receipt = false): Promise<Outcome> {
    const request = posting({ commands: [{ key, command }] });
    const answer = await this.ask<{ outcomes: [Outcome] }>(
      'commands/list',
      { receipt: `${receipt}` },
      request,
    );
    const [outcome] = answer.outcomes;
    const { problem } = outcome;
    if (problem === undefined || problem.refused !== undefined) return outcome;
    throw new CommandError(problem.code, visible(problem.detail), problem);
  }

  /** Gives up an idempotency key whose command will not be repeated. @throws CommandError */
  async release(key: string): Promise<void> {
    const path = `/v1/machines/${this.#name}/outcome?${new URLSearchParams({ id: key })}`;
    await this.node.json(path, { method: 'DELETE', timeoutMs: SLACK_MS });
  }

  #request<Value>(path: string, query: object, ask: Ask): Promise<Value> {
    const { timeout = TIMEOUT_MS } = this.#options;
    const search = new URLSearchParams({ ...query, timeout: `${Math.ceil(timeout)}ms` });
    const patience = { signal: interruptSignal(), timeoutMs: timeout + SLACK_MS };
    return this.node.json<Value>(`${path}?${search}`, { ...ask, ...patience });
  }
}

export function posting(value: unknown): Ask {
  return { method: 'POST', body: JSON.stringify(value), headers: { 'content-type': 'application/json' } };
}

async function onlyMachine(node: NodeClient, hint: string): Promise<string> {
  const names = (await listMachines(node)).map(({ name }) => name);
  const [only, other] = names;
  if (only === undefined) throw noMachine(node);
  if (other !== undefined) throw usage(`this node runs ${names.join(', ')}`, hint);
  return only;
}

function noMachine({ url }: NodeClient): CommandError {
  return new CommandError('ERR_NOT_FOUND', `no state machine runs at ${url}`, {
    hint: 'agree on one with `quorumcast rules propose FILE`, or start the node with --machine FILE',
  });
}
