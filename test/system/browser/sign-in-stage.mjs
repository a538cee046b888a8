// Four members in this process. Each organisation serves its own copy of a page, at an origin of its own.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild-wasm';
import { freePorts } from '../../../dist/cli/member/ports.js';
import { Refusal, replicate, servePublic } from '../../../dist/index.js';
import { withUsers } from '../../../dist/users.js';
import { fourMembers } from '../../../examples/kit/four-members.mjs';

const NEVER_MS = 600_000;
const NOTES = withUsers({
  clients: true,
  publicAccess: {},
  transact(tx, text, { user }) {
    if (!user?.roles.includes('editor')) throw new Refusal('not-allowed');
    tx.put(['note', user.member], text);
  },
  clientQueries: { note: (view, _, { user }) => (user && view.get(['note', user.member])) ?? null },
});

/** Each document calls `currentSession` with the options that the tab has chosen, and `begin` stands for a button. */
const pageOf = (
  options,
) => `<!doctype html><link rel="icon" href="data:,"><script src="/library.js"></script><script>
  const chosen = () => ({ redirectUri: '/', ...${JSON.stringify(options)}, ...JSON.parse(sessionStorage.chosen ?? '{}') });
  const report = (call) => call.then(
    (found) => ((window.session = found), { user: found?.user ?? null, name: found?.name }),
    ({ reason, message }) => ({ reason, message }),
  ).then((outcome) => (window.outcome = outcome));
  function begin(more) {
    sessionStorage.chosen = JSON.stringify(more);
    window.outcome = undefined;
    report(library.signIn(chosen()));
  }
  if (sessionStorage.route) history.replaceState(null, '', sessionStorage.route + location.search);
  report(library.currentSession(chosen()));
</script>`;

export async function serve(handle) {
  const server = createServer(handle);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    origin: `http://127.0.0.1:${server.address().port}`,
    close: () => server.close().closeAllConnections(),
  };
}

export async function startStage() {
  const folder = mkdtempSync(join(tmpdir(), 'quorumcast-sign-in-'));
  const nodes = await fourMembers((await freePorts(4))[0]);
  const open = (versions) => Promise.all(nodes.map((node) => replicate(node, { name: 'notes', versions })));
  let machines = await open({ 1: NOTES });
  const digest = Buffer.from(nodes[0].chain()[0].definition.digest).toString('hex');
  const entryPoints = [fileURLToPath(new URL('../../../dist/sign-in.js', import.meta.url))];
  const [library] = buildSync({ entryPoints, bundle: true, globalName: 'library', write: false }).outputFiles;
  const urls = {};
  const origins = {};
  const servers = [];
  for (const { name: member } of nodes) {
    const patience = { timeoutMs: NEVER_MS, maxAgeMs: NEVER_MS, lifetimeMs: NEVER_MS / 2 };
    const site = await serve(({ url }, response) => {
      const isLibrary = url === '/library.js';
      response.setHeader('content-type', `text/${isLibrary ? 'javascript' : 'html'}; charset=utf-8`);
      response.end(
        isLibrary ? library.text : pageOf({ digest, urls, machine: 'notes', member, ...patience }),
      );
    });
    servers.push(site);
    origins[member] = site.origin;
  }
  return {
    origins,
    /** Opens the public listeners as the guide says: each lists all pages, and has the settings `signIn[name]`. */
    async listen(signIn) {
      for (const node of nodes) {
        const secretFile = join(folder, `${node.name}.secret`);
        writeFileSync(secretFile, randomBytes(32).toString('hex'), { mode: 0o600 });
        const own = signIn[node.name] && { signIn: { audience: 'page', secretFile, ...signIn[node.name] } };
        const listener = await servePublic(node, {
          listen: '127.0.0.1:0',
          origins: Object.values(origins),
          rate: 10_000,
          ...own,
        });
        servers.push(listener);
        urls[node.name] = `http://${listener.address}`;
      }
    },
    /** Resolves to the machines once they offer version 2 of the rules. */
    async offerNewRules() {
      await Promise.all(machines.map((machine) => machine.close()));
      machines = await open({ 1: NOTES, 2: NOTES });
      return machines;
    },
    async close() {
      await Promise.all(servers.map((server) => server.close()));
      await Promise.all(nodes.map((node) => node.close({ timeoutMs: 200 })));
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/** Waits, across redirects, until a call of the page has ended. Resolves to `{ user, name }` or `{ reason, message }`. */
export async function outcomeOf(page) {
  return (await page.waitForFunction('window.outcome', null, { polling: 50, timeout: NEVER_MS })).jsonValue();
}

/** Clicks the page's button, with these options of `signIn`. */
export async function begin(page, options = {}) {
  await outcomeOf(page);
  await page.evaluate(`begin(${JSON.stringify(options)})`);
}
