import { useEffect, useState } from 'preact/hooks';
import { Icon } from '../common/icon.tsx';
import { list } from '../common/words.ts';
import { ANSWERS, type Answer, type Question, questionAfter } from './engine/prediction.ts';
import type { Scene } from './engine/scene.ts';

interface PredictProps {
  readonly scene: Scene;
  readonly step: number;
  readonly onStep: (step: number) => void;
}

/** A question that was answered. It is settled by the step that followed. */
interface Answered {
  readonly question: Question;
  readonly answer: Answer;
  readonly scene: Scene;
  readonly step: number;
}

/** Has the reader say what the next step will bring, shows it, and says why. Who only steps is never held up. */
export function Predict({ scene, step, onStep }: PredictProps) {
  const [answered, setAnswered] = useState<Answered>();
  const question = questionAfter(scene, step);
  const isOver = step >= scene.ends.length - 1;
  useEffect(() => {
    if (answered !== undefined && (answered.scene !== scene || answered.step !== step - 1)) {
      setAnswered(undefined);
    }
  }, [answered, scene, step]);
  const give = (answer: Answer): void => {
    if (question === undefined) return;
    setAnswered({ question, answer, scene, step });
    onStep(step + 1);
  };
  return (
    <fieldset class="predict">
      <legend class="visually-hidden">Predict the next step</legend>
      <p>
        {question?.text ?? (isOver ? 'The run is over.' : 'Nothing to predict about the next step: go on.')}
      </p>
      <p class="answers">
        {(Object.keys(ANSWERS) as Answer[]).map((answer) => (
          <button key={answer} type="button" disabled={question === undefined} onClick={() => give(answer)}>
            {ANSWERS[answer]}
          </button>
        ))}
      </p>
      <p role="status">{answered !== undefined && <Verdict answered={answered} />}</p>
    </fieldset>
  );
}

function Verdict({ answered: { question, answer } }: { readonly answered: Answered }) {
  const { who, right, why } = question;
  const isRight = right.includes(answer);
  return (
    <>
      <Icon kind={isRight ? 'good' : 'bad'} />
      <b>
        {isRight ? 'Right' : 'No'}: {who} {list(right.map((deed) => ANSWERS[deed]))}.
      </b>{' '}
      {why}
    </>
  );
}
