import type { AgreementJson } from '../../clusters/host/options/agreement-json.ts';
import type { Evidence, InstanceView, NodeEvents } from '../../clusters/host/options/api.ts';
import { count, type Style } from '../shell/terminal.ts';
import { decidedText } from '../text/decision-text.ts';

/** Details of the events that are shown while a cluster is watched. */
interface Details
  extends Pick<
    NodeEvents,
    'peer:connect' | 'peer:disconnect' | 'consumer:slow' | 'machine:state' | 'warning'
  > {
  readonly 'instance:stalled': InstanceView;
  readonly evidence: Evidence;
  readonly 'agreement:decided': AgreementJson;
}

/** An event of a member. */
export type MemberEvent = {
  readonly [Kind in keyof Details]: { readonly kind: Kind; readonly detail: Details[Kind] };
}[keyof Details];

/** The kinds of events that are shown. */
export const MEMBER_EVENTS = Object.keys({
  'peer:connect': true,
  'peer:disconnect': true,
  'instance:stalled': true,
  evidence: true,
  'agreement:decided': true,
  'consumer:slow': true,
  'machine:state': true,
  warning: true,
} satisfies Record<keyof Details, true>) as readonly (keyof Details)[];

/** Describes an event of a member, one sentence per line. The same event of several members has the same first line. */
export function eventText(
  { name: member, http }: { readonly name: string; readonly http: string },
  { kind, detail }: MemberEvent,
): readonly string[] {
  switch (kind) {
    case 'peer:connect':
      return [`${detail.name} is back`];
    case 'peer:disconnect':
      return [`${detail.name} is away`];
    case 'instance:stalled':
      return [detail.explain];
    case 'evidence':
      // Point to this member's HTTP address, because only the members that noticed the lie have the details.
      return [`${detail.name} lies (${detail.code})`, `  -> see \`quorumcast evidence --http ${http}\``];
    case 'agreement:decided':
      return [`${detail.topic} is decided: ${decidedText(detail)}`];
    case 'consumer:slow': {
      const reader = detail.consumer === undefined ? 'a reader' : `the consumer ${detail.consumer}`;
      return [`${reader} of ${member} is ${count(detail.lag, 'message')} behind`];
    }
    case 'machine:state':
      return [`the state machine ${detail.name} of ${member} is ${detail.to}: ${detail.reason}`];
    case 'warning':
      return [detail.message, `  -> ${detail.hint}`];
  }
}

/** The text style of an event. */
export function eventStyle({ kind, detail }: MemberEvent): Style | undefined {
  if (kind === 'machine:state' && detail.to === 'running') return 'green';
  if (kind === 'machine:state' && detail.reasonCode === 'migration') return undefined;
  if (kind === 'evidence') return 'red';
  if (kind === 'peer:connect') return 'green';
  return kind === 'agreement:decided' ? undefined : 'yellow';
}
