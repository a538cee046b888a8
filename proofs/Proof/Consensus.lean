import Spec.Consensus
import Proof.Count

/-! Safety of the consensus. -/
namespace Consensus
variable {c : Instance} {s t : State} {p q r i j : Nat} {v : Value} {b e : Bool}

/-- All that the proofs need of the numbers. -/
structure Sound (c : Instance) : Prop where
  tolerates : c.Tolerates
  majority : c.f < c.quorums.majorityZero ∧ c.f < c.quorums.majorityOne
  half : c.n < 2 * c.quorums.moreThanHalf ∧ c.quorums.moreThanHalf ≤ c.quorums.correct
  adopt : 0 < c.quorums.marksToAdopt ∧ c.quorums.marksToAdopt ≤ c.quorums.correct
  decide : 0 < c.quorums.marksToDecide ∧ c.n + c.quorums.marksToAdopt ≤ c.quorums.marksToDecide + c.quorums.correct
  support : c.f < c.quorums.support
  correct : c.quorums.correct + c.f = c.n
  majorities : 2 * c.quorums.majorityZero ≤ c.quorums.correct + 1 ∧ 2 * c.quorums.majorityOne ≤ c.quorums.correct + 2
  bound : c.f < c.quorums.marksToAdopt
  halt : c.quorums.support + c.f ≤ c.quorums.correct

theorem sound (t : c.Tolerates) (h : c.quorums = quorumsOf c.n c.f) : Sound c := by
  have := t.1
  refine ⟨t, ?_, ?_, ?_, ?_, ?_, ?_, ?_, ?_, ?_⟩ <;> simp only [h, quorumsOf] <;> omega

/-- `t` has all values of `s`. -/
structure Grows (s t : State) : Prop where
  sent : ∀ r q v, s.sent r q = some v → t.sent r q = some v
  valid : ∀ p r q v, s.valid p r q = some v → t.valid p r q = some v

theorem Grows.refl (s) : Grows s s := ⟨fun _ _ _ => id, fun _ _ _ _ => id⟩
theorem Grows.trans {u} (g : Grows s t) (h : Grows t u) : Grows s u :=
  ⟨fun _ _ _ x => h.sent _ _ _ (g.sent _ _ _ x), fun _ _ _ _ x => h.valid _ _ _ _ (g.valid _ _ _ _ x)⟩
theorem Grows.votes (g : Grows s t) (p r v) : votes c s p r v ≤ votes c t p r v :=
  count_mono fun q _ => g.valid p r q v

theorem total_eq (c s p r) : (counts c s p r).total = count c.n fun q => s.valid p r q ≠ none := by
  simp only [counts, Counts.total, votes]
  induction c.n with
  | zero => simp [count]
  | succ n ih =>
    simp only [count, ← ih]
    obtain ⟨v, h⟩ : ∃ v, s.valid p r n = v := ⟨_, rfl⟩
    rcases v with _ | (_ | _) | (_ | _) <;> simp [h] <;> omega

theorem maySend_succ : maySend c s p v (r + 1) ↔ ∃ own used, s.sent r p = some own ∧
    used.zeros ≤ votes c s p r (.plain false) ∧ used.ones ≤ votes c s p r (.plain true) ∧
    used.flaggedZeros ≤ votes c s p r (.flagged false) ∧ used.flaggedOnes ≤ votes c s p r (.flagged true) ∧
    used.total = c.quorums.correct ∧ leadsTo c.quorums r own used v := by
  simp only [maySend, decide_eq_true_eq, Bool.and_eq_true, counts]
  constructor
  · rintro ⟨own, h, _, h0, _, h1, _, h2, _, h3, h4⟩; exact ⟨own, ⟨_, _, _, _⟩, h, h0, h1, h2, h3, h4⟩
  · rintro ⟨own, ⟨_, _, _, _⟩, h, h0, h1, h2, h3, h4⟩; exact ⟨own, h, _, h0, _, h1, _, h2, _, h3, h4⟩

theorem maySend_mono (g : Grows s t) (h : maySend c s p v r) : maySend c t p v r := by
  cases r with
  | zero => exact h
  | succ r =>
    obtain ⟨own, used, h, h0, h1, h2, h3, h4⟩ := maySend_succ.1 h
    have le {x v} (h : x ≤ votes c s p r v) := Nat.le_trans h (g.votes p r v)
    exact maySend_succ.2 ⟨own, used, g.sent _ _ _ h, le h0, le h1, le h2, le h3, h4⟩

theorem voter (h : 0 < votes c s p r v) : ∃ q < c.n, s.valid p r q = some v :=
  have ⟨q, member, hq, _⟩ := exists_outside (Q := fun _ => False) (count_none c.n ▸ h)
  ⟨q, member, hq⟩

/-- What is justified stays justified when more messages are valid. -/
theorem isJustified_mono (more : ∀ r q v, s.valid p r q = some v → t.valid p r q = some v)
    (h : isJustified c s p q v r) : isJustified c t p q v r := by
  cases r with
  | zero => exact h
  | succ r =>
    have le (v) : votes c s p r v ≤ votes c t p r v := count_mono fun q _ => more r q v
    have := le (.plain false); have := le (.plain true); have := le (.flagged false); have := le (.flagged true)
    have own := more r q
    rcases v with (_ | _) | (_ | _) <;>
      simp only [isJustified, justifies, counts, Counts.total, Counts.plain, Counts.flagged, decide_eq_true_eq] at h ⊢ <;>
      grind

/-- Some member has enough flags for the bit in this phase. -/
abbrev Decisive (c : Instance) (s : State) (phase : Nat) (b : Bool) :=
  ∃ p, c.quorums.marksToDecide ≤ votes c s p (3 * phase + 2) (.flagged b)

/-- Some member has n-f valid messages in step 3 of this phase, as it needs before a toss. -/
def Bound (c : Instance) (s : State) (phase : Nat) := ∃ p, c.quorums.correct ≤ (counts c s p (3 * phase + 2)).total

theorem mayValidate_mono (more : ∀ r q v, s.valid p r q = some v → t.valid p r q = some v)
    (h : mayValidate c s p q v r) : mayValidate c t p q v r := by
  unfold mayValidate at h ⊢
  split <;> rename_i g
  · rwa [if_pos g] at h
  · rw [if_neg g] at h; exact isJustified_mono more h

structure Invariant (c : Instance) (s : State) : Prop where
  sent : ∀ p r q v, s.valid p r q = some v → s.sent r q = some v
  valid : ∀ p r q v, s.valid p r q = some v → mayValidate c s p q v r
  validator : ∀ p r q v, s.valid p r q = some v → c.Correct p
  decided : ∀ p b, s.decided p = some b → ∃ phase, Decisive c s phase b

theorem grows {a} (inv : Invariant c s) (ha : allows c s a) : Grows s (after s a) := by
  have := inv.sent
  constructor <;> cases a <;> simp only [allows, decide_eq_true_eq, after] at ha ⊢ <;> grind

theorem invariant (ok : Sound c) (h : Reachable c s) : Invariant c s := by
  induction h with
  | start => constructor <;> simp
  | @step s a _ ha inv =>
    have more := (grows inv ha).valid
    refine ⟨fun p r q v => ?_, fun p r q v h => mayValidate_mono (more p) ?_, fun p r q v h => ?_, fun p b h => ?_⟩
    · have sent := inv.sent
      cases a <;> simp only [allows, decide_eq_true_eq, after] at ha ⊢ <;> grind
    · have := inv.valid p r q v
      cases a <;> simp only [allows, decide_eq_true_eq, after] at ha h <;> grind
    · have := inv.validator p r q v
      cases a <;> simp only [allows, decide_eq_true_eq, after] at ha h <;> grind
    · suffices ∃ phase, Decisive c s phase b from
        this.imp fun _ => .imp fun p h => Nat.le_trans h (count_mono fun q _ => more p _ q _)
      cases a <;> simp only [allows, decide_eq_true_eq, after] at ha h <;> try exact inv.decided p b h
      split at h
      · cases h
        rcases ha.2.2 with h | h
        · exact ⟨_, _, h⟩
        · obtain ⟨q, _, hq, hf⟩ := exists_correct ok.tolerates (Nat.lt_of_lt_of_le ok.support h)
          exact inv.decided q _ (hq.resolve_left hf)
      · exact inv.decided p b h

theorem sent_after {a} (h : (after s a).sent r p = some v) : s.sent r p = some v ∨ a = .send p r v := by
  cases a <;> simp only [after] at h <;> grind

/-- More than f members have sent the bit of a member that skips. -/
theorem of_skip (ok : Sound c) (h : maySkip c s p v r) : Fresh c r ∧ c.quorums.correct ≤ (counts c s p r).total ∧
    ∃ b, v = .plain b ∧ c.f < votes c s p r (.plain b) := by
  obtain ⟨fresh, zeros, h0, ones, h1, total, rfl⟩ := of_decide_eq_true h
  have := ok.correct; have := ok.tolerates.1
  refine ⟨fresh, by simp only [counts, Counts.total]; omega, _, rfl, ?_⟩
  by_cases g : ones > zeros <;> simp only [g, decide_true, decide_false] <;> omega

/-- A correct member's value follows from the round before. If it has skipped, that of another correct member does. -/
theorem origin (ok : Sound c) (run : Reachable c s) (hp : p ∉ c.faulty) (h : s.sent r p = some v) :
    ∃ q, maySend c s q v r ∧ (¬Fresh c r → q = p) := by
  induction run generalizing p with
  | start => simp at h
  | @step s a run ha ih =>
    have inv := invariant ok run
    refine Exists.imp (fun _ => And.imp_left (maySend_mono (grows inv ha))) ?_
    obtain h | rfl := sent_after h
    · exact ih hp h
    obtain g | g := (of_decide_eq_true ha).2.resolve_left hp
    · exact ⟨p, g.1, fun _ => rfl⟩
    obtain ⟨fresh, _, b, rfl, many⟩ := of_skip ok g
    obtain ⟨x, _, hx, hf⟩ := exists_correct ok.tolerates many
    exact (ih hf (inv.sent _ _ _ _ hx)).imp fun _ h => ⟨h.1, fun g => absurd fresh g⟩

theorem justified (inv : Invariant c s) (inner : r % 3 ≠ 2) (h : 0 < votes c s p (r + 1) v) :
    ∃ own, justifies c.quorums r own (counts c s p r) v := by
  obtain ⟨q, _, hq⟩ := voter h
  have := inv.valid p _ q v hq
  rw [mayValidate, if_neg (by omega)] at this
  exact ⟨_, this⟩

/-- At most f messages of step 1 of this phase say `b`, at every member. -/
abbrev Rare (c : Instance) (s : State) (phase : Nat) (b : Bool) := ∀ p, votes c s p (3 * phase) (.plain b) ≤ c.f

/-- All valid messages of step 3 are flags for the other bit. -/
abbrev Beaten (c : Instance) (s : State) (phase : Nat) (b : Bool) :=
  ∀ p v, v ≠ .flagged (!b) → votes c s p (3 * phase + 2) v = 0

theorem beaten (ok : Sound c) (inv : Invariant c s) (h : Rare c s i b) : Beaten c s i b := fun p v other => by
  have := ok.majority; have := ok.half; have := h p
  have second : votes c s p (3 * i + 1) (.plain b) = 0 := Nat.eq_zero_of_not_pos fun h => by
    obtain ⟨_, h⟩ := justified inv (by omega) h
    cases b <;> simp [justifies, counts, Counts.plain] at h <;> omega
  refine Nat.eq_zero_of_not_pos fun g => ?_
  obtain ⟨_, g⟩ := justified inv (r := 3 * i + 1) (by omega) g
  clear h
  rcases v with (_ | _) | (_ | _) <;> cases b <;> simp [justifies, counts, Counts.plain] at g other <;> omega

/-- Only one bit has valid flags in a phase, at whichever members. -/
theorem one_flag (ok : Sound c) (inv : Invariant c s) (hp : 0 < votes c s p (3 * i + 2) (.flagged b))
    (hq : 0 < votes c s q (3 * i + 2) (.flagged e)) : b = e := by
  have half {p b} (h : 0 < votes c s p (3 * i + 2) (.flagged b)) :
      c.quorums.moreThanHalf ≤ votes c s p (3 * i + 1) (.plain b) := by
    obtain ⟨_, h⟩ := justified inv (r := 3 * i + 1) (by omega) h
    cases b <;> simp [justifies, counts, Counts.plain] at h <;> omega
  have many : c.n < votes c s p (3 * i + 1) (.plain b) + votes c s q (3 * i + 1) (.plain e) := by
    have := half hp; have := half hq; have := ok.half
    omega
  obtain ⟨x, _, one, other⟩ := exists_common many
  simpa using (inv.sent _ _ _ _ one).symm.trans (inv.sent _ _ _ _ other)

section
variable (ok : Sound c) (run : Reachable c s)
include ok run

/-- A bit without flags, and with too few plain values for a toss, is rare in the next phase. -/
theorem rare_next (h : ∀ q, votes c s q (3 * i + 2) (.flagged b) = 0 ∧
    votes c s q (3 * i + 2) (.plain false) + votes c s q (3 * i + 2) (.plain true) + c.quorums.marksToAdopt ≤ c.quorums.correct) :
    Rare c s (i + 1) b := fun p => Nat.le_of_not_lt fun many => by
  obtain ⟨x, _, hx, hf⟩ := exists_correct ok.tolerates many
  obtain ⟨q, may, _⟩ := origin ok run hf ((invariant ok run).sent _ _ _ _ hx)
  obtain ⟨_, used, _, _, _, _, _, total, leads⟩ := (maySend_succ (r := 3 * i + 2)).1 may
  have := h q; have := ok.adopt
  simp only [leadsTo, show (3 * i + 2) % 3 = 2 by omega, Nat.reduceEqDiff, ↓reduceIte, Counts.total] at leads total
  clear h many
  split at leads <;> cases b <;> simp at leads <;> omega

theorem rare_later (h : Rare c s i b) (le : i ≤ j) : Rare c s j b := by
  induction le with
  | refl => exact h
  | step _ ih =>
    have none := beaten ok (invariant ok run) ih
    refine rare_next ok run fun q => ⟨none q _ (by simp), ?_⟩
    have := none q (.plain false) (by simp); have := none q (.plain true) (by simp); have := ok.adopt
    omega

theorem locked (h : Decisive c s i b) (other : b ≠ e) : Rare c s (i + 1) e := rare_next ok run fun q => by
  obtain ⟨p, h⟩ := h
  have inv := invariant ok run
  have := ok.decide
  refine ⟨Nat.eq_zero_of_not_pos fun g => other (one_flag ok inv (p := p) (by omega) g), ?_⟩
  let Plain (x : Nat) := s.valid q (3 * i + 2) x = some (.plain false) ∨ s.valid q (3 * i + 2) x = some (.plain true)
  have : votes c s q (3 * i + 2) (.plain false) + votes c s q (3 * i + 2) (.plain true) ≤
      count c.n Plain + count c.n (fun _ => False) := count_add (by grind)
  have : count c.n Plain + votes c s p (3 * i + 2) (.flagged b) ≤
      count c.n (fun _ => True) + count c.n (fun _ => False) := count_add (by have := inv.sent; grind)
  have := count_all c.n; have := count_none c.n
  omega

theorem not_decisive (h : Rare c s i b) (le : i ≤ j) : ¬Decisive c s j b := fun ⟨p, g⟩ => by
  have := beaten ok (invariant ok run) (rare_later ok run h le) p (.flagged b) (by simp)
  have := ok.decide
  omega

theorem one_bit (hb : Decisive c s i b) (he : Decisive c s j e) (le : i ≤ j) : b = e := by
  rcases Nat.eq_or_lt_of_le le with rfl | later
  · obtain ⟨p, hp⟩ := hb; obtain ⟨q, hq⟩ := he
    have := ok.decide
    exact one_flag ok (invariant ok run) (p := p) (q := q) (i := i) (by omega) (by omega)
  · exact Decidable.byContradiction fun other => not_decisive ok run (locked ok run hb other) later he

theorem same_decision (hp : s.decided p = some b) (hq : s.decided q = some e) : b = e :=
  have inv := invariant ok run
  have ⟨i, hb⟩ := inv.decided p b hp
  have ⟨j, he⟩ := inv.decided q e hq
  (Nat.le_total i j).elim (one_bit ok run hb he) fun le => (one_bit ok run he hb le).symm

theorem proposed (h : Decisive c s i b) : ∃ q, c.Correct q ∧ s.sent 0 q = some (.plain b) :=
  Classical.byContradiction fun none => not_decisive ok run (i := 0) (fun _ => Nat.le_of_not_lt fun many =>
    have ⟨q, member, hq, correct⟩ := exists_correct ok.tolerates many
    none ⟨q, ⟨member, correct⟩, (invariant ok run).sent _ _ _ _ hq⟩) (Nat.zero_le i) h

/-! ## No phase is left out by all -/

/-- n-f valid messages come from f+1 correct members. -/
theorem senders (h : c.quorums.correct ≤ (counts c s p r).total) :
    c.quorums.support ≤ count c.n fun q => q ∉ c.faulty ∧ s.sent r q ≠ none := by
  have : count c.n (fun q => s.valid p r q ≠ none) ≤
      count c.n (fun q => q ∉ c.faulty ∧ s.sent r q ≠ none) + count c.n (· ∈ c.faulty) := count_split fun q _ h => by
    obtain ⟨v, hv⟩ := Option.ne_none_iff_exists'.1 h
    have := (invariant ok run).sent _ _ _ _ hv
    grind
  have := total_eq c s p r; have := ok.halt; have := ok.tolerates.2
  omega

theorem quorum_within (same : i / 3 = j / 3) (le : i ≤ j) (h : c.quorums.correct ≤ (counts c s p j).total) :
    c.quorums.correct ≤ (counts c s p i).total := by
  induction le with
  | refl => exact h
  | @step j le ih =>
    simp only [Nat.succ_eq_add_one, Nat.le_eq] at h same le
    have := ok.adopt
    obtain ⟨v, some⟩ : ∃ v, 0 < votes c s p (j + 1) v := Classical.byContradiction fun none => by
      simp only [not_exists, Nat.not_lt, Nat.le_zero] at none
      simp only [counts, Counts.total, none] at h
      omega
    obtain ⟨_, g⟩ := justified (invariant ok run) (by omega) some
    cases v <;> exact ih (by omega) (of_decide_eq_true g).1

omit ok run in
theorem quorum_of_send (h : maySend c s p v (r + 1)) : c.quorums.correct ≤ (counts c s p r).total := by
  obtain ⟨_, used, _, _, _, _, _, total, _⟩ := maySend_succ.1 h
  simp only [counts, Counts.total] at total ⊢
  omega

theorem bound_of_begun (hp : p ∉ c.faulty) (h : s.sent (3 * (i + 1)) p ≠ none) : Bound c s i :=
  have ⟨_, h⟩ := Option.ne_none_iff_exists'.1 h
  (origin ok run hp h).imp fun _ h => quorum_of_send (r := 3 * i + 2) h.1

theorem bound_before (h : Bound c s j) (le : i ≤ j) : Bound c s i := by
  induction le with
  | refl => exact h
  | @step j _ ih =>
    obtain ⟨p, h⟩ := h
    have many := senders ok run (quorum_within ok run (i := 3 * (j + 1)) (by omega) (by omega) h)
    obtain ⟨q, _, hq, _⟩ := exists_correct ok.tolerates (Nat.lt_of_lt_of_le ok.support many)
    exact ih (bound_of_begun ok run hq.1 hq.2)

end
end Consensus
