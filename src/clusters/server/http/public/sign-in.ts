// The routes at which this member's own staff sign in.

import { TOKEN_LENGTH_MAX } from '../../../../proof/sign-in.ts';
import type { Logger } from '../../../host/options/api.ts';
import { SignInRefusal } from '../../sign-in/refusal.ts';
import type { Registrar } from '../../sign-in/registrar.ts';
import { MACHINE, TIMEOUT, within } from '../machine-access.ts';
import { HttpProblem } from '../problem.ts';
import { rareWarnings } from '../rare-warnings.ts';
import { jsonResponse, type Route, respond, route } from '../route.ts';
import { PUBLIC_SCHEMAS } from '../schemas.ts';
import { withBody } from './commands.ts';
import { offeredMachine, type PublicParts } from './offer.ts';

const PATH = '/v1/machines/{machine}/sign-in';
const BODY_BYTES = TOKEN_LENGTH_MAX + 512;
/** The rate-limit cost of a token, which takes two verifications. */
const REQUEST_TOKENS = 4;

export function signInRoutes({ gate, registrar }: PublicParts): Route[] {
  /** One for each reason, so that strangers' tokens cannot hide a provider's outage from the log. */
  const warners = new Map<string, Logger['warn']>();
  const attempt = async (
    logger: Logger,
    work: (open: Registrar) => Response | Promise<Response>,
  ): Promise<Response> => {
    try {
      if (registrar !== undefined) return await work(registrar);
      throw new SignInRefusal(
        'not-set-up',
        'this member signs in no users',
        'its operator sets that up in `signIn`',
      );
    } catch (error) {
      if (!(error instanceof SignInRefusal)) throw error;
      const { reason, message, code, hint, retryable } = error;
      const warn = warners.get(reason) ?? rareWarnings(logger);
      warners.set(reason, warn);
      if (registrar !== undefined) warn('user.refused', { reason, detail: message, hint });
      const headers = retryable ? { 'Retry-After': '5' } : {};
      throw new HttpProblem(retryable ? 503 : 403, message, {
        code,
        hint,
        retryable,
        headers,
        members: { reason },
      });
    }
  };
  return [
    route({
      method: 'GET',
      path: PATH,
      operationId: 'getProvider',
      summary: "The OpenID Connect provider at which this member's staff sign in",
      parameters: { path: { machine: MACHINE } },
      answers: { 200: jsonResponse('Provider', 'What a page needs to request a token') },
      problems: [404],
      handle: ({ api, path }) =>
        attempt(api.logger, (open) => {
          const member = api.node.name;
          open.statusAt(offeredMachine(api, path.machine), member);
          const {
            issuer,
            audience,
            scopes,
            publicClientSecret: clientSecret,
            maxAuthAgeSeconds,
          } = open.settings;
          return respond('Provider', {
            member,
            issuer,
            audience,
            scopes: [...scopes],
            clientSecret,
            maxAuthAgeSeconds,
          });
        }),
    }),
    route({
      method: 'POST',
      path: PATH,
      operationId: 'vouchForKey',
      summary: 'Checks an ID token, and vouches for the key in its nonce',
      description: 'The session begins when the key submits `$users.accept`. A refusal has a `reason`.',
      parameters: { path: { machine: MACHINE }, query: { timeout: TIMEOUT } },
      takes: { 'application/json': 'SignInRequest', 'text/plain': 'SignInRequest' },
      answers: { 200: jsonResponse('Vouched', 'The member has vouched for the key') },
      problems: [404, 413, 504],
      handle: (call) =>
        withBody(gate.held(call.incoming), BODY_BYTES, PUBLIC_SCHEMAS.SignInRequest, (request) => {
          const { api } = call;
          gate.spend(call.incoming, REQUEST_TOKENS);
          const machine = offeredMachine(api, call.path.machine);
          return within(call, call.query.timeout, (signal) =>
            attempt(api.logger, async (open) =>
              respond('Vouched', { user: await open.vouch(machine, api.node.name, request, signal) }),
            ),
          );
        }),
    }),
  ];
}
