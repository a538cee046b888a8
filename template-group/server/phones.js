// `npm run phones`: serves page and relay over HTTPS to the local network.
import { serveToPhones } from './local-network.js';
import { portOr, runServer } from './site.js';

await runServer(() => serveToPhones({ port: portOr(8443) }));
