import Lean.Data.Json
import Proof.Accepts
import Spec.Unanimous

/-!
Checks runs of the real code, which `test/proofs/` records, with the definitions in `Spec/`.
Reads one run a line, and prints one line for each: `ok`, or why the run is rejected.
-/
open Lean

deriving instance FromJson for Committee, Broadcast.Rules, Broadcast.Step
deriving instance FromJson for Consensus.Quorums, Consensus.Value, Consensus.Step
deriving instance FromJson for Order.Quorums, Order.Mark, Order.Cut, Order.Step, Epoch.Handover

/-- What a member has derived from its first `cuts` cuts. -/
structure Derived where
  cuts : Nat
  /-- By round, repeating. -/
  leaders : Order.Vec
  checkpoint : String
  successor : Option Nat
  deriving FromJson, DecidableEq

/-- A correct member signs a handover, or switches to its successor. -/
structure Act where
  member : Nat
  isSwitch : Bool
  handover : Epoch.Handover
  /-- All that the real handover states. -/
  content : String
  deriving FromJson

/-- The members of a run, and their mode. -/
structure Members extends Committee where
  unanimous : Option Bool
  deriving FromJson

def Members.isUnanimous (c : Members) := c.unanimous.getD false

/-- Checks what the theorems of this mode assume of the faulty members. -/
def Members.check (c : Members) : Except String Unit :=
  unless (if c.isUnanimous then c.HasCorrect else c.Tolerates) do throw "too many members are faulty"

inductive Recorded
  | thresholds (n f : Nat) (early classic : Broadcast.Rules) (consensus : Consensus.Quorums) (order : Order.Quorums)
      (switch : Nat)
  | unanimousThresholds (n : Nat) (broadcast : Broadcast.Rules) (order : Order.Quorums)
  /-- The digest `true` is that of the payload which a correct sender broadcasts. -/
  | broadcast (committee : Members) (early : Bool) (sender : Nat) (steps : List (Broadcast.Step Bool))
  | consensus (committee : Committee) (steps : List Consensus.Step)
  /-- `members`: the steps of each life of a correct member. `isScripted`: a test has made up the marks. -/
  | order (committee : Members) (marks : List Order.Mark) (derived : List Derived)
      (members : List (List Order.Step)) (isScripted : Bool) (acts : List Act)
  deriving FromJson

/-- The state after all steps, or the position of the first step that is not allowed. -/
def follow {Step State : Type} (allows : State → Step → Bool) (after : State → Step → State) (start : State)
    (steps : List Step) : Except String State :=
  steps.zipIdx.foldlM (init := start) fun s (step, position) =>
    if allows s step then pure (after s step) else throw s!"steps[{position}] is not allowed"

/-- Checks the signatures and switches of correct members, which come in the order of time. -/
def checkHandovers (c : Epoch.Run) (states : List Epoch.Member) (acts : List Act) : Except String Unit := do
  let mut signed : List Epoch.Signature := []
  for (act, position) in acts.zipIdx do
    if act.isSwitch then
      unless Epoch.Certified c signed act.handover do throw s!"acts[{position}] switches without a quorum"
    else
      signed := ⟨act.member, act.handover⟩ :: signed
      unless Epoch.justifies c states signed do throw s!"acts[{position}] signs a handover that it may not sign"
  unless ∀ a ∈ acts, ∀ b ∈ acts, a.content = b.content do
    throw "equal cuts have led to different handovers"

def check : Recorded → Except String Unit
  | .thresholds n f early classic consensus order switch => do
    unless early = Broadcast.rulesOf n f true ∧ classic = Broadcast.rulesOf n f false ∧
        consensus = Consensus.quorumsOf n f ∧ order = Order.quorumsOf n f ∧ switch = (Epoch.rulesOf n f).switch do
      throw "the code has other thresholds"
  | .unanimousThresholds n broadcast order => do
    unless broadcast = Unanimous.rulesOf n ∧ order = Unanimous.quorumsOf n do throw "the code has other thresholds"
  | .broadcast committee early sender steps => do
    committee.check
    let ⟨n, f, _⟩ := committee.toCommittee
    let rules := if committee.isUnanimous then Unanimous.rulesOf n else Broadcast.rulesOf n f early
    let c : Broadcast.Instance Bool := { committee.toCommittee with rules, sender, sent := true }
    let s ← follow (Broadcast.allows c) Broadcast.after {} steps
    unless Broadcast.Settled c s do throw "a member has not acted on all votes"
  | .consensus committee steps => do
    let c : Consensus.Instance := { committee with quorums := Consensus.quorumsOf committee.n committee.f }
    unless c.Tolerates do throw "too many members are faulty"
    discard (follow (Consensus.allows c) Consensus.after {} steps)
  | .order committee marks derived members isScripted acts => do
    let leader (cuts : List Order.Cut) (round : Nat) :=
      let leaders := (derived.find? (·.cuts = cuts.length)).elim [] (·.leaders)
      Order.Vec.of leaders (round % leaders.length)
    committee.check
    let ⟨n, f, _⟩ := committee.toCommittee
    let quorums := if committee.isUnanimous then Unanimous.quorumsOf n else Order.quorumsOf n f
    -- In a unanimous group the liars' marks must not end the order, whatever they name.
    let rules := Epoch.rulesOf n (if committee.isUnanimous then n - 1 else f)
    let c : Epoch.Run := { committee.toCommittee with quorums, rules, marks, leader }
    let lives := members.map (Epoch.play c {})
    for ((steps, life), member) in (members.zip lives).zipIdx do
      if life.length ≤ steps.length then throw s!"members[{member}][{life.length - 1}] is not allowed"
    let states := lives.flatten
    for s in states do
      let cuts := s.order.cuts.length
      unless ∀ a ∈ derived, a.cuts = cuts → a.successor = s.successor do
        throw s!"after {cuts} cuts a member has another successor than {s.successor}"
    -- The specification assumes the next two conditions.
    unless ∀ a ∈ derived, ∀ b ∈ derived, a.cuts = b.cuts → a = b do
      throw "equal cuts have led to different leaders or checkpoints"
    unless marks.Pairwise fun a b => a.round ≠ b.round ∨ a.author ≠ b.author do
      throw "a correct member has marked a round twice"
    unless isScripted ∨ Order.explains c.toRun (states.map (·.order)) do
      throw "a correct member has sent a mark that it may not send"
    checkHandovers c states acts

def main : IO UInt32 := do
  repeat
    let line ← (← IO.getStdin).getLine
    if line.isEmpty then break
    -- A line that cannot be read is not a rejected run.
    let run ← IO.ofExcept (Json.parse line >>= fromJson?)
    IO.println (match check run with | .ok _ => "ok" | .error why => why)
  return 0
