// A client that sends valid commands of ever other keys to one member, as fast as it is answered, and ignores `Retry-After`.
import { Agent } from 'node:http';
import { serve } from '../cluster/calls.mjs';
import { anyTransfer, ask, COMMANDS, newWallets } from './wallets.mjs';

const CONNECTIONS = 48;
/** Linux has this address on its loopback interface too. */
const OWN_ADDRESS = '127.0.0.2';

let agent;
let flooding;

serve({
  /** Each request has `together` commands. They are signed beforehand, since a real flood comes from other processors. */
  begin({ address, seal, together }) {
    const wallets = newWallets(1_000);
    const bodies = Array.from({ length: Math.ceil(2_000 / together) }, () => {
      const commands = Array.from({ length: together }, () => anyTransfer(wallets, seal));
      return JSON.stringify(together === 1 ? commands[0] : { commands });
    });
    const path = together === 1 ? COMMANDS : `${COMMANDS}/list`;
    const statuses = {};
    let sent = 0;
    agent = new Agent({ keepAlive: true, localAddress: OWN_ADDRESS });
    const callers = Array.from({ length: CONNECTIONS }, async () => {
      while (agent !== undefined) {
        const body = bodies[sent++ % bodies.length];
        const { status } = await ask(address, path, { agent, body }).catch(() => ({ status: 'closed' }));
        statuses[status] = (statuses[status] ?? 0) + 1;
      }
    });
    flooding = Promise.all(callers).then(() => statuses);
  },
  /** Returns how often it got each status. */
  async end() {
    const last = agent;
    agent = undefined;
    const statuses = await flooding;
    last.destroy();
    return statuses;
  },
});
