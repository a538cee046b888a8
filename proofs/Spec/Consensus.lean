import Spec.Committee

/-!
# Randomized consensus

Figures 3 and 4 in Bracha's paper of 1987, as `src/protocol/agreement/bracha87/` implements them.
`Committee.lean` explains the notation. A bit is `false` for 0 and `true` for 1.

A phase has three steps, and rounds number the steps of all phases from 0: rounds 0, 1 and 2 are the
first phase. In each round every member broadcasts one value. Phases count from 0 here, and from 1 in the code.

The first phases are *chained*, as in the paper: their first step is validated against the phase before. Later ones are
*late*: both bits are valid in their first step, and a member may skip into them. So members can forget old phases.

This file says what a member may do. `Termination.lean` says what it must do.

**The broadcast is assumed:** a member has at most one value in a round, even if it is faulty, and all
that receive a value receive that one. `Stack.lean` replaces that assumption by real broadcasts. Nothing
is assumed of when values arrive, or of coins: a toss may give any bit.
-/
namespace Consensus

/-! ## The thresholds -/

structure Quorums where
  /-- Valid messages that a member waits for in each round. -/
  correct : Nat
  /-- Zeros, or ones, that are the majority of so many messages. A tie counts as 0. -/
  majorityZero : Nat
  majorityOne : Nat
  /-- Equal bits before a flag. -/
  moreThanHalf : Nat
  /-- Flags before a member adopts their bit, and before it decides that bit. -/
  marksToAdopt : Nat
  marksToDecide : Nat
  /-- DECIDEs before a member decides too. DECIDE means "I have decided", and is not in the paper. -/
  support : Nat
  deriving DecidableEq

/-- The numbers of `quorum.ts`. -/
def quorumsOf (n f : Nat) : Quorums := {
  correct := n - f
  majorityZero := (n - f + 1) / 2
  majorityOne := (n - f) / 2 + 1
  moreThanHalf := n / 2 + 1
  marksToAdopt := f + 1
  marksToDecide := 2 * f + 1
  support := f + 1 }

/-! ## Values, and how many members sent each -/

/-- A plain bit v, or the (d, v) of the paper: "more than half of all members sent v". -/
inductive Value
  | plain (bit : Bool)
  | flagged (bit : Bool)
  deriving DecidableEq

/-- `Counts` in `steps.ts`. -/
structure Counts where
  zeros : Nat
  ones : Nat
  flaggedZeros : Nat
  flaggedOnes : Nat

def Counts.total (m : Counts) := m.zeros + m.ones + m.flaggedZeros + m.flaggedOnes
def Counts.plain (m : Counts) (bit : Bool) := if bit then m.ones else m.zeros
def Counts.flagged (m : Counts) (bit : Bool) := if bit then m.flaggedOnes else m.flaggedZeros

/-! ## The three steps (Figure 4) -/

/-- Whether a member that sent `own` in `round`, and acts on the messages `m`, sends `value` next.
`afterStep1`, `afterStep2` and `afterStep3` in the code. -/
def leadsTo (t : Quorums) (round : Nat) (own : Value) (m : Counts) (value : Value) : Bool :=
  if round % 3 = 0 then
    -- Step 1: take the majority.
    value = .plain (m.ones > m.zeros)
  else if round % 3 = 1 then
    -- Step 2: flag a bit that more than half of all members sent. Otherwise keep the value.
    if t.moreThanHalf ≤ m.zeros then value = .flagged false
    else if t.moreThanHalf ≤ m.ones then value = .flagged true
    else value = own
  else
    -- Step 3: adopt a bit with f+1 flags. Otherwise toss a coin.
    if t.marksToAdopt ≤ max m.flaggedZeros m.flaggedOnes then value = .plain (m.flaggedOnes > m.flaggedZeros)
    else value = .plain false ∨ value = .plain true

/-! ## Validation (Figure 3) -/

/-- Whether a correct member can have sent `value` after `round`, whose valid messages are `m`. `own` is
the valid message of the same sender among them. The paper asks for n-f messages that lead to the value;
these are the formulas that the code uses instead: `validInStep2`, `validInStep3`, `validInNextStep1`. -/
def justifies (t : Quorums) (round : Nat) (own : Option Value) (m : Counts) : Value → Bool
  | .flagged bit => t.correct ≤ m.total ∧ round % 3 = 1 ∧ t.moreThanHalf ≤ m.plain bit
  | .plain bit => t.correct ≤ m.total ∧
    if round % 3 = 0 then
      -- The bit is the majority of some n-f messages.
      (if bit then t.majorityOne else t.majorityZero) ≤ m.plain bit
    else if round % 3 = 1 then
      -- The sender has kept its value, and some n-f messages lead to no flag.
      own = some (.plain bit) ∧ t.correct ≤ min m.zeros (t.moreThanHalf - 1) + min m.ones (t.moreThanHalf - 1)
    else
      -- The bit has f+1 flags, or some n-f messages lead to a toss.
      t.marksToAdopt ≤ m.flagged bit ∨
        t.correct ≤ m.zeros + m.ones + min m.flaggedZeros (t.marksToAdopt - 1) + min m.flaggedOnes (t.marksToAdopt - 1)

/-! ## The state -/

/-- What is fixed before the consensus begins. It has `n`, `f` and `faulty` too. -/
structure Instance extends Committee where
  quorums : Quorums
  /-- The number of chained phases: `CHAINED_PHASES`, or `phasesMax` if that is finite. -/
  chained : Nat

structure State where
  /-- `sent round q`: the value of the broadcast of `q`. In round 0 that is its proposal. -/
  sent : Nat → Nat → Option Value := fun _ _ => none
  /-- `valid p round q`: that value, once `p` has received and validated it. The sets VALID of the paper.
  A member that restarts or forgets has a part of its sets, and the rules allow whatever it does with that part. -/
  valid : Nat → Nat → Nat → Option Value := fun _ _ _ => none
  decided : Nat → Option Bool := fun _ => none

variable (c : Instance) (s : State)

abbrev votes (p round : Nat) (value : Value) := count c.n fun q => s.valid p round q = some value

/-- The messages of a round that are valid at `p`. -/
def counts (p round : Nat) : Counts := {
  zeros := votes c s p round (.plain false)
  ones := votes c s p round (.plain true)
  flaggedZeros := votes c s p round (.flagged false)
  flaggedOnes := votes c s p round (.flagged true) }

/-! ## The rules -/

/-- A correct member proposes any bit. Then it acts on any n-f valid messages of each round. -/
def maySend (p : Nat) (value : Value) : (round : Nat) → Bool
  | 0 => value = .plain false ∨ value = .plain true
  | round + 1 =>
    let all := counts c s p round
    ∃ own ∈ s.sent round p,
    ∃ zeros ≤ all.zeros, ∃ ones ≤ all.ones, ∃ flaggedZeros ≤ all.flaggedZeros, ∃ flaggedOnes ≤ all.flaggedOnes,
      let used : Counts := { zeros, ones, flaggedZeros, flaggedOnes }
      used.total = c.quorums.correct && leadsTo c.quorums round own used value

/-- If all valid messages of step 3 are one flag, a member decides before it goes on to `round`. `#leave` -/
def owesDecision (p round : Nat) : Bool :=
  0 < round ∧ round % 3 = 0 ∧ s.decided p = none ∧
    ∃ bit, (counts c s p (round - 1)).flagged bit = (counts c s p (round - 1)).total

/-- The round is step 1 of a late phase. -/
abbrev Fresh (round : Nat) := round % 3 = 0 ∧ 3 * c.chained ≤ round

/-- A member begins a late phase with the majority of n-f values of its step 1, whatever it has adopted or decided. `#skip` -/
def maySkip (p : Nat) (value : Value) (round : Nat) : Bool :=
  Fresh c round ∧ ∃ zeros ≤ votes c s p round (.plain false), ∃ ones ≤ votes c s p round (.plain true),
    zeros + ones = c.quorums.correct ∧ value = .plain (ones > zeros)

/-- Every proposal is justified. A later message of `q` is justified at `p` by the valid messages of the round before. -/
def isJustified (p q : Nat) (value : Value) : (round : Nat) → Bool
  | 0 => value = .plain false ∨ value = .plain true
  | round + 1 => justifies c.quorums round (s.valid p round q) (counts c s p round) value

/-- A message is valid if it is justified. In step 1 of a late phase either bit is valid. `#justified` -/
def mayValidate (p q : Nat) (value : Value) (round : Nat) : Bool :=
  if Fresh c round then value = .plain false ∨ value = .plain true else isJustified c s p q value round

/-- 2f+1 valid flags in step 3 of a phase, or f+1 DECIDEs, of which the faulty members may send any. -/
abbrev MayDecide (p phase : Nat) (bit : Bool) :=
  c.quorums.marksToDecide ≤ votes c s p (3 * phase + 2) (.flagged bit) ∨
  c.quorums.support ≤ count c.n fun q => q ∈ c.faulty ∨ s.decided q = some bit

/-! ## Runs -/

inductive Step
  | send (p round : Nat) (value : Value)
  /-- `p` validates the message of `q`. -/
  | validate (p round q : Nat) (value : Value)
  | decide (p phase : Nat) (bit : Bool)

/-- Whether a step may come next. A faulty member may send any value, but only one in a round. No rule makes a member act,
so it may forget phases. After a skip it may even go on in an earlier phase. -/
def allows : Step → Bool
  | .send p round value => s.sent round p = none ∧
    (p ∈ c.faulty ∨ (maySend c s p value round ∧ ¬owesDecision c s p round) ∨ maySkip c s p value round)
  | .validate p round q value => c.Correct p ∧ s.sent round q = some value ∧ mayValidate c s p q value round
  | .decide p phase bit => c.Correct p ∧ s.decided p = none ∧ MayDecide c s p phase bit

/-- The state after a step: it has one more entry. -/
def after : Step → State
  | .send p round value => { s with sent := fun r x => if r = round ∧ x = p then some value else s.sent r x }
  | .validate p round q value =>
    { s with valid := fun x r y => if x = p ∧ r = round ∧ y = q then some value else s.valid x r y }
  | .decide p _ bit => { s with decided := fun x => if x = p then some bit else s.decided x }

/-- The states of all runs: the empty state, and whatever allowed steps lead to. -/
inductive Reachable : State → Prop
  | start : Reachable {}
  | step {s : State} (a) : Reachable s → allows c s a → Reachable (after s a)

end Consensus
