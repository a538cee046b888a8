/** The figures of a relay. */
export interface RelayStats {
  readonly rooms: number;
  /** Open WebSockets. */
  readonly connections: number;
  /** The WebSocket messages that clients have sent so far. */
  readonly receivedMessages: number;
  /** The packets in those messages, with claims of names and probes. A bundle has several. */
  readonly receivedPackets: number;
  /** The messages sent to clients so far, with the responses to probes. */
  readonly forwarded: number;
  readonly forwardedBytes: number;
  /** What waits for slow readers. */
  readonly backlogBytes: number;
  /**
   * How often a connection was closed, a sender paused or a packet dropped: by the name of the limit, or by `origin`, `token`, `room`,
   * `fragments` and `envelope`.
   */
  readonly refused: Readonly<Record<string, number>>;
}
