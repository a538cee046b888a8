export { SignInError } from './clusters/client/sign-in/error.ts';
export {
  currentSession,
  type Session,
  type SignInOptions,
  signIn,
} from './clusters/client/sign-in/session.ts';
export type { User } from './clusters/machine/users/terms.ts';
