import Std.Data.HashMap
import Spec.Timing

/-!
Tests the duties of `Spec/Timing.lean` on a recorded run. States change only at the recorded times, so it tests each duty at the
times at which it is hardest to meet: when it begins, and when an exception to it ends.
-/
namespace Order

set_option synthInstance.maxSize 2000

/-- The times of a life's last steps. The steps before those lead to the checkpoint at which it begins. -/
structure TimedLife where
  member : Nat
  times : List Nat

/-- The fields of `History` that the steps of a run do not determine. -/
structure Times where
  (horizon stable delay pause shortest ceiling : Nat)
  messages : List (Nat × Nat)
  /-- By position in `Run.marks`. -/
  sent : List Nat
  lives : List TimedLife

/-- The states of one member, each with the time from which it holds. The times rise. -/
abbrev Timeline := Array (Nat × Member)

def Timeline.stateAt (line : Timeline) (t : Nat) : Member := Id.run do
  let mut (low, high) := (0, line.size)
  while low + 1 < high do
    let middle := (low + high) / 2
    if (line.getD middle (0, {})).1 ≤ t then low := middle else high := middle
  return (line.getD low (0, {})).2

/-- `lives`: the states of each life, from the start of the epoch. -/
def timelineOf (times : Times) (lives : List (List Member)) (p : Nat) : Timeline :=
  let own := (times.lives.zip lives).filter (·.1.member = p)
  ((0, {}) :: own.flatMap fun (life, states) => life.times.zip (states.drop (states.length - life.times.length))).toArray

def require (p : Nat) (duty : String) (t : Nat) (holds : Bool) : Except String Unit :=
  unless holds do throw s!"member {p} breaks the duty {duty} at the time {t}"

/-- `changes`: by member, the times at which its state changes. -/
def checkMember (c : Run) (h : History) (isUnanimous : Bool) (changes : Nat → List Nat) (p : Nat) : Except String Unit := do
  let own := c.marks.filter (·.author = p)
  for m in own do
    require p "Says" (h.sent m) (Duty.Says h m)
    require p "Proposes" (h.sent m) (Duty.Proposes c h m)
    require p "Waits" (h.sent m) (isUnanimous || Duty.Waits c h m)
  for t in changes p do
    require p "Keeps" t (Duty.Keeps h p (t - 1))
    require p "Cuts" t (Duty.Cuts c h p (t - 1))
    require p "Causal" t (Duty.Causal c h p t)
    require p "Rotates" t (Duty.Rotates c h p t)
  for t in h.stable :: changes p ++ c.marks.map h.sent do
    require p "Receives" t (Duty.Receives c h p t)
  for t in h.stable :: changes p do
    require p "Advances" t (Duty.Advances c h p t)
    require p "Decides" t (Duty.Decides c h p t)
    require p "Marks" t (Duty.Marks c h p t)
  for t in (h.stable + h.pause) :: changes p ++ own.map (h.sent · + h.pause + 1) do
    require p "Leads" t (isUnanimous || Duty.Leads c h p t)
  for q in (List.range c.n).filter (· ∉ c.faulty) do
    for before in changes q do
      let (earliest, cut) := (max before h.stable, h.decided q before)
      if let some t := (earliest :: changes p).find? fun t => earliest ≤ t ∧ cut ≤ h.decided p t then
        require p "Follows" t (Duty.Follows h p t q before)

/-- Tests `Timely`, and `Patient` unless the group is unanimous. The caller has tested that the states are reachable. -/
def checkTimes (c : Run) (isUnanimous : Bool) (times : Times) (resting : List Cut → List Nat) (lives : List (List Member)) :
    Except String Unit := do
  let lines := (Array.range c.n).map (timelineOf times lives)
  let changes (p : Nat) := (lines.getD p #[]).toList.map (·.1)
  let sent := Std.HashMap.ofList ((c.marks.map fun m => (m.round, m.author)).zip times.sent)
  let h : History := { times with
    resting, state := fun p t => Timeline.stateAt (lines.getD p #[]) t, sent := fun m => sent.getD (m.round, m.author) 0 }
  for p in (List.range c.n).filter (· ∉ c.faulty) do
    unless ((changes p).zip (changes p).tail).all fun (a, b) => a < b do throw s!"the times of member {p} do not rise"
    checkMember c h isUnanimous changes p

end Order
