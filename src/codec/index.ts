export {
  AGREEMENT_BODY_BYTES_MAX,
  AGREEMENT_FORMS,
  type AgreementForm,
  agreementForm,
  agreementFormNumber,
  decodeAgreementFrame,
  encodeAgreementFrames,
  TOPIC_BYTES_MAX,
  TOPIC_MESSAGES_MAX,
  type TopicMessage,
  VALUE_BYTES_MAX,
} from './agreement-frame.ts';
export {
  type AgreementMessage,
  type Bits,
  decodeAgreement,
  encodeAgreement,
  ROUND_MAX,
  SHARE_BYTES_MAX,
} from './agreement-message.ts';
export {
  BATCH_FIRST_AT,
  BATCH_OVERHEAD_BYTES,
  batchBytesMax,
  batchedBytes,
  batchFits,
  copyForBatch,
  countBatch,
  decodeBatch,
  deliveredMessages,
  encodeBatch,
  encodeGroup,
  GROUP_MAX,
  type GroupPlace,
  groupPlaceOf,
  groupSealBytes,
  joinBatches,
  lengthInBatch,
  messagesOf,
  nextInBatch,
  SEAL_BYTES_MAX,
  sealOf,
  signatureOf,
  unsignedBatch,
  writeGroupSeal,
} from './batch.ts';
export { ByteReader, type Decoded, type DecodeError, refuse } from './byte-reader.ts';
export { ByteWriter } from './byte-writer.ts';
export {
  CHANNEL_BODY_BYTES_MAX,
  CHANNEL_TOPIC_BYTES_MAX,
  channelFrame,
  channelMessageIn,
} from './channel-frame.ts';
export { answerBytesMax, STORED_SHARDS_HEAD_BYTES } from './coded-codec.ts';
export {
  claimsOf,
  END_BYTES,
  encodeEnd,
  endBytesMax,
  type OpenClaim,
  type StreamClaim,
  successorOf,
} from './end.ts';
export {
  FRAME_HEADER_BYTES,
  FRAME_KIND,
  FRAME_MESSAGES_MAX,
  isOfMember,
  RANGE_INSTANCES_MAX,
  versionOf,
  WIRE_VERSION,
  WIRE_VERSION_CHANNELS,
  WIRE_VERSION_CLOSING,
  WIRE_VERSION_HASHES,
  WIRE_VERSION_HISTORY,
  WIRE_VERSION_LIMITS,
  WIRE_VERSION_MAX,
  WIRE_VERSION_RANGES,
  WIRE_VERSION_REVISION_2,
} from './frame.ts';
export { decodeMessages, FrameCursor, type MessageBounds, type VoteAt } from './frame-cursor.ts';
export {
  decodeHandshake,
  encodeHandshake,
  HANDSHAKE_FRAME_BYTES_MAX,
  type HandshakeMessage,
  type Hello,
  LOG_ID_BYTES,
  REJECT_DETAIL_BYTES_MAX,
  REJECT_REASONS,
  type RejectReason,
} from './handshake.ts';
export { type EncodedMark, encodeMark, markBytes, markOf, markPayloadBytesMax } from './mark.ts';
export type {
  CatchUpMessage,
  ClosingMessage,
  CodedMessage,
  InstanceMessage,
  MemberMessage,
  ShardMessage,
  SkipMessage,
  VoteKind,
} from './message.ts';
export {
  beginFrame,
  encodedBytes,
  encodeFrame,
  FramePacker,
  frameBytesMax,
  textFrame,
} from './message-codec.ts';
