import { loadConfig } from '../../clusters/server/config/load.ts';
import { loadUserIds } from '../../clusters/server/sign-in/ids.ts';
import { checkSignIn } from '../../clusters/server/sign-in/settings.ts';
import { usage } from '../shell/command-error.ts';

/** Returns the settings `signIn` of the file that `dev --sign-in` names, as variables. @throws QuorumcastError ERR_CONFIG */
export async function signInVariables(
  cwd: string,
  options: { readonly signIn?: string; readonly public?: unknown },
): Promise<NodeJS.ProcessEnv | undefined> {
  if (options.signIn === undefined) return undefined;
  if (options.public === undefined)
    throw usage('--sign-in needs --public', 'users sign in at the public listener');
  const { config, settings } = await loadConfig({ cwd, env: {}, flags: {}, file: options.signIn });
  await loadUserIds(checkSignIn(config.signIn ?? {}));
  return Object.fromEntries(
    settings.flatMap(({ setting, value }) =>
      setting.key.startsWith('signIn.') && value !== undefined
        ? [[setting.env, typeof value === 'object' ? JSON.stringify(value) : String(value)]]
        : [],
    ),
  );
}
