import type { Config } from '../../clusters/server/config/load.ts';
import { CommandError } from '../shell/command-error.ts';

/** Refuses settings under which nobody could learn the member's token. @throws CommandError ERR_CONFIG */
export function requireTokenPlace({ http, dataDir }: Config): void {
  if (http.listen === false || http.tokenFile !== undefined || dataDir !== false) return;
  throw new CommandError('ERR_CONFIG', 'a member without a data directory needs a token file for HTTP', {
    hint: 'run `(umask 077; openssl rand -hex 32 > token)`, and add `--token-file token` here and to your commands; or add --no-http',
  });
}
