import { QuorumcastError } from '../../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../../base/reason.ts';
import type { Guard } from '../model/platform.ts';
import type { CheckedRules } from '../rules/check-rules.ts';
import { silence } from './applied.ts';

const SAMPLES: readonly unknown[] = [null, {}, [], '', 0];
const HINT = 'use valibot, zod, ArkType or Joi; Yup is asynchronous, and Effect 3 reads the clock';

/**
 * Runs the schema of the newest version on a few values, to detect a library that would refuse every command. Older
 * versions are not checked, because a program must keep them until the cluster has changed to the corrected one.
 * @throws QuorumcastError ERR_USAGE
 */
export function trySchema({ versions }: CheckedRules, guard: Guard): void {
  const newest = [...versions.values()].at(-1);
  const standard = newest?.form === 'transact' ? newest.rules.command?.['~standard'] : undefined;
  if (standard === undefined) return;
  const obstacles = SAMPLES.map((sample) => {
    try {
      const isAsync = guard.during(() => silence(standard.validate(sample)));
      // A promise from Zod does not show that the schema is asynchronous: Zod also returns one when a callback throws,
      // and the callback may throw only for this sample.
      return isAsync && Reflect.get(standard, 'vendor') !== 'zod' ? 'it is asynchronous' : undefined;
    } catch (error) {
      return error instanceof QuorumcastError ? reasonOf(error) : undefined;
    }
  });
  if (obstacles.includes(undefined)) return;
  throw new QuorumcastError(
    'ERR_USAGE',
    `the schema \`command\` would refuse every command: ${obstacles[0]}`,
    {
      hint: HINT,
    },
  );
}
