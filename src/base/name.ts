/** The name of a member, a cluster or a state machine. It is valid in file names, URLs, metric labels and certificates. */
export const NAME_PATTERN: RegExp = /^[a-z0-9][a-z0-9-]{0,31}$/;
