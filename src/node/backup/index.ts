export { type Backup, type BackupState, type BackupTrust, backupOf, openBackup } from './backup.ts';
export {
  type BackupWork,
  backupMessages,
  certifiedOutcome,
  checkRecord,
  pieceIn,
  reportProgress,
  verifyBackup,
  walkState,
} from './contents.ts';
export { folderSource, hasLink } from './folder-source.ts';
export {
  blockPath,
  formatManifest,
  type ListedState,
  listState,
  MANIFEST_PATH,
  type Manifest,
  parseManifest,
  piecePath,
  piecesFolder,
  REPAIR_HINT,
} from './layout.ts';
export {
  type RecoveredCluster,
  type RecoverOptions,
  type RecoverySource,
  recoverCluster,
} from './recover.ts';
export { type RestoreOptions, restoreBackup, restoreState, seedStates } from './restore.ts';
export type { BackupSource, MachineSource } from './source.ts';
