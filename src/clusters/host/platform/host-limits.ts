// The limits that the host sets for this process, and how much of each is used. Only that of the heap is known outside Linux.
import { readdirSync, readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import { ADDRESS_SPACE_HINT, MEMORY_HINT } from '../../../base/memory-hint.ts';
import { codeOf } from '../../../base/realm.ts';
import { softLimit } from '../../../host/platform/open-files.ts';
import { OPEN_FILES_HINT } from '../../../host/platform/open-files-hint.ts';

export const HOST_RESOURCES = ['files', 'memory', 'address-space', 'heap'] as const;

/** One limit, in files or bytes. */
export interface HostLimit {
  readonly resource: (typeof HOST_RESOURCES)[number];
  readonly used: number;
  readonly max: number;
  /** A member under load may fail with a `max` below this. */
  readonly needed: number;
}

const MIB = 2 ** 20;
const GIB = 2 ** 30;
/** A limit is nearly reached once this part of it is used. The listeners alone never take this part of the files. */
const NEARLY = 0.8;

const TEXTS: Readonly<Record<HostLimit['resource'], { readonly what: string; readonly hint: string }>> = {
  files: { what: 'open files', hint: OPEN_FILES_HINT },
  memory: { what: 'memory', hint: `the host kills a process at this limit; ${MEMORY_HINT}` },
  'address-space': { what: 'address space', hint: ADDRESS_SPACE_HINT },
  heap: {
    what: 'JavaScript heap',
    hint: 'Node ends at this limit: raise it, for example with NODE_OPTIONS=--max-old-space-size=2048, and allow the process that much memory',
  },
};

/** Read once, because reading fails when the process has no file descriptor left. */
let fixed: { readonly files: number; readonly addressSpace: number; readonly memory: number } | undefined;

/** The limits of this process. A resource without a limit is left out. */
export function hostLimits(): readonly HostLimit[] {
  fixed ??= {
    files: softLimit('open files'),
    addressSpace: softLimit('address space'),
    memory: groupMemoryMax(),
  };
  const { used_heap_size: heapBytes, heap_size_limit: heapBytesMax } = getHeapStatistics();
  const options = [...process.execArgv, process.env['NODE_OPTIONS']].join(' ');
  const addressSpace = /--disable[-_]wasm[-_]trap[-_]handler/.test(options) ? 12 * GIB : 96 * GIB;
  const limits: readonly HostLimit[] = [
    { resource: 'files', used: openFiles(fixed.files), max: fixed.files, needed: 256 },
    // Pages of files, such as those of lmdb, do not count: the kernel drops them before it kills a process.
    { resource: 'memory', used: statusBytes('RssAnon'), max: fixed.memory, needed: 512 * MIB },
    { resource: 'address-space', used: statusBytes('VmSize'), max: fixed.addressSpace, needed: addressSpace },
    { resource: 'heap', used: heapBytes, max: heapBytesMax, needed: 256 * MIB },
  ];
  return limits.filter(({ max }) => Number.isFinite(max));
}

/** Describes a limit that is nearly reached or too low; undefined for any other. */
export function limitTrouble(
  limit: HostLimit,
): { readonly message: string; readonly hint: string } | undefined {
  const { resource, used, max, needed } = limit;
  const { what, hint } = TEXTS[resource];
  const amount = (value: number): string =>
    resource === 'files' ? `${value}` : `${Math.round(value / MIB)} MiB`;
  const limited = `the limit on ${what} is ${amount(max)}`;
  if (used > NEARLY * max) return { message: `${limited}, and ${amount(used)} are in use`, hint };
  return max < needed
    ? { message: `${limited}, and a member under load needs ${amount(needed)}`, hint }
    : undefined;
}

/** The limit of the control group. Node reports none as 0, as undefined or as a huge number, depending on its version. */
function groupMemoryMax(): number {
  const bytes = process.constrainedMemory();
  // Newer versions report the limit on address space here too.
  const isSet = bytes > 0 && bytes < totalmem() && bytes !== softLimit('address space');
  return isSet ? bytes : Number.POSITIVE_INFINITY;
}

function openFiles(max: number): number {
  try {
    return readdirSync('/proc/self/fd').length;
  } catch (error) {
    return codeOf(error) === 'EMFILE' ? max : 0;
  }
}

function statusBytes(field: 'RssAnon' | 'VmSize'): number {
  try {
    const [, kib = 0] =
      new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(readFileSync('/proc/self/status', 'latin1')) ?? [];
    return 1_024 * Number(kib);
  } catch {
    return 0;
  }
}
