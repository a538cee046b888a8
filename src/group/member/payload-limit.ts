/** The key under which a group has its `payloadBytes`, for `quorumcast/secrets`. That is bundled apart, so this is a registered symbol. */
export const PAYLOAD_LIMIT: unique symbol = Symbol.for('quorumcast.payloadBytes');
