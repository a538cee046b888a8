import { Icon } from '../common/icon.tsx';
import { bytes, duration } from '../common/words.ts';
import type { Knowledge } from './watch.ts';

type Peer = Knowledge['peers'][number];

/** Every member as this node sees it. */
export function Members({ knowledge: { status, peers, evidence } }: { readonly knowledge: Knowledge }) {
  const liars = new Set(evidence.filter(({ proofs }) => proofs.length > 0).map(({ name }) => name));
  const self = { id: status.id, name: status.name };
  const rows = [...peers, self].sort((a, b) => a.id - b.id);
  return (
    <section aria-labelledby="members">
      <h2 id="members">Members</h2>
      <ul class="members">
        {rows.map((row) => (
          <li key={row.id}>
            {'connected' in row ? (
              <Member peer={row} lied={liars.has(row.name)} />
            ) : (
              <>
                <Icon kind="good" />
                <b>{row.name}</b>
                <span class="quiet">this node</span>
              </>
            )}
          </li>
        ))}
      </ul>
    </section>
  );
}

/** `lied`: this node can prove it. */
function Member({ peer, lied }: { readonly peer: Peer; readonly lied: boolean }) {
  const { name, connected, reason, sinceMs, rttMs, queuedBytes, exceeded } = peer;
  return (
    <>
      <Icon kind={!connected ? 'bad' : lied ? 'warning' : 'good'} />
      <b>{name}</b>
      <span>
        {connected ? 'connected' : 'away'}{' '}
        <span class="quiet number">
          {connected
            ? rttMs === undefined
              ? ''
              : `${duration(rttMs)} round trip`
            : `for ${duration(sinceMs)}`}
        </span>
        {lied && <span class="reason">has lied, which this node can prove</span>}
        {!connected && <span class="reason">{reason}</span>}
        {queuedBytes > QUEUED_WORTH_TELLING && (
          <span class="reason">{bytes(queuedBytes)} wait to be sent</span>
        )}
        {exceeded.length > 0 && <span class="reason">says too much: {exceeded.join(', ')}</span>}
      </span>
    </>
  );
}

const QUEUED_WORTH_TELLING = 65_536;
