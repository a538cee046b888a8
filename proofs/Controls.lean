import Proof.Accepts
import Spec.Unanimous

/-!
The assumptions can be met, and the numbers matter. Each control is a run that Lean's kernel
executes, so a wrong number is shown to break a guarantee, and not just a proof. `Controls/` has more.
-/

namespace Broadcast

/-- Member 0 sends. -/
def among (n f : Nat) (faulty : List Nat) (early := true) (change : Rules → Rules := id) : Instance Bool :=
  { n, f, faulty, rules := change (rulesOf n f early), sender := 0, sent := true }

def Possible (c : Instance Bool) (P : State Bool → Prop) := c.Tolerates ∧ ∃ s, Reachable c s ∧ P s

theorem shown {c P} (steps) (h : c.Tolerates ∧ ∃ s ∈ play c {} steps, P s := by decide +kernel) : Possible c P :=
  have ⟨t, s, hs, h⟩ := h
  ⟨t, s, play_reachable c .start hs, h⟩

def echo (ps : List Nat) (d := true) := ps.map (Step.echo · d)
def ready (ps : List Nat) (d := true) := ps.map (Step.ready · d)
def deliver (ps : List Nat) (d := true) := ps.map (Step.deliver · d)

/-- Members 2 and 3 deliver different digests. -/
abbrev Splits (c) := Possible c fun s => s.delivered 2 = some true ∧ s.delivered 3 = some false
/-- Member 2 delivers, and member 3 never does. -/
abbrev Strands (c) := Possible c fun s => Settled c s ∧ s.delivered 2 = some true ∧ s.delivered 3 = none

/-- Our numbers: a sender lies, member 2 delivers early, and the run settles. -/
example : Possible (among 4 1 [0]) fun s => Settled (among 4 1 [0]) s ∧ s.delivered 3 = some true :=
  shown (echo [1, 2] ++ echo [3] false ++ ready [2] ++ deliver [2] ++ ready [1, 3] ++ deliver [1, 3])

/-- Our numbers: the classic form with a correct sender. -/
example : Possible (among 4 1 [1] false) fun s => Settled (among 4 1 [1] false) s ∧ s.delivered 3 = some true :=
  shown (echo [0, 2, 3] ++ ready [0, 2, 3] ++ deliver [0, 2, 3])

def halves := echo [1, 2] ++ echo [3, 4] false ++ ready [1, 2] ++ ready [3, 4] false ++ deliver [2] ++ deliver [3] false

example : Splits (among 5 1 [0] false fun r => { r with echo := r.echo - 1 }) := shown halves
example : Splits (among 5 1 [0] true fun r => { r with echo := r.echo - 1 }) := shown halves
example : Splits (among 5 1 [0] true fun r => { r with countsSenderEcho := true }) := shown halves
example : Splits (among 5 1 [0] true fun r => { r with amplify := r.amplify - 1 }) := shown halves
example : Splits (among 4 1 [0] true fun r => { r with adopt := r.adopt - 1 }) :=
  shown (echo [2, 3] ++ ready [2, 3] ++ deliver [2] ++ deliver [3] false)
example : Strands (among 7 2 [0, 1] true fun r => { r with deliverEarly := r.deliverEarly.map (· - 1) }) :=
  shown (echo [2, 4, 5] ++ ready [2] ++ deliver [2])
example : Strands (among 7 2 [0, 1] true fun r => { r with echo := r.echo + 1 }) :=
  shown (echo [2, 4, 5, 6] ++ ready [2] ++ deliver [2])
example : Strands (among 4 1 [0] false fun r => { r with deliver := r.deliver - 1 }) :=
  shown (echo [1, 2] ++ ready [2] ++ deliver [2])

end Broadcast

namespace Consensus

/-- Member 0 is faulty. -/
def among (n : Nat) (change : Quorums → Quorums := id) (chained := 32) : Instance :=
  { n, f := 1, faulty := [0], quorums := change (quorumsOf n 1), chained }

def Possible (c : Instance) (P : State → Prop) := c.Tolerates ∧ ∃ s, Reachable c s ∧ P s

theorem shown {c P} (steps) (h : c.Tolerates ∧ ∃ s ∈ play c {} steps, P s := by decide +kernel) : Possible c P :=
  have ⟨t, s, hs, h⟩ := h
  ⟨t, s, play_reachable c .start hs, h⟩

/-- By round and member: what it sends. Every correct member validates all of a round before the next begins. -/
def rounds (values : List (List Value)) : List Step :=
  values.zipIdx.flatMap fun (row, round) => row.zipIdx.flatMap fun (value, q) =>
    .send q round value :: (List.range' 1 (row.length - 1)).map (.validate · round q value)

def v0 := Value.plain false
def v1 := Value.plain true
def d0 := Value.flagged false
def d1 := Value.flagged true

/-- Members 1 and 2 decide different bits. -/
abbrev Splits (c) := Possible c fun s => s.decided 1 = some true ∧ s.decided 2 = some false

def toStep3 := [[v0, v1, v1, v0], [v1, v1, v1, v0]]
/-- A phase in which member 1 has adopted 1, and the others have tossed 0. -/
def tossedZeros := [[v0, v1, v0, v0], [v0, v0, v0, v0], [d0, d0, d0, d0]]

/-- Our numbers: two flags decide nothing, coins are tossed, and the second phase decides. Member 3 follows the DECIDEs. -/
example : Possible (among 4) fun s => ∀ p ∈ [1, 2, 3], s.decided p = some false :=
  shown (rounds (toStep3 ++ [[d1, d1, v1, v0]] ++ tossedZeros) ++ [.decide 1 1 false, .decide 2 1 false, .decide 3 0 false])

example : Splits (among 4 fun t => { t with marksToDecide := t.marksToDecide - 1 }) :=
  shown (rounds (toStep3 ++ [[d1, d1, v1, v0]] ++ tossedZeros) ++ [.decide 1 0 true, .decide 2 1 false])
example : Splits (among 4 fun t => { t with marksToAdopt := t.marksToAdopt + 1 }) :=
  shown (rounds (toStep3 ++ [[d1, d1, d1, v0]] ++ tossedZeros) ++ [.decide 1 0 true, .decide 2 1 false])
example : Splits (among 6 fun t => { t with moreThanHalf := t.moreThanHalf - 1 }) :=
  shown (rounds [[v0, v1, v0, v1, v0, v1], [v0, v1, v0, v1, v0, v1], [d0, d1, d0, d1, d0, d1]] ++
    [.decide 1 0 true, .decide 2 0 false])
example : Splits (among 4 fun t => { t with support := t.support - 1 }) := shown [.decide 1 0 true, .decide 2 0 false]

/-- With a weaker validation all correct members propose 1, and one decides 0. -/
example : Possible (among 4 fun t => { t with majorityZero := t.majorityZero - 1 })
    fun s => (∀ p ∈ [1, 2, 3], s.sent 0 p = some v1) ∧ s.decided 2 = some false :=
  shown (rounds ([[v0, v1, v1, v1], [v0, v1, v1, v1], [v0, v1, v1, v1]] ++ tossedZeros) ++ [.decide 2 1 false])

end Consensus

namespace Order

/-- Four members take turns, and member 0 is faulty. -/
def four (marks : List Mark) (change : Quorums → Quorums := id) : Run :=
  { n := 4, f := 1, faulty := [0], quorums := change (quorumsOf 4 1), marks, leader := fun _ round => round % 4 }

/-- A lawful run in which two members have cut these rounds. -/
def Possible (c : Run) (one other : List Nat) := c.Tolerates ∧ Lawful c ∧
  ∀ rounds ∈ [one, other], ∃ s, Reachable c s ∧ s.cuts.reverse.map (·.round) = rounds

theorem shown {c : Run} {one other} (members) (h : c.Tolerates ∧ explains c (states c members) ∧
    ∀ rounds ∈ [one, other], ∃ s ∈ states c members, s.cuts.reverse.map (·.round) = rounds := by decide +kernel) :
    Possible c one other :=
  ⟨h.1, lawful_of_explains c h.2.1, fun r hr => (h.2.2 r hr).imp fun _ => And.imp_left (states_reachable c)⟩

def mark (round author : Nat) (seen : Vec) : Mark := { round, author, place := seen.of author, seen, expected := [] }

/-- Members 2 and 3 do not wait for the first leader. -/
def impatient := [mark 1 1 [0, 1, 0, 0], mark 1 2 [0, 0, 1, 0], mark 1 3 [0, 0, 0, 1]]
def firstCut := Step.decide ⟨1, [0, 1, 0, 0]⟩

/-- Our numbers: one member decides round 1 by the liar's mark. Another comes to that cut by way of round 2. -/
example : Possible (four (impatient ++ [mark 1 0 [1, 1, 0, 0], mark 2 2 [0, 1, 2, 1], mark 2 3 [0, 1, 2, 2]])) [1] [1, 2] :=
  shown [[.take [1, 1, 0, 0], firstCut],
    [.take [0, 1, 1, 1], .advance, .take [0, 1, 2, 2], .decide ⟨1, [0, 1, 0, 0]⟩, .decide ⟨2, [0, 1, 2, 1]⟩]]

def passedOver := impatient ++ [mark 1 0 [1, 0, 0, 0], mark 2 2 [1, 0, 2, 1], mark 2 3 [1, 0, 2, 2]]
def fork : List (List Step) :=
  [[.take [0, 1, 0, 0], firstCut], [.take [1, 0, 1, 1], .advance, .take [1, 0, 2, 2], .decide ⟨2, [1, 0, 2, 1]⟩]]

/-! With any number one lower, the first cut is that of round 1 at one member, and of round 2 at another. -/
example : Possible (four passedOver fun q => { q with amplify := q.amplify - 1 }) [1] [2] := shown fork
example : Possible (four passedOver fun q => { q with deliver := q.deliver - 1 }) [1] [2] := shown fork
example : Possible (four (impatient ++ [mark 1 0 [1, 1, 0, 0], mark 2 2 [0, 0, 2, 1], mark 2 3 [0, 0, 2, 2]])
    fun q => { q with correct := q.correct - 1 }) [1] [2] :=
  shown [[.take [1, 1, 0, 0], firstCut], [.take [0, 0, 1, 1], .advance, .take [0, 0, 2, 2], .decide ⟨2, [0, 0, 2, 1]⟩]]

end Order

namespace Epoch
open Order (mark)

/-- Member 0 is faulty, and members 0 to 3 name these digests in round 1. The proposal of round 2 has seen all four marks. -/
def four (names : List (Option Nat)) (change : Rules → Rules := id) : Run :=
  let first := [mark 1 0 [1, 0, 0, 0], mark 1 1 [0, 1, 0, 0], mark 1 2 [0, 1, 1, 0], mark 1 3 [0, 1, 0, 1]]
  let second := [mark 2 2 [1, 1, 2, 1], mark 2 3 [1, 1, 2, 2]]
  { Order.four (first.zipWith (fun m names => { m with names }) names ++ second) with rules := change (rulesOf 4 1) }

def secondCut : Order.Cut := ⟨2, [1, 1, 2, 1]⟩
def twoCuts : List Order.Step := [.take [1, 1, 1, 1], Order.firstCut, .advance, .take [1, 1, 2, 2], .decide secondCut]

/-- A lawful run with these signatures, in which a member has this successor after the second cut. -/
def Possible (c : Run) (successor : Option Nat) (all : List Signature := []) :=
  c.Tolerates ∧ Order.Lawful c.toRun ∧ Signed c all ∧ ∃ s, Reachable c s ∧ s.order.decided = secondCut ∧ s.successor = successor

theorem shown {c : Run} {successor all} (h : c.Tolerates ∧ Order.explains c.toRun (Order.states c.toRun [twoCuts]) ∧
    justifies c (states c [twoCuts]) all ∧
    ∃ s ∈ states c [twoCuts], s.order.decided = secondCut ∧ s.successor = successor := by decide +kernel) :
    Possible c successor all :=
  ⟨h.1, Order.lawful_of_explains _ h.2.1, signed_of_justifies c h.2.2.1, h.2.2.2.imp fun _ => And.imp_left (states_reachable c)⟩

def signed (members : List Nat) (successor : Nat) : List Signature := members.map (⟨·, secondCut, successor⟩)

/-- The correct members name 7, and the liar names 5. -/
def united := [some 5, some 7, some 7, some 7]

/-- Our numbers: the second cut is the last, and its handover is certified. -/
example : Possible (four united) (some 7) (signed [3, 2] 7) ∧ Certified (four united) (signed [3, 2] 7) ⟨secondCut, 7⟩ :=
  ⟨shown, by decide⟩
/-- Our numbers: that run meets the assumption of `next_cut_ends`, if the marks of round 2 name 7 too. -/
example : let c := { four united with marks := (four united).marks.map fun m => if m.round = 2 then { m with names := some 7 } else m }
    Possible c (some 7) ∧ ∀ m ∈ c.marks, 1 ≤ m.round → m.author ∉ c.faulty → m.names = some 7 :=
  ⟨shown, by decide⟩
/-- Our numbers: of two rivals with f+1 marks each, the lower one wins. One mark each ends nothing. -/
example : Possible (four [some 7, some 7, some 6, some 6]) (some 6) := shown
example : Possible (four [some 5, some 7, some 6, none]) none := shown

/-- With one mark fewer, the liar alone chooses the successor. -/
example : Possible (four united fun r => { r with ending := r.ending - 1 }) (some 5) := shown
/-- With one mark more, a basis of n−f marks may leave the epoch running although all correct members name one digest. -/
example : let c := four united fun r => { r with ending := r.ending + 1 }
    let p := mark 2 2 [1, 1, 2, 0]
    Order.isValid c.toRun p.seen p ∧ winner c p.seen p = none := by decide +kernel
/-- If members copy one signature sooner, the liar's handover is certified. -/
example : let c := four united fun r => { r with copy := r.copy - 1 }
    Possible c (some 7) (signed [3, 2] 5) ∧ Certified c (signed [3, 2] 5) ⟨secondCut, 5⟩ :=
  ⟨shown, by decide⟩

end Epoch

namespace Unanimous

section
open Broadcast (Instance Rules State Settled echo ready deliver)

/-- Member 0 sends `true`, if it is correct. -/
def among (n : Nat) (faulty : List Nat) (change : Rules → Rules := id) : Instance Bool :=
  { n, f := 0, faulty, rules := change (rulesOf n), sender := 0, sent := true }

def Possible (c : Instance Bool) (P : State Bool → Prop) := ∃ s, Broadcast.Reachable c s ∧ P s

theorem shown {c P} (steps) (h : ∃ s ∈ Broadcast.play c {} steps, P s := by decide +kernel) : Possible c P :=
  h.imp fun _ => And.imp_left (Broadcast.play_reachable c .start)

def votes (ps : List Nat) (d := true) := echo ps d ++ ready ps d ++ deliver ps d

/-- Our numbers: nobody lies, and the run settles. -/
example : Possible (among 3 []) (Settled (among 3 [])) := shown (votes [0, 1, 2])
/-- Our numbers: a member delivers although all others are faulty. -/
example : Possible (among 4 [0, 1, 2]) (·.delivered 3 = some false) := shown (votes [3] false)

/-! Our numbers, and their price: one liar can keep a correct sender's message from all, or from one member. -/
example : Possible (among 3 [2]) fun s => Settled (among 3 [2]) s ∧ s.delivered 0 = none ∧ s.delivered 1 = none :=
  shown (echo [0, 1])
example : Possible (among 3 [2]) fun s => Settled (among 3 [2]) s ∧ s.delivered 0 = some true ∧ s.delivered 1 = none :=
  shown (echo [1] ++ votes [0])

/-- The correct member 0 delivers a message in its own name that it has not sent. All others are faulty. -/
abbrev Forges (change) := Possible (among 3 [1, 2] change) (·.delivered 0 = some false)

def overruled := echo [0] ++ ready [0] ++ deliver [0] false

/-! With any number one lower, integrity is lost. -/
example : Forges fun r => { r with echo := r.echo - 1 } := shown (votes [0] false)
example : Forges fun r => { r with amplify := r.amplify - 1 } := shown (votes [0] false)
example : Forges fun r => { r with deliverEarly := r.deliverEarly.map (· - 1) } := shown overruled
example : Forges fun r => { r with deliver := r.deliver - 1 } := shown overruled
example : Forges fun r => { r with adopt := r.adopt - 1 } := shown overruled

/-! With the ordinary numbers, one liar among three breaks agreement, and so do two among four. -/
example : Possible (among 3 [0] fun _ => Broadcast.rulesOf 3 0 true)
    fun s => s.delivered 1 = some true ∧ s.delivered 2 = some false := shown (votes [1] ++ votes [2] false)
example : Possible (among 4 [0, 3] fun _ => Broadcast.rulesOf 4 1 true)
    fun s => s.delivered 1 = some true ∧ s.delivered 2 = some false := shown (votes [1] ++ votes [2] false)

end

section
open Order (Cut Mark Quorums Run mark states)

/-- Two members take turns. Member 1 is faulty, and leads first. -/
def duel (marks : List Mark) (change : Quorums → Quorums := id) : Run :=
  { n := 2, f := 0, faulty := [1], quorums := change (quorumsOf 2), marks, leader := fun _ round => round % 2 }

/-- A lawful run in which a correct member can make each of these sequences of cuts. -/
def Cuts (c : Run) (all : List (List Cut)) := c.HasCorrect ∧ Order.Lawful c ∧
  ∀ cuts ∈ all, ∃ s, Order.Reachable c s ∧ s.cuts.reverse = cuts

theorem played {c : Run} {all} (lives) (h : c.HasCorrect ∧ Order.explains c (states c lives) ∧
    ∀ cuts ∈ all, ∃ s ∈ states c lives, s.cuts.reverse = cuts := by decide +kernel) : Cuts c all :=
  ⟨h.1, Order.lawful_of_explains c h.2.1, fun r hr => (h.2.2 r hr).imp fun _ => And.imp_left (Order.states_reachable c)⟩

/-- Our numbers: the liar's own mark decides round 1, and the correct member leads round 2. -/
example : Cuts (duel [mark 1 1 [0, 1], mark 1 0 [1, 0], mark 2 0 [2, 1]]) [[⟨1, [0, 1]⟩, ⟨2, [2, 1]⟩]] :=
  played [[.take [0, 1], .decide ⟨1, [0, 1]⟩, .take [1, 1], .advance, .take [2, 1], .decide ⟨2, [2, 1]⟩]]

/-- If a round ends with one mark fewer, the first cut can be that of round 1 or of round 2. -/
example : Cuts (duel [mark 1 1 [0, 1], mark 1 0 [1, 0], mark 2 0 [2, 0]] fun q => { q with correct := q.correct - 1 })
    [[⟨1, [0, 1]⟩], [⟨2, [2, 0]⟩]] :=
  played [[.take [0, 1], .decide ⟨1, [0, 1]⟩], [.take [1, 0], .advance, .take [2, 0], .decide ⟨2, [2, 0]⟩]]

/-- The liar's proposal expects a message that no mark has seen, and the first cut can include it or not. -/
abbrev Forks (change) :=
  Cuts (duel [{ mark 1 1 [0, 1] with expected := [0, 2] }, mark 1 0 [1, 0], mark 2 0 [2, 1]] change)
    [[⟨1, [0, 2]⟩], [⟨1, [0, 1]⟩]]

def fork : List (List Order.Step) :=
  [[.take [0, 2], .decide ⟨1, [0, 2]⟩], [.take [1, 1], .advance, .take [2, 1], .decide ⟨1, [0, 1]⟩]]

/-! That happens if a proposal needs no support, or if the INITIALs of the peers decide. -/
example : Forks fun q => { q with amplify := q.amplify - 1 } := played fork
example : Forks fun q => { q with deliver := 1 } := played fork

end

end Unanimous
