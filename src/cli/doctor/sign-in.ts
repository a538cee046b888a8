// The checks of the settings `signIn`, of the provider that they name, and of the running member's machines.
import { STATUS_QUERY, TOKEN_AGE_S, type UsersStatus } from '../../clusters/machine/users/terms.ts';
import type { Config } from '../../clusters/server/config/load.ts';
import { loadUserIds, OTHER_SECRET_HINT } from '../../clusters/server/sign-in/ids.ts';
import { downloadPublished } from '../../clusters/server/sign-in/provider.ts';
import { type CheckedSignIn, checkSignIn } from '../../clusters/server/sign-in/settings.ts';
import { ALGORITHMS } from '../../clusters/server/sign-in/token.ts';
import { NodeClient } from '../http/http-client.ts';
import { formatDuration } from '../shell/terminal.ts';
import { listMachines } from '../state/client.ts';
import { type DoctorFinding, fail, failed, note, ok, warn } from './finding.ts';

const CHECK = 'sign-in';

/** `running` is this member's name, if it runs. */
export async function examineSignIn(config: Config, running: string | undefined): Promise<DoctorFinding[]> {
  const findings: DoctorFinding[] = [];
  try {
    const settings = checkSignIn(config.signIn ?? {});
    const { fingerprint } = await loadUserIds(settings);
    if (config.public.listen === false)
      findings.push(fail(CHECK, 'users sign in at the public listener, which is off', 'set public.listen'));
    else if ((config.public.origins ?? []).length === 0)
      findings.push(
        note(
          CHECK,
          "only pages of the public listener's own origin can sign in",
          "name the origin of every organisation's page in public.origins, at every member",
        ),
      );
    findings.push(await examineProvider(settings));
    const { listen } = config.http;
    if (running !== undefined && listen !== false)
      findings.push(
        ...(await examineMachines(await NodeClient.at(listen, config), running, settings, fingerprint)),
      );
  } catch (error) {
    findings.push(failed(CHECK, error));
  }
  return findings;
}

async function examineProvider({ issuer }: CheckedSignIn): Promise<DoctorFinding> {
  const published = await downloadPublished(issuer).catch((error: Error) => error);
  if (published instanceof Error)
    return fail(
      CHECK,
      published.message,
      'check signIn.issuer, including a final slash, and that this machine reaches the provider and trusts its certificate (NODE_EXTRA_CA_CERTS); behind a proxy set HTTPS_PROXY, NO_PROXY and NODE_USE_ENV_PROXY=1, which needs Node 22.21 or 24; existing sessions go on',
    );
  const { metadata, clockAheadMs } = published;
  const lacks = (offered: unknown, wanted: readonly string[]): boolean =>
    Array.isArray(offered) && !wanted.some((one) => offered.includes(one));
  if (lacks(metadata.id_token_signing_alg_values_supported, ALGORITHMS))
    return fail(
      CHECK,
      `${issuer} signs with no public-key algorithm`,
      'let it sign ID tokens with RS256 or ES256',
    );
  if (
    lacks(metadata.response_types_supported, ['code']) ||
    lacks(metadata.code_challenge_methods_supported, ['S256'])
  )
    return fail(
      CHECK,
      `${issuer} does not offer the authorization code flow with PKCE`,
      'turn that on, with S256',
    );
  if (Math.abs(clockAheadMs) > TOKEN_AGE_S.tolerance * 1_000)
    return fail(
      CHECK,
      `the clock of ${issuer} is ${formatDuration(Math.abs(clockAheadMs))} ${clockAheadMs > 0 ? 'ahead of' : 'behind'} this one`,
      'set the wrong clock, or tokens are refused',
    );
  return ok(CHECK, `${issuer} publishes its keys`);
}

async function examineMachines(
  client: NodeClient,
  member: string,
  { shareClaims }: CheckedSignIn,
  fingerprint: string,
): Promise<DoctorFinding[]> {
  const machines = (await listMachines(client)).filter(({ queries }) => queries.includes(STATUS_QUERY));
  if (machines.length === 0)
    return [
      warn(
        CHECK,
        'no state machine has users',
        'wrap its rules in `withUsers`: docs/clusters/guides/users.md',
      ),
    ];
  const search = new URLSearchParams({ args: JSON.stringify([member]) });
  return Promise.all(
    machines.map(async ({ name }) => {
      const path = `/v1/machines/${name}/queries/${encodeURIComponent(STATUS_QUERY)}?${search}`;
      const { result } = await client.json<{ result: UsersStatus }>(path);
      if ((result.fingerprint ?? fingerprint) !== fingerprint)
        return fail(CHECK, `these settings would give the users of "${name}" other ids`, OTHER_SECRET_HINT);
      const withheld = result.claims.filter((claim) => !shareClaims.includes(claim));
      if (withheld.length > 0)
        return warn(
          CHECK,
          `the rules of "${name}" ask for ${JSON.stringify(withheld)}, which this member does not share`,
          'if they may enter the record for ever, list them in signIn.shareClaims',
        );
      if (result.fingerprint === undefined) return ok(CHECK, `nobody has signed in to "${name}" here yet`);
      return ok(CHECK, `the secret is the one with which users have signed in to "${name}"`);
    }),
  );
}
