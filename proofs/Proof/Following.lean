import Spec.Timing
import Proof.Order

/-! Members follow each other: they reach the same rounds and make the same cuts. -/

namespace Order
variable {c : Run} {h : History} {s a : Member} {v w : Vec} {m P : Mark} {p q r t u k e i j T : Nat}

theorem covers_refl : covers v v := covers_iff.2 fun _ => Nat.le_refl _

theorem flips (F : Nat → Prop) {a b} (le : a ≤ b) (ha : F a) (hb : ¬F b) : ∃ i, a ≤ i ∧ i < b ∧ F i ∧ ¬F (i + 1) := by
  induction le with
  | refl => exact absurd ha hb
  | @step b le ih =>
    by_cases last : F b
    · exact ⟨b, le, Nat.lt_succ_self b, last, hb⟩
    · obtain ⟨i, x, y, z⟩ := ih last
      exact ⟨i, x, Nat.lt_succ_of_lt y, z⟩

theorem bounded (g : Nat → Nat → Nat) (n t : Nat) : ∃ b, ∀ p < n, ∀ u ≤ t, g p u ≤ b := by
  have one (p : Nat) : ∃ b, ∀ u ≤ t, g p u ≤ b := by
    induction t with
    | zero => exact ⟨g p 0, fun u hu => by rw [Nat.le_zero.1 hu]; exact Nat.le_refl _⟩
    | succ t ih =>
      obtain ⟨b, hb⟩ := ih
      exact ⟨b + g p (t + 1), fun u hu => by have := hb u; grind⟩
  induction n with
  | zero => exact ⟨0, fun _ h => absurd h (Nat.not_lt_zero _)⟩
  | succ n ih =>
    obtain ⟨b, hb⟩ := ih
    obtain ⟨b', hb'⟩ := one n
    exact ⟨b + b', fun p hp u hu => by have := fun x => hb p x u hu; have := hb' u hu; grind⟩

/-! ## Without time -/

theorem vote_mono (le : covers w v) (g : vote c v r q = some m) : vote c w r q = some m :=
  vote_some.2 ⟨(vote_some.1 g).1, Nat.le_trans (vote_some.1 g).2 (covers_iff.1 le q)⟩

theorem votes_mono (le : covers w v) : votes c v r ≤ votes c w r :=
  count_mono fun _ _ g => by
    obtain ⟨m, hm⟩ := Option.isSome_iff_exists.1 g
    exact Option.isSome_iff_exists.2 ⟨m, vote_mono le hm⟩

theorem cut_grows (law : Lawful c) (hs : Reachable c s) {x} (ha : allows c s (.decide x)) :
    s.decided.round < x.round ∧ covers x.upTo s.decided.upTo := by
  obtain ⟨r, _, ha⟩ := of_decide_eq_true ha
  obtain ⟨low, p, hp, _, _, rfl⟩ := of_decide_eq_true ha
  have inv := invariant law hs
  obtain ⟨rfl, _, g⟩ := proposal_some inv.fits low hp
  refine ⟨(earliest_grounded inv.fits (p.round - s.decided.round - 1) (p, p.expected) (by grind) g).1, ?_⟩
  simp only [covers_iff, nextCut, of_join]; omega

/-- A member has n−f marks of each round from its last cut up to its present round. -/
theorem ended (law : Lawful c) (hs : Reachable c s) :
    1 ≤ s.round ∧ ∀ k, 1 ≤ k → s.decided.round ≤ k → k < s.round → c.quorums.correct ≤ votes c s.taken k := by
  induction hs with
  | start => exact ⟨Nat.le_refl 1, fun k one _ (lt : k < 1) => by omega⟩
  | @step s x hs ha ih =>
    cases x
    case take v => exact ⟨ih.1, fun k one low lt => Nat.le_trans (ih.2 k one low lt) (votes_mono (of_decide_eq_true ha).1)⟩
    case advance =>
      refine ⟨Nat.le_add_left .., fun k one low (lt : k < s.round + 1) => ?_⟩
      rcases Nat.lt_succ_iff_lt_or_eq.1 lt with lt | rfl
      · exact ih.2 k one low lt
      · exact of_decide_eq_true ha
    case decide x => exact ⟨ih.1, fun k one low => ih.2 k one (Nat.le_trans (Nat.le_of_lt (cut_grows law hs ha).1) low)⟩
    case resume v =>
      exact ⟨Nat.le_max_left .., fun k one (low : s.decided.round ≤ k) (lt : k < max 1 s.decided.round) => by omega⟩

theorem suffix_grows (law : Lawful c) (ha : Reachable c a) (sub : s.cuts <:+ a.cuts) :
    s.cuts = a.cuts ∨ s.decided.round < a.decided.round ∧ covers a.decided.upTo s.decided.upTo := by
  induction ha with
  | start => exact .inl (List.suffix_nil.1 sub)
  | @step a x ha allowed ih =>
    cases x <;> try exact ih sub
    case decide x =>
      rcases List.suffix_cons_iff.1 sub with same | sub
      · exact .inl same
      · have g := cut_grows law ha allowed
        rcases ih sub with same | ⟨lt, le⟩
        · exact .inr (same_decided same ▸ g)
        · exact .inr ⟨Nat.lt_trans lt g.1, covers_trans g.2 le⟩

theorem cuts_le (ok : Sound c) (hs : Reachable c s) (ha : Reachable c a) (le : s.decided.round ≤ a.decided.round) :
    s.cuts <:+ a.cuts := by
  rcases comparable ok hs ha with sub | sub
  · exact sub
  · rcases suffix_grows ok.lawful hs sub with same | ⟨lt, _⟩
    · exact same ▸ List.suffix_refl _
    · omega

theorem cuts_eq (ok : Sound c) (hs : Reachable c s) (ha : Reachable c a) (eq : s.decided.round = a.decided.round) :
    s.cuts = a.cuts :=
  (suffix_grows ok.lawful ha (cuts_le ok hs ha (Nat.le_of_eq eq))).resolve_right (by omega)

theorem upTo_le (ok : Sound c) (hs : Reachable c s) (ha : Reachable c a) (le : s.decided.round ≤ a.decided.round) :
    covers a.decided.upTo s.decided.upTo := by
  rcases suffix_grows ok.lawful ha (cuts_le ok hs ha le) with same | g
  · exact same_decided same ▸ covers_refl
  · exact g.2

/-- What a correct leader proposes is valid. -/
theorem valid_of_closed (law : Lawful c) (hs : Reachable c s) (said : maySay s P) (low : s.decided.round < P.round)
    (closed : fits c P.seen s.decided.round) : isValid c P.seen P := by
  obtain ⟨round, seen⟩ := of_decide_eq_true said
  have := (ended law hs).1
  by_cases first : P.round = 1
  · exact decide_eq_true (.inl first)
  refine decide_eq_true (.inr ?_)
  rw [basis_eq covers_refl]
  exact ⟨fun q _ m hm => vote_covered closed (by omega) hm,
    Nat.le_trans ((ended law hs).2 (P.round - 1) (by omega) (by omega) (by omega)) (votes_mono seen)⟩

theorem ripe_of_backed (law : Lawful c) (hs : Reachable c s) (low : s.decided.round < r) (here : r ≤ s.round)
    (hp : markOf c r (c.leader s.cuts r) = some P) (valid : isValid c P.seen P) (positive : 0 < c.quorums.amplify)
    (backed : IsBacked c s.taken P) : Ripe c s (IsBacked c s.taken) := by
  have inv := invariant law hs
  obtain ⟨_, rfl, author⟩ := markOf_some hp
  obtain ⟨q, _, ⟨m, hm, hsup⟩, _⟩ := exists_outside (Q := fun _ => False) (Nat.lt_of_lt_of_le ((count_none c.n).symm ▸ positive) backed)
  obtain ⟨seen, expected⟩ := of_decide_eq_true (supports_mono (vote_covered inv.fits (Nat.le_of_lt low) hm) hsup)
  have there : vote c s.taken P.round (c.leader s.cuts P.round) = some P := vote_some.2 ⟨hp, author ▸ seen⟩
  have one := basis_eq (c := c) (vote_covered inv.fits (Nat.le_of_lt low) there)
  have other := basis_eq (c := c) (p := P) covers_refl
  exact ⟨_, here, low, P, Option.filter_eq_some_iff.2 ⟨there, by simpa only [isValid, one, other] using valid⟩, expected, backed⟩

/-- If the correct marks of a finished round support its valid proposal, then f+1 processed marks do. -/
theorem ripe_of_timely (tol : c.Tolerates) (ours : c.quorums = quorumsOf c.n c.f) (law : Lawful c) (hs : Reachable c s)
    (low : s.decided.round < r) (over : r < s.round) (hp : markOf c r (c.leader s.cuts r) = some P)
    (valid : isValid c P.seen P) (timely : ∀ q, c.Correct q → ∀ m ∈ vote c s.taken r q, supports m.seen P) :
    Ripe c s (IsBacked c s.taken) := by
  have all := (ended law hs).2 r (by omega) (by omega) over
  have split : votes c s.taken r ≤ count c.n (· ∈ c.faulty) +
      count c.n fun q => ∃ m ∈ vote c s.taken r q, supports m.seen P :=
    count_split fun q hq g => by
      obtain ⟨m, hm⟩ := Option.isSome_iff_exists.1 g
      exact (Classical.em _).imp_right fun good => ⟨m, hm, timely q ⟨hq, good⟩ m hm⟩
  have := tol.1; have := tol.2
  refine ripe_of_backed law hs low (Nat.le_of_lt over) hp valid (by simp [ours, quorumsOf]) ?_
  simp only [IsBacked, (markOf_some hp).2.1, ours, quorumsOf] at all ⊢
  omega

theorem cut_of_ripe (ripe : Ripe c s (IsBacked c s.taken)) : ∃ cut, allows c s (.decide cut) :=
  have ⟨r, high, low, P, hp, expected, backed⟩ := ripe
  ⟨nextCut c s P, decide_eq_true ⟨r, high, decide_eq_true ⟨low, P, hp, decide_eq_true (.inl backed), expected, rfl⟩⟩⟩

/-- A cut includes what all correct marks of the round before it have seen. -/
theorem cut_includes (ok : Sound c) (hs : Reachable c s) (later : 1 < s.decided.round)
    (seen : ∀ q, c.Correct q → ∀ m ∈ markOf c (s.decided.round - 1) q, i ≤ m.seen.of j) : i ≤ s.decided.upTo.of j := by
  obtain ⟨q, hq, ⟨m, hm, hc⟩, good⟩ := exists_outside (Nat.lt_of_lt_of_le ok.correct ((invariant ok.lawful hs).cut later))
  exact Nat.le_trans (seen q ⟨hq, good⟩ m hm) (covers_iff.1 hc j)

/-! ## Members follow each other -/

theorem Dutiful.kept (W : Dutiful c h p) (late : h.stable ≤ t) (le : t ≤ u) (hu : u ≤ h.horizon) :
    covers (h.state p u).taken (h.state p t).taken ∧ (h.state p t).round ≤ (h.state p u).round ∧
      h.decided p t ≤ h.decided p u := by
  induction le with
  | refl => exact ⟨covers_refl, Nat.le_refl _, Nat.le_refl _⟩
  | @step u le ih =>
    have one := ih (Nat.le_of_succ_le hu)
    have next := W.keeps u (Nat.le_of_succ_le hu) (Nat.le_trans late le) hu
    exact ⟨covers_trans next.1 one.1, Nat.le_trans one.2.1 next.2.1, Nat.le_trans one.2.2 next.2.2⟩

structure Live (c : Run) (h : History) : Prop where
  ok : Sound c
  /-- The correct members can end a round, and one of them is not suspended. -/
  enough : c.quorums.correct + count c.n (· ∈ c.faulty) ≤ c.n
  spare : c.f + count c.n (· ∈ c.faulty) < c.n
  timely : Timely c h

theorem live (tol : c.Tolerates) (ours : c.quorums = quorumsOf c.n c.f) (law : Lawful c) (timely : Timely c h) : Live c h := by
  have := tol.1; have := tol.2
  exact ⟨sound tol law ours, by simp only [ours, quorumsOf]; omega, by omega, timely⟩

namespace Live
variable (L : Live c h)
include L

theorem law : Lawful c := L.ok.lawful
theorem reach (hp : c.Correct p) (t : Nat) (ht : t ≤ h.horizon := by omega) : Reachable c (h.state p t) :=
  (L.timely p hp).reachable t ht

theorem keeps (hp : c.Correct p) (t u : Nat) (ht : h.stable ≤ t ∧ t ≤ u ∧ u ≤ h.horizon := by omega) :
    covers (h.state p u).taken (h.state p t).taken ∧ (h.state p t).round ≤ (h.state p u).round ∧
      h.decided p t ≤ h.decided p u := (L.timely p hp).kept ht.1 ht.2.1 ht.2.2

theorem said (hq : c.Correct q) (hm : markOf c r q = some m) :
    h.sent m ≤ h.horizon ∧ (h.state q (h.sent m)).round = r ∧ covers m.seen (h.state q (h.sent m)).taken := by
  obtain ⟨among, round, rfl⟩ := markOf_some hm
  obtain ⟨le, may⟩ := (L.timely _ hq).says m among rfl
  have may := of_decide_eq_true may
  exact ⟨le, may.1.symm.trans round, may.2⟩

theorem sent_le (hp : c.Correct p) (hq : c.Correct q) (hm : vote c (h.state p t).taken r q = some m)
    (ht : t ≤ h.horizon := by omega) : h.sent m ≤ t := by
  obtain ⟨hm, place⟩ := vote_some.1 hm
  obtain ⟨among, _, rfl⟩ := markOf_some hm
  exact (L.timely p hp).causal t ht m among place hq

theorem receives (hp : c.Correct p) (hq : c.Correct q) (hm : markOf c r q = some m) (t : Nat)
    (le : h.decided q (h.sent m) ≤ h.decided p t) (ht : h.stable ≤ t ∧ t + h.delay ≤ h.horizon ∧ h.sent m ≤ t := by omega) :
    vote c (h.state p (t + h.delay)).taken r q = some m := by
  obtain ⟨among, _, rfl⟩ := markOf_some hm
  exact vote_some.2 ⟨hm, Nat.le_of_not_lt fun lacks =>
    Nat.not_lt.2 le ((L.timely p hp).receives t (by omega) ⟨ht.1, ht.2.1⟩ m among lacks hq ht.2.2)⟩

theorem round_follows (hp : c.Correct p) (hq : c.Correct q) (t u : Nat) (le : h.decided q t ≤ h.decided p u)
    (ht : t ≤ u ∧ h.stable ≤ u ∧ u + h.delay + h.delay ≤ h.horizon := by omega) :
    (h.state q t).round ≤ (h.state p (u + h.delay + h.delay)).round := by
  false_or_by_contra
  have here := L.reach hp (u + h.delay + h.delay)
  have low : h.decided p (u + h.delay + h.delay) ≤ _ := (invariant L.law here).round
  have := (L.keeps hp u (u + h.delay + h.delay)).2.2
  have := (ended L.law (L.reach hq t)).2 _ (ended L.law here).1 (Nat.le_trans le (by omega)) (by omega)
  have := votes_mono (c := c) (r := (h.state p (u + h.delay + h.delay)).round)
    ((L.timely p hp).follows u q t hq (by omega) ht.1 le)
  have := (L.timely p hp).advances (u + h.delay) (by omega) (by omega)
  omega

/-- If a member makes no cut for three delays, no correct member had a later one before. Take the first that had. -/
theorem cut_follows (hp : c.Correct p) (late : h.stable ≤ u) (hu : u + h.delay + h.delay + h.delay ≤ h.horizon)
    (stays : h.decided p (u + h.delay + h.delay + h.delay) ≤ h.decided p u) (t : Nat) :
    t ≤ u → ∀ q, c.Correct q → h.decided q t ≤ h.decided p u := by
  induction t using Nat.strongRecOn with | _ t ih
  intro ht q hq
  cases t with
  | zero => have := (L.timely q hq).start; omega
  | succ t =>
  false_or_by_contra
  have before := ih t (by omega) (by omega)
  have le := before q hq
  rcases (L.timely q hq).cuts t (by omega) (by omega) (by omega) with ⟨q', x, y, z⟩ | ⟨tail, r, high, low, P, hP, expected, agreed⟩
  · have := before q' ⟨x, y⟩; omega
  have k1 := L.keeps hp u (u + h.delay + h.delay)
  have k2 := (L.keeps hp (u + h.delay + h.delay) (u + h.delay + h.delay + h.delay)).2.2
  have k3 := (L.keeps hp (u + h.delay) (u + h.delay + h.delay)).1
  have k4 := k1.2.2
  have rq := L.reach hq t
  have rp := L.reach hp (u + h.delay + h.delay)
  have lt : h.decided p (u + h.delay + h.delay) < h.decided q (t + 1) := by omega
  have same : (h.state q t).cuts = (h.state p (u + h.delay + h.delay)).cuts := by
    have sub := cuts_le L.ok rp (L.reach hq (t + 1)) (Nat.le_of_lt lt)
    have ne : (h.state p (u + h.delay + h.delay)).cuts ≠ (h.state q (t + 1)).cuts := fun eq => by
      simp [History.decided, same_decided eq] at lt
    refine (cuts_le L.ok rq rp (Nat.le_trans le k4)).eq_of_length_le ?_
    have := sub.length_le
    have := Nat.lt_of_le_of_ne this fun x => ne (sub.eq_of_length x)
    rw [← tail, List.length_tail]; omega
  have all := covers_trans k3 ((L.timely p hp).follows u q t hq (by omega) (by omega) le)
  obtain ⟨hm, place⟩ := vote_some.1 (Option.filter_eq_some_iff.1 hP).1
  have there := same_proposal (invariant L.law rq) (invariant L.law rp) same low hP all ((markOf_some hm).2.2 ▸ place)
  have backed : IsBacked c (h.state p (u + h.delay + h.delay)).taken P := by
    rcases agreed with g | g
    · exact Nat.le_trans g (count_mono fun _ _ ⟨m, hm, hs⟩ => ⟨m, vote_mono all hm, hs⟩)
    · have := Nat.le_trans g (count_split (Q := (· ∈ c.faulty))
        (R := fun q => ∃ m ∈ vote c (h.state p (u + h.delay + h.delay)).taken P.round q, supports m.seen P)
        fun x hx g => (Classical.em _).imp_right fun good => by
          obtain ⟨m, hm, sent, hs⟩ := g.resolve_left good
          exact ⟨m, vote_mono k3 (L.receives hp ⟨hx, good⟩ hm u (ih _ (by omega) (by omega) x ⟨hx, good⟩)), hs⟩)
      have := L.ok.early
      unfold IsBacked; omega
  exact (L.timely p hp).decides (u + h.delay + h.delay) (by omega) (by omega) (by omega)
    ⟨r, Nat.le_trans high (L.round_follows hp hq t u le), same_decided same ▸ low, P, there, covers_trans all expected, backed⟩

theorem cuts_spread (hp : c.Correct p) (hq : c.Correct q) (late : h.stable ≤ t) (g : Nat)
    (long : t + g * (3 * h.delay) ≤ h.horizon) :
    min (h.decided q t) (h.decided p t + g) ≤ h.decided p (t + g * (3 * h.delay)) := by
  induction g with
  | zero => simp only [Nat.zero_mul, Nat.add_zero]; omega
  | succ g ih =>
    rw [Nat.succ_mul] at long ⊢
    generalize g * (3 * h.delay) = x at *
    rw [show t + (x + 3 * h.delay) = t + x + h.delay + h.delay + h.delay by omega]
    have := ih (by omega)
    have := (L.keeps hp (t + x) (t + x + h.delay + h.delay + h.delay)).2.2
    have := fun stays => L.cut_follows (u := t + x) hp (by omega) (by omega) stays t (by omega) q hq
    omega
end Live

end Order
