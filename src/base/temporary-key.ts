/** Only an idempotency key of a command that begins with this can be released, and so stop taking room in the state. */
export const TEMPORARY_KEY_PREFIX = 'temporary-';
