import type { ConfigSources } from '../server/config/load.ts';

/** The flags that override the settings of a member, which `run` and `doctor` share. */
export interface SettingOptions {
  readonly config?: string;
  readonly cluster?: string;
  readonly identity?: string;
  readonly coin?: string;
  readonly dataDir?: string | false;
  readonly history?: true | string;
  readonly historyFor?: string;
  readonly fromBackup?: string;
  readonly archive?: string;
  readonly machine?: readonly string[];
  readonly retention?: string;
  readonly pastEpochs?: string;
  readonly listen?: string;
  readonly http?: string | false;
  readonly tokenFile?: string;
  readonly allowedHosts?: string;
  readonly public?: string;
  readonly publicOrigins?: string;
  readonly publicValues?: string;
  readonly publicRecord?: string;
  readonly publicProxies?: string;
  readonly logLevel?: string;
  readonly logFormat?: string;
}

/** Returns the flags by the keys of their settings. */
export function flagsOf(options: SettingOptions): ConfigSources['flags'] {
  return {
    cluster: options.cluster,
    identity: options.identity,
    coin: options.coin,
    dataDir: options.dataDir,
    history: options.history === true ? 'true' : options.history,
    historyFor: options.historyFor,
    fromBackup: options.fromBackup,
    archive: options.archive,
    machines: options.machine,
    'retention.bytes': options.retention,
    pastEpochs: options.pastEpochs,
    listen: options.listen,
    'http.listen': options.http,
    'http.tokenFile': options.tokenFile,
    'http.allowedHosts': options.allowedHosts,
    'public.listen': options.public,
    'public.origins': options.publicOrigins,
    'public.values': options.publicValues,
    'public.record': options.publicRecord,
    'public.proxies': options.publicProxies,
    'log.level': options.logLevel,
    'log.format': options.logFormat,
  };
}
