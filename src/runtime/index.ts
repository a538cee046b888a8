export { type Channel, type ChannelLink, type ChannelListener, Channels } from './channels.ts';
export { type Cancel, type DrivenClock, type NodeClock, pause, within } from './clock.ts';
export type { CosigningHook, Cosignings } from './cosignings.ts';
export type { AnswerLinks, Epochs, StatusSource, Votes } from './epochs.ts';
export { EventReporter } from './event-reporter.ts';
export { type HostedMachine, MACHINE_CONSUMER_PREFIX, MESSAGE_BYTES } from './machines.ts';
export { Node, type NodeSetup, nodeBehind } from './node.ts';
export type {
  Files,
  LinkEvents,
  LinkPort,
  LinkRefusal,
  LogOptions,
  NodeLinks,
  NodePlatform,
  Ports,
  StorageNotices,
  StoragePort,
} from './ports.ts';
export type { EpochHooks, EpochStart, RunningEpoch } from './running-epoch.ts';
export { VirtualEndpoint, type VirtualWires } from './virtual-endpoint.ts';
export { VirtualTimers } from './virtual-timers.ts';
