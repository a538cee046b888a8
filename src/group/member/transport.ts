/**
 * Carries packets between the members of a group. It is not trusted: it may lose, repeat, reorder, alter and forge packets,
 * and show each to everybody. It need not say who sent one.
 */
export interface GroupTransport {
  /**
   * Sends a packet towards the member named `to`. Drop it while the connection is down or congested: the group sends again
   * what is missing. An exception counts as a lost packet, and `status()` shows it.
   */
  send(to: string, packet: Uint8Array): void;
  /**
   * Passes each arriving packet, whole, to `onPacket`. `self` is the name of the listening member. `joinGroup` calls this
   * once, and the group calls the returned function when it closes.
   *
   * `cardFor` makes the message with which `webSocketTransport` asks the relay at a URL for fair lanes. A transport that wraps another
   * passes it on. Any other can ignore it.
   */
  listen(
    onPacket: (packet: Uint8Array) => void,
    self: string,
    cardFor?: (url: string) => Promise<Uint8Array>,
  ): () => void;
  /** Whether the transport has its connection, and if not, why. The group's `status()` shows that before it names any member. */
  status?(): { readonly connected: boolean; readonly reason: string };
}
