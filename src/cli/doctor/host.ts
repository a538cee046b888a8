// The host's limits on files and memory.
import { type HostLimit, hostLimits, limitTrouble } from '../../clusters/host/platform/host-limits.ts';
import { connectionShares, OPEN_FILES_ADVISED } from '../../host/platform/open-files.ts';
import { OPEN_FILES_HINT } from '../../host/platform/open-files-hint.ts';
import { type DoctorFinding, note, ok } from './finding.ts';

/**
 * Examines the limits that a running node reports. Without them it examines those of this shell, although a service may run
 * under others. `isPublic` says whether the member has a public listener.
 */
export function examineLimits(
  ofNode: readonly HostLimit[] | undefined,
  isPublic: boolean,
): readonly DoctorFinding[] {
  return (ofNode ?? hostLimits()).flatMap((limit) => {
    const check = limit.resource === 'files' ? 'files' : 'memory';
    if (check === 'files' && isPublic && !(limit.used > limit.max / 2 && limitTrouble(limit)))
      return [connectionsFinding(limit.max, ofNode === undefined ? 'a process of this shell' : 'the node')];
    const trouble = limitTrouble(limit);
    const where = ofNode === undefined ? 'in this shell' : 'at the node';
    return trouble === undefined ? [] : [note(check, `${where} ${trouble.message}`, trouble.hint)];
  });
}

function connectionsFinding(filesMax: number, who: string): DoctorFinding {
  const text = `${who} may open ${filesMax} files, of which the public listener takes at most ${connectionShares(filesMax).public}`;
  if (filesMax >= OPEN_FILES_ADVISED) return ok('files', text);
  // The listeners keep within any limit, so this is advice, and leaves the exit code alone.
  return note('files', text, OPEN_FILES_HINT);
}
