import { useEffect, useState } from 'preact/hooks';
import { Icon, type IconKind } from '../common/icon.tsx';
import { Text } from '../common/text.tsx';
import { count } from '../common/words.ts';
import { Charts } from './charts.tsx';
import { Consumers, Epochs, Misdeeds, Troubles } from './findings.tsx';
import { Machines } from './machines.tsx';
import { Members } from './members.tsx';
import { Messages } from './messages.tsx';
import { neighboursIn } from './neighbours.ts';
import { Proposals } from './proposals.tsx';
import { ProposedRules } from './proposed-rules.tsx';
import { token } from './server.ts';
import { State } from './state.tsx';
import { Traced } from './traced.tsx';
import { type Knowledge, type Link, NOTHING, watch } from './watch.ts';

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
  const { link, knowledge, recent } = shown;
  const isLive = link === 'live';
  useEffect(() => {
    if (knowledge === undefined) return;
    document.title = `${knowledge.status.name}: ${isLive ? knowledge.status.state : 'no answer'}`;
  }, [knowledge?.status.state, isLive]);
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
      <main class={isLive ? undefined : 'stale'}>
        <Troubles knowledge={knowledge} />
        <Traced status={status} />
        <Charts knowledge={knowledge} isLive={isLive} />
        <ProposedRules proposals={knowledge.proposals.proposals} machines={status.machines ?? []} />
        {status.machines?.map((machine) => (
          <State key={machine.name} machine={machine} />
        ))}
        <div class="columns">
          <Messages
            recent={recent}
            name={status.name}
            ordered={status.order !== undefined}
            recordedFrom={status.record?.firstIndex}
            machines={status.machines}
            isLive={isLive}
          />
          <div class="side">
            <Members knowledge={knowledge} isLive={isLive} />
            <Proposals view={knowledge.proposals} />
            <Machines machines={status.machines ?? []} isLive={isLive} />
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
          one of {cluster.n} members of <Text>{cluster.name}</Text>
        </p>
      </div>
      <p class="condition" role="status">
        <Icon kind={link === 'lost' ? 'bad' : kind} />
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
  switching,
}: Pick<Knowledge['status'], 'state' | 'margin' | 'switching'>): readonly [IconKind, string] {
  if (state === 'closed') return ['bad', 'Closed.'];
  if (state === 'draining') return ['warning', 'Draining: it takes no new messages.'];
  if (switching === true) return ['unknown', 'Switching to the next epoch.'];
  if (margin < 0) return ['bad', `Nothing is delivered: ${count(-margin, 'member')} too few.`];
  if (state === 'joining') return ['unknown', 'Joining.'];
  if (margin === 0) return ['warning', 'Delivering, but no further member may fail.'];
  return ['good', `Delivering. ${count(margin, 'more member')} may fail.`];
}

function Lock({ again, onToken }: { readonly again: boolean; readonly onToken: () => void }) {
  const [text, setText] = useState('');
  return (
    <main class="lock">
      <h1>This node requires a token</h1>
      <p class="quiet">
        It is in the file that http.tokenFile names, or else in http/token in the data directory. This tab
        keeps it until it is closed.
      </p>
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
