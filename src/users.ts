export type { UsersOptions } from './clusters/machine/users/commands.ts';
export type { User } from './clusters/machine/users/terms.ts';
export { type UserContext, type UserQueryContext, withUsers } from './clusters/machine/users/with-users.ts';
