import { visible } from '../../base/visible.ts';
import type { DeliveryGap, NodeEvents } from '../../node/calls/node.ts';
import { EventReporter } from '../../node/event-reporter.ts';
import type { NodePlatform } from '../../node/ports.ts';
import { inGroupWords } from './errors.ts';

type Warning = NodeEvents['warning'];

const THROTTLED = 'that member is faulty. Only a group that needs every member has to wait for it';

/** By the code of a warning: a hint in the place of a node's, which names commands and settings that a group does not have. */
export const HINTS: Readonly<Record<string, string>> = {
  'quorum-lost':
    'accepted messages are delivered once enough members are back; `status()` says why each is away',
  'own-message-denied':
    "that member is faulty, or another process uses a copy of this member's key and storage. In an ordinary group this member stops once more than f report it. In a unanimous group it never believes them, but its messages may be stuck",
  'decisions-lost': 'call `agree` for no old topic, and move to a group with a new name',
  'peer-floods': THROTTLED,
  'peer-asks-too-much': THROTTLED,
  'peer-behind-backlog':
    'it skips them unless other members have them. With `keepMs`, members keep every message for a time that you choose',
};

/** The hints of the warnings about mistakes in an application, by code. */
const MISTAKES = {
  'answer-refused':
    'a correct member checks its answer before it sends it. So that member lies, or the schema differs between pages, browsers or runs. In the second case members now have different results',
  'schema-unstable':
    'a schema must give the same result each time, or members get different answers. A regular expression with the flag g or y does not',
  'topic-repeated':
    'a topic has one result for good, so a loop that waits for another never ends. Put a counter into the topic',
  'value-changed':
    'only the first value for a topic counts, also after a restart. Use a new topic, or store a random value before you contribute it. Never store or reuse a signing nonce: begin a new attempt',
} as const;
/** How many warnings are given for each kind of mistake and each member that causes it, and how long their messages can be. */
const MISTAKES_MAX = 3;
const MISTAKE_LENGTH_MAX = 400;

export type Mistake = keyof typeof MISTAKES;

/** Reports a node's events in a group's words. What a node reports by events that a group lacks becomes a warning. */
export class GroupReporter extends EventReporter {
  /** The messages of the warnings that hold until this member stops. */
  readonly lasting: string[] = [];
  /** The consumers whose positions were found lost at the start, when the program could not listen yet. */
  readonly #lostPositions: string[] = [];
  /** Whether the application has ever listened to warnings. Until then its mistakes go to the console. */
  hasListener = false;
  /** The messages of the mistakes so far, by code and member. */
  readonly #mistakes = new Map<string, readonly string[]>();
  readonly #print: NodePlatform['listenerThrew'];

  constructor(platform: NodePlatform) {
    super(undefined, platform);
    this.#print = platform.listenerThrew;
  }

  /** Warns of a mistake. `text` may quote a liar. Each `sender` has its own limit, so that a liar cannot use up that of others. */
  mistake(code: Mistake, text: string, sender = ''): void {
    const key = `${code} ${sender}`;
    const earlier = this.#mistakes.get(key) ?? [];
    const message = visible(
      text.length > MISTAKE_LENGTH_MAX ? `${text.slice(0, MISTAKE_LENGTH_MAX)}…` : text,
    );
    if (earlier.length >= MISTAKES_MAX || earlier.includes(message)) return;
    this.#mistakes.set(key, [...earlier, message]);
    const hint = MISTAKES[code];
    super.warn({ code, message, hint });
    if (!this.hasListener) this.#print(`${code}: ${message} (${hint})`, '');
  }

  /** Gives the warnings that the start has caused. They come in a later task, so that the program can add its listeners first. */
  reportStart(soon: (run: () => void) => void): void {
    for (const consumer of this.#lostPositions.splice(0)) {
      const warning = {
        code: 'consumer-position-lost',
        message: `the position of the consumer "${consumer}" is lost: it begins again with the oldest message that is kept`,
        hint: 'the file order.qco was damaged or removed. The consumer may get messages that it had acknowledged',
      };
      soon(() => this.warn(warning));
    }
  }

  override positionLost(consumer: string): void {
    this.#lostPositions.push(consumer);
  }

  /** A reader without a name has no position to save, and fails with ERR_RETENTION when it misses a message. */
  override slow(slow: NodeEvents['consumer:slow']): void {
    super.slow(slow);
    if (slow.consumer === undefined) return;
    this.warn({
      code: 'consumer-slow',
      message: `the consumer "${slow.consumer}" is ${slow.lag} messages behind, and will lose some if it falls further behind`,
      hint: 'acknowledge sooner, or raise `retentionBytes`',
    });
  }

  override warn({ code, message, hint }: Warning, cause?: unknown): void {
    if (code === 'data-dir-removed') this.lasting.push(message);
    if (code === 'decisions-lost') this.lasting.push(inGroupWords(message));
    super.warn({ code, message: inGroupWords(message), hint: HINTS[code] ?? inGroupWords(hint) }, cause);
  }

  override skipped(gap: DeliveryGap): void {
    super.skipped(gap);
    this.warn({
      code: 'messages-skipped',
      message: `${gap.senderName}#${gap.from} to #${gap.to} are skipped: this member was away for longer than the others keep messages`,
      hint: 'readers fail with ERR_GAP unless they have `onGap`. With `keepMs`, members keep every message for a time that you choose',
    });
  }

  override lost(lost: NodeEvents['consumer:lost']): void {
    super.lost(lost);
    this.warn({
      code: 'consumer-lost',
      message: `${lost.lost} messages were dropped before the consumer "${lost.consumer}" had acknowledged them`,
      hint: 'acknowledge sooner, or raise `retentionBytes`',
    });
  }
}
