import type { Route } from '../route.ts';
import { agree, agreements } from './agreements.ts';
import { BACKUP_READS } from './backup.ts';
import { broadcast, broadcastMany, message, usedKey } from './broadcasts.ts';
import { consumers, deleteConsumer } from './consumers.ts';
import { acknowledge, deliveries, deliveriesStream, ordered, orderedStream } from './deliveries.ts';
import { drain, resume } from './drain.ts';
import { changeEpoch, epochs } from './epochs.ts';
import { events } from './events.ts';
import { FEEDS } from './feeds.ts';
import { dryRun, earlierOutcome, releaseKey, submit, submitMany } from './machine-commands.ts';
import { MACHINE_EVENTS } from './machine-events.ts';
import { MACHINE_READS } from './machines.ts';
import { asset, studio } from './pages.ts';
import { index, livez, metricsText, openApi, readyz } from './process.ts';
import { castBallot, presentEpoch, proposalEffects, proposals } from './proposals.ts';
import { checkpoint, contents, epochFile, payloads, policy, receipt, tile } from './record.ts';
import { rulesFile } from './rules.ts';
import { skip } from './skip.ts';
import { cluster, evidence, host, peers, samples, status, trace } from './state.ts';

/** All routes of this server. The handlers and the OpenAPI document are created from it. */
export const ROUTES: readonly Route[] = [
  index,
  livez,
  readyz,
  metricsText,
  openApi,
  status,
  cluster,
  peers,
  evidence,
  samples,
  host,
  broadcast,
  broadcastMany,
  usedKey,
  message,
  deliveries,
  deliveriesStream,
  ordered,
  orderedStream,
  acknowledge,
  consumers,
  deleteConsumer,
  receipt,
  checkpoint,
  policy,
  contents,
  epochFile,
  tile,
  payloads,
  submit,
  submitMany,
  dryRun,
  earlierOutcome,
  releaseKey,
  ...MACHINE_READS,
  ...MACHINE_EVENTS,
  ...BACKUP_READS,
  ...FEEDS,
  agree,
  agreements,
  epochs,
  changeEpoch,
  presentEpoch,
  proposals,
  proposalEffects,
  castBallot,
  rulesFile,
  trace,
  events,
  skip,
  drain,
  resume,
  studio,
  asset,
];
