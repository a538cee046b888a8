import type { ComponentChildren } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { Diagram, DiagramLegend, type Frame } from './diagram.tsx';
import type { Letter } from './engine/run.ts';
import { arrowsOf, deedsOf, knowledgeAt, type Scene } from './engine/scene.ts';
import { Card, Inbox } from './member.tsx';
import { Verdicts } from './verdicts.tsx';

interface BoardProps {
  readonly scene: Scene;
  readonly step: number;
  readonly title: ComponentChildren;
  /** What a click on a message does, and its name; absent where nothing can be steered. */
  readonly steer?: { readonly verb: string; readonly onLetter: (letter: Letter) => void };
}

/** More members than this get narrow lanes. */
const ROOMY_MEMBERS_MAX = 7;
const NARROW = 640;
const LANE = 92;
const LANE_COMPACT = 24;

/** One run: members, the picture of their messages, and what is under way. */
export function Board({ scene, step, title, steer }: BoardProps) {
  const place = useRef<HTMLDivElement>(null);
  const { width, height } = useSize(place);
  const arrows = useMemo(() => arrowsOf(scene), [scene]);
  const deeds = useMemo(() => deedsOf(scene), [scene]);
  const knowledge = useMemo(() => knowledgeAt(scene, step), [scene, step]);
  const compact = scene.n > ROOMY_MEMBERS_MAX;
  const narrow = window.innerWidth <= NARROW;
  const frame: Frame = narrow
    ? { length: height, lane: width / scene.n, vertical: true }
    : { length: width, lane: compact ? LANE_COMPACT : LANE, vertical: false };
  const underWay = steer === undefined ? [] : scene.underWay(step);
  const classes = [
    'board',
    compact ? 'compact' : '',
    narrow ? 'narrow' : '',
    steer === undefined ? 'fixed' : '',
  ];
  return (
    <section class={classes.join(' ')} style={{ '--members': scene.n, '--lane': `${frame.lane}px` }}>
      <header>
        <h2>{title}</h2>
        <Verdicts scene={scene} step={step} />
      </header>
      <DiagramLegend />
      <div class="lanes">
        <div class="picture" ref={place}>
          {width > 0 && (
            <Diagram
              scene={scene}
              arrows={arrows}
              deeds={deeds}
              step={step}
              frame={frame}
              label={`Messages between ${scene.n} members up to step ${step}; the table of events says the same`}
            />
          )}
        </div>
        {knowledge.map((known, member) => (
          <div key={member} class="row">
            <Card scene={scene} member={member} knowledge={known} compact={compact} />
            {steer !== undefined && (
              <Inbox
                member={member}
                letters={underWay.filter(({ to }) => to === member)}
                compact={compact}
                verb={steer.verb}
                onLetter={steer.onLetter}
              />
            )}
          </div>
        ))}
      </div>
    </section>
  );
}

/** Gives the size of an element, as it changes; zeros before it is there. */
export function useSize(place: { readonly current: HTMLElement | null }) {
  const [size, setSize] = useState({ width: 0, height: 0 });
  useEffect(() => {
    const element = place.current;
    if (element === null) return;
    const watcher = new ResizeObserver(([entry]) => {
      const { width = 0, height = 0 } = entry?.contentRect ?? {};
      setSize({ width: Math.floor(width), height: Math.floor(height) });
    });
    watcher.observe(element);
    return () => watcher.disconnect();
  }, []);
  return size;
}
