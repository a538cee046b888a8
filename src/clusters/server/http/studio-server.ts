import { once } from 'node:events';
import { createServer } from 'node:http';
import { getRequestListener } from '@hono/node-server';
import { Hono } from 'hono';
import { problemResponse } from './app.ts';
import { guard, notFound } from './guard.ts';
import { HardenedResponse } from './hardened-response.ts';
import { pageFile } from './pages.ts';
import { problemOf } from './problem.ts';
import { writeProblem } from './server.ts';

/** A running HTTP server on loopback that serves the studio, the web page for viewing traces. */
export interface StudioServer {
  /** The address of the page, which opens the traces. */
  readonly url: string;
  close(): Promise<void>;
}

/**
 * Serves the studio (the web page for viewing traces) and the traces on loopback. Reads each trace when the page
 * requests it.
 */
export async function startStudio(traces: readonly (() => Promise<string>)[]): Promise<StudioServer> {
  const app = new Hono();
  app.get('/', async () => (await pageFile('index.html')) ?? problemResponse(notFound()));
  app.get('/assets/:file', async (context) => {
    return (await pageFile(`assets/${context.req.param('file')}`)) ?? problemResponse(notFound());
  });
  app.get('/traces/:index', async (context) => {
    const text = await traces[Number(context.req.param('index'))]?.();
    return text === undefined ? problemResponse(notFound()) : new Response(text);
  });
  app.notFound(() => problemResponse(notFound()));
  app.onError((error) => problemResponse(problemOf(error)));
  const listener = getRequestListener(app.fetch, { overrideGlobalObjects: false });
  const names = { hosts: new Set(['localhost', '127.0.0.1']), anyAddress: false };
  const server = createServer({ ServerResponse: HardenedResponse }, (incoming, outgoing) => {
    try {
      // Traces contain messages of applications: other web pages must not read them.
      guard(incoming, names);
    } catch (error) {
      writeProblem(outgoing, problemOf(error));
      return;
    }
    listener(incoming, outgoing).catch(() => outgoing.destroy());
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = server.address();
  return {
    url: `http://127.0.0.1:${typeof address === 'object' ? address?.port : ''}/${traces.length === 0 ? '' : `#files=${traces.length}`}`,
    close: async () => {
      const closed = once(server, 'close');
      server.close();
      server.closeAllConnections();
      await closed;
    },
  };
}
