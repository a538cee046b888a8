// An operator plays random sequences of functions, files, builds, limits, edits, returns to old rules and recoveries. Each migration
// appends its number to a list in the state, so a repeat shows there. In virtual time.
import { expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import { nativeSha256 } from '../../../src/host/platform/sha256.ts';
import { encodeRulesFile } from '../../../src/machine/sandbox/rules-file.ts';
import { AgreedBank } from '../../kit/deployment.ts';
import { FULL_SIZE, seeds } from '../../kit/runs.ts';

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

  /** Returns `refused`, `warned` or `silent`. */
  async propose(rules) {
    this.story.push(JSON.stringify(rules));
    const warnings = () => this.bank.events('migration.may-repeat', 'p0').length;
    const before = warnings();
    try {
      await this.bank.agree(fileOf(rules));
    } catch (error) {
      if (error.code !== 'ERR_CLUSTER_MISMATCH') throw error;
      return 'refused';
    }
    await this.bank.inVersion(this.deployed.push(rules));
    return warnings() > before ? 'warned' : 'silent';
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
      const ranAs = (old, at) =>
        sourceOf(old) === sourceOf(rules) &&
        (at >= operator.functions || operator.bank.withFunctions.has('p0'));
      const isDropped = rules.layout <= operator.functions && !operator.bank.withFunctions.has('p0');
      const unknown = isDropped ? 'repeat of a dropped function' : 'repeat';
      const repeat = operator.deployed.some(ranAs) ? 'known repeat' : unknown;
      const answer = await operator.propose(rules);
      if (rules.hasMigrate && !isNumbered) expect(answer, operator.story.join('\n')).not.toBe('silent');
      const effect =
        operator.runs.length === before.length ? 'kept' : before.includes(rules.layout) ? repeat : 'migrated';
      const outcome = `${answer}, ${effect}`;
      if (!outcomes.has(outcome)) outcomes.set(outcome, [`seed ${seed}`, ...operator.story]);
    }
    operator.bank.kill('p0');
  }
  return outcomes;
}

test.each([
  [
    'with `stateVersion` no migration repeats, unless it was a function that the program has dropped',
    true,
    ['silent, migrated'],
  ],
  [
    'without it every migration warns, and none repeats from a source that the member has',
    false,
    ['warned, kept', 'warned, migrated', 'warned, repeat'],
  ],
])(
  '%s',
  async (_, isNumbered, more) => {
    const allowed = ['refused, kept', 'silent, kept', 'warned, repeat of a dropped function', ...more];
    const outcomes = await play(isNumbered);
    expect([...outcomes].filter(([outcome]) => !allowed.includes(outcome))).toEqual([]);
    // Few seeds reach a repeat, or a return to rules that still fit the state, so the next tests script them.
    const common = allowed.filter((outcome) => !outcome.includes('repeat') && outcome !== 'warned, kept');
    if (FULL_SIZE) expect([...outcomes.keys()]).toEqual(expect.arrayContaining(common));
  },
  600_000,
);

test('an edit can hide a repeat from every comparison, and the warning remains', async () => {
  const operator = new Operator(1, false);
  await operator.begin();
  const rules = { ...operator.newMigration(), isInline: false };
  await operator.propose(rules);
  expect(await operator.propose({ ...rules, edit: 1 })).toBe('warned');
  expect(operator.runs.slice(-2)).toEqual([rules.layout, rules.layout]);
});

test('a return to rules that still fit the state warns, and migrates nothing', async () => {
  const operator = new Operator(1, false);
  await operator.begin(false);
  const rules = operator.newMigration();
  await operator.propose(rules);
  expect(await operator.propose({ ...rules, hasMigrate: false })).toBe('silent');
  expect(await operator.propose(rules)).toBe('warned');
  expect(operator.runs).toEqual([rules.layout]);
});

test('a number that dropped functions may have had warns, and a later one does not', async () => {
  const operator = new Operator(1, true);
  await operator.begin(true);
  const [first, ...migrations] = operator.deployed;
  expect(await operator.propose(first)).toBe('silent');
  await operator.recover(true);
  for (const rules of migrations) expect(await operator.propose(rules)).toBe('warned');
  expect(await operator.propose(operator.newMigration())).toBe('silent');
});

test('a change with files warns too, although nobody votes', async () => {
  const operator = new Operator(1, false);
  await operator.begin(false);
  await operator.bank.propose({ rules: { state: fileOf(operator.newMigration()) } });
  await operator.bank.inVersion(2);
  expect(operator.bank.events('migration.may-repeat', 'p0')).toHaveLength(1);
});
