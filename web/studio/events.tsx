import { useState } from 'preact/hooks';
import { Text } from '../common/text.tsx';
import type { Scene } from './engine/scene.ts';
import { sentenceAt } from './engine/sentence.ts';

interface EventsProps {
  readonly scene: Scene;
  readonly step: number;
  readonly onStep: (step: number) => void;
}

/** How many steps are listed around the present one. */
const AROUND = 40;

/** The same as the picture, in words: one sentence a step, and a way to each. */
export function Events({ scene, step, onStep }: EventsProps) {
  const [open, setOpen] = useState(false);
  const first = Math.max(0, step - AROUND);
  const steps = scene.ends.slice(first, step + AROUND).map((_, index) => first + index);
  return (
    <details class="events" open={open} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>All steps in words</summary>
      {open && (
        <ol start={first}>
          {steps.map((at) => (
            <li key={at} value={at} aria-current={at === step ? 'step' : undefined}>
              <button type="button" class="plain" onClick={() => onStep(at)}>
                {at}
              </button>
              <Text>{sentenceAt(scene, at)}</Text>
            </li>
          ))}
        </ol>
      )}
    </details>
  );
}
