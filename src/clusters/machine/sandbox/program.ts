import type { Execution, RulesLimits, RulesSettings, RulesState } from '../../../node/loaded-rules.ts';
import { execute, haltText, MESSAGE_LENGTH_MAX, type Sandbox } from './execution.ts';
import { type Host, type Image, Instance, type Ran } from './instance.ts';
import type { CompiledEngine } from './quickjs.ts';
import { RULES_GLOBAL } from './rules-file.ts';
import { type Places, placesOf, withPlace } from './source-map.ts';

/** The fuel for each stage of loading the rules. Loading Zod takes 25 million units. */
const LOAD_FUEL = 500_000_000;
/** The most characters in the names of all queries together. */
const QUERY_NAMES_MAX = 65_536;
/**
 * The pattern of a machine's name. The host checks it again, because the check inside the sandbox uses built-in
 * functions that the rules may have replaced.
 */
const NAME = /^[a-z0-9][a-z0-9-]{0,31}$/;
/**
 * A script that reads the rules' field `publicAccess` as JSON. It is not part of the prelude (the sandbox's setup
 * script), because any edit there could change the metered cost (fuel) of calls. It runs after the memory snapshot is
 * taken, so it affects neither fuel nor whether the rules load.
 */
const PUBLIC_ACCESS_SCRIPT = `JSON.stringify(globalThis.${RULES_GLOBAL}.default.publicAccess,
  (_, value) => (['function', 'symbol', 'bigint'].includes(typeof value) ? null : value))`;
const PUBLIC_ACCESS_FUEL = 50_000_000;
const EMPTY: RulesState = { get: () => undefined, range: () => [] };

/** What is needed to load rules. */
export interface Source {
  readonly code: string;
  readonly sourceMap: string;
  readonly limits: RulesLimits;
}

/** Loaded rules as plain data, which can pass between threads. */
export interface Program {
  readonly image: Image;
  readonly settings: RulesSettings;
  readonly initial: Execution;
  readonly places: Places;
  /** The field `publicAccess` as JSON. Rules can replace `JSON.stringify`, so this may be any text. */
  readonly publicAccessText: string | undefined;
}

/** The services that `prepare` needs from the thread that runs it. */
export interface Workshop {
  readonly engine: CompiledEngine;
  readonly hexDigest: Sandbox['hexDigest'];
  /** Allocates zeroed bytes for the memory image. */
  readonly allocate: (length: number) => Uint8Array;
}

/**
 * Evaluates the code of the rules, validates their fields, and runs `initial`. Returns the program, or an error
 * message.
 */
export function prepare(source: Source, { engine, hexDigest, allocate }: Workshop): Program | string {
  const places = placesOf(source.sourceMap);
  let loader = new Loader(engine, source, places);
  if (loader.failure !== undefined) return loader.failure;
  // Warming up is only an optimisation, and runs the schema on arbitrary values. If it fails, start again without it.
  if (!loader.call('warm')) loader = new Loader(engine, source, places);
  loader.instance.collectSoon();
  if (!loader.call('collect')) return loader.failure as string;
  if (!loader.fillGaps()) return loader.failure as string;
  const { settings } = loader;
  if (settings.name !== undefined && !NAME.test(settings.name))
    return '"name" has 1 to 32 of a-z, 0-9 and "-"';
  if (settings.queries.reduce((sum, name) => sum + name.length, 0) > QUERY_NAMES_MAX)
    return `the query names together have more than ${QUERY_NAMES_MAX} characters`;
  const image = loader.instance.takeImage(allocate);
  const sandbox = { instance: Instance.of(engine, image), allowsFractions: settings.fractions, hexDigest };
  const call = { isQuery: false, text: '["initial"]', fuel: source.limits.migrationFuel, idPrefix: '' };
  const initial = execute(sandbox, call, EMPTY);
  if (initial.ending !== 'returned')
    return withPlace(`\`initial\`: ${initial.message}`, initial.stack, places);
  if (initial.output !== '') return '`initial` returns a value; it writes the state by `tx.put`';
  const publicAccessText = loader.instance.inspect(PUBLIC_ACCESS_SCRIPT, PUBLIC_ACCESS_FUEL);
  return { image, settings, initial, places, publicAccessText };
}

/** An engine instance that evaluates the code and reads its settings on construction. */
class Loader {
  readonly instance: Instance;
  readonly settings: RulesSettings;
  failure: string | undefined;
  readonly #places: Places;
  #results: unknown[] = [];

  constructor(engine: CompiledEngine, { code, limits }: Source, places: Places) {
    this.#places = places;
    this.instance = Instance.blank(engine, limits.memoryMiB);
    if (this.#check(this.instance.boot(code, LOAD_FUEL, this.#answer))) this.call('settings');
    const [name, tickMs, ...rest] = this.#results;
    const [clients, resetTime, fractions, hasInitial, hasTick, hasWake, hasMigrate] = rest
      .splice(0, 7)
      .map((flag) => flag === true);
    const flags = { clients, resetTime, fractions, hasInitial, hasTick, hasWake, hasMigrate };
    this.settings = { name, tickMs, ...flags, queries: rest.map(String) } as RulesSettings;
  }

  /**
   * Calls a function of the prelude (the sandbox's setup script). Returns false if this or an earlier stage of loading
   * has failed.
   */
  call(name: string): boolean {
    return this.#check(this.instance.call(JSON.stringify([name]), LOAD_FUEL, this.#answer));
  }

  fillGaps(): boolean {
    return this.#check(this.instance.fillGaps(LOAD_FUEL, this.#answer));
  }

  #check({ halt }: Ran): boolean {
    if (halt !== undefined) this.failure = haltText(halt, LOAD_FUEL);
    return this.failure === undefined;
  }

  readonly #answer: Host = (name, args) => {
    if (name === 'done') this.#results = args;
    if (name === 'fail')
      this.failure = withPlace(String(args[1]).slice(0, MESSAGE_LENGTH_MAX), String(args[2]), this.#places);
    return undefined;
  };
}
