import { useEffect, useState } from 'preact/hooks';
import { Icon, type IconKind } from '../common/icon.tsx';
import { count, duration } from '../common/words.ts';
import { Chart } from './chart.tsx';
import { Consumers, Epochs, Misdeeds, Stalled } from './findings.tsx';
import { Members } from './members.tsx';
import { Messages } from './messages.tsx';
import { neighboursIn } from './neighbours.ts';
import { token } from './server.ts';
import { Traced } from './traced.tsx';
import { type Knowledge, type Link, MEASURES_MAX, type Measure, type Shown, watch } from './watch.ts';

const NOTHING: Shown = { link: 'connecting', knowledge: undefined, measures: [], lines: [] };

/** What one node knows, as it changes. */
export function Page() {
  const [shown, setShown] = useState(NOTHING);
  /** Counts the tokens that were given: each is a new try. */
  const [tries, setTries] = useState(0);
  useEffect(() => {
    const end = new AbortController();
    void watch(setShown, end.signal);
    return () => end.abort();
  }, [tries]);
  const { link, knowledge, measures, lines } = shown;
  useEffect(() => {
    if (knowledge !== undefined) document.title = `${knowledge.status.name}: ${knowledge.status.state}`;
  }, [knowledge?.status.state]);
  if (link === 'locked') return <Lock again={tries > 0} onToken={() => setTries(tries + 1)} />;
  if (knowledge === undefined) {
    return (
      <main>
        <p role="status">
          {link === 'lost' ? 'The node does not answer. Trying again.' : 'Asking the node.'}
        </p>
      </main>
    );
  }
  const { status, evidence, consumers, epochs } = knowledge;
  return (
    <>
      <Top knowledge={knowledge} link={link} />
      <main>
        <Stalled reasons={[...new Set([...status.reasons, ...(status.order?.reasons ?? [])])]} />
        <Traced status={status} />
        <Charts measures={measures} />
        <div class="columns">
          <Messages lines={lines} name={status.name} ordered={status.order !== undefined} />
          <div class="side">
            <Members knowledge={knowledge} />
            <Misdeeds evidence={evidence} />
            <Consumers consumers={consumers} />
            <Epochs epochs={epochs} />
          </div>
        </div>
      </main>
      <footer>
        <p class="quiet">
          This page shows what {status.name} knows. Other members may know more, or see it otherwise.
        </p>
        <p class="quiet">
          <a href="studio">Studio</a>, <a href="openapi.json">HTTP interface</a>, quorumcast {status.version}
        </p>
      </footer>
    </>
  );
}

function Top({ knowledge: { status }, link }: { readonly knowledge: Knowledge; readonly link: Link }) {
  const { name, cluster } = status;
  const [kind, sentence] = condition(status);
  const neighbours = neighboursIn(location.hash);
  return (
    <header class="top">
      <div>
        <h1>{name}</h1>
        <p class="quiet">
          one of {cluster.n} members of {cluster.name}
        </p>
      </div>
      <p class="condition" role="status">
        <Icon kind={link === 'lost' ? 'unknown' : kind} />
        {link === 'lost' ? 'The node does not answer. This is what it last said.' : sentence}
      </p>
      {neighbours.length > 1 && (
        <nav aria-label="Members">
          {neighbours.map((neighbour) => (
            <a
              key={neighbour.name}
              href={`${location.protocol}//${location.hostname}:${neighbour.port}/${location.hash}`}
              aria-current={neighbour.name === name ? 'page' : undefined}
            >
              {neighbour.name}
            </a>
          ))}
        </nav>
      )}
    </header>
  );
}

/** How the node is, in a sentence. */
export function condition({
  state,
  margin,
}: Pick<Knowledge['status'], 'state' | 'margin'>): readonly [IconKind, string] {
  if (state === 'closed') return ['bad', 'Closed.'];
  if (state === 'draining') return ['warning', 'Draining: it takes no new messages.'];
  if (margin < 0) return ['bad', `Nothing is delivered: ${count(-margin, 'member')} too few.`];
  if (state === 'joining') return ['unknown', 'Joining.'];
  if (margin === 0) return ['warning', 'Delivering, but no further member may fail.'];
  return ['good', `Delivering. ${count(margin, 'more member')} may fail.`];
}

function Charts({ measures }: { readonly measures: readonly Measure[] }) {
  const newest = measures.at(-1);
  const latencies = measures.map(({ latencyMs }) => latencyMs);
  const latency = latencies.findLast((value) => value !== undefined);
  const perSecond = (value: number): string =>
    value === 0 || value >= 10 ? Math.round(value).toLocaleString('en') : value.toFixed(1);
  return (
    <div class="charts">
      <Chart
        title="Margin"
        note="members that may still fail"
        value={String(newest?.margin ?? 0).replace('-', '−')}
        points={measures.map(({ margin }) => margin)}
        room={MEASURES_MAX}
        steps
        format={String}
      />
      <Chart
        title="Rate"
        note="messages delivered here per second"
        value={newest?.rate === undefined ? '–' : perSecond(newest.rate)}
        points={measures.map(({ rate }) => rate)}
        room={MEASURES_MAX}
        format={perSecond}
      />
      <Chart
        title="Latency"
        note="from accepting a message of this node to delivering it"
        value={latency === undefined ? '–' : duration(latency)}
        points={latencies}
        room={MEASURES_MAX}
        format={duration}
      />
    </div>
  );
}

function Lock({ again, onToken }: { readonly again: boolean; readonly onToken: () => void }) {
  const [text, setText] = useState('');
  return (
    <main class="lock">
      <h1>This node requires a token</h1>
      <p class="quiet">The configuration file of the node has it. This tab keeps it until it is closed.</p>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          token.set(text.trim());
          onToken();
        }}
      >
        <label for="token">Token</label>
        <input
          id="token"
          type="password"
          autocomplete="current-password"
          value={text}
          onInput={({ currentTarget }) => setText(currentTarget.value)}
        />
        <button type="submit" class="primary" disabled={text.trim() === ''}>
          Open
        </button>
        <p role="alert">{again ? 'That was not the token.' : ''}</p>
      </form>
    </main>
  );
}
