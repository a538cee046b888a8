import Controls

/-! The controls of late phases, of termination, and of the consensus over real broadcasts. See `Controls.lean`. -/

namespace Consensus

/-- Member `q` sends a value, and the correct members among `n` validate it. -/
def says (n round q : Nat) (value : Value) : List Step :=
  .send q round value :: (List.range' 1 (n - 1)).map (.validate · round q value)

/-- The members from `first` on say these values. -/
def row (n round first : Nat) (values : List Value) := (values.zipIdx first).flatMap fun (value, q) => says n round q value

abbrev NoneDecided (c : Instance) (s : State) := ∀ p < c.n, s.decided p = none

/-! ## Skipping -/

/-- Only the first phase is chained. -/
def late := among 4 (chained := 1)

/-- Members from 0 on send these values in a round, and the `hearers` validate them. -/
def heard (round : Nat) (hearers : List Nat) (values : List Value) : List Step :=
  values.zipIdx.flatMap fun (value, q) => .send q round value :: hearers.map (.validate · round q value)

/-- Member 1 decides 1 in the first phase. Member 3 hears nothing of it. The liar begins the next phase with 0. -/
def leftBehind : List Step :=
  heard 0 [1, 2] [v1, v1, v1, v0] ++ heard 1 [1, 2] [v1, v1, v1] ++ heard 2 [1, 2] [d1, d1, d1] ++
    [.decide 1 0 true, .decide 2 0 true] ++ heard 3 [1, 2, 3] [v0, v1, v1]

/-- Our rules: the liar's bit is valid, and member 3 may skip only with the other one. -/
example : Possible late fun s => allows late s (.send 3 3 v1) ∧ ¬allows late s (.send 3 3 v0) := shown leftBehind

/-- If a member could skip with any bit, members 1 and 3 would decide differently. -/
example : ∃ before ∈ play late {} leftBehind, ∃ s ∈ play late (after before (.send 3 3 v0))
      ([1, 2, 3].map (.validate · 3 3 v0) ++ heard 4 [1, 2, 3] [v0, v0, v0, v0] ++
        heard 5 [1, 2, 3] [d0, d0, d0, d0] ++ [.decide 3 1 false]),
    s.decided 1 = some true ∧ s.decided 3 = some false := by decide +kernel

/-! ## Runs that come to rest -/

/-- Each member's front is its phase. -/
def standing (phase : Nat → Nat) (behind := 2) : Windows := { phase, front := phase, behind }

def isAtRest (c : Instance) (w : Windows) (s : State) : Bool :=
  AllFollowed c s ∧ ∀ p < c.n, p ∉ c.faulty → isIdle c s w (hasValidated c s) p

/-- Our numbers: member 3 skips, and all decide and stop. -/
example : Possible late fun s => isAtRest late (standing fun _ => 1) s ∧ AllDecided late s :=
  shown (rounds [[v1, v1, v1, v0], [v1, v1, v1, v1], [d1, d1, d1, d1]] ++ [1, 2].map (.decide · 0 true) ++
    heard 3 [1, 2, 3] [v0, v1, v1] ++ says 4 3 3 v1 ++
    heard 4 [1, 2, 3] [v1, v1, v1, v1] ++ heard 5 [1, 2, 3] [d1, d1, d1, d1] ++ [.decide 3 1 true])

/-- A run comes to rest without a decision. -/
abbrev Blocks (c) (w := standing fun _ => 0) := Possible c fun s => isAtRest c w s ∧ NoneDecided c s

example : Blocks (among 4 fun t => { t with correct := t.correct + 1 }) := shown (row 4 0 1 [v1, v1, v0])
example : Blocks (among 4 fun t => { t with majorityOne := t.majorityOne + 1 }) :=
  shown (row 4 0 1 [v1, v1, v0] ++ [1, 2, 3].map (.send · 1 v1))

def split := [v0, v1, v0, v1]

/-- If members keep no phase behind their front, member 1 leaves a phase in which the others still need its votes. -/
example : Blocks late (standing (fun p => if p = 1 then 3 else 2) (behind := 0)) :=
  shown (rounds (List.replicate 8 split) ++ heard 8 [1] split ++ says 4 9 1 v1)

/-- If a member needs one DECIDE more, members 1 and 2 may halt, and member 3 never decides. -/
example : let c := among 4 fun t => { t with support := t.support + 1 }
    Possible c fun s => AllFollowed c s ∧ mayHalt c s ∧ s.decided 3 = none :=
  shown (rounds (toStep3 ++ [[d1, d1, d1, v0]]) ++ [1, 2].map (.decide · 0 true))

/-! ## The coins -/

/-- An adversary that follows a script, which depends on the bits that it has seen in step 1 of the second phase. -/
def scripted (script : (Nat → Bool) → List Move) : Adversary := fun past =>
  let tossedOne p := past.any fun | .send q 3 value => q = p ∧ value = v1 | _ => false
  (script tossedOne).getD past.length (.toss 0 0)

def moves (steps : List Step) := steps.map Move.step
def tosses (n p : Nat) (bit : Bool) := Move.toss p 0 :: moves (says n 3 p (.plain bit)).tail

/-- With these coins, the adversary reaches a state with this property. -/
def Reaches (c : Instance) (adversary : Adversary) (coins : Coins) (P : State → Prop) :=
  c.Tolerates ∧ ∃ time, P (stateAt c adversary coins time)

theorem reaches {c adversary coins} {P : State → Prop} (h : c.Tolerates ∧ P (duel c adversary coins [] {} 200)) :
    Reaches c adversary coins P :=
  have ⟨time, same⟩ := duel_stateAt c adversary coins 200 0
  ⟨h.1, time, same ▸ h.2⟩

/-- Our numbers: the liar is silent, and the run is fair. -/
example : ∃ adversary, Fair (among 4) (stateAt (among 4) adversary fun _ _ => false) :=
  let steps := row 4 0 1 [v1, v1, v0] ++ row 4 1 1 [v1, v1, v1] ++ row 4 2 1 [d1, d1, d1] ++ [1, 2, 3].map (.decide · 0 true)
  have ⟨_, time, h⟩ : Reaches (among 4) (scripted fun _ => moves steps) (fun _ _ => false)
    fun s => AllFollowed (among 4) s ∧ mayHalt (among 4) s := reaches (by decide +kernel)
  ⟨_, fun _ => ⟨time, .inl ⟨h.1, .inl h.2⟩⟩⟩

/-- The second phase has ended without a decision too, and all correct members may toss again. -/
def isStalled (c : Instance) (s : State) : Bool := NoneDecided c s ∧ ∀ p < c.n, p ∉ c.faulty → mayToss c s p 1

abbrev Wins (c adversary coins) := Reaches c adversary coins (isStalled c ·)

/-- Only members 1 and 2 toss. The liar waits for that, and only then chooses the bit that the others adopt. -/
def latecomer := scripted fun one =>
  let bit := !(one 1 && one 2)
  let split (round) := row 5 round 1 [v0, v0, v1, v1]
  moves (row 5 0 0 [v0, v0, v1, v1, v1] ++ split 1 ++ split 2) ++ tosses 5 1 (one 1) ++ tosses 5 2 (one 2) ++
    moves (says 5 1 0 (.plain bit) ++ says 5 2 0 (.flagged bit) ++ row 5 3 3 [.plain bit, .plain bit] ++
      says 5 3 0 (.plain (one 1 = one 2)) ++ split 4 ++ split 5)

/-- If f flags are enough to adopt a bit, that bit is not fixed before the tosses, and the adversary wins whatever they show. -/
example : ∀ x y, Wins (among 5 fun t => { t with marksToAdopt := t.marksToAdopt - 1 }) latecomer fun _ p => if p = 1 then x else y :=
  fun x y => reaches (by revert x y; decide +kernel)

end Consensus

namespace Stack
open Consensus (Value v0 v1 d1)

/-- Member 0 is faulty. -/
def four (change : Broadcast.Rules → Broadcast.Rules := id) : Instance :=
  { Consensus.among 4 with rules := change (Broadcast.rulesOf 4 1 true) }

def Possible (c : Instance) (P : State → Prop) := c.Tolerates ∧ ∃ s, Reachable c s ∧ P s

theorem shown {c P} (steps) (h : c.Tolerates ∧ ∃ s ∈ play c {} steps, P s := by decide +kernel) : Possible c P :=
  have ⟨t, s, hs, h⟩ := h
  ⟨t, s, play_reachable c .start hs, h⟩

def votes (round q : Nat) (value : Value) : List Step :=
  [Broadcast.Step.echo, .ready].flatMap fun vote => [1, 2, 3].map fun p => .vote round q (vote p value)
def takes (round q : Nat) (value : Value) (p : Nat) : List Step :=
  [.vote round q (.deliver p value), .act (.validate p round q value)]
def all (round : Nat) (value : Value) : List Step := [1, 2, 3].flatMap fun q =>
  .act (.send q round value) :: votes round q value ++ [1, 2, 3].flatMap (takes round q value)

/-- Our numbers: the nine broadcasts of a phase settle, and all decide. -/
example : Possible four fun s => (∀ round < 3, hasValidated four s 3 round) ∧ s.consensus.decided 3 = some true :=
  shown (all 0 v1 ++ all 1 v1 ++ all 2 d1 ++ [1, 2, 3].map fun p => .act (.decide p 0 true))

/-- With a weaker broadcast two members validate different proposals of the liar, which the consensus excludes. -/
example : Possible (four fun r => { r with adopt := r.adopt - 1 })
    fun s => s.consensus.valid 2 0 0 = some v1 ∧ s.consensus.valid 3 0 0 = some v0 :=
  shown (votes 0 0 v1 ++ takes 0 0 v1 2 ++ takes 0 0 v0 3)

end Stack
