export { type Bracha87WireMessage, decodeBracha87, encodeBracha87 } from './agreement/bracha87/codec.ts';
export {
  Bracha87,
  type Bracha87Options,
  type Bracha87View,
  PHASES_AHEAD,
  PHASES_MAX,
  type Step,
  type StepValue,
  shortSteps,
} from './agreement/bracha87/consensus.ts';
export type { Bracha87Message, StepBroadcast, StepBroadcastFactory } from './agreement/bracha87/message.ts';
export type { StepView } from './agreement/bracha87/step-validator.ts';
export type { AgreementView } from './agreement/deprecated.ts';
export {
  AHEAD_ROUNDS,
  BinaryAgreement,
  type BinaryAgreementOptions,
  type BinaryAgreementView,
  type Waiting,
} from './agreement/mmr/binary-agreement.ts';
export type { Decision } from './agreement/output.ts';
export { AssertionError } from './base/assert.ts';
export type { Bit } from './base/bit.ts';
export { Prng } from './base/prng.ts';
export { UsageError } from './base/quorumcast-error.ts';
export {
  Bracha,
  type BrachaOptions,
  type BrachaOutput,
  type BroadcastView,
  type Phase,
  type ValueView,
} from './broadcast/bracha.ts';
export { Coding, type CodingOptions } from './broadcast/code-word.ts';
export { Coded, type CodedOptions, type CodedOutput } from './broadcast/coded.ts';
export { type BroadcastForm, type Rules, rulesOf } from './broadcast/rules.ts';
export { ShortBroadcast, type ShortBroadcastOptions, type ShortMessage } from './broadcast/short.ts';
export {
  type AgreementMessage,
  type Bits,
  decodeAgreement,
  encodeAgreement,
} from './codec/agreement-message.ts';
export type { Decoded, DecodeError } from './codec/byte-reader.ts';
export { decodeMessages, type MessageBounds } from './codec/frame-cursor.ts';
export type { CodedMessage, InstanceMessage, MemberMessage } from './codec/message.ts';
export { FramePacker, frameBytesMax } from './codec/message-codec.ts';
export {
  type Coin,
  type CoinId,
  type CoinInstance,
  type CoinScope,
  coinName,
  type ShareVerdict,
} from './coin/coin.ts';
export { decodeCoinShares, encodeCoinShares } from './coin/coin-shares.ts';
export {
  type CoinShares,
  type DealOptions,
  DealtCoin,
  type DealtCoinOptions,
  type DealtShare,
  dealCoins,
  dealDigest,
} from './coin/dealt.ts';
export { decodePurse, encodePurse, type Purse, type Toss } from './coin/deprecated.ts';
export { LocalCoin } from './coin/local.ts';
export { Committee, MEMBERS_MAX, type NodeId } from './committee/committee.ts';
export { LIMITS_DEFAULT, type Limits } from './committee/limits.ts';
export { faultyMax, type Quorums, quorums } from './committee/quorum.ts';
export { type Digest, PayloadHasher, portableSha256, type Sha256 } from './crypto/digest.ts';
export { ErasureCode } from './crypto/erasure/code.ts';
export { fastProduct, type WebAssemblyLike } from './crypto/erasure/kernel.ts';
export { type GaloisProduct, portableProduct } from './crypto/erasure/portable.ts';
export type { MemberEffect } from './member/effect.ts';
export {
  type Candidate,
  Member,
  type MemberMemory,
  type MemberOptions,
  type StreamStatus,
} from './member/member.ts';
export {
  type Effect,
  type Effects,
  FAULT_CODES,
  type FaultCode,
  lift,
  NOTHING,
  type Protocol,
} from './protocol/protocol.ts';
export {
  type BrachaSubsetOptions,
  brachaSubset,
  type LocalSubsetOptions,
  localSubset,
} from './subset/children.ts';
export {
  type Child,
  type ChildFactory,
  CommonSubset,
  type CommonSubsetOptions,
  type Proposal,
  type SubsetMessage,
  type ValueMessage,
} from './subset/common-subset.ts';
export { type Choice, MultiValuedAgreement } from './subset/multi-valued.ts';
export { ValueAgreement, type ValueDecision } from './subset/value-agreement.ts';
