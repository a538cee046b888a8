// node trial.mjs MEMBERS BYTES SECONDS [copies] [CHECKOUT]: prints the microseconds of processor time of one broadcast, for all members together.
import { importBuilt } from '../kit/checkout.mjs';
import { costOf } from '../kit/processor.mjs';
import { Network } from './network.mjs';

const [n, bytes, seconds] = process.argv.slice(2).map(Number);
const [copies, checkout] = process.argv.slice(5);
const earlier = checkout ? await importBuilt(checkout, 'protocols.js') : undefined;
const network = new Network(n, { copies: copies === 'copies', earlier });
const measure = () => 1_000 * costOf(() => network.spread(bytes), 1_000 * seconds);

// The first run lets the compiler work.
measure();
console.log(measure());
