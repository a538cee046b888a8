import { runInNewContext } from 'node:vm';

/**
 * A separate JavaScript realm has its own stack trace settings, which the application can neither change nor freeze.
 */
let realm: { readonly Error: ErrorConstructor; readonly Object: ObjectConstructor } | undefined;

/**
 * Implements `MachinePlatform.countFrames`. V8 lists the frames of inlined functions too, but optimised code can omit
 * those of built-in functions, such as `Reflect.get`.
 */
export function countFrames(above: (...args: never[]) => unknown): number {
  realm ??= runInNewContext('({ Error, Object })') as NonNullable<typeof realm>;
  const { Error: RealmError, Object: RealmObject } = realm;
  RealmError.stackTraceLimit = Number.POSITIVE_INFINITY;
  RealmError.prepareStackTrace = (_, frames) => frames.filter(hasSource).length;
  const holder = new RealmObject() as { readonly stack: number };
  RealmError.captureStackTrace(holder, above);
  return holder.stack;
}

function hasSource(frame: NodeJS.CallSite): boolean {
  return typeof frame.getFileName() === 'string' || frame.isEval();
}
