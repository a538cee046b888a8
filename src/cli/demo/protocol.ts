import { QuorumcastError } from '../../node/index.ts';
import type { AdversaryName } from '../../simulator/index.ts';

/** Commands of the demo to a member's process. */
export type MemberCommand =
  | { readonly kind: 'start'; readonly setup: MemberSetup }
  | { readonly kind: 'broadcast'; readonly id: number; readonly base64: string }
  | { readonly kind: 'report'; readonly id: number }
  | { readonly kind: 'stop' };

/** The configuration of a member's process. */
export interface MemberSetup {
  readonly clusterFile: string;
  readonly keyFile: string;
  readonly dataDir: string;
  readonly adversary: AdversaryName | undefined;
}

/** Messages of every member's process to the demo that forked it. */
export type CommonReply =
  | { readonly kind: 'ready' }
  /** A command failed. */
  | { readonly kind: 'refused'; readonly id: number; readonly error: string }
  /** The member has failed. */
  | { readonly kind: 'failed'; readonly code: string; readonly message: string; readonly hint: string };

/** Messages of a member's process to the demo. */
export type MemberReply =
  | { readonly kind: 'listening'; readonly address: string }
  | { readonly kind: 'accepted'; readonly id: number; readonly seq: number }
  | { readonly kind: 'lie'; readonly text: string; readonly instance: string | undefined }
  | {
      readonly kind: 'evidence';
      readonly peer: string;
      readonly code: string;
      readonly about: string | undefined;
      /** Whether there is a proof. */
      readonly proven: boolean;
    }
  | { readonly kind: 'report'; readonly id: number; readonly report: MemberReport };

/** The progress of a member. */
export interface MemberReport {
  readonly delivered: number;
  /** By sender: messages delivered here. */
  readonly deliveredBySender: readonly number[];
  /** Own broadcasts, from the call to the delivery here, milliseconds, sorted. */
  readonly latenciesMs: readonly number[];
  readonly messagesSent: number;
  readonly bytesSent: number;
  readonly syncs: number;
  readonly linksUp: number;
  /** Why it is not ready, one sentence each; empty if it is. */
  readonly reasons: readonly string[];
}

/** Sends a message to the demo that forked this process, if it still runs. */
export function reply<Reply = CommonReply>(message: Reply): void {
  if (process.connected) process.send?.(message);
}

/** Reports that this member has failed. */
export function reportFailure(error: unknown): void {
  const known = error instanceof QuorumcastError ? error : undefined;
  const message = error instanceof Error ? error.message : String(error);
  reply<CommonReply>({
    kind: 'failed',
    code: known?.code ?? 'ERR_INTERNAL',
    message,
    hint: known?.hint ?? '',
  });
}

/** Runs the commands of the demo that forked this process. Ends when the demo ends. */
export function runCommands<Command>(run: (command: Command) => Promise<void>): void {
  process.on('message', (command: Command) => {
    run(command).catch((error: unknown) => {
      reportFailure(error);
      process.exitCode = 1;
      if (process.connected) process.disconnect();
    });
  });
  // The demo stops its members itself. Ctrl-C in the terminal reaches them, too, and must be ignored.
  process.on('SIGINT', () => undefined);
  process.on('disconnect', () => process.exit());
}
