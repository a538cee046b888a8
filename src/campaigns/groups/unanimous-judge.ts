/** Checks the results of correct members in a unanimous group: all get the same, none is forged, and no reload takes one back. */

import type { Findings } from './ask-judge.ts';

/** What one process has returned. Each result has a subject, such as `draw turn 3` or `message at 17`. */
export type Subjects = Set<string>;

export class UnanimousJudge {
  readonly #findings: Findings;
  /** The first result for each subject, as text. */
  readonly #first = new Map<string, string>();
  /** For each correct member: the subjects of all its processes, and the texts that it has sent, with a private one's recipient. */
  readonly #members: ReadonlyMap<string, { subjects: Subjects; sent: Map<string, string | undefined> }>;

  constructor(correct: readonly string[], findings: Findings) {
    this.#findings = findings;
    this.#members = new Map(correct.map((name) => [name, { subjects: new Set(), sent: new Map() }]));
  }

  /** The number of subjects with a result. */
  get size(): number {
    return this.#first.size;
  }

  sent(sender: string, text: string, to?: string): void {
    this.#members.get(sender)?.sent.set(text, to);
  }

  /** `to` is the member that has read it as a private message. */
  received(sender: string, text: string, to?: string): void {
    const sent = this.#members.get(sender)?.sent;
    if (sent !== undefined && !(sent.has(text) && sent.get(text) === to))
      this.#findings.violations.push(`integrity: ${sender} has not sent "${text}" to ${to ?? 'all'}`);
  }

  result(name: string, subject: string, text: string): void {
    const first = this.#first.get(subject) ?? text;
    this.#first.set(subject, first);
    this.#members.get(name)?.subjects.add(subject);
    if (text !== first)
      this.#findings.violations.push(`agreement: for "${subject}" ${name} has ${text}, and not ${first}`);
  }

  hasResult(name: string, subject: string): boolean {
    return this.#members.get(name)?.subjects.has(subject) === true;
  }

  /** What earlier processes of this member have returned, and the present one has not. */
  takenBack(name: string, present: Subjects): string[] {
    return [...(this.#members.get(name)?.subjects ?? [])].filter((subject) => !present.has(subject));
  }
}
