// What loads after the first screen. A bundler that can write several files gives each stage its own.

export type Rest = typeof import('./rest.ts');

export const loadRest = (): Promise<Rest> => import('./rest.ts');

/** The engine comes after the rest, so that it does not delay the field for the name on a narrow line. */
export const loadEngine = (): Promise<void> => loadRest().then((rest) => rest.loadEngine());
