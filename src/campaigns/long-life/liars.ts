/** The liars of a long life. They run the correct code, and also withhold decisions, replay old true messages and start topics. */

import type { TopicMessage } from '../../base/codec/agreement-frame.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { announcedValue } from '../../protocol/member/agreements/forms.ts';
import type { Life } from './life.ts';

/** The INITIAL with which a liar proposes a bit, with local coins. */
export function bitProposal(liar: NodeId, topic: string, bit: 0 | 1): TopicMessage {
  return { topic, form: 'bit', body: Uint8Array.of(1, 0, 1, 1, 0, liar, bit) };
}

/** The INITIAL with which a liar proposes a value. */
export function valueProposal(
  liar: NodeId,
  topic: string,
  value: Uint8Array,
  hasCommonCoin = false,
): TopicMessage {
  return { topic, form: hasCommonCoin ? 'common-value' : 'value', body: Uint8Array.of(1, 0, liar, ...value) };
}

export function isAnnouncement({ form, body }: TopicMessage): boolean {
  return announcedValue(form, body) !== undefined;
}

export class Liars {
  /** The members that get no announcement of a liar. */
  withheldFrom: readonly NodeId[] = [];
  readonly #life: Life;
  /** By topic, what liars have received. */
  readonly #heard = new Map<string, (TopicMessage & { readonly from: NodeId })[]>();
  #junk = 0;

  constructor(life: Life) {
    this.#life = life;
    const { liars } = life.scene;
    life.passes = (from, to, message) => {
      if (liars.includes(to) && message.body.length > 1) {
        const heard = this.#heard.get(message.topic) ?? [];
        heard.push({ ...message, body: message.body.slice(), from });
        this.#heard.set(message.topic, heard);
      }
      return !(liars.includes(from) && isAnnouncement(message) && this.withheldFrom.includes(to));
    };
  }

  /** Sends a member its own messages about an old topic, and the announcements there. */
  replay(liar: NodeId, victim: NodeId, topic: string): void {
    const heard = this.#heard.get(topic) ?? [];
    const old = heard.filter((one) => one.from === victim || isAnnouncement(one));
    if (old.length > 0) this.#life.say(liar, [victim], old);
  }

  /** Proposes something else in an old topic. */
  proposeAgain(liar: NodeId, topic: string, earlier: boolean | string): void {
    const { correct, hasCommonCoin } = this.#life.scene;
    if (typeof earlier === 'string')
      this.#life.say(liar, correct, [valueProposal(liar, topic, Uint8Array.of(7), hasCommonCoin)]);
    else if (!hasCommonCoin) this.#life.say(liar, correct, [bitProposal(liar, topic, earlier ? 0 : 1)]);
  }

  /** Starts topics that never end. The victim echoes them, and so uses up its own room at the others. */
  fillRoom(liar: NodeId, victim: NodeId): void {
    const topic = (): string => `junk ${this.#junk++}`;
    const value = valueProposal(liar, topic(), Uint8Array.of(7), this.#life.scene.hasCommonCoin);
    const bits = [0, 1, 2, 3].map(() => bitProposal(liar, topic(), 1));
    const decisions = [0, 1, 2, 3, 4].map(
      () => ({ topic: topic(), form: 'bit', body: Uint8Array.of(4, 1) }) as const,
    );
    this.#life.say(liar, [victim], [value, ...bits, ...decisions]);
  }
}
