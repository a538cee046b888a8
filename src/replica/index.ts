export type { Guard, MachinePlatform } from './machine/index.ts';
