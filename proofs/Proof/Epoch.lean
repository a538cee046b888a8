import Spec.Epoch
import Proof.Order

namespace Order
variable {c : Run} {s : Member}

theorem earliest_proposal (hf : fits c s.taken s.decided.round) (k) (x : Mark × Vec)
    (h : s.decided.round < x.1.round ∧ proposal c s x.1.round = some x.1) :
    s.decided.round < (earliest c s k x).1.round ∧ proposal c s (earliest c s k x).1.round = some (earliest c s k x).1 := by
  induction k generalizing x with
  | zero => exact h
  | succ k ih =>
    unfold earliest
    split
    next p hp =>
      have hp := (Option.filter_eq_some_iff.1 hp).1
      have round := (proposal_some hf (by omega) hp).1
      exact ih _ ⟨by show _ < p.round; omega, by show proposal c s p.round = _; rw [round]; exact hp⟩
    next => exact ih x h

/-- Each cut has a valid proposal of its own round, and all that this proposal has seen is processed. -/
theorem proposal_of_cut {cut} (inv : Invariant c s) (h : allows c s (.decide cut)) :
    ∃ p, proposal c s cut.round = some p ∧ p.round = cut.round ∧ covers s.taken p.seen := by
  obtain ⟨r, _, h⟩ := of_decide_eq_true h
  obtain ⟨low, p, hp, _, _, rfl⟩ := of_decide_eq_true h
  obtain ⟨rfl, _⟩ := proposal_some inv.fits low hp
  obtain ⟨later, first⟩ := earliest_proposal inv.fits (p.round - s.decided.round - 1) (p, p.expected) ⟨low, hp⟩
  exact ⟨_, first, rfl, (proposal_some inv.fits later first).2.1⟩

end Order

namespace Epoch
open Order (Vec Mark Cut covers markOf isValid)
variable {c : Run} {s t : Member} {v : Vec} {p : Mark} {d e q r : Nat} {h : Handover} {all : List Signature}

/-- All that the proofs need of the numbers and of the run. -/
structure Sound (c : Run) : Prop where
  tolerates : c.Tolerates
  order : Order.Sound c.toRun
  ending : c.f < c.rules.ending
  basis : c.rules.ending + c.f ≤ c.quorums.correct
  copy : c.f < c.rules.copy
  quorum : c.rules.copy + c.f ≤ c.rules.switch

theorem Sound.switch (ok : Sound c) : c.f < c.rules.switch := by have := ok.copy; have := ok.quorum; omega

theorem sound (t : c.Tolerates) (law : Order.Lawful c.toRun)
    (ours : c.quorums = Order.quorumsOf c.n c.f ∧ c.rules = rulesOf c.n c.f) : Sound c := by
  have := t.1
  refine ⟨t, Order.sound t law ours.1, ?_, ?_, ?_, ?_⟩ <;> simp only [ours.1, ours.2, Order.quorumsOf, rulesOf] <;> omega

theorem order_allows {a} (h : allows c s a) : Order.allows c.toRun s.order a := by
  cases a <;> first | exact h | exact (of_decide_eq_true h).2

theorem order_reachable (h : Reachable c s) : Order.Reachable c.toRun s.order := by
  induction h with
  | start => exact .start
  | step a _ ha ih => exact .step a ih (order_allows ha)

/-! ## The end is a function of the cuts -/

theorem winner_eq (h : covers v p.seen) : winner c v p = winner c p.seen p := by
  have : named c v p = named c p.seen p := by
    funext q
    simp only [named, Order.basis_eq h, Order.basis_eq (Order.covers_iff.2 fun _ => Nat.le_refl _ : covers p.seen p.seen)]
  unfold winner naming
  rw [this]

/-- The successor after these cuts, without regard to what a member has processed. -/
def successorOf (c : Run) : List Cut → Option Nat
  | [] => none
  | cut :: before => (markOf c.toRun cut.round (c.leader before cut.round)).bind fun p => winner c p.seen p

structure Invariant (c : Run) (s : Member) : Prop where
  successor : s.successor = successorOf c s.order.cuts
  earlier : ∀ x l, x :: l <:+ s.order.cuts → successorOf c l = none
  cause : s.order.cuts ≠ [] →
    ∃ v p, p.round = s.order.decided.round ∧ isValid c.toRun v p ∧ s.successor = winner c v p

theorem invariant (ok : Sound c) (h : Reachable c s) : Invariant c s := by
  induction h with
  | start => exact ⟨rfl, fun _ _ h => by simp at h, fun h => absurd rfl h⟩
  | @step s a hs ha inv =>
    cases a <;> try exact ⟨inv.successor, inv.earlier, inv.cause⟩
    case decide cut =>
      obtain ⟨running, ha⟩ := of_decide_eq_true ha
      obtain ⟨p, hp, round, seen⟩ := Order.proposal_of_cut (Order.invariant ok.order.lawful (order_reachable hs)) ha
      obtain ⟨vote, valid⟩ := Option.filter_eq_some_iff.1 hp
      have now : (after c s (.decide cut)).successor = winner c s.order.taken p := by simp [after, hp]
      refine ⟨?_, fun x l h => ?_, fun _ => ⟨_, p, round, valid, now⟩⟩
      · rw [now, winner_eq seen]
        simp [after, Order.after, successorOf, (Order.vote_some.1 vote).1]
      · rcases List.suffix_cons_iff.1 h with h | h
        · cases h; exact inv.successor ▸ running
        · exact inv.earlier x l h

theorem same_successor (ok : Sound c) (hs : Reachable c s) (ht : Reachable c t) (same : s.order.cuts = t.order.cuts) :
    s.successor = t.successor := by
  rw [(invariant ok hs).successor, (invariant ok ht).successor, same]

theorem before_end (ok : Sound c) (hs : Reachable c s) (ht : Reachable c t) (ended : s.successor = some d) :
    t.order.cuts <:+ s.order.cuts := by
  rcases Order.comparable ok.order (order_reachable hs) (order_reachable ht) with ⟨more, h⟩ | h
  · rcases List.eq_nil_or_concat more with rfl | ⟨rest, y, rfl⟩
    · exact h ▸ List.suffix_refl _
    · have := (invariant ok ht).earlier y s.order.cuts ⟨rest, by simpa using h⟩
      rw [← (invariant ok hs).successor, ended] at this
      cases this
  · exact h

theorem one_end (ok : Sound c) (hs : Reachable c s) (ht : Reachable c t) (one : s.successor = some d)
    (other : t.successor = some e) : s.order.cuts = t.order.cuts ∧ d = e := by
  have same := (before_end ok ht hs other).eq_of_length_le (before_end ok hs ht one).length_le
  exact ⟨same, Option.some.inj (one ▸ other ▸ same_successor ok hs ht same)⟩

/-! ## Counting the marks of a basis -/

theorem basis_some {m} (h : Order.basis c.toRun v p q = some m) : m ∈ c.marks ∧ m.round = p.round - 1 ∧ m.author = q :=
  Order.markOf_some (Order.vote_some.1 (Option.filter_eq_some_iff.1 h).1).1

theorem correct_of_winner (ok : Sound c) (h : winner c v p = some d) :
    ∃ m ∈ c.marks, m.round = p.round - 1 ∧ c.Correct m.author ∧ m.names = some d := by
  have enough := of_decide_eq_true (List.mem_filter.1 (List.min?_mem h)).2
  obtain ⟨q, member, hq, correct⟩ := exists_correct ok.tolerates (Nat.lt_of_lt_of_le ok.ending enough)
  obtain ⟨m, hm, names⟩ := Option.bind_eq_some_iff.1 hq
  obtain ⟨among, round, rfl⟩ := basis_some hm
  exact ⟨m, among, round, ⟨member, correct⟩, names⟩

theorem named_by_correct (ok : Sound c) (hs : Reachable c s) (ended : s.successor = some d) :
    ∃ m ∈ c.marks, c.Correct m.author ∧ m.names = some d := by
  have inv := invariant ok hs
  obtain ⟨v, p, _, _, h⟩ := inv.cause fun empty => by simpa [ended, empty, successorOf] using inv.successor
  obtain ⟨m, among, _, rest⟩ := correct_of_winner ok (h ▸ ended)
  exact ⟨m, among, rest⟩

theorem united_basis (ok : Sound c) (valid : isValid c.toRun v p) (later : 1 < p.round)
    (united : ∀ m ∈ c.marks, m.round = p.round - 1 → m.author ∉ c.faulty → m.names = some d) :
    c.f + 1 ≤ naming c v p d ∧ winner c v p = some d := by
  have enough : c.rules.ending ≤ naming c v p d := by
    have size := ((of_decide_eq_true valid).resolve_left (by omega)).2
    have : _ ≤ naming c v p d + count c.n (· ∈ c.faulty) := Nat.le_trans size <| count_split fun q _ h => by
      obtain ⟨m, hm⟩ := Option.isSome_iff_exists.1 h
      obtain ⟨among, round, author⟩ := basis_some hm
      by_cases faulty : q ∈ c.faulty
      · exact .inr faulty
      · exact .inl (Option.bind_eq_some_iff.2 ⟨m, hm, united m among round (author ▸ faulty)⟩)
    have := ok.basis; have := ok.tolerates.2
    omega
  have many := Nat.lt_of_lt_of_le ok.ending enough
  refine ⟨many, ?_⟩
  cases h : winner c v p with
  | none =>
    obtain ⟨q, member, hq, _⟩ := exists_correct ok.tolerates many
    exact absurd (decide_eq_true enough) <|
      List.filter_eq_nil_iff.1 (List.min?_eq_none_iff.1 h) d (List.mem_filterMap.2 ⟨q, List.mem_range.2 member, hq⟩)
  | some e =>
    obtain ⟨m, among, round, correct, names⟩ := correct_of_winner ok h
    exact names ▸ united m among round correct.2

theorem ends_when_united (ok : Sound c) (hs : Reachable c s) (first : 0 < r) (later : r < s.order.decided.round)
    (united : ∀ m ∈ c.marks, r ≤ m.round → m.author ∉ c.faulty → m.names = some d) : s.successor = some d := by
  obtain ⟨v, p, round, valid, h⟩ := (invariant ok hs).cause fun empty => by simp [Order.Member.decided, empty] at later
  exact h ▸ (united_basis ok valid (by omega) fun m among _ => united m among (by omega)).2

/-! ## Signatures -/

theorem one_handover {g} (ok : Sound c) (hs : Reachable c s) (ht : Reachable c t) (one : s.handover = some g)
    (other : t.handover = some h) : g = h := by
  obtain ⟨d, hd, rfl⟩ := Option.map_eq_some_iff.1 one
  obtain ⟨e, he, rfl⟩ := Option.map_eq_some_iff.1 other
  obtain ⟨same, rfl⟩ := one_end ok hs ht hd he
  rw [Order.same_decided same]

theorem correct_signer (ok : Sound c) (many : c.f < signers c all h) : ∃ q, ⟨q, h⟩ ∈ all :=
  have ⟨q, _, signed, correct⟩ := exists_correct ok.tolerates many
  ⟨q, signed.resolve_left correct⟩

theorem reached_of_signed (ok : Sound c) (run : Signed c all) :
    ∀ x ∈ all, ∃ s, Reachable c s ∧ s.handover = some x.handover := by
  induction run with
  | start => simp
  | own x _ hs own ih => exact List.forall_mem_cons.2 ⟨⟨_, hs, own⟩, ih⟩
  | copy x _ enough ih =>
    obtain ⟨q, signed⟩ := correct_signer ok (Nat.lt_of_lt_of_le ok.copy enough)
    exact List.forall_mem_cons.2 ⟨ih ⟨q, x.handover⟩ signed, ih⟩

theorem reached_of_signers (ok : Sound c) (run : Signed c all) (many : c.f < signers c all h) :
    ∃ s, Reachable c s ∧ s.handover = some h :=
  have ⟨_, signed⟩ := correct_signer ok many
  reached_of_signed ok run _ signed

theorem enough_to_copy (ok : Sound c) (quorum : Certified c all h) :
    c.rules.copy ≤ count c.n fun q => q ∉ c.faulty ∧ ⟨q, h⟩ ∈ all := by
  have : _ ≤ count c.n (fun q => q ∉ c.faulty ∧ ⟨q, h⟩ ∈ all) + count c.n (· ∈ c.faulty) :=
    Nat.le_trans quorum (count_split (by grind))
  have := ok.quorum; have := ok.tolerates.2
  omega

end Epoch
