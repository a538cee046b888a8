import Spec.Unanimous
import Proof.Order

namespace Unanimous

theorem count_full {n} {P : Nat → Prop} [DecidablePred P] : n ≤ count n P ↔ ∀ i < n, P i := by
  have := count_all n
  constructor
  · intro h i hi
    false_or_by_contra
    have : count n P ≤ count n (fun q => q ≠ i ∧ True) := count_mono (by grind)
    have without := count_without (n := n) (P := fun _ => True) i
    rw [if_pos ⟨hi, trivial⟩] at without
    omega
  · intro h
    have : count n (fun _ => True) ≤ count n P := count_mono fun i hi _ => h i hi
    omega

theorem order_sound {c : Order.Run} (one : c.HasCorrect) (law : Order.Lawful c) (h : c.quorums = quorumsOf c.n) :
    Order.Sound c := by
  have ⟨p, member, correct⟩ := one
  have : ¬c.n ≤ count c.n (· ∈ c.faulty) := fun all => correct (count_full.1 all p member)
  refine ⟨law, ?_, ?_, ?_⟩ <;> simp only [h, quorumsOf] <;> omega

open Broadcast
variable {Digest : Type} {c : Instance Digest} {s : State Digest} {p : Nat} {d : Digest}

abbrev AllEchoed (c : Instance Digest) (s : State Digest) (d : Digest) := ∀ q, c.Correct q → s.echo q = some d

structure Invariant (c : Instance Digest) (s : State Digest) : Prop where
  echo : ∀ p d, s.echo p = some d → c.sender ∉ c.faulty → d = c.sent
  ready : ∀ p d, s.ready p = some d → AllEchoed c s d
  delivered : ∀ p d, s.delivered p = some d → AllEchoed c s d
  said : ∀ p d, s.delivered p = some d → c.Correct p ∧ s.ready p ≠ none

variable [DecidableEq Digest] (ours : c.rules = rulesOf c.n)
include ours

/-- Every count of n includes the vote of the correct member `p`. -/
theorem echoed_of_due (inv : Invariant c s) (hp : c.Correct p) (h : ReadyDue c s d ∨ DecisionDue c s d) :
    AllEchoed c s d := by
  have all : c.n ≤ echoes c s d ∨ c.n ≤ readies c s d ∨ c.n ≤ dones c s d := by
    unfold ReadyDue DecisionDue at h
    generalize echoes c s d = k at h
    simp [ours, rulesOf] at h
    omega
  rcases all with h | h | h
  · exact fun q hq => (count_full.1 h q hq.1).2.resolve_left hq.2
  · exact inv.ready p d ((count_full.1 h p hp.1).resolve_left hp.2)
  · exact inv.delivered p d ((count_full.1 h p hp.1).resolve_left hp.2)

theorem invariant (h : Reachable c s) : Invariant c s := by
  induction h with
  | start => constructor <;> simp
  | @step s a _ ha inv =>
    have ⟨echo, ready, delivered, said⟩ := inv
    cases a with
    | echo p d =>
      have ⟨hp, first, why⟩ := of_decide_eq_true ha
      have notYet (e) : ¬AllEchoed c s e := fun all => by simp [all p hp] at first
      have : c.sender ∉ c.faulty → d = c.sent := fun hs =>
        (why.resolve_left hs).resolve_right fun due => notYet d (echoed_of_due ours inv hp (.inl due))
      refine ⟨fun q e h => ?_, fun q e h => (notYet e (ready q e h)).elim, fun q e h => (notYet e (delivered q e h)).elim, said⟩
      simp only [after] at h
      split at h
      · cases h; exact this
      · exact echo q e h
    | ready p d =>
      have ⟨hp, _, due⟩ := of_decide_eq_true ha
      refine ⟨echo, fun q e h => ?_, delivered, fun q e h => ⟨(said q e h).1, ?_⟩⟩
      · simp only [after] at h
        split at h
        · cases h; exact echoed_of_due (s := s) ours inv hp (.inl due)
        · exact ready q e h
      · simp only [after]
        split
        · simp
        · exact (said q e h).2
    | deliver p d =>
      have ⟨hp, _, due, _, readied⟩ := of_decide_eq_true ha
      refine ⟨echo, ready, fun q e h => ?_, fun q e h => ?_⟩ <;> simp only [after] at h <;> split at h
      · cases h; exact echoed_of_due (s := s) ours inv hp (.inr due)
      · exact delivered q e h
      · subst q; exact ⟨hp, readied⟩
      · exact said q e h

theorem all_deliver (inv : Invariant c s) (nobody : c.faulty = []) (settled : Settled c s) (hp : p < c.n) :
    s.delivered p = some c.sent := by
  have correct (q) : q ∉ c.faulty := by simp [nobody]
  have acted (q) (hq : q < c.n) (waits) := of_decide_eq_true (settled q hq (correct q) waits c.sent)
  have sent {d} (all : AllEchoed c s d) : d = c.sent := inv.echo p d (all p ⟨hp, correct p⟩) (correct _)
  have echoed : c.n ≤ sureEchoes c s c.sent := count_full.2 fun q hq => by
    refine ⟨.inl (by rw [ours]; rfl), correct q, ?_⟩
    cases he : s.echo q with
    | some e => rw [inv.echo q e he (correct _)]
    | none => cases hd : s.delivered q with
      | some e => simp [inv.delivered q e hd q ⟨hq, correct q⟩] at he
      | none => exact absurd he ((acted q hq hd).1 (correct _))
  have numbers : c.rules.echo = c.n ∧ c.rules.deliver = c.n := by simp [ours, rulesOf]
  have readied : c.n ≤ sureReadies c s c.sent := count_full.2 fun q hq => by
    refine ⟨correct q, ?_⟩
    cases hr : s.ready q with
    | some e => rw [sent (inv.ready q e hr)]
    | none => cases hd : s.delivered q with
      | some e => exact absurd hr (inv.said q e hd).2
      | none => exact absurd hr ((acted q hq hd).2.1 (.inl (by omega)))
  cases hd : s.delivered p with
  | some e => rw [sent (inv.delivered p e hd)]
  | none => exact absurd hd ((acted p hp hd).2.2 (by omega))

end Unanimous
