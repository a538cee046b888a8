import { useEffect, useMemo, useState } from 'preact/hooks';
import { diffOfRules, hasMoreLines } from '../../src/cli/rules/diff.ts';
import {
  decodeRulesFile,
  type RulesFile,
  rulesDigest,
} from '../../src/clusters/machine/sandbox/rules-file.ts';
import { Text } from '../common/text.tsx';
import { count } from '../common/words.ts';
import { Excerpt } from './excerpt.tsx';
import type { Machine } from './outcomes.ts';
import { Pager, Panel } from './panel.tsx';
import { LONG_ANSWER_MS, node, problemText } from './server.ts';
import type { Knowledge } from './watch.ts';

const PAGE_LINES = 200;
/** The diff is computed on the page's own thread, and a faulty member may have proposed the rules. These bound its time. */
const CODE_LINES_MAX = 50_000;
const SEARCH_MS = 200;

interface ProposedRulesProps {
  readonly proposals: Knowledge['proposals']['proposals'];
  readonly machines: readonly Machine[];
}

/** Shows how the rules of each proposal differ from those in force, as `quorumcast rules show --diff` does. */
export function ProposedRules({ proposals, machines }: ProposedRulesProps) {
  return proposals.flatMap(({ digest: proposal, shortDigest, rules = [] }) =>
    rules.map(({ machine, version, digest }) => {
      const inForce = machines.find(({ name }) => name === machine)?.rules?.digest;
      return (
        <Panel
          key={`${proposal} ${machine}`}
          title={`Proposed rules for ${machine}`}
          note={`version ${version}, in proposal ${shortDigest}`}
        >
          <Comparison key={inForce} inForce={inForce} proposed={digest} />
          <p class="reason">
            Comments and file names in this code may lie. To check it against its sources:{' '}
            <code>quorumcast rules show {digest} --compare FILE</code>
          </p>
        </Panel>
      );
    }),
  );
}

function Comparison({
  inForce,
  proposed,
}: {
  readonly inForce: string | undefined;
  readonly proposed: string;
}) {
  const [lines, setLines] = useState<readonly string[] | 'too long'>();
  const [problem, setProblem] = useState<string>();
  const [tries, setTries] = useState(0);
  useEffect(() => {
    const end = new AbortController();
    setProblem(undefined);
    Promise.all([
      inForce === undefined ? undefined : download(inForce, end.signal),
      download(proposed, end.signal),
    ])
      .then(([before, after]) => {
        const isTooLong = [before, after].some((file) => file && hasMoreLines(file.code, CODE_LINES_MAX));
        setLines(isTooLong ? 'too long' : diffOfRules(before, after, SEARCH_MS));
      })
      .catch((error: unknown) => {
        if (!end.signal.aborted) setProblem(problemText(error));
      });
    return () => end.abort();
  }, [inForce, proposed, tries]);
  if (problem !== undefined)
    return (
      <p role="alert">
        <Text>{problem}</Text>
        <button type="button" class="plain" onClick={() => setTries(tries + 1)}>
          try again
        </button>
      </p>
    );
  if (lines === undefined) return <p role="status">Comparing the rules.</p>;
  if (lines === 'too long')
    return (
      <p role="alert">
        This page compares only rules of up to {count(CODE_LINES_MAX, 'line')}. To see the changes:{' '}
        <code>quorumcast rules show {proposed} --diff</code>
      </p>
    );
  if (lines.length === 0) return <p>Code and limits are those in force.</p>;
  return (
    <>
      {inForce === undefined && <p>This member runs no agreed rules for this machine, so all code is new.</p>}
      <Diff lines={lines} />
    </>
  );
}

function Diff({ lines }: { readonly lines: readonly string[] }) {
  const [from, setFrom] = useState(0);
  const until = Math.min(lines.length, from + PAGE_LINES);
  const [added = 0, removed = 0] = useMemo(
    () => ['+', '-'].map((sign) => lines.filter((line) => line.startsWith(sign)).length),
    [lines],
  );
  return (
    <>
      <Pager
        onPrevious={from > 0 ? () => setFrom(from - PAGE_LINES) : undefined}
        onNext={until < lines.length ? () => setFrom(until) : undefined}
      >
        {count(added, 'line')} added, {removed.toLocaleString('en')} removed
        {lines.length > PAGE_LINES &&
          `. Page ${from / PAGE_LINES + 1} of ${Math.ceil(lines.length / PAGE_LINES)}`}
      </Pager>
      <div class="diff mono">
        {lines.slice(from, until).map((line, at) => (
          <DiffLine key={from + at} line={line} />
        ))}
      </div>
      {until < lines.length && <p>The diff continues on the next page.</p>}
    </>
  );
}

/** The sign has a column of its own, so that the wrapped rest of a line cannot pose as another line. */
function DiffLine({ line }: { readonly line: string }) {
  const sign = line.charAt(0);
  const isModule = sign === '@';
  return (
    <div class={isModule ? 'module' : { '+': 'added', '-': 'removed' }[sign]}>
      <span>{isModule ? '' : sign}</span>
      <span>
        <Excerpt text={line.slice(isModule ? '@@ '.length : 1)} />
      </span>
    </div>
  );
}

/** @throws HttpError; Error if the response is not the rules file with this digest */
async function download(digest: string, signal: AbortSignal): Promise<RulesFile> {
  const path = `/v1/rules/${digest}?timeout=${LONG_ANSWER_MS}ms`;
  const { bytes } = await node().bytes(path, { signal, deadlineMs: 2 * LONG_ANSWER_MS });
  if (rulesDigest(bytes) !== digest) throw new Error(`the server returned other rules than ${digest}`);
  return decodeRulesFile(bytes);
}
