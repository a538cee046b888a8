import type { ComponentChildren } from 'preact';
import { useCallback, useEffect, useMemo, useState } from 'preact/hooks';
import { VERSION } from '../../src/node/calls/node.ts';
import { useAddressBar } from './address-bar.ts';
import { Board } from './board.tsx';
import { Controls } from './controls.tsx';
import { hashOf, type Place, placeIn } from './engine/address.ts';
import { fingerprintOf } from './engine/fingerprint.ts';
import { PRESETS, presetNamed } from './engine/presets.ts';
import { type Letter, runOf } from './engine/run.ts';
import { deedsOf, type Scene, sceneOfRun, verdictsAt } from './engine/scene.ts';
import { sentenceAt } from './engine/sentence.ts';
import { type Move, SETUP, type Setup } from './engine/setup.ts';
import { Events } from './events.tsx';
import { Inspector } from './inspector.tsx';
import { Predict } from './predict.tsx';
import { Settings } from './settings.tsx';
import { SweepPanel } from './sweep.tsx';
import { Tools, VERBS } from './tools.tsx';
import { LESSONS, setupOf, Tour } from './tour.tsx';

const START: Place = { setup: presetNamed('split')?.setup ?? SETUP, step: 0 };

/** One broadcast, stepped by hand. All of it follows from the address of the page. */
export function Play({ opener }: { readonly opener: ComponentChildren }) {
  const [{ setup, step: wanted }, setPlace] = useState<Place>(() => placeIn(location.hash) ?? START);
  const [lesson, setLesson] = useState<number>();
  const [verb, setVerb] = useState<Move['kind']>('deliver');
  const [compares, setCompares] = useState(false);
  const scene = useMemo(() => sceneOfRun(runOf(setup)), [setup]);
  const deliveries = useMemo(() => deedsOf(scene).filter(({ what }) => what === 'deliver'), [scene]);
  const fingerprint = useMemo(() => fingerprintOf(scene), [scene]);
  const last = scene.ends.length - 1;
  const step = Math.min(wanted, last);
  useAddress({ setup, step }, setPlace);
  const onStep = useCallback((next: number) => setPlace((place) => ({ ...place, step: next })), []);
  const onSetup = (next: Setup): void => setPlace({ setup: next, step: 0 });
  const onLetter = (letter: Letter): void => setPlace(moved({ setup, step }, verb, letter));
  const onLesson = (at: number | undefined): void => {
    setLesson(at);
    scrollTo(0, 0);
    const next = at === undefined ? undefined : LESSONS[at];
    const begun = next === undefined ? undefined : setupOf(next);
    if (begun !== undefined) onSetup(begun);
  };
  const plain = useMemo(() => ({ ...setup, changed: {} }), [setup]);
  return (
    <>
      <Top
        setup={setup}
        isTour={lesson !== undefined}
        onSetup={onSetup}
        onTour={() => onLesson(0)}
        opener={opener}
      />
      <main>
        {lesson !== undefined && (
          <Tour at={lesson} broken={brokenAt(scene, step)} onLesson={onLesson}>
            <Predict scene={scene} step={step} onStep={onStep} />
          </Tour>
        )}
        <Controls
          step={step}
          last={last}
          next={{ name: 'Next delivery', step: deliveries.find((deed) => deed.step > step)?.step }}
          onStep={onStep}
        />
        <p class="sentence" aria-live="polite">
          {sentenceAt(scene, step)}
        </p>
        <Board
          scene={scene}
          step={step}
          title={titleOf(setup)}
          steer={{ verb: VERBS[verb].name, onLetter }}
        />
        {compares && <Compared setup={plain} step={step} />}
        <Tools
          scene={scene}
          step={step}
          verb={verb}
          onVerb={setVerb}
          compares={compares}
          onCompares={setCompares}
        />
        <div class="panels">
          <Settings setup={setup} onSetup={onSetup} />
          <SweepPanel setup={setup} />
        </div>
        <Events scene={scene} step={step} onStep={onStep} />
        <Inspector setup={setup} step={step} />
        <p class="quiet">
          run <code>{fingerprint}</code>, the same wherever it is computed; quorumcast {VERSION}
        </p>
      </main>
    </>
  );
}

function titleOf({ changed }: Setup): string {
  return Object.keys(changed).length === 0 ? 'Correct rules' : 'Changed rules';
}

function Compared({ setup, step }: { readonly setup: Setup; readonly step: number }) {
  const scene = useMemo(() => sceneOfRun(runOf(setup)), [setup]);
  return <Board scene={scene} step={Math.min(step, scene.ends.length - 1)} title="Correct rules" />;
}

interface TopProps {
  readonly setup: Setup;
  /** The tour explains the run itself. */
  readonly isTour: boolean;
  readonly onSetup: (setup: Setup) => void;
  readonly onTour: () => void;
  readonly opener: ComponentChildren;
}

function Top({ setup, isTour, onSetup, onTour, opener }: TopProps) {
  const all = [...PRESETS.right, ...PRESETS.broken];
  const hash = hashOf({ setup, step: 0 });
  const chosen = all.find((preset) => hashOf({ setup: preset.setup, step: 0 }) === hash);
  return (
    <header class="top">
      <h1>Studio</h1>
      <label class="title">
        <span class="visually-hidden">Run</span>
        <select
          value={chosen?.name ?? ''}
          onChange={({ currentTarget }) => {
            const preset = presetNamed(currentTarget.value);
            if (preset !== undefined) onSetup(preset.setup);
          }}
        >
          {chosen === undefined && <option value="">Custom run</option>}
          <optgroup label="Correct rules">
            {PRESETS.right.map(({ name, title }) => (
              <option key={name} value={name}>
                {title}
              </option>
            ))}
          </optgroup>
          <optgroup label="Broken promises">
            {PRESETS.broken.map(({ name, title }) => (
              <option key={name} value={name}>
                {title}
              </option>
            ))}
          </optgroup>
        </select>
      </label>
      {!isTour && <p class="about quiet">{chosen?.about ?? ''}</p>}
      <button type="button" onClick={onTour}>
        Take the tour
      </button>
      {opener}
    </header>
  );
}

/** The address follows the page, and the page the address: links, and the way back. */
function useAddress(place: Place, setPlace: (place: Place) => void): void {
  useAddressBar(hashOf(place));
  useEffect(() => {
    const onChange = (): void => {
      const next = placeIn(location.hash);
      if (next !== undefined) setPlace(next);
    };
    addEventListener('hashchange', onChange);
    return () => removeEventListener('hashchange', onChange);
  }, []);
}

/** The run from here on, with one thing decided by hand. What was decided for later steps is void. */
export function moved({ setup, step }: Place, kind: Move['kind'], { number }: Letter): Place {
  const next = step + 1;
  const earlier = setup.moves.filter(
    (move) => move.step < next || (move.step === next && move.kind !== 'deliver'),
  );
  const moves = [...earlier, { step: next, kind, letter: number }];
  return { setup: { ...setup, moves }, step: kind === 'deliver' ? next : step };
}

function brokenAt(scene: Scene, step: number) {
  return verdictsAt(scene, step)
    .filter(({ finding }) => finding === 'violated')
    .map(({ property }) => property);
}
