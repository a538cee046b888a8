import type { Committee } from '../../../../base/committee/committee.ts';
import { closed, differenceOf } from './judge.ts';
import type { StreamsState } from './words.ts';

/** Describes the streams by round, and the results at the members. */
export function storyOf(committee: Committee, said: StreamsState): string[] {
  const { liars, streams } = said;
  const lying = committee.ids.filter((id) => ((liars >>> id) & 1) === 1).map((id) => `p${id}`);
  const reach = (id: number, at: number): number =>
    sum(
      closed(
        streams,
        streams.map((_, of) => (of === id ? at : 0)),
      ),
    );
  const marks = streams.flatMap((stream, id) => stream.map((mark, at) => ({ ...mark, id, at: at + 1 })));
  const steps = marks
    .sort((a, b) => a.round - b.round || reach(a.id, a.at) - reach(b.id, b.at))
    .map(({ id, at, round, seen, expected = [] }) => {
      const names = namesOf(seen.map((instance, of) => (of === id ? 0 : instance)));
      const more = expected.length === 0 ? '' : `, and expects ${namesOf(expected)}`;
      return `p${id}#${at} marks round ${round}, having seen ${names}${more}.`;
    });
  const difference = differenceOf(committee, said);
  const end =
    difference === undefined
      ? []
      : [
          `Most order ${difference.whole || 'nothing; '}but if ${difference.how}: ${difference.other || 'nothing; '}`,
        ];
  return [`${lying.join(' and ') || 'No member'} may lie.`, ...steps, ...end];
}

function namesOf(instances: readonly number[]): string {
  return (
    instances.flatMap((instance, of) => (instance > 0 ? [`p${of}#${instance}`] : [])).join(', ') || 'nothing'
  );
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0);
}
