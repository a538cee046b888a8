// The stored groups and the stored cluster go on.
import { sayStoredCluster } from './stored-cluster.mjs';
import { sayStoredGroups } from './stored-groups.mjs';

await sayStoredGroups();
await sayStoredCluster();
process.exit();
