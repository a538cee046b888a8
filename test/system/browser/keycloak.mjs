// npm run check -- keycloak: signs in and out at a real Keycloak on loopback, set up as docs/clusters/guides/providers.md says.
// Maven fetches it (160 MB). It needs Java 17, Maven, tar and Chromium.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
// biome-ignore lint/correctness/noUnresolvedImports: Biome does not follow this package's exports
import { chromium } from 'playwright-core';
import { freePorts } from '../../../dist/cli/member/ports.js';
import { AUTH_AGE_SLACK_S } from '../../../dist/proof/sign-in.js';
import { findBrowser } from '../../kit/find-browser.mjs';
import { startServer } from '../../kit/servers.mjs';
import { begin, outcomeOf, startStage } from './sign-in-stage.mjs';

const VERSION = '26.4.0';
const CACHE = fileURLToPath(new URL('../../../node_modules/.cache/quorumcast/keycloak', import.meta.url));
const ARCHIVE = join(CACHE, `keycloak-quarkus-dist-${VERSION}.tar.gz`);
const PASSWORD = 'correct-horse-battery';

function run(program, args) {
  const { status, error, stdout, stderr } = spawnSync(program, args, { cwd: CACHE, encoding: 'utf8' });
  if (status !== 0) throw new Error(`${program} has failed: ${error ?? stdout + stderr}`);
}

function fetchKeycloak() {
  if (existsSync(ARCHIVE)) return;
  console.log(`fetching Keycloak ${VERSION} from Maven Central`);
  mkdirSync(CACHE, { recursive: true });
  const artifact = `org.keycloak:keycloak-quarkus-dist:${VERSION}:tar.gz`;
  run('mvn', ['-B', '-q', 'dependency:copy', `-Dartifact=${artifact}`, '-DoutputDirectory=.']);
}

/** A realm with a public client for the page at `origin`. Bea is staff, and Ian has no role. */
function realmOf(realm, origin) {
  const user = (username, realmRoles) => ({
    username,
    realmRoles,
    enabled: true,
    firstName: username,
    lastName: realm,
    email: `${username}@${realm}.example`,
    emailVerified: true,
    credentials: [{ type: 'password', value: PASSWORD }],
  });
  const realmRoles = {
    name: 'realm roles in the ID token',
    protocol: 'openid-connect',
    protocolMapper: 'oidc-usermodel-realm-role-mapper',
    config: { 'claim.name': 'realm_access.roles', multivalued: 'true', 'id.token.claim': 'true' },
  };
  const page = {
    clientId: 'page',
    publicClient: true,
    redirectUris: [`${origin}/`],
    webOrigins: [origin],
    attributes: { 'pkce.code.challenge.method': 'S256', 'post.logout.redirect.uris': `${origin}/` },
    protocolMappers: [realmRoles],
  };
  const users = [user('bea', ['Staff']), user('ian', [])];
  return { realm, enabled: true, roles: { realm: [{ name: 'Staff' }] }, clients: [page], users };
}

async function startKeycloak(folder, realms) {
  run('tar', ['-xzf', ARCHIVE, '-C', folder, '--strip-components=1']);
  const imports = join(folder, 'data/import');
  mkdirSync(imports, { recursive: true });
  for (const realm of realms)
    writeFileSync(join(imports, `${realm.realm}-realm.json`), JSON.stringify(realm));
  const [port] = await freePorts(1);
  const args = ['start-dev', '--import-realm', '--http-host=127.0.0.1', `--http-port=${port}`];
  const env = { ...process.env, JAVA_OPTS_APPEND: '-XX:TieredStopAtLevel=1' };
  const stop = await startServer(join(folder, 'bin/kc.sh'), args, /Listening on/, 'SIGKILL', { env });
  return { issuerOf: (realm) => `http://127.0.0.1:${port}/realms/${realm}`, stop };
}

async function enterPassword(page, username) {
  // Keycloak does not ask a user whom it remembers for the name.
  if (username !== undefined) await page.locator('#username').fill(username);
  await page.locator('#password').fill(PASSWORD);
  await page.locator('#kc-login').click();
  return outcomeOf(page);
}

async function skipPassword(page) {
  await page.locator('#password').waitFor();
  await page.goto(page.url().replace(/&(prompt|max_age)=\w+/g, ''));
  return outcomeOf(page);
}

const executablePath = findBrowser();
if (executablePath === undefined)
  throw new Error('there is no Chromium on the PATH, nor in QUORUMCAST_BROWSER');
fetchKeycloak();
const folder = mkdtempSync(join(tmpdir(), 'quorumcast-keycloak-'));
process.on('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(130));

console.log('starting four members, and Keycloak with a realm for each of two organisations');
const stage = await startStage();
const keycloak = await startKeycloak(
  folder,
  ['acme', 'globex'].map((name) => realmOf(name, stage.origins[name])),
);
await stage.listen({
  acme: { issuer: keycloak.issuerOf('acme'), rolesClaim: 'realm_access.roles', roles: { Staff: ['editor'] } },
  globex: {
    issuer: keycloak.issuerOf('globex'),
    rolesClaim: 'email',
    roles: { 'bea@globex.example': ['editor'] },
    maxAuthAgeSeconds: 1,
  },
});
const browser = await chromium.launch({ executablePath, args: ['--disable-background-networking'] });
const pages = {};
for (const member of ['acme', 'globex']) {
  const page = await browser.newPage();
  pages[member] = page;
  page.setDefaultTimeout(120_000);
  await page.goto(`${stage.origins[member]}/`);
  await begin(page);
  const { user, name, message } = await enterPassword(page, 'bea');
  assert.deepEqual(
    [message, name, user?.member, user?.roles],
    [undefined, `bea ${member}`, member, ['editor']],
  );
  await page.evaluate("session.client.submit('hello')");
  await page.reload();
  assert.equal((await outcomeOf(page)).user.id, user.id);
  assert.equal((await page.evaluate("session.client.query('note')")).result, 'hello');
  await page.evaluate('session.signOut()');
  console.log(`ok  a user of ${member} signs in, writes, reloads, queries and signs out`);
}

const { acme, globex } = pages;
// Keycloak's clock cannot be moved, so the logins must really become old.
await delay((AUTH_AGE_SLACK_S + 3) * 1_000);
await begin(acme, { prompt: 'login' });
assert.match((await skipPassword(acme)).message, /has not asked who you are/);
await begin(acme, { prompt: 'login' });
assert.equal((await enterPassword(acme)).name, 'bea acme');
await begin(globex);
assert.match((await skipPassword(globex)).message, /signIn\.maxAuthAgeSeconds/);
console.log('ok  editing the address bar does not skip a password that the page or the member demands');

await acme.evaluate('void session.signOut({ atProvider: true })');
await acme.locator('#kc-logout').click();
assert.equal((await outcomeOf(acme)).user, null);
await begin(acme);
assert.equal((await enterPassword(acme, 'ian')).reason, 'no-role');
console.log('ok  after a sign-out at Keycloak the next person must sign in, and is refused without a role');

await browser.close();
await keycloak.stop();
await stage.close();
console.log(`sign-in works with Keycloak ${VERSION}`);
