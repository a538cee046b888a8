import { describe, expect, test } from 'vitest';
import {
  type ClosableLogger,
  createLogger,
  type LoggerOptions,
} from '../../../../src/clusters/host/logging/logger.ts';
import { QuorumcastError } from '../../../../src/host/platform/errors.ts';
import { until } from '../../../kit/http.ts';

/** A logger and the lines it wrote. */
function recorded(options: LoggerOptions = {}): { log: ClosableLogger; lines: string[] } {
  const lines: string[] = [];
  const destination = { write: (line: string) => void lines.push(line) };
  return { log: createLogger({ destination, format: 'json', ...options }), lines };
}

const objects = (lines: readonly string[]): Record<string, unknown>[] =>
  lines.map((line) => JSON.parse(line) as Record<string, unknown>);

describe('a line', () => {
  test('is one JSON object with time, level, event, the fields of the node and its own', () => {
    const { log, lines } = recorded({ fields: { node: 'p0', epoch: 1 } });
    log.info('peer.connected', { peer: 'p1' });
    expect(lines.join('')).toMatch(/^\{.*\}\n$/);
    expect(objects(lines)).toEqual([
      {
        level: 'info',
        time: expect.stringMatching(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/),
        node: 'p0',
        epoch: 1,
        event: 'peer.connected',
        peer: 'p1',
      },
    ]);
  });

  test('has each name once: a field of the event replaces that of the node', () => {
    const { log, lines } = recorded({ fields: { node: 'p0', epoch: 1 } });
    log.info('epoch.begun', { epoch: 2, event: 'state' });
    expect(lines.join('').match(/"epoch"/g)).toHaveLength(1);
    expect(objects(lines)).toMatchObject([{ node: 'p0', epoch: 2, event: 'epoch.begun' }]);
  });

  test('includes other fields once they are set; a summary of repeats keeps those of the first line', () => {
    const { log, lines } = recorded({ fields: { node: 'p0', epoch: 1 } });
    log.info('peer.refused', { peer: 'p1' });
    log.info('peer.refused', { peer: 'p1' });
    log.setFields({ node: 'p0', epoch: 2 });
    log.info('storage.dropped', {});
    log.close();
    expect(objects(lines)).toMatchObject([
      { event: 'peer.refused', node: 'p0', epoch: 1 },
      { event: 'storage.dropped', node: 'p0', epoch: 2 },
      { event: 'peer.refused', node: 'p0', epoch: 1, repeated: 1 },
    ]);
  });

  test('is no repeat if rules have logged it', () => {
    const { log, lines } = recorded();
    for (const text of ['one', 'two']) log.info('machine.log', { machine: 'state', index: 1, text });
    expect(objects(lines)).toMatchObject([{ text: 'one' }, { text: 'two' }]);
  });

  test('is no repeat if it is about another change of epoch', () => {
    const { log, lines } = recorded({});
    for (const next of [2, 3]) log.info('epoch.ending', { next });
    expect(objects(lines)).toMatchObject([{ next: 2 }, { next: 3 }]);
  });

  test('is written from the chosen level on', () => {
    const written = (level: 'debug' | 'info' | 'warn' | 'error' | 'silent'): unknown[] => {
      const { log, lines } = recorded({ level });
      log.debug('a', {});
      log.info('b', {});
      log.warn('c', {});
      log.error('d', {});
      return objects(lines).map(({ event }) => event);
    };
    expect(written('debug')).toEqual(['a', 'b', 'c', 'd']);
    expect(written('info')).toEqual(['b', 'c', 'd']);
    expect(written('warn')).toEqual(['c', 'd']);
    expect(written('error')).toEqual(['d']);
    expect(written('silent')).toEqual([]);
  });

  test('contains an error and its causes in one text', () => {
    const { log, lines } = recorded();
    const disk = Object.assign(new Error('no space left'), { code: 'ENOSPC' });
    log.error('node.failed', {
      cause: new QuorumcastError('ERR_STORAGE_FAILED', 'the log failed', { cause: disk }),
    });
    expect(objects(lines)[0]).toMatchObject({
      cause: 'ERR_STORAGE_FAILED: the log failed < ENOSPC: no space left',
    });
  });

  test('contains no secrets or raw bytes, has a bounded length, and never throws', () => {
    const { log, lines } = recorded();
    const circle: Record<string, unknown> = {};
    circle['self'] = circle;
    log.warn('odd', {
      token: 'hunter2',
      httpToken: 'hunter2',
      nested: { Authorization: 'Bearer hunter2', privateKey: 'hunter2' },
      payload: new TextEncoder().encode('hunter2'),
      circle,
      long: 'x'.repeat(100_000),
      big: 2n ** 70n,
      fn: () => 'hunter2',
      symbol: Symbol('s'),
      nothing: undefined,
      list: Array(1_000).fill(1),
    });
    expect(lines.join('')).not.toContain('hunter2');
    expect(lines.join('').length).toBeLessThan(5_000);
    expect(objects(lines)[0]).toMatchObject({
      token: '[hidden]',
      payload: '[7 bytes]',
      big: '1180591620717411303424',
    });
  });
});

describe('repeats', () => {
  test('become one line at the end of the window', async () => {
    const { log, lines } = recorded({ repeatsWindowMs: 50 });
    for (let i = 0; i < 18; i += 1)
      log.warn('peer.refused', { peer: 'p3', reason: 'bad-frame', port: 4_000 + i });
    expect(objects(lines)).toEqual([expect.objectContaining({ port: 4_000 })]);
    await until(() => lines.length === 2);
    expect(objects(lines)[1]).toMatchObject({
      event: 'peer.refused',
      peer: 'p3',
      port: 4_017,
      repeated: 17,
      within_s: 1,
    });
    log.warn('peer.refused', { peer: 'p3', reason: 'bad-frame' });
    await until(() => lines.length === 3);
    expect(objects(lines)[2]).not.toHaveProperty('repeated');
  });

  test('are grouped only if event and subject are equal', () => {
    const { log, lines } = recorded();
    log.info('peer.disconnected', { peer: 'p1', reason: 'idle' });
    log.info('peer.disconnected', { peer: 'p2', reason: 'idle' });
    log.info('peer.disconnected', { peer: 'p1', reason: 'ended' });
    log.warn('peer.disconnected', { peer: 'p1', reason: 'idle' });
    log.info('peer.connected', { peer: 'p1' });
    log.info('user.vouched', { user: 'p0:1' });
    log.info('user.vouched', { user: 'p0:2' });
    expect(lines).toHaveLength(7);
  });

  test('that are held back are written on close, and none afterwards', () => {
    const { log, lines } = recorded();
    for (let i = 0; i < 3; i += 1) log.warn('storage.slow', {});
    log.close();
    expect(objects(lines).map(({ repeated }) => repeated)).toEqual([undefined, 2]);
    log.warn('storage.slow', {});
    log.warn('storage.slow', {});
    expect(lines).toHaveLength(4);
  });

  test('of many different kinds use bounded memory', () => {
    const { log, lines } = recorded();
    for (let i = 0; i < 2_000; i += 1) {
      log.warn('peer.refused', { peer: `x${i}` });
      log.warn('peer.refused', { peer: `x${i}` });
    }
    // The oldest kinds were told early to make room.
    expect(lines.length).toBeGreaterThanOrEqual(2_000 + 1_744);
    log.close();
    expect(lines).toHaveLength(4_000);
  });

  test('are written individually at the debug level', () => {
    const { log, lines } = recorded({ level: 'debug' });
    for (let i = 0; i < 5; i += 1) log.debug('instance.delivered', { sender: 'p0' });
    expect(lines).toHaveLength(5);
  });
});

describe('changes of state', () => {
  const outage = (log: ClosableLogger): void => {
    log.info('peer.disconnected', { peer: 'p1', reason: 'ended' });
    log.warn('node.warning', { code: 'quorum-lost' });
    log.info('node.degraded', { reason: 'missing p1' });
    log.info('peer.connected', { peer: 'p1' });
    log.info('node.ready', { reason: 'all members connected' });
  };
  const OUTAGE = ['peer.disconnected', 'node.warning', 'node.degraded', 'peer.connected', 'node.ready'];
  const events = (lines: readonly string[]) => objects(lines).map(({ event }) => event);

  test('are written at once and in order, also when they happen again', () => {
    const { log, lines } = recorded();
    for (let i = 0; i < 3; i += 1) outage(log);
    expect(events(lines)).toEqual([...OUTAGE, ...OUTAGE, ...OUTAGE]);
    log.close();
    expect(lines).toHaveLength(15);
  });

  test('come after the repeats of the state before, and trouble after them is news again', () => {
    const { log, lines } = recorded();
    for (let i = 0; i < 3; i += 1) log.warn('peer.refused', { peer: 'p1' });
    log.info('peer.connected', { peer: 'p1' });
    log.warn('peer.refused', { peer: 'p1' });
    expect(objects(lines).map(({ event, repeated }) => [event, repeated])).toEqual([
      ['peer.refused', undefined],
      ['peer.refused', 2],
      ['peer.connected', undefined],
      ['peer.refused', undefined],
    ]);
  });

  test('of a link that flaps without end are counted, and the last line is the present state', () => {
    const { log, lines } = recorded();
    for (let i = 0; i < 1_000; i += 1) outage(log);
    log.info('peer.disconnected', { peer: 'p1', reason: 'ended' });
    expect(lines).toHaveLength(150);
    log.info('peer.connected', { peer: 'p2' });
    expect(objects(lines.slice(150))).toMatchObject([
      ...OUTAGE.slice(1).map((event) => ({ event, repeated: 970 })),
      { event: 'peer.disconnected', peer: 'p1', repeated: 971 },
      { event: 'peer.connected', peer: 'p2' },
    ]);
  });
});

test('a line of JSON keeps what peers say, in escapes that a terminal does not obey', () => {
  const { log, lines } = recorded();
  const topic = '\u009b2J \u007f pay \u202e0001\u202c \u{e0041} grüß';
  log.info('agreement.decided', { topic });
  expect(lines[0]).toContain('\\u009b2J \\u007f pay \\u202e0001\\u202c \\udb40\\udc41 grüß');
  expect(objects(lines)).toMatchObject([{ topic }]);
});

describe('lines for people', () => {
  test('show time, level, event and fields', () => {
    const { log, lines } = recorded({ format: 'pretty', fields: { node: 'p0' } });
    log.warn('peer.disconnected', { peer: 'p3', cause: 'connection refused', for_s: 4 });
    expect(lines.join('')).toMatch(
      /^\d\d:\d\d:\d\d\.\d{3} WARN {2}peer\.disconnected node=p0 peer=p3 cause="connection refused" for_s=4\n$/,
    );
  });

  test('show the number of repeats', () => {
    const { log, lines } = recorded({ format: 'pretty' });
    for (let i = 0; i < 18; i += 1) log.warn('peer.refused', { peer: 'p3' });
    log.close();
    expect(lines.at(-1)).toMatch(/peer\.refused peer=p3 \(×17 in 1 s\)\n$/);
  });

  test('cannot be forged by what peers say', () => {
    const { log, lines } = recorded({ format: 'pretty' });
    const nasty = ['a\nERROR forged', '\u001b[2J', 'a\rb', '\u202eevil', 'a b=c', 'x\u2028y', '\u0007'];
    for (const detail of nasty) log.warn('peer.refused', { peer: detail, [`k${detail}`]: 1 });
    for (const line of lines) {
      expect(line.indexOf('\n')).toBe(line.length - 1);
      expect(line.slice(0, -1)).not.toMatch(/[\p{Cc}\p{Cf}\u2028\u2029]/u);
    }
  });

  test('are coloured only where asked for', () => {
    const plain = recorded({ format: 'pretty' });
    plain.log.error('node.failed', {});
    expect(plain.lines.join('')).not.toContain('\u001b');
    const coloured = recorded({ format: 'pretty', colour: true });
    coloured.log.error('node.failed', {});
    expect(coloured.lines.join('')).toContain('\u001b[31mERROR\u001b[0m');
  });

  test('are the default on a terminal, JSON elsewhere', () => {
    const on = (isTTY: boolean): string => {
      const lines: string[] = [];
      const destination = { isTTY, write: (line: string) => void lines.push(line) };
      createLogger({ destination, colour: false }).info('node.ready', {});
      return lines.join('');
    };
    expect(on(true)).toMatch(/info {2}node\.ready\n$/);
    expect(on(false)).toMatch(/^\{/);
  });
});
