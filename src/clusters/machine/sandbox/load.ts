// Loads a rules file into the sandbox. Importing this module loads the engine's WebAssembly, so code that every member
// runs imports it lazily, only once there are agreed rules.
import { engineBytes } from '#rules-engine';
import { assert } from '../../../base/assert.ts';
import { toHex } from '../../../base/bytes.ts';
import { portableSha256, type Sha256 } from '../../../base/crypto/digest.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { Signal } from '../../../base/signal.ts';
import { encodeUtf8 } from '../../../base/utf8.ts';
import type { Execution, LoadedRules, Loading, RulesCall, RulesState } from '../../../node/loaded-rules.ts';
import { LaterRulesError } from '../executor/model/engine-version.ts';
import { declaredAccess } from '../executor/rules/public-access.ts';
import { execute, type Sandbox } from './execution.ts';
import { Instance } from './instance.ts';
import { type Program, prepare, type Source } from './program.ts';
import { clientQueryNames } from './query-scripts.ts';
import { type CompiledEngine, compileEngine } from './quickjs.ts';
import { decodeRulesFile, type RulesFile, rulesDigest } from './rules-file.ts';
import { executeSlice } from './slice.ts';
import { withPlace } from './source-map.ts';

/** Runs long work of the engine in worker threads. */
export interface RulesThreads {
  /** Resolves after a turn of the event loop. */
  readonly pause: () => Promise<void>;
  readonly nowMs: () => number;
  prepare(engine: CompiledEngine, source: Source): Promise<Program | string>;
  execute(job: ThreadCall, state: RulesState, signal: Signal): Promise<Execution>;
}

/** All that a thread needs to execute a call, except for the state. */
export interface ThreadCall extends Pick<Program, 'image'> {
  readonly engine: CompiledEngine;
  readonly digest: string;
  readonly allowsFractions: boolean;
  readonly call: RulesCall;
}

let compiled: CompiledEngine | undefined;

function engine(): CompiledEngine {
  compiled ??= compileEngine(engineBytes());
  return compiled;
}

/**
 * Loads a rules file on this thread. All calls of the rules will run on this thread too.
 * @throws if this host cannot determine whether the file is valid
 */
export function loadRulesNow(bytes: Uint8Array, sha256: Sha256 = portableSha256): Loading {
  const file = fileOf(bytes, sha256);
  if (file instanceof QuorumcastError) return { failure: file };
  const allocate = (length: number): Uint8Array => new Uint8Array(length);
  const program = prepare(file, { engine: engine(), hexDigest: hexDigestWith(sha256), allocate });
  if (typeof program === 'string') return failed(program);
  const instance = Instance.of(engine(), program.image);
  return { rules: rulesOf(program, instance, file, rulesDigest(bytes, sha256), sha256, undefined) };
}

/** Like `loadRulesNow`, but loading and long calls run in worker threads, so that this thread is never blocked. */
export async function loadRulesBeside(
  threads: RulesThreads,
  bytes: Uint8Array,
  sha256: Sha256,
): Promise<Loading> {
  const file = fileOf(bytes, sha256);
  if (file instanceof QuorumcastError) return { failure: file };
  await threads.pause();
  const program = await threads.prepare(engine(), file);
  if (typeof program === 'string') return failed(program);
  const instance = await Instance.slowlyOf(engine(), program.image, threads.pause);
  return { rules: rulesOf(program, instance, file, rulesDigest(bytes, sha256), sha256, threads) };
}

function fileOf(bytes: Uint8Array, sha256: Sha256): RulesFile | QuorumcastError {
  try {
    return decodeRulesFile(bytes, sha256);
  } catch (error) {
    if (error instanceof QuorumcastError && !(error instanceof LaterRulesError)) return error;
    throw error;
  }
}

function hexDigestWith(sha256: Sha256): Sandbox['hexDigest'] {
  return (text) => toHex(sha256(encodeUtf8(text)));
}

function failed(why: string): Loading {
  const hint = 'fix them, and build them again';
  return { failure: new QuorumcastError('ERR_USAGE', `the rules do not load: ${why}`, { hint }) };
}

function fieldIn(json: string | undefined): unknown {
  try {
    return json === undefined ? undefined : JSON.parse(json);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return null;
  }
}

function rulesOf(
  program: Program,
  instance: Instance,
  file: RulesFile,
  digest: string,
  sha256: Sha256,
  threads: RulesThreads | undefined,
): LoadedRules {
  const { image, settings, initial, places } = program;
  const allowsFractions = settings.fractions;
  const sandbox: Sandbox = { instance, allowsFractions, hexDigest: hexDigestWith(sha256) };
  const publicAccessField = fieldIn(program.publicAccessText);
  let names: readonly string[] | undefined;
  return {
    ...settings,
    publicAccessField,
    publicAccess: declaredAccess(publicAccessField),
    digest,
    engine: file.engine,
    limits: file.limits,
    initial,
    execute: (call, state) => execute(sandbox, call, state),
    attempt: (call, state) =>
      threads === undefined
        ? execute(sandbox, call, state)
        : executeSlice(sandbox, call, state, threads.nowMs),
    clientQueries: () => {
      names ??= clientQueryNames(instance);
      return names;
    },
    hasText: (text) => file.code.includes(text),
    executeInThread: (call, state, signal) => {
      assert(threads !== undefined, 'a call must not be deferred without worker threads');
      return threads.execute({ engine: engine(), digest, image, allowsFractions, call }, state, signal);
    },
    explain: ({ message, stack }) => withPlace(message, stack, places),
  };
}
