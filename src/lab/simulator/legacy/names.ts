import { type Tamper, TamperingParticipant } from '../adversary/adversary.ts';
import type { RunDecision } from '../event.ts';
import { MessageObserver, type ObservedInstance } from '../strategies/message-observer.ts';
import { ScriptedAttacker } from '../strategies/scripted-attacker.ts';
import type { Attacker, AttackerContext, AttackerFactory } from '../world/attacker.ts';
import { HighWaterMarks, MessageIds } from '../world/base-world.ts';

// Names of earlier versions, for programs that use them.

/** @deprecated Use `Tamper`. */
export type Bend = Tamper;
/** @deprecated Use `TamperingParticipant`. */
export const BendingParticipant = TamperingParticipant;
/** @deprecated Use `TamperingParticipant`. */
export type BendingParticipant = TamperingParticipant;
/** @deprecated Use `RunDecision`. */
export type Decision = RunDecision;
/** @deprecated Use `MessageObserver`. */
export const Ear = MessageObserver;
/** @deprecated Use `MessageObserver`. */
export type Ear = MessageObserver;
/** @deprecated Use `ObservedInstance`. */
export type Heard = ObservedInstance;
/** @deprecated Use `HighWaterMarks`. */
export const Heights = HighWaterMarks;
/** @deprecated Use `HighWaterMarks`. */
export type Heights = HighWaterMarks;
/** @deprecated Use `MessageIds`. */
export const LetterNames = MessageIds;
/** @deprecated Use `MessageIds`. */
export type LetterNames = MessageIds;
/** @deprecated Use `ScriptedAttacker`. */
export const Liar = ScriptedAttacker;
/** @deprecated Use `ScriptedAttacker`. */
export type Liar = ScriptedAttacker;
/** @deprecated Use `Attacker`. */
export type Mind = Attacker;
/** @deprecated Use `AttackerContext`. */
export type MindContext = AttackerContext;
/** @deprecated Use `AttackerFactory`. */
export type MindFactory = AttackerFactory;
