// The page of the guide to lobbies, as the host, with three guests in this process.
import { build } from 'esbuild-wasm';
import { expect, onTestFinished, test } from 'vitest';
import { createInvitation, joinLobby } from '../../../dist/lobby.js';
import { startRelay } from '../../../examples/relay/relay.mjs';
import { ENGINES, missingEngines, openIn } from '../../kit/engines.ts';
import { variants } from '../../kit/runs.ts';
import { ROOT, read } from '../../kit/tree.ts';

const [, CODE] = /```js\n(.*?)```/s.exec(read('docs/guides/lobby.md'));
const PAGE = `<!doctype html><meta charset="utf-8">
  <button id="nameButton">Name</button><button id="startButton">Start</button><button id="acceptButton">Yes</button><pre id="output"></pre><pre id="log"></pre>
  <script>const answers = [null, 'Zoë']; prompt = () => answers.shift(); alert = (error) => log.append(error);
   console.log = (...words) => log.append(words.join(' ') + '\\n')</script>
  <script type="module" src="/page.js"></script>`;

const storedKeys = () =>
  new Promise((resolve) => {
    indexedDB.open('quorumcast-lobby-keys').onsuccess = ({ target: { result } }) => {
      result.transaction('keys').objectStore('keys').getAll().onsuccess = ({ target }) =>
        resolve(target.result.map(({ privateKey }) => ({ extractable: privateKey.extractable })));
    };
  });

test.each(variants(ENGINES.filter((engine) => !missingEngines().includes(engine))))(
  'in %s a host keeps its unreadable key, its seats and its group across reloads',
  async (engine) => {
    const contents = CODE.replace("'ws://127.0.0.1:7480'", "'ws://' + location.host");
    const { outputFiles } = await build({
      stdin: { contents, resolveDir: ROOT },
      bundle: true,
      format: 'esm',
      write: false,
    });
    const relay = await startRelay({
      onRequest({ url }, response) {
        const [type, body] = url === '/page.js' ? ['javascript', outputFiles[0].text] : ['html', PAGE];
        response.writeHead(200, { 'content-type': `text/${type}` }).end(body);
      },
    });
    onTestFinished(() => relay.close());
    const tab = await openIn(engine, relay.url.replace('ws', 'http'));
    await tab.waitFor('nameButton.onclick !== null');
    await tab.reload();
    await tab.waitFor('nameButton.onclick !== null');
    // The first prompt is cancelled.
    await tab.click('#nameButton');
    await tab.click('#nameButton');
    expect(await tab.text('#log')).toBe('');
    const invitation = await tab.evaluate('location.href');
    const names = ['Ben', 'Cleo', 'Dan'];
    const guests = await Promise.all(
      names.map((name) =>
        joinLobby({
          invitation,
          name,
          relay: relay.url,
          storage: 'memory',
          confirm: () => true,
          group: { payloadBytes: 3_000 },
        }),
      ),
    );
    onTestFinished(() => Promise.all(guests.map((guest) => guest.close())));
    for (const name of names) await tab.see('#output', name);
    await tab.reload();
    await tab.see('#output', 'Dan');
    await tab.goto(invitation.replace('#', 'other#'));
    await tab.see('#output', 'Dan');
    await tab.click('#startButton');
    await tab.waitFor('!acceptButton.hidden');
    await tab.click('#acceptButton');
    await Promise.all(guests.map((guest) => guest.group));
    await tab.see('#log', 'Zoë hello');
    // The first page is loaded anew, or resumes with its open list and ends. It must not offer a second start.
    await tab.back();
    await tab.waitFor('startButton.hidden && /suspended|-/.test(output.textContent)');
    await tab.reload();
    await (await guests[0].group).broadcast('welcome back');
    await tab.see('#log', 'Ben welcome back');
    await tab.see('#output', guests[0].status().fingerprint);
    expect(await tab.evaluate(storedKeys)).toEqual([{ extractable: false }]);

    const second = await createInvitation({ storage: 'memory' });
    const eve = await joinLobby({
      invitation: second,
      name: 'Eve',
      relay: relay.url,
      storage: 'memory',
      confirm: () => true,
      group: { payloadBytes: 3_000 },
    });
    onTestFinished(eve.close);
    await tab.goto(`#${second}`);
    await tab.see('#output', 'Eve');
  },
);
