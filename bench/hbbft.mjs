// The state machine alone beside that of hbbft, a library in Rust: four machines of each in one process hand each other their messages, and
// every broadcast is a new instance. Processor time; no links, disks or signatures. npm run bench:hbbft -- [--quick] [--json]
import { execFileSync, spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { Committee } from '../dist/base/committee/committee.js';
import { PayloadHasher } from '../dist/base/crypto/digest.js';
import { nativeSha256 } from '../dist/host/platform/sha256.js';
import { Bracha } from '../dist/protocol/broadcast/bracha.js';
import { rulesOf } from '../dist/protocol/broadcast/rules.js';
import { machine, machineLine } from './machine.mjs';
import { short, size as sizeText, spread } from './numbers.mjs';

/** @import { NodeId } from '../dist/base/committee/committee.js' */
/** @import { InstanceMessage } from '../dist/base/codec/message.js' */

const QUICK = process.argv.includes('--quick');
const JSON_LINES = process.argv.includes('--json');
const ROUNDS = QUICK ? 2 : 5;
const RUN_MS = QUICK ? 300 : 1_500;
const SIZES = [32, 1_024, 65_536, 1_048_576];

const committee = new Committee(4, 1);
const hasher = new PayloadHasher(nativeSha256, new Uint8Array(32));
const sender = committee.member(0);
const rules = rulesOf(committee, 'early');

/** One broadcast among four machines. @param {number} instance @param {Uint8Array} payload */
function broadcast(instance, payload) {
  const machines = committee.ids.map(
    (self) =>
      new Bracha({
        committee,
        self,
        sender,
        rules,
        payloadBytesMax: payload.length,
        digestOf: (bytes) => hasher.digest(sender, instance, bytes),
        valid: () => true,
      }),
  );
  /** @type {{ from: NodeId, to: NodeId, message: InstanceMessage }[]} */
  const queue = [];
  let delivered = 0;
  /** @param {NodeId} from @param {ReturnType<Bracha['handle']>} effects */
  const carry = (from, effects) => {
    for (const effect of effects) {
      if (effect.kind === 'send') queue.push({ from, to: effect.to, message: effect.message });
      else if (effect.kind === 'broadcast')
        for (const to of committee.ids) queue.push({ from, to, message: effect.message });
      else if (effect.kind === 'output') delivered += 1;
      else if (effect.kind === 'fault') throw new Error('a correct member was accused');
    }
  };
  const [first] = machines;
  if (first !== undefined) carry(sender, first.propose(payload));
  for (let at = 0; at < queue.length; at += 1) {
    const next = queue[at];
    if (next !== undefined) carry(next.to, machines[next.to]?.handle(next.from, next.message) ?? []);
  }
  if (delivered !== committee.n) throw new Error(`${delivered} of ${committee.n} delivered`);
}

let instance = 0;
/** Broadcasts for each second of processor time. @param {number} bytes @param {number} ms */
function here(bytes, ms) {
  const payload = new Uint8Array(bytes).fill(0x61);
  const before = process.cpuUsage();
  let count = 0;
  for (;;) {
    instance += 1;
    broadcast(instance, payload);
    count += 1;
    if (count % 16 !== 0 && bytes < 65_536) continue;
    const { user, system } = process.cpuUsage(before);
    if (user + system > ms * 1_000) return (count * 1e6) / (user + system);
  }
}

/** The program in Rust, built where cargo is installed; undefined elsewhere. */
function build() {
  if (spawnSync('cargo', ['--version'], { stdio: 'ignore' }).error !== undefined) return undefined;
  const target = fileURLToPath(new URL('../node_modules/.cache/quorumcast/hbbft', import.meta.url));
  const manifest = fileURLToPath(new URL('./hbbft/Cargo.toml', import.meta.url));
  const words = ['build', '--release', '--quiet', '--manifest-path', manifest, '--target-dir', target];
  if (spawnSync('cargo', words, { stdio: ['ignore', 'ignore', 'inherit'] }).status !== 0) return undefined;
  return `${target}/release/beside-hbbft`;
}

const program = build();
if (program === undefined) console.error('hbbft: skipped: needs cargo, and hbbft 0.1.1 from its registry');
/** @param {number} bytes @param {number} ms */
const there = (bytes, ms) => {
  if (program === undefined) return Number.NaN;
  const text = execFileSync(program, [String(bytes), String(ms)], { encoding: 'utf8' });
  const [count = Number.NaN, seconds = Number.NaN] = text.split(' ').map(Number);
  return count / seconds;
};

if (!JSON_LINES) console.log(`${machineLine(machine())}\nbroadcasts for each second of processor time\n`);
for (const bytes of SIZES) {
  here(bytes, RUN_MS);
  const rounds = Array.from({ length: ROUNDS }, () => ({
    here: here(bytes, RUN_MS),
    there: there(bytes, RUN_MS),
  }));
  const row = {
    bytes,
    perSecond: spread(rounds.map((round) => round.here)),
    hbbftPerSecond: spread(rounds.map((round) => round.there)),
    ratio: spread(rounds.map((round) => round.here / round.there)),
  };
  if (JSON_LINES) console.log(JSON.stringify(row));
  else {
    const beside =
      program === undefined
        ? ''
        : `   hbbft ${short(row.hbbftPerSecond.median)}: ${row.ratio.median.toFixed(1)} times`;
    console.log(`${sizeText(bytes).padEnd(8)} ${short(row.perSecond.median)}${beside}`);
  }
}
