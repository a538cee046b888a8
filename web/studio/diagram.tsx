import { visible } from '../../src/base/visible.ts';
import type { Arrow, Deed, Scene } from './engine/scene.ts';

/** How large everything is, in pixels. */
export interface Frame {
  /** Along the time. */
  readonly length: number;
  /** Of one member's lane. */
  readonly lane: number;
  /** Time runs downward instead of to the right. */
  readonly vertical: boolean;
}

interface DiagramProps {
  readonly scene: Scene;
  readonly arrows: readonly Arrow[];
  readonly deeds: readonly Deed[];
  readonly step: number;
  readonly frame: Frame;
  /** What the picture shows, for people who do not see it. */
  readonly label: string;
  /** A picture of the whole, in which no step stands out. */
  readonly still?: boolean;
}

const EDGE = 20;
/** Where time runs downward, names stand above. */
const HEAD = 14;
const COLUMN_MIN = 18;
/** Of many members, whose single messages nobody can tell apart anyway. */
const COLUMN_MIN_COMPACT = 3;
/** Narrower lanes have no room for words. */
const ROOMY_LANE = 40;
const COLUMN_MAX = 44;

/** Which steps there is room for, and where each of them is. */
function scaleOf({ ends }: Scene, step: number, { length, lane, vertical }: Frame) {
  const begin = vertical ? EDGE + HEAD : EDGE;
  const room = length - begin - EDGE;
  const columnMin = lane < ROOMY_LANE && !vertical ? COLUMN_MIN_COMPACT : COLUMN_MIN;
  const column = Math.min(COLUMN_MAX, Math.max(columnMin, room / Math.max(1, ends.length - 1)));
  const shown = Math.floor(room / column);
  // The present stays in the picture, with a little of what is to come.
  const first = Math.max(0, Math.min(step - Math.floor(shown * 0.8), ends.length - 1 - shown));
  const at = (time: number, member: number): readonly [number, number] => {
    const along = begin + (time - first) * column;
    const across = (member + 0.5) * lane;
    return vertical ? [across, along] : [along, across];
  };
  return { first, last: first + shown, at };
}

type At = ReturnType<typeof scaleOf>['at'];

/** Members as lanes, time along them, messages across, up to a step. */
export function Diagram({ scene, arrows, deeds, step, frame, label, still = false }: DiagramProps) {
  const { length, lane, vertical } = frame;
  const across = scene.n * lane;
  const [width, height] = vertical ? [across, length] : [length, across];
  const { first, last, at } = scaleOf(scene, step, frame);
  const isCompact = lane < ROOMY_LANE;
  const drawn = arrows.filter(({ sentAt, receivedAt }) => {
    const begins = sentAt ?? receivedAt ?? 0;
    const arrived = receivedAt !== undefined && receivedAt <= step;
    // Of many messages under way the numbers beside the picture tell more.
    if (!arrived && isCompact) return false;
    return begins <= step && begins <= last && (arrived ? receivedAt : begins) >= first;
  });
  const shown = deeds.filter((deed) => deed.step <= step && deed.step >= first && deed.step <= last);
  const shapes = shown.map((deed) => asideOf(deed, shown, { at, vertical, isCompact }));
  const current = still ? [] : drawn.filter(({ receivedAt }) => receivedAt === step);
  return (
    <svg
      class={isCompact ? 'diagram compact' : 'diagram'}
      width={width}
      height={height}
      viewBox={`0 0 ${width} ${height}`}
      role="img"
      aria-label={label}
    >
      {Array.from({ length: scene.n }, (_, member) => (
        <Lane key={member} from={at(first, member)} to={at(last, member)} lies={scene.liars.has(member)} />
      ))}
      {vertical &&
        Array.from({ length: scene.n }, (_, member) => (
          <text key={member} x={(member + 0.5) * lane} y={12} text-anchor="middle">
            p{member}
          </text>
        ))}
      {!still && <Now from={at(step, -0.5)} to={at(step, scene.n - 0.5)} />}
      <Crowd arrows={drawn} step={step} first={first} at={at} />
      {current.map((arrow) => (
        <Current key={arrow.id} arrow={arrow} at={at} compact={isCompact} shapes={shapes} />
      ))}
      {shown.map((deed, index) => (
        <Shape key={index} deed={deed} at={shapes[index] ?? [0, 0]} compact={isCompact} />
      ))}
    </svg>
  );
}

type Point = readonly [number, number];

function Lane({ from, to, lies }: { readonly from: Point; readonly to: Point; readonly lies: boolean }) {
  return <path class={lies ? 'lane lies' : 'lane'} d={`M${from}L${to}`} />;
}

function Now({ from, to }: { readonly from: Point; readonly to: Point }) {
  return <path class="now" d={`M${from}L${to}`} />;
}

interface CrowdProps {
  readonly arrows: readonly Arrow[];
  readonly step: number;
  readonly first: number;
  readonly at: At;
}

/** All arrows of a look are one path: thousands of them are drawn as fast as a few. */
function Crowd({ arrows, step, first, at }: CrowdProps) {
  const paths = new Map<string, string[]>();
  for (const arrow of arrows) {
    const { from, to, kind, name, sentAt, receivedAt } = arrow;
    const arrived = receivedAt !== undefined && receivedAt <= step;
    const look = `arrow ${kind} value-${name}${arrived ? '' : ' flying'}`;
    const begun = sentAt ?? (receivedAt ?? 0) - 1;
    const start = at(begun, from);
    const end = arrived ? at(receivedAt, to) : shortOf(start, at(step + 1, to));
    // Only what is in the picture: a browser takes its time for dashes that nobody sees.
    const hidden = arrived && begun < first ? (first - begun) / (receivedAt - begun) : 0;
    const drawn = `M${round(between(start, end, hidden))}L${round(end)}`;
    const known = paths.get(look);
    if (known === undefined) paths.set(look, [drawn]);
    else known.push(drawn);
  }
  return (
    <>
      {[...paths].map(([look, parts]) => (
        <path key={look} class={look} d={parts.join('')} />
      ))}
    </>
  );
}

function between([x, y]: Point, [toX, toY]: Point, part: number): Point {
  return [x + (toX - x) * part, y + (toY - y) * part];
}

/** What has not arrived ends somewhere on its way. */
function shortOf(start: Point, end: Point): Point {
  return between(start, end, 0.45);
}

function round([x, y]: Point): string {
  return `${x.toFixed(1)} ${y.toFixed(1)}`;
}

interface CurrentProps {
  readonly arrow: Arrow;
  readonly at: At;
  readonly compact: boolean;
  /** Where shapes are that its words must not cover. */
  readonly shapes: readonly Point[];
}

function Current({ arrow, at, compact, shapes }: CurrentProps) {
  const { from, to, kind, name, sentAt, receivedAt = 0 } = arrow;
  const start = at(sentAt ?? receivedAt - 1, from);
  const end = at(receivedAt, to);
  const [x, y] = freePlace(start, end, shapes);
  return (
    <g class={`current value-${name}`}>
      <path class={`arrow ${kind}`} d={`M${round(start)}L${round(end)}`} />
      <circle cx={end[0]} cy={end[1]} r="4" />
      {!compact && (
        <text x={x} y={y - 6} text-anchor="middle">
          {`${visible(kind.toUpperCase())} ${name}`}
        </text>
      )}
    </g>
  );
}

const LABEL_WIDTH = 64;
const LABEL_HEIGHT = 36;

/** Where on an arrow its words cover no shape; the middle if there is no such place. */
function freePlace(start: Point, end: Point, shapes: readonly Point[]): Point {
  const places = [0.5, 0.4, 0.6, 0.3, 0.7, 0.2, 0.8].map((part) => between(start, end, part));
  const isFree = ([x, y]: Point): boolean =>
    shapes.every(
      ([shapeX, shapeY]) =>
        Math.abs(shapeX - x) > LABEL_WIDTH / 2 || Math.abs(shapeY - y + 10) > LABEL_HEIGHT / 2,
    );
  return places.find(isFree) ?? between(start, end, 0.5);
}

interface Places {
  readonly at: At;
  readonly vertical: boolean;
  readonly isCompact: boolean;
}

/** What a member did at one step stands side by side, across its lane. */
function asideOf(deed: Deed, all: readonly Deed[], { at, vertical, isCompact }: Places): Point {
  const together = all.filter(({ step, node }) => step === deed.step && node === deed.node);
  const aside = (together.indexOf(deed) - (together.length - 1) / 2) * (isCompact ? 6 : 25);
  const [x, y] = at(deed.step, deed.node);
  return vertical ? [x + aside, y] : [x, y + aside];
}

interface ShapeProps {
  readonly deed: Deed;
  readonly at: Point;
  readonly compact: boolean;
}

/** A shape for each deed: ring for ECHO, diamond for READY, double square for delivery, triangle for what is wrong. */
function Shape({ deed: { node, what, name }, at: [x, y], compact }: ShapeProps) {
  return (
    <g class={`deed ${what} value-${name}`} transform={`translate(${x.toFixed(1)} ${y.toFixed(1)})`}>
      <title>{`p${node}: ${what} ${name}`}</title>
      <path d={SHAPES[what](compact ? 3 : 9)} />
      {!compact && name !== '' && (
        <text text-anchor="middle" dy="0.35em">
          {name}
        </text>
      )}
    </g>
  );
}

const LINES = [
  ['initial', 'INITIAL'],
  ['echo', 'ECHO'],
  ['ready', 'READY'],
] as const;
const DEEDS = [
  ['echo', 'says ECHO'],
  ['ready', 'says READY'],
  ['deliver', 'delivers'],
  ['fault', 'accuses'],
] as const;

/** Explains the lines and shapes of a diagram, with the same styles. */
export function DiagramLegend() {
  return (
    <ul class="diagram-legend quiet" aria-label="Legend">
      {LINES.map(([kind, word]) => (
        <li key={word}>
          <svg width="22" height="18" aria-hidden="true">
            <path class={`arrow ${kind}`} d="M0 9h22" />
          </svg>
          {word}
        </li>
      ))}
      {DEEDS.map(([what, words]) => (
        <li key={words}>
          <svg class="deed" width="18" height="18" viewBox="-9 -9 18 18" aria-hidden="true">
            <path d={SHAPES[what](5)} />
          </svg>
          {words}
        </li>
      ))}
      <li>A, B: payloads</li>
    </ul>
  );
}

const circle = (r: number): string => `M${-r} 0a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0z`;
const square = (r: number): string => `M${-r} ${-r}h${2 * r}v${2 * r}h${-2 * r}z`;
const triangle = (r: number): string => `M0 ${-r}L${r} ${r * 0.8}H${-r}z`;
const cross = (r: number): string => `M${-r} ${-r}L${r} ${r}M${r} ${-r}L${-r} ${r}`;

const SHAPES: Readonly<Record<Deed['what'], (size: number) => string>> = {
  echo: circle,
  ready: (size) => `M0 ${-size * 1.25}L${size * 1.25} 0L0 ${size * 1.25}L${-size * 1.25} 0z`,
  deliver: (size) => square(size * 0.9) + square(size * 0.9 + 3),
  fault: triangle,
  broken: cross,
  crash: cross,
  restart: circle,
};
