import Spec.Order

/-!
# The order in time

`Order.lean` says what a correct member may do. This file says when it does so, as `Orderer.isDue` and `backoff.ts`
implement versions 5 to 8.

A history ends at its `horizon`, since a run has finitely many marks. So the theorems name the time by which a message is
ordered. The unit of time is so short that a member makes at most one cut in it.

Before the time `stable`, messages take any time, and members restart, skip, and mark when they like.
-/
namespace Order

structure History where
  horizon : Nat
  /-- By member and time. -/
  state : Nat → Nat → Member
  /-- When a correct member makes this mark. -/
  sent : Mark → Nat
  /-- The sender and the instance of each message. -/
  messages : List (Nat × Nat)
  /-- The members that are suspended after these cuts. -/
  resting : List Cut → List Nat
  stable : Nat
  /-- From `stable` on, neither a whole broadcast nor a member's reaction takes longer. Members do not know it. -/
  delay : Nat
  /-- No member with a full backlog pauses for longer after a mark. It may exceed the ceiling. `markPauseTicks` -/
  pause : Nat
  /-- `DEADLINE_MS_MIN` -/
  shortest : Nat
  /-- `TIMEOUT_MS_MAX` -/
  ceiling : Nat

variable (c : Run) (h : History)

/-! ## Terms -/

/-- The round of a member's last cut at a time. -/
abbrev History.decided (p t : Nat) := (h.state p t).decided.round

/-- The state of a mark's author when it makes the mark, and whom it then takes for the leader. -/
abbrev History.maker (m : Mark) := h.state m.author (h.sent m)
abbrev leaderFor (m : Mark) := c.leader (h.maker m).cuts m.round

/-- How many marks of a round are processed. -/
def votes (taken : Vec) (round : Nat) := count c.n fun q => (vote c taken round q).isSome

/-- The member has processed a message that it has not ordered. `pending` -/
abbrev Pending (s : Member) := ∃ x ∈ h.messages, s.decided.upTo.of x.1 < x.2 ∧ x.2 ≤ s.taken.of x.1

/-- The two ways of `isAgreed`. In the second, the marks of correct members have been sent by the time `t`. -/
abbrev IsBacked (taken : Vec) (p : Mark) :=
  c.quorums.amplify ≤ count c.n fun q => ∃ m ∈ vote c taken p.round q, supports m.seen p
abbrev IsHeard (t : Nat) (p : Mark) :=
  c.quorums.deliver ≤ count c.n fun q => q ∈ c.faulty ∨ ∃ m ∈ markOf c p.round q, h.sent m ≤ t ∧ supports m.seen p

/-- An undecided round has a proposal with the property `P`, and all that it expects is here. -/
abbrev Ripe (s : Member) (P : Mark → Prop) :=
  ∃ round ≤ s.round, s.decided.round < round ∧ ∃ p ∈ proposal c s round, covers s.taken p.expected ∧ P p

/-- By the time `due`, member `p` has marked the round in which it was at the time `t`, or has left it, or has made a cut. -/
abbrev HasActed (p t due : Nat) :=
  h.decided p t < h.decided p due ∨ (h.state p t).round < (h.state p due).round ∨
    ∃ m ∈ markOf c (h.state p t).round p, h.sent m ≤ due

/-- A leader's mark is prompt if a delay earlier the leader was not in this round, or had another cut, or had no message. -/
abbrev IsPrompt (m : Mark) :=
  let before := h.state m.author (h.sent m - h.delay)
  leaderFor c h m = m.author ∧ (before.round < m.round ∨ before.decided.round < (h.maker m).decided.round ∨ ¬Pending h before)

/-! ## The timeout

The code waits at least this long. It starts from what it has measured, which is no less than `shortest`. It also counts waits
that did not run out, and a cluster starts to double f rounds sooner. -/

/-- The timeout of a member whose last cut is that of the round `cut`, and which has waited so long since. `Backoff.isOver` -/
def timeout (cut round waited : Nat) :=
  min (min (h.shortest * 2 ^ ((round - cut - 1 - c.f) / (c.f + 1))) (h.shortest + waited / (c.f + 1))) h.ceiling

/-- This mark lacks the proposal of a correct leader. It comes so long after its author's last cut that the author skips no slow leader. -/
abbrev GivesUp (cut : Nat) (m : Mark) :=
  h.stable ≤ h.sent m ∧ (h.maker m).decided.round = cut ∧ cut + 2 * c.f + 1 < m.round ∧ c.Correct (leaderFor c h m) ∧
    leaderFor c h m ≠ m.author ∧ ¬(vote c (h.maker m).taken m.round (leaderFor c h m)).isSome

/-- The sum of the timeouts that have run out at member `p` since that cut, before a round. `#earlierMs` -/
def waited (p cut : Nat) : (round : Nat) → Nat
  | 0 => 0
  | round + 1 =>
    let earlier := waited p cut round
    if ∃ m ∈ markOf c round p, GivesUp c h cut m then earlier + timeout c h cut round earlier else earlier

/-! ## The duties of a correct member `p` at a time `t`, and for its mark `m`

`Replay/Timing.lean` tests each of them on runs of the code. -/
namespace Duty
variable (p t : Nat) (m : Mark)

/-- From `stable` on, it loses nothing. -/
abbrev Keeps := h.stable ≤ t → t < h.horizon →
  covers (h.state p (t + 1)).taken (h.state p t).taken ∧ (h.state p t).round ≤ (h.state p (t + 1)).round ∧
    h.decided p t ≤ h.decided p (t + 1)

/-- It takes a new cut from a correct member's checkpoint, or decides it by marks that exist already. -/
abbrev Cuts := t < h.horizon → h.decided p t < h.decided p (t + 1) →
  (∃ q < c.n, q ∉ c.faulty ∧ h.decided p (t + 1) ≤ h.decided q t) ∨
  (h.state p (t + 1)).cuts.tail = (h.state p t).cuts ∧
    Ripe c (h.state p t) fun m => IsBacked c (h.state p t).taken m ∨ IsHeard c h t m

/-- It has no correct member's mark before that is sent. -/
abbrev Causal := ∀ m ∈ c.marks, m.place ≤ (h.state p t).taken.of m.author → c.Correct m.author → h.sent m ≤ t

/-- Members lead in turn. Only the turns of at most f suspended members go to others. `leader` -/
abbrev Rotates :=
  let s := h.state p t
  count c.n (· ∈ h.resting s.cuts) ≤ c.f ∧ ∀ round ≤ s.round, round % c.n ∉ h.resting s.cuts → c.leader s.cuts round = round % c.n

/-- Its mark comes from its state at the time. -/
abbrev Says := h.sent m ≤ h.horizon ∧ maySay (h.maker m) m

/-- As leader after a round without a cut, it proposes all that it has processed, and expects nothing. `#expectation` -/
abbrev Proposes := h.stable ≤ h.sent m → (h.maker m).decided.round + 1 < m.round → leaderFor c h m = m.author →
  supports m.seen m ∧ m.expected = [] ∧ fits c m.seen (h.maker m).decided.round

/-- It gives up on a correct leader only after it has been in the round for its timeout. -/
abbrev Waits :=
  let cut := (h.maker m).decided.round
  let wait := timeout c h cut m.round (waited c h m.author cut m.round)
  GivesUp c h cut m → wait ≤ h.sent m ∧ m.round ≤ (h.state m.author (h.sent m - wait)).round

/-- The remaining duties are due a delay after `t`. They hold from `stable` on, as far as the history goes. -/
abbrev Applies := h.stable ≤ t ∧ t + h.delay ≤ h.horizon

/-- It processes what `q` had processed at an earlier time, unless `q` had a later cut, and so ignored more marks. -/
abbrev Follows (q before : Nat) := Applies h t → before ≤ t → h.decided q before ≤ h.decided p t →
  covers (h.state p (t + h.delay)).taken (h.state q before).taken

/-- It processes the marks of correct members, with the same exception. -/
abbrev Receives := Applies h t → ∀ m ∈ c.marks, (h.state p (t + h.delay)).taken.of m.author < m.place →
  c.Correct m.author → h.sent m ≤ t → h.decided p t < (h.maker m).decided.round

/-- It stays in no round of which it has n-f marks. `#advance` -/
abbrev Advances := Applies h t → votes c (h.state p t).taken (h.state p (t + h.delay)).round < c.quorums.correct

/-- It makes a cut if processed marks allow one. `#decide` -/
abbrev Decides := Applies h t → h.decided p (t + h.delay) ≤ h.decided p t → ¬Ripe c (h.state p t) (IsBacked c (h.state p t).taken)

/-- With a pending message it marks its round, at the latest after a pause and the longest timeout. -/
abbrev Marks := h.stable ≤ t → t + (h.pause + h.ceiling + h.delay) ≤ h.horizon → Pending h (h.state p t) →
  HasActed c h p t (t + (h.pause + h.ceiling + h.delay))

/-- As leader it does so at once, unless it is in the pause after a prompt proposal, or after a restart. `#mayProposeEarly` -/
abbrev Leads := Applies h t → h.stable + h.pause ≤ t → c.leader (h.state p t).cuts (h.state p t).round = p →
  Pending h (h.state p t) → HasActed c h p t (t + h.delay) ∨
    ∃ round ≤ (h.state p t).round, ∃ m ∈ markOf c round p, h.sent m ≤ t ∧ t ≤ h.sent m + h.pause ∧ IsPrompt c h m

end Duty

/-- The duties of a correct member in any committee. -/
structure Dutiful (p : Nat) : Prop where
  start : h.decided p 0 = 0
  reachable : ∀ t ≤ h.horizon, Reachable c (h.state p t)
  keeps : ∀ t ≤ h.horizon, Duty.Keeps h p t
  cuts : ∀ t ≤ h.horizon, Duty.Cuts c h p t
  causal : ∀ t ≤ h.horizon, Duty.Causal c h p t
  rotates : ∀ t ≤ h.horizon, Duty.Rotates c h p t
  says : ∀ m ∈ c.marks, m.author = p → Duty.Says h m
  proposes : ∀ m ∈ c.marks, m.author = p → Duty.Proposes c h m
  follows : ∀ t q before, c.Correct q → Duty.Follows h p t q before
  receives : ∀ t ≤ h.horizon, Duty.Receives c h p t
  advances : ∀ t ≤ h.horizon, Duty.Advances c h p t
  decides : ∀ t ≤ h.horizon, Duty.Decides c h p t
  marks : ∀ t ≤ h.horizon, Duty.Marks c h p t

def Timely := ∀ p, c.Correct p → Dutiful c h p

/-- The two duties that let a leader's proposal arrive in time. A unanimous group needs neither, since no round ends without it. -/
def Patient := ∀ p, c.Correct p → (∀ m ∈ c.marks, m.author = p → Duty.Waits c h m) ∧ ∀ t ≤ h.horizon, Duty.Leads c h p t

/-! ## The bound on time -/

/-- The timeout can exceed four delays, and does after this many doublings. **That needs a ceiling above four delays.** -/
abbrev Outgrows (doublings : Nat) := 4 * h.delay < min (h.shortest * 2 ^ doublings) h.ceiling

/-- The longest time of one round, while a message is pending. -/
def roundTime := h.pause + h.ceiling + 5 * h.delay

/-- After giving up this often, a member has waited enough for those doublings. -/
def tries (doublings : Nat) := (2 ^ doublings - 1) * (c.f + 1)

/-- The longest time from one cut to the next, while a message is pending. It is very loose: it lets only one member give up in each
turn of all leaders, and charges the ceiling for every round. -/
def cutTime (doublings : Nat) :=
  ((doublings + 2) * (c.f + 1) + (c.n * tries c doublings + 1) * (c.n + 2)) * roundTime h + 7 * h.delay

end Order
