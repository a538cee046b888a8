export { HistoryClient } from './history-client.ts';
export {
  HistoryDownload,
  hasHistory,
  historyFolder,
  logStartBehind,
  ownerOf,
  readStarts,
  saveStarts,
} from './history-download.ts';
export { HistoryPeers } from './history-peers.ts';
export { HistoryServer } from './history-server.ts';
export { ANSWER_BYTES_MAX, type HistoryQuestion, type HistoryRequest, PAYLOADS_MAX } from './messages.ts';
