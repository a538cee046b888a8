import { useMemo, useState } from 'preact/hooks';
import { Text } from '../common/text.tsx';
import { useAddressBar } from './address-bar.ts';
import { Board } from './board.tsx';
import { Controls } from './controls.tsx';
import { brokenStep, type Instance, type Recording } from './engine/recorded.ts';
import { deedsOf } from './engine/scene.ts';
import { sentenceAt } from './engine/sentence.ts';
import { Events } from './events.tsx';
import { SceneExport } from './export.tsx';

/** A recording of a simulated run or of real nodes, one instance at a time. */
export function Replay({ recording }: { readonly recording: Recording }) {
  const begun = useMemo(() => placeIn(location.hash, recording), [recording]);
  const [instance, setInstance] = useState(begun.instance);
  const scene = useMemo(() => recording.sceneOf(instance), [recording, instance]);
  const last = scene.ends.length - 1;
  const deliveries = useMemo(() => deedsOf(scene).filter(({ what }) => what === 'deliver'), [scene]);
  const [wanted, setStep] = useState(
    () => begun.step ?? brokenStep(scene) ?? deliveries.at(-1)?.step ?? last,
  );
  const step = Math.min(wanted, last);
  const source = useMemo(() => location.hash.replace(/&(?:of|step)=[^&]*/g, ''), [recording]);
  useAddressBar(`${source}&of=${instance.sender}.${instance.instance}&step=${step}`);
  return (
    <main>
      <Controls
        step={step}
        last={last}
        next={{ name: 'Next delivery', step: deliveries.find((deed) => deed.step > step)?.step }}
        onStep={setStep}
      />
      <p class="sentence" aria-live="polite">
        <Text>{sentenceAt(scene, step)}</Text>
      </p>
      <Board
        scene={scene}
        step={step}
        title={
          <label>
            Instance{' '}
            <select
              value={nameOf(instance)}
              onChange={({ currentTarget }) => {
                const chosen = recording.instances.find((each) => nameOf(each) === currentTarget.value);
                if (chosen === undefined) return;
                setInstance(chosen);
                setStep(0);
              }}
            >
              {recording.instances.map((each) => (
                <option key={nameOf(each)}>{nameOf(each)}</option>
              ))}
            </select>
          </label>
        }
      />
      <div class="below">
        <SceneExport scene={scene} step={step} />
      </div>
      <Events scene={scene} step={step} onStep={setStep} />
      {recording.hash !== undefined && (
        <p class="quiet">
          trace <code>{recording.hash.slice(0, 16)}</code>, as the command line has it
        </p>
      )}
    </main>
  );
}

const nameOf = ({ sender, instance }: Instance): string => `p${sender}, ${instance}`;

interface Begun {
  readonly instance: Instance;
  readonly step: number | undefined;
}

function placeIn(hash: string, { instances, first }: Recording): Begun {
  const fields = new URLSearchParams(hash.slice(1));
  const wanted = fields.get('of');
  const instance = instances.find((each) => `${each.sender}.${each.instance}` === wanted) ?? first;
  const step = /^[0-9]{1,9}$/.exec(fields.get('step') ?? '')?.[0];
  return { instance, step: step === undefined ? undefined : Number(step) };
}
