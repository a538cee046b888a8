/** An error whose message is written for players. The screens show no other message outside a fold. */
export class PlayerError extends Error {}
