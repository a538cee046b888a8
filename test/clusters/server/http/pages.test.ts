import { describe, expect, test } from 'vitest';
import { ask, expectProblem, stand } from '../../../kit/http.ts';

const TOKEN = 'correct-horse-battery-staple';
/** What browsers send when somebody opens an address. */
const BROWSER = 'text/html,application/xhtml+xml,application/xml;q=0.9,image/avif,image/webp,*/*;q=0.8';

describe('pages', () => {
  test('the root returns the page to browsers, and the index to clients that accept anything or JSON', async () => {
    const { port } = await stand();
    const page = await ask(port, '/', { headers: { Accept: BROWSER } });
    expect(page.headers['content-type']).toBe('text/html; charset=utf-8');
    expect(page.text).toContain('<title>quorumcast</title>');
    for (const accept of [undefined, '*/*', 'application/json', 'application/json, text/html']) {
      const { headers, json } = await ask(
        port,
        '/',
        accept === undefined ? {} : { headers: { Accept: accept } },
      );
      expect(headers['content-type']).toBe('application/json');
      expect(json()).toMatchObject({ name: 'quorumcast' });
    }
  });

  test('contain no inline script or style, name no other server, and have a strict policy', async () => {
    const { port } = await stand();
    for (const path of ['/', '/studio']) {
      const { text, headers } = await ask(port, path, { headers: { Accept: BROWSER } });
      expect(text).not.toMatch(/<style|\son\w+=|\sstyle=|https?:|<script(?![^>]*\ssrc=)/);
      const policy = String(headers['content-security-policy']);
      expect(policy).toContain("default-src 'none'; script-src 'self'; style-src 'self'");
      expect(policy).not.toContain('unsafe');
      const files = [...text.matchAll(/(?:src|href)="\.\/([^"]+)"/g)].map(([, file = '']) => file);
      expect(files.length).toBeGreaterThan(2);
      for (const file of files) {
        const asset = await ask(port, `/${file}`);
        expect([file, asset.status]).toEqual([file, 200]);
        expect(asset.headers['cache-control']).toContain('immutable');
      }
    }
  });

  test('are served without the token, which all data of the node needs', async () => {
    const { port } = await stand({ token: TOKEN });
    const page = await ask(port, '/', { headers: { Accept: BROWSER } });
    expect(page.status).toBe(200);
    const [, script = ''] = /src="\.(\/assets\/[^"]+)"/.exec(page.text) ?? [];
    expect((await ask(port, script)).status).toBe(200);
    expect((await ask(port, '/studio')).status).toBe(200);
    expectProblem(await ask(port, '/'), 401, 'ERR_FORBIDDEN');
    expectProblem(await ask(port, '/v1/status', { headers: { Accept: BROWSER } }), 401, 'ERR_FORBIDDEN');
    expectProblem(await ask(port, '/assetsx', {}), 401, 'ERR_FORBIDDEN');
  });

  test('serve only their own files', async () => {
    const { port } = await stand();
    for (const path of ['/assets/nothing.js', '/assets/.inputs', '/assets/node.html', '/assets/x.ts']) {
      expect((await ask(port, path)).status, path).toBeGreaterThanOrEqual(400);
    }
  });
});
