import { toHex, visible } from '../../base/index.ts';
import { nativeCrypto } from '../../node/index.ts';
import {
  PAYLOAD_BYTES_MAX,
  PROOF_BYTES_MAX,
  type Trust,
  type VerifiedReceipt,
  verifyReceiptWith,
} from '../../proof/index.ts';
import type { Cli } from '../cli.ts';
import { usage } from '../command-error.ts';
import { EXIT, type ExitCode } from '../exit.ts';
import { pathFrom } from '../files.ts';
import { signersText } from '../record/passes.ts';
import { readAtMost, readInput } from '../record/sources.ts';
import { breakLines, refuse, type TrustOptions, trustedEpochs } from '../record/trust.ts';
import { cut } from '../terminal.ts';

interface VerifyOptions extends TrustOptions {
  readonly payload?: string;
  readonly policy?: string;
}

/** Checks a receipt without a node, and says what it proves. */
export async function run(
  cli: Cli,
  [file = '']: readonly string[],
  options: VerifyOptions,
): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  try {
    const trust = await trustOf(cli, options);
    const given = await (file === '-'
      ? readAtMost(process.stdin, PROOF_BYTES_MAX, 'standard input')
      : readInput(pathFrom(cwd, file), PROOF_BYTES_MAX));
    const payload =
      options.payload === undefined
        ? undefined
        : await readInput(pathFrom(cwd, options.payload), PAYLOAD_BYTES_MAX);
    const receipt = verifyReceiptWith(nativeCrypto, given, { ...trust, ...(payload && { payload }) });
    const { path: _path, text, ...facts } = receipt;
    terminal.emit(
      { verified: true, ...facts, payloadChecked: payload !== undefined },
      inWords(receipt, payload),
    );
    if (receipt.index === undefined)
      terminal.talk(
        '  -> the index follows from where the record began: give an earlier definition and --epochs DIR',
      );
    if (!given.equals(Buffer.from(text)))
      terminal.talk(
        '  -> the file was saved in another form or has more text, which proves nothing; other verifiers may refuse it',
      );
    return EXIT.ok;
  } catch (error) {
    return refuse(terminal, error);
  }
}

async function trustOf(cli: Cli, options: VerifyOptions): Promise<Trust> {
  const { cluster, epochs, policy } = options;
  if (policy === undefined) return { epochs: await trustedEpochs(cli, options) };
  if (cluster !== undefined || epochs !== undefined)
    throw usage('--policy goes with neither --cluster nor --epochs');
  return { policy: await readInput(pathFrom(cli.cwd, policy), PROOF_BYTES_MAX) };
}

function inWords(receipt: VerifiedReceipt, payload: Buffer | undefined): string {
  const { from, seq, index, leaf, epoch, digest, signers, quorum, members, origin, size } = receipt;
  const place =
    index === undefined
      ? `is entry ${leaf} of the record, counted from 0`
      : `has index ${index} in the order`;
  const said = payload === undefined ? 'not checked: name its file with --payload' : shown(payload);
  const among = `${signers.length} of the ${members} members${epoch === undefined ? '' : ` of epoch ${epoch}`}`;
  return [
    `verified: ${from} sent the message ${from}#${seq}, and it ${place}`,
    `  payload   ${said}`,
    `  SHA-256   ${digest}`,
    ...(receipt.isByRecovery
      ? [
          `  signed by all ${members} members of epoch ${epoch}, whose definition keeps this entry; the receipt's own signatures do not count`,
        ]
      : [`  signed by ${signersText(signers)}`, `            that is ${among}; it takes ${quorum}`]),
    `  record    ${origin}, at size ${size}`,
    ...breakLines(receipt),
  ].join('\n');
}

function shown(payload: Buffer): string {
  const text = payload.subarray(0, 1_024).toString('utf8');
  const isText = !text.slice(0, -1).includes('\ufffd') && !text.includes('\0');
  return `${isText ? visible(JSON.stringify(cut(text, 200))) : `${toHex(payload.subarray(0, 8))}...`}, ${payload.length} B`;
}
