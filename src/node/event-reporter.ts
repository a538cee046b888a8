import type { QuorumcastError } from '../base/quorumcast-error.ts';
import { isError } from '../base/realm.ts';
import { reasonOf } from '../base/reason.ts';
import type { Signal } from '../base/signal.ts';
import { NodeEventTarget } from './calls/events.ts';
import { awayAdvice, failureAdvice } from './calls/link-advice.ts';
import type { Logger } from './calls/logger.ts';
import type { DeliveryGap, Evidence, InstanceView, NodeEvents, NodeState, PeerView } from './calls/node.ts';
import { SKIPPED_HINT } from './calls/status.ts';
import { BEHIND_HINT } from './lag-monitor.ts';
import type { LinkRefusal, NodePlatform } from './ports.ts';

/** Why a link can be down although the peer runs, without any refusal in the log. */
const NETWORK_FAULTS: ReadonlySet<string | undefined> = new Set(['name-not-found', 'timeout', 'unreachable']);

/** Reports what happens to a node, as events and log lines. */
export class EventReporter {
  readonly events = new NodeEventTarget((kind, error) => this.#threw(kind, error));
  readonly #logger: Logger | undefined;
  readonly #platform: NodePlatform;

  constructor(logger: Logger | undefined, platform: NodePlatform) {
    this.#logger = logger;
    this.#platform = platform;
    platform.allowListeners?.(this.events.target);
  }

  /** Adds a listener for one kind of node event. See `NodeEventTarget.add`. */
  listen<Kind extends keyof NodeEvents>(
    kind: Kind,
    listener: (event: CustomEvent<NodeEvents[Kind]>) => void,
    options?: { readonly signal?: Signal; readonly once?: boolean },
  ): void {
    if (options?.signal !== undefined) this.#platform.allowListeners?.(options.signal);
    this.events.add(kind, listener, options);
  }

  /** A listener threw an exception. Without a logger the platform reports it. */
  #threw(event: string, error: unknown): void {
    const message = `a listener of the event "${event}" threw: ${reasonOf(error)}`;
    if (this.#logger === undefined) this.#platform.listenerThrew(message, error);
    else
      this.#logger.error('listener.threw', {
        event,
        message,
        stack: isError(error) ? error.stack : undefined,
      });
  }

  connected(event: NodeEvents['peer:connect']): void {
    this.events.emit('peer:connect', event);
    this.#logger?.info('peer.connected', { peer: event.name });
  }

  disconnected({ peer, name }: NodeEvents['peer:connect'], reason: string, detail: string): void {
    const why = detail === '' ? reason : `${reason}: ${detail}`;
    this.events.emit('peer:disconnect', { peer, name, reason: why });
    this.#logger?.info('peer.disconnected', { peer: name, reason, cause: detail });
  }

  /** Reports a refused connection. `name` is the peer's name, if it is known. `isExpected`: a healthy cluster has such refusals. */
  refused(
    { peer, address, reason, byPeer, detail }: LinkRefusal,
    name: string | undefined,
    isExpected: boolean,
  ): void {
    this.events.emit('peer:refused', { peer, reason, byPeer });
    this.#logger?.[isExpected ? 'info' : 'warn']('peer.refused', {
      peer: name,
      address,
      reason,
      byPeer,
      detail,
      // Anybody can connect, so only the refusal of a known member calls for action.
      ...(name !== undefined && !isExpected && { hint: failureAdvice(reason, name) }),
    });
  }

  /** Logs why a peer has been away for long. `self` is the id of this member. */
  away(peer: PeerView, self: number): void {
    const { name, address, reason, reasonCode } = peer;
    const fields = { peer: name, address, reason, hint: awayAdvice(peer, self) };
    this.#logger?.[NETWORK_FAULTS.has(reasonCode) ? 'warn' : 'info']('peer.away', fields);
  }

  behind(message: string): void {
    this.#logger?.warn('node.behind', { message, hint: BEHIND_HINT });
  }

  state(from: NodeState, to: NodeState, reason: string): void {
    this.events.emit('state', { from, to, reason });
    // Closing is logged separately, together with the close report.
    if (to !== 'closed') this.#logger?.info(`node.${to}`, { reason });
  }

  stalled(view: InstanceView): void {
    this.events.emit('instance:stalled', view);
    const { senderName: sender, seq, explain: why } = view;
    this.#logger?.warn('instance.stalled', { sender, seq, why });
  }

  /** Warns that these peers have already trimmed the next messages of this sender that this node needs. */
  beyond(sender: string, peers: readonly string[]): void {
    this.#logger?.warn('stream.beyond', {
      sender,
      peers,
      hint: 'this node was away for longer than these peers keep messages: it skips what all peers but f have dropped, and waits for the rest; `quorumcast status` shows for which members',
    });
  }

  skipped(gap: DeliveryGap): void {
    this.events.emit('skipped', gap);
    const { senderName: sender, from, to } = gap;
    this.#logger?.warn('stream.skipped', { sender, from, to, hint: SKIPPED_HINT });
  }

  evidence(evidence: Evidence): void {
    this.events.emit('evidence', evidence);
    const { name: peer, code, proofs } = evidence;
    this.#logger?.warn('evidence.recorded', { peer, code, proven: proofs.length > 0 });
  }

  decided(agreement: NodeEvents['agreement:decided']): void {
    this.events.emit('agreement:decided', agreement);
  }

  slow(slow: NodeEvents['consumer:slow']): void {
    this.events.emit('consumer:slow', slow);
    this.#logger?.warn('consumer.slow', { ...slow });
  }

  lost(lost: NodeEvents['consumer:lost']): void {
    this.events.emit('consumer:lost', lost);
    this.#logger?.warn('consumer.lost', { ...lost });
  }

  /**
   * Reports a machine's change of state. `isPlanned` means that it waits only for its own migration, which
   * needs no warning.
   */
  machine(change: NodeEvents['machine:state'], hint: string | undefined, isPlanned: boolean): void {
    this.events.emit('machine:state', change);
    const { name: machine, to, reason } = change;
    const fields = { machine, reason, hint };
    if (to === 'diverged' || to === 'stopped') this.#logger?.error(`machine.${to}`, fields);
    else if ((to === 'waiting' && !isPlanned) || to === 'lagging')
      this.#logger?.warn(`machine.${to}`, fields);
    else this.#logger?.info(`machine.${to}`, fields);
  }

  /** Logs that a state machine has switched to rules that the members voted for. */
  rulesInForce(rules: { machine: string; version: number; digest: string; index: number }): void {
    this.#logger?.info('machine.rules', rules);
  }

  /**
   * Logs a line that a machine's rules wrote with `context.log`. `dropped` is the number of earlier lines that were
   * over the limit.
   */
  rulesLogged(line: { machine: string; index: number; text: string; dropped?: number }): void {
    this.#logger?.info('machine.log', line);
  }

  /**
   * Logs a command that the rules refused. Refusals are routine and contain the command's data, so the level
   * is debug.
   */
  rulesRefused(refusal: Record<string, string | number>): void {
    this.#logger?.debug('machine.refused', refusal);
  }

  /** Logs a line or an exception of a query. Anybody can run queries, and leaves no entry in the record, so the level is debug. */
  rulesQueried(output: Record<string, string | number>): void {
    this.#logger?.debug('machine.query', output);
  }

  /**
   * Warns that a consumer's position was lost. Only logs, because no event listener exists yet at startup.
   */
  positionLost(consumer: string): void {
    const hint =
      'order.qco was damaged or removed, or its last write was cut short: this consumer begins again with the oldest message';
    this.#logger?.warn('consumer.position-lost', { consumer, hint });
  }

  warn(warning: NodeEvents['warning'], cause?: unknown): void {
    this.events.emit('warning', warning);
    this.#logger?.warn('node.warning', { ...warning, cause });
  }

  /** The node closes because of this error. `cause`: the original exception. */
  failed(error: QuorumcastError, cause: unknown): void {
    const stack = isError(cause) && error !== cause ? cause.stack : undefined;
    const { code, message, hint } = error;
    this.#logger?.error('node.failed', { code, message, hint, stack });
  }
}
