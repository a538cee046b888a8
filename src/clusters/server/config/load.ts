// Loads the settings of a node from flags, environment variables and a config file, in this order of precedence, and records
// where each value came from. All invalid values are reported together. Files that the settings name, such as the key, are
// not read here.

import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, resolve } from 'node:path';
import { closestMatch } from 'leven';
import { expandHome } from '../../../base/home.ts';
import { codeOf } from '../../../base/realm.ts';
import { reasonOf } from '../../../base/reason.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import { readTextFile } from '../../../host/platform/file-kind.ts';
import type { LogFormat, LogLevel } from '../../host/logging/logger.ts';
import type { NodeLimits, RetentionLimits } from '../../host/options/api.ts';
import { parseStrictJson, StrictJsonError } from '../../host/platform/strict-json.ts';
import type { PublicSettings } from '../http/public/settings.ts';
import type { SignInSettings } from '../sign-in/settings.ts';
import { type ConfigFile, configSchema } from './schema.ts';
import { OTHER_VARIABLES, SETTINGS, type Setting, type SettingValue } from './settings.ts';
import { parseSetting, valueInFile } from './values.ts';

/** The default name of the config file. */
export const CONFIG_FILE_NAME = 'quorumcast.json';

/** The sources of settings. Flags override the environment, which overrides the file, which overrides the defaults. */
export interface ConfigSources {
  /** The folder for relative paths in flags and variables. */
  readonly cwd: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The command-line flags, by the key of their setting. A flag that may be repeated gives a list. */
  readonly flags: Readonly<Record<string, string | readonly string[] | false | undefined>>;
  /** The file to read; without it the variable QUORUMCAST_CONFIG, or `quorumcast.json` in `cwd` if it exists. */
  readonly file?: string | undefined;
}

/** The settings as the file has them, without its groups. One that is not set and has no default is absent. */
type PlainSettings = {
  readonly [Key in Exclude<keyof ConfigFile, '$schema' | Group>]?: NonNullable<ConfigFile[Key]>;
};
type Group = 'http' | 'public' | 'signIn' | 'limits' | 'retention' | 'log';

/** The settings a node runs with. Paths are absolute. */
export interface Config extends Omit<PlainSettings, 'machines'> {
  readonly cluster: string;
  readonly dataDir: string | false;
  /** For a supervised member, whose `dataDir` changes with its instruction: the `dataDir` of the settings. */
  readonly serviceDir?: string;
  /** The files with the rules of state machines. */
  readonly machines: readonly string[];
  readonly http: {
    readonly listen: string | false;
    readonly tokenFile?: string;
    readonly allowedHosts: readonly string[];
  };
  readonly public: Partial<PublicSettings> & { readonly listen: string | false };
  /** Absent unless one of its settings is given. */
  readonly signIn?: Partial<SignInSettings>;
  readonly limits: Partial<NodeLimits>;
  readonly retention: Partial<RetentionLimits>;
  readonly log: { readonly level: LogLevel; readonly format: LogFormat };
}

/** One setting with where it comes from. */
export interface EffectiveSetting {
  readonly setting: Setting;
  readonly value: SettingValue | undefined;
  /** `--listen`, `QUORUMCAST_LISTEN`, the path of the file, or `default`. */
  readonly origin: string;
}

/** The settings found. */
export interface LoadedConfig {
  readonly config: Config;
  readonly settings: readonly EffectiveSetting[];
  /** The file that was read; undefined if there is none. */
  readonly file: string | undefined;
  /** Probable mistakes that have no effect. */
  readonly warnings: readonly string[];
}

/** Reads flags, environment and file. @throws QuorumcastError ERR_CONFIG with all mistakes, one per line */
export async function loadConfig(sources: ConfigSources): Promise<LoadedConfig> {
  const problems: string[] = [];
  const { file, path } = await readConfigFile(sources, problems);
  const settings = SETTINGS.map((setting) => effective(setting, sources, file, path, problems));
  if (problems.length > 0) {
    throw new QuorumcastError('ERR_CONFIG', problems.join('\n'), {
      hint: '`quorumcast config schema` describes the file, `quorumcast run --help` the flags',
    });
  }
  return { config: assemble(settings), settings, file: path, warnings: slips(sources.env) };
}

/** @throws QuorumcastError ERR_CONFIG if no key was named. */
export function requireIdentity(config: Config): string {
  if (config.identity !== undefined) return config.identity;
  throw new QuorumcastError('ERR_CONFIG', 'no identity: the key file of this member is not named', {
    hint: 'use --identity NAME.key, QUORUMCAST_IDENTITY, or "identity" in quorumcast.json',
  });
}

async function readConfigFile(
  { cwd, env, file }: ConfigSources,
  problems: string[],
): Promise<{ readonly file: ConfigFile; readonly path: string | undefined }> {
  const named = file ?? (env['QUORUMCAST_CONFIG'] || undefined);
  const path = resolve(cwd, expandHome(named ?? CONFIG_FILE_NAME, homedir));
  let text: string;
  try {
    text = await readTextFile(path);
  } catch (error) {
    const code = codeOf(error);
    if (named === undefined && code === 'ENOENT') return { file: {}, path: undefined };
    problems.push(`${named ?? CONFIG_FILE_NAME} cannot be read: ${reasonOf(error)}`);
    return { file: {}, path };
  }
  try {
    const parsed = parseStrictJson(text, named ?? CONFIG_FILE_NAME, configSchema, {
      code: 'ERR_CONFIG',
      kind: 'settings',
      comments: true,
    });
    return { file: parsed, path };
  } catch (error) {
    if (!(error instanceof StrictJsonError)) throw error;
    problems.push(error.message);
    return { file: {}, path };
  }
}

function effective(
  setting: Setting,
  { cwd, env, flags }: ConfigSources,
  file: ConfigFile,
  filePath: string | undefined,
  problems: string[],
): EffectiveSetting {
  const located = (value: SettingValue, base: string): SettingValue => {
    if (setting.path !== true) return value;
    if (Array.isArray(value)) return value.map((one) => resolve(base, expandHome(one, homedir)));
    if (typeof value !== 'string') return value;
    const path = resolve(base, expandHome(value, homedir));
    const earlier = resolve(base, value);
    // Earlier releases took "~" for an ordinary folder name. If they left a log in such a folder, starting a new log in
    // the home directory would lose the member's state.
    if (earlier !== path && existsSync(earlier) && !existsSync(path)) {
      problems.push(
        `${setting.key} ${value} is ${path} now; an earlier version made ${earlier}: move that there`,
      );
    }
    return path;
  };
  const said = (text: string, origin: string): EffectiveSetting => {
    const parsed = parseSetting(setting, text);
    if ('problem' in parsed) {
      problems.push(`${origin} ${parsed.problem}`);
      return { setting, value: undefined, origin };
    }
    return { setting, value: located(parsed.value, cwd), origin };
  };

  const flag = flags[setting.key];
  const flagName = setting.flag ?? setting.key;
  if (flag === false) return { setting, value: false, origin: flagName.replace('--', '--no-') };
  if (typeof flag === 'object') return { setting, value: located(flag, cwd), origin: flagName };
  if (flag !== undefined) return said(flag, flagName);
  const variable = env[setting.env];
  if (variable !== undefined && variable !== '') return said(variable, setting.env);
  const inFile = valueInFile(file, setting);
  if (inFile !== undefined && filePath !== undefined) {
    return { setting, value: located(inFile, dirname(filePath)), origin: filePath };
  }
  const base = filePath === undefined ? cwd : dirname(filePath);
  const value = setting.default === undefined ? undefined : located(setting.default, base);
  return { setting, value, origin: 'default' };
}

/** Puts each value under its key. The schema has checked their types. */
function assemble(settings: readonly EffectiveSetting[]): Config {
  const config: Record<string, unknown> = { machines: [], http: { allowedHosts: [] } };
  for (const { setting, value } of settings) {
    if (value === undefined) continue;
    const [name = '', inner] = setting.key.split('.');
    config[name] = inner === undefined ? value : { ...(config[name] as object), [inner]: value };
  }
  return config as unknown as Config;
}

/**
 * Unknown variables that are similar to settings. Others with the same prefix are ignored: container platforms set
 * QUORUMCAST_SERVICE_HOST and the like for a service of that name.
 */
function slips(env: ConfigSources['env']): string[] {
  const known = [...SETTINGS.map((setting) => setting.env), ...OTHER_VARIABLES];
  return Object.keys(env)
    .filter((name) => name.startsWith('QUORUMCAST_') && !known.includes(name))
    .flatMap((name) => {
      const near = closestMatch(name, known, { maxDistance: 2 });
      return near === undefined ? [] : [`${name} is not a setting; did you mean ${near}?`];
    });
}
