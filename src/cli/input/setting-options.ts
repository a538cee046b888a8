import { Option } from 'commander';
import type { ConfigSources } from '../../clusters/server/config/load.ts';
import { SETTINGS } from '../../clusters/server/config/settings.ts';

/** The options that `run` and `doctor` share: the config file, and the flags of `SETTINGS`, which only `flagsOf` reads. */
export interface SettingOptions {
  readonly config?: string;
}

/** Returns the flags by the keys of their settings. */
export function flagsOf(options: SettingOptions): ConfigSources['flags'] {
  const given = new Map(Object.entries(options));
  const flags = SETTINGS.map(({ key, flag }) => {
    const value = flag && given.get(new Option(flag).attributeName());
    // A flag without its optional argument gives true.
    return [key, value === true ? 'true' : value];
  });
  return Object.fromEntries(flags);
}
