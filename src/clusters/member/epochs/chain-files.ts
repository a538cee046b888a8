// The files of the folder `chain`, which holds the definitions that lead to the present epoch and the handovers between them.

import { join } from 'node:path';
import * as v from 'valibot';
import { readNowIfThere } from '../../../host/storage/files.ts';
import { type Handover, parseHandover } from '../../../proof/handover.ts';
import {
  type ClusterDefinition,
  parseClusterDefinition,
} from '../../host/membership/definition/definition.ts';
import { JsonFormat } from '../../host/storage/json-checksum.ts';
import type { EpochDirectory } from './epoch-directory.ts';

export const CHAIN_FOLDER = 'chain';
export const CHAIN_FORMAT = new JsonFormat('chain', { text: v.string() });

/** The name of the file with the handover that ends this epoch. */
export function handoverFile(epoch: number): string {
  return `handover-${epoch}.json`;
}

/** The name of the file with the definition of this epoch. */
export function definitionFile(epoch: number): string {
  return `cluster-${epoch}.json`;
}

/** Reads the handover that ends this epoch. Returns undefined if its file is missing or damaged. */
export function storedHandover(directory: EpochDirectory, epoch: number): Handover | undefined {
  return stored(directory, handoverFile(epoch), parseHandover);
}

/** Reads the definition of this epoch. Returns undefined if the directory has none that is intact. */
export function storedDefinition(directory: EpochDirectory, epoch: number): ClusterDefinition | undefined {
  const name = definitionFile(epoch);
  return (
    stored(directory, name, (text) => parseClusterDefinition(text, name)) ??
    directory.inEpoch(epoch).at(-1)?.cluster
  );
}

function stored<Value>(
  { dir, host }: EpochDirectory,
  name: string,
  parse: (text: string) => Value,
): Value | undefined {
  try {
    const bytes = readNowIfThere(join(dir, CHAIN_FOLDER, name), host.disk);
    const file = CHAIN_FORMAT.parse(bytes?.toString('utf8'));
    return file && parse(file.text);
  } catch {
    // `ChainStore` reports the damage, and fetches the file again.
    return undefined;
  }
}
