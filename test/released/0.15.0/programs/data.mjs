// The stored groups, the stored table and the stored cluster go on.
import { sayStoredCluster } from './stored-cluster.mjs';
import { sayStoredServices } from './stored-services.mjs';
import { sayStoredTable } from './stored-table.mjs';

await sayStoredServices();
await sayStoredTable();
await sayStoredCluster();
process.exit();
