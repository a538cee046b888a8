import { useEffect, useState } from 'preact/hooks';
import { NAME_PATTERN } from '../../src/base/name.ts';
import type { JsonOf } from '../../src/clusters/server/http/schemas.ts';
import { Text } from '../common/text.tsx';
import { list } from '../common/words.ts';
import { node } from './server.ts';
import type { Knowledge } from './watch.ts';

type Status = Knowledge['status'];
type Trace = JsonOf<'Trace'>;

/** The message that the address asks for, as `quorumcast trace` writes it: `#message=p0/3`. */
function messageIn(hash: string): string | undefined {
  const given = new URLSearchParams(hash.replace(/^#/, '')).get('message') ?? '';
  const [, sender = ''] = /^(.+)\/[1-9][0-9]{0,15}$/.exec(given) ?? [];
  return NAME_PATTERN.test(sender) ? given : undefined;
}

/** How far one message is: who voted for what, and what it waits for. Looks again whenever the node's status is new. */
export function Traced({ status }: { readonly status: Status }) {
  const message = messageIn(location.hash);
  const [trace, setTrace] = useState<Trace>();
  const [problem, setProblem] = useState('');
  useEffect(() => {
    if (message === undefined || trace?.phase === 'delivered') return;
    const end = new AbortController();
    node()
      .json<Trace>(`/v1/trace/${message}`, { signal: end.signal })
      .then(setTrace)
      .then(() => setProblem(''))
      .catch((error: Error) => {
        if (!end.signal.aborted) setProblem(error.message);
      });
    return () => end.abort();
  }, [message, status]);
  if (message === undefined) return null;
  const nameOf = (id: number): string => status.streams[id]?.name ?? `member ${id}`;
  return (
    <section class="traced" aria-labelledby="traced">
      <h2 id="traced">{message.replace('/', '#')}</h2>
      <p>
        <Text>{problem === '' ? (trace?.explain ?? 'Asking the node.') : `${problem}.`}</Text>
      </p>
      {(trace?.values ?? []).length > 0 && (
        <table>
          <thead>
            <tr>
              <th scope="col">Payload</th>
              <th scope="col">ECHO</th>
              <th scope="col">READY</th>
            </tr>
          </thead>
          <tbody>
            {trace?.values.map(({ digest, echo, ready }) => (
              <tr key={digest}>
                <th scope="row">
                  <code>{digest.slice(0, 8)}</code>
                </th>
                <Votes have={echo.have.map(nameOf)} need={echo.need} />
                <Votes have={ready.have.map(nameOf)} need={ready.need} />
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </section>
  );
}

function Votes({ have, need }: { readonly have: readonly string[]; readonly need: number }) {
  return (
    <td>
      {have.length} of {need} <span class="quiet">{list(have)}</span>
    </td>
  );
}
