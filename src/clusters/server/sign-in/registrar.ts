import { monotonicMs } from '../../../host/platform/clock.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import { verifyBytes } from '../../../host/signatures/signature.ts';
import { signInBytes, signInNonce } from '../../../proof/sign-in.ts';
import type { Logger } from '../../host/options/api.ts';
import type { ClientService } from '../../machine/api/client-service.ts';
import { isRefusal } from '../../machine/executor/model/refusal.ts';
import { CLAIM_LENGTH_MAX, STATUS_QUERY, type UsersStatus, type Vouch } from '../../machine/users/terms.ts';
import type { AnyMachine } from '../../member/replicate.ts';
import { Allowance } from '../http/public/allowance.ts';
import { loadUserIds, OTHER_SECRET_HINT, type UserIds } from './ids.ts';
import { downloadPublished, ProviderKeys } from './provider.ts';
import { SignInRefusal } from './refusal.ts';
import { type CheckedSignIn, checkSignIn, type SignInSettings } from './settings.ts';
import { claimAt, verifyToken } from './token.ts';

/** What a page sends to be signed in. All but the token is hexadecimal. */
export interface SignInRequest {
  readonly token: string;
  readonly client: string;
  readonly salt: string;
  readonly signature: string;
}

/** Each accepted request adds a command to the record, so a user gets only this many a second. */
const USER_RATE = 2;

/** The hints for refusals of the rules. */
const HINTS: Readonly<Record<string, string>> = {
  'other-secret': OTHER_SECRET_HINT,
  revoked: 'its operator can undo that with `quorumcast users restore`',
  'token-used': 'sign in again',
};

/** Checks the tokens of this member's staff, and vouches for their keys. It stores nothing, and logs nothing of a token. */
export class Registrar {
  readonly settings: CheckedSignIn;
  readonly #ids: UserIds;
  readonly #keys: ProviderKeys;
  readonly #logger: Logger;
  readonly #allowance = new Allowance(USER_RATE, monotonicMs);

  private constructor(settings: CheckedSignIn, ids: UserIds, logger: Logger) {
    this.settings = settings;
    this.#ids = ids;
    this.#keys = new ProviderKeys(() => downloadPublished(settings.issuer));
    this.#logger = logger;
  }

  /** Does not contact the provider, so a member starts while that is down. @throws QuorumcastError ERR_CONFIG */
  static async open(given: Partial<SignInSettings>, logger: Logger): Promise<Registrar> {
    const settings = checkSignIn(given);
    return new Registrar(settings, await loadUserIds(settings), logger);
  }

  /** Returns what the machine's rules ask of this member. @throws SignInRefusal unless its users can sign in there */
  statusAt(machine: AnyMachine, member: string): UsersStatus {
    if (!machine.queries.includes(STATUS_QUERY))
      throw new SignInRefusal(
        'not-set-up',
        `the rules of "${machine.name}" have no users`,
        'wrap them in `withUsers`',
      );
    const status = machine.query(STATUS_QUERY, member) as UsersStatus;
    if ((status.fingerprint ?? this.#ids.fingerprint) === this.#ids.fingerprint) return status;
    const message = `${member} has derived its users' ids from another secret or issuer so far`;
    throw new SignInRefusal('other-secret', message, OTHER_SECRET_HINT);
  }

  /** Resolves to the user's pseudonym once the key may accept its session. @throws SignInRefusal; as `submit` */
  async vouch(
    machine: AnyMachine,
    member: string,
    request: SignInRequest,
    signal: AbortSignal,
  ): Promise<string> {
    const { token, client, salt, signature } = request;
    const { shareClaims, sessionSeconds } = this.settings;
    if (
      !verifyBytes(
        Buffer.from(client, 'hex'),
        signInBytes(nativeSha256, token),
        Buffer.from(signature, 'hex'),
      )
    )
      throw new SignInRefusal('token', 'the key has not signed this token', 'sign in again');
    const log = (machine.clients as ClientService).logName();
    const nonce = signInNonce(nativeSha256, { log, member, client, salt });
    const { subject, roles, issuedAt, claims } = await verifyToken(token, nonce, this.settings, this.#keys);
    const user = this.#ids.pseudonymOf(subject);
    if (this.#allowance.spend(user, 1) > 0)
      throw new SignInRefusal('too-many-sessions', 'this user signs in too often', 'wait a second', true);
    const shared = this.statusAt(machine, member)
      .claims.filter((name) => shareClaims.includes(name))
      .flatMap((name) => {
        const value = claimAt(claims, name);
        // A claim that is too long is left out, since its beginning could be somebody else's address.
        return typeof value === 'string' && value.length <= CLAIM_LENGTH_MAX ? [[name, value]] : [];
      });
    const command: Vouch = {
      type: '$users.vouch',
      user,
      key: client,
      roles,
      claims: Object.fromEntries(shared),
      issuedAt,
      lifeMs: sessionSeconds * 1_000,
      fingerprint: this.#ids.fingerprint,
    };
    await machine.submit(command, { signal }).catch((error: unknown) => {
      if (!isRefusal(error)) throw error;
      throw new SignInRefusal(error.code, error.message, HINTS[error.code] ?? '', error.code === 'no-time');
    });
    this.#logger.info('user.vouched', {
      machine: machine.name,
      user: `${member}:${user}`,
      roles: roles.join(),
    });
    return user;
  }
}
