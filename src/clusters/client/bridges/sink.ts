import { checkCall } from '../../../base/call-options.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { BRIDGE_OPTIONS, Bridge, type BridgeOptions } from './bridge.ts';
import type { PostgresClient, PostgresPool } from './database.ts';
import { sinkHistory } from './history-sink.ts';
import { sinkMessages } from './message-sink.ts';
import { sinkState } from './state-sink.ts';

/** Options of `sinkToPostgres`. */
export interface SinkOptions extends BridgeOptions {
  /** The state machines whose keys go into `quorumcast.state`. `all`: those that the member runs at the start. */
  readonly machines?: readonly string[] | 'all' | undefined;
  /** The state machines whose commands go into `quorumcast.outcomes`, and whose events into `quorumcast.events`. `all`: those with `transact`. */
  readonly history?: readonly string[] | 'all' | undefined;
  /** If false, only states and histories are copied. */
  readonly messages?: boolean | undefined;
  /** If the member lacks the next messages or outcomes at the start, the sink skips them permanently. */
  readonly skipGap?: boolean | undefined;
}

/** How far the tables are up to date. */
export interface SinkReport {
  /** The last index in `quorumcast.messages`. */
  readonly index: number | undefined;
  /** By machine, the index of its state in `quorumcast.state`. */
  readonly machines: Readonly<Record<string, number>>;
  /** With the option `history`: by machine, the index up to which its outcomes and events are copied. */
  readonly history?: Readonly<Record<string, number>>;
}

/**
 * Copies the order, and the states and histories of machines, from a member into PostgreSQL, exactly once. It creates its tables. With a `Pool` it
 * outlasts a restart of the database; a `Client` must be connected, and serve nothing else meanwhile. The report is empty if a
 * signal has ended a sink that follows.
 * @throws QuorumcastError ERR_GAP, ERR_CLUSTER_MISMATCH, ERR_DIVERGED, ERR_CONFIG, ERR_UNREACHABLE, ERR_NOT_FOUND, ERR_USAGE
 */
export async function sinkToPostgres(
  client: PostgresClient | PostgresPool,
  options: SinkOptions = {},
): Promise<SinkReport> {
  checkCall('sinkToPostgres', options, [...BRIDGE_OPTIONS, 'machines', 'history', 'messages', 'skipGap']);
  const { machines: wanted = [], history = [], messages = true, skipGap = false } = options;
  for (const [option, names] of Object.entries({ machines: wanted, history }))
    if (names !== 'all' && !Array.isArray(names))
      throw new QuorumcastError('ERR_USAGE', `\`${option}\` must be a list of names, or 'all'`);
  if (!messages && wanted.length === 0 && history.length === 0)
    throw new QuorumcastError(
      'ERR_USAGE',
      'without messages and without a machine there is nothing to copy to the database',
    );
  const report = { index: undefined as number | undefined, machines: {} as Record<string, number> };
  const copied: Record<string, number> = {};
  await Bridge.run(client, options, async (bridge) => {
    const names = wanted.length === 0 ? [] : await bridge.persist(() => machinesOf(bridge, wanted));
    const historic =
      history.length === 0 ? [] : await bridge.persist(() => machinesOf(bridge, history, 'keys'));
    const histories = historic.map(async (name) => {
      copied[name] = await sinkHistory(bridge, name, skipGap);
    });
    const states = names.map(async (name) => {
      report.machines[name] = await sinkState(bridge, name);
    });
    const order = async (): Promise<void> => {
      report.index = await sinkMessages(bridge, skipGap);
    };
    await bridge.together([...(messages ? [order()] : []), ...states, ...histories]);
  });
  return history.length === 0 ? report : { ...report, history: copied };
}

/**
 * Resolves `wanted` to machine names. `all` selects the machines whose state has the given `form` (`object` or `keys`).
 * If none has, `all` selects every machine, so that the member's error explains why they are unsuitable.
 */
async function machinesOf(
  { member }: Bridge,
  wanted: readonly string[] | 'all',
  form?: string,
): Promise<readonly string[]> {
  const machines = await member.machines();
  const running = machines.map(({ name }) => name);
  const fitting = machines.filter((machine) => machine.form === form).map(({ name }) => name);
  const all = fitting.length > 0 ? fitting : running;
  const names = wanted === 'all' ? all : [...new Set(wanted)];
  if (names.length > 0 && names.every((name) => running.includes(name))) return names;
  throw new QuorumcastError(
    'ERR_NOT_FOUND',
    `the member runs no ${running.length > 0 ? 'such ' : ''}state machine`,
    {
      hint:
        running.length > 0
          ? `it runs ${running.join(', ')}`
          : 'agree on rules, or start it with --machine FILE',
    },
  );
}
