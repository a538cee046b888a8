/** What `ask` needs of the draws that its option `random` adds. `question` is a question's id, and `topic` names it in errors. */
export interface QuestionDraws {
  /** `draws` is the number of unfinished draws in which this member takes part. */
  readonly book: { readonly draws: number };
  /** Whether the draws are still reading what was ordered before this start. */
  readonly isRestoring: boolean;
  /** Resolves once the draws have seen all that is ordered now, or have stopped. */
  catchUp(): Promise<void>;
  /**
   * Refuses a question whose draw this member cannot join. Call it after `catchUp`.
   * @throws QuorumcastError ERR_PAYLOAD_TOO_LARGE, ERR_BACKLOG_FULL, ERR_RETENTION, ERR_GAP, ERR_CLOSED
   */
  checkDraw(question: string, topic: string): void;
  /** Joins a draw, right after `checkDraw`. If `awaitsEntry`, it sends nothing before `questionEntered` or the close. */
  drawFor(question: string, topic: string, awaitsEntry: boolean): Promise<Uint8Array>;
  /** This member's entry into a question has passed the check of the quota. */
  questionEntered(question: string): void;
  /** Leaves the draw of a question, unless this member has entered either. */
  questionFailed(question: string, error: unknown): void;
  /** Call it when the answers of a question may have become fixed. */
  questionsChanged(): void;
  /** The lengths of the messages that this member owes in draws. Until the log is read, it assumes `drawsMax` whole ones. */
  reservedBytes(drawsMax: number): readonly number[];
  /** The lengths of the messages for which a new draw needs room. */
  newDrawBytes(): readonly number[];
}
