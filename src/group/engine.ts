// What a page needs only once a group starts. In the browsers' build, all other files get these from `late-engine.ts`.

export { logStorage } from './platforms/log-storage.ts';
export { startGroup } from './start.ts';
