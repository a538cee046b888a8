// The parts of a node that a group calls, but that have nothing to do there: it has one epoch, no state machine and no record.

export { STALLED_MS } from '../../../dist/node/calls/stall-watch.js';

function nothing() {}
const none = () => [];

export class Machines {
  all = [];
  isBraking = false;
  wireVersions = new Map();
  delivered = nothing;
  close = nothing;
}

export class Cosignings {
  beginEpoch = nothing;
  hurry = nothing;
  signIfDue = nothing;
  tick = nothing;
  close = nothing;
}

export class Inventory {
  update = nothing;
}

export class BroadcastPause {
  isOn = false;
  release = nothing;
}

// A group waits for payloads by its `PullSchedule` alone.
export class DeferredPulls {
  holds = () => false;
  delivered = nothing;
  tick = nothing;
  forget = nothing;
  clear = nothing;
}

// These are counts for the status and the metrics of a cluster.
export class Suspensions {
  note = nothing;
  view = none;
}

export class OrderEnding {
  isOver = false;
  isFrozen = false;
  hasBegun = false;
}

// A member of a group never ends its stream. So it delivers no END, and ignores what others say about the end of theirs.
export class Ending {
  constructor({ streams }) {
    for (const { end } of streams) end.deferEnd();
  }
  advance = none;
  owedTo = none;
  releaseEnds = nothing;
  waitsFor = () => true;
  onClosing = (from, { sender }) =>
    sender === from ? [] : [{ kind: 'fault', accused: from, code: 'not-the-sender' }];
}

// Only the streams of evicted members hold answers back.
export class HeldAnswers {}

// It feeds log lines, and an event that a group does not offer.
export class StallWatch {
  newlyAway = none;
  newlyTrimmed = none;
  newlyStalled = none;
  isNewlyBehind = nothing;
}

// A group's status has sentences of its own, and inspects only undelivered messages.
export { none as deliveryProblems, none as orderProblems };
export const withPlace = (view) => view;
