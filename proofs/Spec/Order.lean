import Spec.Committee

/-!
# One order of all messages

The order within one epoch, as `src/protocol/order/total-order.ts` implements versions 1, 2 and 5 to 8.
It is not in Bracha's paper: read `docs/design/order.md#how-it-works` first. `Committee.lean` explains
the notation. A name such as `#fits` is that of the corresponding part of the code.

Each member has a stream of broadcasts, which are called instances and count from 1. Some instances
are marks, which say how much of each stream their author has seen. In each round the leader's mark
proposes a cut through all streams, and the other marks vote for that cut.

**The broadcast is assumed:** streams are the same at all members, so a run has one list of marks.
Members differ only in how much of each stream they have processed. Nothing is assumed of the marks
of faulty members.
-/
namespace Order

/-! ## Marks and cuts -/

/-- By member: an instance of its stream, or 0 for none. -/
abbrev Vec := List Nat
def Vec.of (v : Vec) (member : Nat) := v.getD member 0
/-- `a` is at least as far as `b` in every stream. -/
def covers (a b : Vec) : Bool := ∀ j < b.length, b.of j ≤ a.of j
/-- The later instance in each stream. -/
def join (a b : Vec) : Vec := (List.range (max a.length b.length)).map fun j => max (a.of j) (b.of j)
/-- The earlier instance in each stream. -/
def atMost (a limit : Vec) : Vec := (List.range a.length).map fun j => min (a.of j) (limit.of j)

structure Mark where
  round : Nat
  author : Nat
  /-- Its instance in the author's stream. -/
  place : Nat
  /-- What the author has processed; in its own stream, this mark. -/
  seen : Vec
  /-- What a leader proposes to order too, although that is not delivered yet. -/
  expected : Vec
  /-- The digest of a definition for the next epoch. Only `Epoch.lean` reads it. -/
  names : Option Nat := none

/-- Everything up to these instances is ordered, by the proposal of this round. -/
structure Cut where
  round : Nat
  upTo : Vec
  deriving DecidableEq

/-! ## The thresholds and the state -/

structure Quorums where
  /-- Marks that end a round. -/
  correct : Nat
  /-- Delivered marks that decide a proposal. -/
  amplify : Nat
  /-- Marks that decide a proposal if some have only arrived in an INITIAL. -/
  deliver : Nat
  deriving DecidableEq

/-- The numbers of `quorum.ts`. -/
def quorumsOf (n f : Nat) : Quorums := { correct := n - f, amplify := f + 1, deliver := 2 * f + 1 }

/-- What is the same for all members. It has `n`, `f` and `faulty` too. -/
structure Run extends Committee where
  quorums : Quorums
  /-- All marks that correct members ever send, and each delivered mark of a faulty member whose round is
  higher than those before it in that stream. -/
  marks : List Mark
  /-- Any function of the cuts so far and the round, so any rule for suspensions. -/
  leader : List Cut → Nat → Nat

/-- The state of one correct member. -/
structure Member where
  /-- How far it has processed each stream. -/
  taken : Vec := []
  /-- The round that it may mark. -/
  round : Nat := 1
  /-- Newest first. -/
  cuts : List Cut := []

/-- The last cut; at first an empty one of round 0. -/
def Member.decided (s : Member) : Cut := s.cuts.headD ⟨0, []⟩

variable (c : Run)

/-! ## Proposals and decisions -/

/-- A member's mark of a round, if it ever has one. -/
def markOf (round member : Nat) := c.marks.find? fun m => m.round = round ∧ m.author = member

/-- That mark, if it is among the processed instances. `#votes` -/
def vote (taken : Vec) (round member : Nat) := (markOf c round member).filter (·.place ≤ taken.of member)

/-- A mark is processed only after all that it has seen, unless its round is over. `#fits` -/
def fits (taken : Vec) (decided : Nat) : Bool :=
  ∀ m ∈ c.marks, decided ≤ m.round → m.place ≤ taken.of m.author → covers taken m.seen

/-- A member's mark of the round before proposal `p`, if `p` has seen that mark. `#basis` -/
def basis (taken : Vec) (p : Mark) (member : Nat) :=
  (vote c taken (p.round - 1) member).filter (·.place ≤ p.seen.of member)

/-- A proposal is valid if it has seen n-f marks of the round before, and all that those have seen. -/
def isValid (taken : Vec) (p : Mark) : Bool :=
  p.round = 1 ∨
    (∀ q < c.n, ∀ m ∈ basis c taken p q, covers p.seen m.seen) ∧
    c.quorums.correct ≤ count c.n fun q => (basis c taken p q).isSome

/-- The leader's mark of a round, if it is processed and valid. `#proposal` -/
def proposal (s : Member) (round : Nat) :=
  (vote c s.taken round (c.leader s.cuts round)).filter (isValid c s.taken)

/-- A mark supports proposal `p` if it has seen `p` and all that `p` expects. -/
def supports (seen : Vec) (p : Mark) : Bool := p.place ≤ seen.of p.author ∧ covers seen p.expected

/-- f+1 processed marks support `p`, or 2f+1 that may only have arrived in an INITIAL. There a faulty
member can support anything. `#isAgreed` -/
def isAgreed (taken : Vec) (p : Mark) : Bool :=
  c.quorums.amplify ≤ count c.n (fun q => ∃ m ∈ vote c taken p.round q, supports m.seen p) ∨
  c.quorums.deliver ≤ count c.n (fun q => q ∈ c.faulty ∨ ∃ m ∈ markOf c p.round q, supports m.seen p)

/-- Goes back from a proposal through `k` undecided rounds, each time to the next proposal that the present
one has seen. Returns the earliest, and as much of what it expects as its successor has seen. `#earliest` -/
def earliest (s : Member) : (k : Nat) → Mark × Vec → Mark × Vec
  | 0, first => first
  | k + 1, first =>
    match (proposal c s (s.decided.round + k + 1)).filter fun p => p.place ≤ first.1.seen.of p.author with
    | some p => earliest s k (p, atMost p.expected first.1.seen)
    | none => earliest s k first

/-- The next cut of a member that finds `p` agreed. -/
def nextCut (s : Member) (p : Mark) : Cut :=
  let first := earliest c s (p.round - s.decided.round - 1) (p, p.expected)
  ⟨first.1.round, join s.decided.upTo (join first.1.seen first.2)⟩

/-- The proposal of an undecided round is agreed, all that it expects is here, and it leads to `cut`. -/
def decides (s : Member) (round : Nat) (cut : Cut) : Bool :=
  s.decided.round < round ∧
    ∃ p ∈ proposal c s round, isAgreed c s.taken p ∧ covers s.taken p.expected ∧ cut = nextCut c s p

/-! ## Runs -/

inductive Step
  /-- The member processes more instances. `#settle` -/
  | take (taken : Vec)
  /-- It enters the next round, after n-f marks of this one. `#advance` -/
  | advance
  /-- It makes the next cut. `#decide` -/
  | decide (cut : Cut)
  /-- Any member continues from this one's checkpoint, and has processed what the marks there name. `#named` -/
  | resume (taken : Vec)

/-- Whether a step may come next. -/
def allows (s : Member) : Step → Bool
  | .take taken => covers taken s.taken ∧ fits c taken s.decided.round
  | .advance => c.quorums.correct ≤ count c.n fun q => (vote c s.taken s.round q).isSome
  | .decide cut => ∃ round ≤ s.round, decides c s round cut
  | .resume taken => covers taken s.decided.upTo ∧ fits c taken s.decided.round

/-- The state after a step. -/
def after (s : Member) : Step → Member
  | .take taken => { s with taken }
  | .advance => { s with round := s.round + 1 }
  | .decide cut => { s with cuts := cut :: s.cuts }
  | .resume taken => { s with taken, round := max 1 s.decided.round }

/-- The states that a correct member can have in this run. -/
inductive Reachable : Member → Prop
  | start : Reachable {}
  | step {s} (a) : Reachable s → allows c s a → Reachable (after s a)

/-- A member may mark its round at any time, so with any deadline, and may expect anything. `mark()` -/
def maySay (s : Member) (m : Mark) : Bool := m.round = s.round ∧ covers m.seen s.taken

/-- Instances count from 1, and each mark of a correct member comes from a state that it can have. -/
def Lawful := ∀ m ∈ c.marks, 0 < m.place ∧ (m.author ∉ c.faulty → ∃ s, Reachable c s ∧ maySay s m)

end Order
