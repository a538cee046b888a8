import { codeOf } from '../../base/realm.ts';

export const OPEN_FILES_HINT =
  'raise the limit on open files to 65536: `ulimit -n` in a shell, `LimitNOFILE` in systemd, `--ulimit nofile` in Docker';

/** The hint for an error that is caused by too many open files; undefined for any other error. */
export function openFilesHint(cause: unknown): string | undefined {
  if (codeOf(cause) === 'EMFILE')
    return `${OPEN_FILES_HINT}. Then start the member again: its data is intact`;
  if (codeOf(cause) !== 'ENFILE') return undefined;
  return 'the whole system has too many open files: end other programs, or raise `fs.file-max`. Then start the member again: its data is intact';
}
