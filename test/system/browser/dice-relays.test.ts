// The dice game from the packed package, with two relays behind TLS.
import { once } from 'node:events';
import { connect } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { createServer } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { temporaryFolder } from '../../kit/cli.ts';
import { createDice, nameRelays, npm, serve } from '../../kit/dice.ts';
import { ENGINES, missingEngines, openIn } from '../../kit/engines.ts';
import { finish, playUntil, sit } from './dice-players.ts';

const project = join(temporaryFolder(), 'dice');

/** A fixed address with TLS, behind which the project's server can be started and killed. */
async function hostWith({ key, cert }) {
  let server: Awaited<ReturnType<typeof serve>> | undefined;
  const front = createServer({ key, cert }, (outer) => {
    if (server === undefined) outer.destroy();
    else pipeline(outer, connect(Number(new URL(server.url).port), '127.0.0.1'), outer, () => {});
  });
  await once(front.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void front.close());
  return {
    address: `127.0.0.1:${front.address().port}`,
    async start() {
      server = await serve(project, ['node', 'server/start.js'], { HOST: '127.0.0.1', PORT: '0' });
    },
    kill() {
      const killed = server.stop('SIGKILL');
      server = undefined;
      return killed;
    },
  };
}

test('three engines finish a game over TLS while each of two relays is killed in turn', {
  timeout: 1_200_000,
}, async () => {
  await createDice(project);
  const { certificateFor } = await import(join(project, 'server/certificate.js'));
  const certificate = await certificateFor(['127.0.0.1'], join(temporaryFolder(), 'certificate.json'));
  const [own, further] = [await hostWith(certificate), await hostWith(certificate)];
  nameRelays(project, { relays: [`wss://${further.address}/relay/`] });
  await npm(project, ['run', 'build']);
  await own.start();

  const tabs = [];
  const allSee = (selector, text) => Promise.all(tabs.map((tab) => tab.see(selector, text)));
  for (const engine of ENGINES) {
    const link = (await tabs[0]?.evaluate('location.href')) ?? `https://${own.address}/`;
    const installed = missingEngines().includes(engine) ? 'chromium' : engine;
    const tab = await openIn(installed, link, { width: 360, acceptInsecureCerts: true });
    if (tabs.push(tab) === 1) await tab.click('button', 'Open a table');
    await sit(tab, engine);
    await tabs[0].see('li', engine);
    if (tabs.length > 1) continue;
    await tab.see('#relays', '1 of 2 relays is down');
    await further.start();
  }
  await tabs[0].click('button', 'Start');
  for (const tab of tabs) await tab.click('button', 'Yes to both');
  await allSee('#stake');

  for (const [at, host] of [own, further].entries()) {
    await host.kill();
    // The first server also has the page, which a reload needs.
    if (host === further) await tabs[1].reload();
    await playUntil(2 + at, tabs);
    await allSee('#relays', '1 of 2 relays is down');
    for (const tab of tabs) expect(await tab.text()).not.toContain('No relay');
    await host.start();
    for (const tab of tabs) await tab.waitFor("queryAll('#relays').length === 0");
  }

  await Promise.all([own.kill(), further.kill()]);
  await allSee('[role=alert]', 'No relay answers');
  await further.start();
  await finish(tabs);
});
