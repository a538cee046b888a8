import type { Command } from 'commander';
import { collect } from './options.ts';

/** Adds the options of `SettingOptions`. */
export function settingOptions(command: Command): Command {
  return command
    .option('-c, --config <file>', 'config file; default quorumcast.json if it exists')
    .option('--cluster <file>', 'the cluster definition; default cluster.json')
    .option('--identity <file>', 'the key file of this member')
    .option('--coin <file>', 'share of the common coin, if there is one')
    .option('--data-dir <dir>', 'folder of the log; default .quorumcast')
    .option('--no-data-dir', 'keep everything in memory')
    .option(
      '--history [available]',
      'download all earlier epochs before the first start in a running cluster, or those that are not lost',
    )
    .option(
      '--history-for <names>',
      'new members that may download earlier epochs here; all or none; default all',
    )
    .option(
      '--from-backup <dir>',
      "anybody's backup, from which it takes the states and the record that it lacks",
    )
    .option('--archive <dir>', 'a folder of `record export`, from which gaps in the record are filled')
    .option('--machine <file>', 'run the state machine whose rules this module exports; repeatable', collect)
    .option('--retention <size>', 'size of the log; `all` keeps everything; default 1GiB')
    .option(
      '--past-epochs <what>',
      '`drop` their logs under retention, or `keep` them; default: drop in new data directories',
    )
    .option(
      '--listen <host:port>',
      'address for peers; default: the port of its first address in the definition',
    )
    .option('--http <host:port>', 'address of the HTTP API; default 127.0.0.1:7480')
    .option('--no-http', 'no HTTP API')
    .option('--token-file <file>', 'the token of the HTTP API; required beyond loopback')
    .option('--allowed-hosts <names>', 'more host names of the HTTP API, with commas')
    .option('--public <host:port>', 'serve clients with their own keys here; default: nowhere')
    .option('--public-origins <origins>', 'web pages that may use that, with commas, or *')
    .option('--public-values <parts>', 'keys that anybody may read, by first part, or *')
    .option('--public-record <what>', 'show the order to anybody: entries or payloads')
    .option('--public-proxies <addresses>', 'proxies whose X-Forwarded-For counts')
    .option('--log-level <level>', 'debug, info, warn, error or silent; default info')
    .option('--log-format <format>', 'auto, json or pretty; default auto');
}
