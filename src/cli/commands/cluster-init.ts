import { shellWord } from '../../base/shell-word.ts';
import {
  type ClusterDefinition,
  serializeClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import { initCluster } from '../../clusters/host/membership/definition/init.ts';
import type { Card } from '../../clusters/host/membership/identity/card.ts';
import { withoutPositions } from '../../clusters/host/platform/strict-json.ts';
import { QuorumcastError } from '../../host/platform/errors.ts';
import { remarkOnMembers } from '../input/addresses.ts';
import { type LimitOptions, readLimits } from '../input/definition-options.ts';
import { exists, pathFrom, replaceFile } from '../input/files.ts';
import { requireConsentToBeginAnew } from '../member/begin-anew.ts';
import { type RulesInput, readAllRules, rulesOption } from '../rules/input.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError, usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { clusterObject, describeCluster, loadCards, remarkOnRecord } from '../text/cluster-text.ts';

/** Options of `cluster init`. */
export interface ClusterInitOptions extends LimitOptions {
  readonly name: string;
  readonly faulty?: number;
  readonly epoch?: number;
  readonly ordered?: boolean;
  readonly rules?: readonly string[];
  readonly beginAnew?: boolean;
  readonly out?: string;
}

/** Makes an unsigned cluster definition from the members' cards. */
export async function run(cli: Cli, args: readonly string[], options: ClusterInitOptions): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  const cards = await loadCards(args.map((path) => pathFrom(cwd, path)));
  const definition = init(cards, await readAllRules(cli, options.rules), options);
  await requireConsentToBeginAnew(cli, definition, options.beginAnew === true);
  if (options.out === undefined) {
    terminal.raw(terminal.json ? `${JSON.stringify(definition)}\n` : serializeClusterDefinition(definition));
  } else {
    const path = pathFrom(cwd, options.out);
    if (await exists(path))
      throw usage(
        `${path} exists and is never overwritten`,
        'name another file. This command makes a NEW cluster: `quorumcast cluster propose` changes one that runs',
      );
    await replaceFile(path, serializeClusterDefinition(definition));
    terminal.conclude({ event: 'created', file: path, ...clusterObject(definition) }, path);
  }
  terminal.talk(`${describeCluster(definition, { withThresholds: true })}\n`);
  if (definition.committee.f === 0) {
    terminal.warn('with fewer than 4 members, a single stopped member halts delivery');
    terminal.talk('to add members, before the first one signs: `quorumcast cluster join CARD`');
  }
  if (definition.changes === 'quorum') {
    terminal.talk('a quorum can change this cluster: each change must keep f+1 of its members;');
    terminal.talk('`--changes all` has no such limit\n');
  }
  remarkOnMembers(terminal, definition);
  terminal.talk('next: once all members are in this file, send it to them; each compares the');
  const file = [undefined, 'cluster.json'].includes(options.out) ? '' : ` ${shellWord(options.out ?? '')}`;
  terminal.talk(`      digest by telephone and signs: \`quorumcast cluster sign${file} --key NAME.key\``);
  remarkOnRecord(terminal, definition, cards);
  return EXIT.ok;
}

function init(
  cards: readonly Card[],
  rules: readonly RulesInput[],
  options: ClusterInitOptions,
): ClusterDefinition {
  try {
    return initCluster(cards, {
      name: options.name,
      ...(options.faulty === undefined ? {} : { faulty: options.faulty }),
      ...(options.epoch === undefined ? {} : { epoch: options.epoch }),
      ordered: options.ordered === true || rules.length > 0 || options.changes === 'quorum',
      rules: rulesOption(rules),
      ...readLimits(options),
    });
  } catch (error) {
    if (!(error instanceof QuorumcastError) || error.code !== 'ERR_CLUSTER_INVALID') throw error;
    // There is no file yet, so a line and column would be meaningless.
    throw new CommandError('ERR_CLUSTER_INVALID', withoutPositions(error), {
      hint: 'see `quorumcast cluster init --help`',
      cause: error,
    });
  }
}
