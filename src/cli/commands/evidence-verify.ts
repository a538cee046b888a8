import { visible } from '../../base/visible.ts';
import {
  type ClusterDefinition,
  loadClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import { verifySignatures } from '../../clusters/host/membership/definition/signatures.ts';
import { checkProof, parseProof } from '../../clusters/host/membership/document.ts';
import { nativeCrypto } from '../../host/signatures/signature.ts';
import { policyOf } from '../../proof/epochs.ts';
import { ProofError } from '../../proof/error.ts';
import { judgeFork, parseFork } from '../../proof/fork.ts';
import { pathFrom, readText } from '../input/files.ts';
import { remarkIfSuperseded } from '../member/member-here.ts';
import type { Cli } from '../shell/cli.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';

interface VerifyOptions {
  readonly cluster: string;
}

/** Checks evidence files by the cluster definition alone. */
export async function run(cli: Cli, args: readonly string[], options: VerifyOptions): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  const cluster = await loadClusterDefinition(pathFrom(cwd, options.cluster));
  const { missing, invalid } = verifySignatures(cluster);
  const unsigned = [...missing, ...invalid];
  let all = true;
  let areLies = true;
  for (const file of args) {
    const text = await readText(pathFrom(cwd, file));
    const { facts, claim, complaint, isLie } = FORK.test(text)
      ? forkVerdict(text, cluster)
      : equivocationVerdict(text, file, cluster);
    const proven = complaint === '';
    all &&= proven;
    areLies &&= isLie;
    terminal.emit(
      { file, proven, complaint, ...facts },
      visible(`${file}: ${proven ? `proven: ${claim}` : `not proven: ${complaint}`}`),
    );
  }
  if (all) {
    terminal.talk(
      areLies
        ? '  -> its key was used to lie, by its operator or by another person who has the key'
        : '  -> a member whose signature contradicts a quorum is Byzantine or has lost the order, unless that whole quorum is Byzantine',
    );
  }
  if (!all) await remarkIfSuperseded(cli, cluster);
  if (unsigned.length > 0) {
    terminal.talk(
      `  -> the definition is not signed by ${unsigned.join(', ')}: be sure that it is the one in use`,
    );
  }
  return all ? EXIT.ok : EXIT.failed;
}

/** What an evidence file claims, and why the proof fails. The complaint is empty if the proof is valid. */
interface Verdict {
  readonly facts: object;
  readonly claim: string;
  readonly complaint: string;
  /** Whether one key signed both conflicting statements, as opposed to signing one that contradicts a quorum. */
  readonly isLie: boolean;
}

const FORK = /"quorumcast"\s*:\s*"fork"/;

function equivocationVerdict(text: string, file: string, cluster: ClusterDefinition): Verdict {
  const document = parseProof(text, file);
  const { accused, instance } = document;
  return {
    facts: { accused: accused.name, instance },
    claim: `${accused.name} signed two different batches for its instance ${instance} of cluster ${cluster.name}, epoch ${cluster.epoch}`,
    complaint: checkProof(document, cluster).complaint,
    isLie: true,
  };
}

function forkVerdict(text: string, cluster: ClusterDefinition): Verdict {
  try {
    const fork = parseFork(text);
    const policy = policyOf(cluster);
    if (policy === undefined)
      throw new ProofError(
        'no-record',
        'this definition has no keys for a record (transparency log), so the evidence cannot be checked',
      );
    const { authors, dissenters } = judgeFork(nativeCrypto, fork, policy);
    const { size } = fork.checkpoints[0];
    const deeds = [
      ...(authors.length > 0 ? [`${authors.join(', ')} signed both`] : []),
      ...(dissenters.length > 0 ? [`${dissenters.join(', ')} signed one, and a quorum the other`] : []),
    ];
    return {
      facts: { authors, dissenters, size },
      claim: `two records of cluster ${cluster.name} differ within their first ${size} entries: ${deeds.join('; ')}`,
      complaint:
        deeds.length > 0
          ? ''
          : `no member of epoch ${cluster.epoch} signed both checkpoints, or one against a quorum`,
      isLie: authors.length > 0,
    };
  } catch (error) {
    if (!(error instanceof ProofError)) throw error;
    return { facts: { authors: [], dissenters: [] }, claim: '', complaint: error.message, isLie: false };
  }
}
