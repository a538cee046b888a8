import type { QuorumcastError } from '../../../base/quorumcast-error.ts';

/**
 * What the caller of a `Machine` must do next. `after` is set while a call of agreed rules runs in a worker thread:
 * await that promise, which never rejects, before the next call.
 */
export type NextAction =
  /** Call `apply` with the next ordered message. */
  | { readonly kind: 'apply' }
  /** The last message is only partly applied, so the state cannot be saved. Call `resume`. */
  | { readonly kind: 'resume'; readonly after: Promise<void> | undefined }
  /** Await `load`, which loads agreed rules from their file in the state. */
  | { readonly kind: 'load' }
  /** Call `migrate` to run one more step of the migration to `version`. `steps` counts the completed steps. */
  | {
      readonly kind: 'migrate';
      readonly version: number;
      readonly steps: number;
      readonly after: Promise<void> | undefined;
    }
  /** This program cannot continue, because it lacks the `version` of the rules that applies from here on. */
  | { readonly kind: 'stop'; readonly version: number; readonly error: QuorumcastError };

/** Whether the machine is processing messages, as opposed to changing its rules or having stopped. */
export function isProcessingMessages({ kind }: NextAction): boolean {
  return kind === 'apply' || kind === 'resume';
}
