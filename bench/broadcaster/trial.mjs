// node trial.mjs MEMBERS BYTES SECONDS [copies]: prints the microseconds of processor time of one broadcast, for all members together.
import { costOf } from '../kit/processor.mjs';
import { Network } from './network.mjs';

const [n, bytes, seconds] = process.argv.slice(2).map(Number);
const network = new Network(n, { copies: process.argv.includes('copies') });
const measure = () => 1_000 * costOf(() => network.spread(bytes), 1_000 * seconds);

// The first run lets the compiler work.
measure();
console.log(measure());
