import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { commandsIn } from '../../src/clusters/machine/executor/describe.ts';
import { Icon, type IconKind } from '../common/icon.tsx';
import { Text } from '../common/text.tsx';
import { count } from '../common/words.ts';
import { Excerpt } from './excerpt.tsx';
import { type Machine, type Outcomes, type ReadHistory, readOutcomes, type Verdict } from './outcomes.ts';
import { bytesOf, type Line } from './recent.ts';
import { LONG_ANSWER_MS, node } from './server.ts';

/** A longer list shows only this many commands until somebody asks for all. */
const COMMANDS_SHOWN = 3;

const VERDICTS: Readonly<Record<Verdict['kind'], readonly [IconKind, string]>> = {
  refused: ['bad', 'refused'],
  accepted: ['good', 'accepted'],
  skipped: ['unknown', 'not run'],
  unknown: ['unknown', 'not kept here'],
  pending: ['unknown', 'no outcome yet'],
};

const readHistory: ReadHistory = (machine, after, cursor) =>
  node().json(`/v1/machines/${machine}/history?after=${after}${cursor ? `&cursor=${cursor}` : ''}`, {
    deadlineMs: LONG_ANSWER_MS,
  });

/** Keeps the outcomes of the commands in these lines. Reads on whenever the lines or the node's status are new. */
export function useOutcomes(lines: readonly Line[], machines: readonly Machine[] | undefined): Outcomes {
  const [outcomes, setOutcomes] = useState<Outcomes>(new Map());
  const isReading = useRef(false);
  useEffect(() => {
    if (isReading.current || machines === undefined) return;
    isReading.current = true;
    const messages = lines.flatMap((line) => (line.kind === 'delivery' && line.commands) || []);
    void readOutcomes(outcomes, messages, machines, readHistory)
      .then(setOutcomes)
      .finally(() => {
        isReading.current = false;
      });
  }, [lines, machines]);
  return outcomes;
}

/** Shows the commands of a message, each with its result or refusal. */
export function Commands({
  base64,
  verdicts = [],
}: {
  readonly base64: string;
  readonly verdicts: readonly Verdict[] | undefined;
}) {
  const list = useMemo(() => commandsIn(bytesOf(base64)), [base64]);
  const [showsAll, setShowsAll] = useState(false);
  if (list === undefined) return null;
  const commands = list.commands.map((command, position) => ({
    ...command,
    position,
    verdict: verdicts[position] ?? ({ kind: 'pending' } as const),
  }));
  return (
    <>
      {commands.length > COMMANDS_SHOWN && (
        <p class="tally">
          {count(commands.length, 'command')}:{' '}
          {Object.entries(VERDICTS).map(([kind, [icon, words]]) => {
            const { length } = commands.filter(({ verdict }) => verdict.kind === kind);
            return (
              length > 0 && (
                <span key={kind}>
                  <Icon kind={icon} />
                  {length} {words}{' '}
                </span>
              )
            );
          })}
          <button type="button" class="plain" aria-expanded={showsAll} onClick={() => setShowsAll(!showsAll)}>
            {showsAll ? 'show fewer' : 'show all'}
          </button>
        </p>
      )}
      {(showsAll ? commands : commands.slice(0, COMMANDS_SHOWN)).map(
        ({ position, json, client, verdict }) => (
          <div key={position} class={`command ${verdict.kind}`}>
            <p class="mono">
              <Excerpt text={json} />
            </p>
            <p class="verdict">
              <Outcome verdict={verdict} />
            </p>
            <p class="origin quiet">
              <Text>{list.machine}</Text>
              {client !== undefined && <span title={client}>, for client {client.slice(0, 8)}…</span>}
            </p>
          </div>
        ),
      )}
    </>
  );
}

function Outcome({ verdict }: { readonly verdict: Verdict }) {
  const [icon, words] = VERDICTS[verdict.kind];
  return (
    <>
      <Icon kind={icon} />
      <b>{words}</b>{' '}
      {verdict.kind === 'refused' && (
        <code>
          <Text>{verdict.code}</Text>
        </code>
      )}
      {verdict.kind === 'accepted' && (
        <code>
          <Excerpt text={verdict.json} />
        </code>
      )}
      {verdict.kind === 'accepted' && verdict.isCut && <span class="quiet"> (shortened)</span>}
      {verdict.kind === 'skipped' && <span class="quiet">a repetition, or not admitted</span>}
    </>
  );
}
