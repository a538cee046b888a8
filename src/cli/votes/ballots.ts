import { fromHex } from '../../base/bytes.ts';
import { pause } from '../../clusters/client/requests/pause.ts';
import { type Ballot, signBallot } from '../../clusters/host/membership/definition/ballot.ts';
import { type ClusterDefinition, shortDigest } from '../../clusters/host/membership/definition/definition.ts';
import { newRulesIn } from '../../clusters/host/membership/definition/machines.ts';
import { notAMember } from '../../clusters/host/membership/definition/signatures.ts';
import { type Identity, loadIdentity } from '../../clusters/host/membership/identity/identity.ts';
import type { RulesFiles } from '../../clusters/machine/deployment/rules-option.ts';
import type { ProposalsView, ProposalView } from '../../clusters/member/epochs/changing-node.ts';
import type { FormerMember } from '../../clusters/member/votes/former-members.ts';
import type { KnownMachines } from '../../clusters/member/votes/machine-list.ts';
import { nextVersionOf } from '../../clusters/member/votes/proposed-rules.ts';
import type { RulesEffect } from '../../clusters/member/votes/rules-effect.ts';
import type { SignedRecordKey } from '../../node/calls/epochs.ts';
import { interrupted, NodeClient } from '../http/http-client.ts';
import { presentAt } from '../http/present.ts';
import { exists } from '../input/files.ts';
import { awaitRules, type RulesProgress } from '../rules/await-rules.ts';
import { effectsAt, printEffects } from '../rules/effects.ts';
import { type RulesInput, rulesOption } from '../rules/input.ts';
import { ownKeys } from '../service/own-keys.ts';
import { keyIn } from '../service/settings.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { CommandError } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { interruptSignal } from '../shell/interrupt.ts';
import type { Terminal } from '../shell/terminal.ts';
import { listMachines } from '../state/client.ts';
import { describeProposal } from '../text/proposal-text.ts';

/** The options of `cluster propose` and `cluster vote`. */
export interface BallotOptions extends ReachOptions {
  readonly key?: string;
  readonly instead?: boolean;
  readonly wait?: boolean;
  readonly timeout?: number;
}

export const POLL_MS = 100;
/** Before a node votes for rules, it downloads and loads them. */
const BALLOT_MS = 60_000;

/** A voter: the key of a member, and a client for the node of that member. */
export class Voter {
  /** The path beside which votes are noted. */
  readonly keyPath: string;
  readonly present: ClusterDefinition;
  readonly recordKeys: readonly SignedRecordKey[];
  readonly machines: KnownMachines | undefined;
  readonly formerMembers: readonly FormerMember[];
  readonly signal = interruptSignal();
  readonly #client: NodeClient;
  readonly #identity: Identity;

  private constructor(
    client: NodeClient,
    keyPath: string,
    identity: Identity,
    at: Awaited<ReturnType<typeof presentAt>>,
  ) {
    this.#client = client;
    this.#identity = identity;
    this.keyPath = keyPath;
    this.present = at.present;
    this.recordKeys = at.recordKeys;
    this.machines = at.machines;
    this.formerMembers = at.formerMembers;
  }

  /** @throws QuorumcastError ERR_IDENTITY, ERR_NOT_A_MEMBER; CommandError */
  static async of(cli: Cli, options: BallotOptions): Promise<Voter> {
    const keys = await ownKeys(cli, options.key);
    const client = await NodeClient.of(cli, options);
    const at = await presentAt(client);
    // After a key rotation, the member uses the new key file that is stored beside the old one.
    const path = `${keys.main.path}.next`;
    const key =
      keyIn(at.present, keys.all) ??
      ((await exists(path)) ? keyIn(at.present, [{ path, identity: await loadIdentity(path) }]) : undefined);
    if (key === undefined) throw notAMember(at.present, keys.main.identity);
    const { identity } = key;
    const { name } = await client.json<{ name: string }>('/v1/status');
    if (name !== identity.name) {
      throw new CommandError(
        'ERR_FORBIDDEN',
        `this is the key of ${identity.name}, and ${client.url} is the node of ${name}`,
        {
          hint: 'each member votes at its own node: name it with --http URL',
        },
      );
    }
    if (!at.present.ordered) {
      throw new CommandError('ERR_USAGE', 'voting requires a total order, and this cluster has none', {
        hint: 'make changes with files; `quorumcast cluster next --ordered` enables the order',
      });
    }
    return new Voter(client, await keys.notePath(keys.main), identity, at);
  }

  view(): Promise<ProposalsView> {
    return this.#client.json<ProposalsView>('/v1/proposals', { signal: this.signal });
  }

  /** Numbers each rules file with the version that follows the one in force at this node. */
  async nextVersions(given: readonly RulesInput[]): Promise<RulesFiles> {
    const machines = given.length === 0 ? [] : await listMachines(this.#client);
    return rulesOption(given, (machine) => nextVersionOf(machines.find(({ name }) => name === machine)));
  }

  async cast(ballot: Omit<Ballot, 'serial' | 'signature'>): Promise<ProposalsView> {
    const { serial } = await this.view();
    return this.#client.json<ProposalsView>('/v1/proposals', {
      method: 'POST',
      body: Buffer.from(JSON.stringify(signBallot({ ...ballot, serial }, this.#identity))),
      headers: { 'content-type': 'application/json' },
      signal: this.signal,
      timeoutMs: BALLOT_MS,
    });
  }

  /** Tells the operator whether the rules of an open proposal would migrate the state. */
  async tellEffects({ terminal }: Cli, digest: string): Promise<readonly RulesEffect[]> {
    const effects = await effectsAt(this.#client, digest);
    printEffects(terminal, effects);
    return effects;
  }

  /** Prints the proposal that was just voted for. With `--wait`, first waits until the proposal and its rules are in force. */
  async report(
    { terminal }: Cli,
    options: BallotOptions,
    event: string,
    digest: string,
    answer: ProposalsView,
    effects: readonly RulesEffect[] = [],
  ): Promise<ExitCode> {
    const short = shortDigest(fromHex(digest) ?? new Uint8Array(0));
    const find = (view: ProposalsView): ProposalView | undefined =>
      view.proposals.find((one) => one.digest === digest);
    const { votesNeeded } = answer;
    const voted = find(answer);
    const untilMs = performance.now() + (options.timeout ?? 60_000);
    let [view, told, hasLeft] = [answer, '', false];
    if (options.wait === true && voted !== undefined)
      terminal.talk(describeProposal({ ...voted, reasons: [] }, votesNeeded));
    while (options.wait === true && find(view) !== undefined && !hasLeft && performance.now() < untilMs) {
      const reasons = find(view)?.reasons.join('\n') ?? '';
      // A reason may contain how long a member has been offline, and so change with every poll.
      const gist = reasons.replaceAll(/\d+ s\b/g, '');
      if (gist !== told && reasons !== '') terminal.talk(reasons);
      told = gist;
      await pause(POLL_MS, this.signal);
      if (this.signal.aborted) throw interrupted();
      view = await this.view();
      hasLeft = (await this.#client.json<{ left?: boolean }>('/v1/epochs')).left === true;
    }
    const open = hasLeft ? undefined : find(view);
    if (open !== undefined) {
      terminal.emit(
        { event, ...open, votesNeeded, effects, warnings: [] },
        describeProposal(open, votesNeeded),
      );
      return options.wait === true ? EXIT.unknown : EXIT.ok;
    }
    if (!hasLeft && view.digest !== digest) {
      throw new CommandError(
        'ERR_CLUSTER_MISMATCH',
        `proposal ${short} is no longer open: another proposal has won, or it was withdrawn`,
        {
          hint: '`quorumcast cluster proposals` and `quorumcast status` show the present state',
        },
      );
    }
    const epoch = voted?.epoch ?? view.epoch;
    const state = hasLeft ? 'left' : 'in-force';
    const text = hasLeft
      ? `this member left the cluster with epoch ${epoch}: stop this node`
      : `proposal ${short} is in force: epoch ${epoch}`;
    const progress = options.wait === true && !hasLeft ? await this.#awaitRules(terminal, untilMs) : [];
    const troubles = progress.filter(({ code }) => code !== EXIT.ok);
    const reasons = troubles.map((one) => one.text);
    terminal.emit(
      {
        event,
        ...voted,
        digest,
        shortDigest: short,
        epoch,
        state,
        reasons,
        votesNeeded,
        effects,
        warnings: [],
      },
      [text, ...progress.map((one) => one.text)].join('\n'),
    );
    return troubles[0]?.code ?? EXIT.ok;
  }

  /** Waits for the rules that the new epoch introduced to take effect. */
  async #awaitRules(terminal: Terminal, untilMs: number): Promise<readonly RulesProgress[]> {
    const { present } = await presentAt(this.#client);
    return Promise.all(
      newRulesIn(present).map((rules) => awaitRules(terminal, this.#client, rules, untilMs)),
    );
  }
}
