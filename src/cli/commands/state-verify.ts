import { isDeepStrictEqual } from 'node:util';
import { decodeText, UsageError } from '../../base/index.ts';
import {
  type MachineTrust,
  ProofError,
  type VerifyOutcomeOptions,
  type Vouched,
  verifyOutcome,
} from '../../proof/index.ts';
import { type ProvenValue, verifyValue } from '../../state/index.ts';
import type { Cli } from '../cli.ts';
import { EXIT, type ExitCode } from '../exit.ts';
import { pathFrom } from '../files.ts';
import { signersText } from '../record/passes.ts';
import { readAtMost, readInput } from '../record/sources.ts';
import { breakLines, refuse, type TrustOptions, trustedEpochs } from '../record/trust.ts';
import { shown } from '../state/words.ts';

interface VerifyOptions extends TrustOptions {
  readonly machine?: string;
  readonly beginning?: number;
}

type Fields = Readonly<Record<string, unknown>>;

/** What a file proves: for programs, and as labelled lines. */
interface Proven {
  readonly facts: Vouched;
  readonly lines: readonly string[];
}

/** A command and its answer fit, even if all their characters are escaped. */
const FILE_BYTES_MAX = 16_777_216;

/** Checks the proof of an outcome or of a value without a node, and says what it proves. */
export async function run(
  cli: Cli,
  [file = '']: readonly string[],
  options: VerifyOptions,
): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  try {
    const epochs = await trustedEpochs(cli, options);
    const whole = fieldsIn(
      await (file === '-'
        ? readAtMost(process.stdin, FILE_BYTES_MAX, 'standard input')
        : readInput(pathFrom(cwd, file), FILE_BYTES_MAX)),
    );
    // Over HTTP, a refused command comes inside a problem.
    const claim = isObject(whole['outcome']) ? whole['outcome'] : whole;
    const machine = options.machine ?? claim['machine'];
    if (typeof machine !== 'string') throw malformed('it names no "machine"');
    const { facts, lines } = ('proof' in claim ? provenValue : provenOutcome)(claim, {
      epochs,
      machine,
      beginning: options.beginning,
    });
    for (const fields of [whole, claim]) requireProven(fields, { machine, ...facts });
    const signed = `  signed by ${signersText(facts.signers)}, in epoch ${facts.epoch}`;
    terminal.emit(
      { verified: true, machine, ...facts },
      [
        ...lines,
        `  machine   ${machine}, which began ${facts.beginning === 0 ? 'with the order' : `after index ${facts.beginning}`}`,
        signed,
        ...breakLines(facts),
      ].join('\n'),
    );
    return EXIT.ok;
  } catch (error) {
    return refuse(terminal, error);
  }
}

function fieldsIn(bytes: Buffer): Fields {
  let claim: unknown;
  try {
    claim = JSON.parse(decodeText(bytes));
  } catch {
    throw malformed('it is no JSON');
  }
  if (!isObject(claim)) throw malformed('it is no object');
  return claim;
}

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null;
}

/** Who sees exit code 0 believes the file, so it must claim nothing beside what is proven. */
function requireProven(
  claim: Fields,
  proven: Fields,
  names = ['machine', 'index', 'command', 'result', 'refused', 'key', 'value'],
): void {
  for (const name of names)
    if (name in claim && !isDeepStrictEqual(claim[name], proven[name]))
      throw new ProofError('other-payload', `the file has a "${name}" that its receipt does not prove`);
}

function provenValue(claim: Fields, trust: MachineTrust): Proven {
  const { key, value } = claim;
  const verified = verifyValue(claim as unknown as ProvenValue, trust);
  const facts = { key, value, ...verified };
  requireProven(claim, facts, ['log', 'now', 'version']);
  const lines = [
    `verified: the state of ${trust.machine} after index ${verified.index}, under rules version ${verified.version}`,
    `  key       ${shown(key)}`,
    `  value     ${value === undefined ? 'none' : shown(value)}`,
  ];
  return { facts, lines };
}

function provenOutcome(claim: Fields, trust: MachineTrust): Proven {
  const { command, result, refused, receipt } = claim;
  if (typeof receipt !== 'string' || command === undefined)
    throw malformed('it lacks "command" or "receipt"');
  if (refused !== undefined && typeof refused !== 'string') throw malformed('"refused" is no code');
  const claimed = { command, result, ...(refused !== undefined && { refused }) };
  try {
    // The verifier compares each of these with the receipt, whatever its type.
    const { log, client, id, expires, version } = claim as unknown as Required<VerifyOutcomeOptions>;
    const verified = verifyOutcome(receipt, { ...trust, ...claimed, log, client, id, expires, version });
    const author = verified.signed === undefined ? verified.from : `the client ${verified.from}`;
    const facts = { ...claimed, ...verified };
    const lines = [
      `verified: ${author} submitted a command to ${trust.machine}, and it has index ${verified.index}`,
      `  command   ${shown(command)}`,
      refused === undefined
        ? `  result    ${result === undefined ? 'none; it was accepted' : shown(result)}`
        : `  refused   ${refused}`,
      ...(verified.repeated
        ? ['  repeated  an earlier command had its key and this outcome; this one changed nothing']
        : []),
    ];
    return { facts, lines };
  } catch (error) {
    // The mistake is the file's, not that of the user who checks it.
    throw error instanceof UsageError || error instanceof RangeError ? malformed(error.message) : error;
  }
}

function malformed(why: string): ProofError {
  return new ProofError('malformed', `this is no proof of an outcome or a value: ${why}`);
}
