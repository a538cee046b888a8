// Enforces `channel_binding=require`. The package pg only prefers it, and would answer any other request for the password.
import type { EventEmitter } from 'node:events';

/** What is used here of the class `Client` of the package pg. If a part is missing, no connection succeeds. */
export type ClientClass = new (
  options: object,
) => {
  readonly connection: EventEmitter & { readonly stream: { destroy(): void } };
  /** Null once the server has proved that it knows the password. */
  readonly saslSession?: { readonly mechanism: string } | null;
  connect(done: (error?: Error) => void): void;
  end(done: () => void): void;
};

const BOUND_MECHANISM = 'SCRAM-SHA-256-PLUS';

/** Returns a client that ends the connection before it sends anything derived from the password, unless the channel is bound. */
export function withChannelBinding(Client: ClientClass): ClientClass {
  return class extends Client {
    constructor(options: object) {
      super(options);
      const { connection } = this;
      const emit = connection.emit.bind(connection);
      let [isBound, isRefused] = [false, false];
      const allows = (event: string | symbol): boolean => {
        if (event === 'authenticationCleartextPassword' || event === 'authenticationMD5Password')
          return false;
        if (event === 'authenticationSASL') return !isBound;
        if (event === 'authenticationSASLContinue') {
          isBound = this.saslSession?.mechanism === BOUND_MECHANISM;
          return isBound;
        }
        return event !== 'readyForQuery' || (isBound && this.saslSession === null);
      };
      connection.emit = (event: string | symbol, ...values: unknown[]): boolean => {
        if (isRefused) return event === 'end' && emit(event);
        if (allows(event)) return emit(event, ...values);
        isRefused = true;
        connection.stream.destroy();
        const message = 'channel_binding=require, but the server does not authenticate with SCRAM over TLS';
        return emit('error', Object.assign(new Error(message), { code: 'ERR_CHANNEL_BINDING' }));
      };
    }
  };
}
