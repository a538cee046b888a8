// A member with staff is upgraded while they are signed in. Then the rules are built again, with the later `withUsers`.
import './then.mjs';
import { buildRules, createNode, openMachine, serveHttp, servePublic } from 'quorumcast';
import * as released from '../data/released/library.mjs';
import { SIGN_IN, stateOf } from '../data/views.mjs';
import { atVersion, command, copyOf, jsonOf, only, outcomeOf, running, say, stored, textOf, until } from './kit.mjs';
import { forBrowsers, logIn, newBrowser, newTab, startProvider } from './page.mjs';

const later = await forBrowsers('sign-in');
const { options, ...facts } = jsonOf('users/facts.json');
options.redirectUri = 'http://localhost:26939/';
const cwd = copyOf('users/acme', 'users');
const { file } = await buildRules(stored('users/notes-2.mjs'));
const node = await createNode({ cluster: `${cwd}/cluster.json`, identity: `${cwd}/acme.key`, dataDir: `${cwd}/data` });
const notes = await openMachine(node, 'notes');
await Promise.all([running([notes]), startProvider(), serveHttp(node, { listen: '127.0.0.1:26932' })]);
await until('it has applied its log', () => notes.index >= facts.index);
say('the stored state', stateOf(notes) === facts.state);
await servePublic(node, { listen: '127.0.0.1:26931', signIn: { ...SIGN_IN, secretFile: `${cwd}/users.secret` } });

const listed = await command('users', 'users --timeout 1m', { cwd });
say('they are', listed.map((user) => ({ ...only(user, 'machine id revoked'), sessions: only(user.sessions, 'roles endsAt') })));
async function resume(library, name) {
  await newBrowser(textOf(`users/${name}.json`));
  newTab();
  return library.currentSession(options);
}
const mine = async ({ client }) => (await client.query('mine')).result;
const write = ({ client }, text) => outcomeOf(client.submit(text).then(({ result }) => result));
const refusal = (call) => call.then(() => 'signed in', (error) => error.reason ?? Promise.reject(error));

for (const version of [1, 2]) {
  if (version === 2) {
    await node.propose({ rules: { notes: file } });
    await atVersion([notes], 2);
    await notes.clients.seal({ index: notes.status().rules.index });
  }
  options.version = version;
  for (const [which, library] of Object.entries({ released, later })) {
    const label = `version ${version}, the ${which} page`;
    const bea = await resume(library, 'bea');
    say(`${label} finds a session`, [only(bea.user, 'id member roles claims endsAt'), bea.name, await write(bea, which)]);
    say(`${label}, ended sessions`, [(await resume(library, 'sam')) ?? null, (await resume(library, 'rex')) ?? null]);
    const sam = await logIn(library, options, 'sam');
    say(`${label} signs in again`, [sam.user.id, await mine(sam)]);
    say(`${label}, a revoked user`, await refusal(logIn(library, options, 'rex')));
  }
}
say('without the role', await write(await resume(later, 'ian'), 'no'));
say('without any', await refusal(logIn(later, options, 'eve', { groups: [] })));
const restored = (await command('users restore', 'users restore --subject rex --timeout 1m', { cwd })).at(-1) ?? {};
say('it gives', only(restored, 'event machine id wasRevoked'));
const rex = await logIn(released, options, 'rex', { returnsTo: later });
say('a login that returns to the later page', await mine(rex));
await rex.signOut();
say('signed out', await outcomeOf(mine(rex)));
const bea = await resume(later, 'bea');
say('her notes', await mine(bea));
say('revoked', [only((await command('users revoke', `users revoke ${bea.user.id} --timeout 1m`, { cwd })).at(-1), 'event machine id ended'), await write(bea, 'no')]);
await node.close({ timeoutMs: 100 });
process.exit();
