import { WIRE_VERSION_MAX, WIRE_VERSION_MIN } from '../../base/codec/frame.ts';
import { VERSION } from '../../node/calls/node.ts';
import type { Cli } from '../shell/cli.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';

/** Prints the version, and the wire versions that it offers to peers. */
export async function run({ terminal }: Cli): Promise<ExitCode> {
  terminal.emit(
    { version: VERSION, wire: WIRE_VERSION_MAX, wireMin: WIRE_VERSION_MIN, node: process.versions.node },
    `quorumcast ${VERSION}  wire ${WIRE_VERSION_MIN} to ${WIRE_VERSION_MAX}  node ${process.versions.node}`,
  );
  return EXIT.ok;
}
