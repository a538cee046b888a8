// An operator plays random sequences of functions, files, builds, limits, edits, returns to old rules and recoveries. Each migration
// appends its number to a list in the state, so a repeat shows there. In virtual time.
import { expect, test } from 'vitest';
import { Prng } from '../../../../src/base/prng.ts';
import { encodeRulesFile } from '../../../../src/clusters/machine/sandbox/rules-file.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { AgreedBank } from '../../../kit/deployment.ts';
import { FULL_SIZE, seeds } from '../../../kit/runs.ts';

const STEPS = 12;

/** The body of a function that returns rules. `layout` is 1 for the first rules, and rises with each new migration. */
function sourceOf({ layout, isNumbered, isInline, hasMigrate, edit }) {
  const migration = `(tx) { tx.put(['runs'], [...(tx.get(['runs']) ?? []), ${layout}]); }`;
  const migrate = isInline ? `migrate${migration},` : 'migrate: convert,';
  return `function convert${migration}
  return { default: {
    ${isNumbered ? `stateVersion: ${layout},` : ''} ${hasMigrate ? migrate : ''}
    transact: () => ${edit},
    queries: { runs: (view) => view.get(['runs']) ?? [] },
  } };`;
}

const functionsOf = (rules) => new Function(sourceOf(rules))().default;

function fileOf(rules) {
  const code = `"use strict"; var quorumcastRules = (() => {
  // engine:helpers
  var release = ${rules.release};
  // source:rules.ts
  ${sourceOf(rules)}
})();`;
  return encodeRulesFile({ code, limits: { commandFuel: rules.fuel } }, nativeSha256);
}

class Operator {
  /** The rules that have taken effect, oldest first. */
  deployed = [];
  story = [];

  constructor(seed, isNumbered) {
    this.prng = new Prng(seed);
    this.deployed.push({ layout: 1, isNumbered, hasMigrate: false, edit: 0, release: 1, fuel: 1_000_000 });
  }

  async begin(hasFunctions = this.prng.chance(1, 2)) {
    this.bank = new AgreedBank(1, hasFunctions ? {} : { rules: { state: fileOf(this.deployed[0]) } });
    if (hasFunctions) {
      for (let left = 1 + this.prng.below(2); left > 0; left -= 1) this.deployed.push(this.newMigration());
      this.bank.rules = {
        versions: Object.fromEntries(this.deployed.map((rules, at) => [at + 1, functionsOf(rules)])),
      };
      this.bank.withFunctions.add('p0');
    }
    this.functions = hasFunctions ? this.deployed.length : 0;
    this.story.push(`${this.functions} versions as functions`);
    this.bank.killAtEnd();
    await this.bank.run();
    await this.bank.inVersion(this.deployed.length);
  }

  get layout() {
    return Math.max(...this.deployed.map(({ layout }) => layout));
  }

  get runs() {
    return this.bank.machine('p0').query('runs');
  }

  newMigration() {
    return {
      ...this.deployed.at(-1),
      layout: this.layout + 1,
      hasMigrate: true,
      isInline: this.prng.chance(1, 3),
    };
  }

  /** A new migration, or any earlier rules with at most one change. */
  nextRules() {
    if (this.prng.chance(1, 4)) return this.newMigration();
    const old = this.prng.pick(this.deployed);
    const changes = [
      {},
      { fuel: old.fuel + 1 },
      { release: old.release + 1 },
      { edit: old.edit + 1 },
      { hasMigrate: false },
    ];
    return { ...old, ...this.prng.pick(changes) };
  }

  /** Returns `refused` or `taken`. */
  async propose(rules) {
    this.story.push(JSON.stringify(rules));
    try {
      await this.bank.agree(fileOf(rules));
    } catch (error) {
      if (error.code !== 'ERR_CLUSTER_MISMATCH') throw error;
      return 'refused';
    }
    await this.bank.inVersion(this.deployed.push(rules));
    return 'taken';
  }

  async recover(dropsFunctions = this.prng.chance(1, 2)) {
    const { bank, deployed } = this;
    const mayDrop = deployed.length > this.functions;
    const keepsFunctions = bank.withFunctions.has('p0') && !(mayDrop && dropsFunctions);
    this.story.push(`a recovery ${keepsFunctions ? 'with' : 'without'} functions`);
    await bank.pay('p0', 'nobody', 0);
    const backups = [await bank.backUp('p0', await bank.snapshot('p0'))];
    this.bank = (await bank.recover(1, this.story.length, { backups })).next;
    if (keepsFunctions) this.bank.withFunctions.add('p0');
    this.bank.killAtEnd();
    this.bank.resume();
    await this.bank.inVersion(deployed.length);
  }
}

/** Returns how the proposals of all seeds have ended, each with the first sequence that led there. */
async function play(isNumbered) {
  const outcomes = new Map();
  for (const seed of seeds(10)) {
    const operator = new Operator(seed, isNumbered);
    await operator.begin();
    for (let step = 0; step < STEPS; step += 1) {
      const before = operator.runs;
      if (operator.prng.chance(1, 8)) await operator.recover();
      expect(operator.runs).toEqual(before);
      const rules = operator.nextRules();
      const isDropped = rules.layout <= operator.functions && !operator.bank.withFunctions.has('p0');
      const repeat = isDropped ? 'repeat of a dropped function' : 'repeat';
      const kept = rules.hasMigrate && !before.includes(rules.layout) ? 'not migrated' : 'kept';
      const answer = await operator.propose(rules);
      const effect =
        operator.runs.length === before.length ? kept : before.includes(rules.layout) ? repeat : 'migrated';
      const outcome = `${answer}, ${effect}`;
      if (!outcomes.has(outcome)) outcomes.set(outcome, [`seed ${seed}`, ...operator.story]);
    }
    operator.bank.kill('p0');
  }
  return outcomes;
}

test.each([
  [
    'with `stateVersion` none is skipped, and none repeats unless it was a function that the program has dropped',
    true,
    ['taken, migrated'],
  ],
  ['without it no migration of agreed rules runs', false, ['refused, not migrated']],
])(
  '%s',
  async (_, isNumbered, more) => {
    const common = ['refused, kept', 'taken, kept', ...more];
    const allowed = [
      ...common,
      ...(isNumbered ? ['refused, not migrated', 'taken, repeat of a dropped function'] : []),
    ];
    const outcomes = await play(isNumbered);
    expect([...outcomes].filter(([outcome]) => !allowed.includes(outcome))).toEqual([]);
    if (FULL_SIZE) expect([...outcomes.keys()]).toEqual(expect.arrayContaining(common));
  },
  600_000,
);
